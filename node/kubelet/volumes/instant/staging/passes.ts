// The passes that make a staging folder equal to its volume, or to the part that has changed since it was read.
// plan.ts says which files; file-content.ts brings their content, and rsync all else: owners, modes, times, attributes,
// links and special files. It blocks, so it runs in a program of its own (stager.ts), whose working folder is that of
// all volumes.
import { spawnSync } from 'node:child_process'
import { lstatSync, mkdirSync, readFileSync, rmSync, statfsSync, utimesSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { noInstant, type Obstacle } from '../errors.ts'
import { cloneLeastBytes, compareBytesPerMs, maxLastPasses, saidMostChars, spareDiskShare } from '../limits.ts'
import { clone, patch, withListedFile } from './file-content.ts'
import { bytesOf, entryAt, list, listChanges, tmpfsType } from './listing.ts'
import { readNotes, voidNotes, writeNotes } from './notes.ts'
import { instantChanges, instantFolders, instantNotes, instantStamps } from './places.ts'
import {
  allowance,
  type Entry,
  fingerprint,
  fragmented,
  isFile,
  isFolder,
  isLinked,
  isQuiet,
  looksAlike,
  type PassPlan,
  planPass,
  unsettled,
} from './plan.ts'

/** What came of a pass while Pods write. */
export interface PassReport {
  /** Whether the staging folder was equal to the volume when the pass began. */
  readonly wasEqual: boolean
  /** No further pass makes this shorter. */
  readonly listMs: number
  /** Without the wait for the disk, which the last pass does not have. */
  readonly copyMs: number
}

/** What is staged. */
export interface PassScope {
  /** The directory in which the volume lies. */
  readonly parent: string
  /** Only what the volume's file in `instantChanges` lists at the time of each pass. */
  readonly isChangesOnly: boolean
}

type Changes = PassPlan['changed']

const [blockBytes, mebibyte] = [512, 1024 * 1024]
/** By `--size-only` it leaves alone the content that is there already. */
const rsyncOptions = [
  '-aHAX',
  '--sparse',
  '--numeric-ids',
  '--size-only',
  '--modify-window=-1',
  '--ignore-missing-args',
  '--from0',
  '--files-from=-',
]
/** Of rsync: some files were gone. */
const vanishedStatus = 24

const copyOf = (path: string): string => `${instantFolders}/${path}`

const isPlainFile = (entry: Entry): boolean => isFile(entry) && !isLinked(entry)

function allowedBytes(): number {
  const { bsize, bavail, blocks } = statfsSync('.')
  return allowance(bavail, blocks) * bsize
}

function remove(path: string): void {
  if (entryAt(path) !== undefined) rmSync(bytesOf(path), { recursive: true })
}

/** Has rsync do what is left of these changes. Answers why it failed, if it did. */
function copyRest(parent: string, changes: Changes): string | undefined {
  if (changes.length === 0) return undefined
  const input = bytesOf(changes.map(([path]) => `${path}\0`).join(''))
  const { status, stderr, error } = spawnSync('rsync', [...rsyncOptions, parent, instantFolders], {
    input,
    maxBuffer: Infinity,
  })
  return status === 0 || status === vanishedStatus
    ? undefined
    : (error?.message ?? stderr.toString().trim().slice(0, saidMostChars))
}

export class Passes {
  readonly #volume: string
  readonly #scope: PassScope
  readonly #notes: string
  readonly #stamp: string
  readonly #staged: Map<string, string>
  /** Files that were compared a moment ago, and so are in memory with their copies. */
  readonly #compared = new Set<string>()
  readonly #canClone: boolean
  readonly #canSettle: boolean
  #isNoted: boolean

  constructor(volume: string, scope: PassScope) {
    this.#volume = volume
    this.#scope = scope
    this.#canSettle = statfsSync(this.#original(volume)).type !== tmpfsType
    this.#notes = `${instantNotes}/${volume}`
    this.#stamp = `${instantStamps}/${volume}`
    const noted = entryAt(copyOf(volume)) === undefined ? undefined : readNotes(this.#notes)
    this.#isNoted = noted !== undefined
    this.#staged = new Map(noted ?? [...list(instantFolders, volume).keys()].map((path) => [path, unsettled]))
    this.#canClone = this.#tryClone()
  }

  /**
   * A pass while Pods write. What is not quiet gets only its content, so that little of that is left for later. Throws
   * noInstant.
   */
  live(): PassReport {
    const startMs = performance.now()
    const fromMs = this.#now()
    const plan = this.#plan()
    const listed = { fromMs, toMs: this.#now() }
    const listMs = performance.now() - startMs
    if (plan.gone.length === 0 && plan.changed.length === 0) return { wasEqual: true, listMs, copyMs: 0 }
    const quiet = new Set(plan.changed.filter(([, entry]) => isQuiet(entry, listed)).map(([path]) => path))
    const flushMs = quiet.size === 0 ? 0 : this.#flush()
    // What is compared ceases to share blocks, in the end all of them.
    const isToCompare = (path: string, { size }: Entry): boolean =>
      !quiet.has(path) && this.#staged.get(path) === fragmented && size <= allowedBytes()
    const settling = this.#copyContent(plan, isToCompare).filter(([path]) => quiet.has(path))
    // rsync fails in many ways for files that move. A failure that stays is told by the last pass.
    if (copyRest(this.#scope.parent, settling) === undefined && this.#canSettle) this.#settle(settling)
    return { wasEqual: false, listMs, copyMs: performance.now() - startMs - listMs - flushMs }
  }

  /** The pass while nobody writes: after it the two are equal. Throws noInstant. */
  last(): void {
    for (let count = 1; ; count++) {
      const disturbed = this.#copyAll()
      if (disturbed === undefined) return
      if (count < maxLastPasses) continue
      const path = bytesOf(disturbed.slice(this.#volume.length + 1)).toString()
      throw this.#refusal('other', `a process outside its Pods keeps changing ${JSON.stringify(path || '.')}`)
    }
  }

  /** Leaves what is known for the next instant. */
  note(): void {
    if (!this.#isNoted) writeNotes(this.#notes, this.#staged)
    this.#isNoted = true
  }

  /** Answers a path that has changed meanwhile, if any has. */
  #copyAll(): string | undefined {
    const plan = this.#plan()
    const isToCompare = (path: string, { size }: Entry): boolean => size < cloneLeastBytes || this.#compared.has(path)
    const copied = new Set(this.#copyContent(plan, isToCompare))
    const failure = copyRest(this.#scope.parent, [...copied])
    const [disturbed] = plan.changed.find((change) => !copied.has(change) || !this.#isAsListed(...change)) ?? []
    if (disturbed === undefined && failure !== undefined) throw this.#refusal('other', `rsync failed: ${failure}`)
    return disturbed
  }

  #isAsListed(path: string, listed: Entry): boolean {
    const entry = entryAt(this.#original(path))
    return entry !== undefined && fingerprint(entry) === fingerprint(listed)
  }

  #original(path: string): string {
    return `${this.#scope.parent}/${path}`
  }

  #plan(): PassPlan {
    const { parent, isChangesOnly } = this.#scope
    const listing = isChangesOnly
      ? listChanges(parent, JSON.parse(readFileSync(`${instantChanges}/${this.#volume}`, 'utf8')))
      : list(parent, this.#volume)
    if (entryAt(this.#original(this.#volume)) === undefined) throw this.#refusal('other', 'its folder is gone')
    // Removing a file that needs no staging any more changes the time of its directory.
    for (const path of this.#staged.keys())
      if (!listing.has(path) && this.#staged.has(dirname(path))) this.#staged.set(dirname(path), unsettled)
    return planPass(listing, this.#staged)
  }

  #tryClone(): boolean {
    const trial = `${instantStamps}/.${this.#volume}`
    writeFileSync(this.#stamp, '\n')
    remove(trial)
    const isCloned = clone(this.#stamp, trial)
    remove(trial)
    return isCloned
  }

  /** The time that a file gets which is changed now. */
  #now(): number {
    utimesSync(this.#stamp, 0, 0)
    return lstatSync(this.#stamp).ctimeMs
  }

  /** Has dirty pages written, after which a write through mmap sets a file's times again. Answers how long it took. */
  #flush(): number {
    const startMs = performance.now()
    const { status, stderr } = spawnSync('sync', ['--file-system', this.#original(this.#volume)], { encoding: 'utf8' })
    if (status !== 0) throw this.#refusal('other', `its disk cannot be written: ${stderr}`)
    return performance.now() - startMs
  }

  /**
   * Removes what is gone, makes folders, and fills files: by a reflink if it can, unless `isToCompare` says otherwise.
   * Answers the changes but those whose files were moved meanwhile.
   */
  #copyContent({ gone, changed }: PassPlan, isToCompare: (path: string, entry: Entry) => boolean): Changes {
    voidNotes(this.#notes)
    this.#isNoted = false
    for (const path of gone) {
      remove(copyOf(path))
      this.#staged.delete(path)
    }
    const isToClone = (path: string, entry: Entry): boolean =>
      this.#canClone && isPlainFile(entry) && !isToCompare(path, entry)
    this.#checkRoom(changed.filter(([path, entry]) => !isToClone(path, entry)))
    return changed.filter(([path, entry]) => this.#copyOne(path, entry, isToClone(path, entry)))
  }

  #copyOne(path: string, entry: Entry, isToClone: boolean): boolean {
    const copy = copyOf(path)
    const before = entryAt(copy)
    const isKept =
      before !== undefined &&
      (isFolder(entry) ? isFolder(before) : isPlainFile(entry) && isPlainFile(before) && !isToClone)
    if (!isKept || this.#staged.get(path) !== fragmented) this.#staged.set(path, unsettled)
    if (!isKept) remove(copy)
    if (!isKept && isFolder(entry)) mkdirSync(bytesOf(copy), 0o700)
    return (
      !isPlainFile(entry) ||
      withListedFile(this.#original(path), entry, (original) => {
        if (isToClone && this.#clone(original, path, entry)) return
        if (isToClone) this.#checkRoom([[path, entry]])
        patch(original, copy, entry.size)
        if (this.#canClone) this.#compared.add(path)
      })
    )
  }

  #clone(original: string, path: string, { size }: Entry): boolean {
    const startMs = performance.now()
    if (!clone(original, copyOf(path))) return false
    this.#compared.delete(path)
    if (performance.now() - startMs > size / compareBytesPerMs) this.#staged.set(path, fragmented)
    return true
  }

  #checkRoom(changes: Changes): void {
    let [bytes, inodes] = [0, 0]
    for (const [path, entry] of changes) {
      const before = entryAt(copyOf(path))
      const share = isLinked(entry) ? 1 / entry.nlink : 1
      bytes += Math.max(0, entry.blocks - (before?.blocks ?? 0)) * blockBytes * share
      if (before === undefined) inodes += share
    }
    const { bsize, bavail, blocks, ffree, files } = statfsSync('.')
    const remedy = `${spareDiskShare * 100} % of it is reserved: free some space, or keep volumes on btrfs or XFS, which need no second copy`
    if (bytes > allowedBytes()) {
      const [needed, free] = [Math.ceil(bytes / mebibyte), Math.floor((bavail * bsize) / mebibyte)]
      const reason = `its staging folder needs ${needed} MiB more, the disk has ${free} MiB, and ${remedy}`
      throw noInstant.make({
        volume: this.#volume,
        obstacle: 'room',
        reason,
        lackingBytes: bytes - (bavail - blocks * spareDiskShare) * bsize,
      })
    }
    // btrfs counts none.
    if (files > 0 && inodes > allowance(ffree, files)) {
      throw this.#refusal(
        'room',
        `its staging folder needs ${Math.ceil(inodes)} more inodes, the disk has ${ffree}, and ${remedy}`,
      )
    }
  }

  #settle(changes: Changes): void {
    for (const [path, entry] of changes) {
      // rsync may have met another file under this name, if a Pod moved a folder away and back.
      const copy = entryAt(copyOf(path))
      if (copy !== undefined && looksAlike(entry, copy)) this.#staged.set(path, fingerprint(entry))
    }
  }

  #refusal(obstacle: Obstacle, reason: string): Error {
    return noInstant.make({ volume: this.#volume, obstacle, reason })
  }
}
