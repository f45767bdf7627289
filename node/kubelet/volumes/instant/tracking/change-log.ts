// Finds what changes in a volume while it is read. A scan of all ctimes after the read shows which files may have been
// read torn. inotify and the Pods' open files add what has moved, and what changes after the scan, so that no scan is
// needed while the Pods are frozen. It blocks, so it runs in a program of its own (tracker.ts).
import { execFileSync } from 'node:child_process'
import { opendirSync, statfsSync } from 'node:fs'
import { dirname } from 'node:path'
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises'
import { mountPoints } from '../../../../platform/files/mount-points.ts'
import { mustSucceed, outputOf } from '../../../../platform/piped-programs.ts'
import { busyFileMs, eventsPollMs, freezeLeastMs, maxChangedPaths, settleMs, watchesShare } from '../limits.ts'
import { bytesOf, entryAt, list, subdirectoriesOf, tmpfsType, unlessMoved } from '../staging/listing.ts'
import { type Entry, isFolder, isLinked, isQuiet } from '../staging/plan.ts'
import { addChange, type Changes, excludingPaths, isReplaced, pathsOf } from './changes.ts'
import { eventBits, Inotify, maxUserWatches, type WatchEvent } from './inotify.ts'
import { openFileCandidates } from './open-files.ts'

/** The paths in a volume that pass these tests of find(1). */
async function* find(volume: string, ...tests: readonly string[]): AsyncGenerator<string> {
  // Status 1: a file has gone, or cannot be read. The reader reports the latter.
  const output: AsyncIterable<Buffer> = outputOf('find', [volume, ...tests, '-print0'], (status, said) =>
    status === 1 ? undefined : mustSucceed(status, said),
  )
  let rest = ''
  for await (const chunk of output) {
    const paths = (rest + chunk.toString('latin1')).split('\0')
    rest = paths.pop() ?? ''
    yield* paths
  }
}

/** The changes of one volume, which lies in the working directory. */
export class ChangeLog {
  readonly #volume: string
  readonly #isExcluded: (path: string) => boolean
  readonly #maxWatches: number
  readonly #inotify = new Inotify()
  readonly #polling = setInterval(() => this.#readEvents(), eventsPollMs).unref()
  readonly #changes: Changes = new Map()
  readonly #pathsByWatch = new Map<number, string>()
  /** The watched directories, each with its ctime at the start. It is undefined once an event explains another. */
  readonly #watched = new Map<string, number | undefined>()
  /** Changed files with several names, all of which a scan has found. */
  readonly #scannedInodes = new Set<number>()
  readonly #start = { wallMs: Date.now(), monotonicMs: performance.now() }
  /** Some directory has no watch, or events were lost. Then each listing needs a scan. */
  #hasGaps = false
  #count = 0

  constructor(volume: string, exclude: readonly string[], maxWatches = maxUserWatches() * watchesShare) {
    this.#volume = volume
    this.#isExcluded = excludingPaths(exclude)
    this.#maxWatches = maxWatches
  }

