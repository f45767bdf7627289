// Volumes that have grown while their claims say that a Node has to do the rest: when that is so, and what the claim
// says afterwards. Pure.
// Source: Kubernetes API reference, PersistentVolumeClaim v1 (conditions, allocatedResourceStatuses).
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  PersistentVolumeClaimStatus,
} from '../../../objects/generated/core-v1.ts'
import { quantity, quantityUnits } from '../../../objects/quantity.ts'

const pending = 'FileSystemResizePending'
const failed = 'NodeResizeError'
const waitsForNode: ReadonlySet<string | undefined> = new Set(['NodeResizePending', 'NodeResizeInProgress'])

const bytesOf = (amounts: { readonly [name: string]: string } | undefined): number =>
  Number(quantityUnits(quantity(amounts?.['storage'] ?? '0')))

/** The size to which the file system has to grow on the Node that uses it; undefined if it has not. */
export function sizeToGrowTo(
  claim: PersistentVolumeClaim | undefined,
  volume: PersistentVolume | undefined,
): number | undefined {
  const { conditions = [], allocatedResourceStatuses, capacity } = claim?.status ?? {}
  // The resizer begins anew when the claim asks for another size.
  if (allocatedResourceStatuses?.['storage'] === 'NodeResizeInfeasible') return undefined
  const isWanted =
    conditions.some(({ type, status }) => type === pending && status === 'True') ||
    waitsForNode.has(allocatedResourceStatuses?.['storage'])
  const bytes = bytesOf(volume?.spec?.capacity)
  return isWanted && bytes > bytesOf(capacity) ? bytes : undefined
}

/** What is new in the claim's status once the file system has the volume's size. */
export function grownStatus(claim: PersistentVolumeClaim, volume: PersistentVolume): object {
  const { conditions = [], allocatedResourceStatuses }: PersistentVolumeClaimStatus = claim.status ?? {}
  return {
    capacity: { storage: volume.spec?.capacity?.['storage'] },
    conditions: conditions.filter(({ type }) => ![pending, 'Resizing', failed].includes(type)),
    ...(allocatedResourceStatuses?.['storage'] === undefined ? {} : { allocatedResourceStatuses: { storage: null } }),
  }
}

/** What is new in the claim's status when the node begins; undefined if nothing is. */
export function startedStatus({ status }: PersistentVolumeClaim): object | undefined {
  if (status?.allocatedResourceStatuses?.['storage'] !== 'NodeResizePending') return undefined
  return { allocatedResourceStatuses: { storage: 'NodeResizeInProgress' } }
}

/** Whether the claim's request has changed since an expansion to `bytes` failed. */
export function isWithdrawn({ spec, status }: PersistentVolumeClaim, bytes: number): boolean {
  const hasFailed = status?.conditions?.some(({ type }) => type === failed) === true
  // A driver may round the size up, so the volume's size is not always the one that was requested.
  const requested = bytesOf(status?.allocatedResources) || bytes
  return hasFailed && bytesOf(spec?.resources?.requests) !== requested
}

interface Failure {
  readonly reason: string
  /** The node does not try this size again. */
  readonly givesUp: boolean
  readonly now: string
}

/** What is new in the claim's status once the driver has refused the expansion; undefined if nothing is. */
export function failedStatus({ status }: PersistentVolumeClaim, { reason, givesUp, now }: Failure): object | undefined {
  // Only a resizer that keeps these states can take a claim out of one.
  if (status?.allocatedResourceStatuses === undefined) return undefined
  const { conditions = [] } = status
  const condition = {
    type: failed,
    status: 'True',
    lastTransitionTime: conditions.find(({ type }) => type === failed)?.lastTransitionTime ?? now,
    message: `failed to expand pvc with ${reason}`,
  }
  return {
    conditions: [...conditions.filter(({ type }) => type !== failed), condition],
    allocatedResourceStatuses: { storage: givesUp ? 'NodeResizeInfeasible' : 'NodeResizeInProgress' },
  }
}
