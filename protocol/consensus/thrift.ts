// Whom a leader that is short of processors leaves waiting until its next tick. A write needs only a majority, and only
// its proposer must hear at once that it is committed. The other voters get all of a tick in one append, which costs
// both sides as much as a single entry. It only delays what the network may delay as well.
import { leadingOf } from './leading.ts'
import { askedLatelyMs, streamEntries } from './limits.ts'
import { majority } from './quorum.ts'
import type { PeerId } from '../base/ids.ts'
import type { RaftCore } from './core.ts'
import type { Progress } from './progress.ts'
import type { Leading } from './types.ts'

/** What a follower goes without until the next tick: the commit index alone, or new entries too. */
export type Withheld = 'commit' | 'entries'

const nothing: ReadonlyMap<PeerId, Withheld> = new Map()

/** Who waits for the next tick, and for what. Learners never do: they catch up, or a lone voter waits for them. */
export function withheld(core: RaftCore, leading: Leading): ReadonlyMap<PeerId, Withheld> {
  if (leading.thrift === 'off' || leading.thrift === 'ticked') return nothing
  const { voters } = core.configurations.current
  const asks = ({ askedMs }: Progress): boolean => core.nowMs - askedMs < askedLatelyMs
  // Each tick starts a race between all of them, so a voter that is slow or gone delays writes until then and no
  // longer.
  const quickestFirst = [...leading.progress]
    .filter(([peer, { state }]) => state === 'replicate' && voters.includes(peer))
    .sort(([, one], [, other]) => other.match - one.match || Number(asks(other)) - Number(asks(one)))
  const needed = majority(voters.length) - (core.isVoter ? 1 : 0)
  return new Map(
    quickestFirst.flatMap(([peer, progress], at) =>
      asks(progress) ? [] : [[peer, at < needed ? 'commit' : 'entries'] as const],
    ),
  )
}

/**
 * A follower has proposed or read, so it has clients that wait: from now on it gets everything at once, for a while.
 */
export function noteAsking(core: RaftCore, peer: PeerId): void {
  const leading = leadingOf(core)
  const progress = leading?.progress.get(peer)
  if (leading === undefined || progress === undefined) return
  progress.askedMs = core.nowMs
  if (leading.thrift === 'owing') core.flushWanted = true
}

/** The leader ticks: all that was withheld leaves with the next flush. */
export function tickThrift(core: RaftCore, leading: Leading, areProcessorsShort: boolean): void {
  const isOwing = leading.thrift === 'owing' || leading.thrift === 'ticked'
  if (isOwing) core.flushWanted = true
  const isStream = core.log.lastIndex - leading.tickedIndex >= streamEntries
  leading.tickedIndex = core.log.lastIndex
  leading.thrift = !areProcessorsShort || !isStream ? 'off' : isOwing ? 'ticked' : 'on'
}
