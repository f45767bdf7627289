// Who should hold the state: one pure function from what the leader sees to the next single step. People choose whom
// they trust, and the cluster chooses among these. A holder gives its place up only to a follower, so no cluster has
// fewer live holders for it, and one that has more than the limit keeps them as long as they live.
import type { PeerId } from '../../../protocol/base/ids.ts'
import { isFollower } from '../../../protocol/base/roles.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import { hasPublicAddress } from './places.ts'

/** A member as the leader sees it. */
export interface Candidate {
  readonly record: PeerRecord
  /** `away`: it does not answer; `lost`: for longer than a reboot takes. */
  readonly presence: 'alive' | 'away' | 'lost'
  /** Its Node is Ready, and short of nothing. */
  readonly isWell: boolean
  readonly memoryBytes: number
}

export interface HoldersView {
  readonly members: readonly Candidate[]
  /** Voters, learners and those that run a work. The engine replaces them there first. */
  readonly busy: ReadonlySet<PeerId>
  readonly limit: number
  /** Whether the last step is long ago. */
  readonly isSettled: boolean
  readonly isUpgrading: boolean
}

/** A follower that is to hold the state, a holder that is to follow, or both at once. */
export interface HoldersStep {
  readonly promote?: PeerRecord
  readonly demote?: PeerRecord
  readonly why: 'a place is free' | 'a holder is lost' | 'they are better spread'
}

/** The next step, or undefined when nothing has to change or nothing can. */
export function planHolders(view: HoldersView): HoldersStep | undefined {
  const holders = view.members.filter(({ record }) => record.role === 'peer')
  const followers = view.members.filter(({ record }) => isFollower(record))
  if (followers.length === 0) return undefined
  const kept = holders.filter(({ presence }) => presence !== 'lost')
  const spare = holders.filter(({ record }) => !view.busy.has(record.peer))
  // A holder on which the new version fails looks lost, and must still be a holder when that is judged. Its successor
  // might be in its own turn.
  const liveSpares = spare.filter(({ presence }) => presence === 'alive').length
  if (view.isUpgrading && liveSpares >= view.limit / 2) return undefined
  const lost = spare.find(({ presence }) => presence === 'lost')?.record
  const promote = successor(followers, kept)?.record
  if (kept.length >= view.limit)
    return lost === undefined ? betterSpread(view, promote, holders, spare) : { demote: lost, why: 'a holder is lost' }
  if (promote === undefined) return undefined
  if (holders.length < view.limit) return { promote, why: 'a place is free' }
  if (lost !== undefined) return { promote, demote: lost, why: 'a holder is lost' }
  // The lost one still votes. It keeps its place until another does, and only if there is no other must one be added
  // for that.
  return liveSpares > 0 ? undefined : { promote, why: 'a holder is lost' }
}

const areHidden = (holders: readonly Candidate[]): boolean => !holders.some(({ record }) => hasPublicAddress(record))

const sleeps = (record: PeerRecord): boolean => record.sleeps === true

/** How many of these holders are in the zone of a machine. */
function crowds(holders: readonly Candidate[]): (record: PeerRecord) => number {
  const byZone = Map.groupBy(holders, ({ record }) => record.zone)
  return ({ zone }) => byZone.get(zone)?.length ?? 0
}

/** The one whose figures are the lowest, each counting before all later ones; then by id. */
function lowest(
  machines: readonly Candidate[],
  figuresOf: (machine: Candidate) => readonly number[],
): Candidate | undefined {
  const ranked = machines.map((machine) => ({ machine, figures: figuresOf(machine) }))
  ranked.sort((a, b) => {
    const differences = a.figures.map((figure, at) => figure - (b.figures[at] ?? 0))
    return (
      differences.find((difference) => difference !== 0) ?? (a.machine.record.peer < b.machine.record.peer ? -1 : 1)
    )
  })
  return ranked[0]?.machine
}

/**
 * The follower that is to hold next: one that stays awake, of the zone with the fewest holders, with a public address,
 * with the most memory. Machines join at holders, so a public address counts before the zone while no holder has one.
 */
function successor(followers: readonly Candidate[], holders: readonly Candidate[]): Candidate | undefined {
  const crowd = crowds(holders)
  const able = followers.filter(
    ({ presence, isWell, record }) => presence === 'alive' && isWell && record.leaving !== true,
  )
  const isShut = areHidden(holders)
  return lowest(able, ({ record, memoryBytes }) => {
    const hidden = Number(!hasPublicAddress(record))
    return [Number(sleeps(record)), isShut ? hidden : 0, crowd(record), hidden, -memoryBytes]
  })
}

/**
 * While all is well, the follower takes the place of a holder that sleeps, or whose zone has two more; of any, if it
 * alone has a public address.
 */
function betterSpread(
  view: HoldersView,
  promote: PeerRecord | undefined,
  holders: readonly Candidate[],
  spare: readonly Candidate[],
): HoldersStep | undefined {
  if (promote === undefined || sleeps(promote) || !view.isSettled || view.isUpgrading) return undefined
  if (holders.some(({ presence, record }) => presence !== 'alive' && !sleeps(record))) return undefined
  const crowd = crowds(holders)
  const isCrowded = (record: PeerRecord): boolean =>
    crowd(record) >= crowd(promote) + 2 && (hasPublicAddress(promote) || !hasPublicAddress(record))
  const opens = hasPublicAddress(promote) && areHidden(holders)
  const worse = spare.filter(({ record }) => opens || sleeps(record) || isCrowded(record))
  const demote = lowest(worse, ({ record, memoryBytes }) => [
    Number(!sleeps(record)),
    -crowd(record),
    Number(hasPublicAddress(record)),
    memoryBytes,
  ])?.record
  return demote === undefined ? undefined : { promote, demote, why: 'they are better spread' }
}
