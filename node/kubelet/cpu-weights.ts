// Shares the machine's processors between Pods as their requests say. The runtime weighs containers inside their Pod; the
// groups above, of the Pod and of its quality of service class, would all count the same: a Pod without requests as much as one
// that reserved half of the machine. The kubelet writes them, here and in Kubernetes.
// Source: Kubernetes documentation, Resource Management; kernel documentation, cgroup-v1 cpu.shares and cgroup-v2 cpu.weight.
import { CoalescedRun } from '../base/coalesced-run.ts'
import type { Clock } from '../base/clock.ts'
import type { Logger } from '../base/logger.ts'
import type { Pod } from '../objects/generated/core-v1.ts'
import { isPodTerminal } from '../objects/pods/lifecycle.ts'
import { specRequests } from '../objects/pods/requests.ts'
import { weightsRetryMs } from './limits.ts'
import { cpuShares, leastShares, qosClass } from './spec/resources.ts'
import { identityOf, specOf } from './view.ts'

export interface CpuWeightsDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** With the resources that are allocated to them. */
  readonly pods: () => readonly Pod[]
  /** Whether the runtime has something of the Pod, and so has made its group. */
  readonly isMade: (podUid: string) => boolean
  /** Sets the shares of a group below that of all Pods; false while there is no such group. */
  readonly set: (group: string, shares: number) => Promise<boolean>
}

/** The shares of each group that is made, by its path below that of all Pods. */
export function planWeights(pods: readonly Pod[], isMade: (podUid: string) => boolean): ReadonlyMap<string, number> {
  const shares = new Map([['besteffort', leastShares]])
  const millis = new Map<string, number>()
  for (const pod of pods) {
    if (isPodTerminal(pod)) continue
    const quality = qosClass(pod).toLowerCase()
    const requested = specRequests(specOf(pod)).get('cpu') ?? 0
    const { uid } = identityOf(pod)
    if (isMade(uid)) shares.set(`${quality}/pod${uid}`, cpuShares(requested))
    if (quality !== 'besteffort') millis.set(quality, (millis.get(quality) ?? 0) + requested)
  }
  for (const [quality, sum] of millis) shares.set(quality, cpuShares(sum))
  return shares
}

export class CpuWeights {
  readonly #deps: CpuWeightsDeps
  readonly #run: CoalescedRun
  #inForce: ReadonlyMap<string, number> = new Map()
  /** The uids of Pods whose groups are made, though no list of the runtime may show that yet. */
  #started = new Set<string>()

  constructor(deps: CpuWeightsDeps) {
    this.#deps = deps
    this.#run = new CoalescedRun({
      clock: deps.clock, run: () => this.#apply(),
      failed: (error) => deps.logger.warn('the processor shares of Pods could not be set yet', { error }),
    }, weightsRetryMs)
  }

  /** A Pod came, went or was resized, or its group has been made. */
  changed(): void {
    this.#run.changed()
  }

  /**
   * The Pod's sandbox runs. Until its group is weighed, it counts like a request for a whole core, and its start would
   * starve the Pods that serve.
   */
  sandboxStarted(podUid: string): void {
    this.#started.add(podUid)
    this.changed()
  }

  stop(): Promise<void> {
    return this.#run.stop()
  }

  async #apply(): Promise<void> {
    const pods = this.#deps.pods()
    this.#started = this.#started.intersection(new Set(pods.map((pod) => identityOf(pod).uid)))
    const wanted = planWeights(pods, (uid) => this.#started.has(uid) || this.#deps.isMade(uid))
    const before = this.#inForce
    const now = new Map<string, number>()
    for (const [group, shares] of wanted) {
      if (before.get(group) === shares || await this.#deps.set(group, shares)) now.set(group, shares)
    }
    this.#inForce = now
  }
}
