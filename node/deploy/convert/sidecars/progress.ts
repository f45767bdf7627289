// How the services of a shared Pod stand, where the status of its Deployment does not tell. Pure.
import {
  isAtRest,
  isStoppedContainer,
  isTask,
  listedIn,
  restartContainersAnnotation,
  stoppedContainersAnnotation,
} from '../../../objects/docker/shared-network.ts'
import type { Pod } from '../../../objects/generated/core-v1.ts'
import type { WorkloadObject } from '../types.ts'

/** Whether the Pod has yet to start or replace a container, as `shoal start` or `shoal restart` have asked. */
export function hasOpenRequests(object: WorkloadObject, pod: Pod): boolean {
  const stopped = listedIn(object, stoppedContainersAnnotation)
  const replaced = listedIn(object, restartContainersAnnotation)
  return (pod.status?.containerStatuses ?? [])
    .filter(({ name }) => !stopped.includes(name))
    .some(
      (status) =>
        isStoppedContainer(pod, status.name) ||
        replaced.includes(status.containerID ?? '') ||
        !(status.ready || isAtRest(pod, status)),
    )
}

/** Whether one of its services that run once has failed for good. */
export function hasFailedTask({ spec, status }: Pod): boolean {
  const isFinal = (name: string): boolean =>
    isTask(spec, name) && spec?.containers.find((each) => each.name === name)?.restartPolicy === 'Never'
  return (status?.containerStatuses ?? []).some(
    ({ name, state }) => isFinal(name) && (state?.terminated?.exitCode ?? 0) !== 0,
  )
}
