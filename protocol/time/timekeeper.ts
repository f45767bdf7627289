// One machine's part in keeping the cluster's time. Each tells the leader what its clock shows and is told the time;
// the leader decides it (`verdict.ts`). In between the time runs on by the boot-time clock, so it is kept as an offset
// to that. No clock is ever set.
import type { BootMs, PeerId, WallMs } from '../base/ids.ts'
import { timeLevel } from '../base/levels.ts'
import type { Transaction } from '../message/transaction.ts'
import { timeKey } from '../state/rows.ts'
import {
  askMs,
  askUnknownMs,
  askWrongMs,
  jumpMs,
  patienceMs,
  readingLifeMs,
  setBackAgainMs,
  slowAnswerMs,
  togetherMs,
  wrongClocksMost,
} from './limits.ts'
import { areTogether, isSet, judgeClocks } from './verdict.ts'

/** How things stand at a call. */
export interface TimeView {
  readonly bootMs: BootMs
  /** This machine's own wall clock. */
  readonly machineMs: WallMs
  /** The agreed time in this machine's state. */
  readonly agreedMs: WallMs
  readonly leader: PeerId | undefined
  /**
   * `leader` is a holder of a large cluster that only passes the time on, so it need not hear of this machine's clock.
   */
  readonly isRelayed?: boolean
  /** Whose clocks count: all members but guests. */
  readonly counted: readonly PeerId[]
}

/** What a machine tells the leader. */
export interface TimeReport {
  readonly machineMs: WallMs
  /** The cluster's time, if it is sure of it: a leader that has just started is not. */
  readonly sureMs: WallMs | undefined
}

/** A machine whose clock does not show the cluster's time. */
export interface WrongClock {
  readonly peer: PeerId
  /** Negative if it is behind. */
  readonly aheadMs: number
}

/** What the leader answers. */
export interface TimeAnswer {
  readonly timeMs: WallMs
  readonly isSure: boolean
  readonly wrong: readonly WrongClock[]
}

/** What the driver is to do after a tick. */
export type TimeStep =
  | { readonly kind: 'ask'; readonly to: PeerId; readonly report: TimeReport }
  /** The agreed time lies in the future: propose this. */
  | { readonly kind: 'setBack'; readonly transaction: Transaction }

/** The one transaction by which the agreed time goes back: to the time of its entry. The value is for people. */
function setBack(fromMs: WallMs, toMs: WallMs): Transaction {
  const value = new TextEncoder().encode(JSON.stringify({ version: 1, fromMs, toMs: Math.round(toMs) }))
  return {
    conditions: [{ kind: 'featureLevel', atLeast: timeLevel }],
    writes: [{ kind: 'put', key: timeKey, value, terminating: false }],
  }
}

/**
 * A daemon that was away for a moment writes at once, and its entries must not seem older than a recovery that happened
 * meanwhile.
 */
const earliestNowMs = ({ machineMs, agreedMs }: TimeView): WallMs =>
  areTogether(machineMs, agreedMs) ? Math.max(machineMs, agreedMs) : agreedMs

/** Offsets are to this machine's boot-time clock. */
export class Timekeeper {
  readonly #self: PeerId
  /** Of the time that is known (`Evidence.knownMs`). */
  #knownOffsetMs = 0
  #isSure = false
  /** Of the cluster's time; undefined until it was heard or decided. */
  #offsetMs: number | undefined
  #wrong: readonly WrongClock[] = []
  /** The agreed time at the last tick. */
  #agreedMs: WallMs | undefined
  #asked:
    | { readonly leader: PeerId; readonly atMs: BootMs; readonly machineOffsetMs: number; readonly isRelayed: boolean }
    | undefined
  /**
   * While this machine decides: the others' clocks, since when it has gathered them, and since when most of them have
   * shown another time.
   */
  readonly #readings = new Map<PeerId, { readonly offsetMs: number; readonly atMs: BootMs }>()
  #gathersSinceMs: BootMs | undefined
  #contender: { readonly offsetMs: number; readonly sinceMs: BootMs } | undefined
  #setBackMs: BootMs = -Infinity

