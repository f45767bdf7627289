// The pages that are one table: Pods, workloads, Services, claims of volumes, each with what people look for in it.
import { h } from 'preact'
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import type { VolumeRow } from '../../why/claim-data.ts'
import { askDeleteAll, askRestartAll } from '../actions.ts'
import type { Subject } from '../actions.ts'
import { useCollection } from '../collection.ts'
import { judged, troubleOf, useExplained, useTroubles } from '../explained.ts'
import type { Troubles } from '../explained.ts'
import { age, claimHealth, podHealth, progressOf, readyOf, restartsOf, workloadHealth } from '../health.ts'
import type { Health, Tone } from '../health.ts'
import { kinds, pageOf, pathOf } from '../objects.ts'
import type { Claim, EndpointSlice, Item, Kind, Pod, Service, Workload } from '../objects.ts'
import { List } from '../parts/list.ts'
import { absence, badge, link, podLink, useNow } from '../parts/pieces.ts'
import type { Column } from '../parts/table.ts'
import { namespaceNow } from '../namespace.ts'
import { amount, bytesText, coresText, keyOf, limitOf, useUsage } from '../usage.ts'
import { rowActs } from './acts.ts'
import { isMachineClaim } from '../shared.ts'
import { useProtection, withBackup } from '../parts/backups.ts'
import { addressOf, portsOf } from './looks.ts'
import { copyHealth } from './volumes.ts'

export interface PlaceProps {
  /** The words by which the list is narrowed when it is opened. */
  readonly filter: string
}

const itself = <T extends Item>(item: T): T => item
const bornMs = ({ metadata }: Item): number => -Date.parse(metadata.creationTimestamp ?? '')
const ranks: { readonly [tone in Tone]: number } = { bad: 0, busy: 1, good: 2, idle: 3 }
/** Those in trouble first. */
const rankOf = ({ tone, word }: Health): string => `${ranks[tone]} ${word}`

/** The name, and below it where the object is. */
function named(kind: Kind, { metadata: { name, namespace = '' } }: Item, isKindTold = false): JSX.Element {
  return h('span', null, link(pageOf(kind, namespace, name), name, 'name'), h('br', null), h('small', null, isKindTold ? `${kind.kind} in ${namespace}` : namespace))
}

/** The state, which says why to whoever points at it. */
const stateCell = (health: Health, trouble: string | undefined): JSX.Element => h('span', { title: trouble }, badge(health))

/** From this share of its limit on, a Pod is near being throttled or killed. */
const nearLimit = 0.9

/** What a Pod uses, and below it which share of its limit that is. */
function useCell(used: number | undefined, limit: number | undefined, text: (amount: number | undefined) => string): JSX.Element {
  if (used === undefined || limit === undefined) return h('span', null, text(used))
  const share = h('small', { class: used >= limit * nearLimit ? 'trouble' : '' }, `${Math.round((100 * used) / limit)} % of ${text(limit)}`)
  return h('span', null, text(used), h('br', null), share)
}

/** What Pods use is not asked of more machines than these for one list. */
const measuredMachines = 100

export function Pods({ filter }: PlaceProps): JSX.Element {
  const namespace = namespaceNow()
  const pods = useCollection<Pod>(pathOf(kinds.pods, namespace))
  const now = useNow(pods.items.length)
  const machines = useMemo(() => new Set(pods.items.map(({ spec }) => spec?.nodeName)).size, [pods.items])
  const usage = useUsage('pods', namespace, pods.loaded && machines <= measuredMachines ? '' : null)
  const troubles = useTroubles('pods', namespace)
  const healthOf = (pod: Pod): Health => judged(podHealth(pod, now), troubleOf(troubles, kinds.pods, pod))
  const columns = useMemo((): readonly Column<Pod>[] => [
    { title: 'Name', lead: true, cell: (pod) => named(kinds.pods, pod), sort: ({ metadata }) => metadata.name },
    { title: 'State', cell: (pod) => stateCell(healthOf(pod), troubleOf(troubles, kinds.pods, pod)), sort: (pod) => rankOf(healthOf(pod)) },
    { title: 'Ready', wide: true, end: true, cell: (pod) => `${readyOf(pod).ready} / ${readyOf(pod).all}`, sort: (pod) => readyOf(pod).ready - readyOf(pod).all },
    { title: 'Node, IP', wide: true, cell: ({ spec, status }) => h('span', null, spec?.nodeName ?? '–', h('br', null), h('small', null, status?.podIP)), sort: ({ spec }) => spec?.nodeName ?? '' },
    { title: 'CPU', wide: true, end: true, cell: (pod) => useCell(usage.get(keyOf(pod))?.cores, limitOf(pod, 'cpu'), coresText), sort: (pod) => -(usage.get(keyOf(pod))?.cores ?? -1) },
    { title: 'Memory', wide: true, end: true, cell: (pod) => useCell(usage.get(keyOf(pod))?.bytes, limitOf(pod, 'memory'), bytesText), sort: (pod) => -(usage.get(keyOf(pod))?.bytes ?? -1) },
    { title: 'Restarts', wide: true, end: true, cell: restartsOf, sort: (pod) => -restartsOf(pod) },
    { title: 'Age', end: true, cell: ({ metadata }) => age(metadata.creationTimestamp, now), sort: bornMs },
  ], [now, usage, troubles])
  return h(List<Pod>, {
    filter, place: '/pods', title: 'Pods', rows: pods.items, columns, itemOf: itself, layout: 'pods', phonePx: 84, missing: absence(pods, 'Pods'),
    toneOf: (pod) => healthOf(pod).tone, words: (pod) => `${pod.spec?.nodeName ?? ''} ${pod.status?.podIP ?? ''} ${healthOf(pod).word}`,
    deeds: [{ word: 'Delete', danger: true, run: (chosen) => askDeleteAll(chosen.map((item) => ({ kind: kinds.pods, item }))) }],
  })
}

