// What to do next for one Pod: a function of its spec and of what the runtime has (Kubernetes documentation, Pod
// Lifecycle; KEP-753 for sidecars). It decides and does nothing; the worker carries its actions out in order and asks again.
import { terminatedByShutdown } from '../../objects/pods/shutdown.ts'
import {
  askedGraceSeconds, isAskedToEnd, needsNewNetwork, sidecarIn, waitOf, wasAskedToEnd,
} from '../docker/sidecars/turns.ts'
import { evictionGraceSeconds } from '../limits.ts'
import { ranLong, restartDelayMs } from '../back-off.ts'
import { containersOf, newestContainer, nothingRuns, readySandbox, specOf } from '../view.ts'
import type { NamedContainer, PodView, Waiting } from '../view.ts'
import type { RuntimeContainerStatus } from '../runtime/types.ts'
import { isMadeOfOther, roundOf, specImageAnnotation } from '../spec/container-notes.ts'
import { currentRound, restartPolicyOf, restartsAfter, type Round } from './restart-rules.ts'

export type PodAction =
  /** Stop what is left of the sandbox and everything in it. */
  | { readonly kind: 'stopSandbox'; readonly id: string }
  /** End what still runs of a Pod that has come to its end, within its grace period, and then its sandboxes. */
  | { readonly kind: 'endPod'; readonly graceSeconds: number | undefined }
  | { readonly kind: 'createSandbox'; readonly attempt: number }
  | { readonly kind: 'startContainer'; readonly target: NamedContainer; readonly attempt: number; readonly round?: number }
  /** End these containers at once, without their hooks, so that all start anew. */
  | { readonly kind: 'killContainers'; readonly containers: readonly RuntimeContainerStatus[] }
  /** End these containers, each after those that depend on it. They start again even if they end with success. */
  | {
      readonly kind: 'endContainers'
      readonly containers: readonly RuntimeContainerStatus[]
      readonly graceSeconds: number | undefined
    }
  /** End one container. With `restarts` it starts again even if it ends with success. */
  | { readonly kind: 'stopContainer'; readonly target: NamedContainer; readonly id: string; readonly restarts: boolean; readonly reason: string; readonly message: string }

/** A Pod that will never run again. */
export interface PodEnd {
  readonly phase: 'Succeeded' | 'Failed'
  readonly reason?: string
  readonly message?: string
}

export interface PodPlan {
  readonly actions: readonly PodAction[]
  /** Containers held back, by name. */
  readonly waiting: ReadonlyMap<string, Waiting>
  /** When to look again though nothing happens; undefined for never. */
  readonly wakeAtMs: number | undefined
  readonly end: PodEnd | undefined
  readonly initialized: boolean
  /** A rule has called for all containers to start anew, and none has yet. */
  readonly restartsAll?: boolean
}

/** The reason of a Pod that had to end before its time. */
export const evictedReason = 'Evicted'

const restartingAll: Waiting = { reason: 'RestartingAllContainers', message: 'The container is removed because RestartAllContainers in place' }

class Planner {
  readonly #view: PodView
  readonly #round: Round
  /** Newest first, without those of earlier rounds: however they ended, they run again. */
  readonly #containers: readonly RuntimeContainerStatus[]
  readonly #actions: PodAction[] = []
  readonly #waiting = new Map<string, Waiting>()
  #wakeAtMs: number | undefined
  #initialized = false

  constructor(view: PodView) {
    this.#view = view
    this.#round = currentRound(view)
    const ephemeral = new Set(specOf(view.pod).ephemeralContainers?.map(({ name }) => name))
    this.#containers = view.containers.filter(({ name, annotations }) => ephemeral.has(name) || roundOf(annotations) === this.#round.number)
  }

