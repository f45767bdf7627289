// Reads backups where they are stored, with only the passphrase. No cluster is asked.
import { join, resolve } from 'node:path'
import type { Readable } from 'node:stream'
import { readBackup, readBackupHead } from '../../../backup/file/reader.ts'
import type { Backup, BackupHead, BackupVolume } from '../../../backup/file/types.ts'
import { bucketAccess } from '../../../backup/places/access.ts'
import { hasSnapshot, repositoriesFolder } from '../../../backup/places/marks.ts'
import { isBackupName, madeMs } from '../../../backup/places/names.ts'
import { isBucket, openPlace } from '../../../backup/places/place.ts'
import type { Kept, Place } from '../../../backup/places/types.ts'
import { filesUnreadable } from '../../../backup/restic/errors.ts'
import { isVolumeKey, passwordOf } from '../../../backup/restic/passwords.ts'
import { placeFiles } from '../../../backup/restic/place-files.ts'
import { ShoalError } from '../../../base/errors.ts'
import { isMachineVolume } from '../../../objects/volumes/host-folders.ts'
import { quoted } from '../../../platform/standing-shells.ts'
import { askPassphrase, passphraseInFile } from '../../passphrase.ts'
import { sizeText } from '../../sizes.ts'
import { table } from '../../table.ts'
import type { CliContext, JsonFlag } from '../../verb.ts'
import { backupAt } from '../backups/choosing.ts'
import type { Selection } from './actions.ts'
import { locate } from './paths.ts'

async function reading<T>(opening: Promise<Readable>, read: (content: Readable) => Promise<T>): Promise<T> {
  const content = await opening
  return read(content).finally(() => content.destroy())
}

interface ListedBackup extends Partial<Omit<BackupHead, 'seal'>> {
  readonly name: string
  readonly isSealed?: boolean
  /** Why its header cannot be read. */
  readonly error?: string
}

async function describe(place: Place, name: string): Promise<ListedBackup> {
  try {
    const { seal, ...head } = await reading(place.open(name), readBackupHead)
    return { name, ...head, isSealed: seal !== undefined }
  } catch (error) {
    if (!(error instanceof ShoalError)) throw error
    return { name, error: error.message }
  }
}

function countCell(count: BackupHead['volumes']): string {
  if (count === undefined) return '-'
  return count.lacking === 0 ? String(count.saved) : `${count.saved}, lacks ${count.lacking}`
}

function rowOf({ name, made = '-', objects, volumes, images, isSealed, error }: ListedBackup): readonly string[] {
  if (error !== undefined) return [name, 'unreadable']
  return [name, made, String(objects), countCell(volumes), countCell(images), isSealed === true ? 'yes' : 'no']
}

/** Prints the backups of a folder or bucket, the oldest first. Resolves with 1 if one of them cannot be read. */
export async function listBackups(context: CliContext, given: string, { json }: JsonFlag): Promise<number> {
  const place = await openPlace(isBucket(given) ? given : resolve(given), context.environment)
  const timeOf = ({ name, savedMs }: Kept): number => madeMs(name) ?? savedMs
  const files = (await place.list('')).filter(({ name }) => isBackupName(name))
  const backups: ListedBackup[] = []
  for (const { name } of files.toSorted((a, b) => timeOf(a) - timeOf(b))) backups.push(await describe(place, name))
  const heading = ['BACKUP', 'CREATED', 'OBJECTS', 'VOLUMES', 'IMAGES', 'ENCRYPTED']
  if (json === true) context.out(JSON.stringify(backups, null, 2))
  else if (backups.length === 0) context.out(`${given} contains no backups.`)
  else for (const line of table([heading, ...backups.map(rowOf)])) context.out(line)
  const unreadable = backups.filter(({ error }) => error !== undefined)
  for (const { name, error } of unreadable) context.err(`${name}: ${error}`)
  return unreadable.length === 0 ? 0 : 1
}

