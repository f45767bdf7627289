// Which volumes of CSI drivers are attached to a Node, and which should be. The driver's attacher does it: it reads
// VolumeAttachments and answers in their status. The kubelet mounts only what the Node's status lists as attached, and
// says there what it uses. So a volume leaves that list, at a version of the Node that does not use it, before its
// VolumeAttachment is deleted. Pure.
// Source: Kubernetes API reference, VolumeAttachment v1 and NodeStatus; the events are those of the reference's
// attach-detach controller.
import type { AttachedVolume, Node, PersistentVolume, Pod } from '../../objects/generated/core-v1.ts'
import type { VolumeAttachment } from '../../objects/generated/storage-v1.ts'
import { sameJson } from '../../objects/pods/fnv.ts'
import { attachedName, attachmentName, type CsiVolume, volumeOfName } from '../../objects/volumes/attachments.ts'

/** A volume that Pods of the Node need attached. */
export interface WantedVolume {
  readonly volume: PersistentVolume
  readonly csi: CsiVolume
  readonly pods: readonly Pod[]
}

/** Who else has a volume. */
export interface Holder {
  readonly nodeName: string
  /** Missing while it is being made. */
  readonly attachment: VolumeAttachment | undefined
  /** Names of the Pods there that use it. */
  readonly pods: readonly string[]
}

export interface AttachView {
  readonly nodeName: string
  /** Missing when nobody has registered it, or it was deleted. */
  readonly node: Node | undefined
  /** Its lease is over: what it uses counts no more. */
  readonly isOver: boolean
  readonly wanted: readonly WantedVolume[]
  /** The Node's own, by name. */
  readonly attachments: ReadonlyMap<string, VolumeAttachment>
  /** Other Nodes that have the volume. */
  readonly holders: (csi: CsiVolume) => readonly Holder[]
}

/** What Pods are told of a volume. */
export interface AttachTell {
  readonly pods: readonly Pod[]
  readonly type: 'Normal' | 'Warning'
  readonly reason: 'SuccessfulAttachVolume' | 'FailedAttachVolume'
  readonly message: string
}

export interface AttachPlan {
  /** The Node's new `volumesAttached`, to be written first; undefined when it is right. */
  readonly listed: readonly AttachedVolume[] | undefined
  readonly detach: readonly VolumeAttachment[]
  readonly attach: readonly VolumeAttachment[]
  readonly tell: readonly AttachTell[]
  /** What the Node uses and no Pod needs: it must stop, or its lease must end. */
  readonly isHeldBack: boolean
}

const isEnding = (attachment: VolumeAttachment): boolean => attachment.metadata.deletionTimestamp !== undefined

/** Whether several Nodes may have the volume at once. One that does not say how it may be used may. */
const isShared = ({ spec }: PersistentVolume): boolean =>
  (spec?.accessModes ?? []).length === 0 ||
  spec?.accessModes?.some((mode) => mode === 'ReadWriteMany' || mode === 'ReadOnlyMany') === true

/** What to write for a Node, and what to tell its Pods. */
export function planAttachments(view: AttachView): AttachPlan {
  const { node, nodeName, attachments, isOver } = view
  const wanted = new Map(view.wanted.map((one) => [attachmentName(one.csi, nodeName), one]))
  const used = new Set((node?.status?.volumesInUse ?? []).flatMap((name) => idOf(name, nodeName) ?? []))
  // Of a Node that is missing nobody knows what it uses.
  const isUsed = (id: string): boolean => !isOver && (node === undefined || used.has(id))
  const unwanted = [...attachments].filter(([id, one]) => !isEnding(one) && !wanted.has(id))
  const waiting = [...wanted].filter(([id]) => attachments.get(id)?.status?.attached !== true)
  const listed = list(view, wanted, isUsed)
  const isNew = (name: string): boolean => node?.status?.volumesAttached?.some((one) => one.name === name) !== true
  return {
    listed: node === undefined || sameJson(listed, node.status?.volumesAttached ?? []) ? undefined : listed,
    detach: unwanted.filter(([id]) => !isUsed(id)).map(([, one]) => one),
    isHeldBack: unwanted.some(([id]) => isUsed(id)),
    attach: waiting
      .filter(([id, one]) => !attachments.has(id) && blockersOf(view, one).length === 0)
      .map(([id, one]) => attachmentFor(id, nodeName, one)),
    tell: [
      ...[...wanted.values()]
        .filter(({ csi }) => listed.some(({ name }) => name === attachedName(csi)) && isNew(attachedName(csi)))
        .map(succeeded),
      ...waiting.flatMap(([id, one]) => failed(one, attachments.get(id), blockersOf(view, one)) ?? []),
    ],
  }
}

