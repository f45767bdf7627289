// A request at the control socket's routes without the socket.
import { ok } from 'node:assert/strict'
import { Readable } from 'node:stream'
import type { ControlCall, ControlRoutes } from '../../../node/control/control-server.ts'

export interface Asked {
  readonly argument?: string
  readonly query?: string
  readonly body?: unknown
  readonly stream?: Readable
}

/** What the route answers; it has to be there. */
export function ask(routes: ControlRoutes, route: string, asked: Asked = {}): Promise<unknown> {
  const run = routes[route] ?? routes['*']
  ok(run, `no route ${route}`)
  const call: ControlCall = { argument: asked.argument ?? '', query: new URLSearchParams(asked.query), body: () => Promise.resolve(asked.body), stream: asked.stream ?? Readable.from(['archive']) }
  return run(call)
}
