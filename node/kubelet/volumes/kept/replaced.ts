// Keeps what a volume held before `shoal volume restore` replaced it, for `shoal volume revert`. Each version is a
// folder `.replaced/VOLUME@TIME`, so there is no separate note that a power cut could tear.
import { mkdir, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { ifMissing } from '../../../platform/failures.ts'
import { renameDurably } from '../../../platform/files/sync.ts'
import { removeUnmounted } from '../mount-table.ts'
import { replacedKeptMs } from './limits.ts'
import { hasFolder } from './notes.ts'

/** An earlier content of a volume. */
export interface Replaced {
  readonly volume: string
  readonly replacedMs: number
  readonly folder: string
}

const replacedFolder = (volumesDirectory: string): string => join(volumesDirectory, '.replaced')
const removingFolder = (volumesDirectory: string): string => join(replacedFolder(volumesDirectory), '.removing')

/** All that is kept on this node, oldest first. */
export async function listReplaced(volumesDirectory: string): Promise<readonly Replaced[]> {
  const parent = replacedFolder(volumesDirectory)
  const found = (await readdir(parent).catch(ifMissing([]))).flatMap((name) => {
    const [, volume, time] = /^(.+)@(\d+)$/.exec(name) ?? []
    return volume === undefined ? [] : [{ volume, replacedMs: Number(time), folder: join(parent, name) }]
  })
  return found.sort((a, b) => a.replacedMs - b.replacedMs)
}

/** Keeps the folder as the volume's newest earlier content, even if the clock was set back. */
export async function keepReplaced(volumesDirectory: string, { volume, replacedMs, folder }: Replaced): Promise<void> {
  const earlier = (await listReplaced(volumesDirectory)).filter((one) => one.volume === volume)
  const time = Math.max(Math.floor(replacedMs), ...earlier.map((one) => one.replacedMs + 1))
  await mkdir(replacedFolder(volumesDirectory), { recursive: true, mode: 0o700 })
  await renameDurably(folder, join(replacedFolder(volumesDirectory), `${volume}@${time}`))
}

/** Renames it first, so that a revert gets all of it or nothing. Calls must not overlap. */
export async function removeReplaced(volumesDirectory: string, { folder }: Replaced): Promise<void> {
  await renameDurably(folder, removingFolder(volumesDirectory)).catch(ifMissing(undefined))
  await removeUnmounted(removingFolder(volumesDirectory))
}

/** Removes what has expired, and what is left of volumes that are not among `volumes` and have no folder any more. */
export async function expireReplaced(
  volumesDirectory: string,
  volumes: readonly string[],
  nowMs: number,
): Promise<void> {
  await removeUnmounted(removingFolder(volumesDirectory))
  for (const one of await listReplaced(volumesDirectory)) {
    const hasVolume = volumes.includes(one.volume) || (await hasFolder(volumesDirectory, one.volume))
    if (!hasVolume || nowMs - one.replacedMs >= replacedKeptMs) await removeReplaced(volumesDirectory, one)
  }
}
