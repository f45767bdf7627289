// What a holder makes of the lists: an attached machine lives while some holder hears it, is suspected as soon as none
// does, and is dead when that has lasted. Every holder comes to its own verdict, so nobody dies by hearsay, and there
// is nothing to refute.
import type { BootMs, PeerId } from '../../base/ids.ts'
import { Latecomers } from '../latecomers.ts'
import { arrivalMs } from '../limits.ts'
import type { Member, MemberState } from '../types.ts'
import { Deadlines } from './deadlines.ts'
import type { HeardLists } from './heard-lists.ts'
import { areMany, type Load } from './heartbeat-pace.ts'
import { paceLimits, unheardDeadMs } from './limits.ts'
import type { OwnTime } from './own-time.ts'

/** A member of which only the state is known here; its addresses are those of the agreed table. */
export const memberIn = (peer: PeerId, state: MemberState, sinceMs: BootMs): Member => ({
  peer,
  state,
  incarnation: 0,
  hint: noHint,
  sinceMs,
})

const noHint = { addresses: [], sequence: 0 } as const

export class Verdicts {
  readonly #lists: HeardLists
  readonly #time: OwnTime
  readonly #changed: (member: Member) => void
  readonly #members = new Map<PeerId, Member>()
  /** Those that have not been heard yet, and count as alive until then. */
  readonly #expected = new Deadlines()
  readonly #suspects = new Deadlines()
  readonly #latecomers = new Latecomers()
  #falseAlarms = 0
  #pace = 1
  /** Many were suspected together under overload, and the last of them are not back yet. */
  #isMassSuspicion = false

  constructor(lists: HeardLists, time: OwnTime, changed: (member: Member) => void) {
    this.#lists = lists
    this.#time = time
    this.#changed = changed
  }

  /** What the pace of heartbeats goes by. */
  get load(): Load {
    return {
      machines: this.#members.size,
      lateMs: this.#time.lateMs,
      falseAlarms: this.#falseAlarms,
      suspects: this.#suspects.size,
    }
  }

  has(peer: PeerId): boolean {
    return this.#members.has(peer)
  }

  missed(): Iterable<Member> {
    return this.#members.values().filter(({ state }) => state !== 'alive')
  }

  /** `before`: as what it was seen until now, if it was a member of another kind. */
  admit(peer: PeerId, before: Member | undefined, nowMs: BootMs): void {
    const member = memberIn(peer, before?.state ?? 'alive', before?.sinceMs ?? nowMs)
    this.#members.set(peer, member)
    this.#changed(member)
    if (member.state === 'alive') this.#expected.set(peer, this.#time.runMs + arrivalMs)
    if (member.state === 'suspect') this.#suspects.set(peer, this.#time.runMs + unheardDeadMs)
    this.review(peer, nowMs)
  }

  remove(peer: PeerId): void {
    this.#members.delete(peer)
    this.#expected.delete(peer)
    this.#suspects.delete(peer)
    this.#latecomers.forget(peer)
    this.#lists.note(peer, 'unheard')
  }

  /** It is not waited for any longer. */
  expectNoMore(peer: PeerId, nowMs: BootMs): void {
    this.#expected.delete(peer)
    this.review(peer, nowMs)
  }

  /** How many times longer than usual its heartbeats may take. */
  patienceWith(peer: PeerId, nowMs: BootMs): number {
    return Math.max(this.#time.patience, this.#pace, this.#latecomers.times(peer, nowMs))
  }

  /** A list has it otherwise than before. */
  review(peer: PeerId, nowMs: BootMs): void {
    const member = this.#members.get(peer)
    if (member === undefined) return
    if (this.#lists.isHeard(peer)) {
      if (member.state === 'suspect') this.#latecomers.refuted(peer, nowMs - member.sinceMs, nowMs)
      const wasMissed = member.state === 'suspect' || member.state === 'dead'
      if (wasMissed && nowMs - member.sinceMs <= paceLimits.falseAlarmMostMs) this.#falseAlarms++
      this.#move(member, 'alive', nowMs)
    } else if (this.#lists.hasLeft(peer)) this.#move(member, 'left', nowMs)
    else if (member.state === 'alive' && this.#expected.of(peer) === undefined) this.#move(member, 'suspect', nowMs)
  }

  tick(nowMs: BootMs): void {
    this.#pace = this.#lists.slowestPace
    if (this.#pace === 1 || this.#suspects.size === 0) this.#isMassSuspicion = false
    else if (areMany(this.#suspects.size, this.#members.size)) this.#isMassSuspicion = true
    const time = this.#time
    for (const peer of this.#expected.take((atMs) => time.hasPassed(atMs))) this.review(peer, nowMs)
    const longerMs = this.#longerMs
    for (const peer of this.#suspects.take((atMs) => time.hasPassed(atMs + longerMs))) {
      const member = this.#members.get(peer)
      if (member !== undefined) this.#move(member, 'dead', nowMs)
    }
  }

  dueMs(): BootMs {
    return this.#time.toBootMs(Math.min(this.#expected.earliestMs, this.#suspects.earliestMs + this.#longerMs))
  }

  /** What suspects get on top while this holder is late itself, or any has slowed heartbeats down. */
  get #longerMs(): number {
    // A suspect costs nothing. A death costs a handshake, and writes that all machines must read, so it brings more.
    if (this.#isMassSuspicion) return paceLimits.massSuspicionMs * (this.#pace - 1)
    return unheardDeadMs * (Math.max(this.#time.patience, this.#pace) - 1)
  }

  #move({ peer, state: before }: Member, state: MemberState, nowMs: BootMs): void {
    this.#expected.delete(peer)
    if (state === before) return
    if (state === 'suspect') this.#suspects.set(peer, this.#time.runMs + unheardDeadMs)
    else this.#suspects.delete(peer)
    const member = memberIn(peer, state, nowMs)
    this.#members.set(peer, member)
    this.#changed(member)
  }
}
