// Applies the options of a route to an exchange: the request ID, HSTS, compression and the access log.
import { randomUUID } from 'node:crypto'
import { PassThrough, type Transform, type Writable } from 'node:stream'
import { encodeRawBytes } from '../../model/ingress/paths.ts'
import type { SiteOptions } from '../../model/ingress/site-options.ts'
import type { AccessEntry } from '../../model/traffic/types.ts'
import { type Exchange, type Fields, flow } from '../exchange.ts'
import { schemeOf, valuesOf, withHeader } from '../forwarding.ts'
import { hostName } from '../routing.ts'
import { acceptsGzip, gzipHeaders, gzipWhole, isCompressible, openGzipStream, withVary } from './compression.ts'
import { CountedExchange, type CountResponse } from './counted-exchange.ts'

/** A site with options, and where its requests are recorded. */
export interface Site {
  readonly namespace: string
  readonly options: SiteOptions
  readonly count: CountResponse
  readonly log: (entry: AccessEntry) => void
}

/** Longer texts are cut off in the access log. */
const maxChars = { method: 20, host: 253, path: 1_000, header: 200 }

/** The client's ID is kept, as it may come from a proxy in front, unless it could do harm in a log. */
function requestIdOf(headers: Fields): string {
  const sent = valuesOf(headers, 'x-request-id').join()
  return /^[\w.:=+/@-]{1,128}$/.test(sent) ? sent : randomUUID()
}

/** An exchange of a route that has options. */
export class SiteExchange extends CountedExchange {
  readonly #site: Site
  /** Compresses or only measures a streamed body. */
  #filter: Transform | undefined
  #bytes = 0

  constructor(inner: Exchange, site: Site) {
    super(inner, site.count)
    this.#site = site
    if (site.options.requestId) this.client = { ...inner.client, requestId: requestIdOf(inner.headers) }
    inner.onOver(() => {
      this.#filter?.destroy()
      if (this.status !== 101) this.#log()
    })
  }

  override get answer(): Writable {
    return this.#filter ?? this.inner.answer
  }

  override begin(status: number, message: string, original: Fields, hasBody: boolean): boolean {
    const { headers, wantsGzip } = this.#prepare(status, original)
    const isStreamed = hasBody && status !== 101 && !this.isOver
    const gzip = wantsGzip && isStreamed ? openGzipStream() : undefined
    if (!super.begin(status, message, gzip === undefined ? headers : gzipHeaders(headers), hasBody)) {
      gzip?.destroy()
      return false
    }
    if (gzip !== undefined) this.#passThrough(gzip)
    else if (isStreamed && this.#site.options.accessLog !== false)
      this.#passThrough(new PassThrough({ highWaterMark: 1 }))
    // A WebSocket may stay open for days.
    if (status === 101) this.#log()
    return true
  }

  override answerWhole(status: number, message: string, original: Fields, plain: string): boolean {
    const { headers, wantsGzip } = this.#prepare(status, original)
    const body = wantsGzip ? gzipWhole(plain) : plain
    const sent = wantsGzip ? [...gzipHeaders(headers), 'Content-Length', String(body.length)] : headers
    this.#bytes = this.method === 'HEAD' ? 0 : body.length
    return super.answerWhole(status, message, sent, body)
  }

  override end(trailers: Fields): void {
    if (this.#filter === undefined) this.inner.end(trailers)
    else this.#filter.once('end', () => this.inner.end(trailers)).end()
  }

  #prepare(status: number, original: Fields): { readonly headers: Fields; readonly wantsGzip: boolean } {
    const { hsts, compression } = this.#site.options
    const { requestId } = this.client
    let headers = original
    if (requestId !== undefined) headers = withHeader(headers, 'X-Request-ID', requestId)
    // RFC 6797, section 7.2, forbids it over plain HTTP.
    if (hsts !== false && schemeOf(this.client) === 'https')
      headers = withHeader(headers, 'Strict-Transport-Security', hsts)
    if (!compression || !isCompressible(status, headers)) return { headers, wantsGzip: false }
    return { headers: withVary(headers), wantsGzip: this.method !== 'HEAD' && acceptsGzip(this.headers) }
  }

  #passThrough(filter: Transform): void {
    this.#filter = filter
    filter.on('error', () => this.abort())
    filter.on('data', (chunk: Buffer) => (this.#bytes += chunk.length))
    flow(filter, this.inner.answer)
  }

  #log(): void {
    const { namespace, options, log } = this.#site
    if (options.accessLog === false) return
    // Query strings often hold tokens, and a referer has that of the previous page.
    const shown = (url: string): string => (options.accessLog === 'with-query' ? url : url.replace(/[?#].*/s, ''))
    const header = (name: string): string | undefined =>
      valuesOf(this.headers, name).map(encodeRawBytes)[0]?.slice(0, maxChars.header)
    const referer = header('referer')
    log({
      v: 1,
      time: new Date().toISOString(),
      namespace,
      host: hostName(this.client.host).slice(0, maxChars.host),
      client: this.client.address,
      method: this.method.slice(0, maxChars.method),
      path: shown(encodeRawBytes(this.target)).slice(0, maxChars.path),
      status: this.status,
      bytes: this.#bytes,
      durationMs: Math.round(performance.now() - this.startMs),
      referer: referer === undefined ? undefined : shown(referer),
      userAgent: header('user-agent'),
      requestId: this.client.requestId,
    })
  }
}
