// Speaks to a daemon, or to the yard, over its unix socket: HTTP with JSON bodies. A refusal becomes an error with the
// daemon's own words.
import { type ClientRequest, type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { dirname, basename } from 'node:path'
import { messageOf, type ShoalError } from '../base/errors.ts'
import type { ControlRequest } from '../control/route.ts'
import { failureCode } from '../platform/failures.ts'
import { daemonForbidden, daemonUnreachable, requestRefused } from './errors.ts'

/** One way to a daemon: its socket, or its API server. */
export interface Endpoint {
  readonly open: (head: Required<Pick<ControlRequest, 'method' | 'path' | 'headers'>>) => ClientRequest
  readonly unreachable: (error: unknown) => Error
  readonly refused: (status: number, body: unknown) => Error
}

/** Marks the refusal of a daemon that does not have the route. */
export const unknownRouteCode = 'unknown route'

/** Longest path that a unix socket's address holds. */
const longestSocketPath = 107

/** Sends one request and answers the parsed JSON (or the text of another content type). */
export function controlRequest<Answer = unknown>(socket: string, options: ControlRequest<Answer>): Promise<Answer> {
  // A longer path is reached through this process's own folder, one entry below.
  let socketPath = socket
  if (socket.length > longestSocketPath) {
    try {
      process.chdir(dirname(socket))
    } catch (error) {
      return Promise.reject(unopened(socket, error))
    }
    socketPath = basename(socket)
  }
  const endpoint: Endpoint = {
    open: ({ headers, ...head }) => request({ ...head, socketPath, headers: { ...headers, connection: 'keep-alive' }, agent: false }),
    unreachable: (error) => unopened(socket, error),
    refused: (status, body) => requestRefused.make({ ...refusal(body), ...(status === 404 ? { code: unknownRouteCode } : {}) }),
  }
  return sendRequest(endpoint, options)
}

/** The same through any endpoint. */
export async function sendRequest<Answer = unknown>(endpoint: Endpoint, options: ControlRequest<Answer>): Promise<Answer> {
  const contentType = options.stream === undefined ? 'application/json' : 'application/octet-stream'
  const outgoing = endpoint.open({ method: options.method ?? 'GET', path: options.path, headers: { ...options.headers, 'content-type': contentType } })
  const response = await responseTo(outgoing, endpoint, options)
  const { statusCode = 500 } = response
  if (options.takesStream === true && statusCode < 300) return response as Answer
  try {
    const content = await text(response).catch((error: unknown) => Promise.reject(endpoint.unreachable(error)))
    const isJson = (response.headers['content-type'] ?? '').startsWith('application/json')
    const body: unknown = isJson && content !== '' ? JSON.parse(content) : content
    if (statusCode >= 300) throw endpoint.refused(statusCode, body)
    // The one place where the daemon is trusted to answer what the path promises.
    return body as Answer
  } finally {
    // The rest of a file that was refused is not sent.
    outgoing.destroy()
  }
}

function responseTo(outgoing: ClientRequest, endpoint: Endpoint, options: ControlRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    outgoing.once('response', resolve)
    if (options.onSocket !== undefined) outgoing.once('socket', options.onSocket)
    if (options.timeoutMs !== undefined) outgoing.setTimeout(options.timeoutMs, () => outgoing.destroy(new TypeError(`no answer within ${options.timeoutMs} ms`)))
    outgoing.on('error', (error) => reject(endpoint.unreachable(error)))
    const { stream } = options
    if (stream !== undefined) {
      // What cannot be read to its end is told as it is, and nobody takes the part that was sent for all of it.
      stream.on('error', (error) => {
        reject(error)
        outgoing.destroy()
      })
      // A daemon may answer before the first byte of the stream.
      outgoing.flushHeaders()
      outgoing.once('socket', (connection) => {
        if (connection.connecting) connection.once('connect', () => stream.pipe(outgoing))
        else stream.pipe(outgoing)
      })
    } else outgoing.end(options.body === undefined ? undefined : JSON.stringify(options.body))
  })
}

/** Why nothing came of a request: a folder that may not be entered says nothing of the daemon behind it. */
function unopened(socket: string, error: unknown): ShoalError {
  const code = failureCode(error)
  if (code === 'EACCES') return daemonForbidden.make({ socket }, error)
  return daemonUnreachable.make({ socket, reason: code === 'ENOENT' ? 'there is no such socket' : messageOf(error) }, error)
}

/** The daemon's words, and the code of the error behind them if it has one. */
export function refusal(body: unknown): { readonly message: string; readonly code?: string } {
  if (typeof body === 'object' && body !== null && 'error' in body && typeof body.error === 'string') {
    return { message: body.error, ...('code' in body && typeof body.code === 'string' ? { code: body.code } : {}) }
  }
  return { message: typeof body === 'string' && body !== '' ? body : 'the request was refused' }
}
