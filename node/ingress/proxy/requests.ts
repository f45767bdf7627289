// Writes a request of HTTP/1.1 to a backend, and holds its body to its framing: a byte more would begin a request that
// no route has admitted. Source: RFC 9112, sections 3, 6 and 7.
import type { Socket } from 'node:net'
import { atEndOfTurn } from '../../platform/turn.ts'
import { type Fields, type Sent, whenWhole } from './exchange.ts'
import { fromClient, isFieldValue, isToken, valuesOf } from './forwarding.ts'

/** A request as a backend gets it. */
export interface BackendRequest {
  readonly method: string
  readonly path: string
  /** Their Content-Length, or its absence, decides the framing of a body. */
  readonly headers: Fields
  /** Undefined if there is no body. */
  readonly content?: Pick<Sent, 'body' | 'trailers'> | undefined
}

/** Servers want to be told that these have no body. RFC 9110, section 8.6. */
const withContent: ReadonlySet<string> = new Set(['POST', 'PUT', 'PATCH'])
const target = /^(?:\/[!-~\x80-\xff]*|\*)$/
const framingName = /^(?:host|content-length|transfer-encoding)$/i

/** The lines of all fields but those that frame a request; undefined if one cannot be written. */
function linesOf(fields: Fields): string | undefined {
  let lines = ''
  for (let at = 0; at + 1 < fields.length; at += 2) {
    const name = fields[at] ?? ''
    const value = fields[at + 1] ?? ''
    if (!isToken(name) || !isFieldValue(value)) return undefined
    if (!framingName.test(name)) lines += `${name}: ${value}\r\n`
  }
  return lines
}

function lengthOf(headers: Fields): number | undefined {
  const [length] = valuesOf(headers, 'content-length')
  return length === undefined ? undefined : Number(length)
}

function framingOf({ method, headers, content }: BackendRequest): string {
  const length = lengthOf(headers)
  if (content === undefined) return length !== undefined || withContent.has(method) ? 'Content-Length: 0\r\n' : ''
  return length === undefined ? 'Transfer-Encoding: chunked\r\n' : `Content-Length: ${length}\r\n`
}

/** The head of the request, a character for each byte; undefined if version 1.1 has no way to write it. */
export function headOf(request: BackendRequest, defaultHost: string): string | undefined {
  const { method, path, headers } = request
  const lines = linesOf(headers)
  if (lines === undefined || !isToken(method) || !target.test(path)) return undefined
  const host = valuesOf(headers, 'host').at(-1) ?? defaultHost
  return `${method} ${path} HTTP/1.1\r\nhost: ${host}\r\n${lines}${framingOf(request)}\r\n`
}

type WriteCallback = (error?: NodeJS.ErrnoException | null) => void

/**
 * A backend that refuses an upload often resets the connection right after its response, and Node would discard that
 * at the next write. Such a write stays pending instead, until the reading side finds the end of the connection.
 */
export function readOnAfterReset(socket: Socket): void {
  const write = socket._write.bind(socket)
  const writev = socket._writev?.bind(socket)
  socket._write = (chunk, encoding, done) => write(chunk, encoding, unlessReset(done))
  if (writev !== undefined) socket._writev = (chunks, done) => writev(chunks, unlessReset(done))
}

function unlessReset(done: WriteCallback): WriteCallback {
  return (error) => {
    if (error?.code !== 'EPIPE' && error?.code !== 'ECONNRESET') done(error)
  }
}

const corked: Socket[] = []

function flush(): void {
  for (const socket of corked.splice(0)) socket.uncork()
}

/**
 * Sends the small writes of one turn of the event loop together, at its end. Each write wakes another process, which
 * evicts the proxy from the CPU's caches, so requests are cheaper if no write comes between them.
 */
export function writeInBatch(socket: Socket, bytes: string | Buffer): void {
  if (socket.writableCorked === 0) {
    if (corked.push(socket) === 1) atEndOfTurn(flush)
    socket.cork()
  }
  socket.write(bytes, 'latin1')
}

/**
 * Sends a body as fast as the backend takes it. `ended` learns whether it was sent whole or broke its framing. The
 * result stops that and discards the rest, since the client's next request comes behind it.
 */
export function sendBody(
  socket: Socket,
  headers: Fields,
  content: Pick<Sent, 'body' | 'trailers'>,
  ended: (isWhole: boolean) => void,
): () => void {
  const { body } = content
  let bytesLeft = lengthOf(headers)
  let isStopped = false
  const resume = (): void => void body.resume()
  const isFull = (): boolean => socket.writableLength >= socket.writableHighWaterMark
  const send = (chunk: Buffer): void => {
    // An empty chunk would end the body.
    if (chunk.length === 0) return
    if (bytesLeft === undefined) {
      for (const part of [`${chunk.length.toString(16)}\r\n`, chunk, '\r\n']) writeInBatch(socket, part)
    } else {
      bytesLeft -= chunk.length
      if (bytesLeft < 0) return ended(false)
      writeInBatch(socket, chunk)
    }
    if (isFull()) socket.uncork()
    if (isFull()) body.pause()
  }
  socket.on('drain', resume)
  body.on('data', send).resume()
  whenWhole(body, () => {
    if (isStopped) return
    if (bytesLeft !== undefined) return ended(bytesLeft === 0)
    const trailers = linesOf(fromClient(content.trailers()))
    if (trailers !== undefined) writeInBatch(socket, `0\r\n${trailers}\r\n`)
    ended(trailers !== undefined)
  })
  return () => {
    isStopped = true
    socket.off('drain', resume)
    body.off('data', send).resume()
  }
}
