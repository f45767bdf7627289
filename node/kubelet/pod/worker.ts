// The worker of one Pod: looks, plans, acts, reports, again and again, one thing at a time. It is level-triggered: being
// woken too often or too late changes only when something happens, never what. It keeps nothing that a new one, after a
// restart of the daemon, could not find again in the runtime.
import { retryWaitMs } from '../../base/back-off.ts'
import type { Timer } from '../../base/clock.ts'
import { reportIfUnexpected } from '../../base/exceptions.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { versionOf } from '../../client/object-cache.ts'
import { pods } from '../../client/resource-types.ts'
import { isEqual } from '../../objects/access.ts'
import { requestAnnotations } from '../../objects/docker/shared-network.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isPodTerminal, podCondition } from '../../objects/pods/lifecycle.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { mayTunnel } from '../docker/sidecars/turns.ts'
import { volumeFailed } from '../errors.ts'
import { replacementReportMs, resyncMs, syncBackOffFirstMs, syncBackOffMostMs } from '../limits.ts'
import { tieOf } from '../../objects/pods/tie.ts'
import { evictions } from '../metrics.ts'
import { oneByOne } from '../one-by-one.ts'
import { probeAttempt } from '../probes/handlers.ts'
import { probedContainers } from '../probes/probed.ts'
import { Prober } from '../probes/prober.ts'
import { Resizer } from '../resize/resizer.ts'
import { Attempts } from './attempts.ts'
import { tellBackOffs, tellProbeFailure } from './container-events.ts'
import { PodCounts } from './counts.ts'
import { Crashes } from './crashes.ts'
import { deletePodObject } from './deletion.ts'
import { Ending, endOf, withoutNetwork } from './ending.ts'
import { Observer } from './observe.ts'
import { passedOver } from './passed-over.ts'
import { evictedReason, heldPlan, planPod, type PodAction, type PodPlan, replacesContainer } from './plan.ts'
import { Remains } from './remains.ts'
import { startSandbox } from './sandbox-start.ts'
import { ShutdownNote } from './shutdown-note.ts'
import { shutdownOf, shuttingDown, type StoppablePod } from './shutdown.ts'
import { StatusWriter } from './status-writer.ts'
import { podStatus } from './status.ts'
import { terminationMessage } from './termination-message.ts'
import { PodTimes } from './times.ts'
import type { WorkerDeps } from './worker-deps.ts'
import type { TunnelGuard } from '../docker/sidecars/tunnel-guard.ts'
import { identityOf, newestContainer, nothingRuns, readySandbox, runtimeSummary, specOf } from '../view.ts'
import type { Eviction, PodView, Refusal, Shutdown } from '../view.ts'

export type { WorkerDeps }

const defaultGraceSeconds = 30

export class PodWorker implements StoppablePod {
  readonly #deps: WorkerDeps
  readonly #observer: Observer
  readonly #prober: Prober
  readonly #status: StatusWriter
  readonly #attempts: Attempts
  readonly #times: PodTimes
  readonly #counts: PodCounts
  readonly #remains: Remains
  readonly #resizer: Resizer
  readonly #shutdownNote: ShutdownNote
  readonly #crashes = new Crashes()
  readonly #messages = new Map<string, string>()
  readonly #restarts = new Set<string>()
  #pod: Pod
  #gone = false
  /** The time to end in, where the API says none. */
  #graceSeconds: number | undefined
  #ending: Ending | undefined
  #dirty = true
  #busy = true
  #stopped = false
  /** Only the periodic resync calls for this pass. A change in the runtime would have, by `listed`. */
  #isResync = false
  #timer: Timer | undefined
  #running: Promise<void> | undefined
  #failures = 0
  #refreshedMs: number
  #view: PodView | undefined
  /** What the runtime had of the Pod when the last pass made its plan. */
  #planned: string | undefined
  #reported: { readonly view: PodView; readonly plan: PodPlan } | undefined
  #evicted: Eviction | undefined
  /** What it wrote is gone, because it has ended. */
  #isFreed = false
  /** Given when nothing of the Pod is to start any more. */
  #noStarts = new AbortController()
  #shutdown: Shutdown | undefined
  /** It serves on though it is deleted. */
  #lingers = false
  #tunnelGuard: TunnelGuard | undefined

