// The mark of a Pod that its volumes tie to its machine. No second copy of it can start, so it needs no lease.
// The volume controller grants and revokes a tie; only the Pod's kubelet removes it, once the Pod is fenced. Pure.
import type { Pod } from '../generated/core-v1.ts'

/** On a Pod: `v1/UID/VERSION`, with its uid and its version at the grant, and then ` revoked` if it is. */
export const tieAnnotation = 'shoal.dev/tied'

/** One grant to run without a lease. */
export interface Tie {
  /** No other grant has it. */
  readonly id: string
  /** The kubelet is asked to fence the Pod. The tie holds until it has. */
  readonly isRevoked: boolean
}

const prefixOf = (pod: Pod): string => `v1/${pod.metadata.uid}/`

/** The Pod's tie. An annotation that was copied from another Pod, or comes from a template, is none. */
export function tieOf(pod: Pod): Tie | undefined {
  const [id = '', state] = pod.metadata.annotations?.[tieAnnotation]?.split(' ') ?? []
  return id.startsWith(prefixOf(pod)) ? { id, isRevoked: state !== undefined } : undefined
}

/** Whether the Pod may run on its machine without a lease. */
export const isTied = (pod: Pod): boolean => tieOf(pod) !== undefined

/**
 * Whether a kubelet leaves the Pod without a lease. It gives up a revoked tie only under a lease, so that the change
 * never stops the Pod, and never honours one that it has given up.
 */
export function tieHolds(tie: Tie, kubelet: { readonly hasEnded: boolean; readonly isLeased: boolean }): boolean {
  const { hasEnded, isLeased } = kubelet
  return !hasEnded && !(tie.isRevoked && isLeased)
}

/** The annotation's value that ties this version of the Pod. */
export const grantedTie = (pod: Pod): string => `${prefixOf(pod)}${pod.metadata.resourceVersion ?? '0'}`

/** The annotation's value that asks the kubelet to fence the Pod. */
export const revokedTie = ({ id }: Tie): string => `${id} revoked`

/** The merge patch that sets the annotation on this version of the Pod only; null removes it. */
export function tiePatch({ metadata: { uid, resourceVersion } }: Pod, value: string | null): object {
  return { metadata: { uid, resourceVersion, annotations: { [tieAnnotation]: value } } }
}
