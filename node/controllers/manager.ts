// Runs all controllers while this peer holds the work `controllers`, and none of them otherwise. A term of holding begins
// with fresh lists and ends with everything stopped; the transport that it is given fences what it writes by the term.
// It decides nothing about objects.
import type { Random } from '../../protocol/base/random.ts'
import { type Clock, every, type Timer } from '../base/clock.ts'
import { isolated } from '../base/exceptions.ts'
import { HeldWork } from '../base/held-work.ts'
import type { Term } from '../base/held-work.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
import type { Metrics } from '../base/metrics.ts'
import type { HealthView, MembershipView, TakeoverView, WorksView } from '../base/views.ts'
import { WorkQueue } from '../base/work-queue.ts'
import { createClient } from '../client/client.ts'
import { createEventRecorder } from '../client/event-recorder.ts'
import { isConflict } from '../client/errors.ts'
import { Informers } from '../client/informers.ts'
import { LoopWatch, progressReporter } from '../client/loop-progress.ts'
import type { SharedObjects } from '../client/shared-objects.ts'
import type { Transport } from '../client/types.ts'
import { untilAborted } from '../client/until-aborted.ts'
import type { Controller, ControllerDeps, ControllerFactory } from './controller.ts'
import { backoffBaseMs, backoffMostMs, progressEveryMs, queueCapacity, queueConcurrency, timeMovedMs } from './limits.ts'
import { queueAdds, queueDepth, queueSeconds, runRetries, runSeconds } from './metrics.ts'
import { type ControllerFeatures, controllersWith } from './registry.ts'
import { discoveredCatalog } from './resource-catalog.ts'

/** The name of the work in the assignment table. */
export const controllersWork = 'controllers'

/** Pods and endpoints depend on these, and they wait for nothing but the API. Others may wait long, as for a backup. */
const essentialControllers = new Set([
  'daemonset', 'deployment', 'endpointslice', 'job', 'nodehealth', 'nodelifecycle', 'replicaset', 'statefulset',
])

export interface ControllersDeps {
  /** One for each term: its writes carry the condition that this peer still holds the work in this epoch. */
  readonly transport: (epoch: number) => Transport
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly random: Random
  readonly membership: MembershipView
  readonly takeover: TakeoverView
  readonly works: WorksView
  /** As in ControllerDeps. A controller that stands still is reported to it. */
  readonly health?: HealthView | undefined
  /** As in ControllerDeps. */
  readonly refuses: ControllerDeps['refuses']
  /** As in ControllerDeps. */
  readonly heardMs: ControllerDeps['heardMs']
  /** PEM of the cluster's CA. */
  readonly rootCa: string
  /** As in `ControllerDeps`. */
  readonly tokenKeyId?: string | undefined
  /** As in ControllerDeps. */
  readonly agreedTimeMs: () => number
  /** As in ControllerDeps. */
  readonly ranges?: ControllerDeps['ranges']
  /** As in ControllerDeps. */
  readonly rehearsal: ControllerDeps['rehearsal']
  /** As in ControllerDeps. */
  readonly featureLevel: ControllerDeps['featureLevel']
  /** As in ControllerDeps. */
  readonly defaultTolerationSeconds?: ControllerDeps['defaultTolerationSeconds']
  /** What other informers of this process hold. */
  readonly objects?: SharedObjects
  /**
   * What a controller's start or a reconcile waits for if the thread has been busy for long. After a takeover there are
   * thousands of reconciles that ask nobody.
   */
  readonly afterLongTurn?: () => Promise<void> | undefined
  readonly features: ControllerFeatures
  /** More controllers, which need keys, the store or the network. */
  readonly more?: readonly ControllerFactory[]
  /** Freeze every object deeply; for tests. */
  readonly freeze?: boolean
}

/** All controllers of this peer; they run while it holds the work. */
export function createControllers(deps: ControllersDeps): Startable {
  const logger = deps.logger.child('controllers')
  return new HeldWork({ works: deps.works, logger, begin: (epoch) => new ControllersTerm(deps, logger, epoch) }, controllersWork)
}

/** One term of holding the work. */
class ControllersTerm implements Term {
  readonly #deps: ControllersDeps
  readonly #logger: Logger
  readonly #informers: Informers
  readonly #controllers: readonly Controller[]
  readonly #queues = new Map<Controller, WorkQueue>()
  readonly #loops = new Map<Controller, LoopWatch>()
  readonly #report: (stalledMs: number) => void
  readonly #abort = new AbortController()
  /** What ends each controller's watching. */
  readonly #ends = new Map<Controller, () => void>()
  /** The wall clock less the boot-time clock, at the last beat. */
  #wallOffsetMs: number | undefined
  /** A controller may have left work undone because of a rehearsal. */
  #hasRehearsed = false
  #beat: Timer | undefined
  #starting: Promise<void> = Promise.resolve()

