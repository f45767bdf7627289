// Who should vote: one pure function from what the leader sees to the next single step. Users choose no roles. The number
// of voters follows the number of peers (1, 1, 3, 3, 5), is spread over zones, and never rests at two: the second peer is
// a standby that learns. A dead voter is replaced before it is removed, and never is one removed for death alone.
// Machines that sleep vote last. A single vote moves to the peer that sole-voter.ts prefers.
import { caughtUpEntries, dropLearnerMs, replaceVoterMs } from './limits.ts'
import { preferredSoleVoter } from './sole-voter.ts'
import { fewestSafeVoters, wantedVoters } from './voter-count.ts'
import type { BootMs, PeerId } from '../base/ids.ts'
import type { Configuration } from '../message/entry.ts'
import type { PeerRecord } from './types.ts'

/** One peer as the leader sees it. */
export interface Seen {
  readonly state: 'alive' | 'suspect' | 'dead' | 'left'
  /** When it entered that state. */
  readonly sinceMs: BootMs
  /** Entries that it lacks; undefined when it is not being replicated to, or does not keep up. */
  readonly lag: number | undefined
  /** It should not lead: its machine shuts down, its disk is full, or its main thread is silent. */
  readonly isUnfit?: boolean
}

export interface VoterView {
  readonly self: PeerId
  readonly configuration: Configuration
  readonly peers: readonly PeerRecord[]
  readonly seen: ReadonlyMap<PeerId, Seen>
  readonly maxVoters: number
  readonly nowMs: BootMs
}

export type VoterStep =
  | { readonly kind: 'configure'; readonly configuration: Configuration }
  /** This leader must not vote any longer: another one has to remove it. */
  | { readonly kind: 'handOver' }

/** The next step, or undefined when nothing has to change or nothing can. Who is leaving or has become a guest counts as gone, and takes part until others do. */
export function planVoters(given: VoterView): VoterStep | undefined {
  const view = { ...given, peers: given.peers.filter(({ leaving, role }) => leaving !== true && role !== 'guest') }
  if (view.peers.length === 0) return undefined
  const { configuration } = view
  const target = wantedVoters(view.peers, view.maxVoters)
  const good = configuration.voters.filter((peer) => !isGone(view, peer) && !isLongDead(view, peer, replaceVoterMs))
  const successor = target === 1 ? successorOfSoleVoter(view, good) : undefined
  const needed = target - good.length + (successor !== undefined || couldImprove(view, good, target) ? 1 : 0)
  const chosen = successor === undefined ? chooseCandidates(view, good, needed, target) : [successor]
  const learners = planLearners(view, chosen, good)
  if (!sameMembers(learners, configuration.learners)) return { kind: 'configure', configuration: { ...configuration, learners } }
  if (successor !== undefined && !canVoteAlone(view, successor)) return undefined
  if (needed > 0 && chosen.length === 0 && stuckAtTwo(view, good)) return removeOne(view, good, 1)
  if (needed > 0 && chosen.length === 0 && canSpareSleeper(view, good)) return removeOne(view, good, fewestSafeVoters)
  if (needed > 0) return promote(view, chosen, good, needed)
  return removeOne(view, good, target)
}

/** The live peer that should vote in the place of the only voter. */
function successorOfSoleVoter(view: VoterView, good: readonly PeerId[]): PeerId | undefined {
  const preferred = preferredSoleVoter(view.peers)
  if (preferred === undefined || good.length !== 1 || good.includes(preferred)) return undefined
  return isAllWell(view, good) && view.seen.get(preferred)?.state === 'alive' ? preferred : undefined
}

function canVoteAlone(view: VoterView, peer: PeerId): boolean {
  const seen = view.seen.get(peer)
  return seen?.state === 'alive' && seen.isUnfit !== true
}

/**
 * Two voters agree only while both live, so one of them and a standby is better. Two are safe, and last as long as one change
 * takes; when the third candidate dies in that moment there is nobody to go on with, and the second voter steps back.
 */
function stuckAtTwo(view: VoterView, good: readonly PeerId[]): boolean {
  return view.configuration.voters.length === 2 && good.length === 2
}

