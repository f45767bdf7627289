// What a daemon tells the command about volumes that come back or move.
import type { VolumeSummary } from '../../../base/control.ts'
import type { VolumeStatus } from '../../../base/volume-status.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../objects/generated/core-v1.ts'

/** One claim with all that it could come back with. */
export interface ClaimReport {
  readonly claim: PersistentVolumeClaim
  /** The volume that it has. */
  readonly volume: PersistentVolume
  /** All volumes that name it. */
  readonly volumes: readonly PersistentVolume[]
  readonly peerState: VolumeSummary['peerState']
  readonly pods: readonly { readonly name: string; readonly isReplaced: boolean }[]
  /** The other claims of its Pods whose volumes Shoal has made on the same peer, as `namespace/name`. */
  readonly siblings: readonly string[]
  /** The cluster's time. */
  readonly nowMs: number
}

/** A claim in the list of all. */
export interface ListedVolume extends VolumeSummary, Partial<Pick<VolumeStatus, 'sizeBytes' | 'copy'>> {
  /** Set if `shoal deploy` made it. It chooses the command's words, and is not part of --json. */
  readonly isOfProject?: true
  /** It has no data, and only keeps a project on the node of its host folders. */
  readonly isInternal?: true
}

/** A volume that is set aside. */
export interface SetAsideSummary {
  readonly volume: string
  readonly claim: string
  readonly peer: string
  readonly peerState: VolumeSummary['peerState']
  readonly sizeBytes?: number | undefined
  /** For how long it has been set aside. */
  readonly age: string
}

/** How far the volumes of a peer are with moving off it, one line for each claim. */
export interface MovesReport {
  readonly moving: readonly string[]
  readonly failed: readonly string[]
}
