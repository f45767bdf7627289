// The volume controller's extension point for volumes that are lost, moved or restored. It runs in the controller's own
// queue, so that only one loop writes a claim at a time.
import type { WorkResult } from '../../base/work-queue.ts'
import type { EventRecorder } from '../../client/event-recorder.ts'
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../objects/generated/core-v1.ts'
import type { ControllerDeps } from '../controller.ts'
import type { StorageInformers } from './informers.ts'
import type { ClaimRules } from './plan.ts'

/** What the controller shares with the recovery. */
export interface RecoveryDeps
  extends StorageInformers, Pick<ControllerDeps, 'client' | 'clock' | 'takeover' | 'featureLevel'> {
  readonly events: EventRecorder
  /** The volumes that name a claim, and the Pods that use it, by its key. */
  readonly meantFor: (key: string) => readonly PersistentVolume[]
  readonly usersOf: (key: string) => readonly Pod[]
}

/** Gives claims other volumes. */
export interface VolumeRecovery {
  readonly rules: ClaimRules
  /** A Node has come or gone. */
  nodeChanged(node: Node): void
  /** Takes the next step of a claim for which binding has none; undefined if there is no request and none to come. */
  claim(claim: PersistentVolumeClaim): Promise<WorkResult | undefined>
  /** Takes the volume's next step; false leaves the volume to the controller. */
  volume(volume: PersistentVolume, claim: PersistentVolumeClaim | undefined): Promise<boolean>
  /** Takes the Pod's next step, if it has one. */
  pod(pod: Pod): Promise<void>
  /** The event message for a Pod that waits for the node of one of its volumes; undefined if it does not wait. */
  whyWaiting(pod: Pod): string | undefined
}

/** Creates the recovery for one term of the controller. */
export type RecoveryFactory = (deps: RecoveryDeps) => VolumeRecovery
