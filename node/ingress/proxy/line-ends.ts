// Lets node:http read a response whose header lines end with LF alone, as CGI scripts write them (RFC 9112, section
// 2.2). Node's lenient parser would also accept ambiguous framing, so the strict one is given the head with CRLF.
import type { ClientRequest } from 'node:http'
import type { Readable } from 'node:stream'

/** A line feed without a carriage return before it. */
export const bareLineFeed = /(?<!\r)\n/

const [lineFeed, carriageReturn] = [0x0a, 0x0d]
/** Another head follows these. */
const interimStatus = /^HTTP\/1\.[01] 1(?!01)\d\d/
const statusChars = 'HTTP/1.1 100'.length

/** Adds the missing CRs to the heads of one response, as its bytes come. The body stays as it is. */
export class HeadRepair {
  /** The final head has ended. */
  isOver = false
  hasRepaired = false
  #beginning = ''
  #previous = 0
  #isLineEmpty = true

  /** The next bytes, as the parser is to get them. */
  pass(chunk: Buffer): Buffer {
    const parts: Buffer[] = []
    let from = 0
    for (let at = 0; at < chunk.length && !this.isOver; at++) {
      const byte = chunk[at] ?? 0
      if (byte === lineFeed && this.#previous !== carriageReturn) {
        parts.push(chunk.subarray(from, at), Buffer.of(carriageReturn))
        from = at
        this.hasRepaired = true
      }
      this.#follow(byte)
    }
    return parts.length === 0 ? chunk : Buffer.concat([...parts, chunk.subarray(from)])
  }

  #follow(byte: number): void {
    if (this.#beginning.length < statusChars) this.#beginning += String.fromCharCode(byte)
    if (byte === lineFeed && this.#isLineEmpty) {
      this.isOver = !interimStatus.test(this.#beginning)
      this.#beginning = ''
    }
    if (byte !== carriageReturn) this.#isLineEmpty = byte === lineFeed
    this.#previous = byte
  }
}

/**
 * Repairs the response to this request. Its connection is not used again if that was needed: the backend may not have
 * meant the LF as a line end, and what it sends next would become another client's answer.
 */
export function acceptBareLineFeeds(request: ClientRequest, socket: Readable): void {
  const repair = new HeadRepair()
  const { push }: { push: (this: Readable, chunk: Buffer | null) => boolean } = socket
  socket.push = (chunk: Buffer | null) => {
    const repaired = chunk === null ? null : repair.pass(chunk)
    if (repair.hasRepaired) request.shouldKeepAlive = false
    if (repair.isOver) socket.push = push
    return push.call(socket, repaired)
  }
}
