// What a claim needs next: a volume that is chosen or made, both sides of the binding, its status, its end. Pure; one write at
// a time, so that a crash between any two is gone on from. Volumes have their own plan, in volume-plan.ts.
// Source: Kubernetes concepts, Persistent Volumes (life cycle of a volume and claim), with its events.
import type { Node, PersistentVolume, PersistentVolumeClaim, PersistentVolumeClaimStatus, Pod } from '../../objects/generated/core-v1.ts'
import type { StorageClass } from '../../objects/generated/storage-v1.ts'
import { sameJson } from '../../objects/pods/fnv.ts'
import { compareQuantities, quantity } from '../../objects/quantity.ts'
import { boundByController, claimProtection, storageProvisioner } from '../../objects/volumes/annotations.ts'
import { lastingClaimKeysOf } from '../../objects/volumes/claims.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { attributesClassOf, bestVolume, classNameOf, isBound, isDelayed, isMeantFor, mismatch, selectedNodeOf } from '../../objects/volumes/matching.ts'
import { previousVolume } from '../../objects/volumes/replacement.ts'
import { isSetAside } from '../../objects/volumes/set-aside.ts'
import { planProvisioning } from './provisioning.ts'
import { type ClaimPlan, type Tell, warn } from './types.ts'

/** Plans that take precedence over ordinary binding. Each returns undefined for a claim that it leaves alone. */
export interface ClaimRules {
  /** For a claim that names no volume. */
  readonly unbound: (view: ClaimView) => ClaimPlan | undefined
  readonly bound: (view: ClaimView, volume: PersistentVolume) => ClaimPlan | undefined
}

export interface ClaimView {
  readonly rules: ClaimRules
  readonly claim: PersistentVolumeClaim
  /** The volume that the claim names, and those that name the claim. */
  readonly named: PersistentVolume | undefined
  readonly meant: readonly PersistentVolume[]
  /** Volumes that no claim has. */
  readonly free: readonly PersistentVolume[]
  /** The claim's class, and the class for claims that name none. */
  readonly storageClass: StorageClass | undefined
  readonly defaultClass: StorageClass | undefined
  readonly nodes: readonly Node[]
  /** How many of our volumes lie on a Node. */
  readonly volumesOn: (node: string) => number
  /** Pods that use the claim. */
  readonly users: readonly Pod[]
}

/** An event of the type Normal. */
export const inform = (reason: string, message: string): Tell => ({ type: 'Normal', reason, message })
const isScheduled = (pod: Pod): boolean => (pod.spec?.nodeName ?? '') !== ''

/** The next write, and what is told. */
export function planClaim(view: ClaimView): ClaimPlan {
  const { claim } = view
  if (claim.metadata.deletionTimestamp !== undefined) return planEnd(view)
  if (isBound(claim)) return planBound(view)
  const volumeName = claim.spec?.volumeName ?? ''
  return volumeName === '' ? planUnbound(view) : planNamed(view)
}

/** Whether a Pod that uses a deleted claim delays its removal. */
function keepsClaim(pod: Pod, { metadata }: PersistentVolumeClaim): boolean {
  // No kubelet starts a Pod with a claim that is being deleted.
  if (!isScheduled(pod)) return false
  // The kubelet sets the grace period to zero once it has unmounted everything. In a foreground deletion the Pod then
  // waits for its ephemeral claims, so they must not wait for it.
  const isShutDown = pod.metadata.deletionGracePeriodSeconds === 0
  return !isShutDown || lastingClaimKeysOf(pod).includes(`${metadata.namespace}/${metadata.name}`)
}

function planEnd({ claim, users }: ClaimView): ClaimPlan {
  const finalizers = claim.metadata.finalizers ?? []
  if (!finalizers.includes(claimProtection) || users.some((pod) => keepsClaim(pod, claim))) return {}
  return { step: { kind: 'finalizers', finalizers: finalizers.filter((one) => one !== claimProtection) } }
}

