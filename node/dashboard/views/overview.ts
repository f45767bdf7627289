// The first page: the summary, how much is well and what is not, the newest troubles, and the peers. It answers in one look whether the cluster is all
// right, and leads to what is not. Who may not see Nodes or peers sees the rest.
import { h } from 'preact'
import type { JSX } from 'preact'
import { useCollection } from '../collection.ts'
import { judged, troubleOf, useTroubles } from '../explained.ts'
import { age, eventMs, nodeHealth, podHealth, toneWords, workloadHealth } from '../health.ts'
import type { Health } from '../health.ts'
import { kinds, pageOf, pathOf } from '../objects.ts'
import type { Item, Kind, KubeEvent, Node, Pod, Workload } from '../objects.ts'
import { absence, badge, card, empty, link, podLink, useNow, where } from '../parts/pieces.ts'
import { namespaceNow } from '../namespace.ts'
import { hashOf } from '../place.ts'
import { Peers } from './peers.ts'
import { holdName } from '../shared.ts'
import { type RedEntry, Summary } from './summary.ts'

const shownTroubles = 8

function Tally({ title, to, all }: { readonly title: string; readonly to: string; readonly all: readonly Health[] }): JSX.Element {
  const of = (tone: string): number => all.filter((one) => one.tone === tone).length
  const parts = [['good', toneWords.good], ['busy', toneWords.busy], ['bad', toneWords.bad], ['idle', toneWords.idle]] as const
  return h('section', { class: 'card tally', 'aria-label': title },
    h('h2', null, title), h('strong', null, link(to, all.length)),
    h('svg', { class: 'bar', viewBox: '0 0 100 4', preserveAspectRatio: 'none', 'aria-hidden': 'true' }, bar(parts.map(([tone]) => [tone, of(tone)] as const), all.length)),
    h('p', null, all.length === 0 ? 'none yet' : parts.filter(([tone]) => of(tone) > 0).map(([tone, word]) => h('a', { key: tone, href: hashOf({ path: to, namespace: undefined, state: tone }) }, `${of(tone)} ${word}`))))
}

function bar(parts: readonly (readonly [string, number])[], total: number): JSX.Element[] {
  let x = 0
  return parts.map(([tone, count]) => {
    const width = total === 0 ? 0 : (count / total) * 100
    x += width
    return h('rect', { key: tone, class: tone, x: x - width, y: 0, width, height: 4 })
  })
}

function ifRed(kind: Kind, { metadata: { namespace = '', name } }: Item, { tone, word }: Health): readonly RedEntry[] {
  return tone === 'bad' ? [{ name, to: pageOf(kind, namespace, name), word }] : []
}

export function Overview({ isStale = false }: { readonly isStale?: boolean }): JSX.Element {
  const noTrouble = isStale ? 'None was known when the quorum was lost.' : 'Every Pod is well.'
  const namespace = namespaceNow()
  const nodes = useCollection<Node>(pathOf(kinds.nodes))
  const pods = useCollection<Pod>(pathOf(kinds.pods, namespace))
  const now = useNow(pods.items.length)
  const deployments = useCollection<Workload>(pathOf(kinds.deployments, namespace))
  const events = useCollection<KubeEvent>(`${pathOf(kinds.events, namespace)}?fieldSelector=type%3DWarning`)
  const troubles = useTroubles('pods', namespace)
  const ofWorkloads = useTroubles('workloads', namespace)
  const fares = pods.items.map((pod) => ({ pod, health: judged(podHealth(pod, now), troubleOf(troubles, kinds.pods, pod)) }))
  const troubled = fares.filter(({ health }) => health.tone === 'bad')
  const workloads = deployments.items.map((one) => ({
    one,
    health: judged(workloadHealth('Deployment', one), troubleOf(ofWorkloads, kinds.deployments, one)),
  }))
  const red = [
    ...nodes.items.flatMap((node) => ifRed(kinds.nodes, node, nodeHealth(node))),
    ...workloads.flatMap(({ one, health }) => ifRed(kinds.deployments, one, health)),
    ...troubled.flatMap(({ pod, health }) => ifRed(kinds.pods, pod, health)),
  ]
  // A restore keeps a project's Pods from being created on purpose.
  const unwanted = events.items.filter(({ message = '' }) => !message.includes(`quota: ${holdName}`))
  const warnings = unwanted.sort((a, b) => eventMs(b) - eventMs(a)).slice(0, shownTroubles)
  return h('div', { class: 'page' },
    h('h1', null, 'Overview', namespace === '' ? undefined : h('small', null, `of ${namespace}`)),
    h(Summary, { namespace, isStale, red }),
    h('div', { class: 'tallies' },
      nodes.refused === undefined ? h(Tally, { title: 'Nodes', to: '/nodes', all: nodes.items.map(nodeHealth) }) : undefined,
      h(Tally, { title: 'Deployments', to: '/workloads', all: workloads.map(({ health }) => health) }),
      h(Tally, { title: 'Pods', to: '/pods', all: fares.map(({ health }) => health) })),
    h('div', { class: 'two' },
      card('Pods in trouble', absence(pods, 'Pods') ?? (troubled.length === 0 ? empty(noTrouble) : h('ul', { class: 'lines' }, troubled.slice(0, shownTroubles).map(({ pod, health }) =>
        h('li', { key: pod.metadata.uid }, h('span', null, link(podLink(pod.metadata.namespace ?? '', pod.metadata.name), pod.metadata.name), where(pod.metadata.namespace)), badge(health),
          h('small', { class: 'why' }, troubleOf(troubles, kinds.pods, pod)))))),
      troubled.length > shownTroubles ? h('a', { href: hashOf({ path: '/pods', namespace: undefined, state: 'bad' }) }, `and ${troubled.length - shownTroubles} more`) : undefined),
      card('Latest warnings', absence(events, 'events') ?? (warnings.length === 0 ? empty('No warnings in the last hour.') : h('ul', { class: 'lines' }, warnings.map((event) =>
        h('li', { key: event.metadata.uid }, h('span', null, h('b', null, event.reason), ` ${event.involvedObject.kind ?? ''} ${event.involvedObject.name ?? ''}`, where(event.involvedObject.namespace), h('small', null, event.message)), h('time', null, age(new Date(eventMs(event)).toISOString(), now)))))))),
    nodes.refused === undefined ? h(Peers, {}) : undefined)
}
