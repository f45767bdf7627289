// Sends each receiver what is due, and retries. Every receiver has its own attempt, and no round waits for one.
import { retryWaitMs } from '../base/back-off.ts'
import { reportException } from '../base/exceptions.ts'
import type { Delivery } from './model/history.ts'
import { messagePauseMs, retry, roundMs, sendTimeoutMs } from './model/limits.ts'
import { type Message, messageFor, testMessage } from './model/message.ts'
import { asTold, newsFor } from './model/plan.ts'
import type { Receiver } from './model/receivers.ts'
import type { Replica } from './replica.ts'
import type { MonitorDeps } from './types.ts'

/** How the attempts for one receiver stand. */
interface Attempts {
  isRunning: boolean
  failures: number
  /** By the boot clock. */
  nextMs: number
}

/** See the head of this file. */
export class Deliveries {
  readonly #deps: MonitorDeps
  readonly #replica: Replica
  readonly #attempts = new Map<string, Attempts>()
  readonly #sending = new Set<AbortController>()

  constructor(deps: MonitorDeps, replica: Replica) {
    this.#deps = deps
    this.#replica = replica
  }

  /** Starts an attempt unless one runs or it is too early. With `mayDelegate`, another peer tries after a failure. */
  start(receiver: Receiver, mayDelegate: boolean): void {
    const attempts = this.#attempts.getOrInsertComputed(receiver.id, () => ({
      isRunning: false,
      failures: 0,
      nextMs: 0,
    }))
    if (attempts.isRunning || this.#deps.clock.bootMs() < attempts.nextMs) return
    const work =
      receiver.type === 'ping'
        ? this.#ping(receiver, attempts, mayDelegate)
        : this.#tell(receiver, attempts, mayDelegate)
    attempts.isRunning = true
    void work
      .catch((error: unknown) => reportException({ loop: 'notifications', item: receiver.name }, error))
      .finally(() => (attempts.isRunning = false))
  }

  /** Sends a test message, also during a silence. Resolves with the failure, or an empty text. */
  async test(receiver: Receiver): Promise<string> {
    const failure = await this.#send(receiver, testMessage(this.#deps.self))
    this.#record(receiver, failure)
    return failure
  }

  /** Aborts what is being sent. */
  stop(): void {
    for (const sending of this.#sending) sending.abort()
  }

  async #ping(receiver: Receiver, attempts: Attempts, mayDelegate: boolean): Promise<void> {
    const startMs = this.#deps.clock.bootMs()
    const failure = await this.#send(receiver, testMessage(this.#deps.self))
    // The nearest round sends the next one.
    if (failure === '') attempts.nextMs = startMs + receiver.everySeconds * 1000 - roundMs / 2
    const isFinal = failure === '' || !mayDelegate || this.#deps.view().peers.length === 0
    if (isFinal) return this.#record(receiver, failure)
    // A peer that gets through keeps its turn.
    if (this.#lastDelivery(receiver.id)?.failure !== '') attempts.failures++
    await this.#delegate(receiver, attempts.failures)
  }

  async #tell(receiver: Receiver, attempts: Attempts, mayDelegate: boolean): Promise<void> {
    const { self, clock, view } = this.#deps
    const due = () => newsFor(receiver, this.#replica.history, view().hasQuorum, clock.wallMs())
    if (due() === undefined) return
    // Another peer may have sent it.
    await this.#replica.sync('all')
    const news = due()
    if (news === undefined) return
    const failure = await this.#send(receiver, messageFor(news, self))
    this.#record(receiver, failure)
    if (failure === '') {
      attempts.failures = 0
      attempts.nextMs = clock.bootMs() + messagePauseMs - roundMs / 2
      this.#replica.merge({ incidents: asTold(news, receiver) })
      await Promise.all([this.#replica.save(), this.#replica.sync('differing')])
    } else if (mayDelegate) {
      attempts.failures++
      attempts.nextMs = clock.bootMs() + retryWaitMs(clock, retry, attempts.failures)
      await this.#delegate(receiver, attempts.failures)
    }
  }

  /** Has the other peers try in turn: the receiver may be in a network that only some machines reach. */
  async #delegate({ id }: Receiver, turn: number): Promise<void> {
    const { peers } = this.#deps.view()
    const other = peers[turn % peers.length]
    if (other !== undefined) await this.#replica.ask(other, { deliverTo: id })
  }

  async #send(receiver: Receiver, message: Message): Promise<string> {
    const sending = new AbortController()
    const timeout = this.#deps.clock.after(sendTimeoutMs, () => sending.abort())
    this.#sending.add(sending)
    try {
      return await this.#deps.send(receiver, message, sending.signal)
    } finally {
      timeout.cancel()
      this.#sending.delete(sending)
    }
  }

  #lastDelivery(id: string): Delivery | undefined {
    return this.#replica.history.deliveries.find(({ receiver }) => receiver === id)
  }

  /** Only a change is recorded, so pings and retries cause no writes. */
  #record({ id, name }: Receiver, failure: string): void {
    const { clock, logger } = this.#deps
    const last = this.#lastDelivery(id)
    if (last?.failure === failure) return
    if (failure !== '') logger.warn('a receiver of notifications fails', { receiver: name, failure })
    const atMs = Math.max(clock.wallMs(), (last?.atMs ?? 0) + 1)
    this.#replica.merge({ deliveries: [{ receiver: id, atMs, failure }] })
  }
}