/** The step that makes the status say this, unless it does. */
export function withStatus(claim: PersistentVolumeClaim, status: PersistentVolumeClaimStatus, tell?: Tell): ClaimPlan {
  const { phase, accessModes, capacity } = claim.status ?? {}
  const isSame = phase === status.phase && sameJson(accessModes ?? [], status.accessModes ?? []) && sameJson(capacity ?? {}, status.capacity ?? {})
  return isSame ? { tell } : { step: { kind: 'status', status }, tell }
}

function planBound(view: ClaimView): ClaimPlan {
  const { claim, named } = view
  const lost = (reason: string, message: string): ClaimPlan => withStatus(claim, { phase: 'Lost' }, warn(reason, message))
  // A claim that was exported from another cluster says that it is bound before it has ever been here.
  const isUnproven = claim.status?.phase === 'Pending' && named?.spec?.claimRef?.uid !== claim.metadata.uid
  if (isUnproven && (named === undefined || named.spec?.claimRef !== undefined)) return planNamed(view)
  if (named === undefined) return lost('ClaimLost', 'Bound claim has lost its PersistentVolume. Data on the volume is lost!')
  const reference = named.spec?.claimRef
  if (reference === undefined) return { step: { kind: 'take', volume: named, chosen: true } }
  if (reference.uid !== claim.metadata.uid && isMeantFor(named, claim)) return bindTo(claim, named, false)
  if (reference.uid !== claim.metadata.uid) return lost('ClaimMisbound', 'Two claims are bound to the same volume, this one is bound incorrectly')
  const loss = view.rules.bound(view, named)
  if (loss !== undefined) return loss
  const storage = claim.spec?.resources?.requests?.['storage'] ?? '0'
  const isLarger = (than: { readonly [name: string]: string } | undefined): boolean => compareQuantities(quantity(storage), quantity(than?.['storage'] ?? '0')) > 0
  // The API lets a claim grow only where its class does.
  if (isOwnVolume(named) && isLarger(named.spec?.capacity)) return { step: { kind: 'grow', volume: named, storage } }
  // A driver's volume grows before the file system on it does: whoever makes that larger says so in the claim.
  const { phase, capacity } = claim.status ?? {}
  const isOthers = phase === 'Bound' && capacity !== undefined && !isOwnVolume(named)
  const expanding = isOthers && isLarger(capacity) ? inform('ExternalExpanding', 'waiting for an external controller to expand this PVC') : undefined
  // From then on the driver's resizer says which attributes the volume has.
  const attributes = phase === 'Bound' ? undefined : named.spec?.volumeAttributesClassName
  const status = { phase: 'Bound', accessModes: named.spec?.accessModes, capacity: isOthers ? capacity : named.spec?.capacity }
  return withStatus(claim, attributes === undefined ? status : { ...status, currentVolumeAttributesClassName: attributes }, expanding ?? unmodifiable(claim, named))
}

/** Only a CSI driver changes the attributes of a volume: for any other nobody would ever answer. */
function unmodifiable(claim: PersistentVolumeClaim, volume: PersistentVolume): Tell | undefined {
  const wanted = attributesClassOf(claim)
  if (wanted === '' || volume.spec?.csi !== undefined) return undefined
  return warn('VolumeModifyFailed', `the VolumeAttributesClass "${wanted}" has no effect: only volumes of CSI drivers have attributes. Remove spec.volumeAttributesClassName`)
}

/** A claim that asks for a volume by name. */
function planNamed({ claim, named }: ClaimView): ClaimPlan {
  const pending = (tell?: Tell): ClaimPlan => withStatus(claim, { phase: 'Pending' }, tell)
  if (named === undefined) return pending()
  const chosen = claim.metadata.annotations?.[boundByController] !== undefined
  if (named.spec?.claimRef === undefined) {
    const wrong = mismatch(named, claim)
    if (wrong !== undefined) return pending(warn('VolumeMismatch', `Cannot bind to requested volume "${named.metadata.name}": ${wrong}`))
    return { step: { kind: 'take', volume: named, chosen: true } }
  }
  if (!isMeantFor(named, claim)) return pending(warn('FailedBinding', `volume "${named.metadata.name}" already bound to a different claim.`))
  return bindTo(claim, named, chosen)
}

