// The Node object of this peer: its labels, addresses, capacity and conditions (Kubernetes documentation, Node Status).
// Pure: measurements are handed in, sending is the agent's.
import { timestamp } from '../../base/clock.ts'
import { volumesDirectory } from '../../objects/volumes/annotations.ts'
import type { ContainerImage, Node, NodeCondition, NodeStatus } from '../../objects/generated/core-v1.ts'
import { declaredFeatures, type Platform, usableHandlers } from '../abilities.ts'
import type { DeviceAmounts } from '../devices/stock.ts'
import { allocatableOf, kibibytes, type ReserveOptions } from '../eviction/allocatable.ts'
import { conditionWords, type Pressures, type PressureType, pressureTypes } from '../eviction/signals.ts'
import { nodeImageNames, nodeImages, podsPerNode } from '../limits.ts'
import type { Machine } from '../machine.ts'
import type { RuntimeHandler, RuntimeImage } from '../runtime/types.ts'
import { networksAnnotation, zoneAnnotation, zoneLabel, zoneOf } from '../../objects/node-address.ts'
import type { KubeletOptions, NodePlace } from '../types.ts'

/** What of the kubelet's options shows in its Node. */
export type NodeOptions = ReserveOptions & Pick<KubeletOptions, 'nodeName' | 'addresses' | 'labels' | 'capacity' | 'rootless' | 'version' | 'volumesDirectory'>

export interface NodeFacts {
  readonly machine: Machine
  readonly diskBytes: number
  readonly pressures: Pressures
  readonly runtime: { readonly name: string; readonly version: string; readonly ready: boolean; readonly networkReady: boolean; readonly message: string }
  readonly images: readonly RuntimeImage[]
  readonly handlers: readonly RuntimeHandler[]
  readonly hasGroupsPolicy: boolean
  readonly devices: DeviceAmounts
  readonly kubeletPort: number
  readonly place?: NodePlace | undefined
  readonly nowMs: number
}

type Verdict = Pick<NodeCondition, 'type' | 'status' | 'reason' | 'message'>

/** The labels that every kubelet sets; null for those that it takes away. */
export function nodeLabels(options: NodeOptions, machine: Machine): { readonly [name: string]: string | null } {
  return {
    'kubernetes.io/hostname': options.nodeName,
    'kubernetes.io/os': 'linux',
    'kubernetes.io/arch': machine.architecture,
    'beta.kubernetes.io/os': 'linux',
    'beta.kubernetes.io/arch': machine.architecture,
    ...options.labels,
  }
}

const present = (labels: { readonly [name: string]: string | null }): { readonly [name: string]: string } =>
  Object.fromEntries(Object.entries(labels).flatMap(([name, value]) => (value === null ? [] : [[name, value]])))

function capacity(options: NodeOptions, facts: Pick<NodeFacts, 'machine'> & { readonly diskBytes: number }): { readonly [name: string]: string } {
  return {
    cpu: String(facts.machine.processors),
    memory: kibibytes(facts.machine.memoryBytes),
    'ephemeral-storage': kibibytes(facts.diskBytes),
    'hugepages-1Gi': '0',
    'hugepages-2Mi': '0',
    ...options.capacity,
  }
}

/** What people must know of limits here, where they hold only in part. */
function unbounded(options: NodeOptions, { cgroups }: Machine): string {
  if (options.rootless) return '; without root, limits are not enforced'
  if (!cgroups.controllers.has('memory')) return '; memory limits are not enforced: the kernel was started without them (add cgroup_enable=memory to its command line)'
  return cgroups.controllers.has('pids') ? '' : '; the processes of Pods are not limited: this machine has no pids controller'
}

/** Kubernetes' words, and after them what is short. */
function pressureVerdict(type: PressureType, pressures: Pressures): Verdict {
  const cause = pressures.get(type)?.cause
  const { well, short } = conditionWords[type]
  if (cause === undefined) return { type, status: 'False', reason: `Kubelet${well.state}`, message: well.message }
  return { type, status: 'True', reason: `Kubelet${short.state}`, message: `${short.message}: ${cause}` }
}

function conditions(options: NodeOptions, facts: NodeFacts, old: readonly NodeCondition[]): readonly NodeCondition[] {
  const { runtime } = facts
  const isReady = runtime.ready && runtime.networkReady
  const notReady = runtime.ready
    ? `container runtime network not ready: NetworkReady=false message:${runtime.message}`
    : `container runtime is down: ${runtime.message}`
  const verdicts: readonly Verdict[] = [
    ...pressureTypes.map((type) => pressureVerdict(type, facts.pressures)),
    { type: 'Ready', status: isReady ? 'True' : 'False', reason: isReady ? 'KubeletReady' : 'KubeletNotReady', message: isReady ? `kubelet is posting ready status${unbounded(options, facts.machine)}` : notReady },
  ]
  const now = timestamp(facts.nowMs)
  const own = verdicts.map((verdict): NodeCondition => {
    const before = old.find((each) => each.type === verdict.type)
    return { ...verdict, lastHeartbeatTime: now, lastTransitionTime: before?.status === verdict.status ? before.lastTransitionTime : now }
  })
  return [...old.filter((each) => !own.some((mine) => mine.type === each.type)), ...own]
}

