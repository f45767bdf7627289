// This machine in an upgrade: packages on its disk, whose names are their hashes, and the script that takes the machine
// from one version to another. Everything lies in files, since the daemon that begins a change is not the one that sees
// its end.
import { createHash } from 'node:crypto'
import { createReadStream, createWriteStream, existsSync } from 'node:fs'
import { mkdir, mkdtemp, open, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { type Build, buildIn, installedPlace } from '../platform/build.ts'
import { ifMissing } from '../platform/failures.ts'
import { writeFileAtomic } from '../platform/files/atomic-write.ts'
import { renameDurably, syncFolder } from '../platform/files/sync.ts'
import { commandLine } from '../platform/process-table.ts'
import { runCommand, startApart } from '../platform/processes.ts'
import { parseObject } from '../peer/records.ts'
import { notAPackage } from './errors.ts'
import { type Attempt, attemptRecord, type Package, type Wish } from './records.ts'

/**
 * Its path is the same in all versions: a daemon refuses a package without that folder, and the daemon that follows it
 * recognises by the path that the script still runs.
 */
const script = join(import.meta.dirname, '../daemon/upgrading/change-version.sh')
/** Begins what the command says of an error. */
const errorMark = 'shoal: '
const isHash = (name: string): boolean => /^[0-9a-f]{64}$/.test(name)

/** Hash and length of what a stream brings, on its way into a file. */
async function write(stream: Readable, file: string): Promise<Package> {
  const hash = createHash('sha256')
  let sizeBytes = 0
  await pipeline(
    stream,
    async function* (chunks: AsyncIterable<Buffer>) {
      for await (const chunk of chunks) {
        hash.update(chunk)
        sizeBytes += chunk.length
        yield chunk
      }
    },
    createWriteStream(file),
  )
  return { hash: hash.digest('hex'), sizeBytes }
}

/** Whether this daemon is that of `shoal install` or of the Debian package, on a machine with systemd. */
export const isInstalledHere = (): boolean =>
  import.meta.dirname.startsWith(`${installedPlace}/`) && existsSync('/run/systemd/system')

export class Station {
  /** What this daemon was started from. */
  readonly build: Build
  readonly #folder: string
  /** The last attempt, once its end is known. */
  #ended: Attempt | undefined
  /** Packages that somebody has sent, and that no wish names yet. */
  readonly #offered = new Set<string>()

  /** `folder` is on disk and this one's alone. */
  constructor(build: Build, folder: string) {
    this.build = build
    this.#folder = folder
  }

  /** That of this machine; undefined where the daemon runs from a checkout, or no systemd would start another one. */
  static async here(folder: string): Promise<Station | undefined> {
    if (!isInstalledHere()) return undefined
    const build = await buildIn(installedPlace)
    return build === undefined ? undefined : new Station(build, folder)
  }

  /** Where the package of this hash lies, if it does. */
  packageFile(hash: string): string | undefined {
    const file = join(this.#folder, hash)
    return isHash(hash) && existsSync(file) ? file : undefined
  }

  /** Keeps a package that somebody sends; its name is what it is. No tidying removes it before its `release`. */
  async keep(stream: Readable): Promise<Package> {
    return this.#receive(async (file) => {
      const found = await write(stream, file)
      this.#offered.add(found.hash)
      await this.#store(file, found.hash)
      return found
    })
  }

  /** A wish names the package that was sent by now, or none will. */
  release(hash: string): void {
    this.#offered.delete(hash)
  }

  /** Keeps the package that `fetch` writes into a file, if it is that one; false otherwise. */
  async fetch(wanted: Package, fetch: (file: string) => Promise<boolean>): Promise<boolean> {
    return this.#receive(async (file) => {
      if (!(await fetch(file))) return false
      const hash = createHash('sha256')
      await pipeline(createReadStream(file), hash)
      if (hash.digest('hex') !== wanted.hash) return false
      await this.#store(file, wanted.hash)
      return true
    })
  }

  /** A package that has its name is not fetched again, so it must be on disk first. */
  async #store(file: string, hash: string): Promise<void> {
    const handle = await open(file)
    await handle.sync().finally(() => handle.close())
    await renameDurably(file, join(this.#folder, hash))
  }

  async #receive<T>(use: (file: string) => Promise<T>): Promise<T> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    const own = await mkdtemp(join(this.#folder, 'part-'))
    try {
      return await use(join(own, 'package'))
    } finally {
      await rm(own, { recursive: true, force: true })
    }
  }

  /** The build in a package that lies here. Throws SHOAL_NOT_A_PACKAGE. */
  async describe(hash: string): Promise<Build> {
    return this.#receive(async (folder) => {
      await mkdir(folder)
      // Of the packages only their folders: one of them is named after the processor.
      const { status, stderr } = await runCommand('tar', [
        '-xf',
        join(this.#folder, hash),
        '-C',
        folder,
        '--exclude=shoal/bundle',
        '--exclude=shoal/node_modules/*/*',
      ])
      const build = status === 0 ? await buildIn(join(folder, 'shoal')) : undefined
      if (build === undefined)
        throw notAPackage.make({ reason: stderr.trim().split('\n')[0] || 'it does not contain Shoal' })
      // What such a version does on a machine nobody would hear of.
      if (!existsSync(join(folder, 'shoal/node/daemon/upgrading')))
        throw notAPackage.make({ reason: `version ${build.version} is too old for rolling upgrades` })
      return build
    })
  }

  /** Begins to change this machine as the wish has it; this daemon ends in the course of that. */
  async begin(wish: Wish): Promise<void> {
    this.#ended = undefined
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    await rm(join(this.#folder, 'result'), { force: true })
    const note = (more: object): Promise<void> =>
      writeFileAtomic(
        join(this.#folder, 'attempt'),
        JSON.stringify({ id: wish.id, aim: wish.aim, build: wish.build.id, ...more }),
        { flush: true },
      )
    await note({})
    await syncFolder(this.#folder)
    await note({ pid: startApart(script, [wish.aim, this.#folder, wish.package.hash]) })
  }

  /** The last change of this machine, and how it ended if it has; undefined if there was none. */
  async attempt(): Promise<Attempt | undefined> {
    if (this.#ended !== undefined) return this.#ended
    const begun = parseObject(await readFile(join(this.#folder, 'attempt')).catch(ifMissing(undefined)))
    if (begun === undefined) return undefined
    const runs = typeof begun['pid'] === 'number' && commandLine(begun['pid']).includes(script)
    // Asked in this order: a script that has ended has written its result.
    const written = await readFile(join(this.#folder, 'result'), 'utf8').catch(ifMissing(''))
    // The script does not sync it. Without its status it counts as not written.
    const result = /^\d/.test(written) ? written : undefined
    if (result === undefined && runs) return attemptRecord({ ...begun, outcome: 'begun' })
    const [status, ...words] = result?.trim().split('\n') ?? []
    const errors = words.filter((line) => line.startsWith(errorMark))
    // If the machine was switched off in the middle, it has what its daemon runs.
    const isWell =
      result === undefined ? (begun['build'] === this.build.id) === (begun['aim'] === 'forward') : status === '0'
    const reason =
      result === undefined
        ? 'it stopped in the middle'
        : (errors.at(-1)?.slice(errorMark.length) ?? words.at(-1) ?? `status ${status}`)
    this.#ended = attemptRecord({ ...begun, outcome: isWell ? 'well' : 'undone', ...(isWell ? {} : { reason }) })
    return this.#ended
  }

  /** Removes what is not needed any more: packages but the one of this hash, and with `isOver` the version before. */
  async tidy(needed: string | undefined, isOver: boolean): Promise<void> {
    const names = await readdir(this.#folder).catch(ifMissing([]))
    for (const name of names)
      if (isHash(name) && name !== needed && !this.#offered.has(name))
        await rm(join(this.#folder, name), { force: true })
    if (isOver) await rm(`${installedPlace}.before`, { recursive: true, force: true })
  }
}

/** What others use of it. */
export type StationView = Pick<Station, keyof Station>
