// Runs a route of the control socket for a request that came through the API server, which has already allowed it.
// Bodies and answers are streams, and a refusal has the same form as on the socket.
import { addAbortSignal, Readable } from 'node:stream'
import type { Answer, Call } from '../apiserver/call.ts'
import type { AllowedCommand } from '../apiserver/commands/gate.ts'
import type { Logger } from '../base/logger.ts'
import { memberStarts } from './errors.ts'
import { type ControlRoutes, readBody, refusalOf } from './control-server.ts'

/** The peer that answers. */
export interface AnsweringPeer {
  readonly name: string
  /** None while the peer starts. */
  readonly routes: ControlRoutes
  readonly logger: Logger
}

function jsonAnswer(code: number, value: unknown): Answer {
  return { kind: 'text', code, contentType: 'application/json', text: JSON.stringify(value) }
}

async function* piecesOf({ body, signal }: Call): AsyncGenerator<Uint8Array> {
  yield* body.pieces?.() ?? []
  // Over HTTP/2 a body that was cut off ends like a complete one.
  signal().throwIfAborted()
}

/** The same stream, destroyed when the client goes away or its credential is revoked. */
function tiedTo(call: Call, stream: Readable): Readable {
  // Whoever reads the stream gets the error. One that nobody reads must not end the daemon.
  stream.on('error', () => undefined)
  return addAbortSignal(call.signal(), stream)
}

/** What the route answers. Throws only if the client has gone. */
export async function runCommand(
  { name, routes, logger }: AnsweringPeer,
  { call, route, argument, caller }: AllowedCommand,
): Promise<Answer> {
  const { query, headers = {} } = call
  const stream = tiedTo(call, Readable.from(piecesOf(call), { objectMode: false }))
  try {
    const run = routes[route]
    if (run === undefined) throw memberStarts.make({ name })
    const answer = await run({ argument, query, headers, caller, stream, body: () => readBody(stream) })
    if (answer instanceof Readable)
      return { kind: 'stream', code: 200, contentType: 'application/octet-stream', chunks: tiedTo(call, answer) }
    if (typeof answer === 'string') return { kind: 'text', code: 200, contentType: 'text/plain', text: answer }
    return jsonAnswer(200, answer ?? {})
  } catch (error) {
    if (call.signal().aborted) throw error
    const { status, body } = refusalOf(error, logger)
    return jsonAnswer(status, body)
  }
}
