// Which Pod must go while the machine is short of something, what it is told, and which new Pods are refused meanwhile. What the cluster
// itself needs never goes: to be without it would harm more. Pure. Source: Kubernetes documentation, Node-pressure Eviction.
import type { Pod, ResourceRequirements } from '../../objects/generated/core-v1.ts'
import { priorityOf } from '../../objects/pods/lifecycle.ts'
import { oneOffLabel } from '../../objects/pods/projects.ts'
import { amountsOf, podRequests } from '../../objects/pods/requests.ts'
import { untoleratedTaint } from '../../objects/pods/tolerations.ts'
import { qosClass } from '../spec/resources.ts'
import { containersOf, specOf } from '../view.ts'
import type { Refusal } from '../view.ts'
import { amountText, leastUse, resourceOf } from './signals.ts'
import type { Pressures, Reading, Resource } from './signals.ts'

/** What a Pod has of the resource that is short. */
export interface Use {
  readonly pod: Pod
  readonly used: number
  /** The parts of it that single containers have, by name. */
  readonly containers?: ReadonlyMap<string, number>
  /** The part of it that lies in volumes of claims, by the name of the claim. */
  readonly claims?: ReadonlyMap<string, number>
}

/** The priority of the class system-cluster-critical; no class of a user has one as high. */
const criticalPriority = 2_000_000_000

/** Whether the Pod may have to go at all, as Kubernetes decides it. */
export const isEvictable = (pod: Pod): boolean => priorityOf(pod) < criticalPriority

/**
 * The Pod that goes first. Those that use more than they requested come before all others, then the least important, then who is
 * furthest beyond its request; nobody requests inodes or process ids. Kubernetes goes on to the last Pod; here those stay whose end would
 * not help, so that a shortage which no Pod has caused does not empty the machine.
 */
export function firstToGo(uses: readonly Use[], reading: Reading): Use | undefined {
  const beyond = ({ pod, used }: Use): number => used - (podRequests(pod).get(resourceOf(reading.signal)) ?? 0)
  const byRequest = (a: Use, b: Use): number => Number(beyond(b) > 0) - Number(beyond(a) > 0)
  const byPriority = (a: Use, b: Use): number => priorityOf(a.pod) - priorityOf(b.pod)
  const helping = uses.filter(({ pod, used }) => isEvictable(pod) && used >= leastUse(reading))
  return helping.sort((a, b) => byRequest(a, b) || byPriority(a, b) || beyond(b) - beyond(a))[0]
}

function largerConsumption(who: string, used: number, resources: ResourceRequirements | undefined, resource: Resource): string {
  const request = amountsOf(resources?.requests).get(resource) ?? 0
  if (used <= request) return ''
  return `${who} was using ${amountText(resource, used)}, request is ${amountText(resource, request)}, has larger consumption of ${resource}. `
}

/** Why a Pod goes that has kept to its limits, in the words of Kubernetes. It does not evict for claims, so that sentence is ours. */
export function pressureMessage({ pod, used, containers, claims }: Use, { signal, threshold, available }: Reading): string {
  const resource = resourceOf(signal)
  const text = (amount: number): string => amountText(resource, amount)
  const { resources } = specOf(pod)
  const hasOwnRequest = resources?.requests?.[resource] !== undefined
  const ofContainers = containersOf(pod).map(({ container }) =>
    largerConsumption(`Container ${container.name}`, containers?.get(container.name) ?? 0, container.resources, resource))
  return [
    `The node was low on resource: ${resource}. `,
    `Threshold quantity: ${text(threshold)}, available: ${text(available)}. `,
    hasOwnRequest ? largerConsumption(`Pod ${pod.metadata.name}`, used, resources, resource) : '',
    ...ofContainers,
    ...[...claims ?? []].map(([claim, amount]) => `The volume of its claim ${claim} took ${text(amount)} of what was left, and is kept. `),
  ].join('')
}

const memoryTaint = { key: 'node.kubernetes.io/memory-pressure', effect: 'NoSchedule' }
const diskTaint = { key: 'node.kubernetes.io/disk-pressure', effect: 'NoSchedule' }

/** The toleration alone is not enough: every Pod of a DaemonSet has it, and Kubernetes refuses those. */
const mayCleanVolumes = (pod: Pod): boolean =>
  pod.metadata.labels?.[oneOffLabel] !== undefined &&
  untoleratedTaint(pod, [diskTaint], [diskTaint.effect]) === undefined

/**
 * Why a Node with these conditions does not take a new Pod. Short of memory alone, it takes those that have requested
 * something. Short of disk space alone, it takes those of `shoal run`, with which people delete files from a volume.
 */
export function pressureRefusal(pod: Pod, pressures: Pressures): Refusal | undefined {
  if (pressures.size === 0 || !isEvictable(pod)) return undefined
  if (pressures.size === 1 && pressures.has('DiskPressure') && mayCleanVolumes(pod)) return undefined
  const isOnlyMemory = pressures.size === 1 && pressures.has('MemoryPressure')
  const bearsIt = qosClass(pod) !== 'BestEffort' || untoleratedTaint(pod, [memoryTaint], [memoryTaint.effect]) === undefined
  if (isOnlyMemory && bearsIt) return undefined
  return { reason: 'Evicted', message: `The node had condition: [${[...pressures.keys()].join(' ')}]. ` }
}
