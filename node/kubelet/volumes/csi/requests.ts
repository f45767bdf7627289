// What a driver is told of a volume: how it is to be reached, for whom, and who gives it to the Pod's group. Pure.
// Source: Kubernetes documentation, CSIDriver (fsGroupPolicy, podInfoOnMount, tokenRequests, volumeLifecycleModes);
// CSI, VolumeCapability.
import { createHash } from 'node:crypto'
import type { PersistentVolume, Pod, SecretReference } from '../../../objects/generated/core-v1.ts'
import type { CSIDriver } from '../../../objects/generated/storage-v1.ts'
import { claimOf } from '../../../objects/volumes/claims.ts'
import { volumeFailed } from '../../errors.ts'
import { identityOf, specOf } from '../../view.ts'
import type { PodVolume } from '../types.ts'
import type { CsiDriver, Texts, VolumeCapability } from './driver.ts'

/** A volume of a driver, whoever declares it. */
export interface CsiSource {
  readonly driver: string
  readonly handle: string
  /** What its place on disk is called. */
  readonly name: string
  /** The Pod itself declares it: it comes and goes with the Pod, and nobody attaches or stages it. */
  readonly isInline: boolean
  readonly isDevice: boolean
  readonly fsType: string
  readonly readOnly: boolean
  readonly attributes: Texts
  readonly accessModes: readonly string[]
  readonly mountOptions: readonly string[]
  readonly stageSecret?: SecretReference | undefined
  readonly publishSecret?: SecretReference | undefined
  readonly expandSecret?: SecretReference | undefined
}

const inlineHandle = (podUid: string, volume: string): string =>
  `csi-${createHash('sha256')
    .update(podUid + volume)
    .digest('hex')}`

function persistentSource(persistent: PersistentVolume, isReadOnly: boolean): CsiSource | undefined {
  const { csi, volumeMode, accessModes = [], mountOptions = [] } = persistent.spec ?? {}
  return (
    csi && {
      driver: csi.driver,
      handle: csi.volumeHandle,
      name: persistent.metadata.name ?? '',
      isInline: false,
      isDevice: volumeMode === 'Block',
      fsType: csi.fsType ?? '',
      readOnly: isReadOnly,
      attributes: csi.volumeAttributes ?? {},
      accessModes,
      mountOptions,
      stageSecret: csi.nodeStageSecretRef,
      publishSecret: csi.nodePublishSecretRef,
      expandSecret: csi.nodeExpandSecretRef,
    }
  )
}

/** The volume as its driver has it; undefined if it is of another kind. */
export function sourceOf({ pod, volume, persistent }: PodVolume): CsiSource | undefined {
  if (persistent !== undefined) return persistentSource(persistent, claimOf(pod, volume)?.readOnly === true)
  const { csi } = volume
  const { uid, namespace } = identityOf(pod)
  return (
    csi && {
      driver: csi.driver,
      handle: inlineHandle(uid, volume.name),
      name: volume.name,
      isInline: true,
      isDevice: false,
      fsType: csi.fsType ?? '',
      readOnly: csi.readOnly === true,
      attributes: csi.volumeAttributes ?? {},
      accessModes: ['ReadWriteOnce'],
      mountOptions: [],
      publishSecret: csi.nodePublishSecretRef === undefined ? undefined : { ...csi.nodePublishSecretRef, namespace },
    }
  )
}

/** Throws volumeFailed if the driver has not declared that Pods may ask for its volumes like this. */
export function checkLifecycle(volume: string, { isInline, driver }: CsiSource, declared: CSIDriver | undefined): void {
  const mode = isInline ? 'Ephemeral' : 'Persistent'
  const modes = declared?.spec.volumeLifecycleModes ?? ['Persistent']
  if (modes.includes(mode)) return
  throw volumeFailed.make({
    volume,
    reason: `volume mode "${mode}" not supported by driver ${driver} (${declared === undefined ? 'no CSIDriver object' : `only supports ${JSON.stringify(modes)}`})`,
  })
}

const usualModes: Texts = {
  ReadWriteOnce: 'SINGLE_NODE_WRITER',
  ReadWriteOncePod: 'SINGLE_NODE_WRITER',
  ReadOnlyMany: 'MULTI_NODE_READER_ONLY',
  ReadWriteMany: 'MULTI_NODE_MULTI_WRITER',
}
const finerModes: Texts = {
  ...usualModes,
  ReadWriteOnce: 'SINGLE_NODE_MULTI_WRITER',
  ReadWriteOncePod: 'SINGLE_NODE_SINGLE_WRITER',
}

const groupOf = (pod: Pod): number | undefined => specOf(pod).securityContext?.fsGroup

/** How the volume is to be reached. */
export function capabilityOf(
  pod: Pod,
  { isDevice, fsType, accessModes, mountOptions }: CsiSource,
  driver: Pick<CsiDriver, 'can'>,
): VolumeCapability {
  const mode =
    (driver.can('SINGLE_NODE_MULTI_WRITER') ? finerModes : usualModes)[accessModes[0] ?? 'ReadWriteOnce'] ?? 'NO_MODE'
  if (isDevice) return { accessMode: { mode }, block: {} }
  const group = driver.can('VOLUME_MOUNT_GROUP') ? groupOf(pod) : undefined
  return {
    accessMode: { mode },
    mount: { fsType, mountFlags: mountOptions, volumeMountGroup: group === undefined ? '' : String(group) },
  }
}

/** The group to which the kubelet gives the volume's content; undefined if nobody wants that, or the driver does it. */
export function groupToGive(
  pod: Pod,
  { isDevice, fsType, accessModes, readOnly }: CsiSource,
  declared: CSIDriver | undefined,
  driver: Pick<CsiDriver, 'can'>,
): number | undefined {
  const policy = declared?.spec.fsGroupPolicy ?? 'ReadWriteOnceWithFSType'
  if (isDevice || readOnly || policy === 'None' || driver.can('VOLUME_MOUNT_GROUP')) return undefined
  const isOneNodes =
    fsType !== '' && accessModes.some((mode) => mode === 'ReadWriteOnce' || mode === 'ReadWriteOncePod')
  return policy === 'File' || isOneNodes ? groupOf(pod) : undefined
}

/** What drivers hear of the Pod, if they have declared that they want to. */
export function podAttributes(pod: Pod, { isInline }: CsiSource, declared: CSIDriver | undefined): Texts {
  if (declared?.spec.podInfoOnMount !== true) return {}
  const { namespace, name, uid } = identityOf(pod)
  return {
    'csi.storage.k8s.io/pod.name': name,
    'csi.storage.k8s.io/pod.namespace': namespace,
    'csi.storage.k8s.io/pod.uid': uid,
    'csi.storage.k8s.io/serviceAccount.name': specOf(pod).serviceAccountName ?? '',
    'csi.storage.k8s.io/ephemeral': String(isInline),
  }
}
