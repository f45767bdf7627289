// The access log of one node: JSON lines in rotated files. The edge process writes them, and the daemon reads them.
import { appendFile, mkdir, readFile, rename, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Logger } from '../../../base/logger.ts'
import { ifMissing } from '../../../platform/failures.ts'
import type { AccessEntry } from '../../model/traffic/types.ts'

/** When all files are full, the oldest is overwritten. */
const fileCount = 16
const maxFileBytes = 4 * 2 ** 20
/** Lines are written in batches of this duration. */
const batchMs = 50
/** If the disk falls this far behind, further lines are dropped: requests never wait for it. */
const maxPendingChars = 2 ** 20
/** Lines may be out of order by this much, since two processes write during a takeover. */
const disorderMs = 5_000
const warnEveryMs = 60_000

const directoryIn = (dataDirectory: string): string => join(dataDirectory, 'access-log')

/** The file of age 0 is the one being written. */
const fileIn = (dataDirectory: string, age: number): string => join(directoryIn(dataDirectory), `${age}.jsonl`)

/** Appends entries. It keeps no file open, so a draining process and its successor can both write. */
export class AccessLogWriter {
  readonly #dataDirectory: string
  readonly #logger: Logger
  readonly #maxFileBytes: number
  #pending = ''
  #written = Promise.resolve()
  #warnedAtMs = Number.NEGATIVE_INFINITY

  constructor(dataDirectory: string, logger: Logger, fileBytes = maxFileBytes) {
    this.#dataDirectory = dataDirectory
    this.#logger = logger
    this.#maxFileBytes = fileBytes
  }

  /** Queues an entry for the next batch. */
  write(entry: AccessEntry): void {
    if (this.#pending.length > maxPendingChars) return this.#warn('the disk is too slow')
    if (this.#pending === '') {
      this.#written = this.#written.then(() => this.#writeBatch()).catch((error: unknown) => this.#warn(error))
    }
    this.#pending += `${JSON.stringify(entry)}\n`
  }

  /** Resolves when the entries so far are written. */
  flush(): Promise<void> {
    return this.#written
  }

  async #writeBatch(): Promise<void> {
    await sleep(batchMs)
    const batch = Buffer.from(this.#pending)
    this.#pending = ''
    const file = fileIn(this.#dataDirectory, 0)
    const found = await stat(file).catch(ifMissing(undefined))
    if (found === undefined) await mkdir(directoryIn(this.#dataDirectory), { recursive: true, mode: 0o700 })
    else if (found.size + batch.length > this.#maxFileBytes) await this.#rotate()
    await appendFile(file, batch, { mode: 0o600 })
  }

  async #rotate(): Promise<void> {
    for (let age = fileCount - 1; age > 0; age--) {
      await rename(fileIn(this.#dataDirectory, age - 1), fileIn(this.#dataDirectory, age)).catch(ifMissing(undefined))
    }
  }

  #warn(error: unknown): void {
    if (performance.now() - this.#warnedAtMs < warnEveryMs) return
    this.#warnedAtMs = performance.now()
    this.#logger.warn('lines of the access log were dropped', { error })
  }
}

/** Which entries to read. An empty namespace or host matches all. */
export interface AccessLogFilter {
  readonly namespace: string
  readonly host: string
  readonly sinceMs: number
  readonly untilMs: number
  /** Requests that began earlier belong to a former namespace of the same name. */
  readonly createdMs: number
  readonly tail: number
}

function parseLine(line: string): AccessEntry | undefined {
  try {
    // A crash or a full disk can cut a line short, and the next entry then follows on the same line.
    return JSON.parse(line.slice(line.lastIndexOf('{"v":1,')))
  } catch {
    // It is incomplete, or of a later format.
    return undefined
  }
}

function matches(entry: AccessEntry, { namespace, host, sinceMs, untilMs, createdMs }: AccessLogFilter): boolean {
  const endMs = Date.parse(entry.time)
  const isInTime = endMs >= sinceMs && endMs <= untilMs && endMs - entry.durationMs >= createdMs
  return isInTime && (namespace === '' || entry.namespace === namespace) && (host === '' || entry.host === host)
}

/** The lines of a file, or none if all are from outside the filter's time. */
async function linesOf(file: string, { sinceMs, untilMs }: AccessLogFilter): Promise<string[]> {
  const found = await stat(file).catch(ifMissing(undefined))
  if (found === undefined || found.mtimeMs < sinceMs - disorderMs) return []
  const bytes = await readFile(file).catch(ifMissing(Buffer.alloc(0)))
  const first = parseLine(bytes.toString('utf8', 0, bytes.indexOf('\n')))
  return Date.parse(first?.time ?? '') > untilMs + disorderMs ? [] : bytes.toString().split('\n')
}

/** The last entries that match, the oldest first. Rejects once the signal is aborted. */
export async function readAccessLog(
  dataDirectory: string,
  filter: AccessLogFilter,
  signal: AbortSignal,
): Promise<readonly AccessEntry[]> {
  const found: AccessEntry[] = []
  const firstLines = new Set<string | undefined>()
  for (let age = 0; age < fileCount && found.length < filter.tail; age++) {
    signal.throwIfAborted()
    const lines = await linesOf(fileIn(dataDirectory, age), filter)
    // After a rotation, the file that was just read has the next age.
    if (firstLines.has(lines[0])) continue
    firstLines.add(lines[0])
    for (const line of lines.reverse()) {
      const entry = line.includes(filter.namespace) && line.includes(filter.host) ? parseLine(line) : undefined
      if (entry !== undefined && matches(entry, filter)) found.push(entry)
      if (found.length === filter.tail) break
    }
  }
  return found.reverse()
}
