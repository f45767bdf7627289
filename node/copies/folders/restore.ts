// Restores one host folder from a copy: unpacks it on the same file system, sets the old contents aside if that was
// asked for, and moves the new ones in. The folder itself stays, since it may be a mount point. Each finished step is
// noted outside the folder, so a daemon may be killed anywhere.
import { lstat, mkdir, rm, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { keep, readKept } from '../../kubelet/kept-file.ts'
import { makeFolders } from '../../kubelet/volumes/guarded-paths.ts'
import { excluding, patternsWithin } from '../../objects/volumes/exclusions.ts'
import { isInFolder } from '../../objects/volumes/host-folders.ts'
import { ifMissing } from '../../platform/failures.ts'
import { mountPoints } from '../../platform/files/mount-points.ts'
import { notCopied } from '../errors.ts'
import { checkRoom } from '../filling/unpacking.ts'
import type { Copy } from '../model/copies.ts'
import type { FolderFill } from '../model/folders.ts'
import type { Restic } from '../restic/restic.ts'
import { locate, type Located, notData, setAsideMark, unpackingMark } from './source.ts'
import { hasData, moveIn, moveOut, sync } from './trees.ts'

/** What to restore where. */
export interface FolderRestore extends FolderFill {
  /** The name of the folder's PersistentVolume. */
  readonly volume: string
  readonly path: string
  readonly copy: Copy
  readonly volumesDirectory: string
  readonly open: () => Promise<Pick<Restic, 'folderName' | 'restore'>>
  /** Resolves when no container writes to the folder. */
  readonly whenUnused: () => Promise<void>
  readonly signal: AbortSignal
}

/** How far a restore is. */
interface Progress {
  readonly version: 1
  /** The restore and its copy. */
  readonly order: string
  readonly step: 'unpacking' | 'unpacked' | 'cleared' | 'done'
  /** The copy is unpacked in this folder, as `entry`. */
  readonly workshop: string
  readonly entry: string
  readonly aside: string
}

type Subject = Pick<FolderRestore, 'volume' | 'volumesDirectory'>

const progressFile = ({ volumesDirectory, volume }: Subject): string =>
  join(`${volumesDirectory}-seen`, 'restores', volume)

/** Removes what a restore has left that is finished or was cancelled. Contents that were set aside stay. */
export async function forgetRestore(subject: Subject): Promise<void> {
  const progress = await readKept<Progress>(progressFile(subject))
  if (progress !== undefined) await rm(progress.workshop, { recursive: true, force: true })
  await rm(progressFile(subject), { force: true })
}

async function noted(work: FolderRestore, progress: Progress, step: Progress['step']): Promise<Progress> {
  await keep(progressFile(work), { ...progress, step })
  return { ...progress, step }
}

/** How the paths of working folders begin: beside the folder, or in it if files cannot be renamed out of it. */
async function prefixFor({ path, type }: Located): Promise<string> {
  if (type !== 'folder') return path
  const [own, above] = await Promise.all([stat(path), stat(dirname(path))])
  return own.dev !== above.dev || (await mountPoints()).includes(path) ? `${path}/` : path
}

async function unpack(work: FolderRestore, target: Located, order: string): Promise<Progress> {
  await forgetRestore(work)
  const restic = await work.open()
  const prefix = await prefixFor(target)
  const workshop = prefix + unpackingMark + work.id
  const entry = join(workshop, await restic.folderName(work.copy.id))
  const aside = prefix + setAsideMark + work.id
  const progress: Progress = { version: 1, order, step: 'unpacking', workshop, entry, aside }
  await keep(progressFile(work), progress)
  try {
    await makeFolders(dirname(workshop))
    // Fails on whatever a container has put under this name.
    await mkdir(workshop, { mode: 0o700 })
    await checkRoom(workshop, work.copy)
    await restic.restore(work.copy.id, workshop)
    const found = await lstat(entry)
    if (!found.isDirectory() && !found.isFile()) throw notCopied.make({ reason: 'the copy contains no folder or file' })
    await sync(workshop)
  } catch (error) {
    await forgetRestore(work)
    throw error
  }
  return noted(work, progress, 'unpacked')
}

async function setAside(work: FolderRestore, { path, exclude }: Located, aside: string): Promise<void> {
  const mounts = await mountPoints()
  const staying = [...work.exclude, ...exclude.filter((pattern) => pattern.startsWith('/'))]
  const isMixed = (at: string): boolean =>
    patternsWithin(staying, at).length > 0 || mounts.some((mount) => isInFolder(mount, join(path, at)))
  await mkdir(aside, { recursive: true, mode: 0o700 })
  if (!(await lstat(aside)).isDirectory()) throw notCopied.make({ reason: `${aside} is a symbolic link` })
  const move = { from: Buffer.from(path), to: Buffer.from(join(aside, basename(path))), at: '' }
  await moveOut(move, excluding([...work.exclude, ...exclude]), isMixed)
  await sync(aside)
}

/** Does as much as the mode allows, and says what it did. Rejects with notCopied, and as restic does. */
export async function restoreFolder(work: FolderRestore): Promise<string> {
  const target = await locate(work.path, work.volumesDirectory)
  if (target.type === 'other') throw notData(work.path)
  const isExcluded = excluding([...work.exclude, ...target.exclude])
  const mustStay = async (): Promise<boolean> =>
    work.mode === 'if-empty' && (await hasData(Buffer.from(target.path), isExcluded))
  const order = `${work.id} ${work.copy.id}`
  let progress = await readKept<Progress>(progressFile(work))
  if (progress?.order !== order || progress.step === 'unpacking') {
    if (await mustStay()) return `${work.path} is not empty, and keeps its contents`
    progress = await unpack(work, target, order)
  }
  if (work.mode === 'prepare') return `The copy of ${work.path} is unpacked`
  if (progress.step === 'unpacked') {
    if (work.mode === 'replace') await work.whenUnused()
    work.signal.throwIfAborted()
    const isIntact = await lstat(progress.entry).then(() => true, ifMissing(false))
    if (!isIntact || (await mustStay())) {
      await forgetRestore(work)
      throw notCopied.make({ reason: `${work.path} was changed during the restore, and keeps its contents` })
    }
    if (work.mode === 'replace') await setAside(work, target, progress.aside)
    progress = await noted(work, progress, 'cleared')
  }
  if (progress.step === 'cleared') {
    await moveIn({ from: Buffer.from(progress.entry), to: Buffer.from(target.path), at: '' }, isExcluded)
    await sync(target.path)
    await noted(work, progress, 'done')
  }
  await rm(progress.workshop, { recursive: true, force: true })
  return `${work.path} is restored${work.mode === 'replace' ? `. Its former contents are in ${progress.aside}` : ''}`
}
