// Repeats a request towards another server and passes its answer on as it comes: for proxies to Pods, Services and Nodes, and for groups of
// the API that others serve. Which headers go with it says passed-headers.ts.
import { request as requestHttp } from 'node:http'
import type { ClientRequest, IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import { request as requestHttps } from 'node:https'
import type { RequestOptions } from 'node:https'
import { Readable } from 'node:stream'
import type { Duplex } from 'node:stream'
import { numberIn, stringIn } from '../objects/access.ts'
import { isObject } from '../objects/encoding.ts'
import type { Json, JsonObject } from '../objects/json.ts'
import type { Answer, Call } from './call.ts'
import { kubeletConnectTimeoutMs, mostAnswerBytes, upstreamKeepAliveMs } from './limits.ts'
import { answerHeaders, requestHeaders } from './passed-headers.ts'
import { failure, internalError, serviceUnavailable } from './status.ts'

/** Where to: options for Node's HTTP clients. */
export interface Upstream {
  readonly scheme: 'http' | 'https'
  readonly options: RequestOptions & { readonly rejectUnauthorized: boolean }
  /** The request fails if the server sends nothing for this long. With 0, the default, there is no limit. */
  readonly maxSilenceMs?: number
}

/** Ends the request if its server is gone without closing the connection, as a deleted Pod or a dead machine is. */
export function enableKeepAlive(request: ClientRequest): void {
  request.on('socket', (socket) => socket.setKeepAlive(true, upstreamKeepAliveMs))
}

/** Sends the request there, with more headers. Throws ServiceUnavailable when nobody answers. */
export async function repeatRequest(call: Call, upstream: Upstream, more: OutgoingHttpHeaders = {}): Promise<Answer> {
  const { options } = upstream
  const { length, pieces } = await bodyOf(call)
  const headers = {
    accept: '*/*', 'user-agent': call.userAgent, ...(call.body.contentType === '' ? {} : { 'content-type': call.body.contentType }),
    ...requestHeaders(call.headers ?? {}), host: `${options.host}:${options.port}`, ...length, ...more,
  }
  const connecting = { agent: options.agent ?? false, signal: call.signal(), timeout: kubeletConnectTimeoutMs }
  const repeated = { ...upstream, options: { ...options, ...connecting, method: call.method, headers } }
  const answer = await send(repeated, Readable.from(pieces))
  const { 'content-type': contentType = 'application/octet-stream', ...passed } = answerHeaders(answer.headers)
  return { kind: 'stream', code: answer.statusCode ?? 502, contentType: String(contentType), headers: passed, chunks: answer }
}

/** The object in another server's answer. Throws what the server refuses with, or ServiceUnavailable for what is no answer of an API. */
export async function answeredObject(answer: Answer): Promise<JsonObject> {
  if (answer.kind !== 'stream') throw internalError('the answer is not that of another server')
  const chunks: Uint8Array[] = []
  let bytes = 0
  for await (const chunk of answer.chunks) {
    bytes += chunk.length
    if (bytes > mostAnswerBytes) throw serviceUnavailable('the answer is too large', 0)
    chunks.push(chunk)
  }
  const text = Buffer.concat(chunks).toString()
  const value = jsonIn(text)
  if (value === undefined) throw serviceUnavailable(`the server answered ${answer.code}: ${text.slice(0, 200)}`, 0)
  if (answer.code >= 300) throw failure(numberIn(value, 'code') ?? answer.code, stringIn(value, 'reason'), stringIn(value, 'message'))
  return value
}

function jsonIn(text: string): JsonObject | undefined {
  try {
    const value: Json = JSON.parse(text)
    return isObject(value) ? value : undefined
  } catch {
    return undefined
  }
}

/** What is sent, and the header that says how long it is. */
interface SentBody {
  readonly length: OutgoingHttpHeaders
  readonly pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>
}

const nothing: SentBody = { length: { 'content-length': '0' }, pieces: [] }

/** A body goes on as it comes: what people upload through a proxy may be longer than any object. */
async function bodyOf({ method, headers, body }: Call): Promise<SentBody> {
  if (method === 'GET' || method === 'HEAD') return nothing
  if (body.pieces === undefined) {
    const bytes = body.value === undefined ? await body.bytes() : Buffer.from(JSON.stringify(body.value))
    return { length: { 'content-length': String(bytes.length) }, pieces: [bytes] }
  }
  const pieces = body.pieces()
  const length = headers?.['content-length']
  if (length !== undefined) return { length: { 'content-length': length }, pieces }
  // Only its beginning tells whether there is any.
  const first = await pieces.next()
  return first.done === true ? nothing : { length: { 'transfer-encoding': 'chunked' }, pieces: joined(first.value, pieces) }
}

async function* joined(first: Uint8Array, others: AsyncGenerator<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield first
  yield* others
}

function send({ scheme, options, maxSilenceMs = 0 }: Upstream, body: Readable): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const sent = scheme === 'https' ? requestHttps(options, resolve) : requestHttp(options, resolve)
    let awaited = 'connection'
    const onConnected = (): void => {
      awaited = 'answer'
      sent.setTimeout(maxSilenceMs)
    }
    enableKeepAlive(sent)
    sent.on('socket', (socket) => socket.once(scheme === 'https' ? 'secureConnect' : 'connect', onConnected))
    sent.on('timeout', () => sent.destroy(new RangeError(`no ${awaited} in time`)))
    sent.on('error', (error) => reject(serviceUnavailable(`error trying to reach service: ${error.message}`, 0)))
    body.on('error', (error) => sent.destroy(error))
    // A server may answer and hang up before it has read everything.
    sent.on('close', () => body.destroy())
    body.pipe(sent)
  })
}

/** A connection that another server has upgraded, or its answer if it did not. */
export type Raised = { readonly answer: IncomingMessage; readonly socket: Duplex; readonly head: Buffer } | { readonly refusal: IncomingMessage }

/** Asks another server to upgrade a connection. Throws ServiceUnavailable if nobody answers. The connection serves nothing else, whatever comes of it (CVE-2018-1002105). */
export function raiseConnection({ scheme, options }: Upstream, headers: OutgoingHttpHeaders): Promise<Raised> {
  return new Promise((resolve, reject) => {
    const sent = (scheme === 'https' ? requestHttps : requestHttp)({ ...options, method: 'GET', headers: { ...headers, host: `${options.host}:${options.port}` }, agent: options.agent ?? false, timeout: kubeletConnectTimeoutMs })
    enableKeepAlive(sent)
    sent.on('upgrade', (answer, socket, head) => {
      socket.setTimeout(0)
      resolve({ answer, socket, head })
    })
    sent.on('response', (refusal) => resolve({ refusal }))
    sent.on('timeout', () => sent.destroy(new RangeError('no answer in time')))
    sent.on('error', (error) => reject(serviceUnavailable(`error trying to reach service: ${error.message}`, 0)))
    sent.end()
  })
}
