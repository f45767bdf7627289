// Ends the containers of a Pod: first the other peers' rules let go of it and it reads what was sent until then, then preStop hooks, the
// stop signal, and a kill when the grace period is over (Kubernetes documentation, Termination of Pods). Sidecars end after the others.
// The time for the rules lies inside the grace period. It writes nothing to the API.
import { delay } from '../../base/clock.ts'
import type { EventRecorder } from '../../client/event-recorder.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { pods } from '../../client/resource-types.ts'
import type { Logger } from '../../base/logger.ts'
import { dependentsOf, ownGraceSeconds } from '../docker/sidecars/turns.ts'
import { signalAndWait, stopSignalOf } from '../docker/stop-signal.ts'
import { isRuntimeNotFound } from '../errors.ts'
import { endpointWithdrawMs, firstRulesMs, unreadLookMs } from '../limits.ts'
import { type HandlerDeps, runHook } from '../probes/handlers.ts'
import type { RuntimeContainerStatus } from '../runtime/types.ts'
import { containersOf, specOf } from '../view.ts'
import type { NamedContainer, PodView } from '../view.ts'

export interface EndingDeps extends HandlerDeps {
  readonly logger: Logger
  readonly recorder: EventRecorder
  /** Resolves once this peer's rules are those of this life of the daemon, or after `timeoutMs`. */
  readonly rulesInForce: (timeoutMs: number) => Promise<void>
  /** Resolves when the live peers' rules no longer lead to these addresses, or after `timeoutMs`. */
  readonly endpointsWithdrawn: (addresses: readonly string[], timeoutMs: number) => Promise<void>
  /** Whether clients wait for a server in the network of this process; if it is not given, an ending Pod does not wait for them. */
  readonly hasUnreadConnections?: (pid: number) => Promise<boolean>
}

/** Even a container that must end at once gets this long to do so, as in Kubernetes. */
const leastGraceSeconds = 2

/** One ending. Its grace period can only become shorter. */
export class Ending {
  readonly #deps: EndingDeps
  readonly #stopping = new Set<string>()
  #deadlineMs: number
  #cut = (): void => undefined
  #wasCut: Promise<void>

  constructor(deps: EndingDeps, graceSeconds: number) {
    this.#deps = deps
    this.#deadlineMs = deps.clock.bootMs() + graceSeconds * 1000
    this.#wasCut = this.#untilCut()
  }

