// Records which files of images each backup needs, and removes the files that none needs. Backups are sealed, so each
// has a plain list of file names beside those files.
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { clusterPrefix } from './names.ts'
import type { Place } from './types.ts'

const listEnding = '.list'

/** The folder with one cluster's images, with a slash at its end. */
export const imagesFolder = (cluster: string): string => `images/${clusterPrefix(cluster).slice(0, -1)}/`

/** From now on these files stay for as long as the backup does. */
export async function saveImageList(
  place: Place,
  cluster: string,
  backup: string,
  files: readonly string[],
): Promise<void> {
  await place.save(imagesFolder(cluster) + backup + listEnding, Readable.from([Buffer.from(files.join('\n'))]))
}

/** Removes the lists of backups that are gone, and the files in no other list. If a list is unreadable, all stay. */
export async function pruneImages(place: Place, cluster: string, isGone: (backup: string) => boolean): Promise<void> {
  const folder = imagesFolder(cluster)
  const names = async (): Promise<readonly string[]> => (await place.list(folder)).map(({ name }) => name)
  const unneeded = new Set((await names()).filter((name) => /\/[\da-f]{64}$/.test(name)))
  // A backup writes its list before its files, so this later listing has the list of every file above.
  for (const list of (await names()).filter((name) => name.endsWith(listEnding))) {
    if (isGone(list.slice(folder.length, -listEnding.length))) await place.remove(list)
    else for (const file of (await text(await place.open(list))).split('\n')) unneeded.delete(file)
  }
  for (const file of unneeded) await place.remove(file)
}
