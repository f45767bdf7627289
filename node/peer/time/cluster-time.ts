// Drives the timekeeper (`protocol/time`) in a daemon: asks the leader, answers as the leader, and has the daemon's
// clock and the peer thread's follow. It has no timer of its own, and decides nothing about the time.
import type { PeerId } from '../../../protocol/base/ids.ts'
import { timeLevel } from '../../../protocol/base/levels.ts'
import type { Attachment } from '../../../protocol/membership/large/tiers.ts'
import type { Transaction, TransactionResult } from '../../../protocol/message/transaction.ts'
import { Timekeeper, type TimeReport, type TimeView } from '../../../protocol/time/timekeeper.ts'
import { areTogether } from '../../../protocol/time/verdict.ts'
import { timestamp } from '../../base/clock.ts'
import type { ClusterClock } from '../../base/cluster-clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { Metrics } from '../../base/metrics.ts'
import type { StateReader } from '../../store/types.ts'
import type { ClusterFile } from '../data-directory.ts'
import { noAgreement } from '../errors.ts'
import { setBackTimeoutMs, timeToldMs } from '../limits.ts'
import { clockAheadGauge } from '../metrics.ts'
import type { Order } from '../types.ts'
import type { Reply } from '../writes/asking.ts'
import { clockRemedy, offInWords } from './clock-words.ts'
import { readTimeAnswer, readTimeQuestion, timeAnswer, timeQuestion } from './time-messages.ts'

export interface ClusterTimeDeps {
  readonly clock: ClusterClock
  readonly store: Pick<StateReader, 'appliedTimeMs'>
  readonly logger: Logger
  readonly metrics: Metrics
  /** It has the members and the feature level also while there is no state. */
  readonly file: () => Pick<ClusterFile, 'peers' | 'level'>
  readonly leader: () => PeerId | undefined
  /** Undefined in a small cluster. */
  readonly attachment?: () => Attachment | undefined
  readonly ask: (to: PeerId, frame: Uint8Array) => Promise<Reply>
  readonly commit: (transaction: Transaction, timeoutMs: number) => Promise<TransactionResult>
  readonly send: (order: Order) => void
  /** The time is known for the first time, or is another one than a moment ago. */
  readonly moved: () => void
}

/** The cluster's time, as this machine knows it. */
export class ClusterTime {
  readonly #deps: ClusterTimeDeps
  readonly #self: PeerId
  readonly #keeper: Timekeeper
  readonly #gauge
  readonly #known = Promise.withResolvers<void>()
  /** What the peer thread was told last. */
  #entryOffsetMs: number | undefined
  /** Of the time at the last look, once it was known. */
  #offsetMs: number | undefined
  /** The leader whose answer is waited for. */
  #awaited: PeerId | undefined
  #wasWrong = false

  /** Nothing is asked or written before `tick`, but the clock is no earlier than the state from here on. */
  constructor(deps: ClusterTimeDeps, self: PeerId) {
    this.#deps = deps
    this.#self = self
    this.#keeper = new Timekeeper(self)
    this.#gauge = deps.metrics.gauge(clockAheadGauge)
    const view = this.#viewUnder(undefined)
    if (this.isShared) this.#keeper.tick(view)
    this.#follow(view)
  }

  /** The clock that shows it. */
  get clock(): ClusterClock {
    return this.#deps.clock
  }

