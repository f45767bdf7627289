// What Pods and Nodes use of processor and memory now, as `kubectl top` shows it, asked for while somebody looks.
// Quantities are those of the metrics API: nano-CPUs and kibibytes.
import { useEffect, useState } from 'preact/hooks'
import { read } from './api.ts'
import { numberText } from './health.ts'
import type { Item, Pod } from './objects.ts'

export interface Use {
  readonly cores: number
  readonly bytes: number
}

interface Measured extends Item {
  readonly usage?: Quantities
  readonly containers?: readonly { readonly usage: Quantities }[]
}

interface Quantities {
  readonly cpu: string
  readonly memory: string
}

/** Kubelets measure every ten seconds. */
const askEveryMs = 10_000

const units: { readonly [unit: string]: number } = {
  '': 1,
  n: 1e-9,
  u: 1e-6,
  m: 1e-3,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
}

/** A quantity as a number; 0 for what is none. */
export function amount(quantity: string | undefined): number {
  const [, digits, unit = ''] = /^([\d.]+)([A-Za-z]*)$/.exec(quantity ?? '') ?? []
  return digits === undefined ? 0 : Number(digits) * (units[unit] ?? 0)
}

export function useOf({ usage, containers = [] }: Measured): Use {
  const all = usage === undefined ? containers.map((one) => one.usage) : [usage]
  return {
    cores: all.reduce((sum, { cpu }) => sum + amount(cpu), 0),
    bytes: all.reduce((sum, { memory }) => sum + amount(memory), 0),
  }
}

/** What the containers that run in a Pod may use together; undefined if one has no limit. */
export function limitOf({ spec }: Pod, resource: 'cpu' | 'memory'): number | undefined {
  const sidecars = (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always')
  const limits = [...(spec?.containers ?? []), ...sidecars].map(({ resources }) =>
    amount(resources?.limits?.[resource]),
  )
  return limits.length === 0 || limits.includes(0) ? undefined : limits.reduce((sum, limit) => sum + limit, 0)
}

export const keyOf = ({ metadata: { name, namespace = '' } }: Item): string => `${namespace}/${name}`

/**
 * By namespace and name. Empty where nothing is measured, or the user may not see it. Each machine that is concerned is
 * asked, so of many objects only those with the labels of `selector` are wanted, or with null none.
 */
export function useUsage(
  resource: 'pods' | 'nodes',
  namespace = '',
  selector: string | null = '',
): ReadonlyMap<string, Use> {
  const [found, set] = useState<ReadonlyMap<string, Use>>(new Map())
  useEffect(() => {
    // What was measured earlier would stand there for ever.
    if (selector === null) return set(new Map())
    const stop = new AbortController()
    const ask = (): void => {
      if (document.hidden) return
      const query = selector === '' ? '' : `?labelSelector=${encodeURIComponent(selector)}`
      const within = namespace === '' ? '' : `/namespaces/${encodeURIComponent(namespace)}`
      read<{ readonly items: readonly Measured[] }>(
        `/apis/metrics.k8s.io/v1beta1${within}/${resource}${query}`,
        stop.signal,
      )
        // Figures are an extra: a list without them is as good, and a silent peer is told elsewhere.
        .then(
          ({ items }) => set(new Map(items.map((item) => [keyOf(item), useOf(item)]))),
          () => undefined,
        )
    }
    ask()
    const timer = setInterval(ask, askEveryMs)
    return () => {
      stop.abort()
      clearInterval(timer)
    }
  }, [resource, namespace, selector])
  return found
}

/** As `kubectl top` writes it: thousandths of a processor. */
export const coresText = (cores: number | undefined): string =>
  cores === undefined ? '–' : `${Math.round(cores * 1000)}m`

export function bytesText(bytes: number | undefined): string {
  if (bytes === undefined) return '–'
  if (bytes > 0 && bytes < 2 ** 20) return `${Math.ceil(bytes / 2 ** 10)} KiB`
  return bytes < 2 ** 30 ? `${Math.round(bytes / 2 ** 20)} MiB` : `${numberText(bytes / 2 ** 30)} GiB`
}
