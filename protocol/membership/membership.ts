// SWIM with Lifeguard, joined: rounds of probes, rumours, suspicions that the suspect can refute, and slow pings to the dead
// so that a healed partition finds itself. Everything it says is soft: it suspends members, and only the log admits or
// removes them. It has no clock and sends nothing by itself; each call is followed by take().
import { assert } from '../base/assert.ts'
import type { BootMs, PeerId } from '../base/ids.ts'
import type { Random } from '../base/random.ts'
import type { MembershipMessage, Rumour } from '../message/membership.ts'
import {
  answerHoldsMs, crashProofMs, deadPeriodMs, directTimeoutMs, lateTickMs, maxAddresses, maxGuestRelays, maxHelpers, maxRelays,
  newsFanout, roundsMs, stallMs, suspectPeriodMs, tellAllMost,
} from './limits.ts'
import { claim, isBack, ownClaim, present, sameHint } from './claims.ts'
import { Hearsay } from './hearsay.ts'
import { Latecomers } from './latecomers.ts'
import { LocalHealth } from './local-health.ts'
import { type MemberRecord, MemberTable, supersedes, view } from './member-table.ts'
import { Neighbours } from './neighbours.ts'
import { Newcomers } from './newcomers.ts'
import { type Fresh, News } from './news.ts'
import { ProbeOrder } from './probe-order.ts'
import { probePeriodMs } from './probe-period.ts'
import { type BareMessage, Prober, withRumours } from './prober.ts'
import { RoundTrips } from './round-trips.ts'
import { RumourQueue } from './rumour-queue.ts'
import { neededConfirmations, newSuspicion, type Suspicion, suspicionEndsMs, suspicionIsOver } from './suspicion.ts'
import type { AddressHint, ConnectionLoss, Member, MembershipMachine, MembershipOptions, MembershipOutput } from './types.ts'

/** A peer's view of the others. Chance decides whom it probes and whom it tells first. */
export function createMembership(options: MembershipOptions, random: Random): MembershipMachine {
  return new Membership(options, random)
}

class Membership implements MembershipMachine {
  readonly #self: PeerId
  readonly #isGuest: boolean
  readonly #random: Random
  readonly #table = new MemberTable()
  readonly #queue = new RumourQueue()
  readonly #health = new LocalHealth()
  readonly #latecomers = new Latecomers()
  readonly #newcomers = new Newcomers()
  readonly #roundTrips = new RoundTrips()
  readonly #order: ProbeOrder
  readonly #prober: Prober
  /** Alive or suspect: those whom the rounds of probes visit. */
  readonly #present = new Set<PeerId>()
  /** Dead or departed, in the order in which they will be pinged. */
  readonly #absent = new Set<PeerId>()
  /** When live peers answered something else than a ping the last time; they are probed only when that is too long ago. */
  readonly #answeredMs = new Map<PeerId, BootMs>()
  /** Peers that must be told at the next chance what is claimed about them. */
  readonly #owed = new Set<PeerId>()
  /** Peers that must hear our newest claim: those that repeated an outdated one, and one after the other all, lest one has missed it. */
  readonly #outdated = new Set<PeerId>()
  readonly #news: News
  #send: { readonly to: PeerId; readonly message: MembershipMessage }[] = []
  #own: Omit<MemberRecord, 'suspicion'>
  #ownChanged = true
  /** Undefined among peers that are connected from the beginning. */
  #arrival: 'connecting' | 'announced' | undefined
  #nextProbeMs: BootMs = 0
  #nextRoundMs: BootMs = 0
  /** Somebody is to be probed in turn. */
  #isProbing = true
  readonly #hearsay = new Hearsay()
  /** How many are alive whose word counts; counted when it is asked for. */
  #confirmers: number | undefined
  readonly #neighbours: Neighbours
  readonly #rounds: ProbeOrder
  #watched: ReadonlySet<PeerId> = nobody
  #nextDeadMs: BootMs = 0
  #lastTickMs: BootMs | undefined
  #cachedMembers: readonly Member[] | undefined

