// The other members as this peer sees them: whoever has a question for those that hold the state finds here whom to ask
// first.
import type { PeerId } from '../../protocol/base/ids.ts'
import type { PeerRecord } from '../../protocol/engine/types.ts'
import type { KnownPeer } from './types.ts'
import type { Members } from './views.ts'

export interface OthersDeps {
  readonly members: Pick<Members, 'of'>
  /** The holders that this machine is attached to. */
  readonly attached?: () => readonly PeerId[] | undefined
  /** The agreed table, and what was noted of it for the time without a state. */
  readonly peers: () => readonly PeerRecord[]
  readonly known: () => readonly KnownPeer[]
}

export class Others {
  readonly #deps: OthersDeps
  readonly #self: PeerId

  constructor(deps: OthersDeps, self: PeerId) {
    this.#deps = deps
    this.#self = self
  }

  isAlive(peer: PeerId): boolean {
    return this.#deps.members.of(peer)?.state === 'alive'
  }

  /** All full peers: those that this machine is attached to, then other live ones, then the rest. */
  full(): readonly PeerId[] {
    const { peers, known, attached } = this.#deps
    const table: readonly KnownPeer[] = peers().length > 0 ? peers() : known()
    const others = table
      .filter(({ peer, role = 'peer' }) => role === 'peer' && peer !== this.#self)
      .map(({ peer }) => peer)
    const first = (attached?.() ?? []).filter((peer) => others.includes(peer))
    return [...new Set([...first, ...others.filter((peer) => this.isAlive(peer)), ...others])]
  }

  liveGuests(): readonly PeerId[] {
    return this.#deps
      .peers()
      .filter(({ peer, role }) => role === 'guest' && this.isAlive(peer))
      .map(({ peer }) => peer)
  }

  /** Live full peers, voters first: theirs is the state that was agreed. */
  liveFull(voters: readonly PeerId[]): readonly PeerId[] {
    const live = this.full().filter((peer) => this.isAlive(peer))
    return [...live.filter((peer) => voters.includes(peer)), ...live.filter((peer) => !voters.includes(peer))]
  }
}
