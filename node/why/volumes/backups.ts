// Explains scheduled backups that failed, are overdue, or could not be restored on trial. Pure.
import { type BackupReport, isOverdue, reportLabel, reportLease, reportOf } from '../../backup/model/report.ts'
import type { FindingCode } from '../../base/findings/codes.ts'
import { about, broken, reported, type ReportedFinding, warning } from '../../base/findings/finding.ts'
import { outputMarks } from '../../base/findings/output-marks.ts'
import { ageWords, confirmedFailure, keptUntil, rollbackAccepted } from '../../copies/api.ts'
import type { Answer, Cause } from '../answer.ts'
import { type Kind, kinds } from '../kinds.ts'
import type { World } from '../world.ts'

const leases: Kind = { kind: 'Lease', root: '/apis/coordination.k8s.io/v1', resource: 'leases' }

const moveCommand = '`shoal backups policy --to LOCATION`'

/** A reason without credentials or restic's output, since notifications send the cause. `figures` has all of it. */
export const sendable = (reason: string): string =>
  reason.replace(new RegExp(`: ${outputMarks.restic}.*`, 's'), '').replaceAll(/(?<=\/\/)[^\s/]*@/g, '')

function withReason(code: FindingCode, what: string, reason: string, remedy: string): Cause {
  const shown = sendable(reason)
  return { ...broken(code, `${what}: ${shown}`, remedy), figures: shown === reason ? [] : [reason] }
}

function savingCause(report: BackupReport, nowMs: number): Cause | undefined {
  const { every, savedAt, failure, stalled, lacking } = report
  const newest = savedAt === undefined ? 'there is none yet' : `the newest is ${ageWords(savedAt, nowMs)} old`
  if (failure !== undefined)
    return withReason(
      'backup-failed',
      `The scheduled backup failed (${newest})`,
      failure,
      'Check that the location is reachable from every node and has space; Shoal retries within ten minutes. ' +
        `To change the location or credentials, run ${moveCommand}.`,
    )
  if (stalled !== undefined)
    return withReason(
      'backup-stalled',
      `The scheduled backup has stalled (${newest})`,
      stalled,
      'Check that the location responds; Shoal gives up after ten minutes, and then tries again. ' +
        `To change the location, run ${moveCommand}.`,
    )
  if (isOverdue(report, nowMs))
    return broken(
      'backup-overdue',
      `The scheduled backup is overdue: ${newest}, and one is due every ${every}`,
      'Check with `shoal status` that the cluster has a quorum, and that the backup location responds.',
    )
  if (lacking === undefined) return undefined
  const remedy = '`shoal status` names them, with the cause. Fix that, then run `shoal backup --now`.'
  return { ...broken('backup-incomplete', 'The newest backup lacks volumes or images', remedy), figures: [lacking] }
}

function foldersCause({ uncovered }: BackupReport): Cause | undefined {
  if (uncovered === undefined) return undefined
  const remedy = 'Run `shoal backups policy` with --host-folders, or with --exclude for each folder.'
  const cause = warning('backup-lacks-folders', 'Scheduled backups lack the host folders of projects', remedy)
  return about('host folders', { ...cause, figures: [uncovered] })
}

function trialCause({ trial }: BackupReport): Cause | undefined {
  const failure = confirmedFailure(trial)
  if (failure === undefined) return undefined
  const cause = withReason(
    'backup-trial-failed',
    'The trial restore of a backup failed',
    failure.reason,
    'Check the backup location; Shoal repeats the trial. Backups share the data of volumes and images, so if that is ' +
      `damaged, run ${moveCommand} with a new folder or prefix. If a project did not start, ` +
      'try it with `shoal restore LOCATION --namespace PROJECT --as NAME`.',
  )
  return about('trial restore', cause)
}

function rollbackCause({ rollbacks = [] }: BackupReport): Cause | undefined {
  const noticedAt = rollbacks.at(-1)?.noticedAt
  if (noticedAt === undefined) return undefined
  const newer = rollbacks.map((one) => `${one.backup} (kept until ${keptUntil(one.noticedAt)})`).join(' and ')
  const cause =
    'The cluster was set back to a snapshot, so credentials that were revoked since then are valid again. ' +
    `It lacks the changes in the backup ${newer}`
  const { namespace, name } = reportLease
  const remedy =
    'Check `shoal user list`, and repeat `shoal user revoke` and `shoal keys rotate`. To get the changes back, ' +
    `\`shoal restore\` that file. Then run \`kubectl -n ${namespace} annotate --overwrite lease ${name} ` +
    `${rollbackAccepted}=${noticedAt}\`.`
  return about('rollback', warning('backup-set-back', cause, remedy))
}

/** What `shoal doctor` says of a backup that has failed, has stalled, is overdue or is incomplete. */
export function backupFindings(lease: Parameters<typeof reportOf>[0], nowMs: number): readonly ReportedFinding[] {
  const report = reportOf(lease)
  const cause = report === undefined ? undefined : savingCause(report, nowMs)
  return cause === undefined ? [] : [reported([{ kind: 'Backup', ...reportLease }], cause)]
}

/** The answer about the backup schedule, if there is one, the survey includes it, and the user may read its report. */
export function whyBackups(world: World): readonly Answer[] {
  const { namespace, name } = reportLease
  if (!world.surveys(namespace)) return []
  const report = reportOf(world.marked(leases, namespace, reportLabel)?.find(({ metadata }) => metadata.name === name))
  if (report === undefined) return []
  const causes = [savingCause(report, world.nowMs), foldersCause(report), trialCause(report), rollbackCause(report)]
  const subject = { kind: { ...kinds.secrets, kind: 'Backup' }, namespace, name }
  return [{ subject, causes: causes.filter((cause) => cause !== undefined), well: '' }]
}