/** Removed from the agreed state, or left on purpose. */
function isGone(view: VoterView, peer: PeerId): boolean {
  return !view.peers.some((record) => record.peer === peer) || view.seen.get(peer)?.state === 'left'
}

function isLongDead(view: VoterView, peer: PeerId, afterMs: number): boolean {
  const seen = view.seen.get(peer)
  return peer !== view.self && seen?.state === 'dead' && view.nowMs - seen.sinceMs >= afterMs
}

function zoneOf(view: VoterView, peer: PeerId): string {
  return recordOf(view, peer)?.zone ?? ''
}

function recordOf(view: VoterView, peer: PeerId): PeerRecord | undefined {
  return view.peers.find((record) => record.peer === peer)
}

function sleeps(view: VoterView, peer: PeerId): boolean {
  return recordOf(view, peer)?.sleeps === true
}

/** Those of `voters` that sleep and may give their vote up: not the only one that holds the state, since witnesses cannot lead for long. */
function spareSleepers(view: VoterView, voters: readonly PeerId[]): readonly PeerId[] {
  const holders = voters.filter((peer) => recordOf(view, peer)?.role === 'peer')
  return voters.filter((peer) => sleeps(view, peer) && holders.some((holder) => holder !== peer))
}

/** Every voter stays a member, and is alive. */
function isAllWell(view: VoterView, good: readonly PeerId[]): boolean {
  return good.length === view.configuration.voters.length && good.every((peer) => view.seen.get(peer)?.state === 'alive')
}

/** Fewer vote than are wanted, but three would without one that sleeps. */
function canSpareSleeper(view: VoterView, good: readonly PeerId[]): boolean {
  return good.length > fewestSafeVoters && isAllWell(view, good) && spareSleepers(view, good).length > 0
}

/**
 * Would another peer in place of a voter relieve one that sleeps, or spread them over zones? Only while all is well, and by the same
 * way: one more, then one less.
 */
function couldImprove(view: VoterView, good: readonly PeerId[], target: number): boolean {
  if (good.length !== target || !isAllWell(view, good)) return false
  const [candidate] = chooseCandidates(view, good, 1, target)
  if (candidate === undefined) return false
  const crowd = (peer: PeerId): number => good.filter((other) => zoneOf(view, other) === zoneOf(view, peer)).length
  const isCrowded = (peer: PeerId): boolean => crowd(peer) >= crowd(candidate) + 2
  const sleepers = spareSleepers(view, [...good, candidate])
  // One that sleeps takes the place only of another that does.
  if (sleeps(view, candidate)) return sleepers.some(isCrowded)
  return sleepers.length > 0 || good.some(isCrowded)
}

/**
 * Live peers that do not vote yet, from the zones with the fewest voters; learners first, witnesses last, then by id. Those that sleep
 * come after all others, and never make more than three voters.
 */
function chooseCandidates(view: VoterView, good: readonly PeerId[], needed: number, target: number): PeerId[] {
  const chosen: PeerId[] = []
  const free = view.peers.filter(
    ({ peer }) => !view.configuration.voters.includes(peer) && view.seen.get(peer)?.state === 'alive',
  )
  while (chosen.length < needed) {
    const load = new Map<string, number>()
    for (const peer of [...good, ...chosen]) load.set(zoneOf(view, peer), (load.get(zoneOf(view, peer)) ?? 0) + 1)
    const rank = (record: PeerRecord): number =>
      (load.get(record.zone) ?? 0) * 4 + (record.role === 'witness' ? 2 : 0) + (view.configuration.learners.includes(record.peer) ? 0 : 1)
    const left = free.filter(({ peer }) => !chosen.includes(peer))
    const awake = left.filter((record) => record.sleeps !== true)
    const takesSleepers = awake.length === 0 && (target <= fewestSafeVoters || good.length + chosen.length < fewestSafeVoters)
    const best = (takesSleepers ? left : awake).sort((a, b) => rank(a) - rank(b) || (a.peer < b.peer ? -1 : 1))[0]
    if (best === undefined) break
    chosen.push(best.peer)
  }
  return chosen
}

