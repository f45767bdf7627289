// Limits how many dead machines lose their Pods at a time. When many go at once, the cause is more often overload or
// the network than the machines: replacing all their Pods would add load, and those that return in time keep theirs.
import type { MemberView } from '../../base/views.ts'
import { brakeLeastPeers, evictionRate, heldReadyMs } from '../limits.ts'

/**
 * How much longer the Pods of a member whose eviction is held back stay Ready. Each that changes is a changed
 * EndpointSlice for all machines to read, which under overload makes more of them seem dead. Proxies do not wait for
 * this: they go by membership.
 */
export const stillReadyMs = (member: MemberView | undefined, nowMs: number): number =>
  member?.state === 'dead' ? Math.max(0, member.sinceMs + heldReadyMs - nowMs) : 0

/** Hands out turns. A peer that takes the controllers over counts anew. */
export class EvictionRate {
  /** By member: the death, by its time, for which it has had its turn. */
  readonly #admitted = new Map<string, number>()
  /** When the turns of the last period were given, the oldest first. */
  #turnsMs: number[] = []

  /** Takes a turn for a member whose Pods are due. Returns undefined if they may go, else when to ask again. */
  heldUntilMs(member: MemberView, members: readonly MemberView[], nowMs: number): number | undefined {
    if (member.state !== 'dead' || this.#admitted.get(member.peerId) === member.sinceMs) return undefined
    const size = members.filter(({ state }) => state !== 'left').length
    if (size < brakeLeastPeers) return undefined
    const { periodMs, leastMachines, share } = evictionRate
    this.#turnsMs = this.#turnsMs.filter((atMs) => nowMs < atMs + periodMs)
    const turns = Math.max(leastMachines, Math.floor(size * share))
    if (this.#turnsMs.length >= turns) return Math.min(...this.#turnsMs) + periodMs
    this.#forgetAllButDead(members)
    this.#turnsMs.push(nowMs)
    this.#admitted.set(member.peerId, member.sinceMs)
    return undefined
  }

  #forgetAllButDead(members: readonly MemberView[]): void {
    const dead = new Set(members.filter(({ state }) => state === 'dead').map(({ peerId }) => peerId))
    for (const peerId of this.#admitted.keys()) {
      if (!dead.has(peerId)) this.#admitted.delete(peerId)
    }
  }
}
