// What daemon and command say to each other about the volumes that Shoal made: how large each is, and how its copies
// stand.

/** How the trial restores of a backup schedule, or of one holder's copies, have ended. */
export interface TrialRestore {
  /** How many have passed, and when the last of them did. */
  readonly passes: number
  readonly passedAt?: string | undefined
  /** That one read only a part of the data. */
  readonly isSample?: boolean | undefined
  /** Of the last trial, if it failed. */
  readonly failure?: TrialFailure | undefined
  /** The next trial is due at once. */
  readonly isRequested?: boolean | undefined
  /** The namespaces whose data was read by the last trial that passed. Shoal 0.2.0 did not record them. */
  readonly projects?: readonly string[] | undefined
  readonly starts?: readonly TrialStart[] | undefined
}

/** When a trial last restored a project and saw it become ready. */
export interface TrialStart {
  readonly project: string
  readonly at: string
  /** Its volumes and folders that are excluded from backups, and so were empty. */
  readonly without: readonly string[]
}

interface TrialFailure {
  readonly at: string
  readonly reason: string
  /** How many trials have failed in a row. */
  readonly tries: number
  /** Data is known to be missing or changed. */
  readonly isDamage?: boolean | undefined
}

/** The copies of a volume that is to have some. */
export interface CopyStatus {
  readonly everyMs: number
  /** As people are told of them. */
  readonly holders: readonly string[]
  /** Of the newest whole copy; absent while there is none. */
  readonly ageMs?: number | undefined
  readonly isOverdue: boolean
  /** What goes wrong, as phrases. */
  readonly problems: readonly string[]
  /** Why there are fewer holders than asked for. */
  readonly lack?: string | undefined
  /** What the copies send to all holders in a day, at their recent rate; absent before the second copy. */
  readonly dailyBytes?: number | undefined
  /** That is enough to matter on a metered or slow connection. */
  readonly sendsMuch?: true | undefined
  /** The latest trial restore that passed. */
  readonly trial?: { readonly ageMs: number; readonly isSample: boolean } | undefined
}

/** When it was noticed that a volume's disk was set back, and the last copy from before. Times are timestamps. */
export interface VolumeRollback {
  readonly noticedAt: string
  readonly copy: string
  readonly copiedAt: string
  /** Earlier rollbacks that still count, the earliest first. */
  readonly earlier?: readonly VolumeRollback[]
}

/** One volume of a claim. */
export interface VolumeStatus {
  /** `namespace/name`. */
  readonly claim: string
  readonly volume: string
  readonly peer: string
  /** On disk; absent until its peer has measured it. */
  readonly sizeBytes?: number | undefined
  /** Absent if it is to have none. */
  readonly copy?: CopyStatus | undefined
  /** Its node had its folder, and does not find it now. */
  readonly isMissing?: true
  /** It was recovered from a copy, and the volume that it replaced is still set aside. */
  readonly isRecovered?: true
  /** Its disk was set back, and copies with newer data are kept. */
  readonly rollback?: VolumeRollback
}

/** The folder of a deleted volume that `shoal undo` can bring back. */
export interface DeletedVolumeStatus extends Omit<VolumeStatus, 'copy'> {
  readonly ageMs: number
  readonly isPeerAway: boolean
  /** Names this deletion, for `shoal volume purge`. */
  readonly key: string
}

/** All data that lies on the peers. */
export interface VolumesStatus {
  /** Those in trouble first, then the largest. */
  readonly used: readonly VolumeStatus[]
  /** Volumes that their claims had before they came back from a copy. */
  readonly setAside: readonly VolumeStatus[]
  /** The latest first. */
  readonly deleted: readonly DeletedVolumeStatus[]
}
