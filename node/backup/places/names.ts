// What files of backups are called: by their cluster and time, so that several clusters may share a place. Pure.
import { isAhead } from '../../base/ahead.ts'
import type { Kept } from './types.ts'

/** In front of all names. */
export const backupPrefix = 'shoal-'

/** In front of the names of one cluster. */
export const clusterPrefix = (cluster: string): string =>
  `${backupPrefix}${cluster.replaceAll(/[^A-Za-z0-9]/g, '').slice(0, 8)}-`

/** The name of a backup that is made now: `shoal-1a2b3c4d-2026-01-02T03-04-05Z.backup`. */
export const backupName = (cluster: string, wallMs: number): string =>
  `${clusterPrefix(cluster)}${new Date(wallMs).toISOString().slice(0, 19).replaceAll(':', '-')}Z.backup`

/** Whether a name or address is that of one backup, and not of the folder or bucket where backups are. */
export const isBackupName = (text: string): boolean => text.endsWith('.backup')

const timeIn = (name: string): string => /\d{4}-\d\d-\d\dT\d\d-\d\d-\d\dZ(?=\.backup$)/.exec(name)?.[0] ?? ''

/** When a backup was made, by its name; undefined for a file that Shoal has not named. */
export function madeMs(name: string): number | undefined {
  const ms = Date.parse(timeIn(name).replace(/-(\d\d)-(\d\dZ)$/, ':$1:$2'))
  return Number.isNaN(ms) ? undefined : ms
}

/**
 * The newest backup among these files; undefined if there is none. `ofEach`: the newest of each cluster that has some
 * here. Of one that is named after a time to come, one of two clocks was wrong, and the place says which.
 */
export function newestOf(
  files: readonly Kept[],
  nowMs: number,
): { readonly name: string | undefined; readonly ofEach: readonly string[] } {
  const orderMs = ({ name, savedMs }: Kept): number => {
    const ms = madeMs(name) ?? 0
    return isAhead(ms, nowMs) ? Math.min(ms, savedMs) : ms
  }
  const found = files
    .filter(({ name }) => timeIn(name) !== '')
    .sort((a, b) => orderMs(a) - orderMs(b))
    .map(({ name }) => name)
  const byCluster = new Map(found.map((name) => [name.slice(0, name.indexOf(timeIn(name))), name]))
  return { name: found.at(-1), ofEach: [...byCluster.values()] }
}
