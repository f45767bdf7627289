// Connects handlers to the declared routes. A handler gets its request decoded, and only if the caller may make it.
import type { Readable } from 'node:stream'
import { assert } from '../../protocol/base/assert.ts'
import type { ControlRoutes } from './control-server.ts'
import { needsAdminCertificate } from './errors.ts'
import type { ControlRequest, Route } from './route.ts'
import { controlRoutes } from './routes.ts'

type Routes = typeof controlRoutes
type Key = keyof Routes

/** What the handler of each route gets. */
export type Requests = { readonly [Name in Key]: Awaited<ReturnType<Routes[Name]['read']>> }

type AnswerTo<Request> =
  Request extends ControlRequest<infer Answer> ? (Answer extends Readable ? Readable : Answer) : never

type Handlers = {
  readonly [Name in Key]?: (request: Requests[Name]) => Promise<AnswerTo<ReturnType<Routes[Name]['request']>>>
}

const declared: { readonly [Name in Key]: Omit<Route<never, Requests[Name], unknown>, 'request'> } = controlRoutes

const isKey = (name: string): name is Key => Object.hasOwn(declared, name)

function entryOf<Name extends Key>(handlers: Handlers, key: Name): readonly [string, ControlRoutes[string]] {
  const route = declared[key]
  const handler = handlers[key]
  assert(handler !== undefined, 'a handler')
  const run: ControlRoutes[string] = async (call) => {
    const request = await route.read(call)
    const what = route.needsOwner?.(request)
    if (what !== undefined && call.caller?.isOwner === false) throw needsAdminCertificate.make({ what })
    return handler(request)
  }
  return [route.name, run]
}

/** These handlers, as the control server takes them. */
export function handling(handlers: Handlers): ControlRoutes {
  const keys = Object.keys(handlers).filter(isKey)
  return Object.fromEntries(keys.map((key) => entryOf(handlers, key)))
}

/** Routes that this daemon refuses with an error, without reading the request. */
export function refusing(keys: readonly Key[], error: () => Error): ControlRoutes {
  return Object.fromEntries(keys.map((key) => [declared[key].name, () => Promise.reject(error())]))
}
