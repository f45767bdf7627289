// How a volume of a CSI driver is attached to a Node, in the names by which controller, kubelet and the driver's
// attacher meet: the VolumeAttachment, and the volume in the Node's status. Pure. Source: Kubernetes API reference,
// VolumeAttachment v1 and NodeStatus (volumesAttached, volumesInUse); the names are those that the reference computes.
import { Sha256 } from '../../../protocol/base/sha256.ts'
import type { PersistentVolume } from '../generated/core-v1.ts'
import type { CSIDriver, VolumeAttachment } from '../generated/storage-v1.ts'

/** A volume as its CSI driver knows it. */
export interface CsiVolume {
  readonly driver: string
  readonly volumeHandle: string
}

const prefix = 'kubernetes.io/csi/'

/** The volume's name in `status.volumesAttached` and `status.volumesInUse` of a Node. */
export const attachedName = ({ driver, volumeHandle }: CsiVolume): string => `${prefix}${driver}^${volumeHandle}`

/** The volume of this name there, or undefined if it is of another kind. */
export function volumeOfName(name: string): CsiVolume | undefined {
  const at = name.indexOf('^')
  return name.startsWith(prefix) && at > 0
    ? { driver: name.slice(prefix.length, at), volumeHandle: name.slice(at + 1) }
    : undefined
}

/** The name of the VolumeAttachment for the volume and the Node. */
export const attachmentName = ({ driver, volumeHandle }: CsiVolume, node: string): string =>
  `csi-${new Sha256().add(new TextEncoder().encode(volumeHandle + driver + node)).hex()}`

/** Whether the VolumeAttachment has such a name. Others are of people and programs that look after them. */
export const isOwnAttachment = ({ metadata }: VolumeAttachment): boolean =>
  /^csi-[0-9a-f]{64}$/.test(metadata.name ?? '')

/**
 * Whether the volumes of a driver are attached before a Node mounts them. One that has not declared itself counts as
 * such.
 */
export const isAttachable = (driver: CSIDriver | undefined): boolean => driver?.spec?.attachRequired !== false

/** The volume as its CSI driver knows it, or undefined if it is of another kind. */
export const csiVolumeOf = (volume: PersistentVolume): CsiVolume | undefined => volume.spec?.csi
