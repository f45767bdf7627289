// Packs and unpacks the local side of `shoal cp`. An archive from a container is not trusted: whatever it names,
// nothing outside the target is written, and no link leads out of it.
import { chmod, lstat, mkdir, mkdtemp, readdir, realpath, rename, rm, symlink } from 'node:fs/promises'
import { basename, dirname, isAbsolute, join, resolve } from 'node:path'
import { Readable } from 'node:stream'
import { create, extract, ReadEntry } from 'tar'
import { messageOf } from '../../base/errors.ts'
import { isWithin } from '../../deploy/compose/disk.ts'
import { expecting } from '../../platform/failures.ts'
import { copyFailed } from './errors.ts'

const ownerOnly = 0o700

/** How to unpack. */
export interface Unpacking {
  readonly input: AsyncIterable<Uint8Array>
  readonly keepsOwners: boolean
  /** Hears of each entry that is left out. */
  readonly onSkipped: (problem: string) => void
}

/** The content of a folder, and with `withRoot` its own mode too. Undefined if that is nothing. */
export async function packFolder(folder: string, withRoot: boolean): Promise<Readable | undefined> {
  const names = withRoot ? ['.'] : (await readdir(folder)).map((name) => `./${name}`)
  return names.length === 0
    ? undefined
    : Readable.from(create({ cwd: folder, strict: true }, names), { objectMode: false })
}

/** One file or link, under another name. */
export function packFile(path: string, name: string): Readable {
  const archive = create({ cwd: dirname(path), strict: true, onWriteEntry: (entry) => void (entry.path = name) }, [
    `./${basename(path)}`,
  ])
  return Readable.from(archive, { objectMode: false })
}

/** Answers why not, if the link would lie or lead outside `root`. The library refuses every link to another link. */
async function addLink(root: string, path: string, target: string): Promise<string | undefined> {
  const place = resolve(root, path)
  const parent = await realpath(dirname(place))
  // After a name, which may itself be a link, `..` could lead anywhere.
  const climbsLate = target
    .replace(/^(\.\.?(\/|$))*/, '')
    .split('/')
    .includes('..')
  const staysInside = !isAbsolute(target) && !climbsLate && isWithin(resolve(parent, target), root)
  if (!isWithin(parent, root) || !staysInside) return `a link to ${target}, which may lead outside the copy`
  await rm(place, { force: true })
  await symlink(target, place)
  return undefined
}

/** Unpacks into a folder, which is created if only its parent exists. */
export async function unpackFolder(folder: string, { input, keepsOwners, onSkipped }: Unpacking): Promise<void> {
  // A new folder is private until its mode is known.
  const isNew = await mkdir(folder, ownerOnly).then(() => true, expecting(['EEXIST'], false))
  let folderMode = ownerOnly
  const links = new Map<string, string>()
  const filter = (path: string, { type, mode = 0, linkpath = '' }: ReadEntry): boolean => {
    if (path === './') folderMode |= mode & 0o755
    if (type === 'SymbolicLink') links.set(path, linkpath)
    return type !== 'SymbolicLink'
  }
  // The library stops at the archive's end mark, but a failure of the sender comes after that.
  const chunks = input[Symbol.asyncIterator]()
  const unclosable = { [Symbol.asyncIterator]: () => ({ next: () => chunks.next() }) }
  try {
    await extract({
      input: unclosable,
      cwd: folder,
      filter,
      preserveOwner: keepsOwners,
      onwarn: (_code, message, { entry }) =>
        onSkipped(`${entry instanceof ReadEntry ? entry.path : folder}: ${message}`),
    })
    for await (const _padding of unclosable) continue
  } finally {
    await chunks.return?.()
  }
  const root = await realpath(folder)
  for (const [path, target] of links) {
    const problem = await addLink(root, path, target).catch(messageOf)
    if (problem !== undefined) onSkipped(`${path}: ${problem}`)
  }
  if (isNew) await chmod(folder, folderMode)
}

/** Unpacks the entry `name` as `path`. An existing file is replaced only by a complete copy. */
export async function unpackFile(path: string, name: string, unpacking: Unpacking): Promise<void> {
  const staging = await mkdtemp(join(dirname(path), '.shoal-cp-'))
  const problems: string[] = []
  try {
    await unpackFolder(staging, { ...unpacking, onSkipped: (problem) => problems.push(problem) })
    if (problems.length > 0) throw copyFailed.make({ reason: problems.join('; ') })
    if ((await lstat(join(staging, name))).isDirectory())
      throw copyFailed.make({ reason: `${name} has become a folder` })
    await rename(join(staging, name), path)
  } finally {
    await rm(staging, { recursive: true, force: true })
  }
}
