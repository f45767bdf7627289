// Carries out the node's part of a volume expansion, and reports it in the claim's status (see growth.ts) and in events.
import { type Clock, timestamp } from '../../../base/clock.ts'
import { messageOf } from '../../../base/errors.ts'
import type { Client } from '../../../client/client.ts'
import { isConflict } from '../../../client/errors.ts'
import { type EventRecorder, referenceTo } from '../../../client/event-recorder.ts'
import { persistentVolumeClaims, pods } from '../../../client/resource-types.ts'
import type { PersistentVolumeClaim } from '../../../objects/generated/core-v1.ts'
import { claimOf } from '../../../objects/volumes/claims.ts'
import type { PodVolume, VolumeContext } from '../types.ts'
import { isFinal, isInfeasible } from './driver.ts'
import { failedStatus, grownStatus, isWithdrawn, sizeToGrowTo, startedStatus } from './growth.ts'

interface ExpansionDeps {
  readonly client: Client
  readonly clock: Pick<Clock, 'wallMs'>
  readonly recorder?: EventRecorder | undefined
}

/**
 * Calls `grow` if the volume's claim waits for the node. A failure becomes an event: the Pod can still use the volume,
 * and the next call tries again.
 */
export async function expandIfPending(
  { client, clock, recorder }: ExpansionDeps,
  { pod, volume, persistent }: PodVolume,
  { objects, signal }: Pick<VolumeContext, 'objects' | 'signal'>,
  grow: (bytes: number) => Promise<void>,
): Promise<void> {
  const used = claimOf(pod, volume)
  const pending = objects.claim(used?.name ?? '')
  const bytes = used?.readOnly === true ? undefined : sizeToGrowTo(pending, persistent)
  if (bytes === undefined || pending === undefined || persistent === undefined) return
  const tell = (type: 'Normal' | 'Warning', reason: string, message: string): void =>
    recorder?.event(referenceTo(pods, pod), type, reason, `NodeExpandVolume ${message}`)
  const { name } = persistent.metadata
  try {
    const claim = await writeStatus(client, pending, startedStatus(pending))
    await grow(bytes).catch(async (error: unknown) => {
      const givesUp = isInfeasible(error) || isWithdrawn(claim, bytes)
      const failure = { reason: messageOf(error), givesUp, now: timestamp(clock.wallMs()) }
      if (isFinal(error)) await writeStatus(client, claim, failedStatus(claim, failure))
      throw error
    })
    await writeStatus(client, claim, grownStatus(claim, persistent))
    tell('Normal', 'FileSystemResizeSuccessful', `succeeded for volume "${name}"`)
  } catch (error) {
    if (signal.aborted || isConflict(error)) return
    tell('Warning', 'VolumeResizeFailed', `failed for volume "${name}" : ${messageOf(error)}`)
  }
}

/** Patches this version of the claim, if there is something to write. */
async function writeStatus(
  client: Client,
  claim: PersistentVolumeClaim,
  status: object | undefined,
): Promise<PersistentVolumeClaim> {
  if (status === undefined) return claim
  const { name = '', namespace, resourceVersion } = claim.metadata
  return client
    .resource(persistentVolumeClaims)
    .patch(name, namespace, { metadata: { resourceVersion }, status }, { subresource: 'status' })
}
