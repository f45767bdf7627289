// Gives every Pod a node while this peer holds the work `scheduler`. Decisions are made one after another on one picture of
// the cluster; bindings travel side by side. A Pod that no node can take is told why, in its condition and by an event.
// It never moves a Pod that has a node; projects/returner.ts has displaced ones replaced.
import type { Random } from '../../protocol/base/random.ts'
import { type Clock, every, timestamp, type Timer } from '../base/clock.ts'
import { reportException } from '../base/exceptions.ts'
import { HeldWork } from '../base/held-work.ts'
import type { Term } from '../base/held-work.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
import type { Metrics } from '../base/metrics.ts'
import type { HealthView, MembershipView, MemberView, WorksView } from '../base/views.ts'
import { type Client, createClient } from '../client/client.ts'
import { isConflict, isNotFound } from '../client/errors.ts'
import { createEventRecorder, type EventRecorder, referenceTo } from '../client/event-recorder.ts'
import { Informers } from '../client/informers.ts'
import type { SharedObjects } from '../client/shared-objects.ts'
import { type Change, keyOf } from '../client/object-cache.ts'
import { namespaces as namespaceType, nodes as nodeType, podDisruptionBudgets as budgetType, pods as podType } from '../client/resource-types.ts'
import type { Transport } from '../client/types.ts'
import { LoopWatch, progressReporter } from '../client/loop-progress.ts'
import { untilAborted } from '../client/until-aborted.ts'
import type { Node, Pod } from '../objects/generated/core-v1.ts'
import { isPodTerminal, podCondition, withPodCondition } from '../objects/pods/lifecycle.ts'
import { sameJson } from '../objects/pods/fnv.ts'
import { podRequests } from '../objects/pods/requests.ts'
import { volumesDirectory } from '../objects/volumes/annotations.ts'
import { claimKeysOf } from '../objects/volumes/claims.ts'
import { decide } from './cycle.ts'
import { devicesNotBound } from './devices/errors.ts'
import { DevicesOnDemand } from './devices/on-demand.ts'
import type { DeviceAttempt } from './devices/types.ts'
import { volumesNotBound } from './errors.ts'
import type { SchedulerFeatures } from './features.ts'
import { bindingsInFlightMost, podsPerTurn, progressEveryMs, turnMostMs } from './limits.ts'
import { attemptSeconds, decisionSeconds, pendingPods, scheduleAttempts, schedulingSeconds } from './metrics.ts'
import { plugins } from './plugins/registry.ts'
import { ineligible, planPreemption, type Preemption, preemptionReason } from './preemption.ts'
import { marksOf } from './projects/marks.ts'
import { Returner } from './projects/returner.ts'
import { projectState } from './projects/state.ts'
import { SchedulingQueue } from './queue.ts'
import type { Taken } from './queue.ts'
import { Snapshot, withNominated } from './snapshot.ts'
import type { ClusterState, ProjectState } from './types.ts'
import { VolumeBinder } from './volume-binder.ts'

/** The name of the work in the assignment table. */
export const schedulerWork = 'scheduler'

const schedulerName = 'default-scheduler'
/** Pods that took so many attempts or more are counted together, as in the reference. */
const attemptsCounted = 15

export interface SchedulerDeps {
  /** One for each term: its writes carry the condition that this peer still holds the work in this epoch. */
  readonly transport: (epoch: number) => Transport
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly random: Random
  readonly membership: MembershipView
  readonly works: WorksView
  /** A scheduler that stands still is reported to it. */
  readonly health?: HealthView | undefined
  readonly features: SchedulerFeatures
  /** What other informers of this process hold. */
  readonly objects?: SharedObjects
  /** What its start waits for if the thread has been busy for long, as after the lists of a large cluster. */
  readonly afterLongTurn?: () => Promise<void> | undefined
  /** Freeze every object deeply; for tests. */
  readonly freeze?: boolean
}

/** The scheduler of this peer; it runs while the peer holds the work. */
export function createScheduler(deps: SchedulerDeps): Startable {
  const logger = deps.logger.child('scheduler')
  return new HeldWork({ works: deps.works, logger, begin: (epoch) => new Scheduler({ ...deps, logger }, epoch) }, schedulerWork)
}

/** Whether this scheduler has to find a node for the Pod. */
function needsNode(pod: Pod): boolean {
  return (pod.spec?.nodeName ?? '') === '' && pod.metadata.deletionTimestamp === undefined && !isPodTerminal(pod)
    && (pod.spec?.schedulerName ?? schedulerName) === schedulerName && (pod.spec?.schedulingGates ?? []).length === 0
}

