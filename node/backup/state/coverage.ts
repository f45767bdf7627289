// Which data of each project is in a backup, and since when. It reads only this peer's copy of the state, and asks
// neither the nodes nor the backup location.
import type { DataBackup, ProjectBackups } from '../../base/findings/protection.ts'
import { confirmedFailure, repositoriesOf, sourcesOf } from '../../copies/api.ts'
import type { Namespace, PersistentVolume } from '../../objects/generated/core-v1.ts'
import { timeMs } from '../../objects/times.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { hostFolderOf } from '../../objects/volumes/host-folders.ts'
import type { StateReader } from '../../store/types.ts'
import { folderUses, usedFolders } from '../folders/discovery.ts'
import { folderVolumeName, storedObjects } from '../folders/volumes.ts'
import { isOverdue, reportOf } from '../model/report.ts'
import type { ScheduleRecord } from '../schedule.ts'
import { scheduleAsker } from '../volumes/saving.ts'
import { exclusionsIn, selectionIn } from '../volumes/selection.ts'
import { isNodeTie } from '../volumes/sources.ts'
import { claimNamed, objectAt, volumesNamed } from './objects.ts'
import { readScheduleRecord, scheduleFields, storedReportLease } from './scheduled.ts'
import { lastingSubjects } from './transient.ts'
import { namespaceKey } from './writes.ts'

/** Without a schedule, a backup protects its data for this long. */
const manualBackupMs = 7 * 86_400_000

interface Data extends Pick<DataBackup, 'name' | 'kind'> {
  readonly namespace: string
  /** As `--exclude` names it. */
  readonly source: string
  /** A host folder has none before its first backup. */
  readonly volume?: PersistentVolume | undefined
  readonly createdAt?: string | null | undefined
}

function dataIn(store: StateReader): readonly Data[] {
  const subjects = lastingSubjects(store).filter((subject) => !isNodeTie(subject))
  const claims = subjects.map(({ claim, volume }): Data => {
    const [namespace = '', name = ''] = claim.split('/')
    // A volume that was moved is younger than its data.
    const first = sourcesOf(volume).length > 0 ? claimNamed(store, claim) : volume
    return { kind: 'volume', namespace, name, source: claim, volume, createdAt: first?.metadata.creationTimestamp }
  })
  const folders = usedFolders(folderUses(storedObjects(store))).flatMap((folder) => {
    const [volume] = volumesNamed(store, folderVolumeName(folder))
    const createdAt = volume?.metadata.creationTimestamp
    const shared = { name: `${folder.node}:${folder.path}`, source: folder.path, volume, createdAt }
    return folder.namespaces.map((namespace): Data => ({ ...shared, kind: 'folder', namespace }))
  })
  const saved = new Set(subjects.map(({ volume }) => volume.metadata.name))
  const external = volumesNamed(store)
    .filter(({ metadata }) => !saved.has(metadata.name))
    .filter((volume) => volume.status?.phase === 'Bound' && !isOwnVolume(volume) && !hostFolderOf(volume))
    .map(({ spec }): Data => {
      const { namespace = '', name = '' } = spec?.claimRef ?? {}
      return { kind: 'external', namespace, name, source: `${namespace}/${name}` }
    })
  return [...claims, ...folders, ...external]
}

/** The times of the undamaged snapshots whose tag begins so. */
function snapshotTimes({ volume }: Data, tagPrefix: string): readonly number[] {
  return (volume === undefined ? [] : repositoriesOf(volume))
    .flatMap(({ snapshots, damage }) => (damage === undefined ? snapshots : []))
    .filter(({ tags }) => tags?.some((tag) => tag.startsWith(tagPrefix)))
    .flatMap(({ at }) => timeMs(at) ?? [])
}

/** Whether the newest scheduled backup has this data, which the schedule selects. */
function isInNewest(data: Data, { volumes, lacking, begunMs = 0, savedMs = 0 }: Partial<ScheduleRecord>): boolean {
  if (volumes === undefined) return false
  if (lacking === undefined) return (timeMs(data.createdAt) ?? Infinity) <= savedMs
  // Timestamps have whole seconds.
  return snapshotTimes(data, `${scheduleAsker}/`).some((atMs) => atMs > begunMs - 1000)
}

/** Makes the function that judges data by the present schedule and its results. */
function judgeBy(state: StateReader, nowMs: number): (data: Data) => DataBackup {
  const fields = scheduleFields(state)
  const { withFolders, exclude } = selectionIn(fields)
  const withVolumes = fields?.['volumes'] === 'true'
  const selects = { volume: withVolumes, folder: withVolumes && withFolders, external: false }
  const record: Partial<ScheduleRecord> = readScheduleRecord(state) ?? {}
  const report = reportOf(storedReportLease(state))
  const isLate = report !== undefined && isOverdue(report, nowMs)
  const isFailing = isLate || record.failedMs !== undefined || confirmedFailure(record.trial) !== undefined
  // A later snapshot is of a backup that has failed or is still running.
  const finishedMs = withVolumes ? (record.savedMs ?? 0) : Infinity
  return (data) => {
    const isExcluded = exclusionsIn(data.source, exclude) === undefined
    const isCurrent = selects[data.kind] && !isExcluded && isInNewest(data, record)
    const scheduled = snapshotTimes(data, `${scheduleAsker}/`).filter((atMs) => atMs <= finishedMs)
    const manual = snapshotTimes(data, `${scheduleAsker}-`)
    const savedMs = Math.max(isCurrent ? finishedMs : 0, ...scheduled, ...manual)
    const known = { name: data.name, kind: data.kind, savedMs: savedMs || undefined }
    if (isExcluded) return { ...known, state: 'excluded' }
    if (!selects[data.kind]) return { ...known, state: nowMs - savedMs < manualBackupMs ? 'manual' : 'unprotected' }
    const isLacking = record.lacking !== undefined && !isCurrent
    return { ...known, state: isFailing || isLacking ? 'failing' : 'scheduled' }
  }
}

/** All namespaces with data. `state` shows Secrets decrypted. Throws SHOAL_BAD_EXCLUSION. */
export function projectBackups(state: StateReader, nowMs: number): readonly ProjectBackups[] {
  const judge = judgeBy(state, nowMs)
  const { projects = [], passedAt, starts = [] } = readScheduleRecord(state)?.trial ?? {}
  return [...Map.groupBy(dataIn(state), ({ namespace }) => namespace)].map(([namespace, data]) => {
    const createdAt = objectAt<Namespace>(state, namespaceKey(namespace))?.metadata.creationTimestamp ?? ''
    // An earlier trial was of another project with this name.
    const ownTime = (at = ''): number | undefined => (at >= createdAt ? timeMs(at) : undefined)
    return {
      namespace,
      data: data.map(judge),
      restoredMs: projects.includes(namespace) ? ownTime(passedAt) : undefined,
      startedMs: ownTime(starts.find(({ project }) => project === namespace)?.at),
    }
  })
}
