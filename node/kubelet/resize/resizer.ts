// Takes one Pod from the size that it has to the size of its spec: asks for the allocation, and changes the control
// groups of the Pod and of its containers. Containers that need a restart for it are named, and the Pod's worker
// restarts them. Every step can be repeated.
import type { Clock } from '../../base/clock.ts'
import type { EventRecorder } from '../../client/event-recorder.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import type { CgroupAbilities } from '../../platform/cgroups.ts'
import { failureCode } from '../../platform/failures.ts'
import { backOffMs } from '../back-off.ts'
import { limitsFailed, runtimeError } from '../errors.ts'
import { resizeBackOffFirstMs, syncBackOffMostMs } from '../limits.ts'
import type { PodCgroups } from '../pod-cgroups.ts'
import type { Runtime } from '../runtime/types.ts'
import { containerResources } from '../spec/resources.ts'
import { identityOf, type PodView, type Size } from '../view.ts'
import type { Allocation, Allocations } from './allocations.ts'
import { tellResize } from './events.ts'
import { type Actuation, endedForResize, loweredLimits, memoryInTheWay, planActuation } from './plan.ts'
import { enforcedSize, withSize } from './size.ts'

/** What a resize changes. */
export interface ResizerDeps {
  readonly runtime: Pick<Runtime, 'updateContainer' | 'listContainerStats'>
  readonly clock: Pick<Clock, 'bootMs'>
  readonly recorder: EventRecorder
  readonly allocations: Allocations
  readonly podCgroups: Pick<PodCgroups, 'bound'>
  /** Undefined where there are none: there a resize changes only what is counted. */
  readonly cgroups: CgroupAbilities | undefined
  /** The container with this id must start again, however it has ended. */
  readonly restart: (containerId: string) => void
  /** A resize is complete. */
  readonly onResized: () => void
}

/** Attempts in a row that failed to actuate one allocation. */
interface Failure {
  readonly aim: Size
  readonly count: number
  readonly message: string
  /** By the boot clock. */
  readonly retryAtMs: number
}

/** What people are told of an error that may pass. Others are thrown. */
function reasonOf(error: unknown): string {
  if (limitsFailed.is(error) || runtimeError.is(error)) return error.message
  const code = failureCode(error)
  if (code === undefined) throw error
  return `the new size cannot be written to the disk: ${code}`
}

/** The resizes of one Pod. */
export class Resizer {
  readonly #deps: ResizerDeps
  #failure: Failure | undefined

  constructor(deps: ResizerDeps) {
    this.#deps = deps
  }

  /** When a resize that failed is to be tried again, by the boot clock. */
  get retryAtMs(): number | undefined {
    return this.#failure?.retryAtMs
  }

  /**
   * The view of a Pod that is admitted, with its allocated size and the state of its resize. Takes that as far as it
   * goes now.
   */
  async reconcile(found: PodView): Promise<PodView> {
    const { allocations } = this.#deps
    const { uid } = identityOf(found.pod)
    const isOver = isPodTerminal(found.pod) || found.evicted !== undefined
    const hasRun = found.sandboxes.length > 0
    const before = allocations.take(found.pod, hasRun)
    if (withSize(found.pod, before.allocated) !== found.pod || allocations.pendingOf(uid) !== undefined)
      allocations.allocate()
    const aim = allocations.take(found.pod, hasRun)
    const view = { ...found, pod: withSize(found.pod, aim.allocated), pendingResize: allocations.pendingOf(uid) }
    if (isOver || this.#failure?.aim !== aim.allocated) this.#failure = undefined
    if (isOver || aim.actuated === undefined) return view

    for (const { id } of endedForResize(view, aim.actuated)) this.#deps.restart(id)
    const running = view.containers.filter(({ state }) => state === 'running')
    const actuation = planActuation(view.pod, aim.actuated, running)
    const { actuated } = await this.#attempt(view.pod, aim, aim.actuated, actuation)
    if (actuated === undefined) {
      tellResize(this.#deps.recorder, 'Completed', view.pod, aim.generation)
      this.#deps.onResized()
      return view
    }
    const toRestart = new Set(actuation.toRestart.map(({ id }) => id))
    return {
      ...view,
      resizeInProgress: { actuated, toRestart, generation: aim.generation, error: this.#failure?.message },
    }
  }

  async #attempt(pod: Pod, aim: Allocation, before: Size, actuation: Actuation): Promise<Allocation> {
    const { allocations, clock, recorder } = this.#deps
    const { uid } = identityOf(pod)
    const wanted = enforcedSize(pod)
    /** What does not run will be made with the new size, whatever becomes of the rest. */
    const without = (left: Actuation['toUpdate']): Size => {
      const old = left.map(({ name }) => [name, before.containers[name] ?? {}])
      return { pod: before.pod, containers: { ...wanted.containers, ...Object.fromEntries(old) } }
    }
    let reached = allocations.actuated(uid, aim, without([...actuation.toUpdate, ...actuation.toRestart]), false)
    try {
      await allocations.keep(uid)
      if (clock.bootMs() < (this.#failure?.retryAtMs ?? 0)) return reached
      await this.#actuate(pod, before, actuation)
      const isDone = actuation.toRestart.length === 0
      reached = allocations.actuated(uid, aim, isDone ? wanted : without(actuation.toRestart), isDone)
      await allocations.keep(uid)
      this.#failure = undefined
    } catch (error) {
      const message = reasonOf(error)
      const count = (this.#failure?.count ?? 0) + 1
      if (count === 1) tellResize(recorder, 'Error', pod, aim.generation, message)
      const retryAtMs = clock.bootMs() + backOffMs(count, resizeBackOffFirstMs, syncBackOffMostMs)
      this.#failure = reached.actuated === undefined ? undefined : { aim: aim.allocated, count, message, retryAtMs }
    }
    return reached
  }

  /**
   * The Pod grows before its containers, and shrinks after them. One of which nothing runs is bounded when its next
   * container starts.
   */
  async #actuate(pod: Pod, before: Size, actuation: Actuation): Promise<void> {
    const { cgroups, podCgroups, runtime } = this.#deps
    const { toUpdate, toRestart } = actuation
    if (cgroups === undefined || toUpdate.length + toRestart.length === 0) return
    await podCgroups.bound(pod, cgroups, 'atLeast')
    const lowered = loweredLimits(pod, before, actuation)
    const reason = lowered.length === 0 ? undefined : memoryInTheWay(lowered, await runtime.listContainerStats())
    if (reason !== undefined) throw limitsFailed.make({ reason })
    for (const each of toUpdate) await runtime.updateContainer(each.id, containerResources(each, cgroups))
    if (toRestart.length === 0) await podCgroups.bound(pod, cgroups, 'exactly')
  }
}
