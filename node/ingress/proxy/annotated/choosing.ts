// Who serves a request of a route with a canary or with cookie affinity, and the cookie that keeps the client there.
// Pure: chance is passed in. All peers read a cookie alike. Source: ingress-nginx documentation, "Canary" and "Session
// Affinity".
import { hash } from 'node:crypto'
import type { Affinity, Canary } from '../../model/ingress/settings.ts'
import type { Backend } from '../../../network/proxy/model.ts'
import type { Fields } from '../exchange.ts'
import { valuesOf } from '../forwarding.ts'
import type { Target } from '../types.ts'
import { hasHeaderPattern } from './patterns.ts'

/** Tells nothing of the cluster's names and addresses at a glance. */
const digest = (text: string): string => hash('sha256', text).slice(0, 16)
const markOf = ({ address, port }: Backend): string => digest(`${address}:${port}`)

function cookieOf(headers: Fields, name: string): string | undefined {
  const cookies = valuesOf(headers, 'cookie')
    .flatMap((value) => value.split(';'))
    .map((cookie) => cookie.trim())
  return cookies.find((cookie) => cookie.startsWith(`${name}=`))?.slice(name.length + 1)
}

/** An affinity cookie is a key for the endpoint, a dot, and a mark of the Service. */
function keyFor({ service }: Target, affinity: Affinity, headers: Fields): string | undefined {
  const [key, mark] = cookieOf(headers, affinity.cookie)?.split('.') ?? []
  return mark === digest(service) ? key : undefined
}

const alwaysOrNever = (value: string | undefined): boolean | undefined =>
  value === 'always' ? true : value === 'never' ? false : undefined

function byHeader(rule: Canary, headers: Fields): boolean | undefined {
  const [value] = rule.header === undefined ? [] : valuesOf(headers, rule.header)
  if (value === undefined) return undefined
  if (rule.headerValue !== undefined) return value === rule.headerValue || undefined
  return rule.headerPattern === undefined ? alwaysOrNever(value) : hasHeaderPattern(rule, value) || undefined
}

/** The route's own Service or its canary, which gets nothing while it has no endpoint. */
export function chooseService(
  main: Target,
  canary: Target,
  rule: Canary,
  affinity: Affinity | undefined,
  headers: Fields,
  chance: number,
): Target {
  if (canary.backends.length === 0) return main
  const stay =
    rule.isSticky && affinity !== undefined
      ? [main, canary].find((target) => keyFor(target, affinity, headers) !== undefined)
      : undefined
  const asked =
    byHeader(rule, headers) ?? alwaysOrNever(rule.cookie === undefined ? undefined : cookieOf(headers, rule.cookie))
  if (asked !== undefined) return asked ? canary : main
  return stay ?? (chance < rule.part ? canary : main)
}

/** Where a request goes, and what its answer says for the next. */
export interface Stay {
  /** All endpoints, the client's own first. */
  readonly order: readonly Backend[]
  /** The value of the cookie if this endpoint answers; undefined if the client has the right one. */
  cookieFor(backend: Backend): string | undefined
}

/** Keeps a client with its endpoint. `fresh` is a random text for one that has none yet. */
export function stayOf(target: Target, affinity: Affinity, headers: Fields, fresh: string): Stay {
  const known = keyFor(target, affinity, headers)
  const key = known ?? digest(fresh)
  // A key is the mark of an endpoint, or else finds one by rendezvous hashing: then a new endpoint takes its share of
  // the clients.
  const scored = target.backends.map((backend) => ({
    backend,
    score: markOf(backend) === key ? '' : digest(key + markOf(backend)),
  }))
  const order = scored.sort((a, b) => (a.score < b.score ? -1 : 1)).map(({ backend }) => backend)
  const cookieFor = (backend: Backend): string | undefined => {
    const isHome = target.backends.some((one) => markOf(one) === key)
    const hasFailed = order[0] === undefined || markOf(backend) !== markOf(order[0])
    const isPinned = (affinity.isPersistent && !isHome) || (affinity.changesOnFailure && hasFailed)
    const next = isPinned ? markOf(backend) : key
    return next === known ? undefined : `${next}.${digest(target.service)}`
  }
  return { order, cookieFor }
}

/** The header Set-Cookie for a value. */
export function cookieHeader(affinity: Affinity, value: string, path: string, isEncrypted: boolean): string {
  const { cookie, maxAgeSeconds, domain, sameSite, isSecure } = affinity
  return [
    `${cookie}=${value}`,
    `Path=${affinity.path ?? path}`,
    ...(maxAgeSeconds === undefined ? [] : [`Max-Age=${maxAgeSeconds}`]),
    ...(domain === undefined ? [] : [`Domain=${domain}`]),
    ...(isSecure || isEncrypted ? ['Secure'] : []),
    'HttpOnly',
    ...(sameSite === undefined ? [] : [`SameSite=${sameSite}`]),
  ].join('; ')
}
