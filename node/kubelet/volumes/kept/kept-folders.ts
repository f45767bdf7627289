// The folders of deleted volumes on this peer, which are kept so that `shoal undo` brings their data back. It does what
// plan.ts decides.
import { statfs } from 'node:fs/promises'
import type { Clock } from '../../../base/clock.ts'
import type { Logger } from '../../../base/logger.ts'
import type { PersistentVolume } from '../../../objects/generated/core-v1.ts'
import { type DeletedVolume, notKeptAnnotation } from '../../../objects/volumes/deleted.ts'
import { expecting } from '../../../platform/failures.ts'
import { keptLeastMs } from './limits.ts'
import { beginRemoval, dropNote, finishRemoval, hasFolder, type Note, readNotes, writeNote } from './notes.ts'
import { type DiskRoom, isShort } from './plan.ts'
import { listReplaced, removeReplaced } from './replaced.ts'

export interface KeptFoldersDeps {
  readonly clock: Pick<Clock, 'wallMs'>
  readonly logger: Logger
  /** The volume of this name, if it lies on this peer. */
  readonly volume: (name: string) => PersistentVolume | undefined
  /** Whether a Pod has the folder of this volume now. */
  readonly isUsed: (volume: string) => boolean
  readonly sizeOf: (volume: string) => number | undefined
}

async function roomOf(folder: string): Promise<DiskRoom> {
  const { bsize, blocks, bavail, files, ffree } = await statfs(folder)
  return { bytes: blocks * bsize, availableBytes: bavail * bsize, inodes: files, freeInodes: ffree }
}

/** By kind and size, since each subvolume of btrfs has a device number of its own. */
async function isSameDisk(one: string, other: string): Promise<boolean> {
  const [left, right] = await Promise.all([statfs(one), statfs(other)])
  return left.type === right.type && left.blocks === right.blocks
}

export class KeptFolders {
  readonly #deps: KeptFoldersDeps
  readonly #directory: string
  readonly #notes = new Map<string, Note>()
  /** Volumes whose removal has begun and not ended, and whether its failure was told. */
  readonly #unfinished = new Map<string, boolean>()

  constructor(deps: KeptFoldersDeps, volumesDirectory: string) {
    this.#deps = deps
    this.#directory = volumesDirectory
  }

  /** Reads what earlier daemons have kept. */
  async load(): Promise<void> {
    const { kept, removing, unreadable } = await readNotes(this.#directory)
    for (const note of kept) this.#notes.set(note.volume, note)
    for (const volume of removing) this.#unfinished.set(volume, false)
    if (unreadable.length > 0)
      this.#deps.logger.warn('notes of deleted volumes are damaged: their folders stay until somebody removes them', {
        volumes: unreadable,
      })
  }

  /** Oldest first. */
  list(): readonly DeletedVolume[] {
    return [...this.#notes.values()].sort((a, b) => a.deletedMs - b.deletedMs)
  }

  /**
   * Keeps the folder of a volume that is being deleted. False if there is nothing that could come back, or no room even
   * for the note.
   */
  async keep({ metadata, spec }: PersistentVolume): Promise<boolean> {
    const { name: volume = '', uid = '', annotations } = metadata
    if (this.#notes.get(volume)?.uid === uid) return true
    const { namespace, name } = spec?.claimRef ?? {}
    const isWanted = name !== undefined && annotations?.[notKeptAnnotation] === undefined
    if (!isWanted || this.#unfinished.has(volume) || !(await hasFolder(this.#directory, volume))) return false
    const note = { volume, uid, claim: `${namespace}/${name}`, deletedMs: Math.floor(this.#deps.clock.wallMs()) }
    const isWritten = await writeNote(this.#directory, note).then(() => true, expecting(['ENOSPC', 'EDQUOT'], false))
    if (isWritten) this.#notes.set(volume, note)
    return isWritten
  }

  /** Forgets the folders whose volumes have come back, and goes on with removals that broke off. */
  async tidy(): Promise<void> {
    for (const note of this.#notes.values()) {
      if (!this.#isBack(note)) continue
      this.#notes.delete(note.volume)
      await dropNote(this.#directory, note.volume)
    }
    for (const volume of this.#unfinished.keys()) await this.#finish(volume)
  }

  /** Removes a kept folder for good. */
  async remove(volume: string, why: string): Promise<void> {
    const note = this.#notes.get(volume)
    if (note === undefined || this.#isBack(note) || this.#deps.isUsed(volume)) return
    const isOurs = await beginRemoval(this.#directory, volume)
    this.#notes.delete(volume)
    if (!isOurs) return
    this.#deps.logger.info('the folder of a deleted volume is removed', { volume, claim: note.claim, why })
    this.#unfinished.set(volume, false)
    await this.#finish(volume)
  }

  /**
   * Removes the oldest folders while the disk is short, and at least one if `shortFolder` lies on it. Answers whether
   * it removed any.
   */
  async makeRoom(shortFolder: string | undefined): Promise<boolean> {
    const before = this.#notes.size
    if (before === 0) return false
    const atFirst = await roomOf(this.#directory)
    const isKnownShort = shortFolder !== undefined && (await isSameDisk(shortFolder, this.#directory))
    let freedBytes = 0
    for (const { volume } of this.list()) {
      const now = await roomOf(this.#directory)
      // btrfs and XFS free the blocks some time after a file is gone.
      const availableBytes = Math.max(now.availableBytes, atFirst.availableBytes + freedBytes)
      const isOwed = isKnownShort && this.#notes.size === before
      if (!isOwed && !isShort({ ...now, availableBytes })) break
      const bytes = this.#deps.sizeOf(volume) ?? 0
      await this.remove(volume, 'the disk is nearly full')
      if (!this.#notes.has(volume)) freedBytes += bytes
    }
    return this.#notes.size < before
  }

  /**
   * The same for the oldest data that a restore has replaced. In its first hour that goes only for `shortFolder`, so
   * that a restore which fills the disk can still be reverted.
   */
  async makeRoomFromReplaced(shortFolder: string | undefined): Promise<boolean> {
    const [oldest] = await listReplaced(this.#directory)
    if (oldest === undefined) return false
    const isKnownShort = shortFolder !== undefined && (await isSameDisk(shortFolder, this.#directory))
    const isRecent = this.#deps.clock.wallMs() - oldest.replacedMs < keptLeastMs
    if (!isKnownShort && (isRecent || !isShort(await roomOf(this.#directory)))) return false
    this.#deps.logger.info('replaced data of a volume is removed: the disk is nearly full', { volume: oldest.volume })
    await removeReplaced(this.#directory, oldest)
    return true
  }

  /** Its uid says nothing: a restore brings a volume back under the one that it had. */
  #isBack({ volume }: Note): boolean {
    const now = this.#deps.volume(volume)
    return now !== undefined && now.metadata.deletionTimestamp === undefined
  }

  /** One folder that cannot be removed keeps no other from going. */
  async #finish(volume: string): Promise<void> {
    try {
      await finishRemoval(this.#directory, volume)
      this.#unfinished.delete(volume)
    } catch (error) {
      if (this.#unfinished.get(volume) !== true)
        this.#deps.logger.warn('the folder of a deleted volume cannot be removed, which is tried again', {
          volume,
          error,
        })
      this.#unfinished.set(volume, true)
    }
  }
}
