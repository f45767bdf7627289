// The requests that clients have under way at one peer: writes that are proposed once and wait until they are seen applied,
// and reads that wait until the peer has applied what they must show. As in the daemon, repeating them is the engine's work,
// and what is not known when a client's time is up may still happen.
import type { LogIndex, PeerId, Revision } from '../protocol/base/ids.ts'
import type { PeerEngine, ProposalOutcome, ReadOutcome } from '../protocol/engine/types.ts'
import { encodeTransaction } from '../protocol/message/codec.ts'
import type { Transaction, TransactionResult } from '../protocol/message/transaction.ts'
import type { AppliedEntry, StateMachine } from '../protocol/state/machine.ts'
import { fateByEntry, fateByState, type ProposalFate, type WaitingProposal } from '../protocol/state/own-proposals.ts'
import { digestOf } from '../protocol/state/set-hash.ts'
import { demand } from './violation.ts'
import type { SimUs, World } from './world/world.ts'

/** How long a peer goes on with one request. */
export const requestTimeoutUs = 4_000_000

export type WriteAnswer = TransactionResult | { readonly kind: 'maybe' }
export type ReadAnswer =
  /** The key's value and the version of its last write, in the state at `revision`. */
  | { readonly kind: 'value'; readonly value: Uint8Array | undefined; readonly version: Revision; readonly revision: Revision }
  | { readonly kind: 'none' }

interface PendingWrite extends WaitingProposal {
  readonly untilUs: SimUs
  readonly answer: (answer: WriteAnswer) => void
}

interface PendingRead {
  readonly key: string
  readonly untilUs: SimUs
  atIndex: LogIndex | undefined
  readonly answer: (answer: ReadAnswer) => void
}

export class Requests {
  readonly #world: World
  readonly #peer: PeerId
  readonly #engine: PeerEngine
  #writes = new Map<number, PendingWrite>()
  /** By the context under which the engine was asked. */
  #reads = new Map<number, PendingRead>()
  #context = 0

  constructor(world: World, peer: PeerId, engine: PeerEngine) {
    this.#world = world
    this.#peer = peer
    this.#engine = engine
  }

  write(counter: number, transaction: Transaction, answer: (answer: WriteAnswer) => void): void {
    const command = encodeTransaction(transaction)
    const untilUs = this.#world.nowUs + requestTimeoutUs
    this.#writes.set(counter, { counter, digest: digestOf(command), untilUs, answer })
    this.#engine.propose({ peer: this.#peer, counter }, command)
  }

  read(key: string, answer: (answer: ReadAnswer) => void): void {
    this.#context++
    this.#reads.set(this.#context, { key, untilUs: this.#world.nowUs + requestTimeoutUs, atIndex: undefined, answer })
    this.#engine.read(this.#context)
  }

  /** The engine gave up; an earlier attempt of its may still be committed. */
  refused(outcomes: readonly ProposalOutcome[]): void {
    for (const { proposal } of outcomes) this.#settle(proposal.counter, { kind: 'maybe' })
  }

  readAnswers(outcomes: readonly ReadOutcome[]): void {
    for (const outcome of outcomes) {
      const read = this.#reads.get(outcome.context)
      if (read === undefined) continue
      if (outcome.kind === 'confirmed') read.atIndex = outcome.index
      else {
        this.#reads.delete(outcome.context)
        read.answer({ kind: 'none' })
      }
    }
  }

  applied(outcome: AppliedEntry): void {
    if (outcome.command === undefined || outcome.command.proposal.peer !== this.#peer) return
    const { proposal, result, isRepetition, remembered } = outcome.command
    const write = this.#writes.get(proposal.counter)
    if (write === undefined) return
    // Below the level that has digests, no simulated peer is set back.
    const digest = remembered?.digest ?? write.digest
    this.#settle(proposal.counter, fateByEntry(write, { digest, result, isRepetition }))
  }

  /** A whole state came, and with it results that no entry brings any more. */
  replaced(machine: StateMachine): void {
    for (const write of [...this.#writes.values()]) {
      const fate = fateByState(write, machine.resultsOf(this.#peer), false)
      if (fate !== undefined) this.#settle(write.counter, fate)
    }
  }

  /** Answers the reads that the state is new enough for. */
  serve(machine: StateMachine): void {
    for (const [context, read] of this.#reads) {
      if (read.atIndex === undefined || machine.index < read.atIndex) continue
      this.#reads.delete(context)
      const row = machine.keys.get(read.key)
      read.answer({ kind: 'value', value: row?.value, version: row?.revision ?? 0, revision: machine.revision })
    }
  }

  /** Gives up what waited too long. `machine` must not know what a client was not told. */
  tick(machine: StateMachine): void {
    const nowUs = this.#world.nowUs
    for (const [counter, write] of this.#writes) {
      if (nowUs < write.untilUs) continue
      const result = fateByState(write, machine.resultsOf(this.#peer), false)
      const isOwn = result?.kind === 'applied' || result?.kind === 'refused'
      demand(!isOwn, 'liveness', () =>
        `${this.#peer} knows what became of its write ${counter} (${result?.kind}), and did not tell who waits for it`)
      this.#settle(counter, { kind: 'maybe' })
    }
    for (const [context, read] of this.#reads) {
      if (nowUs < read.untilUs) continue
      this.#reads.delete(context)
      read.answer({ kind: 'none' })
    }
  }

  /** The process ends: nobody will hear the answers. */
  abandon(): void {
    const writes = [...this.#writes.values()]
    const reads = [...this.#reads.values()]
    this.#writes.clear()
    this.#reads.clear()
    for (const write of writes) write.answer({ kind: 'maybe' })
    for (const read of reads) read.answer({ kind: 'none' })
  }

  #settle(counter: number, fate: ProposalFate): void {
    const write = this.#writes.get(counter)
    this.#writes.delete(counter)
    // The daemon proposes such a write again; a simulated client just goes on with its next.
    write?.answer(fate.kind === 'taken' ? { kind: 'maybe' } : fate)
  }
}