  constructor(deps: ControllersDeps, logger: Logger, epoch: number) {
    this.#deps = deps
    this.#logger = logger
    const transport = untilAborted(deps.transport(epoch), this.#abort.signal)
    const client = createClient(transport)
    const { clock, random, metrics } = deps
    this.#informers = new Informers({ client, clock, logger: logger.child('client'), shared: deps.objects }, { freeze: deps.freeze ?? false })
    this.#report = progressReporter(deps, controllersWork)
    const catalog = discoveredCatalog(transport, clock)
    const partsFor = (loop: LoopWatch): ControllerDeps => ({
      client: createClient(loop.watching(transport)),
      health: deps.health,
      clock, informers: this.#informers, membership: deps.membership, takeover: deps.takeover,
      agreedTimeMs: deps.agreedTimeMs,
      ranges: deps.ranges,
      rehearsal: () => {
        const origin = deps.rehearsal()
        this.#hasRehearsed ||= origin !== undefined
        return origin
      },
      featureLevel: deps.featureLevel,
      defaultTolerationSeconds: deps.defaultTolerationSeconds,
      refuses: deps.refuses,
      heardMs: deps.heardMs,
      get rootCa() { return deps.rootCa },
      get tokenKeyId() { return deps.tokenKeyId },
      catalog,
      events: (component) => createEventRecorder({ client, clock, random, logger, metrics }, component),
    })
    this.#controllers = [...controllersWith(deps.features), ...(deps.more ?? [])].map((make) => {
      const loop = new LoopWatch()
      const controller = make(partsFor(loop))
      if (essentialControllers.has(controller.name)) this.#loops.set(controller, loop)
      return controller
    })
  }

  start(): void {
    this.#informers.start()
    this.#starting = this.#begin()
  }

  async #begin(): Promise<void> {
    await this.#informers.whenSynced(this.#abort.signal)
    await this.#watchAll()
    if (this.#abort.signal.aborted) return
    const beat = (): void => {
      this.#reportProgress()
      this.#followTime()
      this.#followRehearsal()
    }
    beat()
    this.#beat = every(this.#deps.clock, progressEveryMs, beat)
  }

  /** Each controller is handed all objects of its kinds. In a large cluster, that takes seconds for all of them. */
  async #watchAll(): Promise<void> {
    for (const controller of this.#controllers) {
      const pause = this.#deps.afterLongTurn?.()
      if (pause !== undefined) await pause
      if (this.#abort.signal.aborted) return
      const queue = this.#queues.getOrInsertComputed(controller, () => this.#queueOf(controller))
      this.#watchAgain(controller, queue)
    }
  }

  #queueOf(controller: Controller): WorkQueue {
    const { afterLongTurn, clock, metrics } = this.#deps
    const name = controller.name
    const queue: WorkQueue = new WorkQueue({
      clock,
      run: (key, signal) => afterLongTurn?.()?.then(() => controller.reconcile(key, signal)) ?? controller.reconcile(key, signal),
      failed: (key, error, attempts) => {
        metrics.counter(runRetries).add({ name })
        // Losing a race is daily business; only what repeats is worth a line.
        if (attempts > 1 || !isConflict(error)) this.#logger.debug('a reconcile failed', { controller: name, key, attempts, error })
      },
      // Most controllers are named after the kind that they reconcile.
      siteOf: (item) => ({ loop: `${name} controller`, item, object: this.#informers.find(name, item) }),
      overflowed: () => this.#watchAgain(controller, queue),
      recorder: {
        depth: (keys) => metrics.gauge(queueDepth).set({ name }, keys),
        added: () => metrics.counter(queueAdds).add({ name }),
        waited: (durationMs) => metrics.histogram(queueSeconds).observe({ name }, durationMs / 1000),
        ran: (durationMs) => {
          this.#loops.get(controller)?.stepped()
          metrics.histogram(runSeconds).observe({ name }, durationMs / 1000)
        },
      },
    }, { capacity: queueCapacity, concurrency: queueConcurrency, backoffBaseMs, backoffMostMs })
    return queue
  }

  /** Watching again adds everything that exists. */
  #watchAgain(controller: Controller, queue: WorkQueue): void {
    this.#ends.get(controller)?.()
    const site = { loop: `${controller.name} controller` }
    const end = isolated<(() => void) | undefined>(site, () => controller.watch(queue), undefined)
    this.#ends.set(controller, end ?? this.#watchLater(controller, queue))
  }

  #watchLater(controller: Controller, queue: WorkQueue): () => void {
    const timer = this.#deps.clock.after(backoffMostMs, () => this.#watchAgain(controller, queue))
    return () => timer.cancel()
  }

  /** What waits for a time of day has set its timer by the time as it was then. */
  #followTime(): void {
    const { clock } = this.#deps
    const offsetMs = clock.wallMs() - clock.bootMs()
    const hasMoved = Math.abs(offsetMs - (this.#wallOffsetMs ?? offsetMs)) > timeMovedMs
    this.#wallOffsetMs = offsetMs
    if (hasMoved) void this.#watchAll()
  }

  #followRehearsal(): void {
    if (!this.#hasRehearsed || this.#deps.rehearsal() !== undefined) return
    this.#hasRehearsed = false
    void this.#watchAll()
  }

  /** Beats are counted, and not the time between them: a thread that is starved has fewer. */
  #reportProgress(): void {
    const hasWork = (controller: Controller): boolean => (this.#queues.get(controller)?.length ?? 0) > 0
    const stalls = [...this.#loops].map(([controller, loop]) => loop.advance(progressEveryMs, hasWork(controller)))
    this.#report(Math.max(0, ...stalls))
  }

  async stop(): Promise<void> {
    this.#abort.abort()
    await this.#starting
    for (const end of this.#ends.values()) end()
    this.#ends.clear()
    this.#beat?.cancel()
    await Promise.all([...this.#queues.values().map((queue) => queue.stop()), this.#informers.stop()])
    // Only now: a run that never ends keeps this node from taking the work again, so its symptom stays.
    this.#deps.health?.report(controllersWork, [])
  }
}
