// What a Pod needs its Node to declare in `status.declaredFeatures`: things that an older kubelet would pass over in
// silence.
// Source: KEP-5328, Node declared features.
import { isEqual } from '../access.ts'
import type { PodSpec } from '../generated/core-v1.ts'
import { isSidecar } from './totals.ts'

/** The names under which Nodes declare them. */
export const declaredFeatures = {
  restartAllContainers: 'RestartAllContainersOnContainerExits',
  podResize: 'InPlacePodLevelResourcesVerticalScaling',
  initContainerResize: 'InPlacePodVerticalScalingInitContainers',
  /** Shoal's own: it orders the services of a shared Pod, and guards their tunnel. */
  sharedNetwork: 'DockerSharedNetwork',
} as const

/** What a Node must declare for the Pod to be placed on it. */
export function featuresToRun({ containers, initContainers = [] }: PodSpec): readonly string[] {
  const rules = [...initContainers, ...containers].flatMap(({ restartPolicyRules = [] }) => restartPolicyRules)
  return rules.some(({ action }) => action === 'RestartAllContainers') ? [declaredFeatures.restartAllContainers] : []
}

/** What the Pod's Node must declare for this resize. */
export function featuresToResize(spec: PodSpec, before: PodSpec): readonly string[] {
  const ofInit = ({ initContainers = [] }: PodSpec): readonly unknown[] =>
    initContainers.filter((one) => !isSidecar(one)).map(({ resources }) => resources)
  return [
    ...(isEqual(spec.resources, before.resources) ? [] : [declaredFeatures.podResize]),
    ...(isEqual(ofInit(spec), ofInit(before)) ? [] : [declaredFeatures.initContainerResize]),
  ]
}
