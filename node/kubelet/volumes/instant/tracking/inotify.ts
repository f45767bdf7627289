// inotify(7). Node's own watcher does not report lost events or closed files, and cannot be read to its end on demand.
import { closeSync, constants, readFileSync, readSync } from 'node:fs'
import koffi from 'koffi'
import { expecting } from '../../../../platform/failures.ts'

/** Bits of an event's mask. */
export const eventBits = {
  /** IN_MODIFY, IN_ATTRIB */
  modified: 0x6,
  /** IN_CLOSE_WRITE */
  closed: 0x8,
  /** IN_MOVED_FROM, IN_MOVED_TO, IN_CREATE, IN_DELETE, IN_UNMOUNT */
  replaced: 0x23c0,
  /** IN_Q_OVERFLOW */
  overflow: 0x4000,
  /** IN_ISDIR */
  directory: 0x40000000,
} as const

/** IN_DONT_FOLLOW */
const noFollow = 0x02000000
const watchedBits = eventBits.modified | eventBits.closed | eventBits.replaced | noFollow
const headerBytes = 16
const maxEventBytes = headerBytes + 4096

const libc = koffi.load('libc.so.6')
const init = libc.func('int inotify_init1(int)')
const addWatch = libc.func('int inotify_add_watch(int, const void *, uint32_t)')

/** What has happened to an entry of a watched directory, or with an empty name to the directory itself. */
export interface WatchEvent {
  readonly watch: number
  readonly mask: number
  readonly name: string
}

/** How many watches all programs of one user may have. */
export const maxUserWatches = (): number => Number(readFileSync('/proc/sys/fs/inotify/max_user_watches', 'utf8'))

/** One instance. Paths and names are Latin-1. */
export class Inotify {
  readonly #descriptor: number = init(constants.O_NONBLOCK)
  readonly #buffer = Buffer.allocUnsafeSlow(256 * 1024)

  /** The number of the watch; undefined if the kernel refuses it, or has refused the instance. */
  watch(path: string): number | undefined {
    const watch: number = addWatch(this.#descriptor, Buffer.from(`${path}\0`, 'latin1'), watchedBits)
    return watch < 0 ? undefined : watch
  }

  /** All events up to now. */
  *events(): Generator<WatchEvent> {
    const buffer = this.#buffer
    let length: number
    do {
      length = this.#read()
      for (let at = 0; at < length;) {
        const end = at + headerBytes + buffer.readUInt32LE(at + 12)
        const name = buffer.toString('latin1', at + headerBytes, end).replaceAll('\0', '')
        yield { watch: buffer.readInt32LE(at), mask: buffer.readUInt32LE(at + 4), name }
        at = end
      }
    } while (length > buffer.length - maxEventBytes)
  }

  close(): void {
    if (this.#descriptor >= 0) closeSync(this.#descriptor)
  }

  #read(): number {
    if (this.#descriptor < 0) return 0
    try {
      return readSync(this.#descriptor, this.#buffer)
    } catch (error) {
      return expecting(['EAGAIN'], 0)(error)
    }
  }
}
