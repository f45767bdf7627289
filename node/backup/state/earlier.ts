// Finds, in earlier backups, the data that a new backup could not save. A volume that has moved or was recovered is a
// new PersistentVolume, so only those backups still know its claim's last copy.
import type { Readable } from 'node:stream'
import { keyOfRepository, keySecretName } from '../../copies/api.ts'
import { stringIn } from '../../objects/access.ts'
import { folderIn } from '../../objects/volumes/host-folders.ts'
import { failureCode } from '../../platform/failures.ts'
import type { StateReader } from '../../store/types.ts'
import { readBackup } from '../file/reader.ts'
import type { Backup, BackupVolume } from '../file/types.ts'
import { hasSnapshot } from '../places/marks.ts'
import { clusterPrefix, madeMs } from '../places/names.ts'
import type { Place } from '../places/types.ts'
import { isNodeTie } from '../volumes/sources.ts'
import { claimNamed, claimsPrefix, systemSecretsPrefix } from './objects.ts'

/** The backups of one cluster in one place. */
export interface BackupSeries {
  readonly place: Place
  readonly cluster: string
  readonly passphrase: string | undefined
}

async function newestFirst({ place, cluster }: BackupSeries): Promise<readonly string[]> {
  const names = (await place.list(clusterPrefix(cluster))).map(({ name }) => name)
  return names.filter((name) => madeMs(name) !== undefined).reverse()
}

/** The backup with only its claims. Undefined if it is damaged, unavailable, or has another passphrase. */
export async function readClaims(
  open: () => Promise<Readable>,
  passphrase: string | undefined,
): Promise<Backup | undefined> {
  try {
    const content = await open()
    const keeps = (key: string): boolean => key.startsWith(claimsPrefix)
    return await readBackup(content, passphrase, { keeps }).finally(() => content.destroy())
  } catch (error) {
    if (failureCode(error) !== undefined) return undefined
    throw error
  }
}

const read = ({ place, passphrase }: BackupSeries, name: string): Promise<Backup | undefined> =>
  readClaims(() => place.open(name), passphrase)

/** Whether the cluster's claim of this name is the one that the backup has. */
function isSameClaim({ entries }: Backup, claim: string, store: StateReader): boolean {
  const uid = stringIn(entries.find(({ key }) => key === claimsPrefix + claim)?.object, 'metadata', 'uid')
  return uid === claimNamed(store, claim)?.metadata.uid
}

/** The backup's copy of the claim, if it is still the same claim and a new backup would have the copy's key. */
function usableCopy(backup: Backup, { claim, copy }: BackupVolume, store: StateReader): BackupVolume['copy'] {
  const isSame = folderIn(claim) !== undefined || isSameClaim(backup, claim, store)
  if (copy === undefined || !isSame) return undefined
  const secret = systemSecretsPrefix + keySecretName(keyOfRepository(copy.repository))
  return store.get(secret) === undefined ? undefined : copy
}

/** Gives each volume without a copy that of the newest earlier backup that has one. */
export async function withEarlierCopies(
  series: BackupSeries,
  store: StateReader,
  volumes: readonly BackupVolume[],
): Promise<readonly BackupVolume[]> {
  const byClaim = new Map(volumes.map((volume) => [volume.claim, volume]))
  for (const name of await newestFirst(series)) {
    const lacking = [...byClaim.values()].filter(({ copy }) => copy === undefined)
    if (lacking.length === 0) break
    const backup = await read(series, name)
    if (backup === undefined) continue
    for (const volume of lacking) {
      const earlier = backup.volumes.find(({ claim }) => claim === volume.claim) ?? volume
      const copy = usableCopy(backup, earlier, store)
      if (copy !== undefined && (await hasSnapshot(series.place, copy)))
        byClaim.set(volume.claim, { ...earlier, lack: volume.lack })
    }
  }
  return [...byClaim.values()]
}

const projectOf = ({ claim }: BackupVolume): string | undefined => claim.split('/')[0]

/** The volumes of projects that lack no current data. Only those can be restored with `--namespace`. */
function ofCompleteProjects(volumes: readonly BackupVolume[]): readonly BackupVolume[] {
  const incomplete = new Set(volumes.filter(({ lack }) => lack !== undefined).map(projectOf))
  return volumes.filter((volume) => !incomplete.has(projectOf(volume)))
}

/**
 * The backups that retention must keep. For each volume or needed image that `newest` lacks, these are the last one
 * that has it, and those after that which cannot be read and so may have it. For each volume of which it has no current
 * copy, the last one from which the volume's project can be restored is kept too.
 */
export async function lastWithData(
  series: BackupSeries,
  newest: Pick<Backup, 'volumes' | 'images'>,
): Promise<readonly string[]> {
  const claims = new Set(newest.volumes.filter(({ copy }) => copy === undefined).map(({ claim }) => claim))
  const outdated = new Set(newest.volumes.filter(({ lack }) => lack !== undefined).map(({ claim }) => claim))
  const unsaved = newest.images?.list.filter(({ isNeeded, content }) => isNeeded && content === undefined)
  const images = new Set(unsaved?.map(({ name }) => name))
  const countLacking = (): number => claims.size + outdated.size + images.size
  const kept: string[] = []
  for (const name of await newestFirst(series)) {
    const lacking = countLacking()
    if (lacking === 0) break
    const backup = await read(series, name)
    for (const { claim, copy } of backup?.volumes ?? []) if (copy !== undefined) claims.delete(claim)
    for (const { claim } of ofCompleteProjects(backup?.volumes ?? [])) outdated.delete(claim)
    for (const image of backup?.images?.list ?? []) if (image.content !== undefined) images.delete(image.name)
    if (backup === undefined || countLacking() < lacking) kept.push(name)
  }
  return kept
}

/**
 * Names the volumes with these keys in an earlier backup, except those that live on in `current`: a volume that has
 * moved has a new key, but the same claim.
 */
export async function discontinuedData(
  series: BackupSeries,
  store: StateReader,
  { name, keys }: { readonly name: string; readonly keys: ReadonlySet<string> },
  current: readonly BackupVolume[],
): Promise<readonly string[]> {
  const backup = await read(series, name)
  if (backup === undefined) return ['data that cannot be listed with the present passphrase']
  const saved = new Set(current.filter(({ copy }) => copy !== undefined).map(({ claim }) => claim))
  return backup.volumes
    .filter((volume) => volume.copy !== undefined && keys.has(keyOfRepository(volume.copy.repository)))
    .filter((volume) => !isNodeTie(volume))
    .map(({ claim }) => claim)
    .filter((claim) => !saved.has(claim) || !isSameClaim(backup, claim, store))
}
