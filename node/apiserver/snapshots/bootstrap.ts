// What every cluster gets for snapshots of volumes: their definitions, and a class for those of volumes that Shoal
// makes.
import type { Transport } from '../../client/types.ts'
import { ownProvisioner } from '../../objects/volumes/classes.ts'
import { ownSnapshotClass, snapshotGroup } from '../../objects/volumes/snapshots.ts'
import { bootstrapKinds, type Bundle } from '../bundled-kinds.ts'
import { snapshotDefinitions } from './definitions.ts'

const bundle: Bundle = {
  annotation: 'shoal.dev/volume-snapshots',
  manager: 'shoal-volume-snapshots',
  definitions: snapshotDefinitions,
  objects: [
    {
      path: `/apis/${snapshotGroup}/v1/volumesnapshotclasses`,
      object: {
        apiVersion: `${snapshotGroup}/v1`,
        kind: 'VolumeSnapshotClass',
        metadata: { name: ownSnapshotClass },
        driver: ownProvisioner,
        deletionPolicy: 'Delete',
      },
    },
  ],
}

/** Makes what is missing, unless that was done before. False: the kinds are not served yet, so call it again soon. */
export const bootstrapSnapshots = (transport: Transport, signal?: AbortSignal): Promise<boolean> =>
  bootstrapKinds(transport, bundle, signal)
