// Which volumes of a Pod the kubelet sets up. Pure.
import type { Container, Pod, Volume } from '../../objects/generated/core-v1.ts'
import { isOfProject } from '../../objects/pods/projects.ts'
import { containersOf, specOf } from '../view.ts'

function namesIn({ volumeMounts = [], volumeDevices = [], env = [] }: Container): readonly string[] {
  const ofEnvFiles = env.flatMap(({ valueFrom }) => valueFrom?.fileKeyRef?.volumeName ?? [])
  return [...volumeMounts, ...volumeDevices].map(({ name }) => name).concat(ofEnvFiles)
}

/** The volumes that a container uses. As in Kubernetes, others are not mounted and cannot keep the Pod from starting. */
export function neededVolumes(pod: Pod): readonly Volume[] {
  const { volumes = [] } = specOf(pod)
  // `shoal deploy` ties a Pod to its node by a claim that it does not mount. Backups and copies need its folder.
  if (isOfProject(pod)) return volumes
  const names = new Set(containersOf(pod).flatMap(({ container }) => namesIn(container)))
  return volumes.filter(({ name }) => names.has(name))
}
