// The metrics of scheduled backups, from their report in this peer's copy of the state.
import { isOverdue, reportOf } from '../../backup/model/report.ts'
import type { Family } from '../../base/exposition.ts'
import { lookedUp } from '../../base/metrics.ts'
import { timeMs } from '../../objects/times.ts'
import { backupAge, backupFailed, backupOverdue, backupTrialAge, backupTrialFailed } from './metrics.ts'

/** The metrics for the Lease of the schedule. */
export function backupFamilies(lease: Parameters<typeof reportOf>[0], nowMs: number): readonly Family[] {
  const report = reportOf(lease)
  if (report === undefined) return []
  const flag = (spec: typeof backupFailed, isSet: boolean): Family => lookedUp(spec, [[{}, Number(isSet)]])
  function age(spec: typeof backupAge, at: string | undefined): Family {
    const atMs = timeMs(at)
    return lookedUp(spec, atMs === undefined ? [] : [[{}, Math.max(0, Math.round((nowMs - atMs) / 1000))]])
  }
  return [
    age(backupAge, report.savedAt),
    flag(backupFailed, report.failure !== undefined || report.lacking !== undefined),
    flag(backupOverdue, isOverdue(report, nowMs)),
    age(backupTrialAge, report.trial?.passedAt),
    flag(backupTrialFailed, report.trial?.failure !== undefined),
  ]
}
