// Decides once for each Pod, before anything of it starts, whether this node takes it (admission.ts). A Pod that was
// taken has a start time in its status, which a new daemon goes by. Controllers replace a refused Pod at once, and with
// one that is refused again: so of each owner's Pods the next one is refused later each time, and waits until then.
import type { Clock } from '../../base/clock.ts'
import type { Client } from '../../client/client.ts'
import { ifNotFound } from '../../client/errors.ts'
import type { EventRecorder } from '../../client/event-recorder.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { nodes, pods } from '../../client/resource-types.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import type { Lack } from '../abilities.ts'
import { backOffMs } from '../back-off.ts'
import type { Devices } from '../devices/devices.ts'
import { runtimeError } from '../errors.ts'
import { refusalFirstMs, refusalForgetMs, refusalMostMs } from '../limits.ts'
import { identityOf } from '../view.ts'
import type { PodView, Refusal } from '../view.ts'
import { refusalOf } from './admission.ts'

export interface AdmitterDeps {
  readonly client: Client
  readonly clock: Clock
  readonly recorder: EventRecorder
  /** This peer's Node and its Pods, as far as its own copy of the state has them. */
  readonly node: () => Node | undefined
  readonly pods: () => readonly Pod[]
  /** The Pod with the resources that are allocated to it. */
  readonly allocatedPod: (pod: Pod) => Pod
  readonly lack: (pod: Pod) => Promise<Lack | undefined>
  /** Why the machine is too short of something to take the Pod. */
  readonly pressureRefusal: (pod: Pod) => Refusal | undefined
  readonly devices: Pick<Devices, 'give' | 'isServed'>
  /** What is known of the Node before it is registered. */
  readonly unregistered: () => Node
}

/** Why the Pod is refused, or for how long that stays undecided. With neither it may run. */
export interface Verdict {
  readonly refusal?: Refusal
  readonly waitMs?: number
}

/** How often in a row Pods of one owner were refused, and when the next one may be (boot clock). */
interface Refusals {
  readonly count: number
  readonly nextMs: number
}

const admitted: Verdict = {}

export class Admitter {
  readonly #deps: AdmitterDeps
  readonly #nodeName: string
  readonly #unsafeSysctls: readonly string[]
  /** By uid: Pods whose start time may not have reached the API yet. */
  readonly #verdicts = new Map<string, Verdict>()
  /** By uid: the reason that an event has told last, why the Pod is refused or waits. */
  readonly #told = new Map<string, string>()
  /** By uid of the owner. */
  readonly #refusals = new Map<string, Refusals>()

  constructor(
    deps: AdmitterDeps,
    options: { readonly nodeName: string; readonly allowedUnsafeSysctls: readonly string[] },
  ) {
    this.#deps = deps
    this.#nodeName = options.nodeName
    this.#unsafeSysctls = options.allowedUnsafeSysctls
  }

  /**
   * Rejects with ApiError where the Pod seems to be refused and the API does not answer. The signal ends the wait for
   * devices.
   */
  async decide({ pod, sandboxes }: Pick<PodView, 'pod' | 'sandboxes'>, signal: AbortSignal): Promise<Verdict> {
    const { uid } = identityOf(pod)
    const known = this.#verdicts.get(uid)
    if (known !== undefined) return known
    // What runs has been taken by an earlier daemon that did not get to say so.
    if (pod.status?.startTime !== undefined || isPodTerminal(pod) || sandboxes.length > 0)
      return this.#settle(uid, admitted)
    const refusal = this.#deps.pressureRefusal(pod) ?? (await this.#inability(pod)) ?? (await this.#misfit(pod))
    if (refusal !== undefined) return this.#refuse(pod, refusal)
    // It has its place from here on, so that nobody else gets that while a plugin makes devices ready.
    this.#settle(uid, admitted)
    const giving = await this.#deps.devices.give(pod, signal)
    if (giving.kind === 'given') return admitted
    this.#verdicts.delete(uid)
    if (giving.kind === 'refused') return this.#refuse(pod, giving.refusal)
    this.#tell(pod, 'WaitingForDevices', giving.message)
    return { waitMs: giving.waitMs }
  }

  /** While the runtime cannot be asked, the Pod is taken: nothing of it starts before it has been. */
  async #inability(pod: Pod): Promise<Refusal | undefined> {
    const lack = await this.#deps.lack(pod).catch((error: unknown) => {
      if (!runtimeError.is(error)) throw error
      return undefined
    })
    return lack?.refusal === undefined ? undefined : { reason: lack.refusal, message: lack.message }
  }

  /** Why the Pod does not fit here, by the newest that is known. */
  async #misfit(pod: Pod): Promise<Refusal | undefined> {
    const own = this.#deps.node()
    if (own !== undefined && this.#refusal(pod, own) === undefined) return undefined
    // The scheduler may have gone by a newer Node than this peer has seen.
    const newest = await this.#deps.client.resource(nodes).get(this.#nodeName).catch(ifNotFound(undefined))
    return this.#refusal(pod, newest ?? this.#deps.unregistered())
  }

  #refuse(pod: Pod, refusal: Refusal): Verdict {
    this.#tell(pod, refusal.reason, refusal.message)
    const waitMs = this.#waitMs(pod)
    return waitMs > 0 ? { waitMs } : this.#settle(identityOf(pod).uid, { refusal })
  }

  /** A Pod that was taken turns out not to fit after all. */
  overrule(pod: Pod, refusal: Refusal): void {
    this.#tell(pod, refusal.reason, refusal.message)
    this.#settle(identityOf(pod).uid, { refusal })
  }

  /** Each reason once. */
  #tell(pod: Pod, reason: string, message: string): void {
    const { uid } = identityOf(pod)
    if (this.#told.get(uid) === reason) return
    this.#deps.recorder.event(referenceTo(pods, pod), 'Warning', reason, message)
    this.#told.set(uid, reason)
  }

  /** The Pod is gone. */
  forget(podUid: string): void {
    this.#verdicts.delete(podUid)
    this.#told.delete(podUid)
  }

  #settle(podUid: string, verdict: Verdict): Verdict {
    this.#verdicts.set(podUid, verdict)
    return verdict
  }

  #refusal(pod: Pod, node: Node): Refusal | undefined {
    const { uid } = identityOf(pod)
    const isTaken = (other: Pod): boolean => {
      const verdict = this.#verdicts.get(identityOf(other).uid)
      return verdict === undefined ? other.status?.startTime !== undefined : verdict.refusal === undefined
    }
    const others = this.#deps
      .pods()
      .filter((other) => identityOf(other).uid !== uid && !isPodTerminal(other) && isTaken(other))
    return refusalOf(pod, {
      node,
      others: others.map(this.#deps.allocatedPod),
      unsafeSysctls: this.#unsafeSysctls,
      isServed: (resource) => this.#deps.devices.isServed(resource, pod),
    })
  }

  /** How long the Pod's refusal must wait for the sake of its owner; counts it when it need not. */
  #waitMs(pod: Pod): number {
    const owner = controllerOf(pod.metadata)?.uid
    if (owner === undefined) return 0
    const nowMs = this.#deps.clock.bootMs()
    for (const [uid, { nextMs }] of this.#refusals) if (nextMs + refusalForgetMs <= nowMs) this.#refusals.delete(uid)
    const { count, nextMs } = this.#refusals.get(owner) ?? { count: 0, nextMs: nowMs }
    if (nextMs <= nowMs)
      this.#refusals.set(owner, {
        count: count + 1,
        nextMs: nowMs + backOffMs(count + 1, refusalFirstMs, refusalMostMs),
      })
    return nextMs - nowMs
  }
}
