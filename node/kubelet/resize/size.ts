// The size of a Pod is what it and its containers request and are limited to. A resize takes it through three stages
// (KEP-1287): *desired* in the spec, *allocated* once the node has room for it, *actuated* once the control groups have
// it. Pure.
import type { Container, Pod } from '../../objects/generated/core-v1.ts'
import { amountsText, withPodLimits } from '../spec/resources.ts'
import { containersOf, type Size, specOf } from '../view.ts'

/** What the spec asks for. */
export function desiredSize(pod: Pod): Size {
  const { initContainers = [], containers, resources } = specOf(pod)
  return {
    pod: resources,
    containers: Object.fromEntries([...initContainers, ...containers].map((each) => [each.name, each.resources ?? {}])),
  }
}

/** What a kubelet has said that the Pod has; undefined if none has. */
export function reportedSize({ status }: Pod): Size | undefined {
  const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]
  if (statuses.length === 0 || statuses.some(({ resources }) => resources === undefined)) return undefined
  return {
    pod: status?.resources,
    containers: Object.fromEntries(statuses.map(({ name, resources = {} }) => [name, resources])),
  }
}

/** Whether two sizes of one Pod have the same amounts. */
export function isSameSize(left: Size, right: Size): boolean {
  const isSame = (name: string): boolean => amountsText(left.containers[name]) === amountsText(right.containers[name])
  return amountsText(left.pod) === amountsText(right.pod) && Object.keys(left.containers).every(isSame)
}

/** The Pod as if its spec asked for this size. */
export function withSize(pod: Pod, size: Size): Pod {
  if (isSameSize(desiredSize(pod), size)) return pod
  const spec = specOf(pod)
  const sized = (container: Container): Container => ({ ...container, resources: size.containers[container.name] })
  return {
    ...pod,
    spec: {
      ...spec,
      resources: size.pod,
      initContainers: spec.initContainers?.map(sized),
      containers: spec.containers.map(sized),
    },
  }
}

/**
 * What the control groups of a Pod are given for its spec: containers without limits, also ephemeral ones, have those
 * of the Pod.
 */
export function enforcedSize(pod: Pod): Size {
  const { resources } = specOf(pod)
  const containers = containersOf(pod).map(({ container }) => [
    container.name,
    withPodLimits(container.resources, resources),
  ])
  return { pod: resources, containers: Object.fromEntries(containers) }
}
