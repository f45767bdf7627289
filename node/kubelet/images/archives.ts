// Archives of images, in and out of the container runtime by its own command (ctr): the runtime's interface knows
// registries only. They lie beside the peer's data: /tmp is in memory on many machines, and an image may be larger than
// that.
import { createReadStream, createWriteStream } from 'node:fs'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { delay } from '../../base/clock.ts'
import type { Clock } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import { noMetrics } from '../../base/metrics.ts'
import type { Counter, Metrics } from '../../base/metrics.ts'
import { isDigest } from '../../objects/images/reference.ts'
import { freeBytes, upTo } from '../../platform/disk-room.ts'
import { feed, outputOf } from '../../platform/piped-programs.ts'
import { runCommand } from '../../platform/processes.ts'
import type { CommandResult } from '../../platform/standing-shells.ts'
import { imageExportFailed, imageLoadFailed, imageStoreFailed, kubeletRefused } from '../errors.ts'
import {
  archivesAtOnce,
  importedUnseenMs,
  loadedLookMs,
  loadedUnseenMs,
  receivedDiskShare,
  spareDiskBytes,
} from '../limits.ts'
import { archivesRefused } from '../metrics.ts'
import type { Runtime, RuntimeImage } from '../runtime/types.ts'
import { archiveNames } from './archive-names.ts'
import { completeImageName, withoutTag } from './names.ts'
import { keepOneImage } from './one-image.ts'

export interface ArchivesDeps {
  readonly runtime: Pick<Runtime, 'imageStatus' | 'listImages' | 'syncImages'>
  readonly clock: Clock
  readonly logger?: Logger
  readonly metrics?: Metrics
  /** Room on the disk of a folder; what the disk says unless a test knows better. */
  readonly freeBytes?: (folder: string) => Promise<number>
}

export interface ArchivesOptions {
  /** The ctr program, and the socket that it talks to. */
  readonly ctrPath: string
  readonly endpoint: string
  /** On disk; what lies there when the daemon starts is left over. */
  readonly archivesDirectory: string
}

/** A name in the runtime, and the document that it stands for. */
export interface ListedImage {
  readonly reference: string
  readonly mediaType: string
  readonly digest: string
}

export class Archives {
  readonly #deps: ArchivesDeps
  readonly #options: ArchivesOptions
  readonly #refused: Counter<'cause'>
  #arriving = 0
  #leaving = 0

  constructor(deps: ArchivesDeps, options: ArchivesOptions) {
    this.#deps = deps
    this.#options = options
    this.#refused = (deps.metrics ?? noMetrics).counter(archivesRefused)
  }

