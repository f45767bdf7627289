// Stores the logs of removed containers, each in one gzip file: a line with the Pod's record, then the runtime's lines.
// A file's name holds all that retention needs, so there is no index that a crash could damage.
import { createHash } from 'node:crypto'
import { createWriteStream } from 'node:fs'
import { mkdir, readdir, rename, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { constants, createGzip } from 'node:zlib'
import type { Clock } from '../../base/clock.ts'
import { Slots } from '../../base/slots.ts'
import { ifMissing } from '../../platform/failures.ts'
import { logFileBytes, logFilesKept } from '../limits.ts'
import { oneByOne } from '../one-by-one.ts'
import { InstanceLog, type TimeSpan } from './instance.ts'
import type { PodRecord } from './record.ts'
import { planRemovals, type RetainedLog, type RetentionLimits } from './retention.ts'

/** One file of the archive. */
export interface ArchivedLog extends RetainedLog, TimeSpan {
  readonly file: string
  readonly container: string
  readonly instanceKey: string
}

/** What the archive is given. */
export interface LogArchiveDeps {
  readonly clock: Pick<Clock, 'wallMs'>
  /** The limits that hold now. */
  readonly limits: () => Promise<RetentionLimits>
}

/** Of a longer log only the end is archived, before compression. */
const maxLogBytes = (logFilesKept + 1) * logFileBytes
/** The same, as a share of the whole archive. */
const maxLogShare = 1 / 4

const temporaryFile = 'incoming'
const fileNamePattern = /^v1(_\d+){4}(_[\da-f]+){3}_[^_]+\.gz$/

/** A short form of any text that is safe in a file name. */
export const keyOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16)

/** The name of the container that writes to this path. */
export const containerAt = (logPath: string): string => basename(dirname(logPath))

function parseFileName(file: string): ArchivedLog {
  const [, ...parts] = basename(file, '.gz').split('_')
  const [archivedMs = 0, firstMs = 0, lastMs = 0, sizeBytes = 0] = parts.splice(0, 4).map(Number)
  const [namespaceKey = '', workloadKey = '', instanceKey = '', container = ''] = parts
  return { file, archivedMs, firstMs, lastMs, sizeBytes, namespaceKey, workloadKey, instanceKey, container }
}

/** The archived logs of one node. */
export class LogArchive {
  readonly directory: string
  readonly #deps: LogArchiveDeps
  /** One change at a time, so the limits are exceeded by at most one file. */
  readonly #changes = new Slots(1)
  /** Oldest first. */
  #logs: Set<ArchivedLog> | undefined

  constructor(deps: LogArchiveDeps, directory: string) {
    this.#deps = deps
    this.directory = directory
  }

  /** All logs, oldest first. */
  async list(): Promise<readonly ArchivedLog[]> {
    return [...(this.#logs ?? (await this.#changes.run(() => this.#load())))]
  }

  /** Copies the log of a container instance that has ended. It is safe to repeat. */
  add(record: PodRecord, logPath: string): Promise<void> {
    return this.#changes.run(async () => {
      const limits = await this.#deps.limits()
      if (limits.files === 0) return
      const log = await InstanceLog.open(logPath)
      const maxBytes = Math.min(maxLogBytes, Math.floor(limits.bytes * maxLogShare))
      await this.#write(record, logPath, log, maxBytes).finally(() => log.close())
      await this.#fit(limits)
    })
  }

  /** Removes what is beyond these limits or the usual ones. Returns whether there was anything. */
  prune(limits?: RetentionLimits): Promise<boolean> {
    const goesAhead = true
    return this.#changes.run(async () => {
      const logs = await this.#load()
      return logs.size > 0 && this.#fit(limits ?? (await this.#deps.limits()))
    }, goesAhead)
  }

  async #load(): Promise<Set<ArchivedLog>> {
    if (this.#logs !== undefined) return this.#logs
    await rm(join(this.directory, temporaryFile), { force: true })
    const files = await readdir(this.directory).catch(ifMissing([]))
    const logs = files.filter((file) => fileNamePattern.test(file)).map(parseFileName)
    this.#logs = new Set(logs.toSorted((a, b) => a.archivedMs - b.archivedMs))
    return this.#logs
  }

  async #write(record: PodRecord, logPath: string, log: InstanceLog, maxBytes: number): Promise<void> {
    const logs = await this.#load()
    const span = await log.span()
    if (span === undefined) return
    const instanceKey = keyOf(logPath)
    if (logs.values().some((other) => other.instanceKey === instanceKey && other.lastMs >= span.lastMs)) return

    async function* content(): AsyncGenerator<Uint8Array> {
      yield Buffer.from(`${JSON.stringify(record)}\n`)
      yield* log.bytes({ maxBytes })
    }
    await mkdir(this.directory, { recursive: true, mode: 0o700 })
    const temporary = join(this.directory, temporaryFile)
    try {
      const output = createWriteStream(temporary, { mode: 0o600 })
      await pipeline(content, createGzip({ level: constants.Z_BEST_SPEED }), output)
      const numbers = [Math.floor(this.#deps.clock.wallMs()), span.firstMs, span.lastMs, output.bytesWritten]
      const keys = [keyOf(record.namespaceUid), keyOf(record.workload), instanceKey]
      const file = `${['v1', ...numbers, ...keys, containerAt(logPath)].join('_')}.gz`
      await rename(temporary, join(this.directory, file))
      logs.add(parseFileName(file))
    } catch (error) {
      await rm(temporary, { force: true })
      throw error
    }
  }

  async #fit(limits: RetentionLimits): Promise<boolean> {
    const logs = await this.#load()
    const removals = planRemovals([...logs], limits, this.#deps.clock.wallMs())
    await oneByOne(removals, async (log) => {
      await rm(join(this.directory, log.file), { force: true })
      logs.delete(log)
    })
    return removals.length > 0
  }
}
