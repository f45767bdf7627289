// Runs `restic backup` so that data and trees reach the repository, but the snapshot does not. A tree that was read from
// a live folder is of no instant, so nothing may ever find it there as a snapshot.
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { runCommand } from '../../../platform/processes.ts'
import { copyDamaged, notCopied, resticFailed } from '../../errors.ts'
import { reasonChars } from '../../limits.ts'
import { compressedFormat, portableFormat } from '../../model/record.ts'
import { configFile, type FileName, type RepositoryFiles } from '../../repository/files.ts'
import { memoryFiles, readSmallFile } from '../../repository/memory-files.ts'
import { openGateway } from '../gateway.ts'
import { asHolderFailure, type BackupOptions, expendable, idChars, Restic, type ResticAccess } from '../restic.ts'
import { decrypt, encrypt, idOf, type Key, quickKeyFile } from './encryption.ts'
import type { MergeOrder, MergeResult } from './merger.ts'
import { documentIn } from './packs.ts'

const merger = fileURLToPath(new URL('merger.ts', import.meta.url))
/** A snapshot has at most a megabyte of tags. */
const maxSnapshotBytes = 4 * 2 ** 20

/** The root of a snapshot, and the size of its files. */
export interface SavedTree {
  readonly tree: string
  readonly bytes: number
}

/** The fields of a snapshot that differ from one to the next. */
export interface SnapshotFields {
  readonly time: string
  readonly tree: string
  readonly paths: readonly string[]
  readonly tags: readonly string[]
}

interface Config {
  readonly id: string
  readonly version: number
}

/** The repository with other keys, and with new snapshots going to `held`. */
function diverted(files: RepositoryFiles, keys: RepositoryFiles, held: RepositoryFiles): RepositoryFiles {
  const source = (kind: FileName['kind']): RepositoryFiles => (kind === 'keys' ? keys : files)
  const target = (kind: FileName['kind']): RepositoryFiles => (kind === 'snapshots' ? held : source(kind))
  return {
    ...held,
    list: (repository, kind) => source(kind).list(repository, kind),
    size: (repository, file) => source(file.kind).size(repository, file),
    read: (repository, file, range) => source(file.kind).read(repository, file, range),
    save: (repository, file, content, sizeBytes) => target(file.kind).save(repository, file, content, sizeBytes),
  }
}

/** Its methods reject as those of Restic do. */
export class Session {
  /** The repository's master key. */
  readonly key: Key
  readonly #access: ResticAccess
  readonly #config: Config

  /** The key of an earlier session saves the time to derive it. */
  static async open(restic: Restic, earlier: Key | undefined): Promise<Session> {
    const stored = await readSmallFile(restic.access.files, restic.access.repository, configFile)
    const isKnown = earlier !== undefined && decrypt(earlier, stored) !== undefined
    const key: Key = isKnown ? earlier : JSON.parse(await restic.run(['cat', '--quiet', '--no-lock', 'masterkey']))
    const config: Config = JSON.parse(documentIn(key, stored))
    if (config.version !== portableFormat && config.version !== compressedFormat)
      throw notCopied.make({ reason: `the repository has restic's format ${config.version}: upgrade Shoal` })
    return new Session(restic.access, key, config)
  }

  private constructor(access: ResticAccess, key: Key, config: Config) {
    this.#access = access
    this.key = key
    this.#config = config
  }

  /** Like `Restic.save`, without a snapshot. */
  async saveTree(folder: string, options: BackupOptions): Promise<SavedTree> {
    const { files, repository } = this.#access
    const { file, password } = quickKeyFile(this.key)
    const [keys, held] = [memoryFiles(), memoryFiles()]
    await keys.save(repository, { kind: 'keys', name: idOf(file) }, Readable.from([file]), file.length)
    const restic = new Restic({ ...this.#access, password, files: diverted(files, keys, held) })
    const { id, bytes } = await restic.save(folder, options)
    // Restic has cached the snapshot, and will never be asked to forget it.
    await rm(join(this.#cache, 'snapshots'), { recursive: true, force: true })
    return { tree: await this.treeOf(id, held), bytes }
  }

  /** The root of a snapshot. */
  async treeOf(id: string, files = this.#access.files): Promise<string> {
    const listed = await files.list(this.#access.repository, 'snapshots')
    const name = listed.find((file) => file.name.startsWith(id))?.name
    if (name === undefined) throw copyDamaged.make({ reason: `the snapshot ${id} is missing` })
    const stored = await readSmallFile(files, this.#access.repository, { kind: 'snapshots', name }, maxSnapshotBytes)
    if (idOf(stored) !== name) throw copyDamaged.make({ reason: `the snapshot ${id} has a wrong checksum` })
    const snapshot: SnapshotFields = JSON.parse(documentIn(this.key, stored))
    return snapshot.tree
  }

  /**
   * The tree that has the changed paths from the outcome of `saving`, and all others from `live`. The merger starts
   * meanwhile, which takes about as long.
   */
  async merge(live: SavedTree, saving: Promise<SavedTree>, paths: readonly string[]): Promise<SavedTree> {
    const { files, repository, signal } = this.#access
    const opening = saving.then(() => openGateway(files, repository))
    const input = opening.then(async (gateway) => {
      const order: MergeOrder = {
        url: gateway.url.replace('rest:', ''),
        cache: this.#cache,
        key: this.key,
        isCompressed: this.#config.version === compressedFormat,
        indexes: (await files.list(repository, 'index')).map(({ name }) => name),
        live: live.tree,
        staged: (await saving).tree,
        paths,
      }
      return Buffer.from(JSON.stringify(order))
    })
    const command = [...expendable, process.execPath, '--max-semi-space-size=2', merger]
    const merging = runCommand('setpriv', command, { input, signal })
    // Both programs must have ended before a failure lets the next run begin.
    await Promise.allSettled([input, merging])
    const gateway = await opening
    gateway.close()
    await input
    const { status, stdout, stderr } = await merging
    signal.throwIfAborted()
    if (gateway.failed.aborted) throw asHolderFailure(gateway.failed.reason)
    if (status !== 0) {
      const said = stderr.trim().slice(0, reasonChars) || 'the process was killed'
      throw resticFailed.make({ status, reason: `the changed files cannot be merged into the copy: ${said}` })
    }
    const { tree, droppedBytes }: MergeResult = JSON.parse(stdout)
    return { tree, bytes: Math.max(0, live.bytes - droppedBytes) + (await saving).bytes }
  }

  /** Writes a snapshot, and answers its id. */
  async publish(fields: SnapshotFields): Promise<string> {
    const { files, repository } = this.#access
    const stored = encrypt(this.key, Buffer.from(JSON.stringify({ ...fields, hostname: 'shoal', username: 'root' })))
    const name = idOf(stored)
    await files
      .save(repository, { kind: 'snapshots', name }, Readable.from([stored]), stored.length)
      .catch((error: unknown) => {
        throw asHolderFailure(error)
      })
    return name.slice(0, idChars)
  }

  get #cache(): string {
    return join(this.#access.cacheDirectory, this.#config.id)
  }
}
