// What daemon and command say to each other about the volumes that Shoal made: how large each is, and how its copies
// stand.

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
