// Which Pods are tied to their machine, and the next write that makes them so or has them fenced again. Pure.
// The order is: mark the volumes, tie the Pod; and back: revoke the tie, wait for the kubelet, unmark the volumes.
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../objects/generated/core-v1.ts'
import type { StorageClass } from '../../objects/generated/storage-v1.ts'
import { fencedPods } from '../../objects/pods/fence.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { grantedTie, isTied, revokedTie, tieOf } from '../../objects/pods/tie.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { hasOneWriter } from '../../objects/unique-pods.ts'
import { claimsOf } from '../../objects/volumes/claims.ts'
import { isOwnVolume, onPeerLossAnnotation } from '../../objects/volumes/classes.ts'
import { copySettingsOf, fencingSetting, isOn, oneLineSetting } from '../api.ts'
import { isUnfenced } from '../../objects/volumes/fencing.ts'
import { homeOf } from '../../objects/volumes/matching.ts'

/** A claim that is bound, with its volume and its class. */
export interface Storage {
  readonly claim: PersistentVolumeClaim
  readonly volume: PersistentVolume
  readonly storageClass: StorageClass | undefined
}

/** What the plans see of the cluster. */
export interface FencingView {
  /** By the key of a claim; undefined while it is not bound. */
  readonly storage: (key: string) => Storage | undefined
  readonly node: (name: string) => Node | undefined
  /** See `lonePublicMachine`. */
  readonly lonePublicMachine: string | undefined
}

/** One write for a Pod. */
export type TieStep =
  | { readonly kind: 'mark'; readonly volume: PersistentVolume }
  | { readonly kind: 'annotate'; readonly value: string }

const isReachable = (node: Node | undefined): node is Node => node !== undefined && !isUnreachable(node)

function asksToComeBack({ claim, volume, storageClass }: Storage): boolean {
  return isOwnVolume(volume) && copySettingsOf(claim, storageClass)?.comeBackAfterMs !== undefined
}

function asksToBeginEmpty({ storageClass }: Storage): boolean {
  return storageClass?.metadata.annotations?.[onPeerLossAnnotation] === 'recreate'
}

/** Whether a Pod with these local volumes needs a lease. They come back from copies all together or not at all. */
function needFencing(volumes: readonly Storage[], view: FencingView): boolean {
  const mayLeave = ({ claim, volume, storageClass }: Storage): boolean =>
    homeOf(volume) !== view.lonePublicMachine || isOn(oneLineSetting, claim, storageClass)
  return (
    volumes.some(({ claim, storageClass }) => isOn(fencingSetting, claim, storageClass)) ||
    volumes.some((one) => asksToBeginEmpty(one) && mayLeave(one)) ||
    volumes.every((one) => asksToComeBack(one) && mayLeave(one))
  )
}

/** The volumes that tie the Pod to its machine; none if it needs a lease. */
function tyingVolumes(pod: Pod, view: FencingView): readonly PersistentVolume[] {
  const local: Storage[] = []
  for (const { name, isEphemeral } of claimsOf(pod)) {
    // A successor gets a new one, wherever it runs.
    if (isEphemeral) continue
    const storage = view.storage(`${pod.metadata.namespace}/${name}`)
    if (storage === undefined) return []
    const { claim, volume, storageClass } = storage
    if (homeOf(volume) === (pod.spec?.nodeName ?? '')) local.push(storage)
    else if (hasOneWriter(claim) || isOn(fencingSetting, claim, storageClass)) return []
  }
  return needFencing(local, view) ? [] : local.map(({ volume }) => volume)
}

/** The next write for the Pod, if it needs one. */
export function planTie(pod: Pod, view: FencingView): TieStep | undefined {
  if (isPodTerminal(pod) || pod.metadata.deletionTimestamp !== undefined) return undefined
  const tie = tieOf(pod)
  const volumes = tyingVolumes(pod, view)
  if (volumes.length === 0) return tie?.isRevoked === false ? { kind: 'annotate', value: revokedTie(tie) } : undefined
  // On a machine that is gone the Pod has stopped, and may be about to be replaced.
  if (tie === undefined && !isReachable(view.node(pod.spec?.nodeName ?? ''))) return undefined
  const unmarked = volumes.find((volume) => !isUnfenced(volume))
  if (unmarked !== undefined) return { kind: 'mark', volume: unmarked }
  return tie === undefined ? { kind: 'annotate', value: grantedTie(pod) } : undefined
}

/** Whether the volume's mark goes: its claim wants fencing, and the kubelet has confirmed that for all its Pods. */
export function isFencedNow(storage: Storage, users: readonly Pod[], view: FencingView): boolean {
  if (!isUnfenced(storage.volume) || !needFencing([storage], view)) return false
  const node = view.node(homeOf(storage.volume) ?? '')
  // Pods that were deleted while it was away may run until it has lifted the fence around their addresses.
  if (!isReachable(node) || fencedPods(node).length > 0) return false
  return users.every((pod) => isPodTerminal(pod) || (!isTied(pod) && tyingVolumes(pod, view).length === 0))
}
