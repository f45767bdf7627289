// Lets bytes above ASCII in the target of a request pass the parser of node:http, which has no option for that. curl
// sends them in a query, and nginx forwards them. They are masked before the parser reads them, and restored after.
// The parser alone decides where a request ends: a mask keeps the length, and neither adds nor removes a delimiter.
// Only a request that begins a chunk is known to begin there, so one that is pipelined in the same chunk is not masked.
import type { IncomingMessage } from 'node:http'

const mask = '_'
const space = 0x20
const firstAboveAscii = 0x80
const aboveAscii = /[\x80-\xff]/g

/** Empty lines may come before a method (RFC 9112, section 2.2). */
const beforeTarget: ReadonlySet<number | undefined> = new Set(Buffer.from('\r\nABCDEFGHIJKLMNOPQRSTUVWXYZ-'))

/** What is needed of a request that the parser has read. */
export type ParsedRequest = Pick<IncomingMessage, 'url' | 'complete'>

/** Follows the requests of one connection. */
export class RawTargets {
  #reading: 'method' | 'target' | 'rest' = 'method'
  /** As the client wrote it, a character for each byte. The parser's limit for a head bounds it. */
  #target = ''
  #isMasked = false
  #previous: ParsedRequest | undefined

  /** Changes the chunk in place. Call it with each chunk before the parser reads it. */
  mask(chunk: Buffer): void {
    if (this.#previous?.complete === true) {
      this.#previous = undefined
      this.#reading = 'method'
    }
    const start = this.#reading === 'method' ? this.#skipMethod(chunk) : 0
    if (this.#reading === 'target') this.#maskTarget(chunk, start)
  }

  /** Gives the request its own target back. False if something else was masked: then it must not be served. */
  restore(request: ParsedRequest): boolean {
    const isRight = !this.#isMasked || request.url === this.#target.replace(aboveAscii, mask)
    if (isRight && this.#isMasked) request.url = this.#target
    this.#previous = request
    this.#reading = 'rest'
    this.#target = ''
    this.#isMasked = false
    return isRight
  }

  /** Returns where the target begins. */
  #skipMethod(chunk: Buffer): number {
    let end = 0
    while (beforeTarget.has(chunk[end])) end++
    if (end < chunk.length) this.#reading = chunk[end] === space ? 'target' : 'rest'
    return end + 1
  }

  #maskTarget(chunk: Buffer, start: number): void {
    let end = start
    while ((chunk[end] ?? space) > space) end++
    this.#target += chunk.toString('latin1', start, end)
    if (end < chunk.length) this.#reading = 'rest'
    for (let at = start; at < end; at++) {
      if ((chunk[at] ?? space) < firstAboveAscii) continue
      chunk[at] = mask.charCodeAt(0)
      this.#isMasked = true
    }
  }
}
