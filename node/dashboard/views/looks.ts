// The pages of single workloads, Services, claims, autoscalers and Nodes: for each kind its facts, and the Pods that belong to it with
// what is wrong with them. To give another kind a page is to add its look here.
import { h } from 'preact'
import type { ComponentChild, JSX } from 'preact'
import { useCollection } from '../collection.ts'
import { age, claimHealth, memory, nodeHealth, podHealth, progressOf, whyOf, workloadHealth } from '../health.ts'
import { kinds, pageOf, pathOf, selectorText } from '../objects.ts'
import type { Autoscaler, Claim, Item, Kind, Node, Pod, Service, Workload } from '../objects.ts'
import { absence, badge, card, empty, link, podLink, useNow } from '../parts/pieces.ts'
import { nearMisses } from '../near.ts'
import { conditionsCard, factsList, forwardCard, markings } from './about.ts'
import type { Fact } from './about.ts'
import { NodeActs, WorkloadActs } from './acts.ts'
import { Later } from './later.ts'
import { LogTogether } from './log.ts'
import { logHistory, podLook } from './pod.ts'
import type { RevisionsProps } from './revisions.ts'
import { Single } from './single.ts'
import type { Look, Tab } from './single.ts'
import { PastUse } from './use.ts'
import { ClaimCards } from './volumes.ts'

/** More Pods than these are counted, not shown. */
const mostPods = 50
const shownMisses = 8
const ranks = ['bad', 'busy', 'good', 'idle']

interface PodsOfProps {
  /** Which Pods: a query of the API. */
  readonly path: string
  readonly keep?: (pod: Pod) => boolean
}

/** The Pods of something, those in trouble first, with why. */
function PodsOf({ path, keep = () => true }: PodsOfProps): JSX.Element {
  const now = useNow()
  const found = useCollection<Pod>(path)
  const pods = found.items.filter(keep)
  const sorted = pods.map((pod) => ({ pod, health: podHealth(pod, now) })).sort((a, b) => ranks.indexOf(a.health.tone) - ranks.indexOf(b.health.tone))
  return card(`Pods (${pods.length})`, absence(found, 'Pods') ?? (pods.length === 0 ? empty('There are no Pods of it.') : h('ul', { class: 'lines' }, sorted.slice(0, mostPods).map(({ pod, health }) => {
    // Why one has no Node stands at the top of the page, with its numbers.
    const why = pod.spec?.nodeName === undefined ? undefined : whyOf(pod, now)
    const { name, namespace = '' } = pod.metadata
    return h('li', { key: pod.metadata.uid },
      h('span', null, link(podLink(namespace, name), name), h('small', null, `${namespace}, ${pod.spec?.nodeName ?? 'not placed yet'}`)), badge(health), why === undefined ? undefined : h('small', { class: 'trouble why' }, why))
  }))), pods.length > mostPods ? h('p', { class: 'quiet' }, `and ${pods.length - mostPods} more`) : undefined)
}

interface OverviewProps {
  readonly item: Item
  readonly facts: readonly Fact[]
  readonly conditions?: Parameters<typeof conditionsCard>[0]
  readonly pods?: PodsOfProps
  /** What stands between the facts and the Pods. */
  readonly more?: JSX.Element
}

function Overview({ item, facts, conditions, pods, more }: OverviewProps): JSX.Element {
  const now = useNow()
  return h('div', { class: 'stack' }, factsList([...facts, ['Age', age(item.metadata.creationTimestamp, now)]]), more, pods === undefined ? undefined : h(PodsOf, pods), conditionsCard(conditions), markings(item))
}

const labelled = (namespace: string | undefined, selector: string): string => `${pathOf(kinds.pods, namespace)}?labelSelector=${encodeURIComponent(selector)}`

const podsOf = ({ metadata, spec }: Workload): string | undefined => (spec?.selector === undefined ? undefined : labelled(metadata.namespace, selectorText(spec.selector)))

