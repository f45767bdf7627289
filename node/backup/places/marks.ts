// Which copies of volumes the backups of a place name. Backups are sealed, so each leaves an empty file for each of its
// copies, and whoever thins out copies leaves those that have one. The marks lie in the place itself: they hold for
// every peer and every cluster.
import type { Place } from './types.ts'

/** The folder of a place that has the repositories of restic. */
export const repositoriesFolder = 'volumes'
const marksFolder = `${repositoriesFolder}/in-backups`

/** A snapshot of restic that a backup names. */
export interface Mark {
  /** The name of the backup's file. */
  readonly backup: string
  readonly repository: string
  /** Its id, or the beginning of that. */
  readonly snapshot: string
}

const nameOf = ({ backup, repository, snapshot }: Mark): string => `${marksFolder}/${backup}_${repository}_${snapshot}`

/** All marks of a place. */
export async function marksAt(place: Place): Promise<readonly Mark[]> {
  return (await place.listBelow(marksFolder)).flatMap(({ name }) => {
    const [, backup, repository, snapshot] = /^(.+)_([^_]+)_([\da-f]+)$/.exec(name.slice(marksFolder.length + 1)) ?? []
    return backup === undefined || repository === undefined || snapshot === undefined
      ? []
      : [{ backup, repository, snapshot }]
  })
}

/** From now on the snapshot stays. */
export async function saveMark(place: Place, mark: Mark): Promise<void> {
  await place.save(nameOf(mark), (async function* nothing() {})())
}

/** The snapshot goes with the next thinning, unless something else keeps it. */
export const removeMark = (place: Place, mark: Mark): Promise<void> => place.remove(nameOf(mark))

/** The snapshots that a repository of the place has, with their whole ids. */
export async function snapshotsAt(
  place: Place,
  repository: string,
): Promise<readonly { readonly id: string; readonly savedMs: number }[]> {
  const folder = `${repositoriesFolder}/${repository}/snapshots/`
  return (await place.list(folder)).map(({ name, savedMs }) => ({ id: name.slice(folder.length), savedMs }))
}

/** Whether the place has this snapshot. */
export const hasSnapshot = async (
  place: Place,
  copy: { readonly repository: string; readonly id: string },
): Promise<boolean> => (await snapshotsAt(place, copy.repository)).some(({ id }) => id.startsWith(copy.id))