  constructor(options: MembershipOptions, random: Random) {
    this.#self = options.self
    this.#isGuest = options.isGuest === true
    this.#arrival = options.arrives === true ? 'connecting' : undefined
    this.#random = random
    this.#news = new News(options.self)
    this.#order = new ProbeOrder(random)
    this.#rounds = new ProbeOrder(random)
    this.#neighbours = new Neighbours(options.self, (peer) => (peer === this.#self ? this.#isGuest : this.#hearsay.isGuest(peer)))
    this.#own = { peer: options.self, state: 'alive', incarnation: 0, addresses: [], addressSequence: 0, sinceMs: 0 }
    const deps = {
      health: this.#health,
      latecomers: this.#latecomers,
      roundTrips: this.#roundTrips,
      send: (to: PeerId, message: BareMessage): void => this.#sendBare(to, message),
      isSuspect: (target: PeerId): boolean => this.#table.get(target)?.state === 'suspect',
      // A guest could say that it hears somebody who is gone.
      helpers: (target: PeerId): readonly PeerId[] => this.#someAlive(maxHelpers, target),
    }
    this.#prober = new Prober(deps, random.integer(2 ** 30))
  }

  admit(peer: PeerId, hint: AddressHint, nowMs: BootMs, isGuest = false): void {
    if (peer === this.#self) return
    if (this.#hearsay.admit(peer, isGuest)) this.#presentChanged()
    const known = this.#table.get(peer)
    if (known !== undefined) this.#table.hint(known, hint.addresses, hint.sequence)
    else {
      this.#presentChanged()
      this.#table.add(peer, hint, nowMs)
      this.#present.add(peer)
      // Whom it learns of while it still connects may have been a member for long.
      if (this.#arrival === 'announced') this.#newcomers.expect(peer, nowMs)
    }
    this.#cachedMembers = undefined
  }

  inherit({ peer, state, sinceMs }: Member): void {
    const record = this.#table.get(peer)
    if (record !== undefined && (state === 'dead' || state === 'left')) this.#move(record, state, record.incarnation, undefined, sinceMs)
  }

  /** Somebody came or went, or is trusted no more. */
  #presentChanged(): void {
    this.#neighbours.changed()
    this.#confirmers = undefined
  }

  remove(peer: PeerId): void {
    this.#presentChanged()
    this.#table.remove(peer)
    for (const part of [this.#hearsay, this.#latecomers, this.#newcomers, this.#roundTrips, this.#queue, this.#prober, this.#news]) part.forget(peer)
    for (const known of [this.#present, this.#absent, this.#answeredMs, this.#owed, this.#outdated]) known.delete(peer)
    this.#cachedMembers = undefined
  }

  step(from: PeerId, message: MembershipMessage, nowMs: BootMs): void {
    if (from === this.#self) return
    const record = this.#table.get(from)
    const isTrusted = record !== undefined && !this.#hearsay.isGuest(from)
    for (const rumour of message.rumours) {
      if (isTrusted || rumour.peer === from) this.#hear(from, rumour, nowMs)
      else this.#hearGuest(from, rumour, nowMs)
    }
    if (this.#isGuest && record !== undefined && isBack(record, message)) this.#move(record, 'alive', record.incarnation, undefined, nowMs)
    if (record !== undefined && record.state !== 'alive') this.#owed.add(from)
    switch (message.kind) {
      case 'ping':
        this.#sendBare(from, { kind: 'ack', sequence: message.sequence })
        break
      case 'ack':
        this.#prober.acked(from, message.sequence, nowMs)
        break
      case 'pingReq':
        if (message.target === this.#self) this.#sendBare(from, { kind: 'ack', sequence: message.sequence })
        else if (this.#table.get(message.target) !== undefined) this.#prober.help(from, message.sequence, message.target, nowMs, isTrusted ? maxRelays : maxGuestRelays)
        break
      case 'nack': {
        const failed = this.#prober.nacked(from, message.sequence)
        if (failed !== undefined) this.#suspect(failed, nowMs)
        break
      }
      case 'news':
        // It may be dead to us and not know it; nothing else would tell it before our next ping.
        if (this.#owed.has(from) || this.#outdated.has(from)) this.#sendNews(from, [])
        break
    }
  }

  tick(nowMs: BootMs, restedMs = 0, watched = nobody): void {
    this.#watched = watched
    const gapMs = nowMs - (this.#lastTickMs ?? nowMs) - restedMs
    assert(gapMs >= 0, 'the boot-time clock never goes back')
    this.#lastTickMs = nowMs
    if (gapMs > lateTickMs) this.#health.late(gapMs, nowMs)
    if (gapMs > lateTickMs) this.#roundTrips.stoodStill()
    if (gapMs >= stallMs) this.#stalled(gapMs)
    this.#newcomers.tick(nowMs)
    if (this.#probesInTurn) this.#probeNext(nowMs)
    const heardMs = gapMs > lateTickMs ? nowMs - gapMs : nowMs
    for (const target of this.#prober.tick(heardMs)) this.#suspect(target, nowMs)
    for (const record of this.#table.suspects()) this.#judge(record, heardMs)
    this.#tellNews()
    this.#table.invariants()
  }

  get #probesInTurn(): boolean {
    return this.#own.state !== 'left' && this.#arrival !== 'connecting'
  }

  answered(peer: PeerId, nowMs: BootMs): void {
    this.#newcomers.forget(peer)
    if (this.#table.get(peer)?.state !== 'alive') return
    this.#answeredMs.set(peer, nowMs)
    // It is spared the probes by which others are measured.
    if (this.#roundTrips.isUnknown(peer)) this.#prober.nudge(peer, nowMs)
  }

  roundTripMs(peer: PeerId): number {
    return this.#roundTrips.of(peer)
  }

  connectionLost(peer: PeerId, loss: ConnectionLoss, nowMs: BootMs): void {
    if (!this.#present.has(peer) || this.#newcomers.has(peer) || this.#own.state === 'left') return
    const suspicion = this.#table.get(peer)?.suspicion
    // A suspect of ours is asked again at its own pace: a probe for every refusal would be refused, and so on without end.
    if (suspicion?.by.has(this.#self) !== true) this.#prober.probe(peer, true, nowMs)
    this.#prober.lost(peer, loss, nowMs)
    if (loss === 'refused' && suspicion !== undefined && nowMs - suspicion.startedMs >= crashProofMs) suspicion.crashed = true
  }

  announce(addresses: readonly string[]): void {
    this.#arrival &&= 'announced'
    this.#renew(this.#own.incarnation + 1, this.#own.addressSequence + 1, addresses.slice(0, maxAddresses))
  }

  leave(nowMs: BootMs): void {
    this.#own = { ...this.#own, state: 'left', incarnation: this.#own.incarnation + 1, sinceMs: nowMs }
    this.#ownChanged = true
    this.#cachedMembers = undefined
    this.#queue.put(ownClaim(this.#own))
    // There may be no later chance: tell everybody who listens now.
    for (const peer of this.#present) this.#sendNews(peer, [ownClaim(this.#own)])
  }

  members(): readonly Member[] {
    if (this.#cachedMembers === undefined) {
      this.#cachedMembers = [view(this.#own), ...[...this.#table.records()].map((record) => view(record))]
    }
    return this.#cachedMembers
  }

  take(): MembershipOutput {
    if (!this.#ownChanged && this.#send.length === 0 && !this.#table.hasChanged) return nothing
    const changed = this.#ownChanged ? [view(this.#own), ...this.#table.takeChanged()] : this.#table.takeChanged()
    const output = { send: this.#send, changed }
    this.#ownChanged = false
    if (changed.length > 0) this.#cachedMembers = undefined
    this.#send = []
    return output
  }

  #hear(from: PeerId, rumour: Rumour, nowMs: BootMs): void {
    if (rumour.peer === this.#self) return this.#hearOfSelf(from, rumour)
    const record = this.#table.get(rumour.peer)
    // Only the log admits: rumours of strangers are not kept.
    if (record === undefined) return
    const fresherHint = this.#table.hint(record, rumour.addresses, rumour.addressSequence)
    if (rumour.state === 'dead' && present(record) && supersedes(rumour, record)) return this.#condemn(record, rumour, nowMs)
    if (supersedes(rumour, record)) return this.#believe(record, this.#newsOf(from, rumour), nowMs)
    if (fresherHint) this.#cachedMembers = undefined
    if (rumour.state === 'suspect' && record.state === 'suspect' && rumour.incarnation === record.incarnation) this.#confirm(record, this.#newsOf(from, rumour))
    // A peer in a new life counts from the start again until it is told where its last life ended.
    const behind = rumour.incarnation < record.incarnation || (rumour.state === 'alive' && rumour.addressSequence < record.addressSequence)
    if (from === rumour.peer && behind) this.#owed.add(from)
  }

  /** What a guest says of others is a reason to look, and none to believe it. */
  #hearGuest(from: PeerId, rumour: Rumour, nowMs: BootMs): void {
    const record = this.#table.get(rumour.peer)
    if (rumour.peer === this.#self) {
      if (rumour.state !== 'alive' && this.#own.state !== 'left' && this.#table.get(from) !== undefined) this.#outdated.add(from)
    } else if (record?.state === 'alive' && rumour.state !== 'alive') this.#hearsay.misses(rumour.peer)
    else if (record?.suspicion !== undefined && rumour.state === 'alive') this.#askSuspect(record, record.suspicion, nowMs)
  }

  /** Refutes what is false, and outbids what an earlier life of this peer said. */
  #hearOfSelf(from: PeerId, rumour: Rumour): void {
    if (this.#own.state === 'left') return
    const older = rumour.incarnation < this.#own.incarnation
    const fine = rumour.state === 'alive' && rumour.incarnation === this.#own.incarnation
    const sequence = Math.max(this.#own.addressSequence, rumour.addressSequence)
    // Only who calls us alive says which addresses it knows. An earlier life may have given others the same number.
    const hintIsOurs = rumour.addressSequence < this.#own.addressSequence || sameHint(rumour, this.#own)
    if (older) this.#outdated.add(from)
    if ((older || fine) && hintIsOurs) return
    if (rumour.state === 'suspect' && !older) this.#health.note(1)
    this.#renew(Math.max(rumour.incarnation, this.#own.incarnation) + 1, hintIsOurs ? sequence : sequence + 1, this.#own.addresses)
    if (rumour.state !== 'alive' && this.#table.get(rumour.by) !== undefined) this.#sendNews(rumour.by, [ownClaim(this.#own)])
  }

  #renew(incarnation: number, addressSequence: number, addresses: readonly string[]): void {
    assert(incarnation > this.#own.incarnation, 'a claim about ourselves is always a newer one')
    this.#own = { ...this.#own, incarnation, addressSequence, addresses }
    this.#ownChanged = true
    this.#cachedMembers = undefined
    this.#spread(this.#newsOf(this.#self, ownClaim(this.#own)))
  }

  /** Any state -> the claimed one. */
  #believe(record: MemberRecord, news: Fresh, nowMs: BootMs): void {
    const { rumour } = news
    const suspicion = rumour.state === 'suspect' ? newSuspicion(rumour.by, this.#roundTrips.of(record.peer), nowMs) : undefined
    // One of the dead lives: it may have been we who were cut off from all of them, so the next one need not wait its turn.
    if (record.state === 'dead' && rumour.state === 'alive') this.#nextDeadMs = nowMs
    this.#move(record, rumour.state, rumour.incarnation, suspicion, nowMs)
    this.#spread(news)
  }

  /**
   * Another's word that a member is dead: alive or suspect -> suspect, with the least wait. SWIM's confirm (section 4.2) kills
   * by hearsay, and a peer that was cut off comes back with such words about everybody; here nobody dies who was not given
   * the time to refute it to us.
   */
  #condemn(record: MemberRecord, rumour: Rumour, nowMs: BootMs): void {
    if (record.suspicion === undefined || rumour.incarnation > record.incarnation) {
      this.#believe(record, { rumour: { ...rumour, state: 'suspect' }, isToldAll: false }, nowMs)
      this.#owed.add(record.peer)
      this.#prober.nudge(record.peer, nowMs)
    }
    if (record.suspicion !== undefined) record.suspicion.condemned = true
  }

  #move(record: MemberRecord, state: Rumour['state'], incarnation: number, suspicion: MemberRecord['suspicion'], nowMs: BootMs): void {
    this.#newcomers.forget(record.peer)
    // A daemon that crashed was not late.
    if (state === 'alive' && record.suspicion?.crashed === false) this.#latecomers.refuted(record.peer, nowMs - record.sinceMs, nowMs)
    this.#table.move(record, state, incarnation, suspicion, nowMs)
    this.#cachedMembers = undefined
    const isPresent = present(record)
    this.#presentChanged()
    this.#present[isPresent ? 'add' : 'delete'](record.peer)
    this.#absent[isPresent ? 'delete' : 'add'](record.peer)
    if (!isPresent) this.#prober.forget(record.peer)
    if (state === 'alive') this.#owed.delete(record.peer)
    else this.#answeredMs.delete(record.peer)
  }

  /** Counts one more accuser, and passes it on while it still shortens the wait (Lifeguard, section IV-C). */
  #confirm(record: MemberRecord, news: Fresh): void {
    const { rumour } = news
    const suspicion = record.suspicion
    if (suspicion === undefined || suspicion.by.has(rumour.by)) return
    if (suspicion.by.size > neededConfirmations(this.#othersBeside())) return
    suspicion.by.add(rumour.by)
    this.#spread(news)
  }

  /** A probe of ours failed: alive -> suspect, or one more accuser. */
  #suspect(target: PeerId, nowMs: BootMs): void {
    const record = this.#table.get(target)
    if (record === undefined || !this.#present.has(target)) return
    const news = this.#newsOf(this.#self, claim(record, 'suspect', this.#self))
    if (record.state === 'alive') this.#believe(record, news, nowMs)
    else this.#confirm(record, news)
  }

  /** Suspect -> dead when the wait is over; until then its accusers keep asking it. */
  #judge(record: MemberRecord, nowMs: BootMs): void {
    const suspicion = record.suspicion
    assert(suspicion !== undefined, 'a suspect has a suspicion')
    if (suspicionIsOver(suspicion, this.#othersBeside(), nowMs, this.#health.patience(nowMs))) {
      this.#believe(record, this.#newsOf(this.#self, claim(record, 'dead', this.#self)), nowMs)
    } else if (suspicion.by.has(this.#self)) this.#askSuspect(record, suspicion, nowMs)
  }

  /** Tells it what is said of it, at the pace of one who suspects. */
  #askSuspect(record: MemberRecord, suspicion: Suspicion, nowMs: BootMs): void {
    if (nowMs < suspicion.nextAskMs) return
    suspicion.nextAskMs = nowMs + suspectPeriodMs
    this.#owed.add(record.peer)
    this.#prober.nudge(record.peer, nowMs)
  }

  dueMs(): BootMs {
    if (!this.#news.isEmpty) return 0
    let dueMs = Math.min(this.#prober.dueMs(), this.#probesInTurn ? this.#turnDueMs() : Number.POSITIVE_INFINITY)
    for (const { suspicion } of this.#table.suspects()) {
      if (suspicion === undefined) continue
      dueMs = Math.min(dueMs, suspicionEndsMs(suspicion, this.#othersBeside(), this.#health.patience(this.#lastTickMs ?? 0)))
      if (suspicion.by.has(this.#self)) dueMs = Math.min(dueMs, suspicion.nextAskMs)
    }
    return dueMs
  }

  /** When `#probeNext` has something to do that cannot wait. */
  #turnDueMs(): BootMs {
    let dueMs = this.#hearsay.dueMs()
    // A suspect is probed in turn, also by those that probed nobody before.
    if (this.#isProbing || this.#table.suspects().length > 0) dueMs = Math.min(dueMs, this.#nextProbeMs)
    if (this.#absent.size > 0) dueMs = Math.min(dueMs, this.#nextDeadMs)
    for (const atMs of this.#answeredMs.values()) dueMs = Math.min(dueMs, atMs + answerHoldsMs)
    return dueMs
  }

  /** Whether a live peer needs no probe of ours in its turn: it answers us anyway, or somebody else watches it. A suspect is everybody's business. */
  #isSpared(peer: PeerId): boolean {
    return this.#answeredMs.has(peer) || this.#newcomers.has(peer) || (this.#watched.has(peer) && this.#table.get(peer)?.state === 'alive')
  }

  #probeNext(nowMs: BootMs): void {
    for (const [peer, atMs] of this.#answeredMs) {
      if (nowMs - atMs < answerHoldsMs) continue
      this.#answeredMs.delete(peer)
      // At once and not in its turn: it is silent already.
      this.#prober.probe(peer, false, nowMs, directTimeoutMs)
    }
    const missed = this.#hearsay.next(nowMs)
    if (missed !== undefined) this.#prober.probe(missed, false, nowMs)
    if (nowMs >= this.#nextProbeMs) {
      if (this.#answeredMs.size > 0) this.#health.note(-1)
      const missesSome = this.#table.suspects().some(({ suspicion }) => suspicion?.by.has(this.#self))
      const targets = new Set(this.#neighbours.of(this.#present, (peer) => this.#isSpared(peer), (peer) => this.#table.get(peer)?.state === 'suspect', missesSome))
      const target = this.#order.next(targets)
      if (target !== undefined) this.#prober.probe(target, false, nowMs)
      this.#isProbing = target !== undefined
      this.#nextProbeMs = nowMs + probePeriodMs(targets.size, missesSome ? targets.size : this.#present.size)
    }
    if (nowMs >= this.#nextRoundMs) {
      this.#nextRoundMs = nowMs + roundsMs
      const target = this.#rounds.next(this.#present)
      if (target !== undefined && !this.#newcomers.has(target)) {
        this.#outdated.add(target)
        // Others watch it, so there is time to learn how far it is before its silence counts.
        if (this.#roundTrips.isUnknown(target)) this.#prober.nudge(target, nowMs)
        else this.#prober.probe(target, false, nowMs)
      }
      for (const far of this.#roundTrips.oldest((peer) => this.#table.get(peer)?.state === 'alive')) this.#prober.nudge(far, nowMs)
    }
    if (nowMs < this.#nextDeadMs) return
    this.#nextDeadMs = nowMs + deadPeriodMs
    const [absent] = this.#absent
    if (absent === undefined) return
    this.#absent.delete(absent)
    this.#absent.add(absent)
    this.#owed.add(absent)
    this.#prober.nudge(absent, nowMs)
  }

  /** We did not run for a while: answers may lie unread, so nobody is judged by that time. */
  #stalled(gapMs: number): void {
    this.#health.note(1)
    this.#prober.postpone(gapMs)
    for (const record of this.#table.suspects()) {
      const suspicion = record.suspicion
      if (suspicion !== undefined) record.suspicion = { ...suspicion, startedMs: suspicion.startedMs + gapMs }
    }
  }

  #sendBare(to: PeerId, message: BareMessage): void {
    this.#send.push({ to, message: withRumours(message, this.#rumoursFor(to, [])) })
  }

  #sendNews(to: PeerId, first: readonly Rumour[]): void {
    const rumours = this.#rumoursFor(to, first)
    // Two who have nothing new to say to each other would answer without end.
    if (rumours.length > 0) this.#send.push({ to, message: { kind: 'news', sequence: 0, rumours } })
  }

  #rumoursFor(to: PeerId, first: readonly Rumour[]): readonly Rumour[] {
    // Rumours are for members: a peer that the log does not know here gets bare answers.
    const record = this.#table.get(to)
    if (record === undefined) return []
    const owed = [...first]
    if (this.#owed.delete(to)) owed.push(claim(record, record.state, this.#self))
    if (this.#outdated.delete(to) && first.length === 0) owed.push(ownClaim(this.#own))
    return this.#queue.take(to, this.#table.size + 1, owed)
  }

  #spread(news: Fresh): void {
    this.#queue.put(news.rumour)
    this.#news.add(news)
  }

  /** What `from` says. A full peer tells its own claims to everybody; not its verdicts of death, since all come to those at once. */
  #newsOf(from: PeerId, rumour: Rumour): Fresh {
    const isGuest = from === this.#self ? this.#isGuest : this.#hearsay.isGuest(from)
    return { rumour, isToldAll: rumour.by === from && rumour.state !== 'dead' && !isGuest && this.#table.size < tellAllMost }
  }

  #tellNews(): void {
    if (this.#news.isEmpty) return
    const { newest, own, isPassedOn } = this.#news.take()
    if (own.length > 0) {
      for (const peer of this.#present) if (this.#isListener(peer)) this.#sendNews(peer, own)
    } else if (isPassedOn) {
      // The queue gives the least told first, which is what is new.
      for (const peer of this.#someAlive(newsFanout, this.#self)) this.#sendNews(peer, [])
    }
    // A guest that hears it from another only looks for itself. So each is told by two who are believed, however many they are.
    for (const peer of this.#neighbours.guests(this.#present)) this.#sendNews(peer, newest)
  }

  /** Whether a member is told news and asked for help: a full peer that has arrived. */
  #isListener(peer: PeerId): boolean {
    return !this.#hearsay.isGuest(peer) && !this.#newcomers.has(peer)
  }

  /** Some whose word counts. */
  #someAlive(count: number, except: PeerId): readonly PeerId[] {
    const alive = [...this.#present].filter((peer) => peer !== except && this.#isListener(peer) && this.#table.get(peer)?.state === 'alive')
    return this.#random.shuffle(alive).slice(0, count)
  }

  /** How many could confirm a suspicion besides us. */
  #othersBeside(): number {
    this.#confirmers ??= [...this.#present].filter((peer) => !this.#hearsay.isGuest(peer) && this.#table.get(peer)?.state === 'alive').length
    return this.#confirmers
  }
}

const nothing: MembershipOutput = { send: [], changed: [] }
const nobody: ReadonlySet<PeerId> = new Set()
