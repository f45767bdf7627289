// Reads the log of one container instance where the runtime wrote it: the rotated files and the current one.
import type { Stats } from 'node:fs'
import { type FileHandle, open, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { ifMissing } from '../../platform/failures.ts'
import { logFilesKept } from '../limits.ts'
import { fileTimeSlackMs, newBytes } from './reader.ts'

/** All lines of a log lie between these times, by the machine's clock. */
export interface TimeSpan {
  readonly firstMs: number
  readonly lastMs: number
}

interface OpenFile {
  readonly handle: FileHandle
  readonly stats: Stats
}

const timestampBytes = 40

const lastMsOf = ({ stats }: OpenFile): number => Math.ceil(stats.mtimeMs) + fileTimeSlackMs

/** The log paths of all container instances in a Pod's log folder. */
export async function instancesIn(folder: string): Promise<readonly string[]> {
  const entries = await readdir(folder, { recursive: true }).catch(ifMissing([]))
  const paths = entries.flatMap((entry) => /^[^/]+\/\d+\.log/.exec(entry)?.[0] ?? [])
  return [...new Set(paths)].map((path) => join(folder, path))
}

/** A log as it was when it was opened. It must be closed. */
export class InstanceLog {
  /** Oldest first. */
  readonly #files: OpenFile[] = []

  /** A log that does not exist is empty. */
  static async open(path: string): Promise<InstanceLog> {
    const log = new InstanceLog()
    try {
      // Rotation moves files in this direction, so one may be met twice, but none is missed.
      for (let age = 0; age <= logFilesKept; age++) await log.#addOlder(age === 0 ? path : `${path}.${age}`)
      return log
    } catch (error) {
      await log.close()
      throw error
    }
  }

  async #addOlder(path: string): Promise<void> {
    const handle = await open(path, 'r').catch(ifMissing(undefined))
    if (handle === undefined) return
    const stats = await handle.stat()
    if (stats.size === 0 || this.#files.some((file) => file.stats.ino === stats.ino)) await handle.close()
    else this.#files.unshift({ handle, stats })
  }

  /** Undefined if the log is empty. */
  async span(): Promise<TimeSpan | undefined> {
    const [oldest] = this.#files
    if (oldest === undefined) return undefined
    const { buffer } = await oldest.handle.read(Buffer.alloc(timestampBytes), 0, timestampBytes, 0)
    const [time = ''] = buffer.toString().split(' ')
    return { firstMs: Math.max(0, Date.parse(time) || 0), lastMs: Math.max(...this.#files.map(lastMsOf)) }
  }

  /** The last `maxBytes`, which may begin within a line. Files that ended before `sinceMs` are skipped. */
  async *bytes({ maxBytes = Infinity, sinceMs = 0 }): AsyncGenerator<Uint8Array> {
    const files = this.#files.filter((file) => lastMsOf(file) >= sinceMs)
    let excessBytes = files.reduce((sum, { stats }) => sum + stats.size, 0) - maxBytes
    for (const { handle, stats } of files) {
      if (excessBytes < stats.size) yield* newBytes(handle, Math.max(0, excessBytes), stats.size)
      excessBytes -= stats.size
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#files.map(({ handle }) => handle.close()))
  }
}
