// The scheduler's picture of the cluster: nodes with the Pods on them, kept up to date change by change. A Pod whose binding
// is on its way counts on its node already (assumed), so that the next decision sees it.
// It holds no rules; plugins read it.
import { isolated } from '../base/exceptions.ts'
import type { Node, Pod } from '../objects/generated/core-v1.ts'
import { hostPorts } from '../objects/pods/host-ports.ts'
import { isPodTerminal, priorityOf } from '../objects/pods/lifecycle.ts'
import { amountsOf, podRequests, podScoringRequests } from '../objects/pods/requests.ts'
import type { ClusterState, NodeState, Surroundings } from './types.ts'

/** One node's mutable sums. */
class Tally {
  node: Node | undefined
  readonly pods = new Map<string, Pod>()
  readonly requested = new Map<string, number>()
  readonly weighed = new Map<string, number>()
  /** The few that have host ports or affinities, so that a change of one Pod need not look into all. */
  readonly #particular = new Map<string, Pod>()
  #allocatable: NodeState['allocatable'] = new Map()
  #state: NodeState | undefined

  add(uid: string, pod: Pod): void {
    this.pods.set(uid, pod)
    if (hasAffinity(pod) || hostPorts(pod).length > 0) this.#particular.set(uid, pod)
    this.#count(pod, 1)
  }

  remove(uid: string): void {
    const pod = this.pods.get(uid)
    if (pod === undefined) return
    this.pods.delete(uid)
    this.#particular.delete(uid)
    this.#count(pod, -1)
  }

  setNode(node: Node | undefined): void {
    this.node = node
    this.#allocatable = amountsOf(node?.status?.allocatable ?? node?.status?.capacity)
    this.#state = undefined
  }

  #count(pod: Pod, sign: 1 | -1): void {
    for (const [name, amount] of podRequests(pod)) this.requested.set(name, (this.requested.get(name) ?? 0) + sign * amount)
    for (const [name, amount] of podScoringRequests(pod)) this.weighed.set(name, (this.weighed.get(name) ?? 0) + sign * amount)
    this.#state = undefined
  }

  state(): NodeState | undefined {
    const { node } = this
    if (node === undefined) return undefined
    this.#state ??= isolated({ loop: 'scheduler', object: node }, () => this.#stateOf(node), undefined)
    return this.#state
  }

  #stateOf(node: Node): NodeState {
    const particular = [...this.#particular.values()]
    return {
      node, pods: [...this.pods.values()], podsWithAffinity: particular.filter(hasAffinity), hostPorts: particular.flatMap((pod) => hostPorts(pod)),
      requested: new Map(this.requested), weighed: new Map(this.weighed), allocatable: this.#allocatable,
    }
  }
}

const hasAffinity = ({ spec }: Pod): boolean => spec?.affinity?.podAffinity !== undefined || spec?.affinity?.podAntiAffinity !== undefined

/** The node's state with other Pods on it. */
function withPods(state: NodeState, pods: readonly Pod[]): NodeState {
  const tally = new Tally()
  for (const pod of pods) tally.add(pod.metadata.uid ?? '', pod)
  tally.setNode(state.node)
  return tally.state() ?? state
}

/** The node's state without some of its Pods, as if they had been taken off. */
export const without = (state: NodeState, gone: ReadonlySet<string>): NodeState => {
  const staying = state.pods.filter((pod) => !gone.has(pod.metadata.uid ?? ''))
  return staying.length === state.pods.length ? state : withPods(state, staying)
}

/** The nodes as they are for this Pod: where others made room for one that is as important at least, its place is taken. */
export function withNominated(nodes: readonly NodeState[], pod: Pod, nominated: Iterable<Pod>): readonly NodeState[] {
  const places = Map.groupBy([...nominated].filter((one) => one.metadata.uid !== pod.metadata.uid && priorityOf(one) >= priorityOf(pod)), (one) => one.status?.nominatedNodeName ?? '')
  if (places.size === 0) return nodes
  return nodes.map((state) => {
    const more = places.get(state.node.metadata.name ?? '')
    return more === undefined ? state : withPods(state, [...state.pods, ...more])
  })
}

/** See the head of this file. */
export class Snapshot {
  readonly #tallies = new Map<string, Tally>()
  /** uid of each counted Pod to its node's name. */
  readonly #places = new Map<string, string>()
  readonly #assumed = new Set<string>()
  /** The tallies by their names; undefined when one has come or gone. */
  #inOrder: readonly Tally[] | undefined

  setNode(node: Node): void {
    this.#tally(node.metadata.name ?? '').setNode(node)
  }

  removeNode(name: string): void {
    const tally = this.#tallies.get(name)
    tally?.setNode(undefined)
    if (tally?.pods.size !== 0) return
    this.#tallies.delete(name)
    this.#inOrder = undefined
  }

  /** A Pod as the API shows it. */
  setPod(pod: Pod): void {
    const uid = pod.metadata.uid ?? ''
    const nodeName = pod.spec?.nodeName ?? ''
    // Until the binding shows, an assumed Pod stays where it was put.
    if (nodeName === '' && this.#assumed.has(uid)) return
    this.#assumed.delete(uid)
    this.#place(uid, isPodTerminal(pod) || nodeName === '' ? undefined : nodeName, pod)
  }

  removePod(pod: Pod): void {
    const uid = pod.metadata.uid ?? ''
    this.#assumed.delete(uid)
    this.#place(uid, undefined, pod)
  }

  /** The Pod's binding to the node is on its way. */
  assume(pod: Pod, nodeName: string): void {
    const uid = pod.metadata.uid ?? ''
    this.#assumed.add(uid)
    this.#place(uid, nodeName, pod)
  }

  /** The binding failed. */
  forget(pod: Pod): void {
    if (this.#assumed.has(pod.metadata.uid ?? '')) this.removePod(pod)
  }

  isAssumed(pod: Pod): boolean {
    return this.#assumed.has(pod.metadata.uid ?? '')
  }

  /** The picture now, nodes in the order of their names. */
  cluster({ namespaceLabels, suspects, volumes, projects }: Surroundings): ClusterState {
    const nodes: NodeState[] = []
    this.#inOrder ??= [...this.#tallies].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, tally]) => tally)
    for (const tally of this.#inOrder) {
      const state = tally.state()
      if (state !== undefined) nodes.push(state)
    }
    return { nodes, namespaceLabels, suspects, volumes, projects }
  }

  #place(uid: string, nodeName: string | undefined, pod: Pod): void {
    const before = this.#places.get(uid)
    if (before !== undefined) this.#tallies.get(before)?.remove(uid)
    if (nodeName === undefined) {
      this.#places.delete(uid)
      return
    }
    this.#places.set(uid, nodeName)
    this.#tally(nodeName).add(uid, pod)
  }

  #tally(name: string): Tally {
    const known = this.#tallies.get(name)
    if (known !== undefined) return known
    const made = new Tally()
    this.#tallies.set(name, made)
    this.#inOrder = undefined
    return made
  }
}
