// What is in the folders of volumes that Shoal made, as archives: all of it out of one, and all of it into one that
// nobody uses. An archive is of one instant wherever that can be had (instant/instants.ts).
import { readdir, rename, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { PassThrough, type Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { required } from '../../../protocol/base/assert.ts'
import { messageOf } from '../../base/errors.ts'
import { ifMissing } from '../../platform/failures.ts'
import { feed, mustSucceed, outputOf } from '../../platform/piped-programs.ts'
import { kubeletRefused } from '../errors.ts'
import { makeVolumeFolder, removeVolumeFolder } from './instant/subvolumes.ts'
import type { VolumeInstants } from './instant/types.ts'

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

export interface ContentsDeps {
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
      if (name !== undefined && (await this.#find(name)) === undefined) await rename(path, this.#folder(name))
      else if ([copyPrefix, newPrefix, oldPrefix].some((prefix) => entry.startsWith(prefix)))
        await removeVolumeFolder(path)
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
        reason: `there is no volume ${name} on this machine: no Pod has used it yet`,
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
   * Gives the volume this content in place of what it has; it keeps that if anything fails. Rejects with
   * kubeletRefused.
   */
  async replace(name: string, archive: Readable): Promise<void> {
    const folder = this.#folder(name)
    const refuse = (reason: string, httpStatus = 409): Error => kubeletRefused.make({ httpStatus, reason })
    const check = (): void => {
      if (this.#deps.isUsed(folder)) throw refuse(`a Pod uses the volume ${name}`)
    }
    if (this.#replacing.has(name)) throw refuse(`the volume ${name} is being restored already`)
    check()
    this.#replacing.add(name)
    const [next, old] = [
      join(this.#deps.volumesDirectory, newPrefix + name),
      join(this.#deps.volumesDirectory, oldPrefix + name),
    ]
    try {
      await makeVolumeFolder(next)
      await feed('tar', ['-C', next, '-I', 'gzip', '-x', '-p', ...attributes], archive).catch((error: unknown) => {
        throw refuse(`the archive cannot be unpacked, and the volume is as it was: ${messageOf(error)}`, 400)
      })
      // One that had begun before this did.
      check()
      await rename(folder, old).catch(ifMissing(undefined))
      await rename(next, folder).catch(async (error: unknown) => {
        await rename(old, folder)
        throw error
      })
      await removeVolumeFolder(old)
    } finally {
      await removeVolumeFolder(next)
      this.#replacing.delete(name)
    }
  }

  #folder(name: string): string {
    if (!nameRule.test(name))
      throw kubeletRefused.make({ httpStatus: 400, reason: `${name} is not the name of a volume` })
    return join(this.#deps.volumesDirectory, name)
  }

  async #find(name: string): Promise<string | undefined> {
    const folder = this.#folder(name)
    return (await stat(folder).catch(ifMissing(undefined))) === undefined ? undefined : folder
  }
}
