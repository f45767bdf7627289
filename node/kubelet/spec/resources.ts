// Requests and limits of containers as the kernel's control groups take them, and the quality of service class that
// follows from them (Kubernetes documentation, Pod Quality of Service Classes). Pure.
import { hasDockerDefaults } from '../../objects/docker/annotations.ts'
import type { Container, Pod, PodSpec, ResourceRequirements, Volume } from '../../objects/generated/core-v1.ts'
import { isOfProject } from '../../objects/pods/projects.ts'
import { qualityOfService } from '../../objects/pods/quality.ts'
import { amountsOf, specLimits } from '../../objects/pods/requests.ts'
import { quantity, quantityMillis, quantityUnits } from '../../objects/quantity.ts'
import { type CgroupAbilities, type CgroupBounds, cpuPeriodMicros } from '../../platform/cgroups.ts'
import type { ContainerResources } from '../runtime/types.ts'
import { specOf } from '../view.ts'

const sharesPerCpu = 1024
export const leastShares = 2
const leastQuotaMicros = 1_000

const amount = (list: { readonly [name: string]: string } | undefined, name: string): string | undefined => list?.[name]

/** Thousandths of a CPU as the kernel's shares. */
export const cpuShares = (millis: number): number => Math.max(leastShares, Math.floor((millis * sharesPerCpu) / 1000))

const cpuQuota = (millis: number): number => Math.max(leastQuotaMicros, Math.floor((millis * cpuPeriodMicros) / 1000))

/**
 * For control groups of version 2: when its memory runs out the container ends as a whole, and starts again. Else the kernel ends one
 * process of it, and the rest goes on without. Version 1 knows no such choice.
 */
const endsWhole = { 'memory.oom.group': '1' } as const

/**
 * The container's control group settings. A limit stands in for a missing request. What this machine's kernel cannot bound is left out: the
 * runtime would refuse the container.
 */
export function containerResources(container: Pick<Container, 'resources'>, { isUnified, controllers }: CgroupAbilities): ContainerResources {
  const { requests, limits } = container.resources ?? {}
  const request = amount(requests, 'cpu') ?? amount(limits, 'cpu')
  const limit = amount(limits, 'cpu')
  const memory = amount(limits, 'memory')
  const millis = request === undefined ? 0 : quantityMillis(quantity(request))
  const quota = limit === undefined ? {} : { cpuPeriod: cpuPeriodMicros, cpuQuota: cpuQuota(quantityMillis(quantity(limit))) }
  const most = memory === undefined ? {} : { memoryLimitInBytes: quantityUnits(quantity(memory)) }
  return {
    ...(controllers.has('cpu') ? { cpuShares: cpuShares(millis), ...quota } : {}),
    ...(controllers.has('memory') ? { ...most, ...(isUnified ? { unified: endsWhole } : {}) } : {}),
  }
}

/** What a resize may change. */
export const resizable = ['cpu', 'memory'] as const

/** Request and limit of these resources, as text to compare: `1Gi` and `1024Mi` are the same. */
export function amountsText(resources: ResourceRequirements | undefined, names: readonly string[] = resizable): string {
  const sides = [resources?.requests, resources?.limits].map(amountsOf)
  return sides.flatMap((amounts) => names.map((name) => amounts.get(name) ?? 0)).join(' ')
}

/** A container without a limit gets that of its whole Pod: programs size their heaps and pools by the limit that they see. */
export function withPodLimits(own: ResourceRequirements | undefined, ofPod: ResourceRequirements | undefined): ResourceRequirements {
  return ofPod?.limits === undefined ? own ?? {} : { ...own, limits: { ...ofPod.limits, ...own?.limits } }
}

/** The limit of a whole Pod: its own, or the total of its containers if each has one. Includes the Pod's overhead. */
function podLimit(pod: Pod, name: string): number | undefined {
  const spec = specOf(pod)
  const hasLimit = ({ resources }: Pick<Container, 'resources'>): boolean =>
    (amountsOf(resources?.limits).get(name) ?? 0) > 0
  // Under Docker, neither the sandbox nor what an earlier run left in memory counts against a container's limit.
  // A project that an earlier release deployed lacks the annotation.
  const isLikeDocker = hasDockerDefaults(pod) || isOfProject(pod)
  const isSummed = !isLikeDocker && [...spec.initContainers ?? [], ...spec.containers].every(hasLimit)
  return hasLimit(spec) || isSummed ? specLimits(spec).get(name) : undefined
}

/** The bounds of the Pod's own control group. */
export function podBounds(pod: Pod): CgroupBounds {
  const millis = podLimit(pod, 'cpu')
  return {
    cpuQuota: millis === undefined ? Infinity : cpuQuota(millis),
    memoryBytes: podLimit(pod, 'memory') ?? Infinity,
  }
}

/**
 * The size of an emptyDir in memory: no more than its limit, and than all Pods may have. The limit of its Pod is left to the control
 * group, since a resize may raise it.
 */
export function memoryFolderBytes({ emptyDir }: Volume, allocatable: { readonly [name: string]: string }): number {
  const own = emptyDir?.sizeLimit === undefined ? undefined : quantityUnits(quantity(emptyDir.sizeLimit))
  return Math.min(...[own, amountsOf(allocatable).get('memory')].map((bytes) => (bytes === undefined || bytes <= 0 ? Infinity : bytes)))
}

/** Guaranteed, Burstable or BestEffort. */
export const qosClass = (pod: Pod): string => qualityOfService(specOf(pod))

/** What the Pod requests of memory beyond its containers is shared evenly among them. */
function memoryShare(spec: PodSpec, container: Container): number {
  const requestOf = (resources: ResourceRequirements | undefined): number => amountsOf(resources?.requests).get('memory') ?? 0
  const containers = [...spec.initContainers ?? [], ...spec.containers]
  const unclaimed = requestOf(spec.resources) - containers.reduce((sum, each) => sum + requestOf(each.resources), 0)
  return requestOf(container.resources) + Math.max(0, unclaimed) / containers.length
}

/** How readily the kernel kills the container when memory runs out: by class and by its share of the machine's memory. */
export function oomScore(pod: Pod, container: Container, machineMemoryBytes: number): number {
  const quality = qosClass(pod)
  if (quality === 'Guaranteed' || specOf(pod).priorityClassName === 'system-node-critical') return -997
  if (quality === 'BestEffort') return 1000
  const spec = specOf(pod)
  const isInit = spec.initContainers?.some(({ name }) => name === container.name) === true
  const isSidecar = isInit && container.restartPolicy === 'Always'
  // A sidecar must not be killed sooner than all the containers that it serves.
  const leastBytes = isSidecar ? Math.min(...spec.containers.map((each) => memoryShare(spec, each))) : 0
  const bytes = Math.max(leastBytes, memoryShare(spec, container))
  const score = 1000 - Math.floor((1000 * bytes) / machineMemoryBytes)
  return Math.min(999, Math.max(3, score))
}

/** How Kubernetes says that other Pods have too much of a resource. */
export const shortageMessage = (name: string, requested: number, used: number, capacity: number): string =>
  `Node didn't have enough resource: ${name}, requested: ${requested}, used: ${used}, capacity: ${capacity}`
