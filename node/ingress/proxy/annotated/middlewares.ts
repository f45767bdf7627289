// Applies the annotation for Traefik's middlewares to a request: redirects, the path for the backend, and headers.
// Pure. Source: Traefik documentation, "HTTP Middlewares".
import { replacementsOf } from '../../model/ingress/middlewares.ts'
import { readTarget } from '../../model/ingress/paths.ts'
import type { HeaderValues, Middlewares } from '../../model/ingress/settings.ts'
import type { RequestFacts } from '../../model/ingress/variables.ts'
import type { HeaderEdits } from '../forwarding.ts'
import type { OwnAnswer } from '../types.ts'
import { replaced, replacementPattern } from './patterns.ts'
import { redirectTo } from './rewriting.ts'

const notFound: OwnAnswer = { status: 404, why: 'No route serves this path.', headers: [] }

/** Whether RE2 takes all of their expressions. If not, the route is closed. */
export const areUsable = (middlewares: Middlewares | undefined): boolean =>
  middlewares === undefined || replacementsOf(middlewares).every((one) => replacementPattern(one) !== undefined)

/** What the proxy answers in place of the backend, if anything. */
export function middlewareAnswer(middlewares: Middlewares | undefined, facts: RequestFacts): OwnAnswer | undefined {
  for (const redirect of middlewares?.redirects ?? []) {
    const url = `${facts.scheme}://${facts.authority}${facts.target}`
    const location = replaced(redirect, url)
    if (location === url) continue
    // Clients repeat a request with its method and body only after 307 and 308.
    const [temporary, permanent] = facts.method === 'GET' ? [302, 301] : [307, 308]
    return redirectTo(redirect.permanent ? permanent : temporary, location)
  }
  return middlewares?.notFound === true ? notFound : undefined
}

/** The edits that set these headers, and remove those without a value. */
export function headerEdits(values: HeaderValues | undefined): readonly HeaderEdits[] {
  const entries = Object.entries(values ?? {})
  const set = entries.filter(([, value]) => value !== '')
  const remove = entries.filter(([, value]) => value === '').map(([name]) => name)
  return entries.length === 0 ? [] : [{ set, add: [], remove }]
}

/** What the backend is asked for. */
export interface BackendRequest {
  /** Path and query. */
  readonly target: string
  readonly edits: readonly HeaderEdits[]
}

/** Undefined if a change makes a dot segment, as stripping `/api` from `/api../x` does. */
export function backendRequest(middlewares: Middlewares | undefined, target: string): BackendRequest | undefined {
  if (middlewares === undefined) return { target, edits: [] }
  const { paths = [], requestHeaders } = middlewares
  const [, sent = '', query = ''] = /^([^?]*)(.*)$/s.exec(target) ?? []
  const stripped: string[] = []
  let path = sent
  for (const change of paths) {
    const normal = readTarget(path)?.path ?? path
    if ('strip' in change) {
      const prefix = change.strip.find((one) => normal.startsWith(one))
      if (prefix === undefined) continue
      stripped.push(prefix)
      // The rest keeps its spelling, so that an encoded slash stays encoded.
      path = (path.startsWith(prefix) ? path : normal).slice(prefix.length)
    } else {
      const next = replaced(change, path)
      path = next === path && replaced(change, normal) !== normal ? replaced(change, normal) : next
    }
    path = path.replace(/^\/*/, '/')
    if (readTarget(path)?.target !== path) return undefined
  }
  // A client must not choose the prefix from which the backend builds its links.
  const add = stripped.map((prefix) => ['X-Forwarded-Prefix', prefix] as const)
  const prefixes = paths.length === 0 ? [] : [{ set: [], add, remove: ['X-Forwarded-Prefix'] }]
  return { target: path + query, edits: [...prefixes, ...headerEdits(requestHeaders)] }
}
