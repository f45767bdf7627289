// Moves the logs of a node's containers to the archive when they are removed. If that fails, the log is lost and the
// failure is logged: no Pod is held up by it.
import { readdir, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { type Clock, withTimeout } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { Client } from '../../client/client.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isAttachedOneOff } from '../../objects/pods/projects.ts'
import { ifMissing } from '../../platform/failures.ts'
import { imageRemovalFromShare } from '../limits.ts'
import type { MachineUse } from '../machine.ts'
import { oneByOne } from '../one-by-one.ts'
import type { Runtime } from '../runtime/types.ts'
import type { KubeletOptions } from '../types.ts'
import { LogArchive } from './archive.ts'
import { instancesIn } from './instance.ts'
import { makeRecord, type PodRecord, readRecord, writeRecord } from './record.ts'
import type { RetentionLimits } from './retention.ts'
import { removeLog } from './rotation.ts'

/** What the keeper is given. */
export interface LogKeeperDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** May list namespaces and Pods. */
  readonly client: Client
  readonly runtime: Pick<Runtime, 'listSandboxes'>
  /** By the UIDs of their Pods. */
  readonly workers: ReadonlyMap<string, { readonly pod: Pod }>
  readonly readUse: (folder: string) => Promise<MachineUse>
  /** Whether the data directory's disk has reached an eviction threshold. */
  readonly isDiskShort: () => boolean
}

/** The options of the kubelet that concern it. */
export type LogKeeperOptions = Pick<
  KubeletOptions,
  'nodeName' | 'dataDirectory' | 'podLogDirectory' | 'logRetentionHours' | 'logRetentionMib'
>

/** With `restriction` if less is kept than users expect. */
type PresentLimits = RetentionLimits & { readonly restriction?: string }

/** Beyond this, the workload with the most files loses its oldest. */
const maxArchivedFiles = 5_000
/** What the archive shrinks to before images and deleted volumes are removed. A disk may stay that full for years. */
const nearlyFullMib = 32
/** A guest asks over the network for a record. After this time the work goes on without it. */
const recordWaitMs = 2_000

const nothing: RetentionLimits = { ageMs: 0, bytes: 0, files: 0 }
const reduced: RetentionLimits = { ageMs: Infinity, bytes: nearlyFullMib * 1024 ** 2, files: Infinity }

const podUidOf = (folder: string): string => folder.slice(folder.lastIndexOf('_') + 1)

/** Owns the logs of Pods from their first sandbox on. */
export class LogKeeper {
  readonly archive: LogArchive
  readonly #deps: LogKeeperDeps
  readonly #options: LogKeeperOptions
  /** By log folder. */
  readonly #records = new Map<string, Promise<PodRecord | undefined>>()

  constructor(deps: LogKeeperDeps, options: LogKeeperOptions) {
    this.#deps = deps
    this.#options = options
    const directory = join(options.dataDirectory, 'log-archive')
    this.archive = new LogArchive({ clock: deps.clock, limits: () => this.limits() }, directory)
  }

  /** The log folders of all Pods. Those of another kubelet may be among them. */
  async folders(): Promise<readonly string[]> {
    const { podLogDirectory } = this.#options
    const entries = await readdir(podLogDirectory).catch(ifMissing([]))
    return entries.map((entry) => join(podLogDirectory, entry))
  }

  /** The record of a log folder, written if missing. Undefined if its logs are not kept. Never rejects. */
  record(folder: string): Promise<PodRecord | undefined> {
    const record = this.#records.getOrInsertComputed(folder, () => this.#findRecord(folder))
    return withTimeout(this.#deps.clock, recordWaitMs, record, undefined)
  }

  /** Archives and removes the log of one container instance. */
  async removeInstance(logPath: string): Promise<void> {
    const record = await this.record(dirname(dirname(logPath)))
    if (record !== undefined) await this.#attempt(logPath, () => this.archive.add(record, logPath))
    await removeLog(logPath)
  }

  /** Does the same in the background. No later instance may write to this path. `removePod` takes what is left. */
  removeInstanceLater(logPath: string): void {
    void this.#attempt(logPath, () => this.removeInstance(logPath))
  }

  /** Archives and removes all logs of a Pod. */
  async removePod(uid: string): Promise<void> {
    const folder = (await this.folders()).find((each) => podUidOf(each) === uid)
    if (folder === undefined) return
    for (const logPath of await instancesIn(folder)) await this.removeInstance(logPath)
    // Its record may be written at this moment.
    await rm(folder, { recursive: true, force: true, maxRetries: 1 })
    this.#records.delete(folder)
  }

  /** Empties the archive. Returns whether that freed anything. Never rejects. */
  async makeRoom(): Promise<boolean> {
    return (await this.#attempt(this.archive.directory, () => this.archive.prune(nothing))) === true
  }

  /** Reduces the archive as on a nearly full disk. Returns whether that freed anything. Never rejects. */
  async shrink(): Promise<boolean> {
    return (await this.#attempt(this.archive.directory, () => this.archive.prune(reduced))) === true
  }

  /** Applies the limits, writes missing records, and archives what a crash has left. The Pods must be known. */
  async tidy(): Promise<void> {
    const { runtime, workers } = this.#deps
    await this.archive.prune()
    const folders = new Set(await this.folders())
    for (const folder of this.#records.keys()) if (!folders.has(folder)) this.#records.delete(folder)
    const records = await Promise.all([...folders].map((folder) => this.record(folder)))
    await oneByOne(records, async (record) => {
      if (record === undefined || workers.has(record.uid)) return
      if ((await runtime.listSandboxes(record.uid)).length === 0) await this.removePod(record.uid)
    })
  }

  /** The limits of the archive, by the options and the state of the disk. */
  async limits(): Promise<PresentLimits> {
    const { logRetentionHours, logRetentionMib, dataDirectory } = this.#options
    if (logRetentionHours === 0)
      return { ...nothing, restriction: 'it keeps no logs of removed containers, because log-retention-hours is 0' }
    if (this.#deps.isDiskShort())
      return { ...nothing, restriction: 'it keeps no logs of removed containers while its disk is full' }

    const usual = { ageMs: logRetentionHours * 3_600_000, bytes: logRetentionMib * 1024 ** 2, files: maxArchivedFiles }
    const { diskBytes, diskAvailableBytes } = await this.#deps.readUse(dataDirectory)
    const isNearlyFull = diskBytes - diskAvailableBytes >= diskBytes * imageRemovalFromShare
    if (!isNearlyFull || usual.bytes <= reduced.bytes) return usual
    const restriction = `it keeps only ${nearlyFullMib} MiB of logs of removed containers while its disk is nearly full`
    return { ...usual, bytes: reduced.bytes, restriction }
  }

  async #findRecord(folder: string): Promise<PodRecord | undefined> {
    const record = await this.#attempt(folder, async () => {
      const stored = await readRecord(folder)
      if (stored?.node === this.#options.nodeName) return stored
      const pod = this.#deps.workers.get(podUidOf(folder))?.pod
      if (pod === undefined || isAttachedOneOff(pod)) return undefined
      const made = await makeRecord(this.#deps.client, pod)
      // On a full disk the record still serves from memory.
      if (made !== undefined) await this.#attempt(folder, () => writeRecord(folder, made))
      return made
    })
    if (record === undefined) this.#records.delete(folder)
    return record
  }

  async #attempt<T>(path: string, act: () => Promise<T>): Promise<T | undefined> {
    try {
      return await act()
    } catch (error) {
      this.#deps.logger.warn('the log archive could not be updated', { path, error })
      return undefined
    }
  }
}
