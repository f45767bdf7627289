// Which volumes a backup is to have, how far each of them is, and what people are told of those that it lacks. Pure.
import { outputMarks } from '../../base/findings/output-marks.ts'
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../objects/generated/core-v1.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { answersTo, awaitedBy, type Copy, type CopyRequest, failureOf, isToBeFilled } from '../../copies/api.ts'
import { homeOf, isBound } from '../../objects/volumes/matching.ts'
import { isImportedVolume } from '../../objects/volumes/imported.ts'
import type { BackupVolume } from '../file/types.ts'

/** Who asks volumes for the copies of the schedule. Single backups have a word for each place behind it. */
export const scheduleAsker = 'backup'

/** Whether a request is that of a backup. */
export const isOfBackup = ({ by }: CopyRequest): boolean => by === scheduleAsker || by.startsWith(`${scheduleAsker}-`)

/** A claim whose data belongs into a backup. */
export interface Subject {
  /** `namespace/name`. */
  readonly claim: string
  /** Or its placeholder, while it is being restored. */
  readonly volume: PersistentVolume
}

/**
 * The claim with its volume, if that is one of Shoal's own or imported. What is on its way out, or lives only as long
 * as a Pod, is not restored.
 */
export function subjectOf(
  claim: PersistentVolumeClaim,
  volumeNamed: (name: string) => PersistentVolume | undefined,
): Subject | undefined {
  const { namespace, name, deletionTimestamp, ownerReferences = [] } = claim.metadata
  if (
    deletionTimestamp !== undefined ||
    ownerReferences.some(({ kind, controller }) => kind === 'Pod' && controller === true)
  )
    return undefined
  const volume = volumeNamed((isBound(claim) ? claim.spec?.volumeName : awaitedBy(claim)) ?? '')
  if (volume === undefined) return undefined
  // An exported claim names its volume before that is bound to it.
  const isImported = isImportedVolume(volume) && volume.spec?.claimRef?.uid === claim.metadata.uid
  if (isBound(claim) && !isOwnVolume(volume) && !isImported) return undefined
  return { claim: `${namespace}/${name}`, volume }
}

const withoutInstant =
  'or stop what writes to it (`shoal stop`) during the backup, or accept a live read with --allow-live'

export type Standing =
  | { readonly kind: 'saved'; readonly copy: Copy }
  | { readonly kind: 'under way' }
  /** It may still come. */
  | { readonly kind: 'held up'; readonly reason: string }

/**
 * How far a volume is with a request, which is undefined until it stands on the volume. `home` is the Node of its peer.
 */
export function standingOf(
  volume: PersistentVolume,
  request: CopyRequest | undefined,
  home: Node | undefined,
): Standing {
  if (isToBeFilled(volume)) return { kind: 'held up', reason: 'it is still being filled from a copy' }
  const [copy] = request === undefined ? [] : answersTo(volume, request)
  if (copy !== undefined) return { kind: 'saved', copy }
  if (home === undefined || isUnreachable(home))
    return { kind: 'held up', reason: `its node ${homeOf(volume)} is gone` }
  const failure = request === undefined ? undefined : failureOf(volume, request)
  if (failure === undefined) return { kind: 'under way' }
  const hasChoice = failure.lacksInstant === true && !failure.reason.includes(outputMarks.hook)
  return { kind: 'held up', reason: hasChoice ? `${failure.reason}; ${withoutInstant}` : failure.reason }
}

/** One phrase for each volume that a backup lacks. */
export function lacksOf(volumes: readonly BackupVolume[]): readonly string[] {
  return volumes.flatMap(({ claim, copy, lack }) => {
    if (lack === undefined) return []
    return [`${claim} (${lack}; ${copy === undefined ? 'there is no earlier copy' : `it has the copy of ${copy.at}`})`]
  })
}
