// How far back the journal of changes reaches, for `shoal status` and `shoal diff`. Pure.
import { timestamp } from '../base/clock.ts'
import type { JournalStatus } from '../base/control.ts'
import type { JournalReach } from '../store/journal/journal.ts'

/** As the command shows it. */
export function journalStatus({ oldestMs, sizeBytes, mostBytes }: JournalReach): JournalStatus {
  return { ...(oldestMs === undefined ? {} : { since: timestamp(oldestMs) }), sizeBytes, mostBytes }
}
