// The part of a follower or a guest in the membership of a large cluster. It sends heartbeats to one holder, and
// believes that one about all others. If the holder falls silent it looks for another; if a better one is there, it
// asks that one beside, and moves when it answers. It probes nobody, and what it does in a second does not depend on
// the size of the cluster.
import type { BootMs, PeerId } from '../../base/ids.ts'
import type { AttachmentMessage, MemberStates } from '../../message/attachment.ts'
import { RoundTrips } from '../round-trips.ts'
import type { ConnectionLoss, Member } from '../types.ts'
import { type Placed, rankHolders } from './choice.ts'
import { paceIn } from './heartbeat-pace.ts'
import type { SideDeps } from './holder-side.ts'
import {
  attachedHolders,
  avoidedMs,
  cutOffMs,
  heartbeatAgainMs,
  heartbeatLateMs,
  heartbeatMs,
  holdersDeadMs,
  holderSilentMs,
  holderSilentRoundTrips,
  searchSlowMs,
  searchWidths,
} from './limits.ts'
import { ToldStates } from './told-states.ts'

export interface AttachedSideDeps extends SideDeps {
  /** No holder heard this machine for so long that others may have taken it for gone. */
  readonly wasMissed: () => void
}

/** Heartbeats that have no answer yet. Times are those of `OwnTime`. */
interface Wait {
  readonly sinceMs: number
  /** Answers to heartbeats before this one do not end it. */
  readonly firstSequence: number
  /** Who is asked now, until when, and how often others were asked before. */
  asked: readonly PeerId[]
  untilMs: number
  round: number
  isCutOff: boolean
}

export class AttachedSide {
  readonly #deps: AttachedSideDeps
  readonly #told: ToldStates
  readonly #roundTrips = new RoundTrips()
  #members: readonly Placed[] = []
  #ranked: readonly PeerId[] = []
  /** Holders that were given up, and until when. */
  readonly #avoided = new Map<PeerId, BootMs>()
  /** The holder that answered last; undefined while another one is looked for. */
  #holder: PeerId | undefined
  #isHolderCutOff = false
  /** A better one that was asked beside it. */
  #rival: PeerId | undefined
  #wait: Wait | undefined
  #holders: readonly PeerId[] = []
  #sequence = 0
  #sentMs: BootMs = Number.NEGATIVE_INFINITY
  #nextMs: BootMs = 0
  #answeredMs: BootMs | undefined
  #hasLeft = false
  /** As the last answer of its holder asked. It holds while another is looked for, as that may be overloaded too. */
  #pace = 1

  constructor(deps: AttachedSideDeps) {
    this.#deps = deps
    this.#told = new ToldStates(deps.self, deps.changed)
  }

  /** The holders to stay connected with and to ask first. The same list as long as nothing changes. */
  get holders(): readonly PeerId[] {
    return this.#holders
  }

  /** Those that are not alive. */
  missed(): Iterable<Member> {
    return this.#told.missed()
  }

  /** As what a member was seen until now. */
  inherit({ peer, state, sinceMs }: Member): void {
    this.#told.set(peer, state, sinceMs)
  }

  forget(peer: PeerId): void {
    this.#told.forget(peer)
    this.#roundTrips.forget(peer)
    this.#avoided.delete(peer)
  }

  agreed(members: readonly Placed[]): void {
    this.#members = members
    this.#ranked = rankHolders(this.#deps.self, members)
    if (this.#holder !== undefined && !this.#ranked.includes(this.#holder)) {
      this.#holder = undefined
      this.#wait = undefined
      this.#nextMs = 0
    }
    this.#choose()
  }

  roundTripMs(holder: PeerId): number {
    return this.#roundTrips.presumed(holder)
  }

