// Counts how often in a row each container of a Pod was replaced soon after its start. It goes by what the runtime has,
// and not by what the worker did: so a container whose program is missing, or whose postStart hook fails, counts like
// one that crashes.
import { ranLong } from '../back-off.ts'
import type { RuntimeContainerStatus } from '../runtime/types.ts'
import { madeOf } from '../spec/container-notes.ts'

/** The count once `next` has taken the place of `previous`. */
function countAfter(count: number, previous: RuntimeContainerStatus | undefined, next: RuntimeContainerStatus): number {
  if (previous?.state !== 'exited' || previous.sandboxId !== next.sandboxId) return 0
  return ranLong(previous) || madeOf(previous.annotations) !== madeOf(next.annotations) ? 0 : count + 1
}

/** The crashes of one Pod. */
export class Crashes {
  readonly #counts = new Map<string, number>()
  /** By name: the container that was counted last. */
  readonly #ids = new Map<string, string>()

  /** The counts by name, given the Pod's containers, newest first. */
  count(containers: readonly RuntimeContainerStatus[]): ReadonlyMap<string, number> {
    const tried = containers.filter(({ state }) => state === 'running' || state === 'exited')
    for (const [name, [newest]] of Map.groupBy(tried, (each) => each.name)) {
      const id = this.#ids.get(name)
      if (newest === undefined || newest.id === id) continue
      const count = this.#counts.get(name)
      // After a restart of the daemon the count of restarts stands in for the crashes that it has forgotten.
      this.#counts.set(
        name,
        count === undefined
          ? newest.attempt
          : countAfter(
              count,
              tried.find((each) => each.id === id),
              newest,
            ),
      )
      this.#ids.set(name, newest.id)
    }
    return this.#counts
  }
}