function Logs({ workload, path }: { readonly workload: Workload; readonly path: string }): JSX.Element {
  const found = useCollection<Pod>(path)
  return absence(found, 'Pods') ?? (found.items.length === 0 ? empty('There are no Pods of it.') : h(LogTogether, { pods: found.items, name: workload.metadata.name }))
}

/** Only a CronJob has no selector. */
function historyOf({ metadata: { namespace = '', name }, spec }: Workload): JSX.Element {
  const selection = spec?.selector === undefined ? { cronJob: name } : { labelSelector: selectorText(spec.selector) }
  return logHistory({ namespace, name, selection })
}

/** What belongs to a workload that has Pods, and earlier revisions if it is one that lasts. */
function workloadTabs(kind: Kind): readonly Tab<Workload>[] {
  const logs: Tab<Workload> = { key: 'log', title: 'Log', part: (workload) => h(Logs, { workload, path: podsOf(workload) ?? '' }) }
  const revisions: Tab<Workload> = { key: 'revisions', title: 'Revisions', part: (workload) => h(Later<RevisionsProps>, { load: async () => (await import('./revisions.ts')).Revisions, props: { kind, workload } }) }
  const history: Tab<Workload> = { key: 'history', title: 'Log history', part: historyOf }
  return kind.kind === 'CronJob' ? [history] : kind.kind === 'Job' ? [logs, history] : [logs, history, revisions]
}

function workloadLook(kind: Kind): Look<Workload> {
  return {
    tabs: workloadTabs(kind),
    kind, health: (workload) => workloadHealth(kind.kind, workload), acts: (workload) => h(WorkloadActs, { kind, workload }),
    overview: (workload) => {
      const { template, jobTemplate } = workload.spec ?? {}
      const path = podsOf(workload)
      const images = (template ?? jobTemplate?.spec?.template)?.spec?.containers?.map(({ image }) => image) ?? []
      return h(Overview, {
        item: workload, conditions: workload.status?.conditions ?? [], facts: [[kind.kind === 'CronJob' ? 'Schedule' : 'Ready', progressOf(kind.kind, workload)], ['Images', images.join(', ')]],
        ...(path === undefined ? {} : { pods: { path } }),
      })
    },
  }
}

export const portsOf = ({ spec }: Service): string => (spec?.ports ?? []).map(({ port, nodePort }) => `${port}${nodePort === undefined ? '' : ` → ${nodePort}`}`).join(', ')
export const addressOf = ({ spec, status }: Service): string => status?.loadBalancer?.ingress?.map(({ ip }) => ip).join(', ') || spec?.clusterIP || '–'

/** The Pods that a Service just misses, with why: a misspelt label is what most Services without endpoints have. */
function Missed({ namespace, selector }: { readonly namespace: string; readonly selector: { readonly [label: string]: string } }): JSX.Element | null {
  const pods = useCollection<Pod>(pathOf(kinds.pods, namespace)).items
  const misses = nearMisses(selector, pods)
  // Of a Service that has no Pod at all they are named at the top of the page.
  const hasPods = pods.some(({ metadata }) => Object.entries(selector).every(([key, value]) => metadata.labels?.[key] === value))
  if (misses.length === 0 || !hasPods) return null
  return card('Just missed', h('ul', { class: 'lines' }, misses.slice(0, shownMisses).map(({ pod, why }) => h('li', { key: pod.metadata.uid }, link(podLink(namespace, pod.metadata.name), pod.metadata.name), h('span', { class: 'quiet' }, why)))))
}