  /**
   * Whether the cluster has a time of its own. Below the feature level each machine goes by its clock; a newcomer does
   * not know the level yet.
   */
  get isShared(): boolean {
    return (this.#deps.file().level ?? timeLevel) >= timeLevel
  }

  /** Whether this machine has heard or decided the time since it started. */
  get isKnown(): boolean {
    return !this.isShared || this.#keeper.isKnown
  }

  /** How the time of entries stands to the boot-time clock; undefined if it is the machine's. */
  get entryOffsetMs(): number | undefined {
    return this.#entryOffsetMs
  }

  /** Resolves when the time is known or the last write bears this machine's clock out, or after `mostMs`. */
  async known(mostMs: number): Promise<void> {
    this.#follow(this.#view())
    const late = Promise.withResolvers<void>()
    const timer = this.#deps.clock.after(mostMs, late.resolve)
    await Promise.race([this.#known.promise, late.promise])
    timer.cancel()
  }

  /** By how much the clocks that are wrong are ahead, by their machines. */
  wrongClocks(): ReadonlyMap<PeerId, number> {
    const wrong = new Map(this.#keeper.wrong.map(({ peer, aheadMs }) => [peer, aheadMs]))
    const { clock } = this.#deps
    const [ownMs, nowMs] = [clock.machine.wallMs(), clock.wallMs()]
    if (areTogether(ownMs, nowMs)) wrong.delete(this.#self)
    else wrong.set(this.#self, ownMs - nowMs)
    return wrong
  }

  /** To be called on every beat, and when another peer leads. */
  tick(): void {
    const view = this.#view()
    if (!this.isShared) this.#keeper.followMachine(view)
    const step = this.isShared ? this.#keeper.tick(view) : undefined
    this.#show(view)
    if (step?.kind === 'ask') void this.#ask(step.to, step.report)
    if (step?.kind === 'setBack') void this.#setBack(step.transaction, view.agreedMs)
  }

  /** The answer to another member's question; undefined when it is about something else. */
  answer(from: PeerId, frame: Uint8Array): Uint8Array | undefined {
    const report = readTimeQuestion(frame)
    if (report === undefined) return undefined
    const view = this.#view()
    const answer = this.isShared ? this.#keeper.asked(from, report, view) : undefined
    this.#show(view)
    const passesOn = this.isShared && this.#deps.attachment?.() !== undefined && !view.counted.includes(from)
    return timeAnswer(answer ?? (passesOn ? this.#keeper.told(view) : undefined))
  }

  #view(): TimeView {
    const { leader, attachment, clock } = this.#deps
    const leads = leader()
    // An attached machine asks its holder. Only with a wrong clock does it ask the leader, who names such clocks to
    // all.
    const isWrong = this.#keeper.isKnown && !areTogether(clock.machine.wallMs(), clock.wallMs())
    const holder = leads === undefined || isWrong ? undefined : attachment?.()?.holders[0]
    return { ...this.#viewUnder(holder ?? leads), isRelayed: holder !== undefined }
  }

  #viewUnder(leader: PeerId | undefined): TimeView {
    const { clock, store, file } = this.#deps
    const counted = file()
      .peers.filter(({ role }) => role !== 'guest')
      .map(({ peer }) => peer)
    return {
      bootMs: clock.bootMs(),
      machineMs: clock.machine.wallMs(),
      agreedMs: store.appliedTimeMs(),
      leader,
      counted,
    }
  }

  async #ask(leader: PeerId, report: TimeReport): Promise<void> {
    const { clock, ask } = this.#deps
    if (leader === this.#awaited) return this.#keeper.unanswered()
    this.#awaited = leader
    const askedMs = clock.bootMs()
    const reply = await ask(leader, timeQuestion(report))
    // Another peer leads by now, and was asked.
    if (leader !== this.#awaited) return
    this.#awaited = undefined
    const answer = 'frame' in reply ? readTimeAnswer(reply.frame) : undefined
    if (answer === undefined) return this.#keeper.unanswered()
    this.#keeper.answered(answer, askedMs, clock.bootMs())
    this.#show(this.#view())
  }

  async #setBack(transaction: Transaction, fromMs: number): Promise<void> {
    const { clock, commit, logger } = this.#deps
    try {
      const { kind } = await commit(transaction, setBackTimeoutMs)
      if (kind === 'applied')
        logger.warn('the agreed time lay in the future, and was set back', {
          from: timestamp(fromMs),
          to: timestamp(clock.wallMs()),
        })
    } catch (error) {
      if (!noAgreement.is(error)) throw error
      logger.debug('the agreed time was not set back yet', { reason: error.details.reason })
    }
  }

  /** Has both threads' clocks follow the keeper. */
  #follow(view: TimeView): void {
    const { isShared } = this
    this.#deps.clock.follow(isShared ? this.#keeper.nowMs(view) - view.bootMs : undefined)
    this.#tellThread(isShared ? this.#keeper.entryOffsetMs : undefined)
    if (this.isKnown || areTogether(view.machineMs, view.agreedMs)) this.#known.resolve()
  }

  /** The same, and tells whom it concerns what has changed. */
  #show(view: TimeView): void {
    const { clock, logger, moved } = this.#deps
    this.#follow(view)
    if (!this.isKnown) return
    const nowMs = clock.wallMs()
    this.#tellPeople(view.machineMs - nowMs)
    const beforeMs = this.#offsetMs
    this.#offsetMs = nowMs - view.bootMs
    if (beforeMs !== undefined && areTogether(beforeMs, this.#offsetMs)) return
    if (beforeMs !== undefined)
      logger.warn("the cluster's time has moved", { from: timestamp(view.bootMs + beforeMs), to: timestamp(nowMs) })
    moved()
  }

  #tellThread(offsetMs: number | undefined): void {
    const toldMs = this.#entryOffsetMs
    const isSame =
      offsetMs === undefined || toldMs === undefined ? offsetMs === toldMs : Math.abs(offsetMs - toldMs) < timeToldMs
    if (isSame) return
    this.#entryOffsetMs = offsetMs
    this.#deps.send({ kind: 'time', offsetMs })
  }

  #tellPeople(aheadMs: number): void {
    const { logger } = this.#deps
    this.#gauge.set({}, Math.round(aheadMs) / 1_000)
    const isWrong = !areTogether(aheadMs, 0)
    if (isWrong === this.#wasWrong) return
    this.#wasWrong = isWrong
    if (isWrong)
      logger.warn("this machine's clock is wrong; the daemon goes by the cluster's time", {
        clock: offInWords(aheadMs),
        remedy: clockRemedy,
      })
    else logger.info("this machine's clock shows the cluster's time again", {})
  }
}