  tick(nowMs: BootMs, isLate: boolean): void {
    if (isLate) this.#roundTrips.stoodStill()
    if (this.#hasLeft) return
    const wait = this.#wait
    if (wait !== undefined && this.#deps.time.hasPassed(wait.untilMs)) this.#search(wait, nowMs)
    if (nowMs < this.#nextMs) return
    const { asked } = this.#wait ?? this.#begin(nowMs)
    for (const holder of asked) this.#beat(holder, nowMs)
    this.#nextMs = nowMs + heartbeatAgainMs * this.#pace + this.#farthestMs(asked)
  }

  dueMs(): BootMs {
    if (this.#hasLeft) return Number.POSITIVE_INFINITY
    return Math.min(this.#nextMs, this.#deps.time.toBootMs(this.#wait?.untilMs ?? Number.POSITIVE_INFINITY))
  }

  /** A heartbeat is due. */
  #begin(nowMs: BootMs): Wait {
    const avoided = this.#avoided.size
    for (const [holder, untilMs] of this.#avoided) if (nowMs >= untilMs) this.#avoided.delete(holder)
    const sinceMs = this.#deps.time.runMs
    const asked = this.#holder === undefined ? this.#order().slice(0, 1) : [this.#holder]
    const untilMs = sinceMs + this.#patienceMs(asked, 0)
    const wait = (this.#wait = {
      sinceMs,
      firstSequence: this.#sequence + 1,
      asked,
      untilMs,
      round: 0,
      isCutOff: false,
    })
    if (this.#holder !== undefined) this.#askRival(this.#holder, nowMs)
    if (avoided > 0 || this.#holder === undefined) this.#choose()
    return wait
  }

  #askRival(holder: PeerId, nowMs: BootMs): void {
    if (this.#rival !== undefined) this.#avoid(this.#rival, nowMs)
    // One that is cut off takes all others for dead.
    const mayBe = (peer: PeerId): boolean =>
      this.#isHolderCutOff ? peer !== holder : this.#told.absent(peer) === undefined
    const best = this.#ranked.find((peer) => mayBe(peer) && !this.#avoided.has(peer))
    this.#rival = best === holder ? undefined : best
    if (this.#rival !== undefined) this.#beat(this.#rival, nowMs)
  }

  /** Those that were asked do not answer. */
  #search(wait: Wait, nowMs: BootMs): void {
    for (const holder of wait.asked) {
      this.#avoid(holder, nowMs)
      this.#told.misses(holder, nowMs)
    }
    this.#holder = undefined
    this.#rival = undefined
    this.#told.startOver()
    const { runMs } = this.#deps.time
    if (!wait.isCutOff && runMs - wait.sinceMs >= cutOffMs * this.#pace) this.#cutOff(wait, nowMs)
    if (runMs - wait.sinceMs >= holdersDeadMs * this.#pace) this.#giveHoldersUp(nowMs)
    const width = this.#answeredMs === undefined ? undefined : searchWidths[wait.round]
    wait.round++
    wait.asked = this.#order().slice(0, width ?? 1)
    wait.untilMs = runMs + this.#patienceMs(wait.asked, wait.round)
    this.#nextMs = nowMs
    this.#choose()
  }

  /**
   * Whom it cannot reach either, as far as it can tell: all, or all beyond its own zone if the holders are there too.
   */
  #cutOff(wait: Wait, nowMs: BootMs): void {
    wait.isCutOff = true
    const zone = this.#members.find(({ peer }) => peer === this.#deps.self)?.zone
    const hasHolder = this.#members.some((member) => member.role === 'peer' && member.zone === zone)
    for (const member of this.#members) if (hasHolder || member.zone !== zone) this.#told.misses(member.peer, nowMs)
  }

  #giveHoldersUp(nowMs: BootMs): void {
    for (const holder of this.#ranked)
      if (this.#told.absent(holder)?.state !== 'left') this.#told.set(holder, 'dead', nowMs)
  }

  #patienceMs(asked: readonly PeerId[], round: number): number {
    const isSlow = this.#answeredMs === undefined || round > searchWidths.length
    const patience = Math.max(this.#deps.time.patience, this.#pace)
    return (isSlow ? searchSlowMs : holderSilentMs) * patience + holderSilentRoundTrips * this.#farthestMs(asked)
  }

  #farthestMs(holders: readonly PeerId[]): number {
    return Math.max(0, ...holders.map((holder) => this.roundTripMs(holder)))
  }

  #avoid(holder: PeerId, nowMs: BootMs): void {
    // The one that was given up last comes last.
    this.#avoided.delete(holder)
    this.#avoided.set(holder, nowMs + avoidedMs)
  }

  /** All holders, the most promising first. */
  #order(): readonly PeerId[] {
    const fresh = this.#ranked.filter((peer) => !this.#avoided.has(peer))
    const isAlive = (peer: PeerId): boolean => this.#told.absent(peer) === undefined
    const avoided = this.#avoided.keys().filter((peer) => this.#ranked.includes(peer))
    return [...fresh.filter(isAlive), ...fresh.filter((peer) => !isAlive(peer)), ...avoided]
  }

  #choose(): void {
    const first = this.#holder === undefined ? (this.#wait?.asked ?? []) : [this.#holder]
    const holders = [...new Set([...first, ...this.#order()])].slice(0, attachedHolders)
    if (holders.join() !== this.#holders.join()) this.#holders = holders
  }

  #beat(to: PeerId, nowMs: BootMs): void {
    const sequence = ++this.#sequence
    const seen = to === this.#holder ? this.#told.seen : 0
    this.#sentMs = nowMs
    this.#roundTrips.pinged(to, sequence, nowMs)
    this.#deps.send(to, {
      kind: 'heartbeat',
      sequence,
      seen,
      roundTripMs: Math.round(this.roundTripMs(to)),
      leaves: this.#hasLeft,
    })
  }

  step(from: PeerId, message: AttachmentMessage, nowMs: BootMs): void {
    if (message.kind !== 'memberStates' || this.#hasLeft || !this.#ranked.includes(from)) return
    const isAnswer = message.sequence > 0
    if (isAnswer) this.#roundTrips.acked(from, message.sequence, nowMs)
    const endsWait = message.sequence >= (this.#wait?.firstSequence ?? Number.POSITIVE_INFINITY)
    const isBetter = isAnswer && from === this.#rival && !message.isCutOff
    if (isBetter || (endsWait && this.#holder === undefined)) this.#attach(from)
    if (from !== this.#holder) return
    if (endsWait) this.#answered(paceIn(message), nowMs)
    else if (isBetter) this.#speedUpTo(paceIn(message))
    this.#believe(message, nowMs)
  }

  #attach(holder: PeerId): void {
    this.#holder = holder
    this.#rival = undefined
    this.#avoided.delete(holder)
    this.#told.startOver()
    this.#choose()
  }

  #answered(pace: number, nowMs: BootMs): void {
    if (nowMs - (this.#answeredMs ?? nowMs) > (heartbeatMs + heartbeatLateMs) * this.#pace) this.#deps.wasMissed()
    this.#answeredMs = nowMs
    this.#wait = undefined
    this.#pace = pace
    this.#nextMs = this.#sentMs + heartbeatMs * pace
  }

  /** The next heartbeat was planned for the former holder, and the new one may expect it sooner. */
  #speedUpTo(pace: number): void {
    this.#pace = Math.min(this.#pace, pace)
    this.#nextMs = Math.min(this.#nextMs, this.#sentMs + heartbeatMs * pace)
  }

  #believe(message: MemberStates, nowMs: BootMs): void {
    // The others will soon take all whom it hears for gone.
    if (message.isCutOff && !this.#isHolderCutOff) this.#nextMs = nowMs
    this.#isHolderCutOff = message.isCutOff
    if (this.#told.take(message, nowMs)) this.#choose()
  }

  connectionLost(peer: PeerId, loss: ConnectionLoss, nowMs: BootMs): void {
    const wait = this.#wait
    if (wait === undefined) {
      if (peer === this.#holder) this.#nextMs = nowMs
      return
    }
    // Nobody listens there. After a whole turn that is true of all, and haste would only dial in a circle.
    const isHopeless =
      loss === 'refused' && wait.asked.length === 1 && wait.asked[0] === peer && wait.round < this.#ranked.length
    if (isHopeless) wait.untilMs = this.#deps.time.runMs
  }

  leave(nowMs: BootMs): void {
    this.#hasLeft = true
    for (const holder of this.#holders) this.#beat(holder, nowMs)
  }
}
