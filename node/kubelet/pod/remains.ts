// Removes what one Pod leaves behind on the machine: sandboxes that were replaced, what it wrote, ended containers and
// their logs. When that is due is decided by the Pod's worker.
import type { Logger } from '../../base/logger.ts'
import { isRuntimeNotFound, runtimeError } from '../errors.ts'
import { oneByOne } from '../one-by-one.ts'
import type { Runtime, RuntimeContainerStatus } from '../runtime/types.ts'
import type { UserRanges } from '../user-ranges.ts'
import { identityOf, type PodView } from '../view.ts'
import type { Volumes } from '../volumes/volumes.ts'
import { evictedReason, type PodEnd } from './plan.ts'
import type { Starter } from './starter.ts'

/** What has the remains of Pods. */
export interface RemainsDeps {
  readonly runtime: Pick<Runtime, 'removeSandbox'>
  readonly starter: Pick<Starter, 'removeContainer' | 'removeLogs'>
  readonly volumes: Pick<Volumes, 'free'>
  readonly userRanges: Pick<UserRanges, 'free'>
  readonly logger: Logger
}

/** The remains of one Pod. */
export class Remains {
  readonly #deps: RemainsDeps
  /** By id. */
  readonly #removed = new Map<string, RuntimeContainerStatus>()

  constructor(deps: RemainsDeps) {
    this.#deps = deps
  }

  /** Ended containers that were removed before their Pod. Its status goes on telling of them. */
  removedContainers(): Iterable<RuntimeContainerStatus> {
    return this.#removed.values()
  }

  /**
   * Removes what an ended Pod has written. The containers and logs of others stay for those who look at them; of one
   * that was evicted they are what the disk is short of, and it may be long until somebody deletes the Pod.
   */
  async free(view: PodView, end: PodEnd): Promise<void> {
    const inTheWay = end.reason === evictedReason ? view.containers : []
    const { uid } = identityOf(view.pod)
    const steps = [
      () => this.#deps.volumes.free(uid),
      () => this.#deps.userRanges.free(uid),
      ...inTheWay.map((each) => () => this.#removeEnded(each)),
    ]
    await oneByOne(steps, (step) => step())
  }

  async #removeEnded(container: RuntimeContainerStatus): Promise<void> {
    await this.#deps.starter.removeContainer(container)
    this.#removed.set(container.id, container)
  }

  /** Sandboxes that were replaced go when the last of their containers is gone; those are kept for their logs. */
  async removeOldSandboxes(view: PodView): Promise<void> {
    for (const sandbox of view.sandboxes.slice(1)) {
      if (sandbox.ready || view.containers.some((each) => each.sandboxId === sandbox.id)) continue
      try {
        await this.#deps.runtime.removeSandbox(sandbox.id)
      } catch (error) {
        if (!runtimeError.is(error)) throw error
        // Its network may not let go for long; what the Pod needs now does not wait for that.
        this.#deps.logger.debug('a sandbox that was replaced could not be removed yet', { sandbox: sandbox.id, error })
      }
    }
  }

  /**
   * Of a Pod that was deleted. A sandbox that is removed is stopped as well; to ask for both would have the runtime
   * take its network down twice.
   */
  async removeAll(view: PodView): Promise<void> {
    for (const container of view.containers) await this.#deps.starter.removeContainer(container)
    for (const sandbox of view.sandboxes) {
      try {
        await this.#deps.runtime.removeSandbox(sandbox.id)
      } catch (error) {
        if (!isRuntimeNotFound(error)) throw error
      }
    }
    await this.#deps.starter.removeLogs(view.pod)
  }
}
