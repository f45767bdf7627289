// Preserves what older versions of restic lose: link targets that are not UTF-8 (before 0.16.1), and the holes of
// sparse files (before 0.15). Such files are noted in tags of the snapshot, and repaired after a restore. Notes are
// always written, since any version may restore the snapshot. Paths are Latin-1 strings here, one character for each
// byte.
import { isUtf8 } from 'node:buffer'
import type { BigIntStats } from 'node:fs'
import { lchown, lstat, lutimes, open, readlink, realpath, symlink, unlink } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { numberIn, objectsIn, stringIn } from '../../objects/access.ts'
import { ifMissing } from '../../platform/failures.ts'
import { mustSucceed, outputOf } from '../../platform/piped-programs.ts'
import { runCommand } from '../../platform/processes.ts'
import { notCopied } from '../errors.ts'
import { jsonIn } from '../model/stored.ts'

/** The number is the version of the format: JSON, gzip, base64url, cut into tags. */
const tagPrefix = 'shoal-files-1:'
/** Linux limits one argument to 128 KiB, and all to 2 MiB. A volume whose notes need more tags is not copied. */
const tagChars = 100_000
const maxTags = 10
const maxNotesBytes = 32 * 2 ** 20
/** Smaller holes are not noted, and of more sparse files only those with the largest holes are. */
const minHoleBytes = 2 ** 20
const maxSparseFiles = 5000
const blockBytes = 512

/** The files that need a repair, by paths that begin with the name of the snapshot's folder. */
export interface FileNotes {
  readonly links: { readonly path: string; readonly target: string }[]
  readonly sparse: { readonly path: string; readonly holeBytes: number }[]
}

const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1')

/** Lists the links whose target is not ASCII, and the large files, each as three fields. */
async function* candidatesIn(folder: string): AsyncGenerator<readonly string[]> {
  const links = ['-lname', '*[! -~]*', '-printf', 'link\\0%P\\0%l\\0']
  const files = ['-type', 'f', '-size', `+${minHoleBytes - 1}c`, '-printf', 'file\\0%P\\0%s %b\\0']
  // Status 1 means that a file cannot be read, which restic reports next.
  const output: AsyncIterable<Buffer> = outputOf('find', [folder, ...links, '-o', ...files], (status, said) =>
    status === 1 ? undefined : mustSucceed(status, said),
  )
  let rest = ''
  for await (const chunk of output) {
    const fields = (rest + chunk.toString('latin1')).split('\0')
    while (fields.length > 3) yield fields.splice(0, 3)
    rest = fields.join('\0')
  }
}

/** The notes for a snapshot of this folder, whose path is absolute. */
export async function notesOf(folder: string, signal: AbortSignal): Promise<FileNotes> {
  const { links, sparse }: FileNotes = { links: [], sparse: [] }
  for await (const [kind, name, detail = ''] of candidatesIn(folder)) {
    signal.throwIfAborted()
    const path = name === '' ? basename(folder) : `${basename(folder)}/${name}`
    if (kind === 'file') {
      const [sizeBytes = 0, blocks = 0] = detail.split(' ').map(Number)
      const holeBytes = sizeBytes - blocks * blockBytes
      if (holeBytes >= minHoleBytes) sparse.push({ path, holeBytes })
    } else if (!isUtf8(bytesOf(detail))) links.push({ path, target: detail })
  }
  return { links, sparse: sparse.sort((a, b) => b.holeBytes - a.holeBytes).slice(0, maxSparseFiles) }
}

/** The tags for a snapshot of this folder. Rejects with notCopied. */
export const noteFiles = async (folder: string, signal: AbortSignal): Promise<readonly string[]> =>
  tagsOf(await notesOf(folder, signal))

/** The notes as tags; mostly none. Throws notCopied. */
export function tagsOf(notes: FileNotes): readonly string[] {
  const [first] = [...notes.links, ...notes.sparse]
  if (first === undefined) return []
  const json = Buffer.from(JSON.stringify(notes))
  const encoded = gzipSync(json).toString('base64url')
  const length = Math.ceil(encoded.length / tagChars)
  if (length > maxTags || json.length > maxNotesBytes) {
    const example = JSON.stringify(first.path)
    throw notCopied.make({ reason: `too many links have a target that is not UTF-8: change them, such as ${example}` })
  }
  return Array.from({ length }, (_, index) => tagPrefix + encoded.slice(index * tagChars, (index + 1) * tagChars))
}

/** Undefined if the file is missing, or behind a link or `..`: a guest writes the notes of its own volumes. */
async function statDirect(path: string): Promise<BigIntStats | undefined> {
  const parent = await realpath(bytesOf(dirname(path)), 'latin1').catch(ifMissing(undefined))
  if (parent !== dirname(path) || path.endsWith('/')) return undefined
  return lstat(bytesOf(path), { bigint: true }).catch(ifMissing(undefined))
}

const setTimes = (path: Buffer, { atimeNs, mtimeNs }: BigIntStats): Promise<void> =>
  lutimes(path, Number(atimeNs) / 1e9, Number(mtimeNs) / 1e9)

async function repairLink(path: string, target: string): Promise<void> {
  const [link, parent] = [bytesOf(path), bytesOf(dirname(path))]
  const before = await statDirect(path)
  if (before?.isSymbolicLink() !== true || (await readlink(link, 'latin1')) === target) return
  const parentBefore = await lstat(parent, { bigint: true })
  await unlink(link)
  await symlink(bytesOf(target), link)
  await lchown(link, Number(before.uid), Number(before.gid))
  await setTimes(link, before)
  await setTimes(parent, parentBefore)
}

/** Node cannot set a time to the nanosecond. A file system without holes keeps the zeros, which read the same. */
const digScript = `times=$(mktemp) && touch -r "$0" "$times" || exit
fallocate --dig-holes "$0"
touch -r "$times" "$0" && rm "$times"`

async function digHoles(path: string, holeBytes: number, signal: AbortSignal): Promise<void> {
  const file = await statDirect(path)
  if (file?.isFile() !== true) return
  const presentHoleBytes = Number(file.size) - Number(file.blocks) * blockBytes
  if (holeBytes - presentHoleBytes < minHoleBytes) return
  // An argument cannot hold a name that is not UTF-8.
  await using handle = await open(bytesOf(path))
  const { status, stderr } = await runCommand('sh', ['-c', digScript, `/proc/${process.pid}/fd/${handle.fd}`], {
    signal,
  })
  if (status !== 0) throw notCopied.make({ reason: `a sparse file cannot be restored: ${stderr.trim()}` })
}

/** Repairs the noted files of a snapshot with these tags, as far as they were restored into `target`. */
export async function repairFiles(target: string, tags: readonly string[], signal: AbortSignal): Promise<void> {
  const parts = tags.filter((tag) => tag.startsWith(tagPrefix)).map((tag) => tag.slice(tagPrefix.length))
  if (parts.length === 0) return
  const json = gunzipSync(Buffer.from(parts.join(''), 'base64url'), { maxOutputLength: maxNotesBytes })
  const notes = jsonIn(json.toString())
  const root = await realpath(target, 'latin1')
  // A character beyond Latin-1 could turn into a slash after the path was checked.
  const pathOf = (name: string): string => bytesOf(`${root}/${name}`).toString('latin1')
  for (const link of objectsIn(notes, 'links'))
    await repairLink(pathOf(stringIn(link, 'path')), stringIn(link, 'target'))
  for (const file of objectsIn(notes, 'sparse'))
    await digHoles(pathOf(stringIn(file, 'path')), numberIn(file, 'holeBytes') ?? 0, signal)
}