/** First the volume names the claim with its uid, then the claim the volume. */
export function bindTo(claim: PersistentVolumeClaim, volume: PersistentVolume, chosen: boolean): ClaimPlan {
  const isTaken = volume.spec?.claimRef?.uid === claim.metadata.uid
  return { step: isTaken ? { kind: 'bind', volume, chosen } : { kind: 'take', volume, chosen: volume.spec?.claimRef === undefined } }
}

/**
 * The name for the claim's new volume. A claim that a restore brings back empty has its old uid, so the usual name may
 * be that of a volume that is set aside, or of its previous one, which would be set aside at once.
 */
function unusedName({ claim: { metadata }, meant }: ClaimView): string {
  const aside = meant.filter(isSetAside).map((volume) => volume.metadata.name)
  const used = new Set([metadata.annotations?.[previousVolume], ...aside])
  let name = `pvc-${metadata.uid}`
  for (let count = 1; used.has(name); count++) name = `pvc-${metadata.uid}-new-${count}`
  return name
}

function planUnbound(view: ClaimView): ClaimPlan {
  const { claim, storageClass, defaultClass, meant, free, users } = view
  const ruled = view.rules.unbound(view)
  if (ruled !== undefined) return ruled
  const isWaiting = isDelayed(storageClass) && selectedNodeOf(claim) === undefined
  const volume = bestVolume(claim, [...meant, ...free], { onlyMeant: isDelayed(storageClass) })
  if (volume !== undefined) return bindTo(claim, volume, true)
  if (claim.spec?.storageClassName === undefined && defaultClass !== undefined) return { step: { kind: 'assign class', name: defaultClass.metadata.name ?? '' } }
  const pending = (tell: Tell | undefined): ClaimPlan => withStatus(claim, { phase: 'Pending' }, tell)
  const className = classNameOf(claim)
  if (className === '') return pending(inform('FailedBinding', 'no persistent volumes available for this claim and no storage class is set'))
  if (storageClass === undefined) return pending(warn('ProvisioningFailed', `storageclass.storage.k8s.io "${className}" not found`))
  const made = planProvisioning(view, storageClass, unusedName(view))
  // The class of volumes that are made by hand: the scheduler chooses one with the first Pod.
  if (isWaiting && storageClass.provisioner === 'kubernetes.io/no-provisioner') return pending(waiting(users))
  // What can never be made is said at once, not when the first Pod comes.
  if (made.kind === 'never') return pending(warn('ProvisioningFailed', `failed to provision volume with StorageClass "${className}": ${made.reason}`))
  if (made.kind === 'snapshot') return pending(inform('WaitForSnapshot', `waiting for the volume that is made from the VolumeSnapshot "${made.snapshot}"`))
  if (isWaiting) return pending(waiting(users))
  switch (made.kind) {
    case 'volume': return { step: { kind: 'provision', volume: made.volume } }
    case 'elsewhere': return { step: { kind: 'unselect' }, tell: warn('ProvisioningFailed', made.reason) }
    case 'later': return pending(warn('ProvisioningFailed', `failed to provision volume with StorageClass "${className}": ${made.reason}`))
    case 'others': return leaveTo(view, storageClass.provisioner)
  }
}

/** The event for a claim that waits for its first Pod. */
export function waiting(users: readonly Pod[]): Tell {
  const [pod] = users.filter((one) => !isScheduled(one))
  if (pod === undefined) return inform('WaitForFirstConsumer', 'waiting for first consumer to be created before binding')
  return inform('WaitForPodScheduled', `waiting for pod ${pod.metadata.name} to be scheduled`)
}

function leaveTo({ claim }: ClaimView, provisioner: string): ClaimPlan {
  if (claim.metadata.annotations?.[storageProvisioner] !== provisioner) return { step: { kind: 'leave to', provisioner } }
  return withStatus(claim, { phase: 'Pending' }, inform('ExternalProvisioning', `Waiting for a volume to be created either by the external provisioner '${provisioner}' or manually by the system administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered.`))
}
