// A folder as a place for backups. A file is written beside its place, synced, read back, and then moved there, so that
// a full disk or a crash leaves the file that was there. The folder itself is never made: where a share is not mounted,
// its files would fill the disk below.
import { randomInt } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { link, mkdir, open, readdir, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Readable } from 'node:stream'
import { messageOf, ShoalError } from '../../base/errors.ts'
import { expecting, failureCode, ifMissing } from '../../platform/failures.ts'
import { replaceFile } from '../../platform/files/atomic-write.ts'
import { syncFolder } from '../../platform/files/sync.ts'
import { runCommand } from '../../platform/processes.ts'
import { placeFailed, placeRefused } from '../errors.ts'
import { unfinishedMs } from '../limits.ts'
import { Written } from './read-back.ts'
import { type ByteRange, byName, type Kept, type Place } from './types.ts'

/** Of files that are being written. */
const unfinished = '.unfinished'
/** Of those that Shoal has named: backups, archives, and the files of restic. */
const unfinishedName = /(\.backup|\.tar\.gz|^[\da-f]{64})\.\d+\.unfinished$/
/** The name is taken, or the file system has no hard links, as exFAT and some shares. */
const notLinkable = ['EEXIST', 'EPERM', 'ENOTSUP', 'ENOSYS', 'EXDEV', 'EMLINK']

export class FolderPlace implements Place {
  readonly address: string

  constructor(folder: string) {
    this.address = folder
  }

  save(name: string, content: AsyncIterable<Uint8Array>): Promise<number> {
    return this.#doing(`save ${name}`, async () => {
      const path = join(this.address, name)
      await this.#makeFolders(name)
      await tidy(dirname(path))
      return saveFile(path, content)
    })
  }

  /** A hard link is as good as a copy, since files are replaced and never changed. */
  copy(from: string, to: string): Promise<void> {
    return this.#doing(`copy ${from}`, async () => {
      const path = join(this.address, to)
      await this.#makeFolders(to)
      const isLinked = await link(join(this.address, from), path).then(() => true, expecting(notLinkable, false))
      if (isLinked) await syncFolder(dirname(path))
      else await saveFile(path, await this.open(from))
    })
  }

  /** One after the other, so that the first fails if the place itself is missing. */
  async #makeFolders(name: string): Promise<void> {
    let folder = this.address
    for (const part of name.split('/').slice(0, -1)) {
      folder = join(folder, part)
      await mkdir(folder, { mode: 0o700 }).then(() => syncFolder(dirname(folder)), expecting(['EEXIST'], undefined))
    }
  }

  open(name: string, range?: ByteRange): Promise<Readable> {
    return this.#doing(`read ${name}`, async () => {
      const handle = await open(join(this.address, name))
      return createReadStream('', { fd: handle, ...range })
    })
  }

  list(prefix: string): Promise<readonly Kept[]> {
    const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1)
    return this.#doing('list files', async () =>
      this.#described((await this.#namesIn(folder, false)).filter((name) => name.startsWith(prefix))),
    )
  }

  listBelow(folder: string): Promise<readonly Kept[]> {
    return this.#doing('list files', async () => this.#described(await this.#namesIn(`${folder}/`, true)))
  }

  folders(folder: string): Promise<readonly string[]> {
    return this.#doing('list files', async () => {
      await stat(this.address)
      const found = await readdir(join(this.address, folder), { withFileTypes: true }).catch(ifMissing([]))
      return found
        .filter((one) => one.isDirectory())
        .map(({ name }) => name)
        .sort()
    })
  }

  /** A folder below may be missing, the place itself may not. */
  async #namesIn(folder: string, recursive: boolean): Promise<readonly string[]> {
    await stat(this.address)
    const names = await readdir(join(this.address, folder), { recursive }).catch(ifMissing([]))
    return names.filter((name) => !name.endsWith(unfinished)).map((name) => folder + name)
  }

  async #described(names: readonly string[]): Promise<readonly Kept[]> {
    const found: Kept[] = []
    for (const name of names) {
      const file = await stat(join(this.address, name)).catch(ifMissing(undefined))
      if (file?.isFile() === true) found.push({ name, sizeBytes: file.size, savedMs: file.mtimeMs })
    }
    return found.sort(byName)
  }

  remove(name: string): Promise<void> {
    return this.#doing(`remove ${name}`, async () => {
      const path = join(this.address, name)
      await rm(path, { force: true })
      // Data is removed after the backup or index that names it. A power cut must not bring back only the latter.
      await syncFolder(dirname(path)).catch(ifMissing(undefined))
    })
  }

  removeBelow(folder: string): Promise<void> {
    return this.#doing(`remove ${folder}`, () => rm(join(this.address, folder), { recursive: true, force: true }))
  }

  async #doing<T>(doing: string, act: () => Promise<T>): Promise<T> {
    try {
      return await act()
    } catch (error) {
      if (error instanceof ShoalError && !placeRefused.is(error)) throw error
      throw placeFailed.make({ address: this.address, doing, reason: reasonOf(error) }, error)
    }
  }
}

/** Deletes what processes were writing when they were killed. */
async function tidy(folder: string): Promise<void> {
  for (const name of await readdir(folder)) {
    if (!unfinishedName.test(name)) continue
    const file = await stat(join(folder, name)).catch(ifMissing(undefined))
    if (file !== undefined && Date.now() - file.mtimeMs > unfinishedMs) await rm(join(folder, name), { force: true })
  }
}

/** Writes a file that only its owner reads, whole or not at all; answers its size. */
async function saveFile(path: string, content: AsyncIterable<Uint8Array>): Promise<number> {
  const written = new Written()
  await replaceFile(path, `${path}.${randomInt(2 ** 32)}${unfinished}`, async (beside) => {
    const handle = await open(beside, 'wx', 0o600)
    try {
      for await (const chunk of written.passing(content)) await handle.writeFile(chunk)
      await handle.sync()
    } finally {
      await handle.close()
    }
    await forgetCached(beside)
    const reason = await written.differenceTo(createReadStream(beside))
    if (reason !== undefined) throw placeRefused.make({ reason, code: '', isPassing: false })
  })
  await syncFolder(dirname(path))
  return written.sizeBytes
}

/**
 * So that the disk is read and not the kernel's memory. Node has no posix_fadvise; where `dd` lacks it too, the cache
 * is what can be read.
 */
async function forgetCached(path: string): Promise<void> {
  if (process.platform === 'linux') await runCommand('dd', [`if=${path}`, 'iflag=nocache', 'count=0'])
}

const words: { readonly [code: string]: string } = {
  ENOSPC: 'the disk is full',
  EDQUOT: 'the disk quota is used up',
  ENOENT: 'there is no such file or folder',
  ENOTDIR: 'it is not a folder',
  EACCES: 'permission denied',
  EROFS: 'the file system is read-only',
  EIO: 'the disk reported an I/O error',
  ESTALE: 'the share is unavailable',
}

/** What a failed system call means to people. */
const reasonOf = (error: unknown): string => words[failureCode(error) ?? ''] ?? messageOf(error)
