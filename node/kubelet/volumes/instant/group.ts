// Gives several volumes one instant. Each is prepared on its own and waits for the others at the same stages, and then
// all share one freeze. A volume that fails leaves the group, and the others go on.
import { unlessAborted } from '../../../base/unless-aborted.ts'
import type { Freezer, FrozenWork, Standstill } from './freezing/freezer.ts'

class Barrier<T> {
  readonly #awaited: Set<string>
  readonly #values: T[] = []
  readonly #passed = Promise.withResolvers<void>()

  constructor(volumes: readonly string[]) {
    this.#awaited = new Set(volumes)
  }

  /** Resolves with the values of all, once each has arrived or left. */
  async arrive(volume: string, value: T, signal: AbortSignal): Promise<readonly T[]> {
    this.#values.push(value)
    this.leave(volume)
    await unlessAborted(this.#passed.promise, signal)
    signal.throwIfAborted()
    return this.#values
  }

  leave(volume: string): void {
    this.#awaited.delete(volume)
    if (this.#awaited.size === 0) this.#passed.resolve()
  }
}

/** Its methods are called in the order in which they stand here, once for each volume. */
export class InstantGroup {
  readonly size: number
  readonly #compared: Barrier<boolean>
  readonly #stages: { readonly read: Barrier<void>; readonly staged: Barrier<void> }
  readonly #ready: Barrier<FrozenWork>
  readonly #failures = new Map<string, unknown>()
  #freeze: Promise<Standstill> | undefined

  constructor(volumes: readonly string[]) {
    this.size = volumes.length
    this.#compared = new Barrier(volumes)
    this.#stages = { read: new Barrier(volumes), staged: new Barrier(volumes) }
    this.#ready = new Barrier(volumes)
  }

  /** Whether any of the volumes needs a new instant. */
  async isNeeded(volume: string, hasChanged: boolean, signal: AbortSignal): Promise<boolean> {
    return (await this.#compared.arrive(volume, hasChanged, signal)).includes(true)
  }

  /** Waits until all volumes have come so far. */
  async reach(stage: 'read' | 'staged', volume: string, signal: AbortSignal): Promise<void> {
    await this.#stages[stage].arrive(volume, undefined, signal)
  }

  /** Like the freezer's method, with the Pods of all volumes. */
  async whileFrozen(freezer: Pick<Freezer, 'whileFrozen'>, work: FrozenWork): Promise<Standstill> {
    if (this.size === 1) return freezer.whileFrozen(work)
    const works = await this.#ready.arrive(work.volume, work, work.signal)
    this.#freeze ??= freezer.whileFrozen(this.#joined(works.filter(({ signal }) => !signal.aborted)))
    const standstill = await this.#freeze
    if (this.#failures.has(work.volume)) throw this.#failures.get(work.volume)
    return standstill
  }

  /** Nobody waits for the volume any more. It may be called again. */
  leave(volume: string): void {
    for (const barrier of [this.#compared, this.#stages.read, this.#stages.staged, this.#ready]) barrier.leave(volume)
  }

  #joined(works: readonly FrozenWork[]): FrozenWork {
    const each = <T>(act: (work: FrozenWork) => Promise<T>): Promise<(T | undefined)[]> => {
      const sound = works.filter(({ volume }) => !this.#failures.has(volume))
      return Promise.all(
        sound.map((work) => act(work).catch((error: unknown) => void this.#failures.set(work.volume, error))),
      )
    }
    return {
      volume: works.map(({ volume }) => volume).join(' and '),
      signal: AbortSignal.any(works.map(({ signal }) => signal)),
      pods: async () => {
        const pods = (await each((work) => work.pods())).flatMap((found) => found ?? [])
        return [...new Map(pods.map((pod) => [pod.uid, pod])).values()]
      },
      run: async (signal, pods) => void (await each((work) => work.run(signal, pods))),
    }
  }
}