  constructor(self: PeerId) {
    this.#self = self
  }

  /** Whether the time was heard or decided since the start. */
  get isKnown(): boolean {
    return this.#offsetMs !== undefined
  }

  /** Machines whose clocks are wrong, as the leader said last. */
  get wrong(): readonly WrongClock[] {
    return this.#wrong
  }

  /** The time by which things expire. Until it is known, the latest that it may be. */
  nowMs({ bootMs, machineMs }: Pick<TimeView, 'bootMs' | 'machineMs'>): WallMs {
    return this.#offsetMs === undefined ? Math.max(machineMs, bootMs + this.#knownOffsetMs) : bootMs + this.#offsetMs
  }

  /** Of the time that entries get. Until it is known, the earliest that it may be. */
  get entryOffsetMs(): number {
    return this.#offsetMs ?? this.#knownOffsetMs
  }

  /** In the place of a tick, while the cluster has peers that know nothing of this: the machine's clock is the time. */
  followMachine({ bootMs, machineMs }: TimeView): void {
    this.#take(machineMs - bootMs, true)
  }

  /** To be called first of all, about once a second, and when another peer leads. */
  tick(view: TimeView): TimeStep | undefined {
    const hasAgreedMore = view.agreedMs !== this.#agreedMs
    // The log is still being applied, and may also set the time back.
    const isAnother = this.#agreedMs === undefined || !areTogether(view.agreedMs, view.bootMs + this.#knownOffsetMs)
    const isOpen = !this.isKnown || !isSet(this.nowMs(view))
    if (hasAgreedMore && isAnother && isOpen) this.#knownOffsetMs = earliestNowMs(view) - view.bootMs
    this.#agreedMs = view.agreedMs
    if (!this.#decides(view)) {
      this.#stopDeciding()
      return this.#ask(view, hasAgreedMore)
    }
    this.#decide(view)
    const nowMs = this.nowMs(view)
    if (!this.isKnown || view.agreedMs <= nowMs + togetherMs || view.bootMs - this.#setBackMs < setBackAgainMs)
      return undefined
    this.#setBackMs = view.bootMs
    return { kind: 'setBack', transaction: setBack(view.agreedMs, nowMs) }
  }

  /** A member tells of its clock. No answer from a peer that does not lead, or still waits for other clocks. */
  asked(from: PeerId, { machineMs, sureMs }: TimeReport, view: TimeView): TimeAnswer | undefined {
    if (!this.#decides(view)) return undefined
    const { bootMs, counted } = view
    this.#readings.set(from, { offsetMs: machineMs - bootMs, atMs: bootMs })
    if (!this.#isSure && sureMs !== undefined && counted.includes(from)) this.#take(sureMs - bootMs, true)
    this.#decide(view)
    return this.told(view)
  }

  /**
   * The time as this machine has it, if it knows it. In a large cluster holders pass it on, so that not all ask the
   * leader.
   */
  told(view: TimeView): TimeAnswer | undefined {
    return this.isKnown ? { timeMs: this.nowMs(view), isSure: this.#isSure, wrong: this.#wrong } : undefined
  }

  /** The leader's answer to what was asked at `askedMs`. */
  answered({ timeMs, isSure, wrong }: TimeAnswer, askedMs: BootMs, bootMs: BootMs): void {
    // This machine was suspended or stopped meanwhile.
    if (bootMs - askedMs > togetherMs) return this.unanswered()
    this.#wrong = wrong
    const offsetMs = timeMs - (askedMs + bootMs) / 2
    const isVague =
      bootMs - askedMs > slowAnswerMs && this.#offsetMs !== undefined && areTogether(offsetMs, this.#offsetMs)
    if (!isVague) this.#take(offsetMs, isSure)
  }

  /**
   * The last question got no answer: the next tick asks again. A holder that passes the time on is busy, and is not
   * pressed for a known time.
   */
  unanswered(): void {
    if (this.isKnown && this.#asked?.isRelayed === true) return
    this.#asked = undefined
  }

  #take(offsetMs: number, isSure: boolean): void {
    this.#offsetMs = offsetMs
    this.#isSure = isSure
    if (isSure) this.#knownOffsetMs = offsetMs
  }

  /** A single machine need not wait for its election. */
  #decides({ leader, counted }: TimeView): boolean {
    return leader === this.#self || (counted.length === 1 && counted[0] === this.#self)
  }

  #stopDeciding(): void {
    this.#readings.clear()
    this.#gathersSinceMs = undefined
    this.#contender = undefined
  }

  #ask(view: TimeView, hasAgreedMore: boolean): TimeStep | undefined {
    const { bootMs, machineMs, agreedMs, leader, isRelayed = false } = view
    if (leader === undefined) {
      // The same peer may lead again, and has forgotten this clock then.
      this.#asked = undefined
      return undefined
    }
    const nowMs = this.nowMs(view)
    const machineOffsetMs = machineMs - bootMs
    const last = this.#asked
    const isTold = last?.leader === leader || (isRelayed && last?.isRelayed === true)
    const hasNews = last === undefined || !isTold || Math.abs(machineOffsetMs - last.machineOffsetMs) > jumpMs
    const isInDoubt = !this.isKnown || (hasAgreedMore && !areTogether(agreedMs, nowMs))
    const usualPauseMs = this.#isSure && areTogether(machineMs, nowMs) ? askMs : askWrongMs
    if (!hasNews && bootMs - last.atMs < (isInDoubt ? askUnknownMs : usualPauseMs)) return undefined
    this.#asked = { leader, atMs: bootMs, machineOffsetMs, isRelayed }
    return { kind: 'ask', to: leader, report: { machineMs, sureMs: this.#isSure ? nowMs : undefined } }
  }

  #decide(view: TimeView): void {
    const { bootMs, counted } = view
    this.#asked = undefined
    this.#gathersSinceMs ??= bootMs
    const shown = this.#shown(view)
    const clocks = counted.flatMap((peer) => shown.get(peer) ?? [])
    const { timeMs, isSure, contenderMs } = judgeClocks({
      knownMs: bootMs + this.#knownOffsetMs,
      isSure: this.#isSure,
      clocks,
      unheard: counted.length - clocks.length,
      gatheredMs: bootMs - this.#gathersSinceMs,
    })
    if (timeMs !== undefined) this.#take(timeMs - bootMs, isSure)
    this.#weigh(contenderMs, bootMs)
    if (!this.isKnown) return
    const nowMs = this.nowMs(view)
    const wrong = [...shown].filter(([, clockMs]) => !areTogether(clockMs, nowMs))
    this.#wrong = wrong
      .slice(0, wrongClocksMost)
      .map(([peer, clockMs]) => ({ peer, aheadMs: Math.round(clockMs - nowMs) }))
  }

  /** What all clocks show now that were heard lately, this machine's too. */
  #shown({ bootMs, machineMs }: TimeView): ReadonlyMap<PeerId, WallMs> {
    const shown = new Map([[this.#self, machineMs]])
    for (const [peer, { offsetMs, atMs }] of this.#readings) {
      if (bootMs - atMs > readingLifeMs) this.#readings.delete(peer)
      else shown.set(peer, bootMs + offsetMs)
    }
    return shown
  }

  #weigh(contenderMs: WallMs | undefined, bootMs: BootMs): void {
    const before = this.#contender
    this.#contender = undefined
    if (contenderMs === undefined) return
    const offsetMs = contenderMs - bootMs
    const sinceMs = before !== undefined && areTogether(before.offsetMs, offsetMs) ? before.sinceMs : bootMs
    if (bootMs - sinceMs >= patienceMs) this.#take(offsetMs, true)
    else this.#contender = { offsetMs, sinceMs }
  }
}
