// The journal: what people have changed, and what followed from it, for as long as its bound in bytes allows. It lies
// in files of its own beside the state, which it outlives: `shoal diff` and `shoal undo` read it hours or days later.
// Entries are synced some at a time, before the state that they lead to, so that whatever is applied again after a
// crash is known here or comes again. The oldest file goes first.
import { appendFile, mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { messageOf } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import { ifMissing } from '../../platform/failures.ts'
import type { SnapshotMark } from '../../../protocol/message/entry.ts'
import type { AppliedEntry } from '../../../protocol/state/machine.ts'
import type { Row } from '../../../protocol/state/rows.ts'
import { writeFileAtomic } from '../../platform/files/atomic-write.ts'
import { syncFolder } from '../../platform/files/sync.ts'
import { journalFileBytes, journalFrameLeastBytes, journalPendingBytes } from '../limits.ts'
import type { ChangeRecorder } from '../types.ts'
import { journalEntry, type JournalEntry } from './entry.ts'
import { entriesOf, framesOf, packFrames } from './frames.ts'

export interface JournalOptions {
  readonly directory: string
  /** What its files may take; 0 for no journal at all. */
  readonly mostBytes: number
}

/** How far back the journal reaches. */
export interface JournalReach {
  /** By the leader's clock; undefined while it is empty. */
  readonly oldestMs: number | undefined
  readonly sizeBytes: number
  readonly mostBytes: number
}

interface JournalFile {
  readonly number: number
  sizeBytes: number
  /** About how many. */
  frames: number
}

const nameOf = (number: number): string => `${String(number).padStart(10, '0')}.journal`
const numberOf = (name: string): number => (/^\d{10}\.journal$/.test(name) ? Number.parseInt(name, 10) : 0)
const sizeOf = ({ events }: JournalEntry): number =>
  events.reduce(
    (sum, event) => sum + (event.previous?.value.length ?? 0) + (event.kind === 'put' ? event.value.value.length : 0),
    0,
  )

type Place = Pick<JournalEntry, 'timeMs' | 'index' | 'revision'>

/**
 * Only revisions always rise: the index may fall with a new incarnation, and the time may be set back. A note of what
 * was missed has none.
 */
function isAfter(a: Place, b: Place): boolean {
  if (a.revision > 0 && b.revision > 0) return a.revision > b.revision
  return a.index > b.index || a.timeMs > b.timeMs
}

export class Journal implements ChangeRecorder {
  readonly #logger: Logger
  readonly #options: JournalOptions
  readonly #fileBytes: number
  #pending: JournalEntry[] = []
  #pendingBytes = 0
  /** One write after the other. */
  #turn: Promise<void> = Promise.resolve()
  /** Oldest first; undefined until the directory was read. */
  #files: JournalFile[] | undefined
  /** The newest entry on disk: what is applied again after a restart is there already. */
  #last: Place = { timeMs: 0, index: 0, revision: 0 }
  #oldestMs: number | undefined
  #hasFailed = false

  constructor(logger: Logger, options: JournalOptions) {
    this.#logger = logger
    this.#options = options
    this.#fileBytes = Math.min(journalFileBytes, Math.ceil(options.mostBytes / 8))
  }

  add(applied: AppliedEntry): void {
    const entry = this.#options.mostBytes === 0 ? undefined : journalEntry(applied)
    if (entry !== undefined) this.#queue(entry)
  }

  missed(missedSinceMs: number, { index }: SnapshotMark, timeMs: number): void {
    if (this.#options.mostBytes > 0)
      this.#queue({ index, timeMs, revision: 0, by: undefined, events: [], missedSinceMs })
  }

  #queue(entry: JournalEntry): void {
    this.#pending.push(entry)
    this.#pendingBytes += sizeOf(entry)
  }

  flush(): Promise<void> {
    if (this.#files === undefined || this.#pending.length > 0) this.#turn = this.#turn.then(() => this.#write())
    return this.#turn
  }

  /** As it was found or written last. */
  reach(): JournalReach {
    const sizeBytes = (this.#files ?? []).reduce((sum, file) => sum + file.sizeBytes, 0)
    return { oldestMs: this.#oldestMs, sizeBytes, mostBytes: this.#options.mostBytes }
  }

  /** What happened from `sinceMs` on, and some of what was before, oldest first. */
  async *entries(sinceMs: number): AsyncGenerator<JournalEntry> {
    await this.flush()
    for (const file of [...(this.#files ?? [])]) yield* this.#read(file.number, sinceMs)
  }

  /** Changes rows of the past where they lie, and notes for what. Rejects if the disk fails; may be repeated. */
  rewrite(change: (row: Row) => Row, reason: string): Promise<void> {
    const done = this.flush().then(async () => {
      for (const file of [...(this.#files ?? [])]) if (file.sizeBytes > 0) await this.#pack(file, change)
      if (this.#options.mostBytes > 0) await writeFile(this.#note, reason, { mode: 0o600 })
    })
    this.#turn = done.catch(() => undefined)
    return done
  }

  /** The reason of the last rewriting; empty if there was none. */
  async rewrittenFor(): Promise<string> {
    return this.#options.mostBytes === 0 ? '' : readFile(this.#note, 'utf8').catch(ifMissing(''))
  }

  get #note(): string {
    return join(this.#options.directory, 'rewritten')
  }

  async *#read(number: number, sinceMs = 0): AsyncGenerator<JournalEntry> {
    // One that was the oldest may have gone meanwhile.
    const file = await readFile(this.#path(number)).catch(ifMissing(new Uint8Array()))
    for (const frame of framesOf(file).frames) if (frame.lastMs >= sinceMs) yield* await entriesOf(frame)
  }

  #path(number: number): string {
    return join(this.#options.directory, nameOf(number))
  }

  async #write(): Promise<void> {
    const entries = this.#pending
    const sizeBytes = this.#pendingBytes
    this.#pending = []
    this.#pendingBytes = 0
    try {
      const files = (this.#files ??= await this.#open())
      const fresh = entries.filter((entry) => isAfter(entry, this.#last))
      if (fresh.length > 0) await this.#append(files, fresh)
      this.#hasFailed = false
    } catch (error) {
      if (!this.#hasFailed)
        this.#logger.warn('the journal of changes was not written, trying again', {
          directory: this.#options.directory,
          error: messageOf(error),
        })
      this.#hasFailed = true
      this.#putBack(entries, sizeBytes)
    }
  }

  #putBack(entries: readonly JournalEntry[], sizeBytes: number): void {
    const [first] = entries
    const last = entries.at(-1)
    if (first === undefined || last === undefined) return
    const isLost = sizeBytes + this.#pendingBytes > journalPendingBytes
    const back: readonly JournalEntry[] = isLost
      ? [{ ...last, by: undefined, events: [], missedSinceMs: first.missedSinceMs ?? first.timeMs }]
      : entries
    this.#pending = [...back, ...this.#pending]
    this.#pendingBytes += isLost ? 0 : sizeBytes
  }

  /** Finds what is on disk, and goes on after it. */
  async #open(): Promise<JournalFile[]> {
    const { directory, mostBytes } = this.#options
    if (mostBytes === 0) {
      await rm(directory, { recursive: true, force: true })
      return []
    }
    await mkdir(directory, { recursive: true, mode: 0o700 })
    const numbers = (await readdir(directory))
      .map(numberOf)
      .filter((number) => number > 0)
      .sort((a, b) => a - b)
    const files = await Promise.all(
      numbers.map(async (number) => ({ number, sizeBytes: (await stat(this.#path(number))).size, frames: 0 })),
    )
    for (const { number } of files.toReversed()) {
      const { frames, isWhole } = framesOf(await readFile(this.#path(number)))
      // Nobody reads beyond a torn end, so nothing is written behind it.
      const newest = files.at(-1)
      if (number === newest?.number) newest.frames = frames.length
      if (!isWhole && number === newest?.number) files.push({ number: number + 1, sizeBytes: 0, frames: 0 })
      const frame = frames.at(-1)
      const last = frame === undefined ? undefined : (await entriesOf(frame)).at(-1)
      if (last === undefined) continue
      this.#last = last
      break
    }
    await this.#findOldest(files)
    return files
  }

  async #findOldest(files: readonly JournalFile[]): Promise<void> {
    this.#oldestMs = undefined
    for (const { number } of files) {
      for await (const { timeMs } of this.#read(number)) {
        this.#oldestMs = timeMs
        return
      }
    }
  }

  async #append(files: JournalFile[], entries: readonly JournalEntry[]): Promise<void> {
    let file = files.at(-1)
    if (file === undefined || file.sizeBytes >= this.#fileBytes) {
      // Under many writes the frames are large already.
      if (file !== undefined && file.frames > file.sizeBytes / journalFrameLeastBytes) await this.#pack(file)
      file = { number: (file?.number ?? 0) + 1, sizeBytes: 0, frames: 0 }
      files.push(file)
    }
    const bytes = await packFrames(entries)
    try {
      await appendFile(this.#path(file.number), bytes, { mode: 0o600, flush: true })
      if (file.sizeBytes === 0) await syncFolder(this.#options.directory)
    } catch (error) {
      // What is there of it ends the file.
      files.push({ number: file.number + 1, sizeBytes: 0, frames: 0 })
      throw error
    }
    file.sizeBytes += bytes.length
    file.frames++
    this.#last = entries.at(-1) ?? this.#last
    this.#oldestMs ??= entries[0]?.timeMs
    await this.#forget(files)
  }

  async #forget(files: JournalFile[]): Promise<void> {
    const before = files.length
    while (files.length > 1 && this.reach().sizeBytes > this.#options.mostBytes) {
      const oldest = files.shift()
      if (oldest !== undefined) await rm(this.#path(oldest.number), { force: true })
    }
    if (files.length < before) await this.#findOldest(files)
  }

  /** Writes a file anew in large frames, which take less than those of single writes. */
  async #pack(file: JournalFile, change: (row: Row) => Row = (row) => row): Promise<void> {
    const path = this.#path(file.number)
    const bytes = await packFrames(changed(this.#read(file.number), change))
    await writeFileAtomic(path, bytes, { mode: 0o600, flush: true, temporary: `${path}.part` })
    file.sizeBytes = bytes.length
    file.frames = 1
  }
}

async function* changed(entries: AsyncIterable<JournalEntry>, change: (row: Row) => Row): AsyncGenerator<JournalEntry> {
  for await (const entry of entries) {
    yield {
      ...entry,
      events: entry.events.map((event) => {
        if (event.kind === 'delete') return { ...event, previous: change(event.previous) }
        return {
          ...event,
          value: change(event.value),
          previous: event.previous === undefined ? undefined : change(event.previous),
        }
      }),
    }
  }
}
