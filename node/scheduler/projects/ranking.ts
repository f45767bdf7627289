// Ranks the nodes for a Pod of a project: replicas apart, and otherwise near its volumes and its visitors. Pure.
// All of it follows from objects that a project has anyway, so no Pod template says it and no Pod restarts for it.
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isGuestNode } from '../../objects/guest-nodes.ts'
import { isOnInternet, zoneOf } from '../../objects/node-address.ts'
import { isPodActive } from '../../objects/pods/lifecycle.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { isOfProject, isReturning, projectLabel, serviceLabel } from '../../objects/pods/projects.ts'
import { isAwaited } from '../../objects/pods/retention.ts'
import { claimKeysOf } from '../../objects/volumes/claims.ts'
import { homeOf, isBound } from '../../objects/volumes/matching.ts'
import { candidatesOf } from '../node-indexes.ts'
import type { ClusterState, NodeState } from '../types.ts'

/** What speaks against a node, by one criterion: the lower the better. */
type Cost = (state: NodeState) => number

/** The name of the node. */
export const nameOf = ({ node }: NodeState): string => node.metadata.name ?? ''

const ownerOf = ({ metadata }: Pod): string | undefined => controllerOf(metadata)?.uid
const serviceOf = ({ metadata }: Pod): string | undefined => metadata.labels?.[serviceLabel]
const isOfDaemonSet = ({ metadata }: Pod): boolean => controllerOf(metadata)?.kind === 'DaemonSet'

/** Whether the Pod is placed with its project. */
export const followsProject = (pod: Pod): boolean => isOfProject(pod) && !isOfDaemonSet(pod)

/** 0 on one of these nodes, 1 in the site of one, and 2 elsewhere. */
function distanceTo(places: readonly NodeState[]): Cost {
  const names = new Set(places.map(nameOf))
  const zones = new Set(places.map(({ node }) => zoneOf(node)))
  return (state) => {
    if (names.has(nameOf(state))) return 0
    return zones.has(zoneOf(state.node)) ? 1 : 2
  }
}

/** The nodes as they suit one Pod, which may have a node already. */
export class Ranking {
  readonly #pod: Pod
  readonly #cluster: ClusterState
  readonly #labelled: (state: NodeState) => readonly Pod[]
  /** The nodes with the project's volumes, or else those that its visitors reach. */
  readonly #anchors: readonly NodeState[]
  /** The criteria for which a Pod is worth moving. Each decides only among nodes that are equal by those before it. */
  readonly #costs: readonly Cost[]

  constructor(pod: Pod, cluster: ClusterState) {
    this.#pod = pod
    this.#cluster = cluster
    this.#labelled = candidatesOf({ matchLabels: { [projectLabel]: pod.metadata.labels?.[projectLabel] ?? '' } })
    const withVolumes = this.#nodesWithVolumes()
    const entrances = this.#entrances()
    this.#anchors = withVolumes.length > 0 ? withVolumes : entrances
    this.#costs = [(state) => this.#replicasOn(state), distanceTo(withVolumes), distanceTo(entrances)]
  }

  /** The best of these nodes. */
  best(candidates: readonly NodeState[]): readonly NodeState[] {
    return [...this.#costs, ...this.#tieBreakers()].reduce((left, cost) => {
      const least = Math.min(...left.map(cost))
      return left.filter((state) => cost(state) === least)
    }, candidates)
  }

  /** Whether the Pod is worth moving from `other` to `one`. */
  isBetter(one: NodeState, other: NodeState): boolean {
    const deciding = this.#costs.find((cost) => cost(one) !== cost(other))
    return deciding !== undefined && deciding(one) < deciding(other)
  }

  /** Whether on this node the Pod would be the one replica that is with the project's volumes or visitors. */
  isAnchoredOn(state: NodeState): boolean {
    return this.#anchors.includes(state) && this.#replicasOn(state) === 0
  }

  /** Whether the node has a Pod of the same service that is ending, or of another revision. */
  hasPredecessorOn(state: NodeState): boolean {
    const ofService = this.#othersOn(state).filter((other) => serviceOf(other) === serviceOf(this.#pod))
    return ofService.some((other) => !this.#isReplica(other))
  }

  #othersOn(state: NodeState): readonly Pod[] {
    const { namespace, uid } = this.#pod.metadata
    const isOther = ({ metadata }: Pod): boolean => metadata.namespace === namespace && metadata.uid !== uid
    return this.#labelled(state).filter(isOther).filter(followsProject)
  }

  /** Only its own revision counts, so that the first Pod of a rolling update goes to the volumes again. */
  #isReplica(other: Pod): boolean {
    return ownerOf(other) === ownerOf(this.#pod) && isPodActive(other) && !isReturning(other) && !isAwaited(other)
  }

  #replicasOn(state: NodeState): number {
    return this.#othersOn(state).filter((other) => this.#isReplica(other)).length
  }

  #nodesWithVolumes(): readonly NodeState[] {
    const { nodes, projects, volumes } = this.#cluster
    const claims = projects?.claimsIn(this.#pod.metadata.namespace ?? '') ?? []
    const homes = new Set(claims.flatMap(({ spec }) => volumes.volume(spec?.volumeName ?? '') ?? []).map(homeOf))
    // A volume that does not exist yet will be made on the node that was chosen for its Pod.
    const awaitsVolume = (pod: Pod): boolean =>
      !claimKeysOf(pod)
        .flatMap((key) => volumes.claim(key) ?? [])
        .every(isBound)
    return nodes.filter((state) => homes.has(nameOf(state)) || this.#othersOn(state).some(awaitsVolume))
  }

  #entrances(): readonly NodeState[] {
    const { nodes, projects } = this.#cluster
    if (projects?.hasHost(this.#pod.metadata.namespace ?? '') !== true) return []
    return nodes.filter(({ node }) => isOnInternet(node) && !isGuestNode(node))
  }

  /** The first replica joins the other services. Further ones are left to the scores, which spread them over zones. */
  #tieBreakers(): readonly Cost[] {
    const { nodes } = this.#cluster
    if (nodes.some((state) => this.#replicasOn(state) > 0)) return []
    const isNeighbour = (other: Pod): boolean => isPodActive(other) && serviceOf(other) !== serviceOf(this.#pod)
    const servicesOn = (state: NodeState): number =>
      new Set(this.#othersOn(state).filter(isNeighbour).map(serviceOf)).size
    return [(state) => -servicesOn(state), distanceTo(nodes.filter((state) => servicesOn(state) > 0))]
  }
}
