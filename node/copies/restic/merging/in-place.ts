// One snapshot of a volume that is read in place: restic reads the live folder, and after the instant the staging
// folder with what has changed meanwhile. The snapshot is the merge of the two.
import { lstat, readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { required } from '../../../../protocol/base/assert.ts'
import { timestamp } from '../../../base/clock.ts'
import { type ChangeList, changesOf, isReplaced } from '../../../kubelet/volumes/instant/tracking/changes.ts'
import type { Instant, LiveFolder } from '../../../kubelet/volumes/instant/types.ts'
import { literalPattern } from '../../../objects/volumes/exclusions.ts'
import { expecting } from '../../../platform/failures.ts'
import { notCopied } from '../../errors.ts'
import { type FileNotes, notesOf, tagsOf } from '../file-notes.ts'
import type { BackupOptions, SavedSnapshot } from '../restic.ts'
import type { SavedTree, Session } from './session.ts'

/** Restic compares each file with each pattern. Further files that are being written are read twice. */
const maxSkippedFiles = 200
const printableAscii = /^[ -~]*$/

interface Part extends SavedTree {
  readonly notes: FileNotes
}

/** Its methods reject as those of Restic do. */
export class InPlaceBackup {
  readonly #session: Session
  readonly #options: BackupOptions
  readonly #signal: AbortSignal
  #live: Part | undefined

  constructor(session: Session, options: Pick<BackupOptions, 'parent' | 'exclude'>, signal: AbortSignal) {
    this.#session = session
    this.#options = options
    this.#signal = signal
  }

  /** Reads the live folder. Answers the paths that could not be read, mostly because they have gone. */
  async read({ folder, changing }: LiveFolder): Promise<readonly string[]> {
    const skipped = changing.filter((path) => printableAscii.test(path)).slice(0, maxSkippedFiles)
    const patterns = skipped.map((path) => literalPattern(path.slice(path.indexOf('/'))))
    const unread: string[] = []
    const exclude = [...(this.#options.exclude ?? []), ...patterns]
    this.#live = await this.#save(folder, { ...this.#options, exclude, onUnread: (path) => unread.push(path) })
    return unread
  }

  /** In place of `read`, for a folder that is known to equal a snapshot. */
  async reuse({ folder }: LiveFolder, { id, bytes }: SavedSnapshot): Promise<void> {
    this.#live = { tree: await this.#session.treeOf(id), bytes, notes: await notesOf(folder, this.#signal) }
  }

  /** Makes the snapshot, which names `path` as its origin. */
  async finish(instant: Instant, path: string): Promise<SavedSnapshot> {
    const { tree, bytes, notes } = await (instant.isLive === true ? this.#asItIs(instant) : this.#merged(instant))
    const id = await this.#session.publish({ tree, time: timestamp(instant.atMs), paths: [path], tags: tagsOf(notes) })
    return { id, bytes }
  }

  async #merged({ folder, changesFile }: Instant): Promise<Part> {
    const live = required(this.#live, 'what was read in place')
    const { paths }: ChangeList = JSON.parse(await readFile(required(changesFile, 'the changes'), 'utf8'))
    if (paths.length === 0) return live
    const saving = this.#save(folder, this.#options)
    const merged = await this.#session.merge(live, saving, paths)
    const staged = await saving
    const changes = changesOf(paths)
    const isKept = ({ path }: { readonly path: string }): boolean => !isReplaced(changes, path)
    const links = [...live.notes.links.filter(isKept), ...staged.notes.links]
    const sparse = [...live.notes.sparse.filter(isKept), ...staged.notes.sparse]
    return { ...merged, notes: { links, sparse } }
  }

  /** Without an instant, only files that were removed or replaced meanwhile may be missing. */
  async #asItIs({ folder, atMs }: Instant): Promise<Part> {
    for (const path of await this.read({ folder, changing: [] })) {
      const file = Buffer.from(join(dirname(folder), path), 'latin1')
      const found = await lstat(file).catch(expecting(['ENOENT', 'ENOTDIR'], undefined))
      if (found !== undefined && found.birthtimeMs < atMs)
        throw notCopied.make({ reason: `restic cannot read ${Buffer.from(path, 'latin1').toString()}` })
    }
    return required(this.#live, 'what was read in place')
  }

  async #save(folder: string, options: BackupOptions): Promise<Part> {
    const [saving, noting] = [this.#session.saveTree(folder, options), notesOf(folder, this.#signal)]
    // Restic must have ended before a failure lets the next run begin.
    await Promise.allSettled([saving, noting])
    return { ...(await saving), notes: await noting }
  }
}
