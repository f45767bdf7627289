// Small plots of each host's requests, errors and latency in the last hour.
import { h } from 'preact'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { Collected, SiteTraffic } from '../../ingress/model/traffic/types.ts'
import { clusterNow, read } from '../api.ts'
import { namespaceNow } from '../namespace.ts'
import { Curve } from '../parts/curve.ts'
import { card, empty } from '../parts/pieces.ts'

const askEveryMs = 15_000

function plots({ namespace, host, total, points }: SiteTraffic): JSX.Element {
  const [, requests, clientErrors, serverErrors, latencyMs] = total
  const plot = (label: string, ...lines: readonly (readonly [number, string])[]): JSX.Element => {
    const most = Math.max(...points.flatMap((point) => lines.map(([index]) => point[index] ?? 0)))
    return h('small', null, label, h(Curve, { points, spanMs: 3_600_000, nowMs: clusterNow(), most, lines, label }))
  }
  return h(
    'div',
    { class: 'traffic' },
    h('h3', null, host || 'No route', h('small', null, namespace)),
    plot(`Requests: ${requests}`, [1, 'has']),
    plot(`4xx: ${clientErrors}, 5xx: ${serverErrors}`, [2, 'wanted'], [3, 'failed']),
    plot(`95% within ${latencyMs} ms`, [4, 'load']),
  )
}

/** The plots of a namespace, or of all if it is empty. */
export function Traffic({ namespace }: { readonly namespace: string }): JSX.Element {
  const [found, set] = useState<Collected<SiteTraffic> | string>('Loading …')
  useEffect(() => {
    const path = `/shoal/ingress/traffic?namespace=${encodeURIComponent(namespace)}`
    const ask = (): void => void read<Collected<SiteTraffic>>(path).then(set, (error: Error) => set(error.message))
    ask()
    const timer = setInterval(() => document.hidden || ask(), askEveryMs)
    return () => clearInterval(timer)
  }, [namespace])
  const title = 'Requests in the last hour'
  if (typeof found === 'string') return card(title, empty(found))
  return card(
    title,
    found.items.length === 0 ? empty('No requests.') : found.items.map(plots),
    found.missing.length > 0 && h('p', { class: 'quiet' }, `No data from ${found.missing.join(', ')}.`),
  )
}

/** The page with the plots of the chosen namespace. */
export const TrafficPage = (): JSX.Element =>
  h(
    'div',
    { class: 'page' },
    h('header', { class: 'top' }, h('h1', null, 'Traffic')),
    h(Traffic, { namespace: namespaceNow() }),
  )
