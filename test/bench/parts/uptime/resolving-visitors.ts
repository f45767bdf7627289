// Visitors who find the site through DNS. One resolves the name each second and keeps the response for its TTL. Every
// address that any of them still knows gets requests, and nobody tries a second address, so this is the worst case.
import { once } from 'node:events'
import { request } from 'node:http'
import type { Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { NameServer } from '../../../support/public-dns/name-server.ts'
import type { Visit } from './outcome.ts'

const resolveEveryMs = 1_000
const requestEveryMs = 250
/** A request that takes longer has failed. */
const timeoutMs = 5_000

/** Visitors come from the moment of construction until {@link ResolvingVisitors.stop}. */
export class ResolvingVisitors {
  /** By address: when the last visitor forgets it. */
  readonly #expiriesMs = new Map<string, number>()
  readonly #visits: Promise<Visit>[] = []
  readonly #host: string
  readonly #dial: (address: string) => Socket
  readonly #loops: Promise<unknown>
  #isStopped = false

  /** `dial` opens a connection to port 80. */
  constructor(host: string, server: NameServer, dial: (address: string) => Socket) {
    this.#host = host
    this.#dial = dial
    this.#loops = Promise.all([this.#resolve(server), this.#browse()])
  }

  /** The addresses that some visitor still uses. */
  get addresses(): readonly string[] {
    return [...this.#expiriesMs].filter(([, atMs]) => atMs > performance.now()).map(([address]) => address)
  }

  /** Resolves when all requests have ended. */
  async stop(): Promise<readonly Visit[]> {
    this.#isStopped = true
    await this.#loops
    return Promise.all(this.#visits)
  }

  async #resolve(server: NameServer): Promise<void> {
    while (!this.#isStopped) {
      const records = await server.records(this.#host)
      const nowMs = performance.now()
      for (const { value, ttlSeconds } of records) this.#expiriesMs.set(value, nowMs + ttlSeconds * 1_000)
      if (records.length === 0)
        this.#visits.push(Promise.resolve({ kind: 'read', fromMs: nowMs, toMs: nowMs, failure: 'no address' }))
      await sleep(resolveEveryMs)
    }
  }

  async #browse(): Promise<void> {
    while (!this.#isStopped) {
      this.#visits.push(...this.addresses.map((address) => this.#visit(address)))
      await sleep(requestEveryMs)
    }
  }

  async #visit(address: string): Promise<Visit> {
    const fromMs = performance.now()
    const failure = await this.#get(address).then(
      (status) => (status === 200 ? undefined : `${address}: status ${status}`),
      (error) => `${address}: ${String(error.cause ?? error)}`,
    )
    return { kind: 'read', fromMs, toMs: performance.now(), failure }
  }

  async #get(address: string): Promise<number> {
    const signal = AbortSignal.timeout(timeoutMs)
    const outgoing = request({ host: this.#host, signal, createConnection: () => this.#dial(address) }).end()
    const [response] = await once(outgoing, 'response')
    outgoing.on('error', (error) => response.destroy(error))
    await text(response)
    return response.statusCode
  }
}