/** A Pod that has arrived somewhere can help only those that ask where others are. */
function looksAtOthers(pod: Pod): boolean {
  return pod.spec?.affinity?.podAffinity !== undefined || (pod.spec?.topologySpreadConstraints ?? []).length > 0
}

/** What of a node decides whether Pods fit; heartbeats change none of it. */
function relevant(node: Node): unknown {
  const conditions = node.status?.conditions?.map(({ type, status }) => ({ type, status }))
  const features = [node.status?.declaredFeatures, node.status?.features, node.status?.runtimeHandlers]
  return [node.metadata.labels, node.metadata.annotations?.[volumesDirectory], node.spec, node.status?.allocatable, node.status?.images?.length, conditions, features]
}

/** Whether a Pod leaves room on its node that it had taken before: it has ended, or was made smaller. */
function makesRoom(before: Pod, after: Pod): boolean {
  if (isPodTerminal(before) || (before.spec?.nodeName ?? '') === '') return false
  const now = podRequests(after)
  return isPodTerminal(after) || [...podRequests(before)].some(([name, amount]) => (now.get(name) ?? 0) < amount)
}

/** One term of holding the work. */
class Scheduler implements Term {
  readonly #deps: SchedulerDeps
  readonly #client: Client
  readonly #informers: Informers
  readonly #events: EventRecorder
  readonly #queue: SchedulingQueue
  readonly #snapshot = new Snapshot()
  /** Pods without a node for which others made room, by key. */
  readonly #nominated = new Map<string, Pod>()
  readonly #volumes: VolumeBinder
  readonly #projects: ProjectState
  readonly #devices: DevicesOnDemand
  readonly #loop = new LoopWatch()
  readonly #report: (stalledMs: number) => void
  readonly #abort = new AbortController()
  readonly #ends: (() => void)[] = []
  readonly #binding = new Set<Promise<void>>()
  #suspects: { readonly among: readonly MemberView[]; readonly names: ReadonlySet<string> } | undefined
  #starting: Promise<void> = Promise.resolve()
  #beat: Timer | undefined
  #turn: Timer | undefined