/** A backup with the keys of its volumes, and the location of their data. */
export interface OpenBackup {
  readonly backup: Backup
  readonly place: Place
}

/** Finds and decrypts a backup that has volumes. */
export async function openBackup(
  context: CliContext,
  given: string,
  flags: { readonly at?: string | undefined; readonly passphraseFile?: string | undefined },
): Promise<OpenBackup> {
  const source = await backupAt(context, given, flags.at)
  const { made, volumes } = await reading(source.open(), readBackupHead)
  if (volumes === undefined) throw filesUnreadable.make({ reason: `the backup of ${made} was made without --volumes` })
  const passphrase = (await passphraseInFile(flags)) ?? (await askPassphrase(false))
  const backup = await reading(source.open(), (content) => readBackup(content, passphrase, { keeps: isVolumeKey }))
  context.err(`Backup of ${made}`)
  return { backup, place: await openPlace(source.place, context.environment) }
}

function notesOf({ copy, lack, exclude = [] }: BackupVolume): readonly string[] {
  const state = copy === undefined ? 'not saved' : `saved earlier, at ${copy.at}`
  return [
    ...(lack === undefined ? [] : [`${state}: ${lack}`]),
    ...(copy?.isLive === true ? ['read live, not from one instant'] : []),
    ...(exclude.length === 0 ? [] : [`without ${exclude.join(', ')}`]),
  ]
}

/** The lines that list a backup's volumes and host folders. */
export function volumeLines({ volumes }: Backup, { json }: JsonFlag): readonly string[] {
  if (json === true)
    return volumes.map(({ claim, copy, lack, exclude }) =>
      JSON.stringify({ path: claim, sizeBytes: copy?.bytes, saved: copy?.at, lack, exclude }),
    )
  const shown = volumes.filter(({ claim, copy }) => copy === undefined || !isMachineVolume(claim, copy.bytes))
  const rows = shown.map((volume) => {
    const { claim, copy } = volume
    return [claim, copy === undefined ? '-' : sizeText(copy.bytes), copy?.at ?? '-', notesOf(volume).join('; ')]
  })
  return table([['PATH', 'SIZE', 'SAVED', 'NOTES'], ...rows])
}

/** Finds a path in a backup, and tells the user what the backup lacks of it. */
export async function selectInBackup(
  context: CliContext,
  { backup, place }: OpenBackup,
  path: string,
): Promise<Selection> {
  const { volume, root, names, nested } = locate(path, backup.volumes)
  const { claim: title, copy, lack } = volume
  if (copy === undefined) throw filesUnreadable.make({ reason: `the backup lacks ${title}: ${lack}` })
  if (!(await hasSnapshot(place, copy)))
    throw filesUnreadable.make({ reason: `the data of ${title} is missing in ${place.address}` })
  for (const note of notesOf(volume)) context.err(`${title}: ${note}`)
  for (const folder of nested) context.err(`${folder} is saved separately, and not included here`)
  const { repository, id } = copy
  const snapshot = { files: placeFiles(place), repository, id, password: passwordOf(repository, backup) }
  return { snapshot, title, root, names }
}

/** The shell commands that point plain restic at a snapshot. */
export async function resticEnvironment(
  context: CliContext,
  { address }: Place,
  { snapshot }: Selection,
): Promise<readonly string[]> {
  const folder = `${repositoriesFolder}/${snapshot.repository}`
  const bucket = isBucket(address) ? await bucketAccess(address, context.environment) : undefined
  const variables = {
    RESTIC_REPOSITORY: bucket === undefined ? join(address, folder) : `s3:${bucket.endpoint}/${bucket.prefix}${folder}`,
    RESTIC_PASSWORD: snapshot.password,
    SNAPSHOT: snapshot.id,
    ...(bucket === undefined ? {} : { AWS_DEFAULT_REGION: bucket.region }),
  }
  return Object.entries(variables).map(([name, value]) => `export ${name}=${quoted(value)}`)
}