interface Placed {
  readonly kind: Kind
  readonly workload: Workload
}

const subjectOf = ({ kind, workload }: Placed): Subject => ({ kind, item: workload })

export function Workloads({ filter }: PlaceProps): JSX.Element {
  const now = useNow()
  const shownKinds = [kinds.deployments, kinds.statefulSets, kinds.daemonSets, kinds.cronJobs, kinds.jobs]
  const collections = shownKinds.map((kind) => ({ kind, found: useCollection<Workload>(pathOf(kind, namespaceNow())) }))
  const rows = useMemo(() => collections.flatMap(({ kind, found }) => found.items.map((workload) => ({ kind, workload }))), collections.map(({ found }) => found.items))
  const troubles = useTroubles('workloads', namespaceNow())
  const healthOf = ({ kind, workload }: Placed): Health => judged(workloadHealth(kind.kind, workload), troubleOf(troubles, kind, workload))
  const columns = useMemo((): readonly Column<Placed>[] => [
    { title: 'Name', lead: true, cell: ({ kind, workload }) => named(kind, workload, true), sort: ({ workload }) => workload.metadata.name },
    { title: 'State', cell: (row) => stateCell(healthOf(row), troubleOf(troubles, row.kind, row.workload)), sort: (row) => rankOf(healthOf(row)) },
    { title: 'Ready', end: true, cell: ({ kind, workload }) => progressOf(kind.kind, workload) },
    { title: 'Age', wide: true, end: true, cell: ({ workload }) => age(workload.metadata.creationTimestamp, now), sort: ({ workload }) => bornMs(workload) },
    { title: 'Actions', end: true, broad: true, cell: ({ kind, workload }) => rowActs(kind, workload) },
  ], [now, troubles])
  return h(List<Placed>, {
    filter, place: '/workloads', title: 'Workloads', rows, columns, itemOf: ({ workload }) => workload, layout: 'workloads', phonePx: 128,
    missing: rows.length > 0 || collections[0] === undefined ? undefined : absence(collections[0].found, 'Deployments'),
    toneOf: (row) => healthOf(row).tone, words: (row) => `${row.kind.kind} ${healthOf(row).word}`,
    deeds: [
      { word: 'Restart', run: (chosen) => askRestartAll(chosen.map(subjectOf)) },
      { word: 'Delete', danger: true, run: (chosen) => askDeleteAll(chosen.map(subjectOf)) },
    ],
  })
}

function copyCell(volume: VolumeRow | undefined): JSX.Element | string {
  return volume === undefined ? '–' : stateCell(copyHealth(volume), volume.complaint)
}

/** What a volume holds, and below it what its claim has asked for. */
function sizeCell(heldBytes: number | undefined, asked: string): JSX.Element | string {
  return heldBytes === undefined ? asked : h('span', null, bytesText(heldBytes), h('br', null), h('small', null, `of ${asked}`))
}

/** What Pods asked to keep: claims, and the volumes that they have. */
export function Claims({ filter }: PlaceProps): JSX.Element {
  const now = useNow()
  const claims = useCollection<Claim>(pathOf(kinds.claims, namespaceNow()))
  const troubles = useTroubles('claims', namespaceNow())
  const volumes = useExplained(`volumes ${namespaceNow()}`, (code, world) => code.volumeRows(world.surveying([namespaceNow()])))
  const volumeOf = ({ metadata }: Claim): VolumeRow | undefined => volumes?.get(`${metadata.namespace}/${metadata.name}`)
  const protection = useProtection()
  const healthOf = (claim: Claim): Health => withBackup(judged(claimHealth(claim), troubleOf(troubles, kinds.claims, claim)), claim.metadata, protection)
  const isShown = (claim: Claim): boolean =>
    !isMachineClaim(claim) || troubleOf(troubles, kinds.claims, claim) !== undefined
  const rows = useMemo(() => claims.items.filter(isShown), [claims.items, troubles])
  const sizeOf = ({ spec, status }: Claim): string => status?.capacity?.storage ?? spec?.resources?.requests?.storage ?? '–'
  const columns = useMemo((): readonly Column<Claim>[] => [
    { title: 'Name', lead: true, cell: (claim) => named(kinds.claims, claim), sort: ({ metadata }) => metadata.name },
    { title: 'State', cell: (claim) => stateCell(healthOf(claim), troubleOf(troubles, kinds.claims, claim)), sort: (claim) => rankOf(healthOf(claim)) },
    { title: 'Copy', cell: (claim) => copyCell(volumeOf(claim)), sort: (claim) => -(volumeOf(claim)?.copy?.ageMs ?? -1) },
    { title: 'Node', wide: true, cell: (claim) => volumeOf(claim)?.peer ?? '–', sort: (claim) => volumeOf(claim)?.peer ?? '' },
    { title: 'Class', wide: true, cell: ({ spec }) => spec?.storageClassName ?? '–', sort: ({ spec }) => spec?.storageClassName ?? '' },
    { title: 'Size', end: true, cell: (claim) => sizeCell(volumeOf(claim)?.sizeBytes, sizeOf(claim)), sort: (claim) => -(volumeOf(claim)?.sizeBytes ?? amount(sizeOf(claim))) },
    { title: 'Age', wide: true, end: true, cell: ({ metadata }) => age(metadata.creationTimestamp, now), sort: bornMs },
  ], [now, troubles, volumes, protection.view])
  return h(List<Claim>, {
    filter, place: '/volumes', title: 'Volumes', rows, columns, itemOf: itself, layout: 'claims', phonePx: 104,
    missing: absence(claims, 'volume claims'),
    toneOf: (claim) => healthOf(claim).tone, words: (claim) => `${healthOf(claim).word} ${claim.spec?.storageClassName ?? ''} ${volumeOf(claim)?.peer ?? ''}`,
  })
}

