// Connections to a kubelet: a plain request whose body streams, and one that is upgraded and then carries bytes both ways.
// A connection is never used again after an upgrade failed (CVE-2018-1002105).
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { request } from 'node:https'
import type { RequestOptions } from 'node:https'
import type { Duplex } from 'node:stream'
import { kubeletConnectTimeoutMs } from '../limits.ts'
import { enableKeepAlive } from '../repeating.ts'
import { failure, internalError } from '../status.ts'
import { requestTo } from './kubelet-connection.ts'
import type { StreamTarget } from './target.ts'

/** An upgraded connection, and what the kubelet sent right after its answer. */
export interface Upgraded {
  readonly socket: Duplex
  readonly head: Buffer
  /** Of the answer: they name the chosen protocol. */
  readonly headers: IncomingHttpHeaders
}

const mostRefusalBytes = 8 * 1024

function optionsOf(target: StreamTarget, method: string, headers: { readonly [name: string]: string }): RequestOptions {
  return { ...requestTo(target.endpoint, false), method, path: target.path, headers, timeout: kubeletConnectTimeoutMs }
}

/** A GET whose answer streams. Throws the Status of a refusal. */
export async function fetchStream(target: StreamTarget, signal: AbortSignal): Promise<IncomingMessage> {
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    const sent = request({ ...optionsOf(target, 'GET', {}), signal }, resolve)
    enableKeepAlive(sent)
    sent.on('socket', (socket) => socket.once('secureConnect', () => sent.setTimeout(0)))
    sent.on('timeout', () => sent.destroy(new RangeError('no answer in time')))
    sent.on('error', (error) => reject(unreachable(target, error)))
    sent.end()
  })
  if ((answer.statusCode ?? 500) < 300) return answer
  throw await refusalOf(answer)
}

/** Upgrades a connection to SPDY. Throws the Status of a refusal. */
export const dialSpdy = (target: StreamTarget, protocols: readonly string[]): Promise<Upgraded> =>
  dialUpgrade(target, 'POST', { upgrade: 'SPDY/3.1', ...(protocols.length === 0 ? {} : { 'x-stream-protocol-version': protocols.join(', ') }) })

/** Upgrades a connection to a WebSocket, for a client whose key and protocols these headers are. Throws the Status of a refusal. */
export const dialWebSocket = (target: StreamTarget, headers: { readonly [name: string]: string }): Promise<Upgraded> =>
  dialUpgrade(target, 'GET', { upgrade: 'websocket', ...headers })

function dialUpgrade(target: StreamTarget, method: string, headers: { readonly [name: string]: string }): Promise<Upgraded> {
  return new Promise((resolve, reject) => {
    const sent = request(optionsOf(target, method, { connection: 'Upgrade', ...headers }))
    enableKeepAlive(sent)
    sent.on('upgrade', (answer, socket, head) => {
      sent.setTimeout(0)
      socket.setTimeout(0)
      resolve({ socket, head, headers: answer.headers })
    })
    sent.on('response', (answer) => {
      refusalOf(answer).then(reject, reject)
    })
    sent.on('timeout', () => sent.destroy(new RangeError('no answer in time')))
    sent.on('error', (error) => reject(unreachable(target, error)))
    sent.end()
  })
}

function unreachable(target: StreamTarget, error: Error): Error {
  return internalError(`error dialing backend: ${target.endpoint.host}:${target.endpoint.port}: ${error.message}`)
}

async function refusalOf(answer: IncomingMessage): Promise<Error> {
  let text = ''
  for await (const chunk of answer) if (text.length < mostRefusalBytes) text += String(chunk)
  const code = answer.statusCode ?? 500
  const message = text.trim() === '' ? `the kubelet answered ${code}` : text.trim()
  if (code === 404) return failure(404, 'NotFound', message, {})
  return code === 400 ? failure(400, 'BadRequest', message) : internalError(message)
}
