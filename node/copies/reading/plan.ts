// When a copy is read on trial, by which machines, and what the record says of it afterwards. Pure.
import { timestamp } from '../../base/clock.ts'
import { timeMs } from '../../objects/times.ts'
import { checkEveryMs, maxReaders, reasonChars } from '../limits.ts'
import type { Repository } from '../model/record.ts'

/** What came of asking one machine to read a copy. `unreached` says nothing about the copy. */
export type ReadOutcome =
  | { readonly kind: 'read'; readonly by: string }
  | { readonly kind: 'failed' | 'unreached'; readonly by: string; readonly reason: string }

/** Those of the other machines that are asked, in order. The holder is first, since it reads from its own disk. */
export const readersAmong = (others: readonly string[], holder: string): readonly string[] =>
  others.toSorted((a, b) => Number(b === holder) - Number(a === holder) || a.localeCompare(b)).slice(0, maxReaders)

/** Whether the newest snapshot is read now: each one if that needs no network, and otherwise one a day. */
export function isReadDue({ holder, snapshots, lastRead, readFailure }: Repository, nowMs: number): boolean {
  if (lastRead === undefined || readFailure !== undefined) return true
  if (lastRead.by === holder && lastRead.snapshot !== snapshots.at(-1)?.id) return true
  return Math.abs(nowMs - (timeMs(lastRead.at) ?? 0)) >= checkEveryMs
}

/** The fields of a repository's record that change while a trial read is still running. */
export const whileReading = ({ lastRead, readFailure }: Repository): Partial<Repository> =>
  lastRead === undefined ? { readFailure: readFailure ?? 'it is still being read for the first time' } : {}

/** The fields of a repository's record that change with these attempts to read a snapshot. */
export function afterReading(
  { lastRead }: Repository,
  snapshot: string,
  outcomes: readonly ReadOutcome[],
  nowMs: number,
): Partial<Repository> {
  const reasons: string[] = []
  for (const outcome of outcomes) {
    if (outcome.kind === 'read')
      return { lastRead: { by: outcome.by, at: timestamp(nowMs), snapshot }, readFailure: undefined }
    if (outcome.kind === 'failed') reasons.push(`${outcome.by} cannot read it: ${outcome.reason}`)
    else if (lastRead === undefined) reasons.push(`${outcome.by} has not read it yet: ${outcome.reason}`)
  }
  return reasons.length === 0 ? {} : { readFailure: reasons.join('; ').slice(0, reasonChars) }
}
