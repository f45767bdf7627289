// Answers what the peer thread wants to know of the main thread: about joiners, snapshots, and other members'
// questions. Who may ask a question at all is decided here for all of them; what the answer is, by whoever it is for.
import { required } from '../../protocol/base/assert.ts'
import type { PeerId } from '../../protocol/base/ids.ts'
import { storedRole } from '../../protocol/base/roles.ts'
import type { PeerRecord } from '../../protocol/engine/types.ts'
import { messageOf } from '../base/errors.ts'
import type { Logger } from '../base/logger.ts'
import { refusedAnswer, refusedQuestion } from './guests/question-rights.ts'
import type { JoinDesk } from './joining/join-desk.ts'
import type { SnapshotDesk } from './snapshots/snapshot-desk.ts'
import type { SnapshotIntake } from './snapshots/snapshot-intake.ts'
import type { Answer, Ask, Order } from './types.ts'
import type { Refusals } from './wire/refusals.ts'

/** Answers a member's question; undefined for one that is not its own. */
type Answers = (from: PeerId, frame: Uint8Array) => Uint8Array | undefined | Promise<Uint8Array | undefined>

export interface AnsweringDeps {
  readonly logger: Logger
  readonly refusals: Refusals
  /** The agreed table. */
  readonly peers: () => readonly PeerRecord[]
  readonly send: (order: Order, transfer: readonly Uint8Array[]) => void
  readonly desk: JoinDesk
  readonly snapshots: SnapshotDesk
  readonly intake: SnapshotIntake
  /** Asked in turn. */
  readonly questions: readonly Answers[]
  /** The answer to what none of them knows. */
  readonly otherwise: (from: PeerId, frame: Uint8Array) => Uint8Array
}

export class Answering {
  readonly #deps: AnsweringDeps

  constructor(deps: AnsweringDeps) {
    this.#deps = deps
  }

  async answer(id: number, ask: Ask): Promise<void> {
    let answer: Answer
    try {
      answer = await this.#answer(ask)
    } catch (error) {
      this.#deps.logger.warn('a question of the peer thread failed', { what: ask.what, reason: messageOf(error) })
      answer = { kind: 'failed', why: messageOf(error) }
    }
    this.#deps.send({ kind: 'answer', id, answer }, answer.kind === 'bytes' ? [answer.bytes] : [])
  }

  async #answer(ask: Ask): Promise<Answer> {
    const { desk, snapshots, intake } = this.#deps
    if (ask.what === 'join') return { kind: 'bytes', bytes: await desk.answer(ask.session, ask.remote, ask.frame) }
    if (ask.what === 'question') return { kind: 'bytes', bytes: await this.#reply(ask.from, ask.frame) }
    return required((await snapshots.answer(ask)) ?? (await intake.answer(ask)), 'an answer about snapshots')
  }

  async #reply(from: PeerId, frame: Uint8Array): Promise<Uint8Array> {
    const { peers, refusals, questions, otherwise } = this.#deps
    const asker = peers().find(({ peer }) => peer === from)
    const refused = refusedQuestion(frame, asker === undefined ? undefined : storedRole(asker))
    if (refused !== undefined) {
      refusals.refused('question', from, { name: asker?.name, what: refused })
      return refusedAnswer(asker?.name ?? 'who is not in the table')
    }
    for (const question of questions) {
      const answer = await question(from, frame)
      if (answer !== undefined) return answer
    }
    return otherwise(from, frame)
  }
}