  /** Removes what a daemon before this one left when it was killed. */
  clear(): Promise<void> {
    return rm(this.#options.archivesDirectory, { recursive: true, force: true })
  }

  /** Hands a path for an archive to `use`, and removes what lies there afterwards. */
  async within<T>(use: (file: string) => Promise<T>): Promise<T> {
    const folder = await this.#makeFolder()
    try {
      return await use(join(folder, 'image.tar'))
    } finally {
      await rm(folder, { recursive: true, force: true })
    }
  }

  /**
   * Imports a docker or OCI archive; resolves when the runtime knows its images, or the one that is `wanted`. Throws
   * imageLoadFailed.
   */
  async load(archive: string, wanted?: string): Promise<void> {
    const names = await archiveNames(archive)
    const before = await this.#known()
    const complete = names.map(completeImageName)
    const isSeen = async (): Promise<boolean> => {
      if (wanted !== undefined) return (await this.status(wanted)) !== undefined
      const known = await this.#known()
      return known !== before && complete.every((name) => known.includes(JSON.stringify(name)))
    }
    const result = await this.#ctr('import', ...(await this.#flags()), archive)
    if (result.status !== 0) throw imageLoadFailed.make({ archive, reason: this.#reason(result) })
    // Pods' images are looked for by complete names; of OCI layouts the program keeps what they say.
    const kept = names.every((name, at) => name === complete[at]) ? [] : await this.#list()
    for (const name of names) {
      if (name === completeImageName(name) || !kept.some(({ reference }) => reference === name)) continue
      const named = await this.#ctr('tag', '--force', name, completeImageName(name))
      if (named.status !== 0) throw imageLoadFailed.make({ archive, reason: this.#reason(named) })
    }
    // The runtime hears of it a moment later, and would pull what it has. The same images once more change nothing:
    // hence the bound.
    await this.#until(isSeen, loadedUnseenMs)
    await this.#sync(archive)
  }

  async #sync(archive: string): Promise<void> {
    await this.#deps.runtime.syncImages?.().catch((error: unknown) => {
      throw imageLoadFailed.make({ archive, reason: messageOf(error) }, error)
    })
  }

  /** Resolves when Kubernetes' side of the runtime has heard of an image that was imported, or should have. */
  whenKnown(name: string): Promise<void> {
    return this.#until(async () => (await this.#deps.runtime.imageStatus(name)) !== undefined, importedUnseenMs)
  }

  async #until(isSeen: () => Promise<boolean>, mostMs: number): Promise<void> {
    const { clock } = this.#deps
    const untilMs = clock.bootMs() + mostMs
    while (!(await isSeen()) && clock.bootMs() < untilMs) await delay(clock, loadedLookMs)
  }

  /**
   * Imports a folder in the OCI layout, for all processors. Blobs that the runtime has may be missing in it. Throws
   * imageLoadFailed.
   */
  async importLayout(folder: string, unpacks: boolean): Promise<void> {
    const flags = [...(await this.#flags()), '--all-platforms', ...(unpacks ? [] : ['--no-unpack'])]
    const archive = outputOf('tar', ['-C', folder, '-cf', '-', 'oci-layout', 'index.json', 'blobs'])
    await feed(this.#options.ctrPath, this.#words('images', 'import', ...flags, '-'), archive).catch(
      (error: unknown) => {
        throw imageLoadFailed.make({ archive: folder, reason: messageOf(error) }, error)
      },
    )
    await this.#sync(folder)
  }

  /** The names of all images, also of those for other processors. Throws imageStoreFailed. */
  names(): Promise<readonly string[]> {
    return this.#lines('images', 'list', '--quiet')
  }

  /** The digests of all documents and layers. Throws imageStoreFailed. */
  async blobs(): Promise<ReadonlySet<string>> {
    return new Set(await this.#lines('content', 'list', '--quiet'))
  }

  /** A document of an image; undefined if it is not here. Throws imageStoreFailed. */
  async text(digest: string): Promise<string | undefined> {
    if (!isDigest(digest)) return undefined
    const result = await runCommand(this.#options.ctrPath, this.#words('content', 'get', digest))
    if (result.status === 0) return result.stdout
    if (result.stderr.includes('not found')) return undefined
    throw imageStoreFailed.make({ reason: this.#reason(result) })
  }

  /** A layer. The stream fails if it is not here. */
  blob(digest: string): Readable {
    return outputOf(this.#options.ctrPath, this.#words('content', 'get', digest))
  }

  /** Removes those of the names that are there, and what only they have kept. Throws imageStoreFailed. */
  async remove(names: readonly string[]): Promise<void> {
    const removed = (await this.names()).filter((name) => names.includes(name))
    if (removed.length > 0) await this.#lines('images', 'remove', '--sync', ...removed)
  }

  /** Throws kubeletRefused unless the disk has room for layers of this size. */
  async checkRoom(sizeBytes: number): Promise<void> {
    const { archivesDirectory } = this.#options
    await mkdir(archivesDirectory, { recursive: true, mode: 0o700 })
    const free = await (this.#deps.freeBytes ?? freeBytes)(archivesDirectory)
    const mostBytes = Math.max(0, (free - spareDiskBytes) * receivedDiskShare)
    if (sizeBytes <= mostBytes) return
    this.#refused.add({ cause: 'size' })
    const [wanted, most] = [Math.ceil(sizeBytes / 1_000_000), Math.floor(mostBytes / 1_000_000)]
    throw kubeletRefused.make({
      httpStatus: 413,
      reason: `the new layers need ${wanted} MB, but the disk has only ${most} MB available`,
    })
  }

  /**
   * Imports an image from the archive of another peer, and nothing else that it may have. Throws peerImageRefused,
   * imageLoadFailed.
   */
  async loadOne(archive: string, image: string): Promise<void> {
    await keepOneImage(archive, image)
    await this.load(archive, image)
  }

  /**
   * The image of a complete name; undefined when the runtime does not have it. What was loaded is known to it by tag
   * only, and found by digest too.
   */
  async status(name: string): Promise<RuntimeImage | undefined> {
    const { runtime } = this.#deps
    return (
      (await runtime.imageStatus(name)) ??
      (await this.#taggedAs(name).then((tagged) => (tagged === undefined ? undefined : runtime.imageStatus(tagged))))
    )
  }

  /** The name with a tag under which an image lies here that is asked for by digest. */
  async #taggedAs(name: string): Promise<string | undefined> {
    const [repository = '', digest] = name.split('@')
    if (digest === undefined) return undefined
    // Without the list the image is pulled, which the runtime can do while ctr is missing or being upgraded.
    const listed = await this.#list().catch((error: unknown) => {
      this.#deps.logger?.warn('an image could not be looked for under its tags', { image: name, error })
      return []
    })
    return listed.find(
      (image) =>
        image.digest === digest &&
        !image.reference.includes('@') &&
        withoutTag(image.reference) === withoutTag(repository),
    )?.reference
  }

  /** The index or manifest that a complete name stands for, if the image is here. */
  async rootOf(name: string): Promise<ListedImage | undefined> {
    return (await this.#list()).find(({ reference }) => reference === name)
  }

  /** What the program knows: reference, type, digest and more of each image. Throws imageStoreFailed. */
  async #list(): Promise<readonly ListedImage[]> {
    return (await this.#lines('images', 'list'))
      .map((line) => line.split(/\s+/))
      .map(([reference = '', mediaType = '', digest = '']) => ({ reference, mediaType, digest }))
  }

  /**
   * Imports an archive that arrives as a stream. Throws kubeletRefused if there are too many, or no room for it on the
   * disk.
   */
  async loadStream(stream: Readable): Promise<void> {
    this.#refuseIfMany(this.#arriving)
    this.#arriving++
    try {
      await this.within(async (file) => {
        const mostBytes = Math.floor((await (this.#deps.freeBytes ?? freeBytes)(dirname(file))) * receivedDiskShare)
        const tooLarge = (): Error => {
          this.#refused.add({ cause: 'size' })
          return kubeletRefused.make({
            httpStatus: 413,
            reason: `the archive exceeds the ${Math.round(mostBytes / 1_000_000)} MB available on the disk`,
          })
        }
        // The stream must live on: whoever sends it is answered over the same connection.
        await pipeline(stream.iterator({ destroyOnReturn: false }), upTo(mostBytes, tooLarge), createWriteStream(file))
        await this.load(file)
      })
    } finally {
      this.#arriving--
    }
  }

  /** Throws kubeletRefused if no further archive can be made now. */
  checkExport(): void {
    this.#refuseIfMany(this.#leaving)
  }

  #refuseIfMany(count: number): void {
    if (count < archivesAtOnce) return
    this.#refused.add({ cause: 'number' })
    throw kubeletRefused.make({
      httpStatus: 429,
      reason: `this node is already transferring ${archivesAtOnce} image archives; try again later`,
    })
  }

  /** An archive of the image. Its file is removed when the stream is closed. Throws imageExportFailed. */
  async export(name: string): Promise<Readable> {
    this.#leaving++
    try {
      const stream = await this.#export(name)
      stream.once('close', () => this.#leaving--)
      return stream
    } catch (error) {
      this.#leaving--
      throw error
    }
  }

  async #export(name: string): Promise<Readable> {
    const tagged = (await this.#taggedAs(name)) ?? name
    const folder = await this.#makeFolder()
    const file = join(folder, 'image.tar')
    const result = await this.#ctr('export', ...(await this.#flags()), file, tagged)
    if (result.status !== 0) {
      await rm(folder, { recursive: true, force: true })
      throw imageExportFailed.make({ image: name, reason: this.#reason(result) })
    }
    const stream = createReadStream(file)
    stream.once('close', () => void rm(folder, { recursive: true, force: true }))
    return stream
  }

  async #makeFolder(): Promise<string> {
    await mkdir(this.#options.archivesDirectory, { recursive: true, mode: 0o700 })
    return mkdtemp(join(this.#options.archivesDirectory, 'image-'))
  }

  /**
   * Flags for import and export, which keep newer ctr programs from using the transfer service. Kubernetes' side of
   * containerd 1.7 never hears of such an import. With containerd 2, such an export can be truncated without an error.
   * It is asked each time, for the program may have been upgraded.
   */
  async #flags(): Promise<readonly string[]> {
    const { stdout } = await this.#ctr('import', '--help')
    return /--local\b/.test(stdout) ? ['--local'] : []
  }

  /** Without a limit: how long an import takes depends on the image and the disk. */
  #ctr(command: string, ...args: readonly string[]): Promise<CommandResult> {
    return runCommand(this.#options.ctrPath, this.#words('images', command, ...args))
  }

  #words(...args: readonly string[]): readonly string[] {
    return ['-a', this.#options.endpoint, '-n', 'k8s.io', ...args]
  }

  async #lines(...args: readonly string[]): Promise<readonly string[]> {
    const result = await runCommand(this.#options.ctrPath, this.#words(...args))
    if (result.status !== 0) throw imageStoreFailed.make({ reason: this.#reason(result) })
    return result.stdout.split('\n').filter((line) => line !== '')
  }

  #reason({ status, stderr }: CommandResult): string {
    return stderr.trim() || `${this.#options.ctrPath} ended with ${status}`
  }

  /** What the runtime knows, to compare. */
  async #known(): Promise<string> {
    return JSON.stringify((await this.#deps.runtime.listImages()).map(({ id, tags }) => [id, ...tags]).toSorted())
  }
}
