// Finds the volumes of a Pod whose data is not on this node, and which another cluster may therefore use too.
import { statfs } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { Pod, Volume } from '../../objects/generated/core-v1.ts'
import { claimOf } from '../../objects/volumes/claims.ts'
import { ifMissing } from '../../platform/failures.ts'
import { containersOf } from '../view.ts'
import type { ClaimObjects } from '../volumes/claimed.ts'

/** The types in statfs(2). FUSE covers sshfs, rclone and GlusterFS. */
const remoteTypes = { nfs: 0x6969, cifs: 0xff534d42, smb2: 0xfe534d42, ceph: 0xc36400, fuse: 0x65735546 }

async function isOnShare(path: string): Promise<boolean> {
  const found = await statfs(path).catch(ifMissing(undefined))
  return found === undefined ? isOnShare(dirname(path)) : Object.values(remoteTypes).includes(found.type)
}

const isWritten = (pod: Pod, volume: Volume): boolean =>
  containersOf(pod)
    .flatMap(({ container }) => container.volumeMounts ?? [])
    .some(({ name, readOnly }) => name === volume.name && readOnly !== true)

async function isRemote(pod: Pod, volume: Volume, objects: ClaimObjects): Promise<boolean> {
  const claim = objects.claim(claimOf(pod, volume)?.name ?? '')
  const persistent = objects.volume(claim?.spec?.volumeName ?? '')?.spec
  const { iscsi, csi, nfs, hostPath } = persistent ?? volume
  // Even for a reader, mounting a disk replays its journal.
  if (iscsi !== undefined || csi !== undefined) return true
  if (!isWritten(pod, volume)) return false
  const path = hostPath?.path ?? persistent?.local?.path
  return path === undefined ? nfs !== undefined : isOnShare(path)
}

/** The name of the first volume through which the Pod could change data outside this node. */
export async function remoteVolumeOf(pod: Pod, objects: ClaimObjects): Promise<string | undefined> {
  for (const volume of pod.spec?.volumes ?? []) if (await isRemote(pod, volume, objects)) return volume.name
  return undefined
}
