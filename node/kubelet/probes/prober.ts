// Runs the probes of the containers of one Pod, each at its own pace, and keeps what they found. Liveness and readiness
// wait for startup. It restarts nothing: it tells its owner when a verdict changed.
// Source: Kubernetes concepts, Probes; a container that is not ready may be asked more often than its period says.
import type { Clock, Timer } from '../../base/clock.ts'
import { reportException } from '../../base/exceptions.ts'
import type { Container, Probe } from '../../objects/generated/core-v1.ts'
import type { Health } from '../view.ts'
import type { AttemptResult } from './attempts.ts'
import type { ClosedPorts } from './closed-ports.ts'
import { count, freshTally } from './tally.ts'
import type { ProbeKind, Tally } from './tally.ts'

export interface ProberDeps {
  readonly clock: Clock
  /** Carries out one attempt within the probe's own time limit. */
  readonly attempt: (probe: Probe, container: Container, containerId: string) => Promise<AttemptResult>
  readonly closedPorts?: ClosedPorts | undefined
  /** Awaited before a passed attempt counts for a container that is not ready. */
  readonly beforeReady?: () => Promise<void> | undefined
  /** A verdict changed. */
  readonly onChange: () => void
  /** A probe failed once, passed with a warning, or found out nothing; for events. */
  readonly onFailure: (kind: ProbeKind, container: Container, result: AttemptResult) => void
}

/** A container that runs. */
export interface Probed {
  readonly container: Container
  /** By the wall clock. */
  readonly startedMs: number
  /** From this age on its readiness probe passes whatever it finds. */
  readonly readyAfterMs?: number | undefined
  /** What its probes had found before this daemon: it stands until they find otherwise, so that a restart takes no Pod out of service. */
  readonly hasStarted?: boolean
  readonly wasReady?: boolean
}

/** How often a probe of a container came out so. */
export interface ProbeCount {
  readonly container: string
  readonly kind: ProbeKind
  readonly result: 'successful' | 'failed' | 'unknown'
  readonly times: number
}

interface Running {
  readonly container: Container
  readonly startedMs: number
  readonly readyAfterMs: number
  readonly tallies: Map<ProbeKind, Tally>
  readonly timers: Map<ProbeKind, Timer>
  failure: Health['failure']
  /** Wait before the next question for readiness, while it has never been ready. */
  eagerMs: number | undefined
  stopped: boolean
  /** What was noted of its guessed port. One that was open stays so: a server also closes it when it ends. */
  port?: 'open' | 'closed'
}

const probeOf = (container: Container, kind: ProbeKind): Probe | undefined => container[`${kind}Probe`]
/** The first pause of a container that is not ready yet; each further one is twice as long, up to the probe's period. */
const firstEagerMs = 500
/** Many servers listen within moments. Before those pauses begin, a container up to this age is asked again after half its age. */
const quickRetries = { untilAgeMs: 1_000, leastMs: 50 }

/** The wait for a guessed port that the container's predecessor never opened. */
const closedPortWaitMs = 2_000

/** A guessed port that is still closed so long after the wait for it is tried only this often. */
const closedPortRest = { afterMs: 600_000, everyMs: 60_000 }

const healthy: Health = { started: true, ready: true, failure: undefined }

/** Whether a failed readiness probe is to be expected: it would change no verdict, and is worth no event. */
function isStillStarting({ tallies }: Running, ageMs: number): boolean {
  const tally = tallies.get('readiness')
  return tally?.passing === false && tally.lastOk === undefined && Math.abs(ageMs) < quickRetries.untilAgeMs
}

export class Prober {
  readonly #deps: ProberDeps
  readonly #running = new Map<string, Running>()
  /** By container, kind and result. They outlive the containers that were started anew. */
  readonly #counts = new Map<string, ProbeCount>()
  #ending = false
  #stopped = false

  constructor(deps: ProberDeps) {
    this.#deps = deps
  }

