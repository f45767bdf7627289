// What one Pod or Node used of processor and memory in the last hour, as its kubelet has noted it.
import { h } from 'preact'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { read } from '../api.ts'
import type { Item } from '../objects.ts'
import { Curve } from '../parts/curve.ts'
import type { Point } from '../parts/curve.ts'
import { card, useNow } from '../parts/pieces.ts'
import { bytesText, coresText, useOf } from '../usage.ts'

const askEveryMs = 15_000

interface Measured extends Item {
  readonly past?: { readonly spanMs: number; readonly points: readonly Point[] }
}

export interface PastUseProps {
  readonly resource: 'pods' | 'nodes'
  readonly namespace: string
  readonly name: string
}

/** Nothing where nothing is measured, as of a Pod that does not run. */
export function PastUse({ resource, namespace, name }: PastUseProps): JSX.Element | null {
  const now = useNow()
  const [found, set] = useState<Measured | undefined>(undefined)
  useEffect(() => {
    const stop = new AbortController()
    const within = namespace === '' ? '' : `/namespaces/${encodeURIComponent(namespace)}`
    const ask = (): void =>
      void read<Measured>(
        `/apis/metrics.k8s.io/v1beta1${within}/${resource}/${encodeURIComponent(name)}?past=true`,
        stop.signal,
      ).then(set, () => undefined)
    ask()
    const timer = setInterval(ask, askEveryMs)
    return () => {
      clearInterval(timer)
      stop.abort()
    }
  }, [resource, namespace, name])
  if (found === undefined) return null
  const { cores, bytes } = useOf(found)
  const points: readonly Point[] = [...(found.past?.points ?? []), [now, cores, bytes]]
  const spanMs = found.past?.spanMs ?? 3_600_000
  const most = (at: number): number => 1.15 * Math.max(...points.map((point) => point[at] ?? 0))
  return card(
    'Use in the last hour',
    h('h3', null, coresText(cores), h('small', null, 'processor, in thousandths')),
    h(Curve, {
      points,
      spanMs,
      nowMs: now,
      most: most(1),
      lines: [[1, 'load']],
      label: `Processor in the last hour: now ${coresText(cores)}`,
    }),
    h('h3', null, bytesText(bytes), h('small', null, 'memory')),
    h(Curve, {
      points,
      spanMs,
      nowMs: now,
      most: most(2),
      lines: [[2, 'has']],
      label: `Memory in the last hour: now ${bytesText(bytes)}`,
    }),
    h('p', { class: 'scale quiet' }, h('span', null, 'an hour ago'), h('span', null, 'now')),
  )
}