const serviceLook: Look<Service> = {
  kind: kinds.services,
  overview: (service) => {
    const { type = '', clusterIP = '–', selector = {}, ports = [] } = service.spec ?? {}
    const { namespace = '', name } = service.metadata
    const matchLabels = Object.keys(selector).length === 0 ? undefined : selector
    return h('div', { class: 'stack' }, h(Overview, {
      item: service, facts: [['Type', type], ['Address', addressOf(service)], ['In the cluster', clusterIP], ['Ports', portsOf(service)], ['Chooses Pods with', matchLabels === undefined ? 'none' : selectorText({ matchLabels })]],
      ...(matchLabels === undefined ? {} : { pods: { path: labelled(namespace, selectorText({ matchLabels })) } }),
    }), matchLabels === undefined ? undefined : h(Missed, { namespace, selector }), forwardCard('svc', namespace, name, ports.map(({ port }) => port)))
  },
}

const claimLook: Look<Claim> = {
  kind: kinds.claims, health: claimHealth,
  overview: (claim) => h(Overview, {
    item: claim, conditions: claim.status?.conditions ?? [], more: h(ClaimCards, { claim }),
    facts: [['Size', claim.status?.capacity?.storage ?? claim.spec?.resources?.requests?.storage ?? '–'], ['Class', claim.spec?.storageClassName ?? '–'], ['Volume', claim.spec?.volumeName ?? 'none yet']],
    pods: { path: pathOf(kinds.pods, claim.metadata.namespace), keep: ({ spec }) => spec?.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === claim.metadata.name) === true },
  }),
}

/** The workload that an autoscaler scales, as a way to it. */
function targetOf({ metadata, spec }: Autoscaler): ComponentChild {
  const { kind = '', name = '' } = spec?.scaleTargetRef ?? {}
  const known = Object.values(kinds).find((one) => one.kind === kind)
  return known === undefined ? `${kind} ${name}` : link(pageOf(known, metadata.namespace ?? '', name), `${kind} ${name}`)
}

const autoscalerLook: Look<Autoscaler> = {
  kind: kinds.autoscalers,
  overview: (scaler) => h(Overview, {
    item: scaler, conditions: scaler.status?.conditions ?? [],
    facts: [['Scales', targetOf(scaler)], ['Replicas', `${scaler.status?.currentReplicas ?? 0}, from ${scaler.spec?.minReplicas ?? 1} to ${scaler.spec?.maxReplicas ?? 1}`]],
  }),
}

const nodeLook: Look<Node> = {
  kind: kinds.nodes, health: nodeHealth, acts: (node) => h(NodeActs, { node }), isKept: true,
  overview: (node) => {
    const { addresses = [], capacity = {}, nodeInfo, conditions = [] } = node.status ?? {}
    const facts: readonly Fact[] = [
      ['Address', addresses.find(({ type }) => type === 'InternalIP')?.address ?? '–'], ['Processors', capacity['cpu'] ?? '–'], ['Memory', memory(capacity['memory'] ?? '–')],
      ['Runtime', nodeInfo?.containerRuntimeVersion?.replace('://', ' ') || '–'], ['System', nodeInfo?.osImage || '–'],
    ]
    const pods = { path: `${pathOf(kinds.pods)}?fieldSelector=${encodeURIComponent(`spec.nodeName=${node.metadata.name}`)}` }
    return h('div', { class: 'stack' }, h(PastUse, { resource: 'nodes', namespace: '', name: node.metadata.name }), h(Overview, { item: node, facts, conditions, pods }))
  },
}

/** Draws the page of one object of a kind. */
type Draw = (namespace: string, name: string, tab: string) => JSX.Element

function drawing<T extends Item>(look: Look<T>): readonly [string, Draw] {
  return [look.kind.resource, (namespace, name, tab) => h(Single<T>, { key: `${look.kind.resource}/${namespace}/${name}`, look, namespace, name, tab })]
}

const workloads = [kinds.deployments, kinds.statefulSets, kinds.daemonSets, kinds.jobs, kinds.cronJobs].map((kind) => drawing(workloadLook(kind)))

/** By the resource that the page's address begins with. */
export const pagesOfObjects: ReadonlyMap<string, Draw> = new Map([
  ...workloads, drawing(podLook), drawing(serviceLook), drawing(claimLook), drawing(autoscalerLook), drawing(nodeLook),
])
