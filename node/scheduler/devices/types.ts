// What the scheduler sees of its part for devices, which is loaded only when a Pod needs it.
import type { Random } from '../../../protocol/base/random.ts'
import type { Clock } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { Client } from '../../client/client.ts'
import type { EventRecorder } from '../../client/event-recorder.ts'
import type { Informers } from '../../client/informers.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import type { DevicePlan } from './plan.ts'

export interface DeviceSchedulingDeps {
  readonly client: Client
  readonly informers: Informers
  readonly clock: Clock
  readonly logger: Logger
  readonly random: Random
  readonly events: EventRecorder
  /** Given when the scheduler stops. */
  readonly signal: AbortSignal
  /** Something changed that may help the waiting Pods for which this holds. */
  readonly changed: (concerns: (pod: Pod) => boolean) => void
  /** Another Pod begins to wait for a driver. */
  readonly waits: () => void
}

/** One attempt to place a Pod that needs devices. */
export interface DeviceAttempt {
  readonly plan: Pick<DevicePlan, 'verdict' | 'provides'>
  /**
   * The Pod goes to this Node. Its devices count as taken from this call on. Resolves when its claims say so and the
   * devices are ready. Rejects with devicesNotBound.
   */
  bind(node: Node): Promise<void>
  /**
   * No Node was found: lets go of devices that stand in the Pod's way, so that the next attempt may choose others.
   * Never rejects.
   */
  release(): Promise<void>
}
