// What is known on a machine of the claims of its Pods, and what the kubelet's part for them needs.
import type { Clock } from '../../../base/clock.ts'
import type { Logger } from '../../../base/logger.ts'
import type { Client } from '../../../client/client.ts'
import type { EventRecorder } from '../../../client/event-recorder.ts'
import type { DeviceRequestAllocationResult } from '../../../objects/generated/resource-v1.ts'

/** A claim as drivers are told of it. */
export interface ClaimName {
  readonly uid: string
  readonly name: string
  readonly namespace: string
}

/** A device as its driver has prepared it. */
export interface PreparedDevice {
  readonly driver: string
  readonly pool: string
  readonly device: string
  /** Those of the claim that it is for; none for all. */
  readonly requests: readonly string[]
  /** Its names in the Container Device Interface. */
  readonly cdiNames: readonly string[]
  /** Empty unless the device is shared. */
  readonly shareId: string
}

/** A claim that Pods of this machine use. It is kept on disk as it stands here. */
export interface HeldClaim extends ClaimName {
  /** Their uids. */
  readonly pods: readonly string[]
  readonly allocated: readonly Pick<
    DeviceRequestAllocationResult,
    'driver' | 'pool' | 'device' | 'shareID' | 'adminAccess'
  >[]
  /** Drivers that have been asked to prepare it, whatever they answered: they must be asked to undo that. */
  readonly asked: readonly string[]
  /** Undefined until all drivers have prepared it. */
  readonly devices?: readonly PreparedDevice[] | undefined
}

export interface ClaimsDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly client: Client
  readonly recorder: EventRecorder
  readonly nodeName: string
  /** The status of the Pod would be another now. */
  readonly onStatus: (podUid: string) => void
  /** What held the Pod back may be gone. */
  readonly onUnblocked: (podUid: string) => void
}
