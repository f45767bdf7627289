// A disk that machines reach over the network (iSCSI) is for one machine at a time, unless all only read or its volume
// says ReadWriteMany: two would destroy what is on it.
// Nobody attaches such a disk, so only the choice of the Node can prevent it. Volumes of CSI drivers are attached to
// one Node at a time.
// Source: Kubernetes reference, scheduling plugins, VolumeRestrictions, with its words.
import type { ISCSIPersistentVolumeSource, ISCSIVolumeSource, Pod, Volume } from '../../objects/generated/core-v1.ts'
import { claimOf } from '../../objects/volumes/claims.ts'
import { perNode, type Plugin, reject } from '../types.ts'
import type { VolumeState } from '../volumes.ts'

interface Disk {
  readonly id: string
  readonly isShared: boolean
}

function diskOf(pod: Pod, volume: Volume, volumes: VolumeState): readonly Disk[] {
  const claim = claimOf(pod, volume)
  const persistent =
    claim === undefined
      ? undefined
      : volumes.volume(volumes.claim(`${pod.metadata.namespace}/${claim.name}`)?.spec?.volumeName ?? '')
  const source: ISCSIVolumeSource | ISCSIPersistentVolumeSource | undefined = volume.iscsi ?? persistent?.spec?.iscsi
  if (source === undefined) return []
  return [
    {
      id: `${source.iqn} ${source.lun}`,
      isShared:
        source.readOnly === true ||
        claim?.readOnly === true ||
        persistent?.spec?.accessModes?.includes('ReadWriteMany') === true,
    },
  ]
}

const disksOf = (pod: Pod, volumes: VolumeState): readonly Disk[] =>
  (pod.spec?.volumes ?? []).flatMap((volume) => diskOf(pod, volume, volumes))

export const volumeRestrictions: Plugin = {
  name: 'VolumeRestrictions',
  weight: 0,
  prepare: (pod, { volumes }) => {
    const wanted = disksOf(pod, volumes)
    if (wanted.length === 0) return {}
    const isUsedOn = perNode((state) =>
      state.pods.some(
        (other) =>
          other.metadata.uid !== pod.metadata.uid &&
          disksOf(other, volumes).some((disk) =>
            wanted.some(({ id, isShared }) => id === disk.id && !(isShared && disk.isShared)),
          ),
      ),
    )
    return {
      filter: (nodes) => {
        const users = new Set(nodes.filter(isUsedOn))
        return (state) =>
          users.size === 0 || (users.size === 1 && users.has(state))
            ? undefined
            : reject('node(s) had no available disk', true)
      },
    }
  },
}
