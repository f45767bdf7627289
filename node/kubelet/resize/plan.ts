// The two decisions of a resize in place: which of the desired sizes this node has room for, and what must happen to
// the containers of a Pod whose allocation has changed. Pure. Source: KEP-1287; reasons and messages are those of
// Kubernetes' kubelet.
import type { Container, Pod, ResourceRequirements } from '../../objects/generated/core-v1.ts'
import { podCondition, priorityOf } from '../../objects/pods/lifecycle.ts'
import { type Amounts, amountsOf, specRequests } from '../../objects/pods/requests.ts'
import type { ContainerCount, RuntimeContainer } from '../runtime/types.ts'
import { amountsText, qosClass, resizable, shortageMessage } from '../spec/resources.ts'
import { containersOf, type PendingResize, type PodView, reportOf, type Size, specOf } from '../view.ts'
import { enforcedSize } from './size.ts'

/** A Pod that has a place on the node. The two are the same object unless it wants another size. */
export interface Tenant {
  readonly desired: Pod
  readonly allocated: Pod
}

const requestsOf = (pod: Pod): Amounts => specRequests(specOf(pod))

/** The resources of which it wants more. */
function growing({ desired, allocated }: Tenant): readonly string[] {
  const [wanted, held] = [requestsOf(desired), requestsOf(allocated)]
  return resizable.filter((name) => (wanted.get(name) ?? 0) > (held.get(name) ?? 0))
}

/** Lower goes first: what makes room, then higher priority, then guaranteed Pods, then who has waited longest. */
function ranksOf(tenant: Tenant): readonly number[] {
  const { desired } = tenant
  const since = podCondition(desired, 'PodResizePending')?.lastTransitionTime ?? undefined
  const sinceMs = since === undefined ? Number.MAX_SAFE_INTEGER : Date.parse(since)
  return [Number(growing(tenant).length > 0), -priorityOf(desired), Number(qosClass(desired) !== 'Guaranteed'), sinceMs]
}

function byRank(left: Tenant, right: Tenant): number {
  const others = ranksOf(right)
  return (
    ranksOf(left)
      .map((rank, at) => rank - (others[at] ?? 0))
      .find((difference) => difference !== 0) ?? 0
  )
}

function whyPending(tenant: Tenant, others: readonly Amounts[], allocatable: Amounts): PendingResize | undefined {
  const { generation } = tenant.desired.metadata
  const needs = growing(tenant).map((name) => ({
    name,
    requested: requestsOf(tenant.desired).get(name) ?? 0,
    used: others.reduce((sum, each) => sum + (each.get(name) ?? 0), 0),
    capacity: allocatable.get(name) ?? 0,
  }))
  const never = needs.find(({ requested, capacity }) => requested > capacity)
  if (never !== undefined) {
    return {
      reason: 'Infeasible',
      message: `Node didn't have enough capacity: ${never.name}, requested: ${never.requested}, capacity: ${never.capacity}`,
      generation,
    }
  }
  const short = needs.find(({ requested, used, capacity }) => requested + used > capacity)
  return short === undefined
    ? undefined
    : {
        reason: 'Deferred',
        message: shortageMessage(short.name, short.requested, short.used, short.capacity),
        generation,
      }
}

/**
 * For each of the Pods that want another size, why it must wait; undefined if it gets that size now. One that waits
 * holds up no other.
 */
export function planAllocations(
  tenants: readonly Tenant[],
  wanting: readonly Tenant[],
  allocatable: Amounts,
): ReadonlyMap<Tenant, PendingResize | undefined> {
  const held = new Map(tenants.map((tenant) => [tenant, requestsOf(tenant.allocated)]))
  const verdicts = new Map<Tenant, PendingResize | undefined>()
  let waiting = wanting.toSorted(byRank)
  // One that takes more of one resource may give back some of the other, for which one before it waits.
  for (let before = Infinity; waiting.length < before;) {
    before = waiting.length
    for (const tenant of waiting) {
      const others = [...held].flatMap(([other, amounts]) => (other === tenant ? [] : [amounts]))
      const pending = whyPending(tenant, others, allocatable)
      verdicts.set(tenant, pending)
      if (pending === undefined) held.set(tenant, requestsOf(tenant.desired))
    }
    waiting = waiting.filter((tenant) => verdicts.get(tenant) !== undefined)
  }
  return verdicts
}

