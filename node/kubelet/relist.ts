// Notices what happens in the runtime: lists sandboxes and containers at a pace that quickens while something is going on,
// compares with the time before, and names the Pods in which something changed.
// With many Pods on a busy machine a list is dear, and the runtime needs its time for the Pods: then the pace stays slow.
// While the runtime sends events, they say when a list is worth its cost. Only lists say what has changed.
import { afterAbout, type Clock, type Timer } from '../base/clock.ts'
import type { Logger } from '../base/logger.ts'
import type { Metrics } from '../base/metrics.ts'
import type { Runtime, RuntimeContainer, Sandbox } from './runtime/types.ts'
import { podUidLabel } from './spec/configs.ts'
import { relistBaseMs, relistBusyMs, relistEmptyMs, relistRest, relistSettleMs, relistWatchedMs } from './limits.ts'
import { containersRunning, relistPauseSeconds, relistSeconds } from './metrics.ts'
import { runtimeSummary } from './view.ts'

const containerStates: readonly RuntimeContainer['state'][] = ['created', 'running', 'exited', 'unknown']

const unlisted: readonly RuntimeContainer[] = []

/** The uid of no Pod. */
const noPod = 'none'

export interface RelistDeps {
  readonly runtime: Runtime
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  /** Whether some Pod is starting or ending. */
  readonly isBusy: () => boolean
  /** Whether this machine is to run any Pod. */
  readonly hasPods: () => boolean
  /** Whether `onChange` has something to try again, also if nothing has changed. */
  readonly isAwaited: () => boolean
  /** The uids of Pods in which something changed, and of all Pods that the runtime has. */
  readonly onChange: (changed: ReadonlySet<string>, all: ReadonlySet<string>) => void
}

/** The summary of each Pod of which the runtime has something, by uid. */
function summariesOf(sandboxes: readonly Sandbox[], containers: readonly RuntimeContainer[]): ReadonlyMap<string, string> {
  const sandboxesOf = Map.groupBy(sandboxes, (each) => each.podUid)
  const containersOf = Map.groupBy(containers, (each) => each.labels[podUidLabel] ?? '')
  const uids = new Set([...sandboxesOf.keys(), ...containersOf.keys()])
  uids.delete('')
  return new Map([...uids].map((uid) => [uid, runtimeSummary({ sandboxes: sandboxesOf.get(uid) ?? [], containers: containersOf.get(uid) ?? [] })]))
}

export class Relist {
  readonly #deps: RelistDeps
  #before: ReadonlyMap<string, string> = new Map()
  #containers = unlisted
  #timer: Timer | undefined
  #stopped = true
  #running: Promise<void> = Promise.resolve()
  #failing = false
  #lastMs = 0
  /** How long the last listing took. */
  #tookMs = 0
  #isWatching = false
  #watchDueMs = 0
  /** Until a listing has begun after this time, lists may show something new. */
  #settledMs = 0
  /** Sandboxes and containers that have exited by an event, and not yet by a list. */
  readonly #exited = new Set<string>()

  constructor(deps: RelistDeps) {
    this.#deps = deps
  }

  /** Whether the last listing worked. */
  get healthy(): boolean {
    return !this.#failing
  }

  start(): void {
    this.#stopped = false
    this.#next(0)
  }

  async stop(): Promise<void> {
    this.#stopped = true
    this.#timer?.cancel()
    await this.#running
  }

