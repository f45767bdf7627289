// The main thread's side of agreement: proposes transactions, waits for their results in the applied log, and answers
// linearizable reads. Without a majority it refuses before anything is proposed, so that the refusal is certain.
// What is committed reaches the store through here and nowhere else.
import { required } from '../../../protocol/base/assert.ts'
import type { LogIndex, PeerId, Revision } from '../../../protocol/base/ids.ts'
import type { EngineStatus } from '../../../protocol/engine/types.ts'
import { decodeEntries, encodeTransaction } from '../../../protocol/message/codec.ts'
import type { Entry } from '../../../protocol/message/entry.ts'
import type { Transaction, TransactionResult } from '../../../protocol/message/transaction.ts'
import { fateByEntry, fateByState, highestCounter } from '../../../protocol/state/own-proposals.ts'
import { digestOf } from '../../../protocol/state/set-hash.ts'
import type { AgreedState, QuorumLoss } from '../../base/agreed-state.ts'
import type { Clock, Timer } from '../../base/clock.ts'
import type { Metrics } from '../../base/metrics.ts'
import { waitedTooLong } from '../../store/errors.ts'
import { authorKey } from '../../store/journal/author.ts'
import type { StateStore } from '../../store/types.ts'
import { noAgreement } from '../errors.ts'
import { majorityWaitMs } from '../limits.ts'
import { diskFullGauge, proposalSeconds, quorumGauge } from '../metrics.ts'
import { type FullDisk, FullDisks } from './full-disks.ts'
import { type Outcome, Proposals, type ProposalCounter } from './proposals.ts'
import { QuorumHistory } from './quorum-history.ts'
import { mayChangeRecords } from './record-changes.ts'
import type { Order } from '../types.ts'

interface Reading {
  readonly resolve: (index: LogIndex) => void
  readonly reject: () => void
}

export interface AgreementDeps {
  readonly store: StateStore
  readonly clock: Clock
  readonly metrics: Metrics
  readonly counter: Pick<ProposalCounter, 'next' | 'skipPast'>
  readonly send: (order: Order, transfer?: readonly Uint8Array[]) => void
}

/** Who measures the disk under the store, and keeps its reserve. */
export interface DiskWatcher {
  /** A write is about to be judged. */
  look(): void
  /** Something could not be written for lack of room. */
  ranOut(): void
}

export class Agreement implements AgreedState<Transaction, TransactionResult> {
  readonly disks: FullDisks
  readonly #deps: AgreementDeps
  readonly #self: PeerId
  readonly #proposals: Proposals
  readonly #quorumHistory: QuorumHistory
  readonly #reads = new Map<number, Reading>()
  readonly #waiters = new Set<() => void>()
  #lastContext = 0
  #userWriteMs = 0
  /** The read that callers of this turn of the loop share. */
  #gathering: Promise<LogIndex> | undefined
  #status: EngineStatus | undefined
  #stopped = false
  #removed = false
  #diskFull = false
  #watcher: DiskWatcher | undefined
  /** Why others are to lead and to hold the works. */
  readonly #asideFor = new Set<'disk' | 'shutdown'>()
  /** Committed entries that the state cannot take yet. */
  #held: Entry[] = []

