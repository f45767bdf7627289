// Makes a volume's folder hold one copy. The work is done beside it, and the folder gets its name only when all of it
// is on disk.
import { mkdir, realpath, rename, rm, statfs } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Clock } from '../../base/clock.ts'
import type { Copy } from '../model/copies.ts'
import { nestedEntry } from '../../objects/volumes/replacement.ts'
import { ifMissing } from '../../platform/failures.ts'
import { syncFileSystem } from '../../platform/files/sync.ts'
import { runCommand } from '../../platform/processes.ts'
import { notCopied } from '../errors.ts'
import type { Restic } from '../restic/restic.ts'
import { type Changes, changesIn } from './changes.ts'

/** Pause between two looks at how much is there. */
const measureEveryMs = 5000
/** A volume is not unpacked into the last so much of a disk: the peer's own state needs it. */
const spareBytes = 256_000_000

/** How the kubelet makes and removes the folders of volumes. */
export interface VolumeFolders {
  readonly make: (folder: string) => Promise<unknown>
  readonly remove: (folder: string) => Promise<void>
  /** Where a volume of this name is made; the kubelet removes what a daemon has left there. */
  readonly workshop: (volume: string) => string
}

export interface Unpacking {
  readonly restic: Pick<Restic, 'folderName' | 'restore' | 'run'>
  readonly copy: Copy
  /** What the folder holds now, if that is known. */
  readonly held: Copy | undefined
  readonly folder: string
  /** See `fillNested`. */
  readonly isNested?: boolean
  /** A place for the work, on the same file system. */
  readonly workshop: string
  /** Says how many percent are there. */
  readonly report: (percent: number) => void
  readonly signal: AbortSignal
}

/** Rejects with what restic rejects with, or notCopied; there is no folder then. */
export async function unpack(folders: VolumeFolders, clock: Clock, work: Unpacking): Promise<void> {
  const { restic, copy, folder, workshop, signal } = work
  const name = await restic.folderName(copy.id)
  const next = join(workshop, name)
  const changes = await changesSince(work, name)
  await folders.remove(workshop)
  await mkdir(workshop, { recursive: true, mode: 0o700 })
  try {
    if (changes === undefined) {
      await folders.remove(folder)
      await checkRoom(workshop, copy)
      if (work.isNested !== true) await folders.make(next)
      await measuring(clock, work, restic.restore(copy.id, workshop, [`--include=/${name}`]))
    } else {
      await rename(folder, next)
      await removeAll(workshop, changes.remove)
      if (changes.patterns.length > 0)
        await restic.restore(
          copy.id,
          workshop,
          changes.patterns.map((pattern) => `--include=${pattern}`),
        )
    }
    if ((await realpath(next)) !== join(await realpath(workshop), name))
      throw notCopied.make({ reason: 'the copy contains no folder' })
    const whole = work.isNested === true ? await nested(folders, next) : next
    await sync(whole)
    signal.throwIfAborted()
    await rename(whole, folder)
    await sync(folder)
  } finally {
    await folders.remove(workshop)
  }
}

/** Moves a file or folder into a new folder beside it, and answers that. */
async function nested(folders: VolumeFolders, entry: string): Promise<string> {
  const outer = `${entry}.outer`
  await folders.make(outer)
  await rename(entry, join(outer, nestedEntry))
  return outer
}

async function changesSince({ restic, copy, held }: Unpacking, name: string): Promise<Changes | undefined> {
  if (held?.repository !== copy.repository || held.holder !== copy.holder) return undefined
  const changes = changesIn(await restic.run(['diff', '--json', '--metadata', '--', held.id, copy.id]))
  return changes?.remove.every((path) => path.startsWith(`/${name}/`)) === true ? changes : undefined
}

async function removeAll(workshop: string, paths: readonly string[]): Promise<void> {
  const root = await realpath(workshop)
  for (const path of paths.map((one) => join(root, one))) {
    const above = await realpath(dirname(path)).catch(ifMissing(undefined))
    if (above !== dirname(path)) throw notCopied.make({ reason: 'the copy contains a path through a symbolic link' })
    await rm(path, { recursive: true, force: true })
  }
}

/** Rejects with notCopied unless the folder's disk has room for the copy. */
export async function checkRoom(workshop: string, { bytes }: Copy): Promise<void> {
  const { bavail, bsize, blocks } = await statfs(workshop)
  const freeBytes = bavail * bsize - Math.min(spareBytes, (blocks * bsize) / 20)
  const megabytes = (count: number): string => `${Math.max(0, Math.round(count / 1e6))} MB`
  if (bytes > freeBytes)
    throw notCopied.make({
      reason: `it needs ${megabytes(bytes)}, but the disk has only ${megabytes(freeBytes)} available`,
    })
}

/** Restic 0.14 says nothing of its progress. */
async function measuring(clock: Clock, { workshop, copy, report }: Unpacking, restoring: Promise<void>): Promise<void> {
  let isOver = false
  const measure = async (): Promise<void> => {
    const kibibytes = Number.parseInt((await runCommand('du', ['-sk', '--', workshop])).stdout, 10) || 0
    if (isOver) return
    report(Math.min(99, Math.floor((100 * kibibytes * 1024) / Math.max(1, copy.bytes))))
    timer = clock.after(measureEveryMs, () => void measure())
  }
  let timer = clock.after(measureEveryMs, () => void measure())
  await restoring.finally(() => {
    isOver = true
    timer.cancel()
  })
}

/** A power cut must not take back what the volume is said to hold. */
const sync = (folder: string): Promise<void> => syncFileSystem(folder, (reason) => notCopied.make({ reason }))