/** The name of the VolumeAttachment behind a name in the Node's status, or undefined when it is of another kind. */
function idOf(name: string, nodeName: string): string | undefined {
  const csi = volumeOfName(name)
  return csi === undefined ? undefined : attachmentName(csi, nodeName)
}

/** The kubelet may mount what is here; what others have listed stays. */
function list(
  { node, nodeName, attachments }: AttachView,
  wanted: ReadonlyMap<string, WantedVolume>,
  isUsed: (id: string) => boolean,
): readonly AttachedVolume[] {
  const isAttached = (id: string): boolean => {
    const one = attachments.get(id)
    return one?.status?.attached === true && !isEnding(one)
  }
  const kept = (node?.status?.volumesAttached ?? []).filter(({ name }) => {
    const id = idOf(name, nodeName)
    return id === undefined || (isAttached(id) && (wanted.has(id) || isUsed(id)))
  })
  const more = [...wanted]
    .filter(([id]) => isAttached(id))
    .map(([, { csi }]) => attachedName(csi))
    .filter((name) => !kept.some((one) => one.name === name))
  return [...kept, ...more.map((name) => ({ name, devicePath: '' }))]
}

function blockersOf({ holders }: AttachView, { volume, csi }: WantedVolume): readonly Holder[] {
  return isShared(volume) ? [] : holders(csi)
}

function attachmentFor(name: string, nodeName: string, { volume, csi }: WantedVolume): VolumeAttachment {
  return {
    metadata: { name },
    spec: { attacher: csi.driver, nodeName, source: { persistentVolumeName: volume.metadata.name } },
  }
}

const succeeded = ({ volume, pods }: WantedVolume): AttachTell => ({
  pods,
  type: 'Normal',
  reason: 'SuccessfulAttachVolume',
  message: `AttachVolume.Attach succeeded for volume "${volume.metadata.name}" `,
})

function failed(
  { volume, pods }: WantedVolume,
  own: VolumeAttachment | undefined,
  blockers: readonly Holder[],
): AttachTell | undefined {
  const say = (message: string): AttachTell => ({ pods, type: 'Warning', reason: 'FailedAttachVolume', message })
  const error = own?.status?.attachError?.message
  if (error !== undefined) return say(`AttachVolume.Attach failed for volume "${volume.metadata.name}" : ${error}`)
  // One that is being detached is a matter of moments, unless that fails.
  const held =
    own === undefined
      ? blockers.filter(
          ({ attachment }) =>
            attachment === undefined || !isEnding(attachment) || attachment.status?.detachError !== undefined,
        )
      : []
  if (held.length === 0) return undefined
  const users = held.flatMap((one) => one.pods)
  const why =
    users.length > 0
      ? `Volume is already used by pod(s) ${users.join(', ')}`
      : "Volume is already exclusively attached to one node and can't be attached to another"
  const refusals = held.flatMap(({ attachment }) => attachment?.status?.detachError?.message ?? [])
  return say(`Multi-Attach error for volume "${volume.metadata.name}" ${[why, ...refusals].join(': ')}`)
}
