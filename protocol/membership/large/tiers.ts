// Membership of any cluster, behind one door. In a small one all members run SWIM. In a large one only holders and
// witnesses do, and all other machines are attached to a holder. Members notice at different moments that the size has
// changed; until then each answers the other's probes, and a holder gives machines as much time to attach as it gives
// newcomers.
import type { BootMs, PeerId } from '../../base/ids.ts'
import { servingLevel } from '../../base/levels.ts'
import { type AttachmentMessage, isAttachmentMessage } from '../../message/attachment.ts'
import type { MembershipMessage } from '../../message/membership.ts'
import type { ConnectionLoss, Member, MembershipMachine } from '../types.ts'
import { AttachedSide } from './attached-side.ts'
import type { Placed } from './choice.ts'
import { HolderSide, type SideDeps } from './holder-side.ts'
import { OwnTime } from './own-time.ts'

/** What matters here of a member's record. */
export interface Listed extends Placed {
  readonly addresses: readonly string[]
}

/** Everything that is to be done since the last call. */
export interface TiersOutput {
  readonly send: readonly { readonly to: PeerId; readonly message: MembershipMessage | AttachmentMessage }[]
  readonly changed: readonly Member[]
}

/** How a machine stands in a large cluster. */
export interface Attachment {
  /** Of a follower or guest: the holders to stay connected with and to ask first, in this order. */
  readonly holders: readonly PeerId[]
  /** Of a holder: the machines whose heartbeats it hears. */
  readonly machines: readonly PeerId[]
}

export class Tiers {
  readonly #swim: MembershipMachine
  readonly #isGuest: boolean
  readonly #deps: SideDeps
  /** Whom SWIM has, beside this machine. */
  readonly #inSwim = new Set<PeerId>()
  #holderSide: HolderSide | undefined
  #attachedSide: AttachedSide | undefined
  #addresses: readonly string[] = []
  #send: TiersOutput['send'][number][] = []
  #changed = new Map<PeerId, Member>()
  #cachedMembers: readonly Member[] | undefined
  #hasTicked = false
  #level = 0
  /** A large cluster's table that came before the first tick, when the time was not known. */
  #early: readonly Listed[] | undefined

