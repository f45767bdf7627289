// What is in the folders of volumes that Shoal made, as archives: all of it out of one, and all of it into one that
// nobody uses. An archive is of one instant wherever that can be had (instant/instants.ts).
import { readdir, rename, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { PassThrough, type Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { required } from '../../../protocol/base/assert.ts'
import type { Clock } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { ifMissing } from '../../platform/failures.ts'
import { renameDurably, syncFileSystem } from '../../platform/files/sync.ts'
import { feed, mustSucceed, outputOf } from '../../platform/piped-programs.ts'
import { kubeletRefused } from '../errors.ts'
import { makeVolumeFolder, removeVolumeFolder } from './instant/subvolumes.ts'
import type { VolumeInstants } from './instant/types.ts'
import { recordFolder, whyUnmounted } from './kept/presence.ts'
import { keepReplaced, listReplaced } from './kept/replaced.ts'

/** No volume has a name that begins so. */
export const newPrefix = '.new-'
const [copyPrefix, oldPrefix] = ['.copy-', '.old-']
const nameRule = /^[a-z0-9][a-z0-9.-]{0,252}$/
const attributes = ['--numeric-owner', '--xattrs', '--xattrs-include=*', '--acls']
/** Some files changed, or went, while they were read. */
const changed = 1

const packed = (folder: string): Readable =>
  outputOf('tar', ['-C', folder, '-I', 'gzip -1', '-c', ...attributes, '--sparse', '.'], (status, said) =>
    status === changed ? undefined : mustSucceed(status, said),
  )

const refuse = (reason: string, httpStatus = 409): Error => kubeletRefused.make({ httpStatus, reason })

/**
 * Tar exits with 0 for an archive that has no entries, or is cut off between two. Only `--block-number` tells where it
 * met the end-of-archive marker, if at all.
 */
function whyIncomplete(said: string): string | undefined {
  const [, block] = /^block (\d+): \*\* Block of NULs \*\*$/m.exec(said) ?? []
  if (block === undefined) return 'the archive is cut off'
  return block === '0' ? 'the archive has no entries' : undefined
}

/** Resolves when the whole archive is in the folder and on disk. */
async function unpack(archive: Readable, folder: string): Promise<void> {
  const args = ['-C', folder, '-I', 'gzip', '-x', '-p', '--block-number', ...attributes]
  await feed('tar', args, archive, (status, said, printed = '') => mustSucceed(status, said) ?? whyIncomplete(printed))
  await syncFileSystem(folder, refuse)
}

export interface ContentsDeps {
  readonly clock: Pick<Clock, 'wallMs'>
  /** Whether a Pod has this folder now. */
  readonly isUsed: (folder: string) => boolean
  readonly volumesDirectory: string
  /** Without it there are no archives. */
  readonly instants?: Pick<VolumeInstants, 'use'> | undefined
}

export class VolumeContents {
  readonly #deps: ContentsDeps
  readonly #replacing = new Set<string>()

  constructor(deps: ContentsDeps) {
    this.#deps = deps
  }

  /**
   * Removes what a daemon left that was killed meanwhile. A folder that it had moved away for a new one returns, unless
   * the new one took its place.
   */
  async tidy(): Promise<void> {
    for (const entry of await readdir(this.#deps.volumesDirectory)) {
      const path = join(this.#deps.volumesDirectory, entry)
      const name = entry.startsWith(oldPrefix) ? entry.slice(oldPrefix.length) : undefined
      if (name !== undefined) await this.#settle(name)
      else if ([copyPrefix, newPrefix].some((prefix) => entry.startsWith(prefix))) await removeVolumeFolder(path)
    }
  }

  /** Whether the volume gets a new content now: no Pod may have it meanwhile. */
  isReplacing(name: string): boolean {
    return this.#replacing.has(name)
  }

  /** A compressed archive (tar) of the volume. Rejects with kubeletRefused. */
  async archive(name: string): Promise<Readable> {
    if ((await this.#find(name)) === undefined)
      throw kubeletRefused.make({
        httpStatus: 404,
        reason: `there is no volume ${name} on this node: no Pod has used it yet, or its disk is not mounted`,
      })
    const content = new PassThrough()
    const unwanted = new AbortController()
    content.once('close', () => unwanted.abort())
    // Who asked is answered at once: the instant of a large volume takes a while.
    required(this.#deps.instants, 'what takes instants')
      .use(name, { acceptsLive: true, signal: unwanted.signal }, (instant) =>
        pipeline(packed(instant.folder), content, { end: false, signal: unwanted.signal }),
      )
      .then(
        () => content.end(),
        (error: unknown) => content.destroy(kubeletRefused.make({ httpStatus: 500, reason: messageOf(error) }, error)),
      )
    return content
  }

  /**
   * Gives the volume this content, and keeps what it had for `revert`. If anything fails, the volume stays as it is.
   * Rejects with kubeletRefused.
   */
  replace(name: string, archive: Readable): Promise<void> {
    return this.#whileClosed(name, async () => {
      const next = join(this.#deps.volumesDirectory, newPrefix + name)
      try {
        await removeVolumeFolder(next)
        await makeVolumeFolder(next)
        await unpack(archive, next).catch((error: unknown) => {
          throw refuse(`the archive cannot be unpacked, so the volume was not changed: ${messageOf(error)}`, 400)
        })
        await this.#swap(name, next)
      } finally {
        await removeVolumeFolder(next)
      }
    })
  }

  /**
   * Gives the volume an earlier content back, the newest if `steps` is 1, and keeps the present one as the newest.
   * Resolves with when that content was replaced. Rejects with kubeletRefused.
   */
  revert(name: string, steps: number): Promise<number> {
    return this.#whileClosed(name, async () => {
      const kept = (await listReplaced(this.#deps.volumesDirectory)).filter(({ volume }) => volume === name)
      const wanted = kept[kept.length - steps]
      if (wanted === undefined) throw refuse(`the volume ${name} has no such earlier version (${kept.length} kept)`)
      await this.#swap(name, wanted.folder)
      return wanted.replacedMs
    })
  }

  async #whileClosed<T>(name: string, change: () => Promise<T>): Promise<T> {
    if (this.#replacing.has(name)) throw refuse(`the volume ${name} is already being restored`)
    this.#checkUnused(name)
    this.#replacing.add(name)
    try {
      const unmounted = await whyUnmounted(this.#deps.volumesDirectory)
      if (unmounted !== undefined) throw refuse(unmounted)
      return await change()
    } finally {
      this.#replacing.delete(name)
    }
  }

  #checkUnused(name: string): void {
    if (this.#deps.isUsed(this.#folder(name))) throw refuse(`a Pod uses the volume ${name}`)
  }

  async #swap(name: string, next: string): Promise<void> {
    const { volumesDirectory } = this.#deps
    // A Pod whose setup had begun before the volume was closed.
    this.#checkUnused(name)
    try {
      await rename(this.#folder(name), join(volumesDirectory, oldPrefix + name)).catch(ifMissing(undefined))
      await renameDurably(next, this.#folder(name))
    } finally {
      await this.#settle(name)
    }
    await recordFolder(volumesDirectory, name)
  }

  /** Ends a swap, however far it got: the old folder returns, or is kept if the new one has taken its place. */
  async #settle(volume: string): Promise<void> {
    const { volumesDirectory, clock } = this.#deps
    const folder = join(volumesDirectory, oldPrefix + volume)
    if ((await stat(folder).catch(ifMissing(undefined))) === undefined) return
    if ((await this.#find(volume)) === undefined) await renameDurably(folder, this.#folder(volume))
    else await keepReplaced(volumesDirectory, { volume, folder, replacedMs: clock.wallMs() })
  }

  #folder(name: string): string {
    if (!nameRule.test(name))
      throw kubeletRefused.make({ httpStatus: 400, reason: `${name} is not a valid volume name` })
    return join(this.#deps.volumesDirectory, name)
  }

  async #find(name: string): Promise<string | undefined> {
    const folder = this.#folder(name)
    return (await stat(folder).catch(ifMissing(undefined))) === undefined ? undefined : folder
  }
}