  /** Something begins: do not wait out the slow pace. */
  hurry(): void {
    this.#unsettle()
    if (this.#stopped || this.#timer === undefined) return
    const sinceMs = this.#deps.clock.bootMs() - this.#lastMs
    this.#timer.cancel()
    this.#next(Math.max(0, this.#busyPauseMs() - sinceMs))
  }

  #next(delayMs: number): void {
    this.#timer = afterAbout(this.#deps.clock, delayMs, () => {
      this.#timer = undefined
      this.#running = this.#look().finally(() => {
        if (!this.#stopped) this.#next(this.#pauseMs())
      })
    })
  }

  #awaitsExit(): boolean {
    return this.#exited.size > 0 && this.#lastMs < this.#settledMs
  }

  #busyPauseMs(): number {
    // Workers see what they do themselves, and events tell the rest.
    if (this.#isWatching && !this.#awaitsExit()) return relistBaseMs
    return Math.min(relistBaseMs, Math.max(relistBusyMs, this.#tookMs * relistRest))
  }

  #pauseMs(): number {
    if (this.#awaitsExit() || this.#deps.isBusy()) return this.#busyPauseMs()
    return this.isEmpty && !this.#deps.hasPods() && !this.#deps.isAwaited() ? relistEmptyMs : relistBaseMs
  }

  /** Whether the last listing worked and found nothing. */
  get isEmpty(): boolean {
    return this.#lastMs > 0 && !this.#failing && this.#before.size === 0
  }

  /** All containers of Pods, as they were last listed. */
  get containers(): readonly RuntimeContainer[] {
    return this.#containers
  }

  /** The same, or a list of its own before the first one and after a failure. Rejects when the runtime does. */
  async current(): Promise<readonly RuntimeContainer[]> {
    return this.#containers === unlisted || this.#failing ? this.#deps.runtime.listContainers() : this.#containers
  }

  /** Whether the runtime had something of this Pod when it was last listed. */
  has(podUid: string): boolean {
    return this.#before.has(podUid)
  }

  /** What the runtime had of this Pod then, as `runtimeSummary` says it. */
  summaryOf(podUid: string): string {
    return this.#before.get(podUid) ?? ''
  }

  #unsettle(): void {
    this.#settledMs = this.#deps.clock.bootMs() + relistSettleMs
  }

  #watch(): void {
    const { clock, logger, runtime } = this.#deps
    if (this.#isWatching || runtime.watch === undefined || clock.bootMs() < this.#watchDueMs) return
    this.#watchDueMs = clock.bootMs() + relistWatchedMs
    this.#isWatching = true
    this.#unsettle()
    void runtime.watch((exitedId) => this.#onEvent(exitedId)).then((reason) => {
      this.#isWatching = false
      logger.debug('the container runtime sends no events, so it is listed every second', { reason })
    })
  }

  #onEvent(exitedId: string | undefined): void {
    if (exitedId === undefined) return this.#unsettle()
    this.#exited.add(exitedId)
    this.hurry()
  }

  #isListDue(): boolean {
    if (!this.#isWatching || this.#failing || this.#exited.size > 0 || this.#deps.isAwaited()) return true
    return this.#lastMs < this.#settledMs || this.#deps.clock.bootMs() - this.#lastMs >= relistWatchedMs
  }

  async #look(): Promise<void> {
    this.#watch()
    if (this.#deps.isBusy()) this.#unsettle()
    try {
      // A runtime that hangs sends no event of that. An empty list costs little, and waits for the same locks.
      await (this.#isListDue() ? this.#list() : this.#deps.runtime.listContainers(noPod))
    } catch (error) {
      if (!this.#failing) this.#deps.logger.warn('the container runtime does not answer', { error })
      this.#failing = true
    }
  }

  async #list(): Promise<void> {
    const { clock, metrics, runtime } = this.#deps
    const startMs = clock.bootMs()
    if (this.#lastMs > 0) metrics.histogram(relistPauseSeconds).observe({}, (startMs - this.#lastMs) / 1000)
    this.#lastMs = startMs
    const sandboxes = await runtime.listSandboxes()
    // Containers end with their sandbox.
    const containers = sandboxes.length === 0 ? [] : await runtime.listContainers()
    const now = summariesOf(sandboxes, containers)
    this.#tookMs = clock.bootMs() - startMs
    metrics.histogram(relistSeconds).observe({}, this.#tookMs / 1000)
    for (const state of containerStates) {
      const { length } = containers.filter((each) => each.state === state)
      metrics.gauge(containersRunning).set({ container_state: state }, length)
    }
    const alive = [...sandboxes.filter(({ ready }) => ready), ...containers.filter(({ state }) => state !== 'exited')]
    for (const id of this.#exited) if (!alive.some((each) => each.id === id)) this.#exited.delete(id)
    const changed = new Set<string>()
    for (const [uid, text] of now) if (this.#before.get(uid) !== text) changed.add(uid)
    for (const uid of this.#before.keys()) if (!now.has(uid)) changed.add(uid)
    this.#before = now
    this.#containers = containers
    this.#failing = false
    this.#deps.onChange(changed, new Set(now.keys()))
  }
}
