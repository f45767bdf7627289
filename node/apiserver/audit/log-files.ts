// The audit log of one peer on its disk: numbered files of lines, of which the oldest are deleted to stay within a
// size. A file keeps its name and only grows, so a reader can go on where it was. Requests never wait for the disk;
// what cannot be written is counted.
import { appendFile, mkdir, readdir, readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Logger } from '../../base/logger.ts'
import type { Metrics } from '../../base/metrics.ts'
import { ifMissing } from '../../platform/failures.ts'
import { segmentMostBytes, waitingMostBytes } from './limits.ts'
import { auditErrors, auditEvents } from './metrics.ts'

export interface LogFilesDeps {
  readonly logger: Logger
  readonly metrics: Metrics
}

/** One file. */
export interface Segment {
  readonly number: number
  readonly sizeBytes: number
  /** When it was last written, in milliseconds since 1970. */
  readonly writtenMs: number
}

const lineEnd = 0x0a

export class LogFiles {
  readonly #deps: LogFilesDeps
  readonly #directory: string
  /** How much all files may have together. */
  #mostBytes = 0
  #waiting: Buffer[] = []
  #waitingBytes = 0
  #writing: Promise<void> | undefined
  /** The file that grows; undefined until the disk has been looked at, and after a failure. */
  #newest: { readonly number: number; sizeBytes: number } | undefined
  #isFailing = false

  constructor(deps: LogFilesDeps, directory: string) {
    this.#deps = deps
    this.#directory = directory
  }

  /** Adds a line, and keeps all files within `mostBytes`. */
  append(line: Buffer, mostBytes: number): void {
    this.#deps.metrics.counter(auditEvents).add({})
    if (this.#waitingBytes + line.length > waitingMostBytes) return this.#lost(1, 'the disk is too slow')
    if (mostBytes !== this.#mostBytes) this.#newest = undefined
    this.#mostBytes = mostBytes
    this.#waiting.push(line)
    this.#waitingBytes += line.length
    this.#writing ??= this.#writeWaiting()
  }

  /** Resolves when what was added before is written, or lost. */
  async flush(): Promise<void> {
    // The first round may have begun before the last line was added. Later ones are not waited for: under load they
    // never end.
    await this.#writing
    await this.#writing
  }

  /** The files, oldest first. */
  async segments(): Promise<readonly Segment[]> {
    const found = await Promise.all(
      (await this.#numbers()).map(async (number) => {
        const facts = await stat(this.#path(number)).catch(ifMissing(undefined))
        return facts === undefined ? [] : [{ number, sizeBytes: facts.size, writtenMs: facts.mtimeMs }]
      }),
    )
    return found.flat()
  }

  /** The whole lines of a file from an offset on, and the offset behind them. A file that has made room has none. */
  async read(number: number, offset: number): Promise<{ readonly lines: readonly string[]; readonly offset: number }> {
    const bytes = await readFile(this.#path(number)).catch(ifMissing(Buffer.alloc(0)))
    const end = Math.max(offset, bytes.lastIndexOf(lineEnd) + 1)
    return {
      lines: bytes
        .toString('utf8', offset, end)
        .split('\n')
        .filter((line) => line !== ''),
      offset: end,
    }
  }

  #path(number: number): string {
    return join(this.#directory, `${String(number).padStart(10, '0')}.log`)
  }

  async #numbers(): Promise<readonly number[]> {
    const names = await readdir(this.#directory).catch(ifMissing([]))
    return names
      .filter((name) => /^\d{10}\.log$/.test(name))
      .map((name) => Number.parseInt(name, 10))
      .toSorted((a, b) => a - b)
  }

  /** Never rejects. */
  async #writeWaiting(): Promise<void> {
    const lines = this.#waiting
    this.#waiting = []
    this.#waitingBytes = 0
    try {
      while (lines.length > 0) lines.splice(0, await this.#writeSome(lines))
      this.#isFailing = false
    } catch (error) {
      this.#newest = undefined
      this.#lost(lines.length, error)
    }
    this.#writing = this.#waiting.length === 0 ? undefined : this.#writeWaiting()
  }

  /** Writes as many of the lines as fit into one file; answers how many. */
  async #writeSome(lines: readonly Buffer[]): Promise<number> {
    let file = this.#newest ?? (await this.#open())
    if (file.sizeBytes + (lines[0]?.length ?? 0) > segmentMostBytes) file = await this.#begin(file.number + 1, 0)
    let roomBytes = segmentMostBytes - file.sizeBytes
    const firstTooMany = lines.findIndex((line) => (roomBytes -= line.length) < 0)
    const count = firstTooMany < 0 ? lines.length : Math.max(1, firstTooMany)
    const bytes = Buffer.concat(lines.slice(0, count))
    await appendFile(this.#path(file.number), bytes, { mode: 0o600 })
    file.sizeBytes += bytes.length
    return count
  }

  /**
   * Goes on in the last file. If a crash or a full disk has torn its last line, that line is ended first, so that it
   * spoils no other.
   */
  async #open(): Promise<{ readonly number: number; sizeBytes: number }> {
    await mkdir(this.#directory, { recursive: true, mode: 0o700 })
    const number = (await this.#numbers()).at(-1) ?? 1
    const bytes = await readFile(this.#path(number)).catch(ifMissing(Buffer.alloc(0)))
    const isTorn = bytes.length > 0 && bytes.at(-1) !== lineEnd
    if (isTorn) await appendFile(this.#path(number), '\n')
    return this.#begin(number, bytes.length + Number(isTorn))
  }

  /** Makes room for a file to grow to its full size. */
  async #begin(number: number, sizeBytes: number): Promise<{ readonly number: number; sizeBytes: number }> {
    const kept = Math.max(1, Math.floor(this.#mostBytes / segmentMostBytes))
    for (const old of await this.#numbers()) if (old <= number - kept) await rm(this.#path(old), { force: true })
    return (this.#newest = { number, sizeBytes })
  }

  #lost(count: number, error: unknown): void {
    this.#deps.metrics.counter(auditErrors).add({ plugin: 'log' }, count)
    if (!this.#isFailing)
      this.#deps.logger.error('events are missing from the audit log', { directory: this.#directory, error })
    this.#isFailing = true
  }
}
