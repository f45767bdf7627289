// Reads one response of HTTP/1.1 from the bytes of a connection, as they come. Pure, and strict: whatever two readers
// could frame in two ways is malformed, since the next bytes of the connection would be another client's answer.
// Source: RFC 9112, sections 4 to 7 and 9.3. Lines of the head may end with LF alone (section 2.2), but such a response
// is the last of its connection.
import { ingressHeaderBytes } from '../../network/limits.ts'
import type { Fields } from './exchange.ts'
import { valuesOf, withoutBlanks } from './forwarding.ts'

/** The head of a final response. */
export interface ResponseHead {
  readonly status: number
  readonly message: string
  readonly headers: Fields
  /** All of its body, a character for each byte, if that came together with it. */
  readonly whole: string | undefined
}

/** Whom a reader tells. */
export interface ResponseSink {
  /** The headers of 103 Early Hints. */
  hints?(headers: Fields): void
  head(head: ResponseHead): void
  /** The bytes are valid only during the call. */
  body(part: Buffer): void
}

/** `chunkEnd` is the line end behind the data of a chunk; `rest` is a body that ends with its connection. */
type State = 'head' | 'counted' | 'chunkSize' | 'chunk' | 'chunkEnd' | 'trailers' | 'rest' | 'whole' | 'malformed'

/** The pattern of well-formed header lines. */
const fieldLines = String.raw`(?:[\w!#$%&'*+.^|~\x60-]+:[\t -~\x80-\xff]*\r\n)*`
const wellFormedHead = new RegExp(String.raw`^HTTP/1\.[01] [1-9]\d\d(?: [\t -~\x80-\xff]*)?\r\n${fieldLines}$`)
const wellFormedTrailers = new RegExp(String.raw`^\r\n${fieldLines}$`)
const chunkSizeLine = /^([\da-f]{1,12})[\t ]*(?:;[\t -~\x80-\xff]*)?$/i
const bareLineFeed = /(?<!\r)\n/
const lineEnd = Buffer.from('\r\n')
const blankLine = Buffer.from('\r\n\r\n')
/** Where the parts of a status line begin. */
const [minorAt, statusAt, messageAt] = [7, 9, 13]

/** The fields behind the first line of a text that is well formed. */
function fieldsIn(text: string): string[] {
  const fields: string[] = []
  for (let at = text.indexOf('\n') + 1; at < text.length;) {
    const colon = text.indexOf(':', at)
    const next = text.indexOf('\n', colon) + 1
    fields.push(text.slice(at, colon), withoutBlanks(text, colon + 1, next - lineEnd.length))
    at = next
  }
  return fields
}

/** How long the backend will keep the connection, by its headers; 0 if it does not. */
function keptMsOf(headers: Fields, isVersion0: boolean): number {
  const options = valuesOf(headers, 'connection').join().toLowerCase()
  if (options.includes('close') || (isVersion0 && !options.includes('keep-alive'))) return 0
  const seconds = /timeout=(\d+)/i.exec(valuesOf(headers, 'keep-alive')[0] ?? '')?.[1]
  return seconds === undefined ? Number.POSITIVE_INFINITY : Number(seconds) * 1_000
}

export class ResponseReader {
  /** What came behind a body in chunks. */
  trailers: Fields = []
  /** Once the response is whole: for how long its connection takes another request. */
  keptMs = 0
  readonly #sink: ResponseSink
  readonly #isForHead: boolean
  readonly #mayUpgrade: boolean
  #state: State = 'head'
  #hadBareLineFeed = false
  /** Bytes that the body or its chunk still has. */
  #left = 0
  /** The beginning of a line or a head whose end has not come. */
  #begun: Buffer | undefined

  /** With `mayUpgrade`, 101 is a final response, whose body is all that follows. */
  constructor(sink: ResponseSink, method: string, mayUpgrade = false) {
    this.#mayUpgrade = mayUpgrade
    this.#sink = sink
    this.#isForHead = method === 'HEAD'
  }

  /** Whether the end of the connection would be the end of the response. */
  get endsWithConnection(): boolean {
    return this.#state === 'rest'
  }

  /** Takes the next bytes, and keeps no hold of them. */
  read(chunk: Buffer): 'incomplete' | 'malformed' | 'whole' {
    const bytes = this.#begun === undefined ? chunk : Buffer.concat([this.#begun, chunk])
    this.#begun = undefined
    let at = 0
    while (at < bytes.length && this.#state !== 'whole' && this.#state !== 'malformed') at = this.#step(bytes, at)
    // Nobody has asked for what follows.
    if (at < bytes.length) this.keptMs = 0
    return this.#state === 'whole' || this.#state === 'malformed' ? this.#state : 'incomplete'
  }

  /** Reads one part; answers where the next begins. */
  #step(bytes: Buffer, at: number): number {
    const state = this.#state
    if (state === 'counted' || state === 'chunk' || state === 'rest') return this.#readBody(bytes, at)
    if (state === 'head') return this.#findHead(bytes, at)
    const ending = state === 'trailers' ? blankLine : lineEnd
    const end = bytes.indexOf(ending, at)
    if ((end < 0 ? bytes.length : end) - at > ingressHeaderBytes) return this.#enter('malformed', at)
    if (end < 0) return this.#keep(bytes.subarray(at), bytes.length)
    const next = end + ending.length
    if (state === 'chunkEnd') return this.#enter(end === at ? 'chunkSize' : 'malformed', next)
    if (state === 'chunkSize') return this.#readChunkSize(bytes.toString('latin1', at, end), end)
    const text = bytes.toString('latin1', at, end + lineEnd.length)
    if (!wellFormedTrailers.test(text)) return this.#enter('malformed', next)
    this.trailers = fieldsIn(text)
    return this.#enter('whole', next)
  }

