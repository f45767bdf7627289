// Fills new volumes of this peer that begin as copies of others: snapshots, and what is restored from them. The copy
// gets its place as a whole, and then the volume says that it is complete; so a daemon that is killed at any step is
// followed by one that begins again or goes on.
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { required } from '../../../protocol/base/assert.ts'
import { type Clock, timestamp } from '../../base/clock.ts'
import type { Client } from '../../client/client.ts'
import { isNotFound } from '../../client/errors.ts'
import { persistentVolumes } from '../../client/resource-types.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { copiedAt, copyOf, isToBeCopied } from '../../objects/volumes/snapshots.ts'
import { ifMissing } from '../../platform/failures.ts'
import { renameDurably } from '../../platform/files/sync.ts'
import { newPrefix } from './contents.ts'
import { removeVolumeFolder } from './instant/subvolumes.ts'
import type { VolumeInstants } from './instant/types.ts'
import { ownFolder } from './local-path.ts'

/** Whether this peer has to fill the volume now. */
export const isToFill = (volume: PersistentVolume, nodeName: string): boolean =>
  volume.metadata.deletionTimestamp === undefined &&
  isOwnVolume(volume) &&
  isToBeCopied(volume) &&
  homeOf(volume) === nodeName

export interface CopierDeps {
  readonly client: Client
  readonly clock: Pick<Clock, 'wallMs'>
  readonly instants?: Pick<VolumeInstants, 'copyTo'> | undefined
}

/** Fills the volume with its source as of one instant, and says so in it. */
export async function fillVolume(
  { client, clock, instants }: CopierDeps,
  volume: PersistentVolume,
  volumesDirectory: string,
): Promise<void> {
  const { name = '', uid, annotations } = volume.metadata
  const folder = ownFolder(volumesDirectory, volume)
  const isThere = (path: string): Promise<boolean> => stat(path).then(() => true, ifMissing(false))
  const begun = timestamp(clock.wallMs())
  if (!(await isThere(folder))) {
    const next = join(volumesDirectory, newPrefix + name)
    await removeVolumeFolder(next)
    await required(instants, 'what takes instants').copyTo(annotations?.[copyOf] ?? '', next)
    await renameDurably(next, folder)
  }
  try {
    await client
      .resource(persistentVolumes)
      .patch(name, undefined, { metadata: { uid, annotations: { [copiedAt]: begun } } })
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
}
