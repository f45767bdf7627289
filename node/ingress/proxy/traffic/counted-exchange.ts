// Wraps an exchange to count its response, whether a backend or the proxy itself sends it.
import type { Readable, Writable } from 'node:stream'
import type { Exchange, Fields } from '../exchange.ts'
import type { ClientFacts } from '../forwarding.ts'

/** Counts one response of a site. */
export type CountResponse = (status: number, seconds: number) => void

/** The status that nginx records for a client that left before its response. */
const clientClosed = 499

/** Counts when the headers are sent, so that downloads and WebSockets do not distort the latency. */
export class CountedExchange implements Exchange {
  readonly method: string
  readonly target: string
  readonly path: string | undefined
  readonly upgrade: string | undefined
  readonly headers: Fields
  readonly hasBody: boolean
  client: ClientFacts
  protected readonly inner: Exchange
  protected readonly startMs = performance.now()
  /** Zero until it is counted. */
  protected status = 0
  readonly #count: CountResponse

  constructor(inner: Exchange, count: CountResponse) {
    this.method = inner.method
    this.target = inner.target
    this.path = inner.path
    this.upgrade = inner.upgrade
    this.headers = inner.headers
    this.hasBody = inner.hasBody
    this.client = inner.client
    this.inner = inner
    this.#count = count
    inner.onOver(() => this.#countOnce(clientClosed))
  }

  get body(): Readable {
    return this.inner.body
  }

  get answer(): Writable {
    return this.inner.answer
  }

  get isBegun(): boolean {
    return this.inner.isBegun
  }

  get isOver(): boolean {
    return this.inner.isOver
  }

  trailers(): Fields {
    return this.inner.trailers()
  }

  hint(headers: Fields): void {
    this.inner.hint?.(headers)
  }

  begin(status: number, message: string, headers: Fields, hasBody: boolean): boolean {
    const isSent = this.inner.begin(status, message, headers, hasBody)
    if (isSent) this.#countOnce(status)
    return isSent
  }

  answerWhole(status: number, message: string, headers: Fields, body: string): boolean {
    const isSent = this.inner.answerWhole(status, message, headers, body)
    if (isSent) this.#countOnce(status)
    return isSent
  }

  end(trailers: Fields): void {
    this.inner.end(trailers)
  }

  abort(): void {
    this.#countOnce(502)
    this.inner.abort()
  }

  onOver(listener: () => void): void {
    this.inner.onOver(listener)
  }

  #countOnce(status: number): void {
    if (this.status !== 0) return
    this.status = status
    this.#count(status, (performance.now() - this.startMs) / 1_000)
  }
}
