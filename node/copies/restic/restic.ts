// Runs restic, from 0.12 on, against one repository. It ends with the daemon, and gets its
// secrets by the environment, never as arguments. What is copied when, and what is kept, is decided elsewhere.
import { mkdir, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { assert } from '../../../protocol/base/assert.ts'
import { timestamp } from '../../base/clock.ts'
import { messageOf, ShoalError } from '../../base/errors.ts'
import { outputMarks } from '../../base/findings/output-marks.ts'
import { numberIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { Json } from '../../objects/json.ts'
import { isSnapshotId, portableFormat } from '../model/record.ts'
import { jsonIn } from '../model/stored.ts'
import { environmentWith, runCommand } from '../../platform/processes.ts'
import { copyDamaged, holderFailed, resticFailed } from '../errors.ts'
import { checkParts, reasonChars, trialExtractMs } from '../limits.ts'
import { configFile, type RepositoryFiles } from '../repository/files.ts'
import { memoryFiles, transferFile, transferKeys } from '../repository/memory-files.ts'
import { noteFiles, repairFiles } from './file-notes.ts'
import { openGateway } from './gateway.ts'
import { excludeOptions, unreadPaths } from './paths.ts'

/** A repository, and what opens it. */
export interface ResticAccess {
  readonly files: RepositoryFiles
  readonly repository: string
  readonly password: string
  /**
   * For restic's cache, which is encrypted as the repository is, and its files in the making. One run at a time has it.
   */
  readonly cacheDirectory: string
  /** No Pod waits for it. */
  readonly isBackground?: boolean
  /** A command runs it, perhaps on a system that lacks the programs that tie it to the daemon. */
  readonly isDirect?: boolean
  /** Ends the run. */
  readonly signal: AbortSignal
  /** Restic's standard input. */
  readonly input?: string
  /** Gets what restic prints, in place of the caller of `run`. */
  readonly onOutput?: (chunk: Buffer) => void
}

/**
 * Restic's exit statuses: not all files could be read; it cannot be started; it is not there; it was ended by a signal.
 */
const incomplete = 3
const notStarted = 126
const notFound = 127
const firstBySignal = 128
/** So much of a snapshot's id is kept. */
export const idChars = 12
/** It dies with the daemon, and is the first to be ended if memory runs out. */
export const expendable = ['--pdeathsig', 'KILL', 'choom', '-n', '1000', '--']
/** It comes last for processor and disk, without starving. */
const behind = ['nice', '-n', '19', 'ionice', '-t', '-c', '2', '-n', '7']
/** A trial restore reads everything from the holder, and takes no disk space. */
const uncached = ['--no-cache']
/** How restic says that what it has read is not what was written. */
const damageWords = /ciphertext verification failed|invalid (data|hash)|not found in (repository|index)/

/** How much of a snapshot a trial restore has verified within its limits. */
export type Extracted = 'all' | 'part' | 'nothing'

/** A snapshot, and the size of its files. */
export interface SavedSnapshot {
  readonly id: string
  readonly bytes: number
}

/** How a folder is saved. */
export interface BackupOptions {
  /** Only files that differ from this snapshot are read. */
  readonly parent: string | undefined
  /** Patterns as in objects/volumes/exclusions.ts. */
  readonly exclude?: readonly string[] | undefined
  /** Gets each path that cannot be read, as `unreadPaths` has it. Without it, such a path is a failure. */
  readonly onUnread?: (path: string) => void
}

/** Each function rejects with holderFailed, holderFull, copyDamaged or resticFailed. */
export class Restic {
  readonly #access: ResticAccess
  /** What restic has said of snapshots, by id. Each run takes half a second to derive the key. */
  readonly #snapshots = new Map<string, Json | undefined>()

  constructor(access: ResticAccess) {
    this.#access = access
  }

  /** What it was opened with. */
  get access(): ResticAccess {
    return this.#access
  }

  /** Makes the repository, by default in the format that every supported restic reads. */
  async init(format = portableFormat): Promise<void> {
    await this.run(['init', ...(await this.#ifSupported('init', `--repository-version=${format}`))])
  }

  /** Raises the format from 1 to 2, so that new data is compressed. Existing data stays as it is. */
  async enableCompression(): Promise<void> {
    // At the holder, restic would remove the config before it writes the new one.
    const changed = await this.#changeKeys(['migrate', 'upgrade_repo_v2'])
    await transferFile(changed, this.#access.files, this.#access.repository, configFile)
  }

  /** A config and a key that open this repository's data with another password. The repository is not changed. */
  keysFor(password: string): Promise<RepositoryFiles> {
    return this.#changeKeys(['key', 'passwd'], `${password}\n`)
  }

  /** Runs a command on a copy of the config and the keys, and resolves with that copy. */
  async #changeKeys(args: readonly string[], input = ''): Promise<RepositoryFiles> {
    const files = memoryFiles()
    await transferKeys(this.#access.files, files, this.#access.repository)
    await new Restic({ ...this.#access, files, input }).run([...args, ...uncached])
    return files
  }

  /** The version of the repository's format. */
  async format(): Promise<number | undefined> {
    return numberIn(await this.json(['cat', '--quiet', 'config']), 'version')
  }

  /**
   * Saves a folder as a new snapshot, reading only files that differ from `parent`. The folder itself is the snapshot's
   * one entry, so that its owner and mode are saved too. It fails if a single file cannot be read.
   */
  async backup(
    { folder, atMs }: { readonly folder: string; readonly atMs: number },
    parent: string | undefined,
    exclude?: readonly string[],
  ): Promise<SavedSnapshot> {
    const time = timestamp(atMs).replace('T', ' ').replace('Z', '')
    const tags = (await noteFiles(folder, this.#access.signal)).map((tag) => `--tag=${tag}`)
    return this.save(folder, { parent, exclude }, ['--time', time, ...tags])
  }

  /** The run of `restic backup` itself. */
  async save(
    folder: string,
    { parent, exclude = [], onUnread }: BackupOptions,
    more: readonly string[] = [],
  ): Promise<SavedSnapshot> {
    // Without a parent restic would choose one by its time, and a clock may have been wrong.
    const since = parent === undefined ? ['--force'] : ['--parent', checked(parent)]
    const options = ['--json', '--quiet', '--host', 'shoal', ...since, ...excludeOptions(folder, exclude), ...more]
    const acceptsIncomplete = (stderr: string): boolean => {
      const paths = unreadPaths(folder, stderr)
      for (const path of paths) onUnread?.(path)
      return onUnread !== undefined && paths.length > 0
    }
    const variables = {
      // Old versions report their progress 60 times a second in spite of --quiet, which would fill the daemon's memory.
      RESTIC_PROGRESS_FPS: '1',
      // Patterns and messages have the path as it is given here, also if it leads through a link.
      PWD: dirname(folder),
    }
    const output = await this.run(
      ['backup', ...options, '--', basename(folder)],
      dirname(folder),
      variables,
      acceptsIncomplete,
    )
    const summary = output
      .split('\n')
      .map(jsonIn)
      .findLast((line) => stringIn(line, 'message_type') === 'summary')
    const id = stringIn(summary, 'snapshot_id')
    if (!isSnapshotId(id)) throw resticFailed.make({ status: 0, reason: 'restic did not report a snapshot ID' })
    return { id: id.slice(0, idChars), bytes: numberIn(summary, 'total_bytes_processed') ?? 0 }
  }

  /** All snapshots, with their times as timestamps. */
  async snapshots(): Promise<readonly { readonly id: string; readonly at: string }[]> {
    const found = objectsIn(await this.json(['snapshots', '--json', '--quiet']))
    return found.map((one) => ({
      id: stringIn(one, 'id').slice(0, idChars),
      at: timestamp(Date.parse(stringIn(one, 'time'))),
    }))
  }

  /** The size of a snapshot's files. */
  async sizeOf(id: string): Promise<number> {
    const stats = await this.json(['stats', '--json', '--quiet', '--mode=restore-size', '--', checked(id)])
    return numberIn(stats, 'total_size') ?? 0
  }

  /** The name of the one folder that a snapshot has. */
  async folderName(id: string): Promise<string> {
    const [path = ''] = stringsIn(await this.#snapshot(id), 'paths')
    const name = basename(path)
    if (!/^[a-z0-9][a-z0-9.-]*$/.test(name)) throw copyDamaged.make({ reason: `the snapshot ${id} is missing` })
    return name
  }

  /** Writes a snapshot's one folder into `target`, with all owners, modes and attributes. It is not synced. */
  async restore(id: string, target: string, more: readonly string[] = []): Promise<void> {
    const tags = stringsIn(await this.#snapshot(id), 'tags')
    const sparse = await this.#ifSupported('restore', '--sparse')
    await this.run(['restore', '--quiet', `--target=${target}`, ...sparse, ...more, '--', checked(id)])
    await repairFiles(target, tags, this.#access.signal)
  }

  /** Decrypts all folders of a snapshot, and looks up the data of each file in the index. */
  async read(id: string, more: readonly string[] = []): Promise<void> {
    const stats = await this.json(['stats', '--json', '--quiet', '--mode=raw-data', ...more, '--', checked(id)])
    // Restic only warns of a snapshot that it does not find.
    const blobs = numberIn(stats, 'total_blob_count') ?? 0
    if (blobs === 0) throw copyDamaged.make({ reason: `the snapshot ${id} is missing` })
  }

  /**
   * Extracts the files of a snapshot, which verifies their checksums, and discards them. It stops after `maxBytes` or
   * at the deadline.
   */
  async restoreOnTrial(
    id: string,
    maxBytes: number,
    deadline = AbortSignal.timeout(trialExtractMs),
  ): Promise<Extracted> {
    const enough = new AbortController()
    let bytes = 0
    function onOutput(chunk: Buffer): void {
      bytes += chunk.length
      if (bytes > maxBytes) enough.abort()
    }
    const signal = AbortSignal.any([this.#access.signal, enough.signal, deadline])
    try {
      await new Restic({ ...this.#access, signal, onOutput }).run([
        'dump',
        '--quiet',
        ...uncached,
        '--',
        checked(id),
        '/',
      ])
      // Some versions end the archive at a damaged directory, and report success.
      await new Restic({ ...this.#access, signal }).read(id, uncached)
      return 'all'
    } catch (error) {
      this.#access.signal.throwIfAborted()
      if (deadline.aborted) return bytes === 0 ? 'nothing' : 'part'
      const reason = messageOf(error)
      // An attribute that tar cannot express ends the archive, but would not stop a real restore.
      if (enough.signal.aborted || reason.includes('archive/tar: ')) return 'part'
      throw resticFailed.is(error) && damageWords.test(reason) ? copyDamaged.make({ reason }, error) : error
    }
  }

  /** Like `check`, for a trial restore: reads one of `count` parts of the data. */
  async checkSample(turn: number, count: number): Promise<void> {
    await this.run(['check', '--quiet', ...uncached, `--read-data-subset=${(turn % count) + 1}/${count}`])
  }

  /** Removes these snapshots. A place of backups may keep some, so pruning is a run of its own, which sees them. */
  async forget(ids: readonly string[]): Promise<void> {
    await this.run(['forget', '--quiet', '--', ...ids.map(checked)])
  }

  /** Removes the data that no snapshot has. With `isFull` no data is written anew for that. */
  async prune(isFull: boolean): Promise<void> {
    await this.run(['prune', '--quiet', ...(isFull ? ['--max-unused=unlimited', '--max-repack-size=0'] : [])])
  }

  /**
   * Reads all that the repository says of its files, from the holder and not from the cache, and the data of one of
   * `checkParts` parts, counted from 0.
   */
  async check(part?: number): Promise<void> {
    const data = part === undefined ? [] : [`--read-data-subset=${(part % checkParts) + 1}/${checkParts}`]
    try {
      await this.run(['check', '--quiet', ...data])
    } catch (error) {
      if (!resticFailed.is(error) || isOfThisMachine(error.details)) throw error
      throw copyDamaged.make({ reason: error.details.reason }, error)
    }
  }

  async #snapshot(id: string): Promise<Json | undefined> {
    if (!this.#snapshots.has(id))
      this.#snapshots.set(id, objectsIn(await this.json(['snapshots', '--json', '--', checked(id)]))[0])
    return this.#snapshots.get(id)
  }

  /** The option, or nothing if this version of restic lacks it. */
  async #ifSupported(command: string, option: string): Promise<readonly string[]> {
    const help = await this.run([command, '--help'])
    return help.includes(option.replace(/=.*/, '')) ? [option] : []
  }

  /** Runs a command that prints JSON. Silence is a failure here, or it would pass for a snapshot that is missing. */
  async json(args: readonly string[]): Promise<Json> {
    const output = await this.run(args)
    // Some versions print their progress first, and `null` for an empty list.
    const value = jsonIn(/(\[[{\]]|\{|^null$).*/ms.exec(output)?.[0] ?? '')
    if (value !== undefined) return value
    throw resticFailed.make({ status: 0, reason: `restic ${args[0]} has printed no usable answer` })
  }

  /** Runs any command of restic; answers what it has printed. */
  async run(
    args: readonly string[],
    cwd?: string,
    variables: { readonly [name: string]: string } = {},
    acceptsIncomplete = (_stderr: string) => false,
  ): Promise<string> {
    const { files, repository, password, cacheDirectory, signal, onOutput, input = '' } = this.#access
    // Always the same, so that what a killed daemon has left there goes with the next run.
    const temporary = join(cacheDirectory, 'tmp')
    await mkdir(temporary, { recursive: true, mode: 0o700 })
    const gateway = await openGateway(files, repository)
    try {
      const env = environmentWith({
        RESTIC_REPOSITORY: gateway.url,
        RESTIC_PASSWORD: password,
        RESTIC_CACHE_DIR: cacheDirectory,
        TMPDIR: temporary,
        TZ: 'UTC',
        ...variables,
      })
      const [program, ...before] = commandFor(this.#access)
      const { status, stdout, stderr } = await runCommand(program, [...before, ...args], {
        env,
        input,
        onOutput,
        cwd: cwd ?? temporary,
        signal: AbortSignal.any([signal, gateway.failed]),
      })
      signal.throwIfAborted()
      if (gateway.failed.aborted) throw asHolderFailure(gateway.failed.reason)
      if (status === incomplete && acceptsIncomplete(stderr)) return stdout
      if (status !== 0) throw resticFailed.make({ status, reason: reasonOf(status, stderr) })
      return stdout
    } finally {
      gateway.close()
      await rm(temporary, { recursive: true, force: true })
    }
  }
}

function commandFor({ isDirect = false, isBackground = false }: ResticAccess): readonly [string, ...string[]] {
  return isDirect ? ['restic'] : ['setpriv', ...expendable, ...(isBackground ? behind : []), 'restic']
}

function checked(id: string): string {
  assert(isSnapshotId(id), 'the id of a snapshot')
  return id
}

/** What a holder's files have rejected with, as a typed error. */
export const asHolderFailure = (error: unknown): Error =>
  error instanceof ShoalError ? error : holderFailed.make({ reason: messageOf(error) }, error)

/** Whether a run has failed for want of something here, and says nothing about the repository. */
const isOfThisMachine = ({ status, reason }: { readonly status: number; readonly reason: string }): boolean =>
  status >= notStarted ||
  reason === outputMarks.restic ||
  /unknown (flag|command)/.test(reason) ||
  /no space left|quota exceeded|out of memory|cannot allocate|too many open files|read-only file system/i.test(reason)

/** One line of what restic has complained of, which with `--json` may be an object. */
function complaintIn(line: string): string {
  const said = jsonIn(line)
  if (said === undefined) return line
  return [stringIn(said, 'item'), stringIn(said, 'error', 'message') || stringIn(said, 'message')]
    .filter((part) => part !== '')
    .join(': ')
}

function reasonOf(status: number, stderr: string): string {
  if (status === notFound) return 'this node has no restic: install it there (apt install restic)'
  if (status >= firstBySignal)
    return `restic was killed by signal ${status - firstBySignal}, possibly because memory ran out`
  if (stderr.includes('unsupported repository version'))
    return 'restic on this node is too old for this copy: use another node, or install restic 0.14 or later'
  const said = stderr.trim().split('\n').slice(0, 3).map(complaintIn).join('; ').slice(0, reasonChars)
  return status === incomplete ? `restic cannot read all files: ${said}` : outputMarks.restic + said
}
