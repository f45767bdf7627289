// Reads the claims, volumes and Nodes that backups of volumes ask about, straight from this peer's copy of the state.
import { importedVolumesLevel } from '../../../protocol/base/levels.ts'
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../objects/generated/core-v1.ts'
import { folderTitle, hostFolderOf } from '../../objects/volumes/host-folders.ts'
import { agreedLevel } from '../../peer/writes/feature-levels.ts'
import type { StateReader, StoredValue } from '../../store/types.ts'
import { folderVolumePrefix } from '../folders/volumes.ts'
import { type Subject, subjectOf } from '../volumes/saving.ts'
import type { Origin } from '../../base/restoring/status.ts'
import { rehearsalKey, rehearsalOf } from '../../objects/returning/rehearsal.ts'
import { isImportedVolume } from '../../objects/volumes/imported.ts'

export const claimsPrefix = '/registry/core/persistentvolumeclaims/'
export const volumesPrefix = '/registry/core/persistentvolumes/'
export const nodesPrefix = '/registry/core/nodes/'
/** Of the Secrets that have keys of volumes and the addresses of places. */
export const systemSecretsPrefix = '/registry/core/secrets/kube-system/'

const decoder = new TextDecoder()
const textOf = ({ value }: StoredValue): string => decoder.decode(value)

/** The object with this key. */
export function objectAt<T>(store: StateReader, key: string): T | undefined {
  const stored = store.get(key)
  return stored === undefined ? undefined : JSON.parse(textOf(stored))
}

/** The objects whose keys begin so. */
export const objectsUnder = <T>(store: StateReader, prefix: string): readonly T[] =>
  store.range(prefix).items.map((stored): T => JSON.parse(textOf(stored)))

/** What the cluster rehearses, if anything. */
export const rehearsalIn = (store: StateReader): Origin | undefined => rehearsalOf(objectAt(store, rehearsalKey))

/** A Node by its name. */
export const nodeNamed = (store: StateReader, name: string): Node | undefined =>
  objectAt(store, nodesPrefix + encodeURIComponent(name))

/** A claim by `namespace/name`. */
export const claimNamed = (store: StateReader, key: string): PersistentVolumeClaim | undefined =>
  objectAt(store, claimsPrefix + key)

/** A volume by its name. */
export const volumeNamed = (store: StateReader, name: string): PersistentVolume | undefined =>
  objectAt(store, volumesPrefix + encodeURIComponent(name))

/** The volumes whose names begin so. */
export const volumesNamed = (store: StateReader, prefix = ''): readonly PersistentVolume[] =>
  objectsUnder(store, volumesPrefix + prefix)

/** The host folders that have a volume, under their name in each project. */
export function folderSubjectsIn(store: StateReader): readonly Subject[] {
  return volumesNamed(store, folderVolumePrefix).flatMap((volume) => {
    const folder = hostFolderOf(volume)
    return folder?.namespaces.map((namespace) => ({ claim: folderTitle(namespace, folder), volume })) ?? []
  })
}

/** The claims whose data belongs into a backup. */
export function subjectsIn(store: StateReader): readonly Subject[] {
  const claims = store.range(claimsPrefix).items.map((stored): PersistentVolumeClaim => JSON.parse(textOf(stored)))
  const subjects = claims.flatMap((claim) => subjectOf(claim, (name) => volumeNamed(store, name)) ?? [])
  // An older node would look for the folder among its own, and save an empty one.
  return subjects.filter(({ volume }) => !isImportedVolume(volume) || agreedLevel(store) >= importedVolumesLevel)
}
