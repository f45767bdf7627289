// Finds the newest backups with the data that another backup leaves out. Opening a backup is slow, so the marks decide
// which ones are read: only those that are the last with some volume.
import type { Readable } from 'node:stream'
import { keyOfRepository } from '../../copies/api.ts'
import { stringIn } from '../../objects/access.ts'
import type { Backup } from '../file/types.ts'
import { type BackupSeries, readClaims } from '../state/earlier.ts'
import { claimsPrefix } from '../state/objects.ts'
import { contentsOf } from './pruning.ts'

/** A volume or host folder that a backup leaves out. */
export interface LeftOut {
  /** As in `BackupVolume.claim`. */
  readonly title: string
  /** The name of the newest backup that has its data. */
  readonly backup: string
}

/** Backups of 0.3.0 do not list the claims that they leave out. */
function titlesLeftOut({ entries, volumes, omitted = [] }: Backup): ReadonlySet<string> {
  const bound = entries.filter(({ object }) => stringIn(object, 'spec', 'volumeName') !== '')
  const titles = new Set([...bound.map(({ key }) => key.slice(claimsPrefix.length)), ...omitted])
  return titles.difference(new Set(volumes.map(({ claim }) => claim)))
}

/** What the backup that `open` gives leaves out, and another one has. Throws SHOAL_BACKUP_PLACE_FAILED. */
export async function leftOutData(series: BackupSeries, open: () => Promise<Readable>): Promise<readonly LeftOut[]> {
  const { place, cluster, passphrase } = series
  const contents = [...(await contentsOf(place, cluster))].sort(([a], [b]) => (a < b ? 1 : -1))
  const all = new Set(contents.flatMap(([, keys]) => [...keys]))
  if (contents.every(([, keys]) => keys.size === all.size)) return []
  const chosen = await readClaims(open, passphrase)
  if (chosen?.head.volumes === undefined) return []
  const wanted = new Set(titlesLeftOut(chosen))
  let seen = new Set(chosen.volumes.flatMap(({ copy }) => (copy === undefined ? [] : keyOfRepository(copy.repository))))
  const found: LeftOut[] = []
  for (const [name, keys] of contents) {
    if (wanted.size === 0 || keys.isSubsetOf(seen)) continue
    seen = seen.union(keys)
    const backup = await readClaims(() => place.open(name), passphrase)
    for (const { claim, copy } of backup?.volumes ?? [])
      if (copy !== undefined && wanted.delete(claim)) found.push({ title: claim, backup: name })
  }
  return found
}
