// Writes the PersistentVolumes that stand for host folders, and reads the state for discovery.ts.
import { hash } from 'node:crypto'
import type { Client } from '../../client/client.ts'
import { isNotFound } from '../../client/errors.ts'
import { persistentVolumes } from '../../client/resource-types.ts'
import { type Copy, fillingFolder, type FolderFill } from '../../copies/api.ts'
import { folderVolume, type HostFolder, type UsedFolder } from '../../objects/volumes/host-folders.ts'
import type { StateReader } from '../../store/types.ts'
import type { ObjectsUnder } from './discovery.ts'

/** In front of the names of these volumes. */
export const folderVolumePrefix = 'folder-'

/** A folder has one volume, however many projects use it. */
export const folderVolumeName = ({ node, path }: HostFolder): string =>
  folderVolumePrefix + hash('sha256', `${node}:${path}`).slice(0, 20)

/** The objects of this node's copy of the state. */
export function storedObjects(store: StateReader): ObjectsUnder {
  const decoder = new TextDecoder()
  return (prefix) => store.range(`/registry/${prefix}`).items.map(({ value }) => JSON.parse(decoder.decode(value)))
}

/** Creates or updates the folder's volume; resolves with its name. */
export async function saveFolderVolume(
  client: Client,
  folder: UsedFolder,
  annotations: { readonly [name: string]: string | null } = {},
): Promise<string> {
  const name = folderVolumeName(folder)
  const present = Object.entries(annotations).flatMap(([key, text]) => (text === null ? [] : [[key, text] as const]))
  const volume = folderVolume(name, folder, Object.fromEntries(present))
  const patch = { metadata: { annotations: { ...annotations, ...volume.metadata.annotations } } }
  try {
    await client.resource(persistentVolumes).patch(name, undefined, patch)
  } catch (error) {
    if (!isNotFound(error)) throw error
    await client.resource(persistentVolumes).create(volume)
  }
  return name
}

/** Has the folder's node restore it from a copy; resolves with the name of its volume. */
export const orderFill = (client: Client, folder: UsedFolder, copy: Copy, fill: FolderFill): Promise<string> =>
  saveFolderVolume(client, folder, fillingFolder(copy, fill))