/** Those on their way to vote, and at two peers the standby. */
function planLearners(view: VoterView, chosen: readonly PeerId[], good: readonly PeerId[]): PeerId[] {
  const kept = view.configuration.learners.filter((peer) => {
    if (isGone(view, peer) || isLongDead(view, peer, dropLearnerMs)) return false
    return chosen.includes(peer) || isStandby(view, peer, good)
  })
  const standby = view.peers.filter(({ peer }) => view.seen.get(peer)?.state === 'alive' && isStandby(view, peer, good))
  for (const peer of [...chosen, ...standby.map((record) => record.peer)]) if (!kept.includes(peer)) kept.push(peer)
  return kept
}

/** The second peer of two. A witness is none: it holds no state that could go on, and writes would wait for it all the same. */
function isStandby(view: VoterView, peer: PeerId, good: readonly PeerId[]): boolean {
  if (view.peers.some((record) => record.peer === peer && record.role === 'witness')) return false
  return view.peers.length === 2 && good.length === 1 && !view.configuration.voters.includes(peer)
}

function sameMembers(a: readonly PeerId[], b: readonly PeerId[]): boolean {
  return a.length === b.length && a.every((peer) => b.includes(peer))
}

/** A caught-up learner becomes a voter. From one voter to three, two must be ready, so that two voters last a moment only. */
function promote(view: VoterView, chosen: readonly PeerId[], good: readonly PeerId[], needed: number): VoterStep | undefined {
  const { voters, learners, witnesses } = view.configuration
  const ready = chosen.filter((peer) => {
    const lag = view.seen.get(peer)?.lag
    return learners.includes(peer) && lag !== undefined && lag <= caughtUpEntries
  })
  const wanted = voters.length === 1 && good.length === 1 && needed >= 2 ? 2 : 1
  const next = ready[0]
  if (next === undefined || ready.length < wanted) return undefined
  const witness = view.peers.some((record) => record.peer === next && record.role === 'witness')
  return {
    kind: 'configure',
    configuration: {
      voters: [...voters, next],
      learners: learners.filter((peer) => peer !== next),
      witnesses: witness ? [...witnesses, next] : witnesses,
    },
  }
}

/** Enough others vote: those who are gone go first, then the long dead, then the surplus. */
function removeOne(view: VoterView, good: readonly PeerId[], target: number): VoterStep | undefined {
  const { voters, learners, witnesses } = view.configuration
  const bad = voters.filter((peer) => !good.includes(peer))
  const worst =
    bad.find((peer) => isGone(view, peer) && peer !== view.self) ?? bad[0] ?? (good.length > target ? surplus(view, good) : undefined)
  if (worst === undefined || voters.length === 1) return undefined
  if (worst === view.self) return { kind: 'handOver' }
  const keep = (peer: PeerId): boolean => peer !== worst
  return { kind: 'configure', configuration: { voters: voters.filter(keep), learners, witnesses: witnesses.filter(keep) } }
}

/**
 * The voter that is missed least. Of two, the one that is not preferred. Otherwise one that is not well, that sleeps,
 * or from a crowded zone; this leader itself only if it sleeps, and after its equals.
 */
function surplus(view: VoterView, good: readonly PeerId[]): PeerId | undefined {
  const preferred = good.length === 2 ? preferredSoleVoter(view.peers) : undefined
  if (preferred !== undefined && good.includes(preferred) && canVoteAlone(view, preferred)) {
    return good.find((peer) => peer !== preferred)
  }
  const sleepers = spareSleepers(view, good)
  const crowd = (peer: PeerId): number => good.filter((other) => zoneOf(view, other) === zoneOf(view, peer)).length
  const rank = (peer: PeerId): number => {
    const unwell = view.seen.get(peer)?.state === 'alive' ? 0 : 1000
    const sleeping = sleepers.includes(peer) ? 100 : 0
    const following = peer === view.self ? 0 : 1
    return unwell + sleeping + crowd(peer) * 2 + following
  }
  const removable = good.filter((peer) => peer !== view.self || sleepers.includes(peer))
  return removable.sort((a, b) => rank(b) - rank(a) || (a < b ? 1 : -1))[0]
}
