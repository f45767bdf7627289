// A holder's part in the membership of a large cluster. It hears the heartbeats of the machines that come to it, tells
// the other holders whom it hears, and tells its machines who lives. Whether holders and witnesses live is found out by
// SWIM among them.
import type { BootMs, PeerId } from '../../base/ids.ts'
import type { AttachmentMessage, HeardList, Heartbeat } from '../../message/attachment.ts'
import { arrivalMs, farthestMs } from '../limits.ts'
import type { Member, MemberState } from '../types.ts'
import { Deadlines } from './deadlines.ts'
import { HeardLists } from './heard-lists.ts'
import { HeartbeatPace, paceField } from './heartbeat-pace.ts'
import {
  compareListsMs,
  heartbeatLateMs,
  heartbeatLateRoundTrips,
  heartbeatMs,
  holderSilentMs,
  holderSilentRoundTrips,
  listPauseMs,
  orphanedMs,
  pushEachMs,
  pushPauseMs,
  reconnectMs,
} from './limits.ts'
import type { OwnTime } from './own-time.ts'
import { StateFeed } from './state-feed.ts'
import { Verdicts } from './verdicts.ts'

/** What both sides of an attachment are given. */
export interface SideDeps {
  readonly self: PeerId
  readonly time: OwnTime
  readonly send: (to: PeerId, message: AttachmentMessage) => void
  readonly changed: (member: Member) => void
}

export class HolderSide {
  readonly #deps: SideDeps
  readonly #lists: HeardLists
  readonly #verdicts: Verdicts
  readonly #feed: StateFeed
  readonly #pace = new HeartbeatPace()
  /** The other holders and the witnesses. */
  readonly #holders = new Map<PeerId, MemberState>()
  /** When the lists of those that are gone count no more. */
  readonly #orphaned = new Deadlines()
  /** When each machine that is heard here is heard no more, and its round trip. */
  readonly #silent = new Deadlines()
  readonly #roundTripsMs = new Map<PeerId, number>()
  /** The machines that were members when this holder began, until it knows whom the others hear. */
  #inherited: readonly PeerId[] | undefined
  readonly #settledMs: BootMs
  /** How many more holders it reaches than it misses, itself included. */
  #surplus = 1
  #hasQuorum = false
  /**
   * Up to which change the machines were told once, and twice: of a thousand some miss a message, and would wait for
   * their next heartbeat.
   */
  #pushed: { readonly once: number; readonly twice: number }
  #turn = 0
  readonly #nextMs = { list: 0, compare: 0, push: 0 }

