// Finds the host folders of a node that were backed up or restored, and that no project uses any more. Their
// PersistentVolumes are removed only later, and must not keep the node in the cluster until then.
import type { Client } from '../../client/client.ts'
import { resourceType } from '../../client/resource-types.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { hostFolderOf } from '../../objects/volumes/host-folders.ts'
import { encloses, folderUses, type ObjectsUnder, workloadResources } from './discovery.ts'

/** Reads through the API what `folderUses` asks for. */
async function listedObjects(client: Client): Promise<ObjectsUnder> {
  const texts: { readonly key: string; readonly text: string }[] = []
  for (const full of [...workloadResources, 'core/namespaces', 'core/pods', 'core/persistentvolumes']) {
    const [group = '', resource = ''] = full.split('/')
    const { items } = await client
      .resource(resourceType(group === 'core' ? '' : group, 'v1', resource, '', true))
      .list()
    for (const item of items) texts.push({ key: `${full}/${item.metadata.namespace}/`, text: JSON.stringify(item) })
  }
  return (prefix) => texts.filter(({ key }) => key.startsWith(prefix)).map(({ text }) => JSON.parse(text))
}

/** Those of the volumes that stand for such folders. */
export async function unusedFolders(
  client: Client,
  node: string,
  volumes: readonly PersistentVolume[],
): Promise<readonly PersistentVolume[]> {
  const here = volumes.filter((volume) => hostFolderOf(volume)?.node === node)
  if (here.length === 0) return []
  const uses = folderUses(await listedObjects(client))
  return here.filter((volume) => !uses.some((use) => encloses(use, hostFolderOf(volume) ?? use)))
}