  constructor(deps: SchedulerDeps, epoch: number) {
    this.#deps = deps
    this.#client = createClient(this.#loop.watching(untilAborted(deps.transport(epoch), this.#abort.signal)))
    this.#report = progressReporter(deps, schedulerWork)
    this.#informers = new Informers({ client: this.#client, clock: deps.clock, logger: deps.logger.child('client'), shared: deps.objects }, { freeze: deps.freeze ?? false })
    this.#events = createEventRecorder({ ...deps, client: this.#client }, schedulerName)
    this.#volumes = new VolumeBinder({
      client: this.#client, informers: this.#informers, clock: deps.clock, waits: () => this.#wake(), isLate: (pod, reason) => this.#tellOfVolumes(pod, reason),
    })
    this.#projects = projectState(this.#informers)
    this.#devices = new DevicesOnDemand({
      ...deps, client: this.#client, informers: this.#informers, events: this.#events, signal: this.#abort.signal,
      changed: (concerns) => this.#queue.somethingChanged(concerns), waits: () => this.#wake(),
    })
    this.#queue = new SchedulingQueue(deps.clock, () => this.#wake())
  }

  start(): void {
    this.#informers.of(podType)
    this.#informers.of(nodeType)
    this.#informers.of(namespaceType)
    this.#informers.of(budgetType)
    this.#informers.start()
    this.#starting = this.#begin()
  }

  async stop(): Promise<void> {
    this.#abort.abort()
    await this.#starting
    for (const end of this.#ends) end()
    this.#beat?.cancel()
    this.#turn?.cancel()
    this.#queue.stop()
    await Promise.all([this.#informers.stop(), ...this.#binding])
    this.#deps.health?.report(schedulerWork, [])
  }

  async #begin(): Promise<void> {
    await this.#informers.whenSynced(this.#abort.signal)
    const pause = this.#deps.afterLongTurn?.()
    if (pause !== undefined) await pause
    if (this.#abort.signal.aborted) return
    const shared = { ...this.#deps, client: this.#client, informers: this.#informers, cluster: () => this.#cluster() }
    this.#ends.push(
      this.#informers.of(nodeType).onChange((change) => this.#nodeChanged(change)),
      this.#informers.of(podType).onChange((change) => this.#podChanged(change)),
      this.#deps.membership.onChange(() => this.#queue.somethingChanged()),
      this.#volumes.onChange((changed) => this.#queue.somethingChanged((pod) => {
        const claims = claimKeysOf(pod)
        return changed === undefined ? claims.length > 0 : claims.includes(changed)
      })),
      ...this.#deps.features.schedulerLoops.map((start) => start(shared)),
      new Returner({ ...shared, events: this.#events, plugins }).start(),
    )
    this.#reportProgress()
    this.#beat = every(this.#deps.clock, progressEveryMs, () => this.#reportProgress())
  }

  #reportProgress(): void {
    this.#report(this.#loop.advance(progressEveryMs, this.#queue.active > 0))
    const { backoff, unschedulable } = this.#queue.inactive()
    const gauge = this.#deps.metrics.gauge(pendingPods)
    gauge.set({ queue: 'active' }, this.#queue.active)
    gauge.set({ queue: 'backoff' }, backoff)
    gauge.set({ queue: 'unschedulable' }, unschedulable)
  }

  #nodeChanged({ kind, object, previous }: Change<Node>): void {
    if (kind === 'deleted') {
      this.#snapshot.removeNode(object.metadata.name ?? '')
      return
    }
    this.#snapshot.setNode(object)
    if (previous === undefined || !sameJson(relevant(previous), relevant(object))) this.#queue.somethingChanged()
  }

  #podChanged({ kind, object, previous }: Change<Pod>): void {
    const key = keyOf(object)
    if (kind !== 'deleted' && needsNode(object) && (object.status?.nominatedNodeName ?? '') !== '') this.#nominated.set(key, object)
    // It has a place, here or elsewhere, or needs none: what was kept for it is free, or its own.
    else if (this.#nominated.delete(key)) this.#queue.somethingChanged()
    if (kind === 'deleted') {
      this.#snapshot.removePod(object)
      this.#queue.remove(key)
      this.#queue.somethingChanged()
      return
    }
    this.#snapshot.setPod(object)
    if (!needsNode(object)) {
      this.#queue.remove(key)
      if (previous !== undefined && makesRoom(previous, object)) this.#queue.somethingChanged()
      else if (previous === undefined || object.spec?.nodeName !== previous.spec?.nodeName || !sameJson(object.metadata.labels, previous.metadata.labels)) {
        this.#queue.somethingChanged(looksAtOthers)
      }
      return
    }
    if (this.#snapshot.isAssumed(object)) return
    const isSame = previous !== undefined && this.#queue.has(key) && sameJson(previous.spec, object.spec) && sameJson(previous.metadata.labels, object.metadata.labels)
    // Our own report about the Pod must not make it worth another look.
    if (isSame) this.#queue.refresh(key, object)
    else this.#queue.add(key, object)
  }

  #wake(): void {
    if (this.#abort.signal.aborted) return
    this.#turn ??= this.#deps.clock.after(0, () => {
      this.#turn = undefined
      this.#takeTurn()
    })
  }

  #takeTurn(): void {
    const { clock } = this.#deps
    const endMs = clock.bootMs() + turnMostMs
    for (let taken = 0; taken < podsPerTurn && this.#mayBind() && clock.bootMs() < endMs; taken++) {
      const next = this.#queue.next()
      if (next === undefined) return
      this.#loop.stepped()
      try {
        this.#schedule(next)
      } catch (error) {
        this.#queue.failed(next.key, next.pod, 'error')
        reportException({ loop: 'scheduler', object: next.pod }, error)
        this.#snapshot.forget(next.pod)
      }
    }
    if (this.#queue.active > 0 && this.#mayBind()) this.#wake()
  }

  /** A driver that makes no volumes holds up the Pods that want one of it, and nobody else. */
  #mayBind(): boolean {
    return this.#binding.size - this.#volumes.waitingPods - this.#devices.waitingPods < bindingsInFlightMost
  }

  #tellOfVolumes(pod: Pod, reason: string): void {
    this.#events.event(referenceTo(podType, pod), 'Warning', 'FailedScheduling', `running PreBind plugin "VolumeBinding": ${reason}`)
  }

  async #tellOfDevices(pod: Pod, reason: string): Promise<void> {
    const message = `running PreBind plugin "DynamicResources": ${reason}`
    this.#events.event(referenceTo(podType, pod), 'Warning', 'FailedScheduling', message)
    await this.#tellWhyNot(pod, message, undefined)
  }

  /** An attempt ended that began at `startedMs`. */
  #count(result: 'scheduled' | 'unschedulable' | 'error', startedMs: number): void {
    const { clock, metrics } = this.#deps
    metrics.counter(scheduleAttempts).add({ result })
    metrics.histogram(attemptSeconds).observe({ result, profile: schedulerName }, (clock.bootMs() - startedMs) / 1000)
  }

  #cluster(): ClusterState {
    const namespaces = this.#informers.of(namespaceType).cache
    return this.#snapshot.cluster({
      namespaceLabels: (name) => namespaces.get(name)?.metadata.labels,
      suspects: this.#suspectNames(),
      volumes: this.#volumes.state,
      projects: this.#projects,
    })
  }

  #schedule(taken: Taken): void {
    const { key, pod } = taken
    const { clock, metrics, random } = this.#deps
    const startedMs = clock.bootMs()
    const devices = this.#devices.attempt(pod)
    if (devices === 'later') return this.#queue.failed(key, pod, 'refused')
    const everything = this.#cluster()
    // Who is on its way to a node counts there already.
    const nominated = [...this.#nominated.values()].filter((one) => !this.#snapshot.isAssumed(one))
    const cluster = { ...everything, devices: devices?.plan, nodes: withNominated(everything.nodes, pod, nominated) }
    const decision = decide(pod, cluster, plugins, random)
    metrics.histogram(decisionSeconds).observe({}, (clock.bootMs() - startedMs) / 1000)
    if (decision.kind === 'node') {
      const marks = marksOf(pod, decision.name, cluster)
      this.#snapshot.assume(pod, decision.name)
      this.#inBackground(this.#bind(taken, decision.name, startedMs, devices, marks))
    } else {
      this.#count('unschedulable', startedMs)
      if (devices !== undefined) this.#inBackground(devices.release())
      this.#queue.failed(key, pod, decision.isRefused === true ? 'refused' : 'unschedulable')
      const refusal = decision.preemptible.length === 0 ? undefined : ineligible(pod, cluster, decision.preemptible)
      const preemption = refusal !== undefined || decision.preemptible.length === 0 ? undefined
        : planPreemption({ pod, cluster, nodes: decision.preemptible, budgets: this.#informers.of(budgetType).cache.list(), plugins })
      const message = preemption !== undefined ? decision.why : refusal === undefined ? decision.message : `${decision.why} preemption: ${refusal}`
      this.#events.event(referenceTo(podType, pod), 'Warning', 'FailedScheduling', message)
      // While others still end for it, its place stays its own.
      const place = refusal === undefined ? preemption?.node : pod.status?.nominatedNodeName
      if (preemption !== undefined) this.#nominated.set(key, { ...pod, status: { ...pod.status, nominatedNodeName: preemption.node } })
      this.#inBackground(this.#tellWhyNot(pod, message, place).then(() => (preemption === undefined ? undefined : this.#makeRoom(pod, preemption))))
    }
  }

  /** Ends the victims. Their deletion brings the Pod back; should one be refused, the Pod is tried again after its back-off. */
  async #makeRoom(pod: Pod, { node, victims }: Preemption): Promise<void> {
    const client = this.#client.resource(podType)
    const condition = { type: 'DisruptionTarget', status: 'True', reason: preemptionReason, message: `${schedulerName}: preempting to accommodate a higher priority pod` }
    try {
      for (const victim of victims) {
        const { name = '', namespace, uid } = victim.metadata
        const observed = { ...condition, observedGeneration: victim.metadata.generation }
        const conditions = withPodCondition(victim.status?.conditions, observed, timestamp(this.#deps.clock.wallMs()))
        await client.patch(name, namespace, { metadata: { uid }, status: { conditions } }, { subresource: 'status' })
        // One that ends already is awaited like the others.
        if (victim.metadata.deletionTimestamp !== undefined) continue
        await client.delete(name, namespace, { uid })
        this.#events.event(referenceTo(podType, victim), 'Normal', 'Preempted', `Preempted by pod ${pod.metadata.uid} on node ${node}`)
      }
    } catch (error) {
      if (this.#abort.signal.aborted) return
      if (!isNotFound(error) && !isConflict(error)) this.#deps.logger.warn('a Pod could not be ended to make room for another', { pod: keyOf(pod), node, error })
      this.#queue.somethingChanged((one) => one.metadata.uid === pod.metadata.uid)
    }
  }

  #suspectNames(): ReadonlySet<string> {
    const members = this.#deps.membership.members()
    if (this.#suspects?.among === members) return this.#suspects.names
    const alive = new Set(members.filter((one) => one.state === 'alive').map((one) => one.name))
    const names = new Set(members.filter((one) => one.state !== 'alive' && !alive.has(one.name)).map((one) => one.name))
    this.#suspects = { among: members, names }
    return names
  }

  #inBackground(work: Promise<void>): void {
    const tracked = work.finally(() => {
      this.#binding.delete(tracked)
      if (this.#queue.active > 0) this.#wake()
    })
    this.#binding.add(tracked)
  }

  async #bind(
    { key, pod, attempts, sinceMs }: Taken, nodeName: string, startedMs: number, devices: DeviceAttempt | undefined,
    annotations: Pod['metadata']['annotations'],
  ): Promise<void> {
    const { name = '', namespace, uid } = pod.metadata
    try {
      const node = this.#informers.of(nodeType).cache.get(nodeName)
      const nominating = devices !== undefined || this.#volumes.hasWorkFor(pod) ? this.#nominate(pod, nodeName) : undefined
      // Before anything is awaited: the next decision must find these devices taken.
      if (node !== undefined && devices !== undefined) await devices.bind(node).finally(() => nominating)
      if (nominating !== undefined) await nominating
      if (node !== undefined) await this.#volumes.bind(pod, node, this.#abort.signal)
      const body = { apiVersion: 'v1', kind: 'Binding', metadata: { name, namespace, uid, annotations }, target: { apiVersion: 'v1', kind: 'Node', name: nodeName } }
      await this.#client.resource(podType).post(name, namespace, 'binding', body)
      this.#count('scheduled', startedMs)
      this.#deps.metrics.histogram(schedulingSeconds).observe({ attempts: attempts < attemptsCounted ? String(attempts) : `${attemptsCounted}+` }, (this.#deps.clock.bootMs() - sinceMs) / 1000)
      this.#events.event(referenceTo(podType, pod), 'Normal', 'Scheduled', `Successfully assigned ${namespace}/${name} to ${nodeName}`)
    } catch (error) {
      this.#count('error', startedMs)
      this.#snapshot.forget(pod)
      const known = this.#informers.of(podType).cache.get(key)
      const isStillOurs = known !== undefined && known.metadata.uid === uid && needsNode(known)
      if (!isStillOurs || isNotFound(error) || this.#abort.signal.aborted) return
      if (volumesNotBound.is(error)) this.#tellOfVolumes(pod, error.message)
      else if (devicesNotBound.is(error)) this.#inBackground(this.#tellOfDevices(known, error.message))
      else if (!isConflict(error)) this.#deps.logger.warn('a Pod could not be bound', { pod: key, node: nodeName, error })
      this.#queue.failed(key, known, 'error', error)
      // The next attempt is free to choose another node.
      if (volumesNotBound.is(error)) await this.#nominate(known, undefined)
    }
  }

  /** `nominated`: the node where room is being made for it. */
  async #tellWhyNot(pod: Pod, message: string, nominated: string | undefined): Promise<void> {
    const old = podCondition(pod, 'PodScheduled')
    const observedGeneration = pod.metadata.generation
    const isTold = old?.status === 'False' && old.reason === 'Unschedulable' && old.message === message && old.observedGeneration === observedGeneration
    if (isTold && (pod.status?.nominatedNodeName ?? '') === (nominated ?? '')) return
    const condition = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message, observedGeneration }
    const conditions = withPodCondition(pod.status?.conditions, condition, timestamp(this.#deps.clock.wallMs()))
    await this.#tell(pod, { conditions, nominatedNodeName: nominated ?? null })
  }

  /** Says where a Pod will go once its volumes and devices are there, or takes that back. Autoscalers of nodes and the next scheduler read it. */
  async #nominate(pod: Pod, nodeName: string | undefined): Promise<void> {
    if (pod.status?.nominatedNodeName !== nodeName) await this.#tell(pod, { nominatedNodeName: nodeName ?? null })
  }

  /** Patches the status of a Pod that waits. It is scheduled all the same if that fails. */
  async #tell(pod: Pod, status: object): Promise<void> {
    const { name = '', namespace, uid } = pod.metadata
    try {
      await this.#client.resource(podType).patch(name, namespace, { metadata: { uid }, status }, { subresource: 'status' })
    } catch (error) {
      if (!isNotFound(error) && !isConflict(error)) this.#deps.logger.debug('a Pod could not be told why it waits', { pod: keyOf(pod), error })
    }
  }
}
