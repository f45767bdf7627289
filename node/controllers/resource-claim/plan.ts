// What becomes of claims of devices as their Pods come and go: each Pod gets its own claim of a template, and a claim
// gives its devices back when its last Pod has ended. Pure. Source: Kubernetes documentation, "Dynamic Resource
// Allocation".
import {
  claimFinalizer,
  generatedName,
  isOwnedBy,
  isReservedFor,
  podClaimAnnotation,
  referenceOf,
  withConsumers,
} from '../../objects/devices/claims.ts'
import type { Pod, PodResourceClaim } from '../../objects/generated/core-v1.ts'
import type { ResourceClaim, ResourceClaimTemplate } from '../../objects/generated/resource-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { controllerOf } from '../../objects/pods/owners.ts'

/** Whether nothing of the Pod runs, and nothing ever will. */
export const isDone = (pod: Pod): boolean =>
  isPodTerminal(pod) || (pod.metadata.deletionTimestamp !== undefined && (pod.spec?.nodeName ?? '') === '')

/** The entries of the Pod for which a claim must be made: none is named yet, or the one that is named is gone. */
export function entriesToMake(
  pod: Pod,
  find: (name: string) => ResourceClaim | undefined,
): readonly PodResourceClaim[] {
  if (pod.metadata.deletionTimestamp !== undefined || isPodTerminal(pod)) return []
  return (pod.spec?.resourceClaims ?? []).filter((entry) => {
    const reference = referenceOf(pod, entry)
    if (reference.kind !== 'own') return reference.kind === 'notMade'
    const claim = find(reference.name)
    return claim === undefined || !isOwnedBy(claim, pod)
  })
}

/** The name of the claim that is made for an entry. */
export const claimNameOf = ({ metadata }: Pod, entry: PodResourceClaim): string =>
  generatedName(`${metadata.name}-${entry.name}-`, `${metadata.uid} ${entry.name}`)

/** The Pod's own claim of a template. */
export function claimFrom(template: ResourceClaimTemplate, pod: Pod, entry: PodResourceClaim): ResourceClaim {
  const { name = '', namespace, uid = '' } = pod.metadata
  const { labels, annotations } = template.spec.metadata ?? {}
  const metadata = {
    name: claimNameOf(pod, entry),
    generateName: `${name}-${entry.name}-`,
    namespace,
    labels,
    annotations: { ...annotations, [podClaimAnnotation]: entry.name },
    ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name, uid, controller: true }],
  }
  return { metadata, spec: template.spec.spec }
}

/**
 * The claim with the Pod among its consumers, if no scheduler will enter it: the Pod was bound by hand. It must have
 * its devices already.
 */
export function planReservation(pod: Pod, claim: ResourceClaim): ResourceClaim | undefined {
  const isBound =
    (pod.spec?.nodeName ?? '') !== '' && pod.metadata.deletionTimestamp === undefined && !isPodTerminal(pod)
  const isOpen = claim.status?.allocation !== undefined && claim.metadata.deletionTimestamp === undefined
  if (!isBound || !isOpen || isReservedFor(claim, pod)) return undefined
  return withConsumers(claim, [
    ...(claim.status?.reservedFor ?? []),
    { resource: 'pods', name: pod.metadata.name ?? '', uid: pod.metadata.uid ?? '' },
  ])
}

/** A Pod as a claim names it. */
export interface PodName {
  readonly name: string
  readonly uid: string
}

const consumingPods = (claim: ResourceClaim): readonly PodName[] =>
  (claim.status?.reservedFor ?? []).filter(({ apiGroup = '', resource }) => apiGroup === '' && resource === 'pods')

function owningPod(claim: ResourceClaim): PodName | undefined {
  const owner = controllerOf(claim.metadata)
  return owner?.apiVersion === 'v1' && owner.kind === 'Pod' ? owner : undefined
}

/** The Pods that use or own the claim. */
export const podsOf = (claim: ResourceClaim): readonly PodName[] =>
  [...consumingPods(claim), owningPod(claim)].filter((pod) => pod !== undefined)

/** The next write to a claim. */
export type ClaimStep =
  | { readonly kind: 'status' | 'finalizers'; readonly claim: ResourceClaim }
  | { readonly kind: 'delete' }

/** What to do next with a claim; `ended` has the uids of those of its Pods that are done or gone. */
export function planClaim(claim: ResourceClaim, ended: ReadonlySet<string>): ClaimStep | undefined {
  const { metadata, status } = claim
  const consumers = status?.reservedFor ?? []
  const kept = consumers.filter(({ uid }) => !ended.has(uid))
  if (kept.length < consumers.length) return { kind: 'status', claim: withConsumers(claim, kept) }
  if (kept.length > 0) return undefined
  const isDeleting = metadata.deletionTimestamp !== undefined
  if (metadata.finalizers?.includes(claimFinalizer) === true) {
    if (status?.allocation !== undefined && isDeleting) return { kind: 'status', claim: withConsumers(claim) }
    // Until a claim is deleted the finalizer harms nobody, and a scheduler may have just set it, with the allocation
    // still to come.
    if (isDeleting) return { kind: 'finalizers', claim: withoutFinalizer(claim) }
  }
  const owner = owningPod(claim)
  return !isDeleting && owner !== undefined && ended.has(owner.uid) ? { kind: 'delete' } : undefined
}

/** The claim without the finalizer of schedulers. */
export function withoutFinalizer(claim: ResourceClaim): ResourceClaim {
  return {
    ...claim,
    metadata: { ...claim.metadata, finalizers: claim.metadata.finalizers?.filter((one) => one !== claimFinalizer) },
  }
}
