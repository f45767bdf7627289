// Makes a backup in a folder or bucket, with the data of volumes if that is asked for: first their copies, then the
// marks that hold these, then the images, and last the file. So whatever file is there has all that it names.
import { copiesLevel } from '../../../protocol/base/levels.ts'
import type { PersistentVolumeClaim } from '../../objects/generated/core-v1.ts'
import { isMachineClaim } from '../../objects/volumes/host-folders.ts'
import { agreedLevel } from '../../peer/writes/feature-levels.ts'
import type { StateReader } from '../../store/types.ts'
import { volumesTooEarly } from '../errors.ts'
import { checkPassphrase } from '../file/sealing.ts'
import type { BackupVolume } from '../file/types.ts'
import { checkSelectionLevel, planFolders, type SurveyParts, titlesOf } from './contents.ts'
import { saveMark } from '../places/marks.ts'
import { backupName, clusterPrefix } from '../places/names.ts'
import type { Place } from '../places/types.ts'
import { isSelected, type Selection, selectionIn, uncoveredText } from '../volumes/selection.ts'
import { whyNoSubject } from '../volumes/skipped.ts'
import { isNodeTie } from '../volumes/sources.ts'
import { claimsPrefix, objectsUnder, volumeNamed } from './objects.ts'
import { type SavingParts, saveVolumes, type VolumesOrder } from './saving-volumes.ts'
import { type Sealed, takeBackup, type Taken, type TakingParts } from './taking.ts'
import { lastingSubjects, transientKeys } from './transient.ts'

/** A backup that is there, and was read back. */
export interface Saved {
  readonly name: string
  readonly savedMs: number
  readonly sizeBytes: number
  readonly head: Taken['head']
  readonly images?: Taken['images']
  /** Undefined if none were asked for. */
  readonly volumes: readonly BackupVolume[] | undefined
  /** Names the host folders that were neither included nor excluded. */
  readonly uncovered?: string | undefined
  /** One phrase for each claim whose data it did not try to save. */
  readonly skipped?: readonly string[] | undefined
}

/** Throws SHOAL_VOLUMES_TOO_EARLY while a peer of the cluster would neither copy nor fill a volume. */
export function checkVolumesLevel(store: StateReader): void {
  if (agreedLevel(store) < copiesLevel) throw volumesTooEarly.make({ level: agreedLevel(store), needed: copiesLevel })
}

/**
 * Saves the objects, and their images if it is a backup with volumes. Throws as `takeBackup`, and
 * SHOAL_BACKUP_PLACE_FAILED.
 */
export async function saveObjects(
  parts: TakingParts,
  place: Place,
  sealed: Sealed | undefined,
  check?: () => void,
): Promise<Saved> {
  const savedMs = parts.clock.wallMs()
  const { cluster } = parts.peer.identity.file
  const name = backupName(cluster, savedMs)
  for (const { copy } of sealed?.volumes ?? []) {
    if (copy !== undefined) await saveMark(place, { backup: name, repository: copy.repository, snapshot: copy.id })
  }
  const withImages = (given: Sealed): Sealed => ({
    ...given,
    saveImages: async (images, named) => {
      const { saveImages } = await import('../images/saving.ts')
      return saveImages(images, named, { place, cluster, backup: name, passphrase: given.passphrase, check })
    },
  })
  const { head, images, content } = await takeBackup(parts, sealed?.volumes === undefined ? sealed : withImages(sealed))
  return { name, savedMs, head, images, sizeBytes: await place.save(name, content), volumes: sealed?.volumes }
}

/** One phrase for each claim that has no entry among the `saved` volumes. */
export function skippedClaims(
  store: StateReader,
  selection: Selection,
  saved: readonly BackupVolume[],
): readonly string[] {
  const isTransient = transientKeys(store)
  const known = new Set(saved.map(({ claim }) => claim))
  const subjects = new Set(lastingSubjects(store).map(({ claim }) => claim))
  function reasonFor(title: string, claim: PersistentVolumeClaim): string {
    if (isTransient(claimsPrefix + title)) return 'it belongs to a clone'
    if (!isSelected(title, selection)) return 'it is excluded'
    if (subjects.has(title)) return 'it got its volume during the backup'
    return whyNoSubject(claim, volumeNamed(store, claim.spec?.volumeName ?? ''))
  }
  return objectsUnder<PersistentVolumeClaim>(store, claimsPrefix).flatMap((claim) => {
    const title = `${claim.metadata.namespace}/${claim.metadata.name}`
    return known.has(title) || isMachineClaim(claim) ? [] : [`${title} (${reasonFor(title, claim)})`]
  })
}

/** Saves volumes and objects. A volume that cannot be saved is named in the answer, and keeps nothing else from it. */
export async function saveWithVolumes(
  parts: TakingParts & SavingParts & SurveyParts,
  place: Place,
  sealed: Sealed,
  order: VolumesOrder,
): Promise<Saved> {
  checkVolumesLevel(parts.store)
  const { selection = selectionIn() } = order
  checkSelectionLevel(parts.store, selection)
  checkPassphrase(sealed.passphrase)
  const { cluster } = parts.peer.identity.file
  // No Pod is frozen for a place that is not there.
  await place.list(clusterPrefix(cluster))
  const folders = await planFolders(parts, selection.exclude)
  const wanted = folders.filter(({ exclude }) => exclude !== undefined)
  const uncovered = selection.withFolders ? undefined : uncoveredText(wanted)
  const claims = lastingSubjects(parts.store).map(({ claim }) => claim)
  const omitted = [
    ...claims.filter((claim) => !isNodeTie({ claim }) && !isSelected(claim, selection)),
    ...folders.filter((folder) => !wanted.includes(folder)).flatMap(titlesOf),
  ]
  const { scheduled = selection } = order
  const dropped = [...claims, ...folders.map(({ path }) => path)].filter(
    (source) => isSelected(source, scheduled) && !isSelected(source, selection),
  )
  const leftOut = new Set([...dropped, ...(selection.withFolders ? [] : wanted.map(({ path }) => path))]).size
  const saved = await saveVolumes(parts, place, order, selection.withFolders ? wanted : [])
  const { withEarlierCopies } = await import('./earlier.ts')
  const volumes = await withEarlierCopies({ place, cluster, passphrase: sealed.passphrase }, parts.store, saved)
  const backup = await saveObjects(parts, place, { ...sealed, volumes, omitted, leftOut }, order.check)
  return { ...backup, uncovered, skipped: skippedClaims(parts.store, selection, volumes) }
}
