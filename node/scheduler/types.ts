// What a scheduling plugin is: it reads a Pod once, looks at all nodes together, and then answers for single ones whether the
// Pod may go there and how good that would be. Plugins are pure and know nothing of each other.
import type { Node, PersistentVolumeClaim, Pod } from '../objects/generated/core-v1.ts'
import type { HostPort } from '../objects/pods/host-ports.ts'
import type { Amounts } from '../objects/pods/requests.ts'
import type { VolumeState } from './volumes.ts'

/** A node and what is on it, Pods included whose binding is on its way. */
export interface NodeState {
  readonly node: Node
  readonly pods: readonly Pod[]
  /** Those of them that want others near or far: each decision asks them about the newcomer. */
  readonly podsWithAffinity: readonly Pod[]
  /** Sum of what its Pods reserve. */
  readonly requested: Amounts
  /** The same with small amounts for containers that state none. */
  readonly weighed: Amounts
  readonly allocatable: Amounts
  readonly hostPorts: readonly HostPort[]
}

/** What is known of projects, each by its namespace. */
export interface ProjectState {
  claimsIn(namespace: string): readonly PersistentVolumeClaim[]
  /** Whether it has an Ingress, or is about to get one. */
  hasHost(namespace: string): boolean
}

/** What is the same for a whole decision, whatever Pods would have to go for it. */
export interface Surroundings {
  /** Labels of a namespace; for affinity terms that select namespaces. */
  readonly namespaceLabels: (namespace: string) => { readonly [key: string]: string } | undefined
  /** Nodes that the membership suspects or knows to be dead. */
  readonly suspects: ReadonlySet<string>
  readonly volumes: VolumeState
  readonly projects?: ProjectState | undefined
  /** Present if the Pod needs claims of devices: their verdict, and which of its extended resources a class of devices stands for. */
  readonly devices?: { readonly verdict: Verdict; provides(resource: string): boolean } | undefined
}

export interface ClusterState extends Surroundings {
  /** By name in order. */
  readonly nodes: readonly NodeState[]
}

/** Why a node is out. */
export interface Rejection {
  /** As Kubernetes words it; each is counted over all nodes. */
  readonly reasons: readonly string[]
  /** Whether taking Pods off the node could help. */
  readonly preemptionHelps: boolean
  /** The node has revealed a mistake in the Pod, which therefore goes to no other node either. */
  readonly isFatal?: boolean
}

/** Looks at all nodes together, then answers for single ones of them. */
export type Look<Answer> = (nodes: readonly NodeState[]) => (node: NodeState) => Answer

/** As a look. If there is a `sample`, only its nodes are asked about. */
export type Scoring = (nodes: readonly NodeState[], sample: readonly NodeState[] | undefined) => (node: NodeState) => number

/** A plugin's answers for one Pod. */
export interface Verdict {
  /** Why the Pod can go nowhere, whatever the node. */
  readonly refusal?: string
  /** Looks hundreds of times where Pods must make room, each time at other Pods on one node: what is known of the others is kept (`perNode`). */
  readonly filter?: Look<Rejection | undefined>
  /** Any scale, see `scale`. Nobody asks before a node has passed the filters. */
  readonly score?: Scoring
  /** The score is what a user has asked for, and no default of the cluster. */
  readonly isExplicit?: boolean
  /** Keeps at least one of the candidates. It counts for less than explicit scores, and for more than all others. */
  readonly shortlist?: (candidates: readonly NodeState[], nodes: readonly NodeState[]) => readonly NodeState[]
  /** The Pod would like to be on particular nodes, which a sample would miss: all are compared. */
  readonly hasFavourites?: boolean
  /** How raw scores become 0..100 over the nodes that are left: as they are, the highest is 100, or the highest is 0. */
  readonly scale?: 'plain' | 'highestBest' | 'lowestBest'
}

export interface Plugin {
  readonly name: string
  readonly weight: number
  readonly prepare: (pod: Pod, surroundings: Surroundings) => Verdict
}

/** The usual rejection. */
export function reject(reason: string, preemptionHelps: boolean): Rejection {
  return { reasons: [reason], preemptionHelps }
}

/** Remembers the answer about each node. A node with other Pods is another state, and is asked about anew. */
export function perNode<Answer extends {}>(ask: (node: NodeState) => Answer): (node: NodeState) => Answer {
  const known = new Map<NodeState, Answer>()
  return (node) => {
    const before = known.get(node)
    if (before !== undefined) return before
    const answer = ask(node)
    known.set(node, answer)
    return answer
  }
}
