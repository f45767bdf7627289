// What a shutdown of the machine means for one Pod, and what the daemon may ask of its worker for that. Pure.
// The order among Pods is not decided here.
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { type PodView, type Shutdown, specOf, type Waiting } from '../view.ts'
import type { PodPlan } from './plan.ts'

/** A Pod of this machine. */
export interface StoppablePod {
  readonly pod: Pod
  /** If it is deleted, it serves on until `shutDown` or `resume`. */
  linger(): void
  /** Stops it within its grace period, or within this time if that is less. */
  shutDown(mostSeconds: number): void
  /** Nothing of it runs, and nothing is being done about it. */
  readonly isDown: boolean
  /** The shutdown was cancelled: what has not ended for good runs again. */
  resume(): void
}

/** Why no container starts. */
export const shuttingDown: Waiting = { reason: 'NodeShutdown', message: 'the node is shutting down' }

/** Whether the Pod can come to an end by itself, as those of Jobs do. */
export const runsOnce = (pod: Pod): boolean => (specOf(pod).restartPolicy ?? 'Always') !== 'Always'

/**
 * A Pod that restarts always runs again after the boot, unless it is deleted. Any other ends for good once it has
 * begun: a program that answers the stop signal with success has not done its work. `last` is what its worker has found
 * last.
 */
export function shutdownOf(
  pod: Pod,
  last: { readonly view: PodView; readonly plan: PodPlan } | undefined,
  graceSeconds: number,
): Shutdown {
  const hasEnded = isPodTerminal(pod) || last?.plan.end !== undefined
  const hasBegun = last === undefined ? pod.status?.phase === 'Running' : last.view.containers.length > 0
  const isDeleted = pod.metadata.deletionTimestamp !== undefined
  return { graceSeconds, isFinal: !hasEnded && hasBegun && (runsOnce(pod) || isDeleted) }
}
