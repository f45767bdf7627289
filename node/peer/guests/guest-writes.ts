// What a guest has agreed of itself: its addresses, its level, its leave. It has no part in agreeing, so it hands the
// transaction to a full peer. One that was handed over and got no answer may still happen, and goes to nobody else.
import type { PeerId } from '../../../protocol/base/ids.ts'
import { encodeTransaction } from '../../../protocol/message/codec.ts'
import type { Transaction, TransactionResult } from '../../../protocol/message/transaction.ts'
import { BackOff, shortBackOff } from '../../base/back-off.ts'
import type { NoAgreement } from '../../base/agreed-state.ts'
import { type Clock, delay } from '../../base/clock.ts'
import { noAgreement } from '../errors.ts'
import { writeAgainMs } from '../limits.ts'
import type { Reply } from '../writes/asking.ts'
import type { FullPeers } from './full-peers.ts'
import { readWriteAnswer, writeQuestion } from './write-messages.ts'

export interface GuestWritesDeps {
  readonly clock: Clock
  readonly ask: (to: PeerId, frame: Uint8Array) => Promise<Reply>
  readonly peers: Pick<FullPeers, 'all'>
  /** Resolves when the own table is as new as what was agreed before the call. */
  readonly look: () => Promise<unknown>
}

export class GuestWrites {
  readonly #deps: GuestWritesDeps
  #over: 'stopped' | 'removed' | undefined

  constructor(deps: GuestWritesDeps) {
    this.#deps = deps
  }

  /** Throws SHOAL_NO_AGREEMENT. What is not among a guest's rights is refused as `overloaded`, as a leader does it. */
  async commit(transaction: Transaction, timeoutMs: number): Promise<TransactionResult> {
    const { clock, look } = this.#deps
    const frame = writeQuestion(encodeTransaction(transaction))
    const endMs = clock.bootMs() + timeoutMs
    const backOff = new BackOff(clock, shortBackOff(writeAgainMs))
    for (;;) {
      const answer = await this.#askAround(frame)
      if (typeof answer !== 'string') {
        await look()
        return answer
      }
      if (answer !== 'noMajority' || clock.bootMs() + writeAgainMs >= endMs) throw noAgreement.make({ reason: answer })
      // The last attempt still falls within the time that the caller has given.
      await delay(clock, Math.min(backOff.nextMs(), endMs - clock.bootMs() - writeAgainMs / 2))
    }
  }

  /** Nobody is asked any more. */
  end(why: 'stopped' | 'removed'): void {
    this.#over ??= why
  }

  async #askAround(frame: Uint8Array): Promise<TransactionResult | NoAgreement> {
    for (const peer of this.#deps.peers.all()) {
      if (this.#over !== undefined) return this.#over
      const reply = await this.#deps.ask(peer, frame)
      if ('why' in reply && reply.isUnheard === true) continue
      const answer = 'frame' in reply ? readWriteAnswer(reply.frame) : 'maybe'
      // These say that nothing was proposed there; another may be better off.
      if (answer !== 'noMajority' && answer !== 'behind' && answer !== 'stopped' && answer !== 'diskFull') return answer
    }
    return 'noMajority'
  }
}
