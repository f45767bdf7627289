// A Node can have only so many volumes of a CSI driver, as the driver says in the CSINode. Volumes count once, however
// many Pods share one.
// Source: Kubernetes reference, scheduling plugins, NodeVolumeLimits, with its words.
import type { PersistentVolumeClaim, Pod } from '../../objects/generated/core-v1.ts'
import { attachedName, csiVolumeOf } from '../../objects/volumes/attachments.ts'
import { claimKeysOf } from '../../objects/volumes/claims.ts'
import { classNameOf } from '../../objects/volumes/matching.ts'
import { perNode, type Plugin, reject } from '../types.ts'
import type { VolumeState } from '../volumes.ts'

/** The driver of a claim's volume and a name of the volume; for one that is still to be made, the claim stands. */
function volumeOf(
  claim: PersistentVolumeClaim,
  key: string,
  volumes: VolumeState,
): readonly [driver: string, name: string] | undefined {
  const volume = volumes.volume(claim.spec?.volumeName ?? '')
  if (volume === undefined) {
    const provisioner = volumes.storageClass(classNameOf(claim))?.provisioner
    return provisioner === undefined ? undefined : [provisioner, key]
  }
  const csi = csiVolumeOf(volume)
  return csi === undefined ? undefined : [csi.driver, attachedName(csi)]
}

/** The Pod's volumes by their names, each with its driver. */
function volumesOf(pod: Pod, volumes: VolumeState): ReadonlyMap<string, string> {
  return new Map(
    claimKeysOf(pod).flatMap((key) => {
      const claim = volumes.claim(key)
      const found = claim === undefined ? undefined : volumeOf(claim, key, volumes)
      return found === undefined ? [] : [[found[1], found[0]] as const]
    }),
  )
}

export const nodeVolumeLimits: Plugin = {
  name: 'NodeVolumeLimits',
  weight: 0,
  prepare: (pod, { volumes }) => {
    const wanted = volumesOf(pod, volumes)
    if (wanted.size === 0) return {}
    const isFull = perNode((state) => {
      const limits = (volumes.csiNode(state.node.metadata.name ?? '')?.spec.drivers ?? []).filter(
        ({ allocatable }) => allocatable?.count !== undefined,
      )
      if (limits.length === 0) return false
      const present = new Map(state.pods.flatMap((other) => [...volumesOf(other, volumes)]))
      const added = new Map([...wanted].filter(([name]) => !present.has(name)))
      const count = (among: ReadonlyMap<string, string>, driver: string): number =>
        [...among.values()].filter((one) => one === driver).length
      return limits.some(
        ({ name, allocatable }) =>
          count(added, name) > 0 && count(present, name) + count(added, name) > (allocatable?.count ?? 0),
      )
    })
    return { filter: () => (state) => (isFull(state) ? reject('node(s) exceed max volume count', true) : undefined) }
  },
}
