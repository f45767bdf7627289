// Which full peer is asked: the one that answered last, and when it is silent, gone or behind, another. The watches of
// a server that is left move with the requests. In a large cluster a machine is attached to a few full peers: it asks
// those first, and returns to the first of them when that is well again, so that the watches of all machines stay
// evenly spread. Addresses and credentials are asked anew each time, for both change while the machine runs.
import { randomInt } from 'node:crypto'
import { type Clock, every, type Timer } from '../../base/clock.ts'
import { unlessAborted } from '../../base/unless-aborted.ts'
import { connectionLost } from '../errors.ts'
import { holderAnswersWithinMs, serverAnswersWithinMs, serverBeatMs } from '../limits.ts'
import type { ApiRequest } from '../types.ts'
import { type Credentials, Session } from './session.ts'

export interface ServersDeps {
  /** Base addresses such as `https://10.0.0.1:6443` of live full peers. */
  readonly servers: () => readonly string[]
  /** Those of them to which this machine is attached, the best first; none in a small cluster. */
  readonly attached?: () => readonly string[]
  readonly credentials: () => Credentials
  readonly clock: Clock
}

/**
 * A machine that is not with its best server tries to return once in so many beats. Where in them it begins is chance:
 * not all come at once.
 */
const beatsPerReturn = 10

/** Every machine may ask this, and only a server with a majority answers it from a copy that is not old. */
const majorityQuestion: ApiRequest = { method: 'GET', path: '/api/v1/namespaces', query: { limit: '1' } }

export class Servers {
  readonly #deps: ServersDeps
  /** Those that take requests, by server. */
  readonly #sessions = new Map<string, Session>()
  /** These and those that only finish what is under way. */
  readonly #open = new Set<Session>()
  #preferred = ''
  /** Why the last connection ended, such as a certificate that is not believed. */
  lastFailure: Error | undefined
  #beats: Timer | undefined
  #beatsToReturn = 1 + randomInt(beatsPerReturn)
  #isClosed = false

  constructor(deps: ServersDeps) {
    this.#deps = deps
  }

  /** Whether some server was heard in the last seconds. */
  get isConnected(): boolean {
    return [...this.#open].some((session) => session.isHeard)
  }

  /**
   * Connections to servers that answer right now, best first. More are tried at a time the more were silent: a machine
   * that is cut off soon knows.
   */
  async *answering(signal = new AbortController().signal): AsyncGenerator<Session> {
    signal.throwIfAborted()
    const left = this.#inOrder()
    for (let many = 1; left.length > 0 && !this.#isClosed; many *= 4) {
      const tried = left
        .splice(0, many)
        .map((server) => this.#sessionTo(server))
        .map((session) => ({ session, answers: this.#answers(session) }))
      for (const { session, answers } of tried) {
        const isThere = await unlessAborted(answers, signal)
        signal.throwIfAborted()
        if (isThere !== true) continue
        this.lastFailure = undefined
        yield session
      }
    }
  }

  /** The server gave a good answer: it is asked first from now on, and others are left. */
  prefer({ server, isOpen }: Session): void {
    // Late answers of one that was left do not bring it back.
    if (this.#preferred === server || !isOpen) return
    this.#preferred = server
    for (const other of this.#open) if (other.server !== server) other.leave()
  }

  close(): void {
    this.#isClosed = true
    this.#beats?.cancel()
    for (const session of this.#open) session.end()
  }

  /** Waits in steps: if a holder's machine dies, membership attaches this one elsewhere, and the wait ends. */
  async #answers(session: Session): Promise<boolean> {
    for (let withinMs = serverAnswersWithinMs; withinMs <= holderAnswersWithinMs; withinMs += serverAnswersWithinMs) {
      if (await session.answers(withinMs)) return true
      const isAttached = this.#deps.attached?.().includes(session.server) ?? false
      if (!session.isOpen || !isAttached) break
    }
    return false
  }

  /**
   * After the attached ones the others come in any order, so that the machines of a server that died spread over all
   * that are left.
   */
  #inOrder(): string[] {
    const servers = this.#deps.servers()
    const ordered = [...new Set([this.#preferred, ...(this.#deps.attached?.() ?? [])])].filter((server) =>
      servers.includes(server),
    )
    const left = servers.filter((server) => !ordered.includes(server))
    while (left.length > 0) ordered.push(...left.splice(randomInt(left.length), 1))
    return ordered
  }

  #sessionTo(server: string): Session {
    const credentials = this.#deps.credentials()
    const known = this.#sessions.get(server)
    if (known?.isOpen === true && isSame(known.credentials, credentials)) return known
    known?.finish()
    const session: Session = new Session(server, credentials, this.#deps.clock, (failure) => {
      this.lastFailure = failure ?? this.lastFailure
      this.#open.delete(session)
      if (this.#sessions.get(server) === session) this.#sessions.delete(server)
    })
    this.#sessions.set(server, session)
    this.#open.add(session)
    this.#beats ??= every(this.#deps.clock, serverBeatMs, () => this.#beat())
    return session
  }

  #beat(): void {
    const servers = this.#deps.servers()
    const attached = this.#deps.attached?.() ?? []
    for (const session of this.#open) {
      session.beat(attached.length > 0)
      // Dead, or no full peer any more. If nobody seems to live, what is open may be all there is.
      if (servers.length > 0 && !servers.includes(session.server)) session.leave()
    }
    const best = attached.find((server) => servers.includes(server))
    if (best === undefined || best === this.#preferred || --this.#beatsToReturn > 0) return
    this.#beatsToReturn = beatsPerReturn
    void this.#returnTo(this.#sessionTo(best))
  }

  /**
   * By a question of its own, so that no caller waits for a server that is still silent, and no watch moves to one that
   * is cut off.
   */
  async #returnTo(session: Session): Promise<void> {
    try {
      const { code, oldRevision } = await session.send(majorityQuestion, undefined)
      if (code === 200 && oldRevision === undefined) this.prefer(session)
    } catch (error) {
      if (!connectionLost.is(error)) throw error
    }
  }
}

const isSame = (one: Credentials, other: Credentials): boolean =>
  one.ca === other.ca && one.certificate === other.certificate && one.key === other.key
