// Binding conditions: some devices must be attached or set up after they are allocated, and their driver says in the
// claim's status when a Pod may be bound. Pure. Source: Kubernetes documentation, "Dynamic Resource Allocation", device
// binding conditions.
import { deviceId, resultsOf } from '../../objects/devices/claims.ts'
import type { ResourceClaim } from '../../objects/generated/resource-v1.ts'
import { deviceBindingMostMs } from './limits.ts'

/** Whether the devices of a claim can be used. `untilMs` is by the wall clock. */
export type Readiness =
  | { readonly kind: 'ready' }
  | { readonly kind: 'waiting'; readonly untilMs: number }
  | { readonly kind: 'failed'; readonly reason: string }

/** How far the devices of an allocated claim are. */
export function readinessOf(claim: ResourceClaim, nowMs: number): Readiness {
  const { devices = [], allocation } = claim.status ?? {}
  let isWaiting = false
  for (const result of resultsOf(claim)) {
    const status = devices.find(
      (one) => deviceId(one) === deviceId(result) && (one.shareID ?? result.shareID) === result.shareID,
    )
    const holding = (status?.conditions ?? []).filter((condition) => condition.status === 'True')
    const failure = holding.find(({ type }) => result.bindingFailureConditions?.includes(type) === true)
    if (failure !== undefined) {
      return {
        kind: 'failed',
        reason: `device binding failed: claim=${claim.metadata.name}, reason=${failure.reason}, message=${JSON.stringify(failure.message)}`,
      }
    }
    isWaiting ||= (result.bindingConditions ?? []).some((awaited) => !holding.some(({ type }) => type === awaited))
  }
  if (!isWaiting) return { kind: 'ready' }
  const sinceMs = allocation?.allocationTimestamp === undefined ? nowMs : Date.parse(allocation.allocationTimestamp)
  const untilMs = sinceMs + deviceBindingMostMs
  return nowMs < untilMs
    ? { kind: 'waiting', untilMs }
    : { kind: 'failed', reason: `device binding timeout: claim=${claim.metadata.name}` }
}
