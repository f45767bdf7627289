// Claims of devices as controller, scheduler and kubelet all read them: which ones a Pod has, whose they are, and which
// devices they hold. Pure. Source: Kubernetes documentation, "Dynamic Resource Allocation"; API reference,
// ResourceClaim v1.
import type { Pod, PodResourceClaim } from '../generated/core-v1.ts'
import type { DeviceRequestAllocationResult, ResourceClaim } from '../generated/resource-v1.ts'
import { nameSuffix } from '../pods/fnv.ts'
import { controllerOf } from '../pods/owners.ts'

/** On a claim for as long as it has devices from a scheduler. */
export const claimFinalizer = 'resource.kubernetes.io/delete-protection'
/** On a claim that was made of a template: its name in the Pod. */
export const podClaimAnnotation = 'resource.kubernetes.io/pod-claim-name'
/** On the claim that a scheduler makes for a Pod's extended resources. */
export const extendedClaimAnnotation = 'resource.kubernetes.io/extended-resource-claim'
/** With the name of a class behind it: an extended resource that stands for the devices of that class. */
export const classResourcePrefix = 'deviceclass.resource.kubernetes.io/'

/** Which device is meant. */
export interface DeviceName {
  readonly driver: string
  readonly pool: string
  readonly device: string
}

/** `driver/pool/device`. Only the pool may have slashes, so it means one device in the whole cluster. */
export const deviceId = ({ driver, pool, device }: DeviceName): string => `${driver}/${pool}/${device}`

/** The devices that the claim has; none before it is allocated. */
export const resultsOf = (claim: ResourceClaim): readonly DeviceRequestAllocationResult[] =>
  claim.status?.allocation?.devices?.results ?? []

/** `request` of `request/alternative`. */
export const mainRequest = (reference: string): string => reference.split('/')[0] ?? ''

/** Whether the claim lists the Pod among those that use it. */
export const isReservedFor = (claim: ResourceClaim, pod: Pod): boolean =>
  (claim.status?.reservedFor ?? []).some(({ uid }) => uid === pod.metadata.uid)

/** Whether the claim was made for the Pod, and goes with it. */
export const isOwnedBy = (claim: ResourceClaim, pod: Pod): boolean =>
  controllerOf(claim.metadata)?.uid === pod.metadata.uid

/** What an entry of a Pod's `resourceClaims` stands for. An entry needs no claim if its status names none. */
export type ClaimReference =
  | { readonly kind: 'shared' | 'own'; readonly name: string }
  | { readonly kind: 'notMade' | 'unneeded' }

/** The claim behind an entry of the Pod. */
export function referenceOf(pod: Pod, entry: PodResourceClaim): ClaimReference {
  if (entry.resourceClaimName !== undefined) return { kind: 'shared', name: entry.resourceClaimName }
  const status = pod.status?.resourceClaimStatuses?.find(({ name }) => name === entry.name)
  if (status === undefined) return { kind: 'notMade' }
  return status.resourceClaimName === undefined ? { kind: 'unneeded' } : { kind: 'own', name: status.resourceClaimName }
}

/** Whether the Pod has claims, or will get them of templates. */
export const hasClaims = (pod: Pod): boolean =>
  (pod.spec?.resourceClaims ?? []).length > 0 || pod.status?.extendedResourceClaimStatus !== undefined

/** `namespace/name` of the Pod's claims, as far as they are named yet. */
export function deviceClaimKeysOf(pod: Pod): readonly string[] {
  const references = (pod.spec?.resourceClaims ?? []).map((entry) => referenceOf(pod, entry))
  const names = references.flatMap((reference) => ('name' in reference ? [reference.name] : []))
  const extended = pod.status?.extendedResourceClaimStatus?.resourceClaimName
  return [...names, ...(extended === undefined ? [] : [extended])].map((name) => `${pod.metadata.namespace}/${name}`)
}

/** Whether the Pod gets an extended resource by a claim, and not from a device plugin of its Node. */
export const isClaimedResource = (pod: Pod, resource: string): boolean =>
  (pod.status?.extendedResourceClaimStatus?.requestMappings ?? []).some(({ resourceName }) => resourceName === resource)

/** Why a claim of the Pod's own cannot be used: somebody else has made one of that name. */
export const notOwned = (claim: ResourceClaim, { metadata }: Pod): string =>
  `ResourceClaim ${metadata.namespace}/${claim.metadata.name} was not created for Pod ${metadata.namespace}/${metadata.name} (Pod is not owner)`

/** The status of a claim whose consumers are these. With the last of them its devices are free again. */
export function withConsumers(
  claim: ResourceClaim,
  reservedFor: NonNullable<ResourceClaim['status']>['reservedFor'] = [],
): ResourceClaim {
  if (reservedFor.length > 0) return { ...claim, status: { ...claim.status, reservedFor } }
  // Without the finalizer no scheduler has allocated it, and whoever did takes the devices back himself.
  const isScheduled = claim.metadata.finalizers?.includes(claimFinalizer) === true
  return { ...claim, status: isScheduled ? {} : { ...claim.status, reservedFor: undefined } }
}

const generatedPrefixMost = 58

/**
 * A name as the API would generate it of the prefix, but fixed by `seed`: a creation that is repeated meets its first
 * self.
 */
export const generatedName = (prefix: string, seed: string): string =>
  `${prefix.slice(0, generatedPrefixMost)}${nameSuffix(seed, 5)}`
