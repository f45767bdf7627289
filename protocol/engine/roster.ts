// The peers as this engine knows them: those of the agreed state, how membership sees them, and who was heard. The agreed
// state alone admits and removes; whoever only speaks to us is a contact that may be asked for entries, nothing more.
import { Tiers } from '../membership/large/tiers.ts'
import { maxContacts } from './limits.ts'
import type { BootMs, LogIndex, PeerId } from '../base/ids.ts'
import type { Configuration } from '../message/entry.ts'
import type { Member, MembershipMachine } from '../membership/types.ts'
import type { Outbox } from './outbox.ts'
import type { PeerRecord } from './types.ts'

/** What of the log decides who counts. */
export interface LogView {
  readonly commit: LogIndex
  readonly configuration: Configuration
  isMember(peer: PeerId): boolean
}

/** Peers, members and contacts in one place. */
export class Roster {
  readonly membership: Tiers
  /** Rises whenever a member is seen in another state. */
  changes = 0
  readonly #self: PeerId
  readonly #raft: LogView
  #records: readonly PeerRecord[] = []
  #byPeer: ReadonlyMap<PeerId, PeerRecord> = new Map()
  readonly #members = new Map<PeerId, Member>()
  readonly #heardMs = new Map<PeerId, BootMs>()
  /** The mirrors, and what they were found from: they are asked for at every tick and seldom change. */
  #mirrors: { readonly records: readonly PeerRecord[]; readonly configuration: Configuration | undefined; readonly peers: readonly PeerId[] } = { records: [], configuration: undefined, peers: [] }

  /** `isGuest`: this machine runs without a log. */
  constructor(self: PeerId, raft: LogView, swim: MembershipMachine, isGuest = false) {
    this.#self = self
    this.#raft = raft
    this.membership = new Tiers(self, isGuest, swim)
  }

  /** The peers of the agreed state. */
  get records(): readonly PeerRecord[] {
    return this.#records
  }

  /** Whether the agreed state has it. */
  isMember(peer: PeerId): boolean {
    return this.#byPeer.has(peer)
  }

  /**
   * Whether it may tell this peer what was agreed and who leads: as a full peer of the agreed table, or one that votes or learns to.
   * Who joined since this peer applied that is heard once it has asked others for what it lacks. Before it has anything, the table is
   * what it heard long ago, and whoever is not in it may be the only one left.
   */
  speaksForLog(peer: PeerId): boolean {
    const role = this.#byPeer.get(peer)?.role ?? (this.#raft.commit === 0 ? 'peer' : undefined)
    return role === 'peer' || this.#raft.isMember(peer)
  }

  /** Whether it is a guest and nothing else: one that still votes, as whoever was trusted until a moment ago, takes part until others do. */
  isGuest(peer: PeerId): boolean {
    return this.#byPeer.get(peer)?.role === 'guest' && !this.#raft.isMember(peer)
  }

  /**
   * Whether it may have entries. Nobody needs them of a peer that does not know it: whoever was let in has the state that says so. And
   * it might be a guest.
   */
  mayHold(peer: PeerId): boolean {
    return (this.#byPeer.has(peer) || this.#raft.isMember(peer)) && !this.isGuest(peer)
  }

  /** What the agreed state says of it. */
  record(peer: PeerId): PeerRecord | undefined {
    return this.#byPeer.get(peer)
  }

  /** The agreed state changed. Returns the peers that are no members any more. */
  agreed(records: readonly PeerRecord[], nowMs: BootMs, isLarge = false): readonly PeerId[] {
    const byPeer = new Map(records.map((record) => [record.peer, record]))
    const gone = this.#records.filter(({ peer }) => !byPeer.has(peer)).map(({ peer }) => peer)
    this.membership.agreed(records, gone, isLarge, nowMs)
    for (const peer of gone) {
      this.#members.delete(peer)
      this.#heardMs.delete(peer)
    }
    this.#records = records
    this.#byPeer = byPeer
    return gone
  }

  tick(nowMs: BootMs, restedMs: number, watched: ReadonlySet<PeerId>, hasQuorum = false): void {
    this.membership.tick(nowMs, restedMs, watched, hasQuorum)
  }

  /** Takes what membership wants sent and told. */
  collect(outbox: Outbox): void {
    const { send, changed } = this.membership.take()
    if (send.length === 0 && changed.length === 0) return
    this.changes += changed.length
    for (const { to, message } of send) outbox.add(to, { zone: 'membership', body: message })
    for (const member of changed) {
      this.#members.set(member.peer, member)
      outbox.members.push(member)
    }
  }

  /** A message came from `peer`. */
  hear(peer: PeerId, nowMs: BootMs): void {
    if (this.#heardMs.size >= maxContacts && !this.#heardMs.has(peer)) return
    this.#heardMs.set(peer, nowMs)
  }

  heardSince(peer: PeerId, sinceMs: BootMs): boolean {
    return (this.#heardMs.get(peer) ?? -Infinity) >= sinceMs
  }

  /** The longest round trip to any of these members. */
  farthestMs(peers: Iterable<PeerId>): number {
    let longestMs = 0
    for (const peer of peers) longestMs = Math.max(longestMs, this.membership.roundTripMs(peer))
    return longestMs
  }

  /** Whether it is alive or only suspected. */
  isPresent(peer: PeerId): boolean {
    const state = this.#members.get(peer)?.state
    return state !== 'dead' && state !== 'left'
  }

  member(peer: PeerId): Member | undefined {
    return this.#members.get(peer)
  }

  /**
   * Whom to ask for entries: live peers of the agreed table, or else whoever may tell. If nobody of them helps, as when all have
   * changed since the table was written, also whoever is not in it and spoke to us.
   */
  reachable(isStuck = false): readonly PeerId[] {
    const live: PeerId[] = []
    for (const { peer, role } of this.#records) {
      const state = this.#members.get(peer)?.state ?? 'alive'
      if (peer !== this.#self && role === 'peer' && state === 'alive') live.push(peer)
    }
    // Without a state the table is what was known long ago.
    if (live.length > 0 && !isStuck && this.#raft.commit > 0) return live
    const known = new Set([...live, ...this.#heardMs.keys(), ...this.#raft.configuration.voters])
    known.delete(this.#self)
    return [...known].filter((peer) => this.speaksForLog(peer) || (isStuck && !this.#byPeer.has(peer)))
  }

  /** Members of the agreed state that no leader feeds, this peer excluded. */
  mirrors(): readonly PeerId[] {
    const { configuration } = this.#raft
    if (this.#mirrors.records !== this.#records || this.#mirrors.configuration !== configuration) {
      this.#mirrors = { records: this.#records, configuration, peers: this.#findMirrors() }
    }
    return this.#mirrors.peers
  }

  #findMirrors(): readonly PeerId[] {
    const mirrors: PeerId[] = []
    for (const { peer, role } of this.#records) {
      if (peer !== this.#self && role === 'peer' && !this.#raft.isMember(peer)) mirrors.push(peer)
    }
    return mirrors
  }
}
