// What annotations make of a request and its answer without asking anybody: redirects, the path for the backend, CORS.
// Pure.
// Sources: ingress-nginx documentation, "Annotations"; nginx documentation, `rewrite`.
import { challengePrefix } from '../../model/challenges.ts'
import { encodeRawBytes, readTarget } from '../../model/ingress/paths.ts'
import type { Cors } from '../../model/ingress/settings.ts'
import { expanded, queryOf, type RequestFacts } from '../../model/ingress/variables.ts'
import type { Fields } from '../exchange.ts'
import { type HeaderEdits, valuesOf } from '../forwarding.ts'
import type { OwnAnswer } from '../types.ts'
import type { Policy } from './policy.ts'

/** Sends the client elsewhere. */
export const redirectTo = (status: number, location: string): OwnAnswer => ({
  status,
  why: `It is at ${encodeRawBytes(location)}`,
  headers: ['Location', location],
})

/** Sends HTTP to HTTPS; undefined for what came by HTTPS, and for ACME, which asks before there is a certificate. */
export function httpsRedirect({
  scheme,
  host,
  path,
  target,
}: Pick<RequestFacts, 'scheme' | 'host' | 'path' | 'target'>): OwnAnswer | undefined {
  return scheme === 'https' || path.startsWith(challengePrefix)
    ? undefined
    : redirectTo(308, `https://${host}${target}`)
}

/** A rewrite keeps the query behind its own, unless it ends with a question mark. */
function rewritten(template: string, facts: RequestFacts): string {
  const own = expanded(template.replace(/\?$/, ''), facts)
  const query = template.endsWith('?') ? '' : queryOf(facts.target)
  return query === '' ? own : `${own}${own.includes('?') ? '&' : '?'}${query}`
}

/** Where the policy sends a request instead of serving it. */
export function redirectOf({ redirect, rewrite }: Policy, facts: RequestFacts): OwnAnswer | undefined {
  if (redirect !== undefined) return redirectTo(redirect.status, expanded(redirect.to, facts))
  return rewrite !== undefined && /^(https?|\$scheme):\/\//.test(rewrite)
    ? redirectTo(302, rewritten(rewrite, facts))
    : undefined
}

/**
 * Path and query for the backend; undefined if the client has made a dot segment of a group, to leave the folder of the
 * rewrite.
 */
export function rewrittenTarget(template: string, facts: RequestFacts): string | undefined {
  const target = rewritten(template, facts).replace(/^\/*/, '/')
  return readTarget(target)?.target === target ? target : undefined
}

/** The headers that the policy sets for the backend. */
export function requestEdits({ upstreamHost, forwardedPrefix }: Policy, facts: RequestFacts): readonly HeaderEdits[] {
  const set: (readonly [string, string])[] = []
  if (upstreamHost !== undefined) set.push(['Host', expanded(upstreamHost, facts)])
  if (forwardedPrefix !== undefined) set.push(['X-Forwarded-Prefix', expanded(forwardedPrefix, facts)])
  return set.length === 0 ? [] : [{ set, add: [], remove: [] }]
}

function isOriginOf(pattern: string, origin: string): boolean {
  const [before = '', after] = pattern.split('*')
  if (after === undefined) return origin === pattern
  return (
    origin.startsWith(before) &&
    origin.endsWith(after) &&
    /^[a-z\d-]+$/.test(origin.slice(before.length, -after.length))
  )
}

/** What every answer to the request says of CORS; `isAllowed` if its origin may ask. */
export function corsOf(cors: Cors, headers: Fields): { readonly isAllowed: boolean; readonly edits: HeaderEdits } {
  const [origin = ''] = valuesOf(headers, 'origin')
  const isOpen = cors.origins.includes('*')
  const add = isOpen ? [] : [['Vary', 'Origin'] as const]
  const isAllowed = isOpen || cors.origins.some((pattern) => isOriginOf(pattern, origin.toLowerCase()))
  if (!isAllowed) return { isAllowed, edits: { set: [], add, remove: [] } }
  const set = Object.entries({
    // Never the client's own origin for `*`: with credentials, that would let every page read what its visitor may.
    'Access-Control-Allow-Origin': isOpen ? '*' : origin,
    ...(cors.withCredentials ? { 'Access-Control-Allow-Credentials': 'true' } : {}),
    'Access-Control-Allow-Methods': cors.methods,
    'Access-Control-Allow-Headers': cors.headers,
    ...(cors.exposed === undefined ? {} : { 'Access-Control-Expose-Headers': cors.exposed }),
    'Access-Control-Max-Age': String(cors.maxAgeSeconds),
  })
  return { isAllowed, edits: { set, add, remove: [] } }
}