  plan(): PodPlan {
    const evicted = this.#evicted()
    const end = this.#refused() ?? evicted ?? this.#terminated() ?? this.#ended() ?? this.#deadline() ?? this.#finalEnd()
    if (end !== undefined) {
      const ownSeconds = this.#view.shutdown?.graceSeconds ?? specOf(this.#view.pod).terminationGracePeriodSeconds
      this.#actions.push(...stopEverything(this.#view, evicted === undefined ? ownSeconds : evictionGraceSeconds))
      return this.#result(end)
    }
    const sandbox = readySandbox(this.#view)
    if (sandbox === undefined) {
      this.#replaceSandbox()
      return this.#result(undefined)
    }
    if (needsNewNetwork(this.#view)) {
      this.#renewNetwork()
      return this.#result(undefined)
    }
    this.#endAsAsked()
    const targets = containersOf(this.#view.pod)
    // Who looks for the reason why a Pod does not get through its init containers cannot wait for them.
    for (const target of targets) if (target.kind === 'ephemeral') this.#keepRunning(target)
    this.#initialized = this.#beginRound() && this.#initContainers()
    if (this.#initialized) for (const target of targets) if (target.kind === 'app') this.#keepRunning(target)
    if (this.#round.number === 0) return this.#result(undefined)
    // A Pod that has been initialized once does not go back to Pending.
    this.#initialized ||= this.#view.pod.status?.phase === 'Running'
    return { ...this.#result(undefined), restartsAll: this.#round.cause !== undefined }
  }

  /** Whether containers of this round may start: those of earlier ones have ended, and the one that called for it has backed off. */
  #beginRound(): boolean {
    const earlier = this.#view.containers.filter((each) => !this.#containers.includes(each))
    const isOutdated = ({ name }: RuntimeContainerStatus): boolean => this.#newest(name) === undefined && !this.#view.waiting.has(name)
    for (const { name } of earlier.filter(isOutdated)) this.#waiting.set(name, restartingAll)
    const running = earlier.filter(({ state }) => state === 'running')
    if (running.length > 0) this.#actions.push({ kind: 'killContainers', containers: running })
    const { cause } = this.#round
    return running.length === 0 && (cause === undefined || this.#hasBackedOff(cause.target, cause.ended))
  }

  #newest(name: string): RuntimeContainerStatus | undefined {
    return this.#containers.find((each) => each.name === name)
  }

  #result(end: PodEnd | undefined): PodPlan {
    return { actions: this.#actions, waiting: this.#waiting, wakeAtMs: this.#wakeAtMs, end, initialized: this.#initialized }
  }

  #refused(): PodEnd | undefined {
    const { refused } = this.#view
    return refused === undefined ? undefined : { phase: 'Failed', reason: refused.reason, message: `Pod was rejected: ${refused.message}` }
  }

  #evicted(): PodEnd | undefined {
    const { evicted, pod } = this.#view
    // After a restart of the daemon only the status still says it.
    const message = evicted?.message ?? (pod.status?.reason === evictedReason ? pod.status.message ?? '' : undefined)
    return message === undefined ? undefined : { phase: 'Failed', reason: evictedReason, message }
  }

  #terminated(): PodEnd | undefined {
    const { shutdown, pod } = this.#view
    // After the boot only the status still says it.
    const isTerminated = shutdown?.isFinal === true || pod.status?.reason === terminatedByShutdown.reason
    return isTerminated ? { phase: 'Failed', ...terminatedByShutdown } : undefined
  }

  #deadline(): PodEnd | undefined {
    const seconds = specOf(this.#view.pod).activeDeadlineSeconds
    const started = this.#view.pod.status?.startTime
    if (seconds === undefined || started === undefined) return undefined
    const endsMs = Date.parse(started) + seconds * 1000
    if (this.#view.nowMs < endsMs) {
      this.#wake(endsMs)
      return undefined
    }
    return { phase: 'Failed', reason: 'DeadlineExceeded', message: 'Pod was active on the node longer than the specified deadline' }
  }

  /** Whether it is known to have ended: a deadline that passes later is none of its concern. */
  #ended(): PodEnd | undefined {
    const phase = this.#view.pod.status?.phase
    return phase === 'Succeeded' || phase === 'Failed' ? { phase } : undefined
  }

  /** Whether the Pod has come to its end by itself: all containers ended and none of them may start again. */
  #finalEnd(): PodEnd | undefined {
    const { pod } = this.#view
    const failedInit = containersOf(pod).some((target) => target.kind === 'init' && this.#endedForGood(target) === 'failed')
    if (failedInit) return { phase: 'Failed' }
    const ends = specOf(pod).containers.map((container) => this.#endedForGood({ kind: 'app', container }))
    if (ends.some((each) => each === undefined)) return undefined
    this.#initialized = true
    return { phase: ends.includes('failed') ? 'Failed' : 'Succeeded' }
  }

  #endedForGood(target: NamedContainer): 'succeeded' | 'failed' | undefined {
    const newest = this.#newest(target.container.name)
    if (newest === undefined || newest.state !== 'exited' || this.#startsAgain(target, newest)) return undefined
    return newest.exitCode === 0 ? 'succeeded' : 'failed'
  }

  #startsAgain(target: NamedContainer, ended: RuntimeContainerStatus): boolean {
    return this.#view.restarts.has(ended.id) || restartsAfter(this.#view.pod, target, ended.exitCode)
  }

  #replaceSandbox(): void {
    // Also those that are down already, after a reboot: stopping gives their addresses back.
    for (const sandbox of this.#view.sandboxes) this.#actions.push({ kind: 'stopSandbox', id: sandbox.id })
    const newest = this.#view.sandboxes[0]
    this.#actions.push({ kind: 'createSandbox', attempt: newest === undefined ? 0 : newest.attempt + 1 })
  }

  /** The others end first, and the sidecar's back-off holds for all of them. */
  #renewNetwork(): void {
    this.#initialized = true
    const { containers, pod } = this.#view
    const running = containers.filter(({ state }) => state === 'running')
    const graceSeconds = specOf(pod).terminationGracePeriodSeconds
    const [target, ...others] = containersOf(pod).filter(({ kind }) => kind === 'app')
    for (const { container } of others) {
      const wait = waitOf(this.#view, container.name)
      const isDone = this.#endedForGood({ kind: 'app', container }) !== undefined
      if (wait !== undefined && !isDone) this.#waiting.set(container.name, wait)
    }
    const ended = sidecarIn(this.#view)
    if (running.length > 0) this.#actions.push({ kind: 'endContainers', containers: running, graceSeconds })
    else if (target === undefined || ended === undefined || this.#hasBackedOff(target, ended)) this.#replaceSandbox()
  }

  /** `shoal stop` and `shoal restart` may name single containers of a shared Pod. */
  #endAsAsked(): void {
    const { containers, pod } = this.#view
    const asked = containers.filter((each) => each.state === 'running' && isAskedToEnd(pod, each))
    if (asked.length === 0) return
    this.#actions.push({ kind: 'endContainers', containers: asked, graceSeconds: askedGraceSeconds(pod, asked) })
  }

  /** Whether every init container is done and every sidecar has started. */
  #initContainers(): boolean {
    const all = containersOf(this.#view.pod)
    const laterRan = (from: number): boolean => all.slice(from + 1).some(({ kind, container }) => kind !== 'ephemeral' && this.#inSandbox(container.name) !== undefined)
    for (const [index, target] of all.entries()) {
      if (target.kind === 'sidecar') {
        const started = this.#keepRunning(target)
        // A sidecar that falls over later restarts beside the others instead of holding them up.
        if (!started && !laterRan(index)) return false
      } else if (target.kind === 'init') {
        if (!laterRan(index) && !this.#initDone(target)) return false
      }
    }
    return true
  }

  #initDone(target: NamedContainer): boolean {
    const current = this.#inSandbox(target.container.name)
    if (current?.state === 'exited' && current.exitCode === 0) return true
    if (current?.state === 'running') return false
    this.#start(target, current)
    return false
  }

  /** The newest container of that name in the sandbox that runs now; those of older sandboxes are gone for good. */
  #inSandbox(name: string): RuntimeContainerStatus | undefined {
    const sandbox = readySandbox(this.#view)
    return this.#containers.find((each) => each.name === name && each.sandboxId === sandbox?.id)
  }

  /** Starts, restarts or stops a long-running container. True when it has started. */
  #keepRunning(target: NamedContainer): boolean {
    const { name } = target.container
    const current = this.#inSandbox(name)
    if (current?.state !== 'running') {
      // An end in an older sandbox counts as well: what has succeeded once does not run again in the next one.
      const ended = current ?? (target.kind === 'sidecar' ? undefined : this.#newest(name))
      if (ended?.state === 'exited' && !this.#startsAgain(target, ended)) return false
      const wait = target.kind === 'app' ? waitOf(this.#view, name) : undefined
      if (wait === undefined) this.#start(target, current)
      else this.#waiting.set(name, wait)
      return false
    }
    const health = this.#view.health.get(current.id)
    const madeFrom = current.annotations[specImageAnnotation]
    if (madeFrom !== undefined && madeFrom !== target.container.image) {
      this.#stop(target, current.id, true, 'ContainerSpecChanged', `Container ${name} definition changed`)
    } else if (health?.failure !== undefined) {
      const restarts = restartPolicyOf(this.#view.pod, target.container) !== 'Never'
      this.#stop(target, current.id, restarts, health.failure.reason, health.failure.message)
    } else if (this.#view.resizeInProgress?.toRestart.has(current.id) === true) {
      this.#stop(target, current.id, true, 'ContainerResized', `Container ${name} resize requires restart`)
    }
    return health?.started ?? false
  }

  #stop(target: NamedContainer, id: string, restarts: boolean, reason: string, message: string): void {
    this.#actions.push({ kind: 'stopContainer', target, id, restarts, reason, message: restarts ? `${message}, will be restarted` : message })
  }

  #start(target: NamedContainer, ended: RuntimeContainerStatus | undefined): void {
    if (ended?.state === 'exited' && !this.#hasBackedOff(target, ended)) return
    const newest = newestContainer(this.#view, target.container.name)
    const round = target.kind === 'ephemeral' ? 0 : this.#round.number
    this.#actions.push({ kind: 'startContainer', target, attempt: newest === undefined ? 0 : newest.attempt + 1, ...(round === 0 ? {} : { round }) })
  }

  /** Whether the wait after its end is over; if not, the plan says so. */
  #hasBackedOff(target: NamedContainer, ended: RuntimeContainerStatus): boolean {
    const { name } = target.container
    const dueMs = ended.finishedMs + this.#delayMs(target, ended)
    if (dueMs <= this.#view.nowMs) return true
    this.#waiting.set(name, crashLoop(this.#view, name))
    this.#wake(dueMs)
    return false
  }

  /** A container that ran long enough starts at once, as does one of another image or size: the crashes are forgotten. */
  #delayMs({ container }: NamedContainer, ended: RuntimeContainerStatus): number {
    if (wasAskedToEnd(this.#view, ended)) return 0
    return isMadeOfOther(ended.annotations, this.#view.pod, container) || ranLong(ended) ? 0 : delayOf(this.#view, container.name)
  }

  #wake(atMs: number): void {
    this.#wakeAtMs = this.#wakeAtMs === undefined ? atMs : Math.min(this.#wakeAtMs, atMs)
  }
}

function stopEverything(view: PodView, graceSeconds: number | undefined): readonly PodAction[] {
  const isStopped = nothingRuns(view) && view.sandboxes.every((each) => !each.ready)
  return isStopped ? [] : [{ kind: 'endPod', graceSeconds }]
}

const delayOf = (view: PodView, name: string): number => restartDelayMs(view.crashes.get(name) ?? 0, view.longestBackOffMs)

function crashLoop(view: PodView, name: string): Waiting {
  const delaySeconds = delayOf(view, name) / 1000
  const minutes = Math.floor(delaySeconds / 60)
  const text = minutes === 0 ? `${delaySeconds}s` : `${minutes}m${delaySeconds % 60}s`
  const { name: podName, namespace, uid } = view.pod.metadata
  return { reason: 'CrashLoopBackOff', message: `back-off ${text} restarting failed container=${name} pod=${podName}_${namespace}(${uid})` }
}

/** The plan of a Pod of which nothing may start now; whatever has come to its end keeps it. What runs stops only for a shutdown. */
export function heldPlan(view: PodView, why: Waiting): PodPlan {
  const plan = planPod(view)
  if (plan.end !== undefined) return plan
  const names = containersOf(view.pod).filter(({ kind }) => kind !== 'ephemeral').map(({ container }) => container.name)
  const initialized = plan.initialized || view.pod.status?.phase === 'Running'
  const actions = view.shutdown === undefined ? [] : stopEverything(view, view.shutdown.graceSeconds)
  return { actions, waiting: new Map(names.map((name) => [name, why])), wakeAtMs: plan.wakeAtMs, end: undefined, initialized }
}

/** Whether the plan makes the first attempt to start a container that the kubelet has stopped for a changed spec. */
export function replacesContainer(view: PodView, plan: PodPlan): boolean {
  return plan.actions.some((action) => {
    if (action.kind !== 'startContainer') return false
    const { container } = action.target
    const ended = newestContainer(view, container.name)
    if (ended === undefined || !view.restarts.has(ended.id) || view.waiting.has(container.name)) return false
    return isMadeOfOther(ended.annotations, view.pod, container)
  })
}

/** The next actions for a Pod that is wanted. Ending a Pod that was deleted is the worker's own path. */
export const planPod = (view: PodView): PodPlan => new Planner(view).plan()
