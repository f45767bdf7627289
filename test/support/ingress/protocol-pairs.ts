// A client and a backend for each protocol that the proxy speaks, so that one case can run through every pair of them.
import { once } from 'node:events'
import http from 'node:http'
import http2 from 'node:http2'
import https from 'node:https'
import type { Server } from 'node:net'
import type { Readable, Writable } from 'node:stream'

/** What clients speak. */
export const clientProtocols = ['http', 'https', 'h2c', 'h2'] as const
/** One of them. */
export type ClientProtocol = (typeof clientProtocols)[number]

/** Values of the annotation `backend-protocol`. */
export const backendProtocols = ['http', 'https', 'grpc', 'grpcs'] as const
/** One of them. */
export type BackendProtocol = (typeof backendProtocols)[number]

/** What the responses of both versions have in common. */
export interface BackendResponse extends Writable {
  writeHead(status: number, headers?: http.OutgoingHttpHeaders): this
  writeEarlyHints(hints: { readonly link: string }): void
  addTrailers(trailers: http.OutgoingHttpHeaders): void
}

/** Answers in either version. */
export type Handler = (request: http.IncomingMessage | http2.Http2ServerRequest, response: BackendResponse) => unknown

const maxHeaderSize = 100_000
const maxHeaderListPairs = 1_000

/** A server that does not listen yet. */
export function createBackend(protocol: BackendProtocol, pair: { cert: string; key: string }, handle: Handler): Server {
  if (protocol === 'http') return http.createServer({ maxHeaderSize }, handle)
  if (protocol === 'https') return https.createServer({ ...pair, maxHeaderSize }, handle)
  const options = { ...pair, maxHeaderListPairs }
  return protocol === 'grpc' ? http2.createServer(options, handle) : http2.createSecureServer(options, handle)
}

/** A request of a case. */
export interface CaseRequest {
  readonly method?: string
  readonly path?: string
  readonly headers?: http.OutgoingHttpHeaders
  /** Its length is unknown unless the headers state it. */
  readonly body?: Buffer
}

/** A response whose head has come. */
export interface CaseResponse {
  readonly status: number | undefined
  readonly headers: http.IncomingHttpHeaders
  /** The Link header of each 103. */
  readonly hints: readonly unknown[]
  readonly body: Readable
  readonly trailers: () => http.IncomingHttpHeaders
}

/** Has one connection. */
export interface Client {
  readonly ask: (request?: CaseRequest) => Promise<CaseResponse>
  readonly close: () => void
}

function http1Client(library: typeof http | typeof https, port: number, host: string): Client {
  const agent = new library.Agent({ keepAlive: true, maxSockets: 1, servername: host, rejectUnauthorized: false })
  const ask: Client['ask'] = ({ method, path, headers, body } = {}) =>
    new Promise((resolve, reject) => {
      const hints: unknown[] = []
      const to = { host: '127.0.0.1', port, agent, maxHeaderSize }
      const request = library.request({ ...to, method, path, headers: { host, ...headers } })
      request.on('error', reject)
      request.on('information', (head) => head.statusCode === 103 && hints.push(head.headers['link']))
      request.on('response', (got) => {
        resolve({ status: got.statusCode, headers: got.headers, hints, body: got, trailers: () => got.trailers })
      })
      if (body !== undefined) request.write(body)
      request.end()
    })
  return { ask, close: () => agent.destroy() }
}

function http2Client(url: string, host: string): Client {
  const session = http2.connect(url, { servername: host, rejectUnauthorized: false, maxHeaderListPairs })
  session.on('error', () => session.destroy())
  const ask: Client['ask'] = async ({ method = 'GET', path = '/', headers, body } = {}) => {
    const hints: unknown[] = []
    let trailers: http.IncomingHttpHeaders = {}
    const fields = { ':authority': host, ':method': method, ':path': path, ...headers }
    const stream = session.request(fields, { endStream: body === undefined })
    stream.on('error', () => stream.destroy())
    stream.on('headers', (head) => head[':status'] === 103 && hints.push(head['link']))
    stream.on('trailers', (received) => (trailers = received))
    if (body !== undefined) stream.end(body)
    const [head = {}]: http2.IncomingHttpHeaders[] = await once(stream, 'response')
    return { status: Number(head[':status']), headers: head, hints, body: stream, trailers: () => trailers }
  }
  return { ask, close: () => session.destroy() }
}

/** A client of a proxy on loopback. */
export function createClient(protocol: ClientProtocol, port: number, host: string): Client {
  if (protocol === 'http') return http1Client(http, port, host)
  if (protocol === 'https') return http1Client(https, port, host)
  return http2Client(`${protocol === 'h2' ? 'https' : 'http'}://127.0.0.1:${port}`, host)
}
