// What those who copy a volume ask for: a folder that holds all its files as they were at one instant, while its Pods
// go on. How that folder comes about is the affair of instants.ts.
import type { InstantGroup } from './group.ts'

/**
 * A command that runs in a container of the volume's Pod before the instant. If it fails or takes too long, there is no
 * instant.
 */
export interface Hook {
  readonly command: readonly string[]
  /** Without it, the first container that mounts the volume. */
  readonly container?: string | undefined
  readonly timeoutMs: number
}

/** A volume as its Pods are changing it. Paths in it begin with the volume's name, and are bytes, held as Latin-1. */
export interface LiveFolder {
  /** Read-only, and the kernel follows no link in it. */
  readonly folder: string
  /** These paths will be in the instant anyway, so they need not be read here. */
  readonly changing: readonly string[]
}

export interface InstantWish {
  /** Takes this folder or file of the machine in place of a volume's own folder. The path has no links in it. */
  readonly hostPath?: string | undefined
  /**
   * Reads the volume in place before the instant, which then holds only what has changed since. It answers the paths
   * that it could not read. It is not called where that would save nothing, as on btrfs.
   */
  readonly readAhead?: ((live: LiveFolder) => Promise<readonly string[]>) | undefined
  /** With `readAhead`: patterns of files that the instant may lack. */
  readonly exclude?: readonly string[] | undefined
  /** The volumes that share the instant. */
  readonly group?: InstantGroup | undefined
  /** It runs once in each Pod that runs with the volume, and not at all if there is none. */
  readonly hook?: Hook | undefined
  /** Whether more instants will follow. What makes the next one quick then stays on the disk, until `forget`. */
  readonly isRepeated?: boolean | undefined
  /**
   * For who would rather have the files as they change than nothing. An event of the volume says when that happens, and
   * why.
   */
  readonly acceptsLive?: boolean | undefined
  readonly signal?: AbortSignal | undefined
}

/** A volume as of one instant. */
export interface Instant {
  /**
   * Only to be read. It is the same path each time. A file whose content differs from the instant before has another
   * inode, size, mtime or ctime, and the others keep theirs: so restic must not be told to ignore inodes or ctimes.
   */
  readonly folder: string
  /** By the wall clock. All that was written before is in the folder. */
  readonly atMs: number
  /** How long the volume's Pods stood still. */
  readonly frozenMs: number
  /**
   * After `readAhead`: a file with the `ChangeList`. The folder has only those paths, and is missing if there are none.
   * All others were read as they were at the instant.
   */
  readonly changesFile?: string
  /** There is no instant, and this is the volume as it changes: see `acceptsLive`. */
  readonly isLive?: true
}

/** Instants of the `local-path` volumes of this machine, which are named as their PersistentVolumes are. */
export interface VolumeInstants {
  /**
   * Takes an instant and lends it to `read`. Calls for one volume take turns. A volume that no Pod has used yet is an
   * empty folder. Rejects with noInstant, whose message says why, and with what `read` rejects with.
   */
  use<T>(volume: string, wish: InstantWish, read: (instant: Instant) => Promise<T>): Promise<T>
  /**
   * Makes a new folder beside the volumes that holds this one as of one instant, or else as `acceptsLive` has it.
   * Rejects with noInstant if the disk has no room, and with pathFailed.
   */
  copyTo(volume: string, target: string): Promise<void>
  /**
   * Resolves when no container runs with the volume: those of a Pod without a grace period outlive its object. Rejects
   * with noInstant if one stays.
   */
  whenUnused(volume: string, signal: AbortSignal, hostPath?: string): Promise<void>
  /** No more instants will follow: frees what was kept for them. It is quick if nothing was. */
  forget(volume: string): Promise<void>
}
