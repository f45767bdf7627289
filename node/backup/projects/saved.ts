// One project of a backup: its objects, where its data is, and what the nodes need to read that.
import { hostFoldersLevel } from '../../../protocol/base/levels.ts'
import type { Clock } from '../../base/clock.ts'
import type { Client } from '../../client/client.ts'
import { ifAlreadyExists } from '../../client/errors.ts'
import { secrets } from '../../client/resource-types.ts'
import { keyOfRepository, keySecretName } from '../../copies/api.ts'
import type { OpenImages } from '../../images/model/contents.ts'
import type { JsonObject } from '../../objects/json.ts'
import { asNew } from '../../objects/returning/as-new.ts'
import { agreedLevel } from '../../peer/writes/feature-levels.ts'
import type { StateReader } from '../../store/types.ts'
import { restoreRefused } from './errors.ts'
import { readBackup } from '../file/reader.ts'
import type { Backup } from '../file/types.ts'
import { NamedImages } from '../images/named.ts'
import { restoreImages } from '../images/restoring.ts'
import type { Data } from '../restoring/data.ts'
import { type Place, placeOf, staysAway } from '../restoring/staying.ts'
import { typed } from '../restoring/volumes.ts'
import { DataFinder, type ListSnapshots } from '../state/finding-data.ts'
import { restorePace } from '../state/limits.ts'
import { systemSecretsPrefix } from '../state/objects.ts'
import { Pace } from '../state/pace.ts'
import { type PlaceFields, saveSecret } from '../state/place-secrets.ts'
import { isForData } from '../state/restoring-data.ts'
import { fieldsIn } from '../state/scheduled.ts'

/** What the restore of a project needs of its node. */
export interface ProjectParts {
  readonly store: StateReader
  readonly client: Client
  readonly clock: Clock
  /** This node's. */
  readonly name: string
  readonly listSnapshots: ListSnapshots
  readonly images?: OpenImages | undefined
}

/** Which project, and what opens its backup. */
export interface ProjectSource {
  readonly namespace: string
  readonly passphrase?: string | undefined
  readonly source?: PlaceFields | undefined
}

/** An object of a backup. */
export interface SavedObject extends Place {
  readonly object: JsonObject
}

/** See the head of this file. */
export interface SavedProject {
  readonly namespace: string
  /** Tells this project in this backup from all others. */
  readonly id: string
  readonly backup: Backup
  /** Those in the namespace. */
  readonly objects: readonly SavedObject[]
  /** By `BackupVolume.claim`. A copy that is older than the backup counts as missing: it does not fit the others. */
  readonly data: ReadonlyMap<string, Data>
  /** Gives the cluster the images, and access to the data. Throws SHOAL_RESTORE_REFUSED if an image is missing. */
  readonly provide: (acts: boolean) => Promise<void>
}

/** Throws SHOAL_RESTORE_REFUSED if there is a reason. */
export function refuseIfAny(namespace: string, reasons: readonly string[]): void {
  if (reasons.length > 0) throw restoreRefused.make({ namespace, reasons: [...new Set(reasons)] })
}

/** The object under a key of the state, as the backup has it. */
export const savedAt = ({ entries }: Backup, key: string): JsonObject | undefined =>
  entries.find((entry) => entry.key === key)?.object

function imagesOf({ entries }: Backup): NamedImages {
  const named = new NamedImages()
  for (const { key, text, object = {} } of entries)
    if (staysAway(placeOf(key), object) === undefined) named.add(key, text)
  return named
}

/** Reads a backup and looks for the project's data. Throws the errors of `readBackup` and SHOAL_RESTORE_REFUSED. */
export async function readProject(
  { store, client, clock, name, listSnapshots, images }: ProjectParts,
  content: AsyncIterable<Uint8Array>,
  { namespace, passphrase, source }: ProjectSource,
): Promise<SavedProject> {
  const refused = (reason: string): Error => restoreRefused.make({ namespace, reasons: [reason] })
  const pace = new Pace(clock, restorePace)
  const backup = await readBackup(content, passphrase, {
    keeps: (key) => isForData(key) || ['', namespace].includes(placeOf(key).namespace),
    rest: () => pace.rest(),
  })
  const objects = backup.entries
    .filter(({ key }) => placeOf(key).namespace === namespace)
    .map(({ key, object = {} }) => ({ ...placeOf(key), object }))
  if (agreedLevel(store) < hostFoldersLevel) throw refused('not all nodes support this yet; run `shoal upgrade`')
  if (namespace === '' || namespace.startsWith('kube-')) throw refused('it is not a project')
  if (objects.length === 0) throw refused(`the backup of ${backup.head.made} has no such project`)
  if (backup.head.volumes === undefined) throw refused('the backup was made without --volumes')

  const savedSecret = (secret: string): JsonObject => savedAt(backup, systemSecretsPrefix + secret) ?? {}
  const search = { peer: name, nowMs: clock.wallMs(), source, wantsNewest: false, listSnapshots }
  const finder = new DataFinder({ ...search, secret: (secret) => fieldsIn(savedSecret(secret)) })
  const data = new Map<string, Data>()
  for (const volume of backup.volumes.filter(({ claim }) => claim.startsWith(`${namespace}/`))) {
    const older = volume.copy === undefined ? '' : `; it has only an older copy, of ${volume.copy.at}`
    const found = volume.lack === undefined ? await finder.find(volume, undefined) : { missing: volume.lack + older }
    if (found !== undefined) data.set(volume.claim, found)
  }

  const provide = async (acts: boolean): Promise<void> => {
    const wish = { backup, places: finder.places, acts }
    if (images !== undefined)
      refuseIfAny(namespace, (await restoreImages(await images(), imagesOf(backup), wish)).failed)
    if (!acts) return
    for (const place of finder.used) await saveSecret(client, place.name, place.fields)
    for (const { copy } of data.values().filter((one) => 'copy' in one)) {
      const key = asNew(savedSecret(keySecretName(keyOfRepository(copy.repository))))
      await client.resource(secrets).create(typed(key)).catch(ifAlreadyExists(undefined))
    }
  }
  const id = `${namespace} of ${backup.head.made} (revision ${backup.head.revision})`
  return { namespace, id, backup, objects, data, provide }
}