  constructor(deps: WorkerDeps, pod: Pod) {
    this.#deps = deps
    this.#pod = pod
    this.#attempts = new Attempts(deps.clock)
    this.#times = new PodTimes(deps, pod)
    this.#counts = new PodCounts(deps.metrics)
    this.#remains = new Remains(deps)
    this.#shutdownNote = new ShutdownNote(deps)
    this.#resizer = new Resizer({ ...deps, restart: (id) => this.#restarts.add(id), onResized: () => { this.#refreshedMs = -Infinity } })
    this.#refreshedMs = deps.clock.bootMs()
    this.#observer = new Observer(deps.runtime, identityOf(pod).uid)
    this.#status = new StatusWriter({ ...deps, onPod: (newer) => this.update(newer) }, pod)
    this.#prober = new Prober({
      ...deps,
      attempt: (probe, container, id) => probeAttempt(deps, probe, container, id, this.#view?.addresses[0] ?? deps.hostAddresses()[0] ?? '127.0.0.1'),
      beforeReady: () => deps.whenReachable?.(this.#pod, this.#view?.addresses ?? []),
      onChange: () => {
        this.#reportHealth()
        this.wake()
      },
      onFailure: (kind, container, result) => tellProbeFailure(deps.recorder, this.#pod, kind, container, result),
    })
  }

  get pod(): Pod {
    return this.#pod
  }

  /** What was last seen of it; undefined before the first look. */
  get view(): PodView | undefined {
    return this.#view
  }

  /** What its probes have found so far. */
  get probes(): ReturnType<Prober['counts']> {
    return this.#prober.counts()
  }

  /** Whether the runtime should be looked at often. */
  get busy(): boolean {
    return this.#busy
  }

  /** The Pod as the API has it now. Older versions than one already seen are ignored. */
  update(pod: Pod): void {
    if (versionOf(pod) <= versionOf(this.#pod)) return
    const before = this.#pod
    this.#pod = pod
    this.#status.observe(pod)
    const grace = pod.metadata.deletionGracePeriodSeconds
    if (grace !== undefined) this.#ending?.shorten(grace)
    if (pod.metadata.deletionTimestamp !== undefined) this.#noStarts.abort()
    // What failed may have been mended with the change.
    if (!isEqual(before.spec, pod.spec) || !isEqual(tieOf(before), tieOf(pod))) return this.retryNow()
    if (requestAnnotations.some((key) => before.metadata.annotations?.[key] !== pod.metadata.annotations?.[key]))
      return this.wake()
    const hasGates = (specOf(pod).readinessGates ?? []).length > 0
    // Who adopts it may want it guarded.
    const isAdopted = controllerOf(before.metadata)?.uid !== controllerOf(pod.metadata)?.uid
    // While this peer was away, others may have called the Pod unready: it says at once how it is.
    const ready = [before, pod].map((each) => podCondition(each, 'Ready')?.status)
    if (hasGates || isAdopted || before.metadata.deletionTimestamp !== pod.metadata.deletionTimestamp || ((before.status?.phase !== pod.status?.phase || ready[0] !== ready[1]) && !this.#status.isLast(pod))) this.wake()
  }

  /** The API has the Pod no more: what runs of it ends. */
  removed(last: Pod | undefined): void {
    this.#gone = true
    this.#noStarts.abort()
    if (last !== undefined && versionOf(last) > versionOf(this.#pod)) this.#pod = last
    // What the API has no more has no time left, whatever its last version said.
    this.#ending?.shorten(0)
    this.wake()
  }

  /** This peer left the cluster: what runs of the Pod ends, in the time that it asks for. */
  dismissed(): void {
    this.#gone = true
    this.#graceSeconds = specOf(this.#pod).terminationGracePeriodSeconds ?? defaultGraceSeconds
    this.#noStarts.abort()
    this.wake()
  }

  /** Ends the Pod for good, unless it has ended already. */
  evict(eviction: Eviction): void {
    if (this.#evicted !== undefined || isPodTerminal(this.#pod)) return
    this.#evicted = eviction
    this.#deps.metrics.counter(evictions).add({ eviction_signal: eviction.signal })
    this.#noStarts.abort()
    this.#deps.recorder.event(referenceTo(pods, this.#pod), 'Warning', evictedReason, eviction.message)
    this.wake()
  }

  linger(): void {
    this.#lingers = true
    this.#deps.localReporter?.setEnding(this.#pod, true)
  }

  shutDown(mostSeconds: number): void {
    const graceSeconds = Math.min(mostSeconds, specOf(this.#pod).terminationGracePeriodSeconds ?? defaultGraceSeconds)
    this.#shutdown ??= shutdownOf(this.#pod, this.#reported, graceSeconds)
    this.#lingers = false
    this.#ending?.shorten(mostSeconds)
    this.#noStarts.abort()
    this.wake()
  }

  get isDown(): boolean {
    return this.#stopped || (this.#running === undefined && this.#view !== undefined && nothingRuns(this.#view))
  }

  resume(): void {
    this.#deps.localReporter?.setEnding(this.#pod, this.#gone || this.#pod.metadata.deletionTimestamp !== undefined)
    this.#lingers = false
    if (this.#shutdown?.isFinal === false) {
      this.#shutdown = undefined
      this.#noStarts = new AbortController()
    }
    this.retryNow()
  }

  /** Ends the Pod as one that this node does not take. */
  refuse(refusal: Refusal): void {
    this.#deps.admitter.overrule(this.#pod, refusal)
    this.#noStarts.abort()
    this.wake()
  }

  /** A listing of the runtime shows a change. Most are the worker's own doing, and it has seen them. */
  listed(summary: string): void {
    if (summary !== this.#planned) this.wake()
  }

  /** Look again soon. */
  wake(): void {
    this.#dirty = true
    this.#isResync = false
    this.#timer?.cancel()
    if (!this.#stopped) this.#running ??= this.#loop()
  }

  /** What held the Pod back may be gone: do not wait out the back-off. */
  retryNow(): void {
    this.#attempts.retryNow()
    this.wake()
  }

  /** Ends the worker, not the Pod: its containers run on. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#noStarts.abort()
    this.#timer?.cancel()
    this.#prober.stop()
    this.#status.stop()
    await this.#running
  }

  async #loop(): Promise<void> {
    while (this.#dirty && !this.#stopped) {
      this.#dirty = false
      const ended = this.#times.begin()
      try {
        await this.#pass()
        this.#failures = 0
      } catch (error) {
        this.#failures++
        reportIfUnexpected({ loop: 'kubelet', object: this.#pod }, error)
        this.#deps.logger.warn('a pass over a Pod failed and will be tried again', { pod: this.#pod.metadata.name, namespace: this.#pod.metadata.namespace, error })
        const limits = { firstMs: syncBackOffFirstMs, maxMs: syncBackOffMostMs }
        this.#wakeIn(retryWaitMs(this.#deps.clock, limits, this.#failures, error))
      }
      ended(this.#gone || this.#pod.metadata.deletionTimestamp !== undefined)
    }
    // In the turn of the last look at the mark: who wakes it a moment later has called off its timer, and must start it.
    this.#running = undefined
  }

  #wakeIn(delayMs: number): void {
    this.#timer?.cancel()
    if (this.#dirty || this.#stopped) return
    this.#timer = this.#deps.clock.after(Math.max(0, delayMs), () => {
      this.wake()
      this.#isResync = delayMs === resyncMs && !this.#busy && this.#failures === 0
    })
  }

  async #pass(): Promise<void> {
    this.#planned = undefined
    this.#attempts.beginPass()
    const unleased = await this.#deps.guard.held(this.#pod, this.#gone)
    const held = this.#deps.isShuttingDown() ? shuttingDown : unleased
    if (this.#gone || this.#pod.metadata.deletionTimestamp !== undefined) {
      this.#busy = true
      if (this.#gone || !this.#lingers) await this.#end()
      return
    }
    const found = await this.#look()
    this.#planned = runtimeSummary(found)
    const { refusal: refused, waitMs } = await this.#deps.admitter.decide(found, this.#noStarts.signal)
    if (waitMs !== undefined) {
      this.#busy = false
      this.#wakeIn(Math.min(resyncMs, waitMs))
      return
    }
    const admitted = refused === undefined ? await this.#resizer.reconcile(found) : { ...found, refused }
    const view = mayTunnel(admitted.pod) ? await this.#withTunnel(admitted) : admitted
    const plan = held === undefined ? planPod(view) : heldPlan(view, held)
    this.#report(view, plan)
    const acted = await this.#act(view, plan)
    this.#busy = acted || plan.actions.length > 0
    this.#dirty ||= acted
    if (acted) return
    const { end } = plan
    if (end !== undefined && !this.#isFreed) {
      // The disk first: a driver of devices may hang, or be away because that is full.
      await oneByOne([() => this.#remains.free(view, end), () => this.#deps.devices.release(this.#pod)], (step) => step())
      this.#isFreed = true
    }
    await this.#remains.removeOldSandboxes(view)
    await this.#refreshVolumes(view, plan)
    const dueMs = [...this.#attempts.retriesOf(plan), this.#resizer.retryAtMs ?? Infinity].map((atMs) => atMs - this.#deps.clock.bootMs())
    if (plan.wakeAtMs !== undefined) dueMs.push(plan.wakeAtMs - this.#deps.clock.wallMs())
    this.#wakeIn(Math.min(resyncMs, view.tunnel?.againMs ?? Infinity, ...dueMs))
  }

  async #withTunnel(view: PodView): Promise<PodView> {
    this.#tunnelGuard ??= new (await import('../docker/sidecars/tunnel-guard.ts')).TunnelGuard(this.#deps)
    return { ...view, tunnel: await this.#tunnelGuard.look(view) }
  }

  async #look(): Promise<PodView> {
    const recalled = await this.#shutdownNote.recall(this.#pod)
    if (recalled !== undefined) this.#shutdown = recalled
    const found = await this.#observer.observe(this.#isResync)
    this.#isResync = false
    const observed = { ...found, containers: [...found.containers, ...this.#remains.removedContainers()].map((each) => passedOver(this.#pod, each)) }
    for (const each of observed.containers) {
      if (each.state !== 'exited' || this.#messages.has(each.id)) continue
      this.#messages.set(each.id, await terminationMessage(this.#pod, each))
      // What the first look finds has exited before this daemon started.
      if (this.#view !== undefined) this.#counts.exited(this.#pod, each)
    }
    for (const known of [this.#messages, this.#restarts]) {
      for (const id of known.keys()) if (!observed.containers.some((each) => each.id === id)) known.delete(id)
    }
    const lastKnown = this.#deps.localReporter?.lastKnown(this.#pod) ?? this.#pod
    this.#prober.follow(probedContainers(lastKnown, observed.containers, observed.sandboxes[0]?.id))
    this.#view = {
      pod: this.#pod, ...observed,
      evicted: this.#evicted, shutdown: this.#shutdown, health: this.#prober.health(), waiting: this.#attempts.waiting, restarts: this.#restarts, nowMs: this.#deps.clock.wallMs(),
      crashes: this.#crashes.count(observed.containers), longestBackOffMs: this.#deps.longestBackOffMs,
    }
    return this.#view
  }

  /** What probes find does not wait for a pass that may be ending a container, or waiting for a hung runtime. */
  #reportHealth(): void {
    if (this.#reported === undefined) return
    const { view, plan } = this.#reported
    // A newer spec is reported by the pass that has looked at it.
    this.#report({ ...view, pod: { ...view.pod, status: this.#pod.status }, health: this.#prober.health(), nowMs: this.#deps.clock.wallMs() }, plan)
  }

  #report(view: PodView, plan: PodPlan): void {
    this.#reported = { view, plan }
    const own = podStatus(view, { plan, hostAddresses: this.#deps.hostAddresses(), messages: this.#messages })
    const status = this.#deps.devices.reported(this.#pod, own)
    this.#times.reported(status.phase)
    // A stopped worker has no probes, which is not to say that the Pod is unready.
    if (!this.#stopped) this.#deps.localReporter?.report(view, status)
    if (replacesContainer(view, plan)) this.#status.setAfter(replacementReportMs, status)
    else this.#status.set(status)
  }

  /** Carries the actions out in order. True when something was done, so that it is worth looking again at once. */
  async #act(view: PodView, plan: PodPlan): Promise<boolean> {
    let acted = false
    for (const action of plan.actions) {
      if (this.#stopped || this.#gone || this.#pod.metadata.deletionTimestamp !== undefined) return true
      if (view.shutdown !== this.#shutdown) return true
      acted = await this.#actOne(view, plan, action) || acted
    }
    tellBackOffs(this.#deps.recorder, this.#pod, plan)
    return acted
  }

  async #actOne(view: PodView, plan: PodPlan, action: PodAction): Promise<boolean> {
    switch (action.kind) {
      case 'stopSandbox':
        await this.#deps.runtime.stopSandbox(action.id)
        return true
      case 'endPod':
        this.#prober.endLiveness()
        await this.#endWithin(action.graceSeconds, (ending) => this.#shutdownNote.write(view).then(() => ending.run(view)))
        return true
      case 'createSandbox':
        return this.#createSandbox(view, plan, action.attempt)
      case 'killContainers':
        await this.#endWithin(0, (ending) => ending.kill(view, action.containers))
        return true
      case 'endContainers':
        for (const { id } of action.containers) this.#restarts.add(id)
        await this.#endWithin(action.graceSeconds, (ending) => ending.endInOrder(view, action.containers))
        return true
      case 'stopContainer':
        await this.#stopContainer(view, action)
        return true
      case 'startContainer':
        return this.#startContainer(view, action)
    }
  }

  /** Ends one container of a Pod that goes on. */
  async #stopContainer(view: PodView, action: Extract<PodAction, { readonly kind: 'stopContainer' }>): Promise<void> {
    if (action.restarts) this.#restarts.add(action.id)
    const running = view.containers.find((each) => each.id === action.id)
    const failed = view.health.get(action.id)?.failure?.probe
    // A probe may name a grace of its own, for what that probe found.
    const own = failed === undefined ? undefined : action.target.container[failed]?.terminationGracePeriodSeconds
    await this.#endWithin(own ?? specOf(this.#pod).terminationGracePeriodSeconds, async (ending) => {
      if (running !== undefined) await ending.endContainer(view, running, action.target, action.message)
    })
  }

  /** An ending that a deletion of the Pod may shorten. */
  async #endWithin(graceSeconds: number | undefined, end: (ending: Ending) => Promise<void>): Promise<void> {
    const ending = new Ending(this.#deps, graceSeconds ?? defaultGraceSeconds)
    this.#ending = ending
    try {
      await end(ending)
    } finally {
      this.#ending = undefined
    }
  }

  async #createSandbox(view: PodView, plan: PodPlan, attempt: number): Promise<boolean> {
    const outcome = await startSandbox({ ...this.#deps, counts: this.#counts }, this.#attempts, this.#pod, attempt, this.#noStarts.signal)
    if (outcome === 'failed') this.#report(view, plan)
    return outcome === 'made'
  }

  async #startContainer(view: PodView, action: Extract<PodAction, { readonly kind: 'startContainer' }>): Promise<boolean> {
    const { name } = action.target.container
    const sandbox = readySandbox(view)
    if (sandbox === undefined || this.#attempts.isHeldBack(name)) return false
    const refused = await this.#deps.guard.claim(this.#pod, (newer) => this.update(newer))
    const failure = refused !== undefined ? { waiting: refused, retryAtMs: this.#deps.clock.bootMs() + syncBackOffFirstMs } : await this.#deps.starter.startContainer(view, sandbox.id, sandbox.attempt, action, this.#noStarts.signal)
    if (failure === undefined) {
      this.#attempts.succeeded(name)
      return true
    }
    this.#attempts.failed(name, failure.waiting, failure.retryAtMs)
    if (refused === undefined && failure.waiting.reason !== 'ContainerCreating') this.#counts.failed()
    const after = { ...view, ...await this.#look(), pod: view.pod }
    const made = newestContainer(after, name)
    // One that could not start has ended, like one that crashes: what follows from that is planned anew.
    if (made?.state === 'exited' && made.attempt === action.attempt) return true
    this.#report(after, planPod({ ...view, waiting: this.#attempts.waiting }))
    return false
  }

  async #refreshVolumes(view: PodView, plan: PodPlan): Promise<void> {
    const nowMs = this.#deps.clock.bootMs()
    if (plan.end !== undefined || readySandbox(view) === undefined || nowMs - this.#refreshedMs < resyncMs) return
    this.#refreshedMs = nowMs
    try {
      await this.#deps.starter.refreshVolumes(view, this.#noStarts.signal)
    } catch (error) {
      if (!volumeFailed.is(error)) throw error
      if (this.#noStarts.signal.aborted) return
      this.#deps.recorder.event(referenceTo(pods, this.#pod), 'Warning', 'FailedMount', error.message)
    }
  }

  /** The Pod was deleted: end it, report, and take its object away. */
  async #end(): Promise<void> {
    this.#deps.localReporter?.setEnding(this.#pod, true)
    const grace = Math.min(this.#pod.metadata.deletionGracePeriodSeconds ?? 0, this.#shutdown?.graceSeconds ?? Infinity)
    this.#ending ??= new Ending(this.#deps, this.#graceSeconds ?? (this.#gone ? Math.min(grace, 1) : grace))
    const before = await this.#look()
    this.#prober.endLiveness()
    await this.#shutdownNote.write(before)
    await this.#ending.endContainers(before)
    this.#prober.stop()
    const view = withoutNetwork({ ...await this.#look(), pod: this.#deps.allocations.allocatedPod(this.#pod) })
    if (!this.#gone) {
      const plan = planPod(view)
      const ended = { ...plan, end: plan.end ?? endOf(view) }
      this.#report(view, ended)
      // Its phase is the last one only when drivers have let go of its claims.
      await this.#deps.devices.release(this.#pod)
      this.#report(view, ended)
      await this.#status.flush()
    }
    await this.#deps.starter.tearDownVolumes(this.#pod)
    this.#deps.devices.free(identityOf(this.#pod).uid)
    if (!this.#gone) await deletePodObject(this.#deps.client, this.#pod)
    await this.#remains.removeAll(view)
    this.#stopped = true
    this.#status.stop()
    this.#deps.onGone(identityOf(this.#pod).uid)
  }
}
