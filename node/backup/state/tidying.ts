// Takes away what backups and restores of volumes have left in the cluster once it has done its work: placeholders,
// requests for copies, and the Secrets of places. What lies in the places stays.
import { ifNotFound } from '../../client/errors.ts'
import { persistentVolumeClaims, persistentVolumes, secrets } from '../../client/resource-types.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import {
  awaitedBy,
  copiesNamespace,
  isPlaceholder,
  isToBeFilled,
  placeHolder,
  placeholderPrefix,
  placeSecretOf,
  repositoriesOf,
  requestsOf,
  restoringFrom,
  sourcesOf,
} from '../../copies/api.ts'
import { isBound } from '../../objects/volumes/matching.ts'
import { folderUses } from '../folders/discovery.ts'
import { folderVolumeName, storedObjects } from '../folders/volumes.ts'
import { isOfBackup, scheduleAsker } from '../volumes/saving.ts'
import { claimNamed, folderSubjectsIn, systemSecretsPrefix, volumesNamed } from './objects.ts'
import { placeSecretPrefix } from './place-secrets.ts'
import { type SavingParts, withdraw } from './saving-volumes.ts'

/** Removes the placeholders of claims that have their volumes, or are gone. */
export async function tidyPlaceholders({ store, client }: SavingParts): Promise<void> {
  for (const placeholder of volumesNamed(store, placeholderPrefix).filter(isPlaceholder)) {
    const { namespace = '', name = '' } = placeholder.spec?.claimRef ?? {}
    const claim = claimNamed(store, `${namespace}/${name}`)
    if (claim !== undefined && awaitedBy(claim) === placeholder.metadata.name) {
      if (!isBound(claim)) continue
      const patch = { metadata: { annotations: { [restoringFrom]: null } } }
      await client.resource(persistentVolumeClaims).patch(name, namespace, patch).catch(ifNotFound(undefined))
    }
    await client
      .resource(persistentVolumes)
      .delete(placeholder.metadata.name ?? '')
      .catch(ifNotFound(undefined))
  }
}

/** Removes the volumes of host folders that no project uses any more. The folders and their backups stay. */
export async function tidyFolders({ store, client }: SavingParts): Promise<void> {
  const volumes = folderSubjectsIn(store).map(({ volume }) => volume)
  if (volumes.length === 0) return
  const used = new Set(folderUses(storedObjects(store)).map(folderVolumeName))
  for (const volume of new Set(volumes)) {
    const { name = '' } = volume.metadata
    if (used.has(name) || isToBeFilled(volume)) continue
    await client.resource(persistentVolumes).delete(name).catch(ifNotFound(undefined))
  }
}

/** Withdraws the requests of a schedule that saves no volumes any more, and of places whose Secret is gone. */
export async function tidyRequests({ store, client }: SavingParts, isScheduled: boolean): Promise<void> {
  for (const volume of volumesNamed(store)) {
    for (const { by, to = '' } of requestsOf(volume).filter(isOfBackup)) {
      const isWanted =
        by === scheduleAsker ? isScheduled : store.get(systemSecretsPrefix + (placeSecretOf(to) ?? '')) !== undefined
      if (!isWanted) await withdraw(client, volume, by)
    }
  }
}

const holdersOf = (volume: PersistentVolume): readonly (string | undefined)[] => [
  ...requestsOf(volume).map(({ to }) => to),
  ...[...sourcesOf(volume), ...repositoriesOf(volume)].map(({ holder }) => holder),
]

/**
 * Removes the Secrets of places that no volume names, and that were `unnamed` the last time, too: a new one is there
 * before its volumes name it. Answers those for the next time.
 */
export async function tidyPlaces(
  { store, client }: SavingParts,
  unnamed: readonly string[],
): Promise<readonly string[]> {
  const names = store
    .range(systemSecretsPrefix + placeSecretPrefix)
    .items.map(({ key }) => key.slice(systemSecretsPrefix.length))
  const holders = new Set(names.length === 0 ? [] : volumesNamed(store).flatMap(holdersOf))
  const idle = names.filter((name) => !holders.has(placeHolder(name)))
  for (const name of idle.filter((one) => unnamed.includes(one)))
    await client.resource(secrets).delete(name, copiesNamespace).catch(ifNotFound(undefined))
  return idle.filter((name) => !unnamed.includes(name))
}