/** A container that runs, with the size that it is to have. */
export interface Resized {
  readonly id: string
  readonly name: string
  readonly resources: ResourceRequirements
}

/** What makes the allocated size the actuated one. */
export interface Actuation {
  /** All that need no restart, changed or not: a daemon that was killed may have changed more than it has noted. */
  readonly toUpdate: readonly Resized[]
  readonly toRestart: readonly Resized[]
}

const restartsFor = ({ resizePolicy = [] }: Container): readonly string[] =>
  resizePolicy
    .filter(({ restartPolicy }) => restartPolicy === 'RestartContainer')
    .map(({ resourceName }) => resourceName)

/** `pod` has the allocated size. */
export function planActuation(pod: Pod, actuated: Size, running: readonly RuntimeContainer[]): Actuation {
  const wanted = enforcedSize(pod).containers
  const policies = new Map(containersOf(pod).map(({ container }) => [container.name, restartsFor(container)]))
  const all = running.map(({ id, name }) => ({ id, name, resources: wanted[name] ?? {} }))
  const needsRestart = ({ name, resources }: Resized): boolean => {
    const names = policies.get(name) ?? []
    return amountsText(resources, names) !== amountsText(actuated.containers[name], names)
  }
  return { toUpdate: all.filter((each) => !needsRestart(each)), toRestart: all.filter(needsRestart) }
}

/**
 * The containers that have ended while they were to restart for their new size. They start again however they ended:
 * the daemon that stopped them may be gone, and with it its reason.
 */
export function endedForResize({ pod, containers }: PodView, actuated: Size): readonly Resized[] {
  const wasRunning = (id: string): boolean => reportOf(pod, id)?.state?.running !== undefined
  return planActuation(
    pod,
    actuated,
    containers.filter(({ id, state }) => state === 'exited' && wasRunning(id)),
  ).toRestart
}

const memoryLimit = (resources: ResourceRequirements | undefined): number =>
  amountsOf(resources?.limits).get('memory') || Infinity

/** A limit of memory that goes down, and the containers whose use counts against it. */
export interface LoweredLimit {
  /** As messages name it. */
  readonly of: string
  readonly bytes: number
  readonly ids: readonly string[]
}

/** The limits of memory that go down under containers which run on. */
export function loweredLimits(pod: Pod, actuated: Size, { toUpdate }: Actuation): readonly LoweredLimit[] {
  const limits = [
    ...toUpdate.map(({ id, name, resources }) => ({
      of: `container "${name}"`,
      bytes: memoryLimit(resources),
      before: actuated.containers[name],
      ids: [id],
    })),
    { of: 'pod', bytes: memoryLimit(specOf(pod).resources), before: actuated.pod, ids: toUpdate.map(({ id }) => id) },
  ]
  return limits.filter(({ bytes, before }) => bytes < memoryLimit(before))
}

/** Why these limits must wait: the kernel would kill what uses more. Undefined if all fit. */
export function memoryInTheWay(limits: readonly LoweredLimit[], counts: readonly ContainerCount[]): string | undefined {
  const reasons = limits.flatMap(({ of, bytes, ids }) => {
    const used = counts.filter(({ id }) => ids.includes(id)).reduce((sum, { memoryBytes }) => sum + memoryBytes, 0)
    return used < bytes ? [] : [`attempting to set ${of} memory limit (${bytes}) below current usage (${used})`]
  })
  return reasons.length === 0 ? undefined : `cannot decrease memory limits: ${reasons.join(', ')}`
}
