// Which volumes of a Pod the kubelet sets up. Pure.
import type { Container, Pod, Volume } from '../../objects/generated/core-v1.ts'
import { containersOf, specOf } from '../view.ts'

function namesIn({ volumeMounts = [], volumeDevices = [], env = [] }: Container): readonly string[] {
  const ofEnvFiles = env.flatMap(({ valueFrom }) => valueFrom?.fileKeyRef?.volumeName ?? [])
  return [...volumeMounts, ...volumeDevices].map(({ name }) => name).concat(ofEnvFiles)
}

/** The volumes that a container uses. As in Kubernetes, others are not mounted and cannot keep the Pod from starting. */
export function neededVolumes(pod: Pod): readonly Volume[] {
  const names = new Set(containersOf(pod).flatMap(({ container }) => namesIn(container)))
  return (specOf(pod).volumes ?? []).filter(({ name }) => names.has(name))
}
