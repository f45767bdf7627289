// Takes the copies of this machine's volumes: looks when each is due (plan.ts), and runs its rounds (round.ts), one at
// a time.
import { WorkQueue, type WorkResult } from '../../base/work-queue.ts'
import { persistentVolumes } from '../../client/resource-types.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { isToBeFilled } from '../../objects/volumes/replacement.ts'
import { assignmentOf, type CopyAssignment, receiversOf } from '../model/assignment.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { isToBeCopied } from '../../objects/volumes/snapshots.ts'
import { firstRoundsAtOnce, retryFirstMs, retryMostMs, roundsAtOnce, roundsCapacity } from '../limits.ts'
import { type Attempt, isFirst, planRound, type RoundPlan } from './plan.ts'
import { isCopiedOften, Round } from './round.ts'
import type { Learnt, RoundDeps } from './types.ts'

export interface CopierDeps extends RoundDeps {
  /** This machine's Node. */
  readonly self: string
  /** The volumes, as this machine knows them. */
  readonly volumes: { get(name: string): PersistentVolume | undefined; list(): readonly PersistentVolume[] }
}

/** What is remembered of a volume between its rounds. */
interface Memory {
  readonly attempts: Map<string, Attempt>
  readonly learnt: Map<string, Learnt>
  running?: AbortController | undefined
}

export class Copier {
  readonly #deps: CopierDeps
  readonly #queue: WorkQueue
  readonly #memories = new Map<string, Memory>()
  /**
   * The volumes whose running rounds have a first copy, and those that were planned while no further one could begin.
   */
  readonly #firsts = new Set<string>()
  readonly #deferred = new Set<string>()

  constructor(deps: CopierDeps) {
    this.#deps = deps
    this.#queue = new WorkQueue(
      {
        clock: deps.clock,
        run: (name, signal) => this.#look(name, signal),
        failed: (volume, error) => deps.logger.debug('a round of copies was broken off', { volume, error }),
        // The first copies of other volumes may take hours.
        isUrgent: (name) =>
          this.#assignment(deps.volumes.get(name))?.requests.some(({ isLast }) => isLast === true) === true,
        overflowed: () => deps.volumes.list().forEach((volume) => this.consider(volume)),
      },
      { capacity: roundsCapacity, concurrency: roundsAtOnce, backoffBaseMs: retryFirstMs, backoffMostMs: retryMostMs },
    )
  }

  /** Looks at what is left of volumes that have gone while the daemon did not run. */
  async start(): Promise<void> {
    for (const name of await this.#deps.repositories.cached()) this.#queue.add(name)
  }

  /** Ends the rounds that run. */
  stop(): Promise<void> {
    return this.#queue.stop()
  }

  /** A volume has changed, or is gone. */
  consider(volume: PersistentVolume): void {
    const name = volume.metadata.name ?? ''
    if (homeOf(volume) !== this.#deps.self) return
    if (this.#assignment(this.#deps.volumes.get(name)) === undefined) this.#memories.get(name)?.running?.abort()
    this.#queue.add(name)
  }

  /** Undefined unless this machine is to copy the volume. */
  #assignment(volume: PersistentVolume | undefined): CopyAssignment | undefined {
    if (volume === undefined || homeOf(volume) !== this.#deps.self || isToBeFilled(volume) || isToBeCopied(volume))
      return undefined
    const assignment = assignmentOf(volume)
    return assignment !== undefined && receiversOf(assignment).length > 0 ? assignment : undefined
  }

  async #look(name: string, stopping: AbortSignal): Promise<WorkResult> {
    const { client, clock, instants, volumes } = this.#deps
    const known = volumes.get(name)
    const assigned = this.#assignment(known)
    if (known === undefined || assigned === undefined) return this.#forget(name, known)
    if (!isCopiedOften(assigned)) await instants.forget(name)
    const memory: Memory = this.#memories.get(name) ?? { attempts: new Map(), learnt: new Map() }
    this.#memories.set(name, memory)
    const planFor = (volume: PersistentVolume, assignment: CopyAssignment): RoundPlan => {
      const defersFirst = this.#firsts.size >= firstRoundsAtOnce
      if (defersFirst) this.#deferred.add(name)
      return planRound({
        volume,
        assignment,
        attempts: memory.attempts,
        bootMs: clock.bootMs(),
        wallMs: clock.wallMs(),
        defersFirst,
      })
    }
    const seeming = planFor(known, assigned)
    if ('waitMs' in seeming) return { againAfterMs: seeming.waitMs }
    // A machine that returns may not know yet that another has taken its place, or what its own last round has written.
    // A guest may list its volumes, not get them.
    const {
      items: [volume],
    } = await client.resource(persistentVolumes).list({ fieldSelector: `metadata.name=${name}` }, stopping)
    const assignment = this.#assignment(volume)
    if (volume === undefined || assignment === undefined) return {}
    const plan = planFor(volume, assignment)
    if ('waitMs' in plan) return { againAfterMs: plan.waitMs }
    const begunMs = clock.bootMs()
    const running = (memory.running = new AbortController())
    if (plan.deliveries.some((delivery) => isFirst(delivery, volume))) this.#firsts.add(name)
    try {
      await new Round(this.#deps, {
        volume,
        assignment,
        ...plan,
        learnt: memory.learnt,
        signal: AbortSignal.any([stopping, running.signal]),
      }).run()
    } finally {
      // Also ends what is still on its way to a holder that has failed.
      running.abort()
      if (this.#firsts.delete(name)) this.#resumeDeferred()
    }
    for (const { holder } of plan.deliveries) memory.attempts.set(holder, { begunMs, endedMs: clock.bootMs() })
    return { againAfterMs: 0 }
  }

  #resumeDeferred(): void {
    for (const name of this.#deferred) this.#queue.add(name)
    this.#deferred.clear()
  }

  async #forget(name: string, volume: PersistentVolume | undefined): Promise<WorkResult> {
    this.#memories.delete(name)
    // Whoever fills it uses the cache.
    if (volume !== undefined && isToBeFilled(volume)) return {}
    await this.#deps.instants.forget(name)
    await this.#deps.repositories.keepCaches(name, [])
    return {}
  }
}