  constructor(self: PeerId, isGuest: boolean, swim: MembershipMachine) {
    this.#swim = swim
    this.#isGuest = isGuest
    this.#deps = {
      self,
      time: new OwnTime(),
      send: (to, message) => this.#send.push({ to, message }),
      changed: (member) => {
        this.#changed.set(member.peer, member)
        this.#cachedMembers = undefined
      },
    }
  }

  /** The holders of an attached machine, the same list as long as nothing changes; undefined on all others. */
  get holders(): readonly PeerId[] | undefined {
    return this.#attachedSide?.holders
  }

  /** Undefined in a small cluster. */
  attachment(): Attachment | undefined {
    if (this.#attachedSide !== undefined) return { holders: this.#attachedSide.holders, machines: [] }
    return this.#holderSide === undefined ? undefined : { holders: [], machines: [...this.#holderSide.attached] }
  }

  /** The agreed table has these members, and those that are `gone` no more. */
  agreed(members: readonly Listed[], gone: readonly PeerId[], isLarge: boolean, nowMs: BootMs): void {
    const others = members.filter(({ peer }) => peer !== this.#deps.self)
    this.#cachedMembers = undefined
    this.#early = undefined
    if (!isLarge) this.#asSmall(others, nowMs)
    else if (this.#isGuest) this.#asAttached(members)
    else if (this.#hasTicked) this.#asHolder(others, nowMs)
    else {
      this.#early = others
      for (const member of others) if (member.role !== 'guest') this.#intoSwim(member, nowMs)
    }
    for (const peer of gone) {
      this.#outOfSwim(peer)
      this.#holderSide?.forget(peer)
      this.#attachedSide?.forget(peer)
      this.#changed.delete(peer)
    }
  }

  /** The cluster has agreed on this feature level. */
  agreedLevel(level: number): void {
    this.#level = level
  }

  #asSmall(others: readonly Listed[], nowMs: BootMs): void {
    const missed = (this.#holderSide ?? this.#attachedSide)?.missed() ?? []
    this.#holderSide = undefined
    this.#attachedSide = undefined
    this.#changed.clear()
    for (const member of others) this.#intoSwim(member, nowMs)
    for (const member of missed) this.#swim.inherit(member)
  }

  #asAttached(members: readonly Listed[]): void {
    if (this.#attachedSide === undefined) {
      this.#attachedSide = new AttachedSide({ ...this.#deps, wasMissed: () => this.#swim.announce(this.#addresses) })
      for (const member of this.#swim.members()) this.#attachedSide.inherit(member)
      for (const peer of this.#inSwim) this.#outOfSwim(peer)
    }
    this.#attachedSide.agreed(members)
  }

  #asHolder(others: readonly Listed[], nowMs: BootMs): void {
    const machines = others.filter(({ role }) => role === 'guest').map(({ peer }) => peer)
    const before = new Map(this.#swim.members().map((member) => [member.peer, member]))
    const isNew = this.#holderSide === undefined
    const side = (this.#holderSide ??= new HolderSide(this.#deps, machines, nowMs))
    for (const member of others) {
      if (member.role === 'guest') continue
      if (side.has(member.peer)) side.remove(member.peer)
      this.#intoSwim(member, nowMs)
      const seen = before.get(member.peer)
      if (isNew && seen !== undefined) side.sees(seen)
    }
    for (const peer of machines) {
      this.#outOfSwim(peer)
      if (!side.has(peer)) side.admit(peer, before.get(peer), nowMs)
    }
  }

  #intoSwim({ peer, addresses, role }: Listed, nowMs: BootMs): void {
    this.#inSwim.add(peer)
    this.#changed.delete(peer)
    this.#swim.admit(peer, { addresses, sequence: 0 }, nowMs, role === 'guest')
  }

  #outOfSwim(peer: PeerId): void {
    if (this.#inSwim.delete(peer)) this.#swim.remove(peer)
  }

  step(from: PeerId, message: MembershipMessage | AttachmentMessage, nowMs: BootMs): void {
    if (isAttachmentMessage(message)) (this.#holderSide ?? this.#attachedSide)?.step(from, message, nowMs)
    else this.#swim.step(from, message, nowMs)
  }

  /** `watched`: peers that somebody else asks all the time. `hasQuorum`: this holder leads, or hears who does. */
  tick(nowMs: BootMs, restedMs: number, watched: ReadonlySet<PeerId>, hasQuorum: boolean): void {
    const isLate = this.#deps.time.tick(nowMs, restedMs)
    this.#hasTicked = true
    if (this.#early !== undefined) this.#asHolder(this.#early, nowMs)
    this.#early = undefined
    this.#swim.tick(nowMs, restedMs, watched)
    this.#holderSide?.tick(nowMs, hasQuorum, this.#level >= servingLevel)
    this.#attachedSide?.tick(nowMs, isLate)
  }

  /** When a tick has something to do, if nothing happens until then. */
  dueMs(): BootMs {
    return Math.min(this.#swim.dueMs(), (this.#holderSide ?? this.#attachedSide)?.dueMs() ?? Number.POSITIVE_INFINITY)
  }

  /** A peer answered something else than a ping. */
  answered(peer: PeerId, nowMs: BootMs): void {
    this.#swim.answered(peer, nowMs)
  }

  /** The round trip to a member: 0 on a LAN, and until it was measured. */
  roundTripMs(peer: PeerId): number {
    if (this.#inSwim.has(peer)) return this.#swim.roundTripMs(peer)
    return (this.#holderSide ?? this.#attachedSide)?.roundTripMs(peer) ?? 0
  }

  connectionLost(peer: PeerId, loss: ConnectionLoss, nowMs: BootMs): void {
    this.#swim.connectionLost(peer, loss, nowMs)
    this.#holderSide?.connectionLost(peer)
    this.#attachedSide?.connectionLost(peer, loss, nowMs)
  }

  /** This machine's own new addresses. */
  announce(addresses: readonly string[]): void {
    this.#addresses = addresses
    this.#swim.announce(addresses)
    this.#cachedMembers = undefined
  }

  /** This machine leaves on purpose. */
  leave(nowMs: BootMs): void {
    this.#swim.leave(nowMs)
    this.#attachedSide?.leave(nowMs)
    this.#cachedMembers = undefined
  }

  /** This machine, all whom it probes, and of the others those that are not alive. */
  members(): readonly Member[] {
    const side = this.#holderSide ?? this.#attachedSide
    if (side === undefined) return this.#swim.members()
    return (this.#cachedMembers ??= [...this.#swim.members(), ...side.missed()])
  }

  take(): TiersOutput {
    const output = this.#swim.take()
    if (output.changed.length > 0) this.#cachedMembers = undefined
    for (const member of output.changed) if (member.peer !== this.#deps.self) this.#holderSide?.sees(member)
    if (this.#send.length === 0 && this.#changed.size === 0) return output
    const joined = { send: [...output.send, ...this.#send], changed: [...output.changed, ...this.#changed.values()] }
    this.#send = []
    this.#changed = new Map()
    return joined
  }
}
