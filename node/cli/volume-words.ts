// Sizes of volumes and ages of their copies in words, as `shoal status` and `shoal doctor` print them. Pure.
import type { BackupStatus } from '../base/control.ts'
import type { CopyStatus, VolumesStatus, VolumeStatus } from '../base/volume-status.ts'
import { shortDuration } from '../objects/times.ts'
import { isMachineVolume } from '../objects/volumes/host-folders.ts'
import { copyFindings } from '../why/volumes/overview.ts'
import { sizeText } from './sizes.ts'
import { table } from './table.ts'

/** Beyond so many, `status` and `doctor` only count volumes. */
const listedMost = 10

/** Leaves out the empty volumes that only keep projects on the nodes of their host folders. */
export const withoutInternal = <T extends Pick<VolumeStatus, 'claim' | 'sizeBytes'>>(all: readonly T[]): readonly T[] =>
  all.filter(({ claim, sizeBytes }) => !isMachineVolume(claim, sizeBytes))

/** A size that may not be measured yet. */
export const sizeCell = (sizeBytes: number | undefined): string => (sizeBytes === undefined ? '-' : sizeText(sizeBytes))

/** `2m old`, `3h old, OVERDUE`, `none yet`, and `none` for a volume that is to have no copies. */
export function copyCell(copy: CopyStatus | undefined): string {
  if (copy === undefined) return 'none'
  const age = copy.ageMs === undefined ? 'none yet' : `${shortDuration(copy.ageMs)} old`
  if (copy.isOverdue) return `${age}, OVERDUE`
  return copy.problems.length > 0 ? `${age}, in trouble` : age
}

const sampleWords = (isSample: boolean | undefined): string => (isSample === true ? ' (sample)' : '')

function trialCell(copy: CopyStatus | undefined): string {
  if (copy === undefined) return '-'
  const { trial } = copy
  return trial === undefined ? 'none yet' : `passed ${shortDuration(trial.ageMs)} ago${sampleWords(trial.isSample)}`
}

/** When a scheduled backup last passed a trial restore, and why a later one failed. */
export function backupTrialLine({ trial, isWriteOnly }: BackupStatus): string {
  if (isWriteOnly === true) return 'trial restore: not possible, because the credentials may not read the backups'
  const { passedAt, isSample, failure } = trial ?? {}
  const passed = passedAt === undefined ? 'none has passed yet' : `last passed at ${passedAt}${sampleWords(isSample)}`
  const failed = failure === undefined ? '' : `; FAILED at ${failure.at}: ${failure.reason}`
  const starts = (trial?.starts ?? []).map(({ project, at, without }) => {
    const excluded = without.length === 0 ? '' : `, without the excluded ${without.join(', ')}`
    return `  ${project}: last restored and started at ${at}${excluded}`
  })
  return [`trial restore: ${passed}${failed}`, ...starts].join('\n')
}

/** `3 volumes (1.2 GB)`. */
export function countWords(volumes: readonly Pick<VolumeStatus, 'sizeBytes'>[], noun: string): string {
  const bytes = volumes.reduce((sum, { sizeBytes = 0 }) => sum + sizeBytes, 0)
  return `${volumes.length} ${noun}${volumes.length === 1 ? '' : 's'}${bytes === 0 ? '' : ` (${sizeText(bytes)})`}`
}

function restLines(rest: readonly VolumeStatus[]): readonly string[] {
  if (rest.length === 0) return []
  const copied = rest.filter(({ copy }) => copy !== undefined).length
  return [`and ${countWords(rest, 'more volume')}, ${copied} of them with copies: shoal volume list`]
}

/** What is wrong with copies, after an empty line. */
export function complaintLines(volumes: VolumesStatus): readonly string[] {
  const findings = copyFindings(volumes)
  return findings.length === 0 ? [] : ['', ...findings.map(({ text }) => text)]
}

/** A table of the volumes, and what else lies on the peers. Without `isWhole` the table has only the first few. */
export function volumeLines(volumes: VolumesStatus, isWhole: boolean): readonly string[] {
  const used = withoutInternal(volumes.used)
  const setAside = withoutInternal(volumes.setAside)
  const deleted = withoutInternal(volumes.deleted)
  const listed = isWhole ? used : used.slice(0, listedMost)
  const rows = listed.map(({ claim, peer, sizeBytes, copy, isMissing }) => [
    claim,
    peer,
    isMissing === true ? 'MISSING' : sizeCell(sizeBytes),
    copyCell(copy),
    copy?.holders.join(', ') || '-',
    trialCell(copy),
    sizeCell(copy?.dailyBytes),
  ])
  return [
    ...(rows.length === 0
      ? []
      : table([['VOLUME', 'PEER', 'SIZE', 'COPY', 'HELD BY', 'TRIAL RESTORE', 'SENT/DAY'], ...rows])),
    ...restLines(used.slice(listed.length)),
    ...(setAside.length === 0
      ? []
      : [
          `set aside: ${countWords(setAside, 'volume')}; \`shoal volume list\` names them, \`shoal volume discard\` deletes one`,
        ]),
    ...(deleted.length === 0
      ? []
      : [`kept for shoal undo: ${countWords(deleted, 'deleted volume')}; \`shoal volume deleted\` names them`]),
  ]
}