const imageList = (images: readonly RuntimeImage[]): readonly ContainerImage[] =>
  [...images].sort((a, b) => b.sizeBytes - a.sizeBytes).slice(0, nodeImages)
    .map((each) => ({ names: [...each.digests, ...each.tags].slice(0, nodeImageNames), sizeBytes: each.sizeBytes }))

/** What Pods may take together. */
export function nodeAllocatable(options: NodeOptions, machine: Machine, diskBytes: number): { readonly [name: string]: string } {
  return { ...capacity(options, { machine, diskBytes }), ...allocatableOf({ ...machine, diskBytes }, options), ...options.capacity }
}

/** The whole status; conditions and resources of others are kept, transition times move with the status only. */
export function nodeStatus(options: NodeOptions, facts: NodeFacts, old: NodeStatus | undefined): NodeStatus {
  const { machine, runtime } = facts
  const platform: Platform = { ...facts, kernel: machine.kernel, rootless: options.rootless }
  // What others advertise in the capacity, Pods may take like the rest (Kubernetes documentation, Advertise Extended Resources for a Node).
  // The number of Pods stays too, so a daemon that starts without --max-pods does not lower it.
  const kept = { pods: String(podsPerNode), ...old?.capacity }
  const amounts = { ...kept, ...facts.devices.capacity, ...capacity(options, facts) }
  return {
    addresses: [...options.addresses.map((address) => ({ type: 'InternalIP', address })), ...facts.place?.addresses ?? [], { type: 'Hostname', address: options.nodeName }],
    capacity: amounts,
    allocatable: { ...amounts, ...nodeAllocatable(options, machine, facts.diskBytes), ...facts.devices.allocatable },
    conditions: conditions(options, facts, old?.conditions ?? []),
    daemonEndpoints: { kubeletEndpoint: { Port: facts.kubeletPort } },
    images: imageList(facts.images),
    // A runtime that was replaced by an older one tells no more: then nothing must be left of what it said.
    ...(facts.handlers.length === 0 && (old?.runtimeHandlers ?? []).length === 0 ? {} : { runtimeHandlers: usableHandlers(platform) }),
    features: { supplementalGroupsPolicy: facts.hasGroupsPolicy },
    declaredFeatures: declaredFeatures(platform),
    nodeInfo: {
      architecture: machine.architecture,
      bootID: machine.bootId,
      containerRuntimeVersion: `${runtime.name}://${runtime.version}`,
      kernelVersion: machine.kernel,
      kubeProxyVersion: '',
      kubeletVersion: options.version,
      machineID: machine.machineId,
      operatingSystem: 'linux',
      osImage: machine.osImage,
      systemUUID: machine.systemUuid,
      ...(machine.swapBytes === 0 ? {} : { swap: { capacity: machine.swapBytes } }),
    },
  }
}

/** The merge patch from the old status to this one: a resource that is advertised no longer stays allocatable unless it is named. */
export function nodeStatusPatch(status: NodeStatus, old: NodeStatus | undefined): object {
  const gone = Object.keys(old?.allocatable ?? {}).filter((name) => status.allocatable?.[name] === undefined)
  const allocatable = { ...status.allocatable, ...Object.fromEntries(gone.map((name) => [name, null])) }
  return { status: { ...status, allocatable, nodeInfo: { ...(old?.nodeInfo?.swap === undefined ? {} : { swap: null }), ...status.nodeInfo } } }
}

/** The annotations that every kubelet sets. */
export const nodeAnnotations = (options: NodeOptions): { readonly [name: string]: string } => ({ [volumesDirectory]: options.volumesDirectory })

/** The label and the annotations that say where the machine is; null takes one away. A zone that people have set stays. */
export function placeMetadata(node: Node, place: NodePlace | undefined): { readonly [field in 'labels' | 'annotations']: { readonly [name: string]: string | null } } {
  const { zone = '', networks = [] } = place ?? {}
  const isOurs = zone !== '' && [undefined, node.metadata.annotations?.[zoneAnnotation]].includes(zoneOf(node))
  return {
    labels: isOurs ? { [zoneLabel]: zone } : {},
    annotations: { [networksAnnotation]: networks.length === 0 ? null : networks.join(), ...(isOurs ? { [zoneAnnotation]: zone } : {}) },
  }
}

/** The Node as it is first registered. */
export const newNode = (options: NodeOptions, machine: Machine, status: NodeStatus): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: options.nodeName, labels: present(nodeLabels(options, machine)), annotations: nodeAnnotations(options) },
  spec: {},
  status,
})

/** Whether two statuses differ in more than the times of their heartbeats. */
export function nodeStatusChanged(left: NodeStatus | undefined, right: NodeStatus): boolean {
  const strip = (status: NodeStatus | undefined): unknown => status && { ...status, conditions: status.conditions?.map(({ type, status: holds, reason, message }) => [type, holds, reason, message]).sort() }
  const own = strip(left)
  const keys = Object.keys(right) as (keyof NodeStatus)[]
  const pick = (value: unknown): string => JSON.stringify(keys.map((key) => stable((value as { readonly [key: string]: unknown } | undefined)?.[key])))
  return pick(own) !== pick(strip(right))
}

function stable(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(stable)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)).map(([key, each]) => [key, stable(each)]))
}
