// How the copies of a volume stand, for `status`, `doctor`, metrics and the dashboard. Pure.
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { timeMs } from '../../objects/times.ts'
import { assignmentOf, copiesOf, type Copy, holderWords, recordOf, repositoriesOf } from '../../copies/api.ts'

/** A copy is overdue when it is older than two intervals and this, which leaves time for a round and a reboot. */
const overdueGraceMs = 600_000

/** The state of a volume's copies. */
export interface CopyHealth {
  readonly everyMs: number
  readonly holders: readonly string[]
  /** The newest good one: it is not damaged, and its trial read has not failed. */
  readonly newest: Copy | undefined
  /** Of the newest copy; 0 for one whose time lies in the future. */
  readonly ageMs: number | undefined
  /** The newest copy is too old, or there is none and should be by now. */
  readonly isOverdue: boolean
  /** What goes wrong, as phrases for people: holders that get no copy, and damage that is not mended yet. */
  readonly problems: readonly string[]
  /** Why there are fewer holders than asked for. That is no fault as long as there is one. */
  readonly lack: string | undefined
}

/** How the copies of a volume stand; undefined if it is to have none. */
export function copyHealthOf(volume: PersistentVolume, nowMs: number): CopyHealth | undefined {
  const assignment = assignmentOf(volume)
  if (assignment?.everyMs === undefined) return undefined
  const { everyMs, holders, since, lack } = assignment
  const unread = repositoriesOf(volume).filter(({ readFailure }) => readFailure !== undefined)
  const newest = copiesOf(volume).find(
    ({ damage, repository }) => damage === undefined && !unread.some(({ name }) => name === repository),
  )
  const ageOf = (at: string | undefined): number => Math.max(0, nowMs - (timeMs(at) ?? nowMs))
  const ageMs = newest === undefined ? undefined : ageOf(newest.at)
  const isOverdue = Math.min(ageMs ?? Number.POSITIVE_INFINITY, ageOf(since)) > 2 * everyMs + overdueGraceMs
  const failed = recordOf(volume)
    .failures.filter(({ holder }) => holders.includes(holder))
    .map(({ holder, reason }) => `${holderWords(holder)} got no copy: ${reason}`)
  const damaged = repositoriesOf(volume)
    .filter(({ damage, retiredAt }) => damage !== undefined && retiredAt === undefined)
    .map(({ holder, damage }) => `the copy that ${holderWords(holder)} holds is damaged, and is made anew: ${damage}`)
  const unproven = unread
    .filter(({ retiredAt }) => retiredAt === undefined)
    .map(({ holder, readFailure }) => `the copy that ${holderWords(holder)} holds does not count: ${readFailure}`)
  const alone = holders.length === 0 ? [lack ?? 'nobody can hold a copy'] : []
  return { everyMs, holders, newest, ageMs, isOverdue, problems: [...alone, ...failed, ...damaged, ...unproven], lack }
}