  /** To be called before the read. Answers the paths that count as changed already, and so need not be read. */
  async start(pids: readonly number[]): Promise<readonly string[]> {
    // Once its dirty pages are written, a write through mmap sets a file's ctime again.
    execFileSync('sync', ['--file-system', this.#volume, ...(await this.#mountsBelow())])
    if (statfsSync(this.#volume).type === tmpfsType) this.#add(this.#volume)
    await this.#watchAll()
    this.#addOpenFiles(pids, busyFileMs)
    // The next change of a directory must give it another ctime.
    await pause(freezeLeastMs)
    return [...pathsOf(this.#changes)].filter((path) => !path.endsWith('/'))
  }

  /** To be called after the read, with the paths that it has failed on. */
  async scan(unread: readonly string[] = []): Promise<void> {
    for (const path of unread) this.#add(path)
    const sinceSeconds = Math.floor((this.#startMs() - settleMs) / 1000)
    for await (const path of find(this.#volume, '-newerct', `@${sinceSeconds}`)) {
      const entry = entryAt(path)
      if (entry === undefined) this.#add(path)
      else if (this.#isRecent(entry) && !(isFolder(entry) && this.#isExplained(path, entry))) this.#add(path)
    }
  }

  /** All changes up to now, as for `addChange`. `pids` are the processes of the volume's Pods. */
  async list(pids: readonly number[]): Promise<readonly string[]> {
    // In this order, a file that is closed meanwhile is not missed.
    this.#addOpenFiles(pids)
    this.#readEvents()
    const unknown = this.#filesWithUnknownNames()
    const written = unknown.filter((entry) => this.#isRecent(entry))
    const needsScan = this.#hasGaps || written.length > 0
    if (needsScan) await this.scan()
    for (const { ino } of written) this.#scannedInodes.add(ino)
    await this.#addNamesOfUnchanged(needsScan ? this.#filesWithUnknownNames() : unknown)
    return [...pathsOf(this.#changes)]
  }

  [Symbol.dispose](): void {
    clearInterval(this.#polling)
    this.#inotify.close()
  }

  async #mountsBelow(): Promise<readonly string[]> {
    const prefix = `${process.cwd()}/${this.#volume}/`
    return (await mountPoints()).filter((path) => path.startsWith(prefix))
  }

  /** Breadth first: a directory without a watch is staged whole if it changes, so those should be the small ones. */
  async #watchAll(): Promise<void> {
    const queue = [this.#volume]
    for (const path of queue) {
      const watch = this.#inotify.watch(path)
      const entry = entryAt(path)
      if (entry === undefined) continue
      if (watch === undefined || this.#pathsByWatch.has(watch)) {
        this.#hasGaps = true
        continue
      }
      this.#pathsByWatch.set(watch, path)
      this.#watched.set(path, entry.ctimeMs)
      for (const below of subdirectoriesOf(path)) {
        if (this.#isExcluded(below)) continue
        if (queue.length < this.#maxWatches) queue.push(below)
        else this.#hasGaps = true
      }
      // Lets events be read.
      await nextTurn()
    }
  }

  #readEvents(): void {
    for (const event of this.#inotify.events()) this.#take(event)
  }

  #take({ watch, mask, name }: WatchEvent): void {
    const has = (bits: number): boolean => (mask & bits) !== 0
    if (has(eventBits.overflow)) {
      this.#hasGaps = true
      this.#watched.clear()
    }
    const watched = this.#pathsByWatch.get(watch)
    if (watched === undefined) return
    const path = name === '' ? watched : `${watched}/${name}`
    if (has(eventBits.replaced)) {
      this.#add(path)
      this.#addDirectory(watched)
    } else if (has(eventBits.closed)) this.#addIfRecent(path)
    else if (has(eventBits.directory)) this.#addDirectory(path)
    else if (has(eventBits.modified)) this.#add(path)
  }

  /** Whether events tell all that has happened to a directory. They miss what other machines do on a network share. */
  #isExplained(path: string, { ctimeMs }: Entry): boolean {
    // Reading it waits for a change that is under way, and so for its event.
    unlessMoved(() => {
      using directory = opendirSync(bytesOf(path))
      directory.readSync()
    })
    this.#readEvents()
    return this.#watched.has(path) && (this.#watched.get(path) ?? ctimeMs) === ctimeMs
  }

  #addOpenFiles(pids: readonly number[], earlierMs = 0): void {
    // The volume may be a single file.
    this.#addIfRecent(this.#volume)
    for (const path of openFileCandidates(pids, (entry) => this.#isRecent(entry, earlierMs)))
      this.#addIfRecent(`${this.#volume}/${path}`, earlierMs)
  }

  /** A renamed directory is staged with its unchanged files. They would come apart from names that are not staged. */
  async #addNamesOfUnchanged(unknown: readonly Entry[]): Promise<void> {
    const inodes = new Set(unknown.filter((entry) => !this.#isRecent(entry)).map(({ ino }) => ino))
    if (inodes.size === 0) return
    for await (const path of find(this.#volume, '!', '-type', 'd', '-links', '+1')) {
      const entry = entryAt(path)
      if (entry !== undefined && inodes.has(entry.ino)) this.#add(path)
    }
    for (const inode of inodes) this.#scannedInodes.add(inode)
  }

  /** A write changes a file under all its names, but only one gets an event. */
  #filesWithUnknownNames(): readonly Entry[] {
    const linked: Entry[] = []
    for (const path of pathsOf(this.#changes)) {
      if (path.endsWith('/')) continue
      for (const entry of list('.', path, this.#isExcluded).values()) {
        if (isLinked(entry) && !this.#scannedInodes.has(entry.ino)) linked.push(entry)
      }
    }
    const namesByInode = Map.groupBy(linked, ({ ino }) => ino)
    return [...namesByInode.values()].flatMap((names) => names.find(({ nlink }) => nlink > names.length) ?? [])
  }

  #addIfRecent(path: string, earlierMs = 0): void {
    const entry = isReplaced(this.#changes, path) ? undefined : entryAt(path)
    if (entry !== undefined && !isFolder(entry) && this.#isRecent(entry, earlierMs)) this.#add(path)
  }

  #addDirectory(path: string): void {
    if (this.#watched.has(path)) this.#watched.set(path, undefined)
    this.#add(`${path}/`)
  }

  #add(path: string): void {
    if (this.#isExcluded(path) || !addChange(this.#changes, path)) return
    if (++this.#count > maxChangedPaths && path !== this.#volume) addChange(this.#changes, dirname(path))
  }

  #isRecent(entry: Entry, earlierMs = 0): boolean {
    const toMs = Math.max(Date.now(), this.#start.wallMs + this.#elapsedMs())
    return !isQuiet(entry, { fromMs: this.#startMs() - earlierMs, toMs })
  }

  /** The clock may have been set back since. */
  #startMs(): number {
    return Math.min(this.#start.wallMs, Date.now() - this.#elapsedMs())
  }

  #elapsedMs(): number {
    return performance.now() - this.#start.monotonicMs
  }
}
