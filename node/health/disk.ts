// Checks that the data directory takes writes, mostly without writing. To remove a folder that does not exist, Linux
// first gets write access to the file system: that waits if it is frozen, and fails if it is read-only (do_rmdir in
// fs/namei.c). A device that hangs shows only in a synced write. Only one probe runs at a time, and never on the main
// thread, so a disk that hangs costs one thread of the pool. A disk without free bytes is left to peer/disk-watch.ts.
import { open, rmdir, statfs, unlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Symptom } from '../../protocol/health/types.ts'
import type { Logger } from '../base/logger.ts'
import { failureCode, ifMissing } from '../platform/failures.ts'
import { runCommand } from '../platform/processes.ts'
import {
  diskProbeAllowedMs,
  diskProbeEveryMs,
  diskWriteAllowedMs,
  diskWriteEveryMs,
  leastFreeInodes,
  secondProbeAfterMs,
} from './limits.ts'
import { overdue } from './monitor.ts'

/** The calls that may hang. */
export interface DiskProbes {
  /** Resolves to whether the disk has inodes left. Rejects with the error of the system call. */
  probe(writes: boolean): Promise<boolean>
  /** Asks for write access from another process. Resolves once that has returned, with whatever result. */
  probeApart(): Promise<unknown>
}

/** The probes of a real directory. */
export function diskProbes(directory: string): DiskProbes {
  const missing = join(directory, 'health-probe.none')
  const existing = join(directory, 'cluster.json')
  const file = join(directory, 'health-probe')
  return {
    probe: async (writes) => {
      await rmdir(missing).catch(ifMissing(undefined))
      // Since Linux 6.15, ext4 shows only in this way that an error has made it read-only.
      await open(existing, 'r+').then((handle) => handle.close(), ifMissing(undefined))
      const { files, ffree } = await statfs(directory)
      // Some file systems do not count inodes.
      if (files > 0 && ffree < leastFreeInodes) return false
      if (writes) await writeFile(file, '\n', { mode: 0o600, flush: true }).then(() => unlink(file))
      return true
    },
    probeApart: () => runCommand('rmdir', ['--', missing]),
  }
}

/** EUCLEAN and EBADMSG are what ext4 and XFS say of damaged metadata. */
const diskErrorCodes = new Set(['EROFS', 'EIO', 'EUCLEAN', 'EBADMSG', 'ESTALE', 'ENODEV', 'ENXIO'])

interface Running {
  readonly writes: boolean
  forMs: number
  apart: 'unasked' | 'pending' | 'returned'
}

/** See the head of this file. */
export class DiskCheck {
  readonly #probes: DiskProbes
  readonly #logger: Logger
  readonly #writeEveryMs: number
  #running: Running | undefined
  #sinceProbeMs = Infinity
  #sinceWriteMs = 0
  #isWriteWanted = false
  /** Undefined while the last probe has found no error. */
  #failingMs: number | undefined

  /** `hasLog`: a Raft log is synced to this disk anyway, and measured there. */
  constructor(probes: DiskProbes, logger: Logger, hasLog: boolean) {
    this.#probes = probes
    this.#logger = logger
    this.#writeEveryMs = hasLog ? Infinity : diskWriteEveryMs
  }

  /** Other work is slow, and the disk may be the reason: the next probe writes. */
  suspect(): void {
    this.#isWriteWanted = true
  }

  /** As a `HealthCheck`. */
  readonly check = (elapsedMs: number): readonly Symptom[] => {
    this.#sinceProbeMs += elapsedMs
    this.#sinceWriteMs += elapsedMs
    if (this.#failingMs !== undefined) this.#failingMs += elapsedMs
    const errors = overdue('diskErrors', this.#failingMs ?? 0, diskProbeAllowedMs)
    if (this.#running !== undefined) return [...errors, ...this.#wait(this.#running, elapsedMs)]
    if (this.#sinceProbeMs >= diskProbeEveryMs) void this.#probe()
    return errors
  }

  #wait(running: Running, elapsedMs: number): readonly Symptom[] {
    running.forMs += elapsedMs
    if (running.writes) return overdue('slowDisk', running.forMs, diskWriteAllowedMs)
    if (running.apart === 'unasked' && running.forMs >= secondProbeAfterMs) {
      running.apart = 'pending'
      void this.#probes.probeApart().then(() => (running.apart = 'returned'))
    }
    // The disk responds, so the probe waits for a thread: all hang in other calls, as on a mount whose server is gone.
    if (running.apart === 'returned') return overdue('stalled', running.forMs, diskWriteAllowedMs)
    return overdue('slowDisk', running.forMs, diskProbeAllowedMs)
  }

  async #probe(): Promise<void> {
    const writes = this.#isWriteWanted || this.#sinceWriteMs >= this.#writeEveryMs
    this.#running = { writes, forMs: 0, apart: 'unasked' }
    const isWell = await this.#probes.probe(writes).catch((error: unknown) => {
      this.#logger.debug('a probe of the data directory failed', { error })
      return !diskErrorCodes.has(failureCode(error) ?? '')
    })
    // Only a write can show that what a write has found is over.
    if (writes) this.#isWriteWanted = !isWell || this.#running.forMs > diskWriteAllowedMs
    if (writes) this.#sinceWriteMs = 0
    this.#failingMs = isWell ? undefined : (this.#failingMs ?? 0)
    this.#sinceProbeMs = 0
    this.#running = undefined
  }
}
