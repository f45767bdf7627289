// Names the folders of volumes that lie on a full disk. It is the last way to clean them: a disk without a free byte
// has no room for the container of `shoal run`, or for its image.
import type { Client } from '../../client/client.ts'
import { ifOutOfReach } from '../../client/errors.ts'
import { nodes, persistentVolumeClaims, persistentVolumes } from '../../client/resource-types.ts'
import type { PodSpec } from '../../objects/generated/core-v1.ts'
import { homeOf } from '../../objects/volumes/matching.ts'

/** One line for each such volume of the Pod, as far as the user may read volumes and nodes. */
export async function fullVolumeLines(
  client: Client,
  namespace: string,
  pod: PodSpec | undefined,
): Promise<readonly string[]> {
  const lines: string[] = []
  const unknown = ifOutOfReach(undefined)
  for (const name of (pod?.volumes ?? []).flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? [])) {
    const bound = (await client.resource(persistentVolumeClaims).get(name, namespace).catch(unknown))?.spec?.volumeName
    const volume = bound === undefined ? undefined : await client.resource(persistentVolumes).get(bound).catch(unknown)
    const [home, folder] = [volume && homeOf(volume), (volume?.spec?.local ?? volume?.spec?.hostPath)?.path]
    if (home === undefined || folder === undefined) continue
    const conditions = (await client.resource(nodes).get(home).catch(unknown))?.status?.conditions ?? []
    if (conditions.some(({ type, status }) => type === 'DiskPressure' && status === 'True'))
      lines.push(`The disk of ${home} is full. You can delete files of the volume ${name} on that node, in ${folder}`)
  }
  return lines
}
