// What is known of one Pod when it is looked at: its sandboxes and containers in the runtime, what probes say of them, and
// which errors its last attempts met. Plain values, so that planning and status are functions of them.
import type { Container, ContainerStatus, EphemeralContainer, Pod, PodSpec, ResourceRequirements } from '../objects/generated/core-v1.ts'
import type { RuntimeContainerStatus, Sandbox } from './runtime/types.ts'
import { assert, required } from '../../protocol/base/assert.ts'

/** What a machine may run short of, by the names of Kubernetes. `allocatableMemory.available` is what its Pods have left together. */
export type Signal =
  | 'memory.available' | 'allocatableMemory.available' | 'pid.available'
  | 'nodefs.available' | 'nodefs.inodesFree' | 'imagefs.available' | 'imagefs.inodesFree'

/** What probes found of a container that runs. */
export interface Health {
  /** Its startup probe has passed, or it has none. */
  readonly started: boolean
  readonly ready: boolean
  /** Why it must be restarted, when one of these probes failed for good. */
  readonly failure: { readonly probe: 'livenessProbe' | 'startupProbe'; readonly reason: string; readonly message: string } | undefined
}

/** Why a container is not there: `ErrImagePull` and the like. */
export interface Waiting {
  readonly reason: string
  readonly message: string
}

/** Why a Pod must end before its time. */
export interface Eviction {
  /** What was measured, in the words of the reference's metrics. */
  readonly signal: Signal | 'emptydirfs.limit' | 'ephemeralpodfs.limit' | 'ephemeralcontainerfs.limit'
  readonly message: string
  /** It has kept to its limits and goes for the sake of the others: whoever counts its failures may leave this one out. */
  readonly isDisruption: boolean
}

/** The machine shuts down, and it is this Pod's turn to stop. */
export interface Shutdown {
  readonly graceSeconds: number
  /** It ends for good; otherwise it starts again after the boot. */
  readonly isFinal: boolean
}

/** Why this node does not take a Pod that is bound to it: the reason in a word, and in a sentence. */
export interface Refusal {
  readonly reason: string
  readonly message: string
}

/** The resources of a Pod: its own, and those of its containers by name. */
export interface Size {
  readonly pod?: ResourceRequirements | undefined
  readonly containers: { readonly [name: string]: ResourceRequirements }
}

/** A resize for which this node has no room: now (`Deferred`), or ever (`Infeasible`). */
export interface PendingResize {
  readonly reason: 'Deferred' | 'Infeasible'
  readonly message: string
  /** Of the Pod that asked for it. */
  readonly generation: number | undefined
}

/** A resize that is allocated, and not yet in force everywhere. */
export interface ResizeInProgress {
  /** What is in force. */
  readonly actuated: Size
  /** By id: containers that must start again to get their new size. */
  readonly toRestart: ReadonlySet<string>
  readonly generation: number | undefined
  /** What the last attempt met. */
  readonly error: string | undefined
}

/** The tunnel of a sidecar whose network other containers share. `lost`: it has closed, and no new one has come. */
export type Tunnel = { readonly againMs: number } & (
  | { readonly state: 'absent' | 'starting' | 'up' | 'lost' }
  | { readonly state: 'unknown'; readonly reason: string }
)

export interface PodView {
  /** With the resources that are allocated to it, which after a resize need not be those of its spec. */
  readonly pod: Pod
  readonly pendingResize?: PendingResize | undefined
  readonly resizeInProgress?: ResizeInProgress | undefined
  /** Newest first. */
  readonly sandboxes: readonly Sandbox[]
  /** Of the newest sandbox when it is ready; empty in the host's network. */
  readonly addresses: readonly string[]
  /** Newest first. Containers of older sandboxes are among them. */
  readonly containers: readonly RuntimeContainerStatus[]
  /** By container id. */
  readonly health: ReadonlyMap<string, Health>
  /** By container name: what the last attempt to start it met. Under the empty name, what keeps all of them from starting. */
  readonly waiting: ReadonlyMap<string, Waiting>
  /** By container name: how many quick crashes in a row. */
  readonly crashes: ReadonlyMap<string, number>
  /** The longest wait before a crashed container starts again, if it is not that of Kubernetes. */
  readonly longestBackOffMs?: number | undefined
  /** By id: containers that were stopped to be started again, however they ended. */
  readonly restarts: ReadonlySet<string>
  readonly nowMs: number
  readonly tunnel?: Tunnel | undefined
  readonly evicted?: Eviction | undefined
  readonly refused?: Refusal | undefined
  readonly shutdown?: Shutdown | undefined
}

/** The spec of a Pod that the API has accepted: it always has one. */
export function specOf(pod: Pod): PodSpec {
  return required(pod.spec, 'the spec of a Pod')
}

export interface PodIdentity {
  readonly namespace: string
  readonly name: string
  readonly uid: string
}

/** Names and uid of a Pod that the API has stored. */
export function identityOf(pod: Pod): PodIdentity {
  const { namespace, name, uid } = pod.metadata
  assert(namespace !== undefined && name !== undefined && uid !== undefined, 'a stored Pod has namespace, name and uid')
  return { namespace, name, uid }
}

export type ContainerKind = 'init' | 'sidecar' | 'app' | 'ephemeral'

export interface NamedContainer {
  readonly kind: ContainerKind
  readonly container: Container
  /** The container whose processes an ephemeral one is to see, by name. */
  readonly joins?: string | undefined
}

const ofEphemeral = (each: EphemeralContainer): Container => ({ ...each })

/** All containers of a Pod in the order in which they start. An init container that restarts always is a sidecar (KEP-753). */
export function containersOf(pod: Pod): readonly NamedContainer[] {
  const spec = specOf(pod)
  return [
    ...(spec.initContainers ?? []).map((container) => ({ kind: container.restartPolicy === 'Always' ? 'sidecar' as const : 'init' as const, container })),
    ...spec.containers.map((container) => ({ kind: 'app' as const, container })),
    ...(spec.ephemeralContainers ?? []).map((each) => ({ kind: 'ephemeral' as const, container: ofEphemeral(each), joins: each.targetContainerName })),
  ]
}

/** The newest container of that name; of the newest sandbox first. */
export function newestContainer(view: PodView, name: string): RuntimeContainerStatus | undefined {
  return view.containers.find((each) => each.name === name)
}

/** The sandbox in which containers run now. */
export function readySandbox(view: PodView): Sandbox | undefined {
  const newest = view.sandboxes[0]
  if (newest === undefined || !newest.ready) return undefined
  return specOf(view.pod).hostNetwork === true || view.addresses.length > 0 ? newest : undefined
}

/** Whether no container of the Pod runs. */
export const nothingRuns = (view: PodView): boolean => view.containers.every((each) => each.state !== 'running')

/** The sandboxes and containers of one Pod with their states, as text to compare; empty if it has none. */
export function runtimeSummary({ sandboxes, containers }: { readonly sandboxes: readonly Sandbox[]; readonly containers: readonly Pick<RuntimeContainerStatus, 'id' | 'state'>[] }): string {
  return [...sandboxes.map(({ id, ready }) => `${id} ${ready}`), ...containers.map(({ id, state }) => `${id} ${state}`)].sort().join('\n')
}

/** What the Pod's status says of the container with this id of the runtime; undefined if it tells of another by now, or of none yet. */
export function reportOf({ status }: Pod, containerId: string): ContainerStatus | undefined {
  const statuses = [...status?.initContainerStatuses ?? [], ...status?.containerStatuses ?? []]
  return statuses.find(({ containerID }) => containerID?.endsWith(`://${containerId}`))
}
