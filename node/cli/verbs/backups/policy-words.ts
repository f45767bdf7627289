// The backup policy in words: all of it, and what a change gives up. Pure.
import { keepDefault, keepRemovedDefault } from '../../../backup/limits.ts'
import { heldText, type PolicyView } from '../../../backup/model/policy.ts'
import type { PolicyFields } from '../../../backup/policy.ts'
import { periods } from '../../../backup/retention.ts'
import { trialStartField } from '../../../backup/schedule.ts'
import { exclusionsIn, isSelected, selectionIn } from '../../../backup/volumes/selection.ts'
import type { BackupSource } from '../../../base/control.ts'
import { durationMs } from '../../../base/durations.ts'
import { table } from '../../table.ts'

const hasVolumes = (fields: PolicyFields): boolean => fields['volumes'] === 'true'

/** What the backups have. */
export function contentsText(fields: PolicyFields): string {
  if (!hasVolumes(fields)) return 'all objects'
  return selectionIn(fields).withFolders ? 'objects, volumes and host folders' : 'objects and volumes'
}

/** When they are made. */
export function timesText({ every, at, 'time-zone': zone = 'UTC' }: PolicyFields): string {
  return at === undefined ? `every ${every}` : `every ${every} at ${at} ${zone}`
}

/** Which of them stay. */
export function retentionText(fields: PolicyFields): string {
  const kept = periods.filter((period) => Number(fields[`keep-${period}`]) > 0)
  const counts = kept.map((period) => `${fields[`keep-${period}`]} ${period}`)
  return [`the last ${fields['keep'] ?? keepDefault}`, ...counts].join(', ')
}

const keepRemovedText = (fields: PolicyFields): string => fields['keep-removed'] ?? keepRemovedDefault

function lastText({ status }: PolicyView): string {
  const failure = status?.failed === undefined ? [] : [`FAILED at ${status.failed}: ${status.reason}`]
  return [status?.saved === undefined ? 'none yet' : `${status.name} at ${status.saved}`, ...failure].join('; ')
}

/** The output of `shoal backups policy`. */
export function policyLines(policy: PolicyView): readonly string[] {
  const { fields, isSealed, isRequested, nextAt, stalled, status, held } = policy
  const { exclude, acceptsLive } = selectionIn(fields)
  const rows: readonly (readonly [string, string | undefined])[] = [
    ['Location:', fields['to']],
    ['Server:', fields['AWS_ENDPOINT_URL']],
    ['Schedule:', timesText(fields)],
    ['Contents:', contentsText(fields) + (hasVolumes(fields) ? '' : ', but no volumes or host folders')],
    ['Excluded:', exclude.length === 0 ? undefined : exclude.join(', ')],
    ['Live reads:', acceptsLive ? 'allowed' : undefined],
    ['Passphrase:', isSealed ? 'stored' : 'none, so only this cluster can decrypt the Secrets'],
    ['Retention:', retentionText(fields)],
    ['Time zone:', fields['at'] === undefined ? fields['time-zone'] : undefined],
    ['Versioning:', status?.keepsDeleted === true ? 'on, so the bucket keeps deleted backups' : undefined],
    ['Removed data:', `its last backup is kept for another ${keepRemovedText(fields)}`],
    ['Trial start:', fields[trialStartField]],
    ['Last backup:', lastText(policy)],
    ['Next backup:', stalled ?? (isRequested ? undefined : nextAt) ?? 'now'],
  ]
  const lacks = status?.uncovered === undefined ? [] : [`These backups lack ${status.uncovered}`]
  const skipped = (status?.skipped ?? []).map((claim) => `These backups leave out ${claim}`)
  const shown = rows.flatMap(([name, text]) => (text === undefined ? [] : [[name, text]]))
  return [...table(shown), ...lacks, ...skipped, ...held.map(heldText)]
}

/** Whether later backups may lack something that they had, so that the data must be listed. */
export function mayNarrow(before: PolicyFields, after: PolicyFields): boolean {
  const [was, is] = [selectionIn(before), selectionIn(after)]
  const excludesMore = is.exclude.some((pattern) => !was.exclude.includes(pattern))
  return hasVolumes(before) && (!hasVolumes(after) || (was.withFolders && !is.withFolders) || excludesMore)
}

/** The volumes, host folders and paths within them that a change takes out of the backups. */
export function leftOutBy(
  before: PolicyFields,
  after: PolicyFields,
  sources: readonly Pick<BackupSource, 'name'>[],
): readonly string[] {
  const [was, is] = [selectionIn(before), selectionIn(after)]
  const names = new Set(sources.map(({ name }) => name).filter((name) => hasVolumes(before) && isSelected(name, was)))
  return [...names].flatMap((name) => {
    if (!hasVolumes(after) || !isSelected(name, is)) return [name]
    const known = exclusionsIn(name, was.exclude) ?? []
    const added = (exclusionsIn(name, is.exclude) ?? []).filter((pattern) => !known.includes(pattern))
    return added.length === 0 ? [] : [`${added.join(' and ')} in ${name}`]
  })
}

/** What the user must know of a change besides the new settings. */
export function changeNotes(
  before: PolicyFields,
  after: PolicyFields,
  sources: readonly Pick<BackupSource, 'name'>[],
  held: PolicyView['held'],
): readonly string[] {
  const images = hasVolumes(before) && !hasVolumes(after) ? ['built or loaded images'] : []
  const leftOut = [...leftOutBy(before, after, sources), ...images]
  const countsOf = (fields: PolicyFields): readonly number[] =>
    [fields['keep'] ?? keepDefault, ...periods.map((period) => fields[`keep-${period}`] ?? 0)].map(Number)
  const keepsFewer = countsOf(after).some((count, at) => count < (countsOf(before)[at] ?? 0))
  const holdsShorter = (durationMs(keepRemovedText(after)) ?? 0) < (durationMs(keepRemovedText(before)) ?? 0)
  const included = selectionIn(before).exclude.filter((pattern) => !selectionIn(after).exclude.includes(pattern))
  return [
    ...(leftOut.length === 0 ? [] : [`Later backups leave out ${leftOut.join(', ')}.`]),
    ...(included.length === 0 ? [] : [`No longer excluded: ${included.join(', ')}`]),
    ...(keepsFewer ? [`The retention was ${retentionText(before)}. Backups beyond the new one are deleted.`] : []),
    ...(holdsShorter
      ? held.map(({ name, data }) => `${name}, the last backup with ${data.join(', ')}, is deleted sooner.`)
      : []),
    ...(before['to'] === after['to'] ? [] : [`The backups in ${before['to']} stay there, and are no longer pruned.`]),
  ]
}