  /** These containers run now, by id; probes of others end. */
  follow(containers: ReadonlyMap<string, Probed>): void {
    for (const [id, running] of this.#running) {
      if (containers.has(id)) continue
      running.stopped = true
      for (const timer of running.timers.values()) timer.cancel()
      this.#running.delete(id)
    }
    for (const [id, { container, startedMs, readyAfterMs = Infinity, hasStarted = false, wasReady = false }] of containers) {
      if (this.#stopped || this.#running.has(id)) continue
      const running: Running = { container, startedMs, readyAfterMs, tallies: new Map(), timers: new Map(), failure: undefined, eagerMs: firstEagerMs, stopped: false }
      const passing = { startup: hasStarted, readiness: wasReady, liveness: true }
      for (const kind of ['startup', 'readiness', 'liveness'] as const) {
        if (probeOf(container, kind) !== undefined) running.tallies.set(kind, { ...freshTally(kind), passing: passing[kind] })
      }
      this.#running.set(id, running)
      this.#begin(id, running)
    }
  }

  /** The health of every container that is followed. */
  health(): ReadonlyMap<string, Health> {
    const result = new Map<string, Health>()
    for (const [id, running] of this.#running) {
      const started = running.tallies.get('startup')?.passing ?? true
      const ready = started && (running.tallies.get('readiness')?.passing ?? true)
      result.set(id, running.tallies.size === 0 ? healthy : { started, ready, failure: running.failure })
    }
    return result
  }

  /** What the probes have found so far. */
  counts(): readonly ProbeCount[] {
    return [...this.#counts.values()]
  }

  /** The Pod ends: liveness no longer matters, readiness goes on for those who still send traffic. */
  endLiveness(): void {
    this.#ending = true
    for (const running of this.#running.values()) for (const kind of ['startup', 'liveness'] as const) running.timers.get(kind)?.cancel()
  }

  /** For good: who is in the middle of a look at the Pod still tells what runs, and a timer would keep the process. */
  stop(): void {
    this.#stopped = true
    this.follow(new Map())
  }

  #begin(id: string, running: Running): void {
    const startup = running.tallies.get('startup')
    if (startup !== undefined && !startup.passing) {
      this.#schedule(id, running, 'startup', 0)
      return
    }
    for (const kind of ['readiness', 'liveness'] as const) if (running.tallies.has(kind)) this.#schedule(id, running, kind, 0)
  }

  #schedule(id: string, running: Running, kind: ProbeKind, delayMs: number): void {
    const probe = probeOf(running.container, kind)
    if (probe === undefined || running.stopped || (this.#ending && kind !== 'readiness')) return
    const earliestMs = running.startedMs + (probe.initialDelaySeconds ?? 0) * 1000 - this.#deps.clock.wallMs()
    const run = (): void => void this.#probe(id, running, kind, probe).catch((error: unknown) => {
      reportException({ loop: 'probes', item: running.container.name }, error)
      if (!running.stopped) this.#schedule(id, running, kind, (probe.periodSeconds ?? 10) * 1000)
    })
    running.timers.set(kind, this.#deps.clock.after(Math.max(0, delayMs, earliestMs), run))
  }

  async #probe(id: string, running: Running, kind: ProbeKind, probe: Probe): Promise<void> {
    const isLenient = kind === 'readiness' && running.readyAfterMs !== Infinity
    const result = isLenient
      ? await this.#attemptLeniently(id, running, probe)
      : await this.#deps.attempt(probe, running.container, id)
    if (kind === 'readiness' && result.ok && running.tallies.get(kind)?.passing !== true) await this.#deps.beforeReady?.()
    if (running.stopped) return
    this.#count(running.container.name, kind, result.isUnknown === true ? 'unknown' : result.ok ? 'successful' : 'failed')
    const ageMs = this.#deps.clock.wallMs() - running.startedMs
    if (kind === 'readiness' && !result.ok && isStillStarting(running, ageMs)) {
      this.#schedule(id, running, kind, Math.max(quickRetries.leastMs, ageMs / 2))
      return
    }
    if ((!result.ok || result.isWarning === true) && !this.#ending) this.#deps.onFailure(kind, running.container, result)
    if (result.isUnknown === true) {
      this.#schedule(id, running, kind, (probe.periodSeconds ?? 10) * 1000)
      return
    }
    const before = running.tallies.get(kind) ?? freshTally(kind)
    const after = count(before, probe, result.ok)
    running.tallies.set(kind, after)
    if (after.failed && kind !== 'readiness' && running.failure === undefined) {
      running.failure = { probe: kind === 'liveness' ? 'livenessProbe' : 'startupProbe', reason: 'Unhealthy', message: `Container ${running.container.name} failed ${kind} probe` }
      this.#deps.onChange()
      return
    }
    if (after.passing !== before.passing) this.#deps.onChange()
    if (kind === 'startup' && after.passing) {
      this.#begin(id, running)
      return
    }
    // From here on a lenient probe would pass without an attempt.
    if (isLenient && after.passing && running.port === 'open' && ageMs >= running.readyAfterMs) return
    this.#schedule(id, running, kind, this.#pauseMs(running, kind, after.passing, (probe.periodSeconds ?? 10) * 1000))
  }

  /** A readiness probe that passes from some age on. A closed port is tried further: it may open after a setup. */
  async #attemptLeniently(id: string, running: Running, probe: Probe): Promise<AttemptResult> {
    const { container, startedMs, readyAfterMs } = running
    const closedPorts = probe.tcpSocket === undefined ? undefined : this.#deps.closedPorts
    const ageMs = this.#deps.clock.wallMs() - startedMs
    const isOverdue = ageMs >= readyAfterMs
    const passed = { ok: true, message: '' }
    if (isOverdue && (closedPorts === undefined || running.port === 'open')) return passed
    const isWaived = isOverdue || (ageMs >= closedPortWaitMs && closedPorts?.has(container) === true)
    const result = await this.#deps.attempt(probe, container, id)
    const port = result.ok ? 'open' : 'closed'
    const isCertain = result.ok || (isOverdue && result.isUnknown !== true && !this.#ending && !running.stopped)
    if (isCertain && running.port !== port) {
      running.port = port
      // A full disk must not keep the container from becoming ready.
      const failed = (error: unknown): void => reportException({ loop: 'probes', item: container.name }, error)
      await closedPorts?.set(container, !result.ok).catch(failed)
    }
    return isWaived ? passed : result
  }

  #count(container: string, kind: ProbeKind, result: ProbeCount['result']): void {
    const key = `${container} ${kind} ${result}`
    this.#counts.set(key, { container, kind, result, times: (this.#counts.get(key)?.times ?? 0) + 1 })
  }

  /** A container that has just started is asked more often until it is ready for the first time; that makes Pods ready sooner. */
  #pauseMs(running: Running, kind: ProbeKind, isPassing: boolean, periodMs: number): number {
    if (kind !== 'readiness') return periodMs
    const overdueMs = this.#deps.clock.wallMs() - running.startedMs - running.readyAfterMs
    if (isPassing && overdueMs >= closedPortRest.afterMs) return Math.max(periodMs, closedPortRest.everyMs)
    const eagerMs = isPassing ? undefined : running.eagerMs
    running.eagerMs = eagerMs === undefined || eagerMs >= periodMs ? undefined : eagerMs * 2
    return Math.min(periodMs, eagerMs ?? periodMs)
  }
}
