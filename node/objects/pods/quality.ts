// The quality of service of a Pod, which follows from its requests and limits of CPU and memory.
// Source: Kubernetes concepts, Pod quality of service classes.
import type { PodSpec, ResourceRequirements } from '../generated/core-v1.ts'
import { parseQuantity } from '../quantity.ts'
import { type Bound, isPodLevelResource } from './totals.ts'

/** The classes, from the one that is ended last to the one that is ended first. */
export type Quality = 'Guaranteed' | 'Burstable' | 'BestEffort'

/** Whether the Pod states requests or limits for all its containers together. */
export function hasPodResources({ resources }: PodSpec): boolean {
  return Object.keys({ ...resources?.requests, ...resources?.limits }).some(isPodLevelResource)
}

/** An amount of zero is as good as none. */
function nanosOf(resources: ResourceRequirements | undefined, bound: Bound, name: string): bigint {
  const text = resources?.[bound]?.[name]
  const amount = text === undefined ? undefined : parseQuantity(String(text))
  return typeof amount === 'object' ? amount.nanos : 0n
}

/** The class of a Pod's spec after its defaults. Resources of the whole Pod decide alone. */
export function qualityOfService(spec: PodSpec): Quality {
  const containers = [...spec.containers, ...(spec.initContainers ?? [])]
  const deciding = hasPodResources(spec) ? [spec.resources] : containers.map(({ resources }) => resources)
  const pairs = deciding.flatMap((resources) =>
    ['cpu', 'memory'].map((name) => ({
      request: nanosOf(resources, 'requests', name),
      limit: nanosOf(resources, 'limits', name),
    })),
  )
  if (pairs.every(({ request, limit }) => request <= 0n && limit <= 0n)) return 'BestEffort'
  return pairs.every(({ request, limit }) => limit > 0n && request === limit) ? 'Guaranteed' : 'Burstable'
}
