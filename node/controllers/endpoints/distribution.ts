// How endpoints are spread over EndpointSlices, as changes to those that there are. Endpoints stay in their slice as long as they
// can, so that a change of one of them rewrites one slice, however many there are. Pure. What is written down, and of whom,
// is for slices.ts and mirror.ts. Source: Kubernetes concepts, EndpointSlices (at most 100 endpoints, distribution).
import type { Endpoint, EndpointSlice } from '../../objects/generated/discovery-v1.ts'
import type { OwnerReference } from '../../objects/generated/meta-v1.ts'
import { nameSuffix, orderedJson, sameJson } from '../../objects/pods/fnv.ts'
import type { Family } from '../../objects/services/ip-families.ts'
import { endpointsPerSlice } from '../limits.ts'
import type { ResolvedPort } from '../../objects/services/pod-addresses.ts'

/** Endpoints that share a slice: of one family, with the same ports. One without any still has a slice, which is empty. */
export interface SliceGroup {
  readonly family: Family
  readonly ports: readonly ResolvedPort[]
  readonly endpoints: readonly Endpoint[]
}

type Texts = { readonly [key: string]: string }

/** What all slices of one owner have in common. */
export interface SliceFrame {
  readonly namespace: string | undefined
  readonly owner: OwnerReference
  readonly labels: Texts
  readonly annotations?: Texts | undefined
}

export interface SlicesPlan {
  readonly create: readonly EndpointSlice[]
  readonly update: readonly EndpointSlice[]
  readonly delete: readonly EndpointSlice[]
}

interface Changes {
  readonly create: EndpointSlice[]
  readonly update: EndpointSlice[]
  readonly delete: EndpointSlice[]
}

/** The changes that make the slices hold these endpoints and no others. No two groups have the same key. */
export function distribute(groups: Iterable<SliceGroup>, slices: readonly EndpointSlice[], frame: SliceFrame): SlicesPlan {
  const plan: Changes = { create: [], update: [], delete: [] }
  const left = new Set(slices)
  const taken = new Set(slices.map((slice) => slice.metadata.name))
  for (const group of groups) {
    const mine = slices.filter((slice) => keyOfSlice(slice) === keyOfGroup(group.family, group.ports))
    mine.forEach((slice) => left.delete(slice))
    planGroup(group, mine, frame, taken, plan)
  }
  plan.delete.push(...left)
  return plan
}

/** Who an endpoint is: its Pod and address. */
const targetOf = (endpoint: Endpoint): string => `${endpoint.targetRef?.uid ?? ''} ${endpoint.addresses[0] ?? ''}`

function planGroup(group: SliceGroup, slices: readonly EndpointSlice[], frame: SliceFrame, taken: Set<string | undefined>, plan: Changes): void {
  const wanted = new Map(group.endpoints.map((endpoint) => [targetOf(endpoint), endpoint]))
  const contents = slices.map((slice) => {
    const kept: Endpoint[] = []
    for (const endpoint of slice.endpoints ?? []) {
      const next = wanted.get(targetOf(endpoint))
      if (next === undefined || kept.length >= endpointsPerSlice) continue
      wanted.delete(targetOf(endpoint))
      kept.push(next)
    }
    return { slice, kept }
  })
  const rest = [...wanted.values()]
  for (const { kept } of contents) {
    while (kept.length < endpointsPerSlice && rest.length > 0) kept.push(...rest.splice(0, 1))
  }
  contents.forEach(({ slice, kept }, number) => {
    // One slice of an empty group stays, the others go.
    if (kept.length === 0 && (group.endpoints.length > 0 || number > 0)) plan.delete.push(slice)
    else if (!sameJson(slice.endpoints ?? [], kept) || !isFramed(slice, frame)) plan.update.push({ ...slice, metadata: { ...slice.metadata, ...textsOf(frame) }, endpoints: kept })
  })
  while (rest.length > 0 || (group.endpoints.length === 0 && contents.length === 0)) {
    const slice = newSlice(group, rest.splice(0, endpointsPerSlice), frame, taken)
    taken.add(slice.metadata.name)
    plan.create.push(slice)
    if (rest.length === 0) break
  }
}

const isFramed = ({ metadata }: EndpointSlice, { labels, annotations }: SliceFrame): boolean =>
  sameJson(metadata.labels ?? {}, labels) && (annotations === undefined || sameJson(metadata.annotations ?? {}, annotations))

const textsOf = ({ labels, annotations }: SliceFrame): { readonly labels: Texts; readonly annotations?: Texts } => ({ labels, ...(annotations === undefined ? {} : { annotations }) })

function newSlice(group: SliceGroup, endpoints: readonly Endpoint[], frame: SliceFrame, taken: ReadonlySet<string | undefined>): EndpointSlice {
  const { name, uid } = frame.owner
  // Fixed by the owner and the group, so that a create whose answer was lost meets itself.
  let number = 0
  const next = (): string => `${name}-${nameSuffix(`${uid} ${keyOfGroup(group.family, group.ports)} ${number++}`, 5)}`
  let sliceName = next()
  while (taken.has(sliceName)) sliceName = next()
  return {
    metadata: { name: sliceName, namespace: frame.namespace, generateName: `${name}-`, ...textsOf(frame), ownerReferences: [frame.owner] },
    addressType: group.family,
    endpoints,
    ports: group.ports.map(({ name: portName, protocol, port, appProtocol }) => ({ name: portName, protocol, port, appProtocol })),
  }
}

/** Equal for endpoints that may share a slice. */
export function keyOfGroup(family: string, ports: readonly ResolvedPort[]): string {
  const plain = ports.map(({ name, protocol, port, appProtocol }) => ({ name, protocol, port, appProtocol }))
  return `${family} ${orderedJson(plain.sort((a, b) => (orderedJson(a) < orderedJson(b) ? -1 : 1)))}`
}

function keyOfSlice(slice: EndpointSlice): string {
  return keyOfGroup(slice.addressType, (slice.ports ?? []).map((one) => ({ name: one.name ?? '', protocol: one.protocol ?? 'TCP', port: one.port ?? 0, appProtocol: one.appProtocol })))
}
