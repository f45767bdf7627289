// Room that is set aside beside the log for the day when the disk is full. Segments are taken by the log as they are,
// by a rename, so that whatever fills the disk cannot get at their room. Spares are given up: for the state, for a
// start, and where writes into a file need room.
import { existsSync, rmSync, statfsSync } from 'node:fs'
import { mkdir, open, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { runCommand } from '../platform/processes.ts'
import { reserveNotMade } from './errors.ts'
import { fullDisk, logSegmentBytes, spareInodes } from './limits.ts'
import { reserveSegmentNames } from './log/segment-file.ts'

/** What is free on a disk, as `df` says it. Infinite is what its file system does not count. */
export interface Room {
  readonly bytes: number
  readonly inodes: number
}

/** What a disk has run out of. */
export type Lack = 'bytes' | 'inodes'

const spareNames = ['reserve-spare-1', 'reserve-spare-2'] as const

/** In the order in which they are made: a small disk gets one of each kind. */
const pieceNames = [reserveSegmentNames[0], ...spareNames, reserveSegmentNames[1]] as const

/**
 * What the disk lacks, if anything. One that was full needs more room to count as well again than the spares give it.
 * Pure.
 */
export function lackOf(room: Room, wasFull: boolean): Lack | undefined {
  const least = wasFull ? fullDisk.until : fullDisk.below
  if (room.bytes < least.bytes) return 'bytes'
  return room.inodes < least.inodes ? 'inodes' : undefined
}

/** The reserve in the folder of a log. */
export class Reserve {
  readonly #directory: string

  constructor(directory: string) {
    this.#directory = directory
  }

  room(): Room {
    const { blocks, bavail, bsize, files, ffree } = statfsSync(this.#directory)
    return { bytes: blocks === 0 ? Infinity : bavail * bsize, inodes: files === 0 ? Infinity : ffree }
  }

  /** Gives up one spare; the last one only if nothing can be written without it. */
  release(need: 'short' | 'urgent'): void {
    const there = spareNames.filter((name) => this.#has(name))
    if (there.length > 1 || need === 'urgent') this.#remove(there.at(-1))
  }

  /** Before state and log are opened: gives up what they need for that. Answers what the disk lacked. */
  makeRoomToStart(): Lack | undefined {
    if (!existsSync(this.#directory)) return undefined
    const lack = lackOf(this.room(), false)
    const { bytes, inodes } = this.room()
    // Below half of what counts as full, so that a daemon that starts again does not use up one piece after the other.
    const isTooLittle = bytes < fullDisk.below.bytes / 2 || inodes < fullDisk.below.inodes / 2
    if (isTooLittle) this.#remove([...spareNames, ...reserveSegmentNames].find((name) => this.#has(name)))
    return lack
  }

  /**
   * Makes the pieces that are missing, as long as that leaves the disk far from full. Throws SHOAL_RESERVE_NOT_MADE,
   * and what the disk says.
   */
  async replenish(): Promise<void> {
    for (const name of pieceNames.filter((each) => !this.#has(each))) {
      const { bytes, inodes } = this.room()
      if (lackOf({ bytes: bytes - logSegmentBytes, inodes: inodes - spareInodes }, true) !== undefined) return
      const part = join(this.#directory, 'reserve.part')
      await rm(part, { recursive: true, force: true })
      try {
        await (spareNames.some((spare) => spare === name) ? makeSpare(part) : allocate(part))
        await rename(part, join(this.#directory, name))
      } finally {
        await rm(part, { recursive: true, force: true })
      }
    }
  }

  /** For a log that is not written any more. */
  discard(): void {
    for (const name of pieceNames) this.#remove(name)
  }

  #has(name: string): boolean {
    return existsSync(join(this.#directory, name))
  }

  #remove(name: string | undefined): void {
    if (name !== undefined) rmSync(join(this.#directory, name), { recursive: true, force: true })
  }
}

const touch = async (file: string): Promise<void> => (await open(file, 'w', 0o600)).close()

/** A folder with the room of a segment, and empty files for their inodes. */
async function makeSpare(folder: string): Promise<void> {
  await mkdir(folder, { mode: 0o700 })
  await allocate(join(folder, 'bytes'))
  for (let count = 2; count < spareInodes; count++) await touch(join(folder, `inode-${count}`))
}

/** Not by writing zeros: a file system that compresses would keep no room for them. */
async function allocate(file: string): Promise<void> {
  await touch(file)
  const { status, stderr } = await runCommand('fallocate', ['--posix', '--length', String(logSegmentBytes), '--', file])
  // Older versions of the program end with success on a full disk.
  if (status !== 0 || (await stat(file)).size !== logSegmentBytes)
    throw reserveNotMade.make({ file, found: stderr.trim() })
}
