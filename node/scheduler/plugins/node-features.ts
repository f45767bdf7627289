// A Pod goes only to a node that says that it can do what the Pod asks for: a kubelet would refuse it elsewhere, and
// its owner would make it again and again. Source: Kubernetes concepts, Node Declared Features; API reference,
// NodeStatus.
import type { Node, NodeRuntimeHandlerFeatures, PodSpec } from '../../objects/generated/core-v1.ts'
import type { ObjectMeta } from '../../objects/generated/meta-v1.ts'
import { declaredFeatures, featuresToRun } from '../../objects/pods/declared-features.ts'
import { ownRejections } from '../../objects/pods/placing-remedies.ts'
import { sharedNetworkAnnotation } from '../../objects/pods/projects.ts'
import type { Plugin } from '../types.ts'

/** Something that not every node can do. */
interface Feature {
  readonly isWanted: (spec: PodSpec, metadata: ObjectMeta) => boolean
  readonly isOffered: (node: Node, spec: PodSpec) => boolean
  readonly reason: string
}

const declares =
  (name: string) =>
  (node: Node): boolean =>
    node.status?.declaredFeatures?.includes(name) === true

/** Which handler a RuntimeClass stands for is left to the kubelet: here any will do. */
const runtimeHas =
  (feature: keyof NodeRuntimeHandlerFeatures) =>
  (node: Node, spec: PodSpec): boolean => {
    const handlers = (node.status?.runtimeHandlers ?? []).filter(
      ({ name = '' }) => spec.runtimeClassName !== undefined || name === '',
    )
    return handlers.some(({ features }) => features?.[feature] === true)
  }

const features: readonly Feature[] = [
  {
    isWanted: ({ hostUsers }) => hostUsers === false,
    isOffered: runtimeHas('userNamespaces'),
    reason: ownRejections.userNamespaces,
  },
  {
    isWanted: ({ volumes = [] }) => volumes.some(({ image }) => image !== undefined),
    isOffered: declares('ImageVolume'),
    reason: ownRejections.imageVolumes,
  },
  {
    isWanted: ({ securityContext }) => securityContext?.supplementalGroupsPolicy === 'Strict',
    isOffered: ({ status }) => status?.features?.supplementalGroupsPolicy === true,
    reason: ownRejections.groupsPolicy,
  },
  {
    isWanted: (spec) => featuresToRun(spec).length > 0,
    isOffered: (node, spec) => featuresToRun(spec).every((name) => declares(name)(node)),
    reason: "node(s) didn't match Pod's required features",
  },
  {
    isWanted: (_, { annotations }) => annotations?.[sharedNetworkAnnotation] !== undefined,
    isOffered: declares(declaredFeatures.sharedNetwork),
    reason: "node(s) didn't match Pod's required features",
  },
]

/** The plugin. */
export const nodeFeatures: Plugin = {
  name: 'NodeDeclaredFeatures',
  weight: 0,
  prepare: ({ metadata, spec }) => {
    if (spec === undefined) return {}
    const wanted = features.filter(({ isWanted }) => isWanted(spec, metadata))
    if (wanted.length === 0) return {}
    return {
      filter:
        () =>
        ({ node }) => {
          const reasons = wanted.filter(({ isOffered }) => !isOffered(node, spec)).map(({ reason }) => reason)
          return reasons.length === 0 ? undefined : { reasons, preemptionHelps: false }
        },
    }
  },
}
