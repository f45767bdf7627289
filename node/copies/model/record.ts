// What is known of the copies of a volume. Its peer writes that on the PersistentVolume after each round, so it is
// there when the machine is not. Order comes from the numbers of rounds, never from times: a clock may have been wrong.
// Pure.
import type { TrialRestore } from '../../base/volume-status.ts'
import { isTrue, numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import type { Json } from '../../objects/json.ts'
import { timeMs } from '../../objects/times.ts'
import { recordAnnotation } from '../../objects/volumes/copy-names.ts'
import { isRepositoryName } from './names.ts'
import { storedIn, unlessEmpty } from './stored.ts'
import { type Traffic, trafficIn } from './traffic.ts'
import { trialIn } from './trial.ts'

export { recordAnnotation }

/** A restic snapshot that is complete on its holder's disk, and was checked. */
export interface Snapshot {
  /** The beginning of restic's id. */
  readonly id: string
  /** The same on all holders that got this instant. */
  readonly round: number
  /** The latest time at which the volume is known to have been so, as a timestamp. */
  readonly at: string
  /** Of the files in it. */
  readonly bytes: number
  /** The requests that it answers (`tagOf`). */
  readonly tags?: readonly string[] | undefined
  /** It leaves files out, so it serves only the backup that asked for it. */
  readonly isPartial?: boolean | undefined
  /** Its files were read as they changed. */
  readonly isLive?: boolean | undefined
  /** It has data that the volume lost when its disk was set back, which was noticed at this time (rollback.ts). */
  readonly setBackAt?: string | undefined
}

/** The repository format that every supported restic reads. */
export const portableFormat = 1
/** The format that adds compression, and needs restic 0.14. */
export const compressedFormat = 2

/** Which machine has read which snapshot on trial, and when. */
export interface TrialRead {
  readonly by: string
  readonly at: string
  readonly snapshot: string
}

/** A restic repository on one holder. */
export interface Repository {
  readonly holder: string
  readonly name: string
  /** The oldest first. */
  readonly snapshots: readonly Snapshot[]
  /** The version of restic's format. Shoal 0.1 left it to restic, and did not record it. */
  readonly format?: number | undefined
  /** What its recent copies have sent. */
  readonly sent?: Traffic | undefined
  /** The last trial read that worked. */
  readonly lastRead?: TrialRead | undefined
  /** Why the last one did not. Until one works, its copies do not count as good. */
  readonly readFailure?: string | undefined
  /** How its trial restores have ended. Unlike trial reads, they include the contents of files. */
  readonly trial?: TrialRestore | undefined
  /** When a part of its data was last read again, and how often that was done. */
  readonly checkedAt?: string | undefined
  readonly checks?: number | undefined
  /** What a check has found. It gets no further copy; a new repository does. */
  readonly damage?: string | undefined
  /** Since when others have taken its place. It is removed some days later. */
  readonly retiredAt?: string | undefined
  /** Snapshots up to this time are no sign of a rollback, whatever the volume's mark says. */
  readonly knownUntil?: string | undefined
}

/** Why a holder got no copy in the last round that it was to get one. */
export interface CopyFailure {
  readonly holder: string
  readonly reason: string
  /**
   * Whose fault it is: the volume's own peer could not make the copy, or the holder was not reached, or has no room.
   */
  readonly kind: 'volume' | 'holder' | 'full'
  /** The volume could not be had as of one instant. Only that gets better if its Pods are stopped. */
  readonly lacksInstant?: boolean | undefined
  /** When the first of the failures in a row was, as a timestamp. */
  readonly since?: string | undefined
  /** How many attempts in a row have failed; a new request begins the count anew. */
  readonly tries: number
  /** The requests that wait for it (`tagOf`). */
  readonly tags?: readonly string[] | undefined
}

/** The copies that a volume has. */
export interface CopyRecord {
  /** The number of the last round. */
  readonly round: number
  /** The volume's mark (rounds/marks.ts) has reached this round. Daemons that keep no marks drop it. */
  readonly marked?: number | undefined
  /** The instant of that round. The sides of a fork use the same numbers for different rounds. */
  readonly markedAt?: string | undefined
  /** The latest repositories that may be removed (strays.ts), and the round since which the record lists them. */
  readonly dropped?: readonly string[] | undefined
  readonly droppedSince?: number | undefined
  readonly repositories: readonly Repository[]
  readonly failures: readonly CopyFailure[]
}

/** Whether this is the id of a snapshot, and so never an option. */
export const isSnapshotId = (text: string): boolean => /^[0-9a-f]{8,64}$/.test(text)

/** The snapshot that this JSON says, as a list of one or none. */
export function snapshotIn(value: Json): readonly Snapshot[] {
  const id = stringIn(value, 'id')
  const at = stringIn(value, 'at')
  const tags = stringsIn(value, 'tags')
  const setBackAt = stringIn(value, 'setBackAt')
  if (!isSnapshotId(id) || timeMs(at) === undefined) return []
  return [
    {
      id,
      round: numberIn(value, 'round') ?? 0,
      at,
      bytes: numberIn(value, 'bytes') ?? 0,
      ...(tags.length === 0 ? {} : { tags }),
      ...(isTrue(value, 'isPartial') ? { isPartial: true } : {}),
      ...(isTrue(value, 'isLive') ? { isLive: true } : {}),
      ...(timeMs(setBackAt) === undefined ? {} : { setBackAt }),
    },
  ]
}

function trialReadIn(value: Json): TrialRead | undefined {
  const by = stringIn(value, 'by')
  return by === '' ? undefined : { by, at: stringIn(value, 'at'), snapshot: stringIn(value, 'snapshot') }
}

const repositoryIn = (value: Json): Repository => ({
  holder: stringIn(value, 'holder'),
  name: stringIn(value, 'name'),
  snapshots: objectsIn(value, 'snapshots').flatMap(snapshotIn),
  format: numberIn(value, 'format'),
  sent: trafficIn(objectIn(value, 'sent')),
  lastRead: trialReadIn(objectIn(value, 'lastRead')),
  readFailure: unlessEmpty(stringIn(value, 'readFailure')),
  trial: trialIn(objectIn(value, 'trial')),
  checkedAt: unlessEmpty(stringIn(value, 'checkedAt')),
  checks: numberIn(value, 'checks'),
  damage: unlessEmpty(stringIn(value, 'damage')),
  retiredAt: unlessEmpty(stringIn(value, 'retiredAt')),
  knownUntil: unlessEmpty(stringIn(value, 'knownUntil')),
})

function failureIn(value: Json): CopyFailure {
  const kind = stringIn(value, 'kind')
  return {
    holder: stringIn(value, 'holder'),
    reason: stringIn(value, 'reason'),
    kind: kind === 'holder' || kind === 'full' ? kind : 'volume',
    lacksInstant: isTrue(value, 'lacksInstant') || undefined,
    since: unlessEmpty(stringIn(value, 'since')),
    tries: numberIn(value, 'tries') ?? 1,
    tags: stringsIn(value, 'tags'),
  }
}

/** The record of a volume; an empty one before its first round. */
export function recordOf(volume: PersistentVolume): CopyRecord {
  const value = objectIn(storedIn(volume, recordAnnotation))
  const dropped = stringsIn(value, 'dropped')
  return {
    round: numberIn(value, 'round') ?? 0,
    marked: numberIn(value, 'marked'),
    markedAt: unlessEmpty(stringIn(value, 'markedAt')),
    dropped: dropped.length === 0 ? undefined : dropped,
    droppedSince: numberIn(value, 'droppedSince'),
    repositories: objectsIn(value, 'repositories')
      .map(repositoryIn)
      .filter(({ name }) => isRepositoryName(name)),
    failures: objectsIn(value, 'failures').map(failureIn),
  }
}
