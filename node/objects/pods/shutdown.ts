// What objects say of a machine that shuts down in order, in the words of Kubernetes' graceful node shutdown, and of
// one that `shoal leave` drains. Pure.
// Source: Kubernetes concepts, Node Shutdowns.
import type { Node, NodeCondition, Pod } from '../generated/core-v1.ts'
import { isPodActive } from './lifecycle.ts'
import { controllerOf } from './owners.ts'

/** Of the condition Ready. */
export const shuttingDownMessage = 'node is shutting down'

/** The reason and the message of a Pod that has ended for it. */
export const terminatedByShutdown = {
  reason: 'Terminated',
  message: 'Pod was terminated in response to imminent node shutdown.',
} as const

/**
 * A condition of our own, since Ready turns Unknown once the machine is off. It is there from the shutdown until the
 * Node is Ready again.
 */
export const shutdownType = 'Shutdown'

const holds = (conditions: readonly NodeCondition[] | undefined, type: string): boolean =>
  conditions?.some((each) => each.type === type && each.status === 'True') === true

/** Whether the Node's kubelet says that it takes Pods. */
export const isNodeReady = (node: Pick<Node, 'status'>): boolean => holds(node.status?.conditions, 'Ready')

/** Whether the machine shuts down, is off after that, or has not yet come up again. */
export const isShutDown = (node: Node): boolean => holds(node.status?.conditions, shutdownType) && !isNodeReady(node)

/** The same, or it was so until a moment ago: taints that follow from it may still be there. */
export const wasShutDown = (node: Node): boolean => holds(node.status?.conditions, shutdownType)

/** Whether a Node other than this one takes new Pods. */
export const hasOtherNode = (nodes: readonly Node[], name: string): boolean =>
  nodes.some((node) => node.metadata.name !== name && isNodeReady(node) && node.spec?.unschedulable !== true)

/** Pods of these owners belong to their machine. */
const machineOwners: readonly string[] = ['DaemonSet', 'Node']

/** Whether it runs on its machine or nowhere. */
export const belongsToMachine = (pod: Pod): boolean => machineOwners.includes(controllerOf(pod.metadata)?.kind ?? '')

/**
 * Whether its owner makes another Pod elsewhere once this one is deleted. Those that run only once are left to end, so
 * that their logs stay.
 */
export function isReplaceable(pod: Pod): boolean {
  const restartsAlways = (pod.spec?.restartPolicy ?? 'Always') === 'Always'
  return restartsAlways && isPodActive(pod) && controllerOf(pod.metadata) !== undefined && !belongsToMachine(pod)
}

/** On a Node: the state of its drain. On a Pod: its uid, so that a copy of the annotation has no effect. */
export const leavingAnnotation = 'shoal.dev/leaving'

/** Whether the Node is being drained in order to leave. `kubectl uncordon` ends that. */
export const isLeavingNode = ({ metadata, spec }: Node): boolean =>
  spec?.unschedulable === true && metadata.annotations?.[leavingAnnotation] !== undefined

/** Whether the Pod's ReplicaSet is to start a successor while the Pod still runs. */
export const awaitsSuccessor = ({ metadata }: Pod): boolean =>
  metadata.uid !== undefined && metadata.annotations?.[leavingAnnotation] === metadata.uid
