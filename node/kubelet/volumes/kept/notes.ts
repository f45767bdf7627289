// The notes on disk that say which folders belong to deleted volumes. A kept folder stays where it is, so a volume that
// comes back under its name simply has it. Of a Pod that takes a folder back and a removal only one wins: both begin by
// moving the same note away.
import { readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { stringIn } from '../../../objects/access.ts'
import type { PersistentVolume } from '../../../objects/generated/core-v1.ts'
import type { Json } from '../../../objects/json.ts'
import { type DeletedVolume, deletedVolumeIn, undeletedAnnotation } from '../../../objects/volumes/deleted.ts'
import { ifMissing } from '../../../platform/failures.ts'
import { renameDurably } from '../../../platform/files/sync.ts'
import { keep, readKept } from '../../kept-file.ts'
import { removeUnmounted } from '../mount-table.ts'

/** A kept folder, and the uid that its volume had. */
export interface Note extends DeletedVolume {
  readonly uid: string
}

const noteVersion = 1
const keptEnding = '.json'
const removingEnding = '.removing'

/** No volume has a name that begins with a dot. */
const notesFolder = (volumesDirectory: string): string => join(volumesDirectory, '.deleted')
const notePath = (volumesDirectory: string, volume: string, ending: string): string =>
  join(notesFolder(volumesDirectory), volume + ending)
const exists = (path: string): Promise<boolean> => stat(path).then(() => true, ifMissing(false))

/** Whether the volume has a folder: one that no Pod has used has none. */
export const hasFolder = (volumesDirectory: string, volume: string): Promise<boolean> =>
  exists(join(volumesDirectory, volume))

/** Resolves when the note is on the disk. */
export const writeNote = (volumesDirectory: string, note: Note): Promise<void> =>
  keep(notePath(volumesDirectory, note.volume, keptEnding), { version: noteVersion, ...note })

/** The folder is a volume's again. */
export const dropNote = (volumesDirectory: string, volume: string): Promise<void> =>
  rm(notePath(volumesDirectory, volume, keptEnding), { force: true })

/** What an earlier daemon left. */
export interface Notes {
  readonly kept: readonly Note[]
  /** Volumes whose folders it had begun to remove. */
  readonly removing: readonly string[]
  /** Volumes whose notes are damaged; their folders are left alone. */
  readonly unreadable: readonly string[]
}

async function readNote(volumesDirectory: string, volume: string): Promise<Note | undefined> {
  try {
    const json = await readKept<Json>(notePath(volumesDirectory, volume, keptEnding))
    const deleted = deletedVolumeIn(json)
    return deleted?.volume === volume ? { ...deleted, uid: stringIn(json, 'uid') } : undefined
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

/** Reads all notes. Those of folders that somebody has removed by hand are dropped. */
export async function readNotes(volumesDirectory: string): Promise<Notes> {
  const files = await readdir(notesFolder(volumesDirectory)).catch(ifMissing([]))
  const volumesWith = (ending: string): readonly string[] =>
    files.filter((file) => file.endsWith(ending)).map((file) => file.slice(0, -ending.length))
  const kept: Note[] = []
  const unreadable: string[] = []
  for (const volume of volumesWith(keptEnding)) {
    const note = await readNote(volumesDirectory, volume)
    if (!(await hasFolder(volumesDirectory, volume))) await dropNote(volumesDirectory, volume)
    else if (note === undefined) unreadable.push(volume)
    else kept.push(note)
  }
  return { kept, removing: volumesWith(removingEnding), unreadable }
}

/** From now on the folder cannot come back. False if a Pod has taken it back before. */
export function beginRemoval(volumesDirectory: string, volume: string): Promise<boolean> {
  const moved = renameDurably(
    notePath(volumesDirectory, volume, keptEnding),
    notePath(volumesDirectory, volume, removingEnding),
  )
  return moved.then(() => true, ifMissing(false))
}

/** Removes the folder after `beginRemoval`; safe to repeat. Rejects with folderInUse. */
export async function finishRemoval(volumesDirectory: string, volume: string): Promise<void> {
  await removeUnmounted(join(volumesDirectory, volume))
  await rm(notePath(volumesDirectory, volume, removingEnding), { force: true })
}

/**
 * Makes sure that the folder is not removed as a deleted one, before a Pod gets it. Answers why no Pod may have it, if
 * that is so.
 */
export async function takeBack(
  volumesDirectory: string,
  { metadata, spec }: PersistentVolume,
): Promise<string | undefined> {
  const { name: volume = '', annotations } = metadata
  await dropNote(volumesDirectory, volume)
  const isBeingRemoved = await exists(notePath(volumesDirectory, volume, removingEnding))
  const isLost =
    isBeingRemoved || (annotations?.[undeletedAnnotation] !== undefined && !(await hasFolder(volumesDirectory, volume)))
  if (!isLost) return undefined
  const claim = `${spec?.claimRef?.namespace}/${spec?.claimRef?.name}`
  return `its data was removed before \`shoal undo\` could bring it back. To begin empty: shoal volume abandon ${claim} --force`
}
