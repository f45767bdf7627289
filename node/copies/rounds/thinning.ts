// Which snapshots of a repository are kept. It counts periods that have a copy, and goes by the order of rounds, so
// neither a long pause nor a clock that jumps takes them all. Pure.
import { timeMs } from '../../objects/times.ts'
import type { CopyAssignment } from '../model/assignment.ts'
import type { Snapshot } from '../model/record.ts'
import { cutBackSnapshots, keptBeforeShrinkingMs, keptLast, keptPeriods } from '../limits.ts'

const atMs = ({ at }: Snapshot): number => timeMs(at) ?? 0

/** The last snapshot of each of the last periods. `newestFirst` is so ordered. */
function lastOfPeriods(newestFirst: readonly Snapshot[], periodMs: number, count: number): readonly Snapshot[] {
  const periods = newestFirst.map((snapshot) => Math.floor(atMs(snapshot) / periodMs))
  return newestFirst.filter((_, index) => periods[index] !== periods[index - 1]).slice(0, count)
}

/**
 * The last snapshot from before the volume lost more than half of its size, if that is worth keeping: for a while, or
 * as long as it is empty.
 */
export function beforeShrinking(snapshots: readonly Snapshot[]): Snapshot | undefined {
  const newest = snapshots.at(-1)
  if (newest === undefined) return undefined
  const larger = snapshots.findLast(({ bytes }) => bytes > 2 * newest.bytes)
  const isKept = larger !== undefined && (newest.bytes === 0 || atMs(newest) - atMs(larger) <= keptBeforeShrinkingMs)
  return isKept ? larger : undefined
}

const isBeforeRollback = ({ setBackAt }: Snapshot): boolean => setBackAt !== undefined

/** Who else needs snapshots. */
type Needs = Pick<CopyAssignment, 'requests' | 'pinned'>

function needed(newestFirst: readonly Snapshot[], { requests, pinned = [] }: Needs): readonly Snapshot[] {
  const isFor =
    (by: string) =>
    ({ tags = [] }: Snapshot): boolean =>
      tags.some((tag) => tag.startsWith(`${by}/`))
  const requested = requests.flatMap(({ by, keep = 1 }) => newestFirst.filter(isFor(by)).slice(0, keep))
  return [...requested, ...newestFirst.filter(({ id }) => pinned.includes(id))]
}

/**
 * The snapshots that stay, oldest first as they are given. A holder that gets no rounds keeps only what was requested.
 */
export function thinned(snapshots: readonly Snapshot[], needs: Needs, getsRounds: boolean): readonly Snapshot[] {
  const newestFirst = snapshots.toReversed()
  const regular = [
    ...newestFirst.slice(0, keptLast),
    ...keptPeriods.flatMap(({ periodMs, count }) => lastOfPeriods(newestFirst, periodMs, count)),
    beforeShrinking(snapshots),
  ]
  const kept = new Set([newestFirst[0], ...needed(newestFirst, needs), ...(getsRounds ? regular : [])])
  return snapshots.filter((snapshot) => kept.has(snapshot) || isBeforeRollback(snapshot))
}

/** Without some of the oldest, for a holder that has no room: a new copy is worth more than they are. */
export function cutBack(snapshots: readonly Snapshot[], needs: Needs): readonly Snapshot[] {
  const kept = new Set([
    ...snapshots.slice(-keptLast),
    ...needed(snapshots.toReversed(), needs),
    beforeShrinking(snapshots),
    ...new Map(snapshots.filter(isBeforeRollback).map((one) => [one.setBackAt, one])).values(),
  ])
  const given = snapshots.filter((snapshot) => !kept.has(snapshot)).slice(0, cutBackSnapshots)
  return snapshots.filter((snapshot) => !given.includes(snapshot))
}