  #findHead(bytes: Buffer, at: number): number {
    const strictEnd = bytes.indexOf(blankLine, at)
    const latestEnd = Math.min(strictEnd < 0 ? bytes.length : strictEnd, at + ingressHeaderBytes)
    const text = bytes.toString('latin1', at, latestEnd + blankLine.length)
    const ending = /\n\r?\n/.exec(text)
    if (ending === null) {
      const isTooLong = bytes.length - at > ingressHeaderBytes
      return isTooLong ? this.#enter('malformed', at) : this.#keep(bytes.subarray(at), bytes.length)
    }
    const head = text.slice(0, ending.index + ending[0].length)
    this.#hadBareLineFeed ||= bareLineFeed.test(head)
    const strict = this.#hadBareLineFeed ? head.replaceAll(/\r?\n/g, '\r\n') : head
    return this.#readHead(strict.slice(0, -lineEnd.length), bytes, at + head.length)
  }

  #enter(state: State, next: number): number {
    this.#state = state
    return next
  }

  /** What can never become a head is not waited for: its backend may wait too. */
  #keep(begun: Buffer, next: number): number {
    const text = begun.toString('latin1')
    const isHopeless = this.#state === 'head' ? !'HTTP/1.'.startsWith(text.slice(0, minorAt)) : bareLineFeed.test(text)
    if (isHopeless) return this.#enter('malformed', next)
    this.#begun = Buffer.from(begun)
    return next
  }

  #readHead(text: string, bytes: Buffer, next: number): number {
    const status = Number(text.slice(statusAt, messageAt - 1))
    if (!wellFormedHead.test(text)) return this.#enter('malformed', next)
    const message = text.slice(messageAt, text.indexOf('\r'))
    const headers = fieldsIn(text)
    if (status < 200) return this.#readInterim({ status, message, headers, whole: undefined }, next)
    const [lengths, codings] = [valuesOf(headers, 'content-length'), valuesOf(headers, 'transfer-encoding')]
    const [length] = lengths
    if (length !== undefined && (lengths.length > 1 || codings.length > 0 || !/^\d{1,15}$/.test(length)))
      return this.#enter('malformed', next)
    const hasNoBody = this.#isForHead || status === 204 || status === 304
    const isChunked = codings.length > 0 && /(?:^|,)[\t ]*chunked$/i.test(codings.join())
    this.#left = hasNoBody ? 0 : Number(length ?? Number.POSITIVE_INFINITY)
    const whole = next + this.#left <= bytes.length ? bytes.toString('latin1', next, next + this.#left) : undefined
    this.#state = whole !== undefined ? 'whole' : isChunked ? 'chunkSize' : length === undefined ? 'rest' : 'counted'
    // Some servers send the body all the same, and the next client would take it for its answer.
    const mayBeFollowed = this.#isForHead || (hasNoBody && (codings.length > 0 || Number(length) > 0))
    const isLast = mayBeFollowed || this.#mayUpgrade || this.#hadBareLineFeed || this.#state === 'rest'
    this.keptMs = isLast ? 0 : keptMsOf(headers, text[minorAt] === '0')
    this.#sink.head({ status, message, headers, whole })
    return next + (whole?.length ?? 0)
  }

  #readInterim(head: ResponseHead, next: number): number {
    if (head.status === 103) this.#sink.hints?.(head.headers)
    if (head.status !== 101) return next
    if (!this.#mayUpgrade || valuesOf(head.headers, 'upgrade').length === 0) return this.#enter('malformed', next)
    this.#left = Number.POSITIVE_INFINITY
    this.#sink.head(head)
    return this.#enter('rest', next)
  }

  #readChunkSize(line: string, end: number): number {
    const size = chunkSizeLine.exec(line)?.[1]
    if (size === undefined) return this.#enter('malformed', end)
    this.#left = Number.parseInt(size, 16)
    // The end of the last chunk's line stays, so that trailers end with a blank line even if there are none.
    return this.#left === 0 ? this.#enter('trailers', end) : this.#enter('chunk', end + lineEnd.length)
  }

  #readBody(bytes: Buffer, at: number): number {
    const end = Math.min(bytes.length, at + this.#left)
    this.#left -= end - at
    if (this.#left === 0) this.#state = this.#state === 'chunk' ? 'chunkEnd' : 'whole'
    this.#sink.body(bytes.subarray(at, end))
    return end
  }
}
