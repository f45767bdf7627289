// Packs and unpacks the local side of `shoal cp`. An archive from a container is not trusted: whatever it names, nothing
// outside the target is written, and no link leads out of it.
import { lstat, mkdir, mkdtemp, readdir, rename, rm } from 'node:fs/promises'
import { basename, dirname, isAbsolute, join } from 'node:path'
import { Readable } from 'node:stream'
import { create, extract, ReadEntry } from 'tar'
import { expecting } from '../../platform/failures.ts'
import { copyFailed } from './errors.ts'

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

/** Unpacks into a folder, which is created if only its parent exists. */
export async function unpackFolder(folder: string, { input, keepsOwners, onSkipped }: Unpacking): Promise<void> {
  await mkdir(folder).catch(expecting(['EEXIST'], undefined))
  const filter = (path: string, entry: ReadEntry): boolean => {
    // The library would make such a link relative, and so point it at something else.
    const isAbsoluteLink = isAbsolute(entry.linkpath ?? '')
    if (isAbsoluteLink) onSkipped(`${path}: a link to the absolute path ${entry.linkpath}`)
    return !isAbsoluteLink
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
