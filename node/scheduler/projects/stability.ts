// Remembers recent trouble of nodes and recent returns of workloads, so that Pods do not move back and forth.
// A scheduler that takes over knows neither, and counts from its own start.
import { backOffMs } from '../../base/back-off.ts'
import type { Clock } from '../../base/clock.ts'
import type { MembershipView } from '../../base/views.ts'
import type { Change } from '../../client/object-cache.ts'
import type { Node } from '../../objects/generated/core-v1.ts'
import { returnMemoryMs, returnStableMostMs, returnStableMs } from '../limits.ts'
import { isInTrouble } from './marks.ts'

/** All times are of the boot-time clock. */
export class Stability {
  readonly #clock: Clock
  readonly #membership: MembershipView
  /** When each Node was first seen, or last seen in trouble. */
  readonly #troubledAtMs = new Map<string, number>()
  readonly #returns = new Map<string, { readonly count: number; readonly atMs: number }>()

  constructor(clock: Clock, membership: MembershipView) {
    this.#clock = clock
    this.#membership = membership
  }

  /** Must hear of every Node, and of every change. */
  nodeChanged({ kind, object, previous }: Change<Node>): void {
    const name = object.metadata.name ?? ''
    if (kind === 'deleted') this.#troubledAtMs.delete(name)
    else if (previous === undefined || isInTrouble(previous)) this.#troubledAtMs.set(name, this.#clock.bootMs())
  }

  /** Counts a return of the workload that has ended, well or not. */
  countReturn(workload: string): void {
    const count = (this.#returns.get(workload)?.count ?? 0) + 1
    this.#returns.set(workload, { count, atMs: this.#clock.bootMs() })
  }

  /** Tells of a node that is available now whether it has been for long enough to take a Pod of this workload. */
  stableFor(workload: string): (nodeName: string) => boolean {
    const nowMs = this.#clock.bootMs()
    for (const [key, { atMs }] of this.#returns) {
      if (nowMs - atMs > returnMemoryMs) this.#returns.delete(key)
    }
    const last = this.#returns.get(workload)
    const neededMs = backOffMs((last?.count ?? 0) + 1, returnStableMs, returnStableMostMs)
    const alive = this.#membership.members().filter(({ state }) => state === 'alive')
    const aliveSinceMs = new Map(alive.map(({ name, sinceMs }) => [name, sinceMs]))
    return (name) => {
      const times = [this.#troubledAtMs.get(name), aliveSinceMs.get(name), last?.atMs]
      return times.every((atMs) => atMs === undefined || nowMs - atMs >= neededMs)
    }
  }
}
