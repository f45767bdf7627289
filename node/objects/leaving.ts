// The annotation with which `shoal leave` marks a Node and its Pods while it drains them. Pure.
import type { Node, Pod } from './generated/core-v1.ts'

/** On a Node: the state of its drain. On a Pod: its uid, so that a copy of the annotation has no effect. */
export const leavingAnnotation = 'shoal.dev/leaving'

/** Whether the Node is being drained in order to leave. `kubectl uncordon` ends that. */
export const isLeavingNode = ({ metadata, spec }: Node): boolean =>
  spec?.unschedulable === true && metadata.annotations?.[leavingAnnotation] !== undefined

/** Whether the Pod's ReplicaSet is to start a successor while the Pod still runs. */
export const awaitsSuccessor = ({ metadata }: Pod): boolean =>
  metadata.uid !== undefined && metadata.annotations?.[leavingAnnotation] === metadata.uid
