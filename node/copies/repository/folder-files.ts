// The repositories that this machine holds for others, in a folder of its data directory. A file gets its name only
// when it is on the disk for good. The machine keeps a reserve of its disk for itself.
import { randomUUID } from 'node:crypto'
import { mkdir, open, readdir, rename, rm, stat, statfs, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Readable } from 'node:stream'
import { replaceFile } from '../../platform/files/atomic-write.ts'
import { isRepositoryName } from '../model/names.ts'
import { failureCode, ifMissing } from '../../platform/failures.ts'
import { holderFull } from '../errors.ts'
import { reserveMostBytes, reserveShare } from '../limits.ts'
import { syncFolder } from '../../platform/files/sync.ts'
import { type ByteRange, type FileKind, type FileName, type ListedFile, pathOf, type RepositoryFiles } from './files.ts'
import { isDigest } from './rest-paths.ts'

/** Files on their way, and repositories on their way out. */
const passingFolder = '.passing'

export class FolderFiles implements RepositoryFiles {
  readonly #directory: string
  readonly #makeRoom: () => Promise<boolean>
  #tidied: Promise<void> | undefined

  /** `makeRoom` removes something from the disk that is worth less than a copy, and answers whether there was any. */
  constructor(directory: string, makeRoom = (): Promise<boolean> => Promise.resolve(false)) {
    this.#directory = directory
    this.#makeRoom = makeRoom
  }

  async repositories(): Promise<readonly string[]> {
    await this.#tidy()
    return (await namesIn(this.#directory)).filter(isRepositoryName)
  }

  async list(repository: string, kind: FileKind): Promise<readonly ListedFile[]> {
    const top = join(this.#directory, repository, kind)
    const folders = kind === 'data' ? (await namesIn(top)).map((name) => join(top, name)) : [top]
    const listed: ListedFile[] = []
    for (const folder of folders) {
      for (const name of (await namesIn(folder)).filter(isDigest)) {
        const size = await this.size(repository, { kind, name })
        if (size !== undefined) listed.push({ name, size })
      }
    }
    return listed
  }

  async size(repository: string, file: FileName): Promise<number | undefined> {
    const found = await stat(this.#path(repository, file)).catch(ifMissing(undefined))
    return found?.size
  }

  async read(repository: string, file: FileName, range?: ByteRange): Promise<Readable | undefined> {
    const handle = await open(this.#path(repository, file)).catch(ifMissing(undefined))
    return handle?.createReadStream(range)
  }

  async save(repository: string, file: FileName, content: AsyncIterable<Uint8Array>, sizeBytes: number): Promise<void> {
    try {
      const passing = await this.#passingPath()
      await this.#keepReserve(file, sizeBytes)
      await this.#write(passing, this.#path(repository, file), content)
    } catch (error) {
      if (!['ENOSPC', 'EDQUOT'].includes(failureCode(error) ?? '')) throw error
      throw holderFull.make({ reason: 'its disk is full' }, error)
    }
  }

  async remove(repository: string, file: FileName): Promise<void> {
    const path = this.#path(repository, file)
    await rm(path, { force: true })
    // Restic removes data after the index that names it. A power cut must not bring back the index alone.
    await syncFolder(dirname(path)).catch(ifMissing(undefined))
  }

  async removeAll(repository: string): Promise<void> {
    const passing = await this.#passingPath()
    await rename(join(this.#directory, repository), passing).catch(ifMissing(undefined))
    await rm(passing, { recursive: true, force: true })
  }

  async #write(passing: string, path: string, content: AsyncIterable<Uint8Array>): Promise<void> {
    await replaceFile(path, passing, async () => {
      await writeFile(passing, content, { mode: 0o600, flush: true })
      await mkdir(dirname(path), { recursive: true, mode: 0o700 })
    })
    // Also those above: another request may have made them a moment ago.
    for (let folder = dirname(path); folder.startsWith(this.#directory); folder = dirname(folder))
      await syncFolder(folder)
  }

  async #keepReserve(file: FileName, sizeBytes: number): Promise<void> {
    const { bavail, blocks, bsize } = await statfs(this.#directory)
    const reserveBytes = Math.min(reserveMostBytes, blocks * bsize * reserveShare)
    // Indexes may use half of it: without them nothing could be pruned to make room.
    if (bavail * bsize - sizeBytes >= (file.kind === 'data' ? reserveBytes : reserveBytes / 2)) return
    if (await this.#makeRoom()) return this.#keepReserve(file, sizeBytes)
    throw holderFull.make({
      reason: `its disk does not have enough space: the last ${Math.round(reserveBytes / 2 ** 20)} MiB are reserved`,
    })
  }

  async #passingPath(): Promise<string> {
    await this.#tidy()
    const folder = join(this.#directory, passingFolder)
    const made = await mkdir(folder, { recursive: true, mode: 0o700 })
    if (made !== undefined) await syncFolder(dirname(this.#directory))
    return join(folder, randomUUID())
  }

  /** Removes, once, what a daemon left that was killed. */
  #tidy(): Promise<void> {
    this.#tidied ??= rm(join(this.#directory, passingFolder), { recursive: true, force: true }).catch(
      (error: unknown) => {
        this.#tidied = undefined
        throw error
      },
    )
    return this.#tidied
  }

  #path(repository: string, file: FileName): string {
    return join(this.#directory, repository, pathOf(file))
  }
}

const namesIn = (folder: string): Promise<readonly string[]> => readdir(folder).catch(ifMissing([]))
