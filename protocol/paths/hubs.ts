// The hubs of a large cluster: a few relays with which every machine keeps a link. Traffic between machines that have
// no path of their own goes through the first of them that answers, as in a DMVPN, so no packet waits for a link. All
// rank them alike, by the agreed table, for WireGuard takes a packet only from the hub to which it would send the
// reply.
import { isPublic } from './endpoints.ts'
import { hubSearchMs, hubsKept, hubsMost } from './limits.ts'
import type { MachineId, PathMember } from './types.ts'

/** Whether machines of all networks can reach this one. */
export const isOpen = ({ endpoints }: PathMember): boolean => endpoints.some(({ host }) => isPublic(host))

/** Who may be a hub, best first: those that all can reach, then those that hold the state, then the oldest. */
export function rankHubs(members: readonly PathMember[]): readonly MachineId[] {
  const rankOf = (member: PathMember): number => (isOpen(member) ? 0 : 2) + (member.holdsState === true ? 0 : 1)
  const ranked = members.filter(({ mayRelay }) => mayRelay).map((member) => ({ id: member.id, rank: rankOf(member) }))
  return ranked
    .toSorted((a, b) => a.rank - b.rank || a.id - b.id)
    .slice(0, hubsMost)
    .map(({ id }) => id)
}

export class Hubs {
  /** Without this machine. */
  #ranked: readonly MachineId[] = []
  /** So many of them are kept. */
  #reach = hubsKept
  /** Since when none of those has been linked. */
  #aloneMs: number | undefined
  #inUse: MachineId | undefined

  /** `inUse`: as the last run has left it. */
  constructor(inUse: MachineId | undefined) {
    this.#inUse = inUse
  }

  /** Those with which this machine keeps a link. */
  get kept(): readonly MachineId[] {
    return this.#ranked.slice(0, this.#reach)
  }

  /**
   * The one that takes traffic for machines without a path. It stays while none answers: its daemon may be away, and
   * its kernel not.
   */
  get inUse(): MachineId | undefined {
    return this.#inUse
  }

  /** The agreed table is another one. No ranking: the cluster needs no hubs. */
  rank(ranked: readonly MachineId[]): void {
    this.#ranked = ranked
    const at = ranked.findIndex((id) => id === this.#inUse)
    if (at < 0) this.#inUse = ranked[0]
    else this.#reach = Math.max(this.#reach, at + 1)
  }

  /** Chooses among those that are linked now, and reaches further while none is. */
  tick(isLinked: (id: MachineId) => boolean, nowMs: number): void {
    const at = this.kept.findIndex(isLinked)
    if (at >= 0) {
      this.#inUse = this.#ranked[at]
      this.#reach = Math.max(hubsKept, at + 1)
      this.#aloneMs = undefined
      return
    }
    this.#aloneMs ??= nowMs
    if (nowMs - this.#aloneMs < hubSearchMs) return
    this.#reach = Math.min(this.#reach + hubsKept, hubsMost)
    this.#aloneMs = nowMs
  }
}