  constructor(deps: AgreementDeps, self: PeerId) {
    this.#deps = deps
    this.#self = self
    this.#proposals = new Proposals(deps.clock)
    this.#quorumHistory = new QuorumHistory(deps.clock)
    this.disks = new FullDisks({ ...deps, status: () => this.#status }, self)
  }

  async commit(transaction: Transaction, timeoutMs: number, signal?: AbortSignal): Promise<TransactionResult> {
    const untilMs = this.#deps.clock.bootMs() + timeoutMs
    for (let leftMs = Math.max(1, timeoutMs); leftMs > 0; leftMs = untilMs - this.#deps.clock.bootMs()) {
      const outcome = await this.#propose(transaction, leftMs, signal)
      // Just after a start, an entry gets the earliest time that it may be: on a restored node, that of the snapshot.
      const isOfUser = outcome.kind === 'applied' && transaction.writes.some(({ key }) => key === authorKey)
      if (isOfUser) this.#userWriteMs = Math.max(this.#userWriteMs, this.#deps.clock.wallMs())
      if (outcome.kind !== 'taken') return outcome
      this.#deps.counter.skipPast(highestCounter(this.#deps.store.resultsOf(this.#self)))
    }
    throw noAgreement.make({ reason: 'behind' })
  }

  async #propose(transaction: Transaction, timeoutMs: number, signal: AbortSignal | undefined): Promise<Outcome> {
    const startedMs = this.#deps.clock.bootMs()
    this.#watcher?.look()
    // What is proposed now would be applied here only once there is room: the refusal is certain, a wait would not be.
    const disks = this.disks.refusal(transaction.writes)
    if (disks !== undefined || this.#diskFull) throw noAgreement.make({ reason: 'diskFull', disks })
    await this.#majority(Math.min(timeoutMs, majorityWaitMs), signal)
    if (this.#proposals.isFull) throw noAgreement.make({ reason: 'overloaded' })
    const leftMs = Math.max(1, timeoutMs - (this.#deps.clock.bootMs() - startedMs))
    const command = encodeTransaction(transaction)
    const counter = this.#nextCounter()
    const outcome = this.#proposals.wait({ counter, digest: digestOf(command) }, leftMs, signal)
    this.#deps.send({ kind: 'propose', counter, command }, [command])
    const recorder = this.#deps.metrics.histogram(proposalSeconds)
    try {
      const result = await outcome
      const label = result.kind === 'taken' ? 'failed' : result.kind
      recorder.observe({ outcome: label }, (this.#deps.clock.bootMs() - startedMs) / 1_000)
      return result
    } catch (error) {
      recorder.observe({ outcome: 'failed' }, (this.#deps.clock.bootMs() - startedMs) / 1_000)
      throw error
    }
  }

  async barrier(timeoutMs: number, signal?: AbortSignal): Promise<Revision> {
    const startedMs = this.#deps.clock.bootMs()
    await this.#majority(Math.min(timeoutMs, majorityWaitMs), signal)
    const limit = Promise.withResolvers<never>()
    const refuse = (): void => limit.reject(noAgreement.make({ reason: 'noMajority' }))
    const timer = this.#deps.clock.after(timeoutMs - (this.#deps.clock.bootMs() - startedMs), refuse)
    signal?.addEventListener('abort', refuse, { once: true })
    try {
      const index = await Promise.race([this.#gather(), limit.promise])
      if (this.#deps.store.appliedIndex() < index) {
        if (this.#diskFull) throw noAgreement.make({ reason: 'diskFull', disks: this.disks.refusal([]) })
        const leftMs = Math.max(1, timeoutMs - (this.#deps.clock.bootMs() - startedMs))
        await this.#deps.store.waitForIndex(index, leftMs, signal)
      }
      return this.#deps.store.revision()
    } catch (error) {
      throw waitedTooLong.is(error) ? noAgreement.make({ reason: 'behind' }, error) : error
    } finally {
      timer.cancel()
      signal?.removeEventListener('abort', refuse)
    }
  }

  quorum(): boolean {
    return !this.#stopped && !this.#removed && this.#status?.quorum === true
  }

  quorumLoss(): QuorumLoss | undefined {
    return this.#quorumHistory.loss()
  }

  status(): EngineStatus | undefined {
    return this.#status
  }

  /** The peer thread told how it stands. */
  told(status: EngineStatus): void {
    this.#status = status
    this.#quorumHistory.record(status.quorum)
    this.#deps.metrics.gauge(quorumGauge).set({}, status.quorum ? 1 : 0)
    if (status.quorum) for (const wake of [...this.#waiters]) wake()
  }

  /** The disk under the log is full, or has room again. */
  roomChanged(full: boolean): void {
    this.#diskFull = full
    if (!full) return this.#watcher?.look()
    this.#watcher?.ranOut()
    this.#stopWaitingForRoom()
  }

  /** What the watcher has found of this peer's own disk. */
  measuredDisk(disk: FullDisk | undefined): void {
    this.disks.measured(disk)
    this.#deps.metrics.gauge(diskFullGauge).set({}, disk === undefined ? 0 : 1)
  }

  /** Takes another peer's word of its disk; undefined when the frame is about something else. */
  toldOfDisk(from: PeerId, frame: Uint8Array): Uint8Array | undefined {
    const answer = this.disks.answer(from, frame)
    if (answer !== undefined) this.#stopWaitingForRoom()
    return answer
  }

  /** Writes under way would wait until their time is over. */
  #stopWaitingForRoom(): void {
    const disks = this.disks.blocking()
    if (disks !== undefined) this.#proposals.stop(`${disks}: the write may still be applied once there is room`)
  }

  /** Numbers are reserved in a file. */
  #nextCounter(): number {
    try {
      return this.#deps.counter.next()
    } catch (error) {
      if (!noAgreement.is(error) || this.#watcher === undefined) throw error
      this.#watcher.ranOut()
      return this.#deps.counter.next()
    }
  }

  watchDisk(watcher: DiskWatcher | undefined): void {
    this.#watcher = watcher
  }

  /** While there is a reason, other peers lead and hold the works, if any can. */
  standAside(reason: 'disk' | 'shutdown', holds: boolean): void {
    if (this.#asideFor.has(reason) === holds) return
    this.#asideFor[holds ? 'add' : 'delete'](reason)
    this.#deps.send({ kind: 'standAside', standsAside: this.#asideFor.size > 0 })
  }

  /** When the latest write of a user was committed, of those that this process has applied; or 0. */
  get userWriteMs(): number {
    return this.#userWriteMs
  }

  get diskFull(): boolean {
    return this.#diskFull
  }

  /** Applies a batch of committed entries; answers whether it may have changed the protocol's own records. */
  committed(bytes: Uint8Array): boolean {
    this.#held.push(...decodeEntries(bytes))
    this.#applyHeld()
    return mayChangeRecords(bytes)
  }

  /** A fetched state took the place of ours. Writes of this peer may be in it: their entries fall away, and it remembers the results. */
  stateReplaced(): void {
    const results = this.#deps.store.resultsOf(this.#self)
    const hasForeignCounters = this.#deps.counter.skipPast(highestCounter(results))
    for (const counter of this.#proposals.counters()) {
      this.#proposals.settle(counter, (waiting) => fateByState(waiting, results, hasForeignCounters))
    }
    this.#applyHeld()
  }

  /** Applies what continues the state. Entries beyond a hole wait for the state that is being fetched; ones that it contains fall away. */
  #applyHeld(): void {
    const { store } = this.#deps
    const entries = this.#held.filter((entry) => entry.index > store.appliedIndex())
    const contiguous = entries[0]?.index === store.appliedIndex() + 1
    this.#held = contiguous ? [] : entries
    if (!contiguous) return
    const firstIndex = store.appliedIndex() + 1
    const applied = store.apply(entries)
    const authorRevision = store.get(authorKey)?.revision
    for (const { index, proposal, result, isRepetition = false } of applied) {
      const { body, timeMs = 0 } = entries[index - firstIndex] ?? {}
      if (result.kind === 'applied' && result.revision === authorRevision && !isRepetition) this.#userWriteMs = timeMs
      if (proposal.peer !== this.#self || body?.kind !== 'command') continue
      this.#deps.counter.skipPast(proposal.counter)
      const entry = { digest: digestOf(body.command), result, isRepetition }
      this.#proposals.settle(proposal.counter, (waiting) => fateByEntry(waiting, entry))
    }
  }

  outcome(counter: number, outcome: 'noLeader' | 'overloaded'): void {
    // The engine gave up waiting for a leader; one that it spoke to before may still commit the write.
    this.#proposals.refused(counter, outcome === 'overloaded' ? 'overloaded' : 'maybe')
  }

  read(context: number, index: LogIndex | undefined): void {
    const reading = this.#reads.get(context)
    this.#reads.delete(context)
    if (index === undefined) reading?.reject()
    else reading?.resolve(index)
  }

  /** This peer was removed: nothing that it says is heard any more. */
  removed(): void {
    this.#removed = true
    for (const wake of [...this.#waiters]) wake()
  }

  stop(): void {
    this.#stopped = true
    this.#proposals.stop()
    for (const reading of this.#reads.values()) reading.reject()
    this.#reads.clear()
    for (const wake of [...this.#waiters]) wake()
  }

  /** One question to the leader for all reads that begin in the same turn of the loop. */
  #gather(): Promise<LogIndex> {
    this.#gathering ??= new Promise((resolve, reject) => {
      queueMicrotask(() => {
        this.#gathering = undefined
        const context = ++this.#lastContext
        this.#reads.set(context, { resolve, reject: () => reject(noAgreement.make({ reason: this.#stopped ? 'stopped' : 'noMajority' })) })
        this.#deps.send({ kind: 'read', context })
      })
    })
    return this.#gathering
  }

  /** Waits for a majority. Throws SHOAL_NO_AGREEMENT: noMajority after `timeoutMs`, stopped and removed at once. */
  async #majority(timeoutMs: number, signal: AbortSignal | undefined): Promise<void> {
    if (!this.quorum() && !this.#stopped && !this.#removed) await this.#woken(timeoutMs, signal)
    if (this.#stopped) throw noAgreement.make({ reason: 'stopped' })
    if (this.#removed) throw noAgreement.make({ reason: 'removed' })
    if (!this.quorum()) throw noAgreement.make({ reason: 'noMajority' })
  }

  #woken(timeoutMs: number, signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve) => {
      let timer: Timer | undefined
      const wake = (): void => {
        required(timer, 'the timer').cancel()
        signal?.removeEventListener('abort', wake)
        this.#waiters.delete(wake)
        resolve()
      }
      timer = this.#deps.clock.after(timeoutMs, wake)
      signal?.addEventListener('abort', wake, { once: true })
      this.#waiters.add(wake)
    })
  }
}
