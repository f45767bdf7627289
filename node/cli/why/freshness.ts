// Finds out from the headers of the API's answers whether they came from a peer without a quorum.
import { setTimeout as sleep } from 'node:timers/promises'
import type { AnswerHeaders } from '../../client/http-transport.ts'
import { electionGraceMs, noQuorumHeader } from '../../objects/no-quorum.ts'

/** Every stale read has this header: also during an election, and from peers of earlier versions. */
const staleReadHeader = 'x-shoal-revision-age-ms'

/** Follows the answers to one question. */
export class Freshness {
  #staleAgeMs: number | undefined
  #noQuorumAgeMs: number | undefined

  /** How old the answers are; undefined if all are current. */
  get ageMs(): number | undefined {
    return this.#noQuorumAgeMs ?? this.#staleAgeMs
  }

  /** Takes the headers of an answer. */
  observe(headers: AnswerHeaders): void {
    if (headers[staleReadHeader] !== undefined) this.#staleAgeMs = Number(headers[staleReadHeader])
    if (headers[noQuorumHeader] !== undefined) this.#noQuorumAgeMs = Number(headers[noQuorumHeader])
  }

  /** The outcome of `ask`. If its reads were stale during what may be an election, it is asked again after that. */
  async afterElection<T>(ask: () => Promise<T>, wait = () => sleep<void>(electionGraceMs)): Promise<T> {
    const first = ask()
    await Promise.allSettled([first])
    if (this.#staleAgeMs === undefined || this.#noQuorumAgeMs !== undefined) return first
    await wait()
    this.#staleAgeMs = undefined
    return ask()
  }
}
