// What devices add to the status of a Pod: the health of each container's, and that a Pod has not ended while a driver
// still holds a claim for it. Pure. Source: Kubernetes API reference, ContainerStatus.allocatedResourcesStatus.
import type { Container, ContainerStatus, Pod, PodStatus, ResourceStatus } from '../../objects/generated/core-v1.ts'
import { containersOf } from '../view.ts'

/** What is known of a Pod's devices. */
export interface DeviceFacts {
  readonly healthOf: (container: Container) => readonly ResourceStatus[]
  /** Whether drivers have been asked to prepare claims for it, and have not undone that. */
  readonly hasClaims: boolean
}

/** The status with these facts in it. */
export function withDeviceStatus(pod: Pod, status: PodStatus, { healthOf, hasClaims }: DeviceFacts): PodStatus {
  const withHealth = (own: ContainerStatus): ContainerStatus => {
    const container = containersOf(pod).find((each) => each.container.name === own.name)?.container
    const health = container === undefined ? [] : healthOf(container)
    return health.length === 0 ? own : { ...own, allocatedResourcesStatus: health }
  }
  const { phase, containerStatuses, initContainerStatuses } = status
  // With the end of the Pod its devices go to the next one, which may be on another machine.
  const isHeldBack = hasClaims && (phase === 'Succeeded' || phase === 'Failed')
  return {
    ...status,
    phase: isHeldBack ? (pod.status?.phase ?? 'Pending') : phase,
    ...(containerStatuses === undefined ? {} : { containerStatuses: containerStatuses.map(withHealth) }),
    ...(initContainerStatuses === undefined ? {} : { initContainerStatuses: initContainerStatuses.map(withHealth) }),
  }
}