  constructor(deps: SideDeps, machines: readonly PeerId[], nowMs: BootMs) {
    // Higher than those of a daemon that ran here before, and unlike those from before a reboot.
    const firstVersion = Math.floor(nowMs * 1_000) + 1
    this.#deps = deps
    this.#lists = new HeardLists(deps.self, firstVersion)
    this.#feed = new StateFeed(firstVersion)
    this.#pushed = { once: firstVersion, twice: firstVersion }
    this.#inherited = machines
    this.#settledMs = nowMs + arrivalMs
    this.#verdicts = new Verdicts(this.#lists, deps.time, (member) => {
      // It may have left by way of this holder, and come back to another.
      if (member.state === 'alive' && !this.#lists.own.has(member.peer)) this.#lists.note(member.peer, 'unheard')
      this.#feed.note(member)
      deps.changed(member)
    })
  }

  /** The machines whose heartbeats come here. */
  get attached(): ReadonlySet<PeerId> {
    return this.#lists.own
  }

  /** The machines that are not alive. */
  missed(): Iterable<Member> {
    return this.#verdicts.missed()
  }

  has(machine: PeerId): boolean {
    return this.#verdicts.has(machine)
  }

  /** `before`: as what it was seen until now. */
  admit(machine: PeerId, before: Member | undefined, nowMs: BootMs): void {
    this.#forgetHolder(machine)
    this.#verdicts.admit(machine, before, nowMs)
  }

  /** It is no member any more, or one that holds the state. */
  remove(peer: PeerId): void {
    this.#forgetHolder(peer)
    this.#verdicts.remove(peer)
    this.#silent.delete(peer)
    this.#roundTripsMs.delete(peer)
  }

  /** Of one that is no member any more nothing is told. */
  forget(peer: PeerId): void {
    this.remove(peer)
    this.#feed.forget(peer)
  }

  /** How SWIM sees another holder, or a witness. */
  sees({ peer, state }: Member): void {
    const wasGone = isGone(this.#holders.get(peer))
    this.#holders.set(peer, state)
    this.#feed.note({ peer, state })
    this.#count()
    if (!isGone(state)) this.#orphaned.delete(peer)
    else if (!wasGone) this.#orphan(peer)
    if (wasGone && !isGone(state)) this.#compareWith(peer)
  }

  #forgetHolder(peer: PeerId): void {
    if (!this.#holders.delete(peer)) return
    this.#orphan(peer)
    this.#count()
  }

  #orphan(holder: PeerId): void {
    const { runMs, patience } = this.#deps.time
    const noticedLaterMs = (this.#lists.paceOf(holder) - 1) * (heartbeatMs + holderSilentMs)
    this.#orphaned.set(holder, runMs + orphanedMs * patience + noticedLaterMs)
  }

  #count(): void {
    const alive = this.#alive().length
    this.#surplus = alive + 1 - (this.#holders.size - alive)
  }

  /**
   * Of two equal halves the one with the leader goes on: that is where leases come from, and whose verdicts replace
   * Pods.
   */
  get #isCutOff(): boolean {
    return this.#surplus < 0 || (this.#surplus === 0 && !this.#hasQuorum)
  }

  #alive(): readonly PeerId[] {
    return this.#holders
      .keys()
      .filter((peer) => this.#holders.get(peer) === 'alive')
      .toArray()
  }

  step(from: PeerId, message: AttachmentMessage, nowMs: BootMs): void {
    if (message.kind === 'heartbeat' && this.has(from)) this.#hear(from, message, nowMs)
    // Of others only holders and witnesses may speak.
    if (!this.#holders.has(from)) return
    if (message.kind === 'heardLists') this.#take(message.lists, message.isComplete, nowMs)
    if (message.kind !== 'listVersions') return
    const lists = this.#lists.newerThan(message.versions)
    const isComplete = message.isStarting && this.#inherited === undefined && !this.#isCutOff
    if (lists.length > 0 || isComplete) this.#deps.send(from, { kind: 'heardLists', lists, isComplete })
  }

  #hear(machine: PeerId, { sequence, seen, roundTripMs, leaves }: Heartbeat, nowMs: BootMs): void {
    const isNews = leaves || !this.#lists.own.has(machine)
    this.#lists.note(machine, leaves ? 'left' : 'heard')
    if (isNews) this.#verdicts.review(machine, nowMs)
    if (leaves) return this.#silent.delete(machine)
    const farMs = Math.min(farthestMs, roundTripMs)
    const lateMs = heartbeatLateMs * this.#verdicts.patienceWith(machine, nowMs) + heartbeatLateRoundTrips * farMs
    this.#roundTripsMs.set(machine, farMs)
    this.#silent.set(machine, this.#deps.time.runMs + heartbeatMs * this.#pace.tolerated + lateMs)
    const told = { ...this.#feed.since(seen), ...paceField(this.#pace.asked) }
    this.#deps.send(machine, { kind: 'memberStates', sequence, isCutOff: this.#isCutOff, ...told })
  }

  #take(lists: readonly HeardList[], isComplete: boolean, nowMs: BootMs): void {
    for (const list of lists) {
      const counts =
        list.holder === this.#deps.self || (this.#holders.has(list.holder) && !isGone(this.#holders.get(list.holder)))
      if (counts) for (const peer of this.#lists.take(list)) this.#verdicts.review(peer, nowMs)
    }
    if (!isComplete) return
    // The cluster has not just begun, as this holder has: whom nobody hears is not on its way.
    for (const peer of this.#inherited ?? []) this.#verdicts.expectNoMore(peer, nowMs)
    this.#inherited = undefined
  }

  connectionLost(machine: PeerId): void {
    const silentMs = this.#silent.of(machine)
    if (silentMs === undefined) return
    const { time } = this.#deps
    const patience = Math.max(time.patience, this.#pace.tolerated)
    const waitMs = reconnectMs * patience + holderSilentRoundTrips * this.roundTripMs(machine)
    this.#silent.set(machine, Math.min(silentMs, time.runMs + waitMs))
  }

  /** As the machine measured it. */
  roundTripMs(machine: PeerId): number {
    return this.#roundTripsMs.get(machine) ?? 0
  }

  /** `mayPace`: all holders know paces. One that did not would give the machines of a dead holder too little time. */
  tick(nowMs: BootMs, hasQuorum: boolean, mayPace = false): void {
    if (mayPace) this.#pace.review(this.#verdicts.load, nowMs)
    this.#lists.notePace(this.#pace.tolerated)
    this.#hasQuorum = hasQuorum
    const hasPassed = (atMs: number): boolean => this.#deps.time.hasPassed(atMs)
    if (nowMs >= this.#settledMs) this.#inherited = undefined
    for (const machine of this.#silent.take(hasPassed)) {
      this.#lists.note(machine, 'unheard')
      this.#verdicts.review(machine, nowMs)
    }
    for (const holder of this.#orphaned.take(hasPassed))
      for (const machine of this.#lists.drop(holder)) this.#verdicts.review(machine, nowMs)
    this.#verdicts.tick(nowMs)
    if (nowMs >= this.#listDueMs) this.#publish(nowMs)
    if (nowMs >= this.#nextMs.compare) this.#compare(nowMs)
    if (nowMs >= this.#pushDueMs) this.#push(nowMs)
  }

  dueMs(): BootMs {
    const silentMs = this.#deps.time.toBootMs(Math.min(this.#silent.earliestMs, this.#orphaned.earliestMs))
    return Math.min(silentMs, this.#verdicts.dueMs(), this.#listDueMs, this.#nextMs.compare, this.#pushDueMs)
  }

  get #listDueMs(): BootMs {
    return this.#lists.isStale ? this.#nextMs.list : Number.POSITIVE_INFINITY
  }

  get #pushDueMs(): BootMs {
    return this.#feed.version === this.#pushed.twice ? Number.POSITIVE_INFINITY : this.#nextMs.push
  }

  #publish(nowMs: BootMs): void {
    this.#nextMs.list = nowMs + listPauseMs
    const message = { kind: 'heardLists', lists: [this.#lists.publish()], isComplete: false } as const
    for (const [holder, state] of this.#holders) if (!isGone(state)) this.#deps.send(holder, message)
  }

  #compare(nowMs: BootMs): void {
    this.#nextMs.compare = nowMs + compareListsMs
    const alive = this.#alive()
    const holder = alive[this.#turn++ % alive.length]
    if (holder !== undefined) this.#compareWith(holder)
  }

  #compareWith(holder: PeerId): void {
    this.#deps.send(holder, {
      kind: 'listVersions',
      versions: this.#lists.versions(),
      isStarting: this.#inherited !== undefined,
    })
  }

  #push(nowMs: BootMs): void {
    const { own } = this.#lists
    const message = {
      kind: 'memberStates',
      sequence: 0,
      isCutOff: this.#isCutOff,
      ...this.#feed.since(this.#pushed.twice),
    } as const
    this.#nextMs.push = nowMs + Math.max(pushPauseMs, own.size * pushEachMs) * this.#pace.asked
    this.#pushed = { once: message.to, twice: this.#pushed.once }
    for (const machine of own) this.#deps.send(machine, message)
  }
}

const isGone = (state: MemberState | undefined): boolean => state === 'dead' || state === 'left'
