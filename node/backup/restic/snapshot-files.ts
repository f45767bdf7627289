// Lists and extracts the files of one snapshot with the restic of the machine that runs the command. It only reads the
// repository. Paths are lists of names below the volume's own folder.
import { chmod, lstat, mkdir, mkdtemp, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { StringDecoder } from 'node:string_decoder'
import { messageOf } from '../../base/errors.ts'
import { copyDamaged, holderFailed, resticFailed } from '../../copies/errors.ts'
import { escaped } from '../../copies/filling/changes.ts'
import { jsonIn } from '../../copies/model/stored.ts'
import { Restic, type ResticAccess } from '../../copies/restic/restic.ts'
import { numberIn, stringIn } from '../../objects/access.ts'
import { segmentsOf } from '../../objects/volumes/host-folders.ts'
import { ifMissing } from '../../platform/failures.ts'
import { runCommand } from '../../platform/processes.ts'
import { unstartedStatus } from '../../platform/standing-shells.ts'
import { filesUnreadable, noSuchFile, notExtracted, resticNeeded } from './errors.ts'

/** A snapshot, and what opens it. */
export interface SnapshotAccess extends Pick<ResticAccess, 'files' | 'repository' | 'password'> {
  readonly id: string
}

/** An entry of a snapshot. */
export interface SavedFile {
  readonly path: string
  /** As restic has it: `file`, `dir`, `symlink`, … */
  readonly type: string
  readonly sizeBytes: number
  readonly modified: string
}

/** Opens a snapshot for the time of `use`. Rejects with the errors of errors.ts, and with those of the holder. */
export async function withSnapshotFiles(
  { id, ...repository }: SnapshotAccess,
  signal: AbortSignal,
  use: (files: SnapshotFiles) => Promise<void>,
): Promise<void> {
  const cacheDirectory = await mkdtemp(join(tmpdir(), 'shoal-files-'))
  try {
    await use(new SnapshotFiles({ ...repository, signal, cacheDirectory, isDirect: true }, id))
  } catch (error) {
    throw forCommand(error)
  } finally {
    await rm(cacheDirectory, { recursive: true, force: true })
  }
}

/** The errors of copies speak of the volume's node, which has no part in this. */
function forCommand(error: unknown): unknown {
  const reason = messageOf(error)
  if (resticFailed.is(error) && error.details.status === unstartedStatus)
    return resticNeeded.make({ state: 'not installed' }, error)
  if (resticFailed.is(error) && reason.includes('too old for this copy'))
    return resticNeeded.make({ state: 'too old for compressed data' }, error)
  const isOfCopies = [resticFailed, copyDamaged, holderFailed].some((kind) => kind.is(error))
  return isOfCopies ? filesUnreadable.make({ reason }, error) : error
}

export class SnapshotFiles {
  readonly #access: ResticAccess
  readonly #restic: Restic
  readonly #id: string

  constructor(access: ResticAccess, id: string) {
    this.#access = access
    this.#restic = new Restic(access)
    this.#id = id
  }

  /** Reports a file, or the entries of a folder, as they are read. */
  async list(path: readonly string[], isRecursive: boolean, onFile: (file: SavedFile) => void): Promise<void> {
    const top = await this.#restic.folderName(this.#id)
    const decoder = new StringDecoder()
    let rest = ''
    let isFound = false
    function onOutput(chunk: Buffer): void {
      const lines = (rest + decoder.write(chunk)).split('\n')
      rest = lines.pop() ?? ''
      for (const entry of lines.map(jsonIn)) {
        const type = stringIn(entry, 'type')
        const names = segmentsOf(stringIn(entry, 'path')).slice(1)
        if (type === '' || names.length < path.length) continue
        isFound = true
        if (type === 'dir' && names.length === path.length) continue
        const sizeBytes = numberIn(entry, 'size') ?? 0
        onFile({ path: names.join('/'), type, sizeBytes, modified: stringIn(entry, 'mtime') })
      }
    }
    const args = ['ls', '--json', ...(isRecursive ? ['--recursive'] : []), '--', this.#id, join('/', top, ...path)]
    await new Restic({ ...this.#access, onOutput }).run(args)
    if (!isFound) throw noSuchFile.make({ path: path.join('/') })
  }

  /** Writes a file or folder to `target`, an absolute path that must not exist. It appears there only when complete. */
  async extract(path: readonly string[], target: string): Promise<void> {
    const cannotWrite = (error: unknown): never => {
      throw notExtracted.make({ target, reason: messageOf(error) }, error)
    }
    const checkFree = async (): Promise<void> => {
      const existing = await lstat(target).catch(ifMissing(undefined)).catch(cannotWrite)
      if (existing !== undefined) throw notExtracted.make({ target, reason: 'it already exists' })
    }
    await checkFree()
    const names = [await this.#restic.folderName(this.#id), ...path]
    await mkdir(dirname(target), { recursive: true }).catch(cannotWrite)
    const staging = await mkdtemp(join(dirname(target), '.shoal-extract-')).catch(cannotWrite)
    try {
      await this.#restic.restore(this.#id, staging, [`--include=${escaped(join('/', ...names))}`])
      await checkFree()
      if (!(await moveOut(staging, names, target).catch(cannotWrite))) throw noSuchFile.make({ path: path.join('/') })
    } finally {
      // Only root can empty a read-only folder.
      await runCommand('chmod', ['-R', 'u+rwX', staging])
      await rm(staging, { recursive: true, force: true })
    }
  }
}

/** Renames an entry below `folder`, without following links. Resolves with whether it was there. */
async function moveOut(folder: string, [name = '', ...below]: readonly string[], target: string): Promise<boolean> {
  const path = join(folder, name)
  const found = await lstat(path).catch(ifMissing(undefined))
  if (found === undefined) return false
  // A rename writes to the parent folder, and to a folder that is moved.
  if (found.isDirectory()) await chmod(path, found.mode | 0o700)
  if (below.length > 0) return found.isDirectory() && moveOut(path, below, target)
  await rename(path, target)
  if (found.isDirectory()) await chmod(target, found.mode)
  return true
}