  #untilCut(): Promise<void> {
    return new Promise((resolve) => {
      this.#cut = resolve
    })
  }

  /** The Pod was deleted again with less time. */
  shorten(graceSeconds: number): void {
    const deadlineMs = this.#deps.clock.bootMs() + graceSeconds * 1000
    if (deadlineMs >= this.#deadlineMs) return
    this.#deadlineMs = deadlineMs
    this.#cut()
    this.#wasCut = this.#untilCut()
    // The runtime takes a second stop with a shorter time beside the first.
    for (const id of this.#stopping) {
      this.#deps.runtime.stopContainer(id, this.#remainingSeconds()).catch((error: unknown) => {
        if (!isRuntimeNotFound(error)) this.#deps.logger.debug('the runtime did not take a shorter grace period', { container: id, error })
      })
    }
  }

  /** Ends every container, then the sandboxes. Rejects with runtimeError; calling it again goes on where it failed. */
  async run(view: PodView): Promise<void> {
    await this.endContainers(view)
    for (const sandbox of view.sandboxes) await this.#deps.runtime.stopSandbox(sandbox.id)
  }

  /** Ends every container. The same holds as for `run`. */
  async endContainers(view: PodView): Promise<void> {
    const running = view.containers.filter((each) => each.state === 'running')
    if (running[0] !== undefined && view.addresses.length > 0) await this.#withdraw(view.addresses, running[0].id)
    const kinds = new Map(containersOf(view.pod).map((each) => [each.container.name, each]))
    const isSidecar = (each: RuntimeContainerStatus): boolean => kinds.get(each.name)?.kind === 'sidecar'
    let ended: Promise<unknown> = this.endInOrder(view, running.filter((each) => !isSidecar(each)))
    // Sidecars end in the reverse order of their start, but their hooks run at once (KEP-753).
    const order = [...kinds.keys()]
    const sidecars = running.filter(isSidecar).sort((a, b) => order.indexOf(b.name) - order.indexOf(a.name))
    for (const each of sidecars) {
      const announced = this.#announce(view, each, kinds.get(each.name))
      ended = Promise.all([ended, announced]).then(() => this.#stop(view, each))
    }
    await ended
  }

  /** Ends these containers together, except that in a shared Pod each outlasts those that depend on it. */
  async endInOrder(view: PodView, containers: readonly RuntimeContainerStatus[]): Promise<void> {
    const targets = containersOf(view.pod)
    const ends = new Map<RuntimeContainerStatus, Promise<void>>()
    const end = (container: RuntimeContainerStatus): Promise<void> => {
      const target = targets.find((each) => each.container.name === container.name)
      const dependents = dependentsOf(view.pod, container.name)
      const before = containers.filter(({ name }) => dependents.includes(name))
      const own = (): Promise<void> => this.endContainer(view, container, target)
      const ending = ends.get(container) ?? (before.length === 0 ? own() : Promise.all(before.map(end)).then(own))
      ends.set(container, ending)
      return ending
    }
    await Promise.all(containers.map(end))
  }

  /** Ends containers of a Pod that goes on, all at once and without their hooks. Rejects with runtimeError. */
  async kill(view: PodView, containers: readonly RuntimeContainerStatus[]): Promise<void> {
    await Promise.all(containers.map((each) => this.endContainer(view, each, undefined, `Stopping container ${each.name}: all containers restart`)))
  }

  #remainingSeconds(deadlineMs = this.#deadlineMs): number {
    return Math.max(leastGraceSeconds, Math.ceil((deadlineMs - this.#deps.clock.bootMs()) / 1000))
  }

  #atMost(ms: number): number {
    return Math.min(ms, Math.max(0, this.#deadlineMs - this.#deps.clock.bootMs()))
  }

  async #withdraw(addresses: readonly string[], containerId: string): Promise<void> {
    // A daemon that has just started finds the rules of its last life in force, which lead to this Pod until the first new ones.
    await Promise.race([this.#deps.rulesInForce(this.#atMost(firstRulesMs)), this.#wasCut])
    // Half of the time stays the program's own, to end what it has begun.
    const timeoutMs = Math.min(endpointWithdrawMs, this.#atMost(Number.POSITIVE_INFINITY) / 2)
    if (timeoutMs === 0) return
    const limit = delay(this.#deps.clock, timeoutMs)
    let isWaiting = true
    const done = this.#deps.endpointsWithdrawn(addresses, timeoutMs).then(() => this.#whenRead(containerId, () => isWaiting)).catch((error: unknown) => {
      this.#deps.logger.debug('a Pod ends without word that no client is left', { addresses, error })
    })
    await Promise.race([done, limit, this.#wasCut])
    isWaiting = false
  }

  /** A server that ends resets the connections that it has not read, and on a busy machine it may not have run since they came. */
  async #whenRead(containerId: string, isWaiting: () => boolean): Promise<void> {
    const { runtime, clock, hasUnreadConnections } = this.#deps
    if (hasUnreadConnections === undefined) return
    const pid = await runtime.containerPid(containerId)
    if (pid === undefined) return
    while (isWaiting() && await hasUnreadConnections(pid)) await delay(clock, unreadLookMs)
  }

  /** Ends one container within the time that is left. Rejects with runtimeError. */
  async endContainer(
    view: PodView, container: RuntimeContainerStatus, target: NamedContainer | undefined, message?: string,
  ): Promise<void> {
    await this.#announce(view, container, target, message)
    await this.#stop(view, container)
  }

  /** Records the event and runs the preStop hook. */
  async #announce(view: PodView, container: RuntimeContainerStatus, target: NamedContainer | undefined, message = `Stopping container ${container.name}`): Promise<void> {
    this.#deps.recorder.event(referenceTo(pods, view.pod, `spec.containers{${container.name}}`), 'Normal', 'Killing', message)
    await this.#preStop(view, container, target)
  }

  async #stop(view: PodView, container: RuntimeContainerStatus): Promise<void> {
    this.#stopping.add(container.id)
    try {
      const signal = stopSignalOf(view.pod, container.name)
      const earliestKillMs = this.#deps.clock.bootMs() + leastGraceSeconds * 1000
      const ownMs = this.#deps.clock.bootMs() + (ownGraceSeconds(view.pod, container.name) ?? Infinity) * 1000
      const deadlineMs = (): number => Math.min(this.#deadlineMs, ownMs)
      const hasTime = (): boolean => this.#deps.clock.bootMs() < Math.max(deadlineMs(), earliestKillMs)
      const hadItsTime = signal !== undefined && await signalAndWait(this.#deps, container.id, signal, hasTime)
      await this.#deps.runtime.stopContainer(container.id, hadItsTime ? 0 : this.#remainingSeconds(deadlineMs()))
    } catch (error) {
      if (!isRuntimeNotFound(error)) throw error
    } finally {
      this.#stopping.delete(container.id)
    }
  }

  async #preStop(view: PodView, container: RuntimeContainerStatus, target: NamedContainer | undefined): Promise<void> {
    const hook = target?.container.lifecycle?.preStop
    const leftMs = this.#deadlineMs - this.#deps.clock.bootMs()
    if (target === undefined || hook === undefined || leftMs <= 0) return
    const running = runHook(this.#deps, hook, target.container, container.id, view.addresses[0] ?? '127.0.0.1', leftMs)
    const result = await Promise.race([running, this.#wasCut.then(() => ({ ok: true, message: '' }))])
    if (!result.ok) this.#deps.recorder.event(referenceTo(pods, view.pod, `spec.containers{${container.name}}`), 'Warning', 'FailedPreStopHook', `PreStopHook failed: ${result.message}`)
  }
}

/** A Pod whose containers have all ended, as it is told: its sandboxes, which are about to go, serve nobody any more. */
export const withoutNetwork = (view: PodView): PodView => ({ ...view, sandboxes: view.sandboxes.map((each) => ({ ...each, ready: false })), addresses: [] })

/** How a Pod that was deleted ended. */
export function endOf(view: PodView): { readonly phase: 'Succeeded' | 'Failed' } {
  const newest = specOf(view.pod).containers.map((container) => view.containers.find((each) => each.name === container.name))
  return { phase: newest.every((each) => each?.exitCode === 0) ? 'Succeeded' : 'Failed' }
}
