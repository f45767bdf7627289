// What this node has allocated to each of its Pods, and which resizes wait for room. The allocation of a Pod that was
// never resized stands in its status, where a new daemon finds it. From the first resize on it is kept in the Pod's
// folder, before it takes effect.
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { required } from '../../../protocol/base/assert.ts'
import type { EventRecorder } from '../../client/event-recorder.ts'
import { isEqual } from '../../objects/access.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isPodTerminal, podCondition } from '../../objects/pods/lifecycle.ts'
import { amountsOf } from '../../objects/pods/requests.ts'
import { keep, readKept } from '../kept-file.ts'
import { identityOf, type PendingResize, type Size } from '../view.ts'
import { tellResize } from './events.ts'
import { planAllocations } from './plan.ts'
import { desiredSize, enforcedSize, reportedSize, withSize } from './size.ts'

/** What is kept of one Pod. */
export interface Allocation {
  readonly allocated: Size
  /** Of the Pod that asked for it. */
  readonly generation?: number | undefined
  /** What its control groups have; only while a resize is in progress. */
  readonly actuated?: Size | undefined
}

/** What allocations go by, and whom they concern. */
export interface AllocationsDeps {
  readonly recorder: EventRecorder
  /** The newest version of each Pod that is bound here. */
  readonly pods: () => readonly Pod[]
  readonly allocatable: () => { readonly [name: string]: string }
  /** The Pod has another allocation, or another reason to wait for one. */
  readonly onChange: (podUid: string) => void
}

/** The allocations of all Pods on this machine. */
export class Allocations {
  readonly #deps: AllocationsDeps
  readonly #podsDirectory: string
  readonly #known = new Map<string, Allocation>()
  /** By uid: what the disk has. */
  readonly #kept = new Map<string, Allocation>()
  readonly #pending = new Map<string, PendingResize>()

  constructor(deps: AllocationsDeps, podsDirectory: string) {
    this.#deps = deps
    this.#podsDirectory = podsDirectory
  }

  /** Reads what earlier daemons have kept. */
  async load(): Promise<void> {
    await Promise.all(
      (await readdir(this.#podsDirectory)).map(async (uid) => {
        const kept = await readKept<Allocation>(this.#pathOf(uid))
        if (kept === undefined) return
        this.#known.set(uid, kept)
        this.#kept.set(uid, kept)
      }),
    )
  }

  /** The node has taken the Pod: answers its allocation. `hasRun` says whether the runtime has something of it. */
  take(pod: Pod, hasRun: boolean): Allocation {
    const allocation = this.#of(pod, hasRun)
    this.#known.set(identityOf(pod).uid, allocation)
    return allocation
  }

  /** The Pod with the resources that are allocated to it. */
  allocatedPod(pod: Pod): Pod {
    return withSize(pod, this.#of(pod).allocated)
  }

  /** Why the Pod does not have the size of its spec. */
  pendingOf(podUid: string): PendingResize | undefined {
    return this.#pending.get(podUid)
  }

  /** Room may have come free. */
  retryPending(): void {
    if (this.#pending.size > 0) this.allocate()
  }

  /** Gives all Pods the size of their spec, as far as there is room. */
  allocate(): void {
    const here = this.#deps.pods().filter((pod) => this.#isTaken(pod) && !isPodTerminal(pod))
    const tenants = here.map((desired) => ({ desired, allocated: this.allocatedPod(desired) }))
    const wanting = tenants.filter(
      ({ desired, allocated }) => desired !== allocated && desired.metadata.deletionTimestamp === undefined,
    )
    const before = new Map(this.#pending)
    this.#pending.clear()
    for (const [{ desired, allocated }, pending] of planAllocations(
      tenants,
      wanting,
      amountsOf(this.#deps.allocatable()),
    )) {
      const { uid } = identityOf(desired)
      if (pending === undefined) this.#grant(desired, allocated)
      else this.#postpone(desired, pending, before.get(uid))
    }
  }

  /** The control groups of the Pod have this size now, on their way to `aim`; with `isDone` they have come to it. */
  actuated(podUid: string, aim: Allocation, actuated: Size, isDone: boolean): Allocation {
    const known = required(this.#known.get(podUid), 'the allocation of a Pod that is resized')
    // Meanwhile it may have got another one.
    const isLast = known.allocated === aim.allocated
    this.#known.set(podUid, { ...known, actuated: isDone && isLast ? undefined : actuated })
    return { ...aim, actuated: isDone ? undefined : actuated }
  }

  /** Brings the Pod's allocation to the disk. Only its worker calls this. */
  async keep(podUid: string): Promise<void> {
    const known = this.#known.get(podUid)
    if (known === undefined || isEqual(known, this.#kept.get(podUid))) return
    await keep(this.#pathOf(podUid), known)
    this.#kept.set(podUid, known)
  }

  /** The Pod is gone, and its file has gone with its folder. */
  forget(podUid: string): void {
    for (const each of [this.#known, this.#kept, this.#pending]) each.delete(podUid)
    this.retryPending()
  }

  #of(pod: Pod, hasRun = true): Allocation {
    const known = this.#known.get(identityOf(pod).uid)
    if (known !== undefined) return known
    const { generation = 0 } = pod.metadata
    const reported = reportedSize(pod)
    // A daemon may have started it without getting to say with what, and its spec has changed since.
    const isInDoubt = hasRun && reported === undefined && generation > 1
    return isInDoubt
      ? { allocated: desiredSize(pod), generation, actuated: enforcedSize(pod) }
      : { allocated: reported ?? desiredSize(pod) }
  }

  #grant(desired: Pod, before: Pod): void {
    const { uid } = identityOf(desired)
    const { generation } = desired.metadata
    this.#known.set(uid, {
      allocated: desiredSize(desired),
      generation,
      actuated: this.#of(desired).actuated ?? enforcedSize(before),
    })
    tellResize(this.#deps.recorder, 'Started', desired, generation)
    this.#deps.onChange(uid)
  }

  #postpone(desired: Pod, pending: PendingResize, before: PendingResize | undefined): void {
    const { uid } = identityOf(desired)
    this.#pending.set(uid, pending)
    if (isEqual(pending, before)) return
    const condition = podCondition(desired, 'PodResizePending')
    const told = before ?? { reason: condition?.reason, generation: condition?.observedGeneration }
    const isNews = told.reason !== pending.reason || told.generation !== pending.generation
    if (isNews) tellResize(this.#deps.recorder, pending.reason, desired, pending.generation, pending.message)
    this.#deps.onChange(uid)
  }

  #isTaken(pod: Pod): boolean {
    return this.#known.has(identityOf(pod).uid) || pod.status?.startTime !== undefined
  }

  #pathOf(podUid: string): string {
    return join(this.#podsDirectory, podUid, 'allocation.json')
  }
}
