// What a replacement leaves to do about a Pod. Pure.
import type { PersistentVolumeClaim, Pod } from '../../objects/generated/core-v1.ts'
import { moveFinalizer, progressOf, requestOf } from '../api.ts'

/**
 * `release`: no move is left that its drain waits for. `end`: it was sent to the peer of a volume that its claim has no
 * more, and would wait for ever.
 */
export function planPod(pod: Pod, claims: readonly PersistentVolumeClaim[]): 'release' | 'end' | undefined {
  const { finalizers = [], creationTimestamp = '', deletionTimestamp } = pod.metadata
  // A claim that is being deleted waits for the Pod.
  const isMoving = (claim: PersistentVolumeClaim): boolean =>
    requestOf(claim) !== undefined && claim.metadata.deletionTimestamp === undefined
  if (finalizers.includes(moveFinalizer) && !claims.some(isMoving)) return 'release'
  if (deletionTimestamp !== undefined || (pod.status?.phase ?? 'Pending') !== 'Pending') return undefined
  const isAstray = (claim: PersistentVolumeClaim): boolean => {
    const progress = progressOf(claim)
    if (progress?.state !== 'done' || progress.from === progress.place) return false
    // One that came later names that peer itself, and so would the next.
    return pod.spec?.nodeName === progress.from && creationTimestamp <= progress.at
  }
  return claims.some(isAstray) ? 'end' : undefined
}
