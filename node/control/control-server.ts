// The daemon's own door for the command `shoal`: HTTP over a unix socket that only its owner may open. Routes are handed in;
// this file knows requests, answers and errors, and nothing of clusters.
import { chmodSync, existsSync, rmSync } from 'node:fs'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { connect } from 'node:net'
import { dirname } from 'node:path'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { type ControlCaller, edgeHeader } from '../base/control.ts'
import { ShoalError } from '../base/errors.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
import { directoryInUse } from '../store/errors.ts'
import { controlBodyBytes } from './limits.ts'

/** One request, decoded. */
export interface ControlCall {
  /** What the pattern's `*` matched, decoded. */
  readonly argument: string
  readonly query: URLSearchParams
  /** Its method, and its path with the query, as they came. */
  readonly line?: { readonly method: string; readonly target: string }
  readonly headers?: IncomingMessage['headers']
  /** Who asks through the API server; absent on the socket. */
  readonly caller?: ControlCaller
  /** Parsed JSON body; undefined when there was none. */
  readonly body: () => Promise<unknown>
  /** The body as it comes. */
  readonly stream: Readable
}

/** A route: `POST /tokens`, or `DELETE /tokens/*`; `*` is for all that no other is for. A string is answered as text, a stream as its bytes, everything else as JSON. */
export type ControlRoutes = { readonly [route: string]: (call: ControlCall) => Promise<unknown> }

interface Exchange {
  readonly request: IncomingMessage
  readonly response: ServerResponse
}

/** The answer of another daemon. A route that returns it has it passed on as it is, also if it is a refusal. */
export class Relayed {
  readonly #answer: IncomingMessage

  constructor(answer: IncomingMessage) {
    this.#answer = answer
  }

  get isOk(): boolean {
    return this.#answer.statusCode === 200
  }

  text(): Promise<string> {
    return text(this.#answer)
  }

  sendAs(response: ServerResponse): Promise<void> {
    const { statusCode = 500, headers } = this.#answer
    return pipeline(this.#answer, response.writeHead(statusCode, { 'content-type': headers['content-type'] }))
  }
}

/** The JSON of a request; undefined if it has no body. */
export async function readBody(request: Readable): Promise<unknown> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of request) {
    const part = chunk as Buffer
    bytes += part.length
    if (bytes > controlBodyBytes) throw new RangeError(`the body is over ${controlBodyBytes} bytes`)
    chunks.push(part)
  }
  const json = Buffer.concat(chunks).toString()
  return json === '' ? undefined : (JSON.parse(json) as unknown)
}

/** Whether somebody listens on the socket; one that a killed daemon left behind refuses. */
function answers(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path)
    socket.once('connect', () => {
      socket.destroy()
      resolve(true)
    })
    socket.once('error', () => resolve(false))
  })
}

export class ControlServer implements Startable {
  readonly #path: string
  readonly #routes: () => ControlRoutes
  readonly #logger: Logger
  #server: Server | undefined

  /** `routes` is asked at each request: they change when the daemon becomes a member. */
  constructor(path: string, routes: () => ControlRoutes, logger: Logger) {
    this.#path = path
    this.#routes = routes
    this.#logger = logger
  }

  /** Throws SHOAL_DATA_DIRECTORY_IN_USE when another daemon answers behind the same door, and leaves that one alone. */
  async start(): Promise<void> {
    if (await answers(this.#path)) throw directoryInUse.make({ directory: dirname(this.#path) })
    rmSync(this.#path, { force: true })
    const server = createServer((request, response) => void answerRequest(this.#routes(), request.url ?? '/', { request, response }, this.#logger))
    server.prependListener('request', (_, response) => void response.setHeader(edgeHeader, '1'))
    // An image takes as long as it takes.
    server.requestTimeout = 0
    this.#server = server
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject)
      server.listen(this.#path, resolve)
    })
    chmodSync(this.#path, 0o600)
  }

  async stop(): Promise<void> {
    const server = this.#server
    this.#server = undefined
    if (server === undefined) return
    server.closeAllConnections()
    await new Promise<void>((resolve) => server.close(() => resolve()))
    if (existsSync(this.#path)) rmSync(this.#path)
  }
}

/** Answers a request for `target`, its path and query, by these routes. Whatever goes wrong is the answer. */
export async function answerRequest(routes: ControlRoutes, target: string, { request, response }: Exchange, logger: Logger): Promise<void> {
  try {
    await handle(routes, target, { request, response })
  } catch (error) {
    refuse(response, error, logger)
  }
}

async function handle(routes: ControlRoutes, target: string, { request, response }: Exchange): Promise<void> {
  const { method = 'GET', headers } = request
  const url = new URL(target, 'http://shoal')
  const found = find(routes, method, url.pathname)
  if (found === undefined) {
    response.writeHead(404, { 'content-type': 'application/json' }).end(JSON.stringify({ error: `the daemon does not know ${request.method} ${url.pathname} in its present state` }))
    return
  }
  const answer = await found.run({ argument: found.argument, query: url.searchParams, line: { method, target }, headers, body: () => readBody(request), stream: request })
  // What breaks off destroys the connection, so that nobody takes a part for all of it.
  if (answer instanceof Relayed) await answer.sendAs(response)
  else if (answer instanceof Readable) await pipeline(answer, response.writeHead(200, { 'content-type': 'application/octet-stream' }))
  else if (typeof answer === 'string') response.writeHead(200, { 'content-type': 'text/plain' }).end(answer)
  else response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(answer ?? {}))
}

function find(routes: ControlRoutes, method: string, path: string): { readonly run: ControlRoutes[string]; readonly argument: string } | undefined {
  const exact = routes[`${method} ${path}`]
  if (exact !== undefined) return { run: exact, argument: '' }
  const cut = path.lastIndexOf('/')
  const pattern = routes[`${method} ${path.slice(0, cut)}/*`]
  if (pattern !== undefined) return { run: pattern, argument: decodeURIComponent(path.slice(cut + 1)) }
  const rest = routes['*']
  return rest === undefined ? undefined : { run: rest, argument: '' }
}

function refuse(response: ServerResponse, error: unknown, logger: Logger): void {
  if (response.headersSent) {
    logger.warn('an answer on the control socket broke off', { error })
    response.destroy()
    return
  }
  const { status, body } = refusalOf(error, logger)
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body))
}

/** The answer to a request whose route has thrown. */
export function refusalOf(error: unknown, logger: Logger): { readonly status: number; readonly body: object } {
  if (error instanceof ShoalError) return { status: 409, body: { error: `${error.message}. ${error.remedy} (${error.code})`, code: error.code } }
  const isInput = error instanceof SyntaxError || error instanceof RangeError
  if (!isInput) logger.error('a request on the control socket failed', { error })
  return { status: isInput ? 400 : 500, body: { error: error instanceof Error ? error.message : 'the request failed' } }
}
