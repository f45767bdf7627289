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

/** What is new in the claim's status once the driver has said that the file system can never have that size. */
export function infeasibleStatus(claim: PersistentVolumeClaim, why: string, now: string): object {
  const others = (claim.status?.conditions ?? []).filter(({ type }) => type !== failed)
  const condition = {
    type: failed,
    status: 'True',
    lastTransitionTime: now,
    message: `failed to expand pvc with ${why}`,
  }
  return { conditions: [...others, condition], allocatedResourceStatuses: { storage: 'NodeResizeInfeasible' } }
}
