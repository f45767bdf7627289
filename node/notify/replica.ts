// This peer's copy of the problem history, and its exchange with the other full peers. A question carries a hash of the
// asker's copy. If the other's differs, it answers with its copy and asks back. Peers that agree exchange nothing.
import { hash } from 'node:crypto'
import { withTimeout } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import { isTrue, objectIn, objectsIn, stringIn } from '../objects/access.ts'
import type { JsonObject } from '../objects/json.ts'
import { commonJson, emptyHistory, type History, merged, readHistory, readProblem } from './model/history.ts'
import { roundMs } from './model/limits.ts'
import type { Problem } from './model/problem.ts'
import type { MonitorDeps } from './types.ts'

/** What another peer last said of itself. */
export interface PeerReport {
  readonly name: string
  /** By the boot clock. */
  readonly atMs: number
  readonly digest: string
  readonly hasQuorum: boolean
  readonly problems: readonly Problem[]
}

/** A round goes on without a peer that takes longer. Its answer is still merged. */
const patienceMs = 5_000
/** A peer that has something to report repeats it in every round. */
const reportValidMs = 3 * roundMs

const digestOf = (history: History): string => hash('sha256', commonJson(history), 'base64url')

/** See the head of this file. */
export class Replica {
  /** What only this machine sees. It travels with every question and answer. */
  ownProblems: readonly Problem[] = []
  readonly #deps: MonitorDeps
  readonly #reports = new Map<string, PeerReport>()
  #history = emptyHistory
  #digest = digestOf(emptyHistory)
  #saving = Promise.resolve()

  constructor(deps: MonitorDeps) {
    this.#deps = deps
  }

  get history(): History {
    return this.#history
  }

  /** The reports that are still valid. */
  reports(): readonly PeerReport[] {
    return [...this.#reports.values()].filter(({ atMs }) => this.#deps.clock.bootMs() - atMs < reportValidMs)
  }

  /** Merges changes, or another copy, into this one. */
  merge(changes: Partial<History>): void {
    const history = merged(this.#history, changes, this.#deps.clock.wallMs())
    const digest = digestOf(history)
    if (digest === this.#digest) return
    this.#history = history
    this.#digest = digest
  }

  /** Never rejects, and does not wait for long: a disk that is full or hangs must still be reported. */
  save(): Promise<void> {
    const { storage, clock, logger } = this.#deps
    this.#saving = this.#saving
      .then(() => storage.save(this.#history, clock.wallMs()))
      .catch((error: unknown) => logger.warn('the problem history was not saved', { error: messageOf(error) }))
    return withTimeout(clock, patienceMs, this.#saving, undefined)
  }

  /** Exchanges with all peers, or with those that are not known to have the same copy. */
  async sync(which: 'all' | 'differing'): Promise<void> {
    const { view, clock } = this.#deps
    const peers = view().peers.filter((peer) => which === 'all' || this.#reports.get(peer)?.digest !== this.#digest)
    if (peers.length > 0) await withTimeout(clock, patienceMs, Promise.all(peers.map((peer) => this.ask(peer))), [])
  }

  /** Exchanges with one peer. `more` is added to the question. */
  async ask(peer: string, more: object = {}): Promise<void> {
    const answer = await this.#deps.ask(peer, { ...this.#ownReport(), ...more })
    if (answer === undefined) return
    this.#hear(peer, answer)
    const history = readHistory(objectIn(answer, 'history'))
    if (history === undefined) return
    this.merge(history)
    await this.save()
  }

  /** Answers another peer, once this copy includes that peer's. */
  async answer(peer: string, question: JsonObject): Promise<object> {
    this.#hear(peer, question)
    const differs = (): boolean => stringIn(question, 'digest') !== this.#digest
    // Questions are too small for a history.
    if (differs() && !isTrue(question, 'asksBack')) await this.ask(peer, { asksBack: true })
    return { ...this.#ownReport(), ...(differs() ? { history: this.#history } : {}) }
  }

  #ownReport(): object {
    return { digest: this.#digest, hasQuorum: this.#deps.view().hasQuorum, problems: this.ownProblems }
  }

  #hear(name: string, said: JsonObject): void {
    const digest = stringIn(said, 'digest')
    // It runs an earlier version.
    if (digest === '') return
    const problems = objectsIn(said, 'problems').map(readProblem)
    const atMs = this.#deps.clock.bootMs()
    this.#reports.set(name, { name, atMs, digest, hasQuorum: isTrue(said, 'hasQuorum'), problems })
  }
}
