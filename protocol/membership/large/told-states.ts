// Who lives, as an attached machine was told by its holder. It keeps only those that do not.
import type { BootMs, PeerId } from '../../base/ids.ts'
import type { MemberStates } from '../../message/attachment.ts'
import type { Member, MemberState } from '../types.ts'
import { memberIn } from './verdicts.ts'

export class ToldStates {
  readonly #self: PeerId
  readonly #changed: (member: Member) => void
  readonly #absent = new Map<PeerId, Member>()
  #seen = 0

  constructor(self: PeerId, changed: (member: Member) => void) {
    this.#self = self
    this.#changed = changed
  }

  /** Up to which of its holder's changes it has all; 0 if it needs all states. */
  get seen(): number {
    return this.#seen
  }

  missed(): Iterable<Member> {
    return this.#absent.values()
  }

  /** Undefined for one that is alive. */
  absent(peer: PeerId): Member | undefined {
    return this.#absent.get(peer)
  }

  /** The next states come from another holder, or replace what this machine made up itself. */
  startOver(): void {
    this.#seen = 0
  }

  /** True if somebody's state may be another one. */
  take({ from, to, states }: MemberStates, nowMs: BootMs): boolean {
    const isWhole = from === 0
    if (!isWhole && (from > this.#seen || to <= this.#seen)) return false
    this.#seen = to
    const named = new Set(states.map(({ peer }) => peer))
    if (isWhole) for (const peer of this.#absent.keys()) if (!named.has(peer)) this.set(peer, 'alive', nowMs)
    for (const { peer, state } of states) this.set(peer, state, nowMs)
    return true
  }

  set(peer: PeerId, state: MemberState, sinceMs: BootMs): void {
    if (peer === this.#self || state === (this.#absent.get(peer)?.state ?? 'alive')) return
    const member = memberIn(peer, state, sinceMs)
    if (state === 'alive') this.#absent.delete(peer)
    else this.#absent.set(peer, member)
    this.#changed(member)
  }

  /** This machine does not reach it, whatever its holder said last. */
  misses(peer: PeerId, nowMs: BootMs): void {
    if (!this.#absent.has(peer)) this.set(peer, 'suspect', nowMs)
  }

  forget(peer: PeerId): void {
    this.#absent.delete(peer)
  }
}