interface Door {
  readonly service: Service
  readonly endpoints: readonly { readonly address: string; readonly ready: boolean; readonly pod: string | undefined }[]
  /** Why it is broken. */
  readonly trouble: string | undefined
}

/** A Service that chooses Pods and has none that is ready serves nobody. */
function toneOfDoor({ service, endpoints, trouble }: Door): Tone {
  if (trouble !== undefined) return 'bad'
  if (endpoints.some(({ ready }) => ready)) return 'good'
  return Object.keys(service.spec?.selector ?? {}).length === 0 ? 'idle' : 'bad'
}

const shownEndpoints = 6

function endpointsCell({ service, endpoints, trouble }: Door): JSX.Element {
  if (trouble !== undefined) return h('span', { class: 'trouble', title: trouble }, trouble)
  if (endpoints.length === 0) return h('span', { class: 'quiet' }, 'none')
  const chips = endpoints.slice(0, shownEndpoints).map(({ address, ready, pod }) => h('span', { key: address, class: `chip ${ready ? 'good' : 'bad'}`, title: ready ? 'ready' : 'not ready' },
    pod === undefined ? address : link(podLink(service.metadata.namespace ?? '', pod), address)))
  return h('span', { class: 'endpoints' }, chips, endpoints.length > shownEndpoints ? ` +${endpoints.length - shownEndpoints}` : '')
}

export function Services({ filter }: PlaceProps): JSX.Element {
  const services = useCollection<Service>(pathOf(kinds.services, namespaceNow()))
  const slices = useCollection<EndpointSlice>(pathOf(kinds.endpointSlices, namespaceNow()))
  const troubles = useTroubles('services', namespaceNow())
  const rows = useMemo(() => doors(services.items, slices.items, troubles), [services.items, slices.items, troubles])
  const columns = useMemo((): readonly Column<Door>[] => [
    { title: 'Name', lead: true, cell: ({ service }) => named(kinds.services, service), sort: ({ service }) => service.metadata.name },
    { title: 'Type', wide: true, cell: ({ service }) => service.spec?.type ?? '', sort: ({ service }) => service.spec?.type ?? '' },
    { title: 'Address', cell: ({ service }) => addressOf(service) },
    { title: 'Ports', wide: true, cell: ({ service }) => portsOf(service) },
    { title: 'Endpoints', broad: true, sort: ({ endpoints }) => endpoints.length, cell: endpointsCell },
  ], [])
  return h(List<Door>, {
    filter, place: '/services', title: 'Services', rows, columns, itemOf: ({ service }) => service, layout: 'services', phonePx: 112, missing: absence(services, 'Services'),
    toneOf: toneOfDoor, words: ({ service }) => `${service.spec?.type ?? ''} ${service.spec?.clusterIP ?? ''}`,
  })
}

function doors(services: readonly Service[], slices: readonly EndpointSlice[], troubles: Troubles): readonly Door[] {
  const byService = new Map<string, Door['endpoints'][number][]>()
  for (const { metadata, endpoints = [] } of slices) {
    const key = `${metadata.namespace ?? ''}/${metadata.labels?.['kubernetes.io/service-name'] ?? ''}`
    const found = byService.get(key) ?? []
    byService.set(key, found)
    for (const { addresses, conditions, targetRef } of endpoints ?? []) {
      for (const address of addresses) found.push({ address, ready: conditions?.ready !== false, pod: targetRef?.kind === 'Pod' ? targetRef.name : undefined })
    }
  }
  return services.map((service) => ({ service, trouble: troubleOf(troubles, kinds.services, service), endpoints: byService.get(`${service.metadata.namespace ?? ''}/${service.metadata.name}`) ?? [] }))
}
