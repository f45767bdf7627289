// Where a claim's next volume goes: to a peer on which its Pods could run, by all the rules of scheduling, if their
// volumes were there. The Pods themselves are scheduled later, as always, to where their volumes are. Pure but for the
// chance that breaks ties.
import type { Random } from '../../../protocol/base/random.ts'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../objects/generated/core-v1.ts'
import { isGuestNode } from '../../objects/guest-nodes.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { volumesDirectory } from '../../objects/volumes/annotations.ts'
import { claimKeysOf } from '../../objects/volumes/claims.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { allowsTopology, classNameOf, homeOf } from '../../objects/volumes/matching.ts'
import { current, type Progress, progressOf, requestOf, runningOf } from '../api.ts'
import { decide, prepare, rejections } from '../../scheduler/cycle.ts'
import { without } from '../../scheduler/snapshot.ts'
import { type ClusterState, type NodeState, type Plugin, reject, type Rejection } from '../../scheduler/types.ts'
import type { VolumeState } from '../../scheduler/volumes.ts'

export interface PlacingView {
  readonly claim: PersistentVolumeClaim
  readonly progress: Progress
  /** The Pods that use the claim. */
  readonly users: readonly Pod[]
  /** The other claims of its namespace. */
  readonly neighbours: readonly PersistentVolumeClaim[]
  readonly cluster: ClusterState
}

/** The peer, or why there is none. */
export type Placement = Pick<Progress, 'place'> | Pick<Progress, 'noPlace'>

/** Chooses the peer for the claim's next volume. */
export function planPlace(view: PlacingView, plugins: readonly Plugin[], random: Random): Placement {
  const { claim, progress, users } = view
  const running = users.filter((pod) => !isPodTerminal(pod))
  // Pods that have ended still show what their successors will ask for.
  const [first = anyPodOf(claim), ...others] = (running.length > 0 ? running : users).map(unscheduled)
  const leaving = new Set(users.map(({ metadata }) => metadata.uid ?? ''))
  const nodes = view.cluster.nodes.map((state) => without(state, leaving))
  const cluster = { ...view.cluster, nodes, volumes: freed(view.cluster.volumes, progress.from) }
  const filters = [refusalOf(view), ...others.map((pod) => rejections(prepare(pod, cluster, plugins), nodes))]
  const rejection = (state: NodeState): Rejection | undefined =>
    filters.map((filter) => filter(state)).find((one) => one !== undefined)
  const placing: Plugin = { name: 'VolumePlace', weight: 0, prepare: () => ({ filter: () => rejection }) }
  const all = [...plugins, placing]
  const decision = decide(first, cluster, all, random)
  if (decision.kind === 'unschedulable') return { noPlace: decision.why }
  const isRejected = rejections(prepare(first, cluster, all), nodes)
  const fitting = new Set(
    nodes.filter((state) => isRejected(state) === undefined).map(({ node }) => node.metadata.name),
  )
  const preferred = [...(users.length === 0 ? neighboursPlaces(view) : []), ...progress.preferred]
  return { place: preferred.find((name) => fitting.has(name)) ?? decision.name }
}

/** What stands for the Pods of a claim that has none now. */
const anyPodOf = ({ metadata }: PersistentVolumeClaim): Pod => ({
  metadata: { namespace: metadata.namespace },
  spec: { containers: [] },
})

function unscheduled(pod: Pod): Pod {
  return { metadata: pod.metadata, spec: { containers: [], ...pod.spec, nodeName: undefined } }
}

/** Without a Pod nothing says which claims are used together: those that lay together stay together. */
function neighboursPlaces({ neighbours, progress }: PlacingView): readonly string[] {
  const theirs = neighbours.flatMap((claim) => progressOf(claim) ?? [])
  return theirs.filter(({ from, state }) => from === progress.from && state !== 'failed').map(({ place }) => place)
}

/** The volumes as they will be: those of the peer that is left are anywhere, or where they are going. */
function freed(volumes: VolumeState, from: string): VolumeState {
  const volume = (name: string): PersistentVolume | undefined => {
    const found = volumes.volume(name)
    if (found === undefined || !isOwnVolume(found) || homeOf(found) !== from) return found
    return { metadata: { name }, spec: { ...found.spec, nodeAffinity: undefined } }
  }
  return { ...volumes, volume }
}

/** Why a peer cannot have the volume, whatever its Pods ask for. */
function refusalOf({ claim, progress, users, cluster }: PlacingView): (state: NodeState) => Rejection | undefined {
  const storageClass = cluster.volumes.storageClass(classNameOf(claim))
  const isMove = requestOf(claim)?.source === current
  const siblings = users.flatMap(claimKeysOf).flatMap((key) => cluster.volumes.claim(key) ?? [])
  const taken = siblings.map((sibling) => runningOf(sibling)?.place ?? '').filter((place) => place !== '')
  // A guest could read the data: it gets only what a guest had, or what somebody sends there by name.
  const allowsGuests =
    progress.only !== '' || cluster.nodes.some(({ node }) => node.metadata.name === progress.from && isGuestNode(node))
  return ({ node }) => {
    const { name = '', annotations } = node.metadata
    if (progress.only !== '' && name !== progress.only) return reject(`node(s) were not ${progress.only}`, false)
    if (isMove && name === progress.from) return reject('node(s) had the volume already', false)
    if (taken.some((place) => place !== name)) return reject("node(s) did not get the Pod's other volumes", false)
    if (annotations?.[volumesDirectory] === undefined) return reject('node(s) kept no volumes', false)
    if (storageClass !== undefined && !allowsTopology(storageClass, node))
      return reject('node(s) were not allowed by the storage class', false)
    return isGuestNode(node) && !allowsGuests
      ? reject('node(s) were guests, which get the data of a full peer only if they are named', false)
      : undefined
  }
}
