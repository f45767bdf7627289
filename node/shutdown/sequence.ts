// The steps of a shutdown of this machine, one after the other: others take its roles, Pods that can run elsewhere are
// replaced, and then all stop in order. Every step has a limit of time and goes on without the API, so that a machine
// that is cut off shuts down as well. It is loaded with the first shutdown.
import { type Clock, delay } from '../base/clock.ts'
import type { Logger } from '../base/logger.ts'
import type { Client } from '../client/client.ts'
import { ifNotFound } from '../client/errors.ts'
import { persistentVolumeClaims, pods } from '../client/resource-types.ts'
import type { StoppablePod } from '../kubelet/pod/shutdown.ts'
import type { Node, Pod } from '../objects/generated/core-v1.ts'
import type { EndpointSlice } from '../objects/generated/discovery-v1.ts'
import { hasOtherNode, isReplaceable } from '../objects/pods/shutdown.ts'
import { taintNotReady } from '../objects/pods/tolerations.ts'
import { isUniquePod } from '../objects/unique-pods.ts'
import { claimsOf } from '../objects/volumes/claims.ts'
import { publishedTtlMs } from '../public-dns/model/status.ts'
import {
  dnsRemovalMs,
  dnsTtlMaxMs,
  handOverMs,
  lastRequestsMs,
  replacementMs,
  shutdownLookMs,
  stageSeconds,
  stageSlackMs,
} from './limits.ts'
import { isNeeded, type Stage, stageOf, stages } from './plan.ts'
import { stayingPods } from './staying.ts'

export interface SequenceDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** As this machine's Node. */
  readonly client: Client
  readonly name: string
  /** Those of this machine; undefined until they are known. */
  readonly pods: () => readonly StoppablePod[] | undefined
  readonly nodes: () => readonly Node[]
  readonly slices: () => readonly EndpointSlice[]
  /** Whether writes can be agreed. */
  readonly hasQuorum: () => boolean
  /** Whether this peer leads or holds a work that another could take. */
  readonly hasRoles: () => boolean
  /** The TTL of the DNS records that this node is to leave, as of the start of the shutdown. */
  readonly dnsTtlMs?: number
}

/**
 * Resolves when nothing runs here any more, when time is over, or when the signal says that the shutdown was cancelled.
 */
export const shutDownInOrder = (deps: SequenceDeps, cancelled: AbortSignal): Promise<void> =>
  new Sequence(deps, cancelled).run()

class Sequence {
  readonly #deps: SequenceDeps
  readonly #cancelled: AbortSignal

  constructor(deps: SequenceDeps, cancelled: AbortSignal) {
    this.#deps = deps
    this.#cancelled = cancelled
  }

  async run(): Promise<void> {
    await Promise.all([this.#handOver(), this.#leaveDns()])
    for (const stage of stages) await this.#stop(stage)
    await delay(this.#deps.clock, lastRequestsMs)
  }

  async #handOver(): Promise<void> {
    const { pods: known, hasQuorum, hasRoles } = this.#deps
    const isHandedOver = (): boolean => !hasQuorum() || (this.#isTainted() && !hasRoles())
    await this.#until('others to take over', handOverMs, () => known() !== undefined && isHandedOver())
    await this.#replace()
  }

  /** Visitors keep coming until the address has left the records and their TTL has passed. */
  async #leaveDns(): Promise<void> {
    const { clock, dnsTtlMs = 0 } = this.#deps
    if (dnsTtlMs === 0) return
    const hasLeft = (): boolean => publishedTtlMs(this.#deps.nodes(), this.#deps.name) === 0
    await this.#until('the address to leave DNS', dnsRemovalMs, hasLeft)
    const expiryMs = clock.bootMs() + dnsTtlMs
    if (hasLeft()) await this.#until('the TTL to pass', dnsTtlMaxMs, () => clock.bootMs() >= expiryMs)
  }

  #pods(): readonly StoppablePod[] {
    return this.#cancelled.aborted ? [] : (this.#deps.pods() ?? [])
  }

  /** Until then the scheduler would send replacements here. */
  #isTainted(): boolean {
    const own = this.#deps.nodes().find(({ metadata }) => metadata.name === this.#deps.name)
    return own?.spec?.taints?.some(({ key }) => key === taintNotReady) === true
  }

  /** Deleted Pods serve on until their turn to stop, and their owners make new ones meanwhile. */
  async #replace(): Promise<void> {
    const { nodes, name, slices, hasQuorum } = this.#deps
    const canMove = (): boolean => hasQuorum() && hasOtherNode(nodes(), name)
    if (!canMove()) return
    const staying = stayingPods(
      this.#pods().map(({ pod }) => pod),
      nodes(),
    )
    const leaving = this.#pods().filter(({ pod }) => isReplaceable(pod) && !staying.has(pod))
    const awaited: StoppablePod[] = []
    let unanswered = leaving.length
    for (const each of leaving) {
      void this.#delete(each).then((hasSuccessor) => {
        if (hasSuccessor) awaited.push(each)
        unanswered--
      })
    }
    const isServed = (): boolean => unanswered === 0 && !awaited.some(({ pod }) => isNeeded(pod, slices()))
    await this.#until('Pods elsewhere to serve', replacementMs, () => !canMove() || isServed())
  }

  /**
   * Answers whether another Pod may start before this one has ended. One that could not be deleted stays, and runs
   * again after the boot.
   */
  async #delete(stoppable: StoppablePod): Promise<boolean> {
    const { name = '', namespace, uid } = stoppable.pod.metadata
    try {
      const isUnique = await this.#isUnique(stoppable.pod)
      if (this.#cancelled.aborted) return false
      stoppable.linger()
      await this.#deps.client.resource(pods).delete(name, namespace, { uid }).catch(ifNotFound(undefined))
      return !isUnique
    } catch (error) {
      this.#deps.logger.warn('a Pod could not be handed to other machines before the shutdown', {
        pod: name,
        namespace,
        error,
      })
      return false
    }
  }

  async #isUnique(pod: Pod): Promise<boolean> {
    const client = this.#deps.client.resource(persistentVolumeClaims)
    const claims = await Promise.all(
      claimsOf(pod).map(({ name }) => client.get(name, pod.metadata.namespace).catch(ifNotFound(undefined))),
    )
    return isUniquePod(pod, (name) => claims.find((claim) => claim?.metadata.name === name))
  }

  async #stop(stage: Stage): Promise<void> {
    const stopping = this.#pods().filter(({ pod }) => stageOf(pod) === stage)
    for (const each of stopping) each.shutDown(stageSeconds[stage])
    await this.#until(`${stage} Pods to stop`, stageSeconds[stage] * 1000 + stageSlackMs, () =>
      stopping.every(({ isDown }) => isDown),
    )
  }

  async #until(what: string, limitMs: number, isDone: () => boolean): Promise<void> {
    const { clock, logger } = this.#deps
    const endMs = clock.bootMs() + limitMs
    while (!this.#cancelled.aborted && !isDone()) {
      if (clock.bootMs() >= endMs)
        return logger.warn('the shutdown goes on without waiting any longer', { waitedFor: what, limitMs })
      await delay(clock, shutdownLookMs)
    }
  }
}
