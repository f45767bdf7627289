// The visitor of `bench power-cuts`: writes one row after another, and remembers which were acknowledged.
import { deepEqual, equal } from 'node:assert/strict'
import { once } from 'node:events'
import { request } from 'node:http'
import type { Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { webHost } from './project.ts'

const writeEveryMs = 500
const timeoutMs = 5_000
/** Covers a minute's wait after a failed ACME validation. */
const patienceMs = 180_000

/** Repeats an attempt until it succeeds. Gives up with its last error. */
export async function retrying<T>(what: string, attempt: () => Promise<T>): Promise<T> {
  const untilMs = performance.now() + patienceMs
  for (;;) {
    try {
      return await attempt()
    } catch (cause) {
      if (performance.now() > untilMs) throw new Error(`waited ${patienceMs / 1000} s for ${what}`, { cause })
    }
    await sleep(250)
  }
}

/** A client of the site. */
export class Visitor {
  /** Opens a connection to the site. */
  dial: () => Socket
  /** How many writes have been acknowledged. */
  writes = 0
  #expected: number[] = []
  #lastId = 0

  constructor(dial: () => Socket) {
    this.dial = dial
  }

  /** The body of a successful response. */
  async get(host: string, path: string): Promise<string> {
    const signal = AbortSignal.timeout(timeoutMs)
    const outgoing = request({ headers: { host }, path, signal, createConnection: this.dial }).end()
    const [response] = await once(outgoing, 'response')
    outgoing.on('error', (error) => response.destroy(error))
    const body = await text(response)
    equal(response.statusCode, 200, `${host}${path}: ${response.statusCode} ${body}`)
    return body
  }

  /** Waits until a write is acknowledged, and returns the row's id. */
  write(): Promise<number> {
    return retrying('the site to accept a write', () => this.#writeOnce())
  }

  /** Writes until the signal aborts. */
  async keepWriting(signal: AbortSignal): Promise<void> {
    // Writes may fail here, since the site is being stopped or switched off.
    while (!signal.aborted) await Promise.allSettled([this.#writeOnce(), sleep(writeEveryMs)])
  }

  /** The ids in the database. */
  async rows(): Promise<ReadonlySet<number>> {
    return new Set(JSON.parse(await retrying('the rows', () => this.get(webHost, '/cgi-bin/shop/rows'))))
  }

  /** Stops expecting the rows after this one, because the owner restores a backup. */
  forgetAfter(id: number): void {
    this.#expected = this.#expected.filter((each) => each <= id)
  }

  /** Throws unless the site accepts a write and has every acknowledged row. */
  async check(): Promise<void> {
    await this.write()
    const stored = await this.rows()
    deepEqual({ lostRows: this.#expected.filter((id) => !stored.has(id)) }, { lostRows: [] })
  }

  async #writeOnce(): Promise<number> {
    const id = ++this.#lastId
    equal(await this.get(webHost, `/cgi-bin/shop/write?${id}`), String(id))
    this.#expected.push(id)
    this.writes++
    return id
  }
}
