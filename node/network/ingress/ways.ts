// What becomes of a request: a Service answers it, or the proxy does, which sends it elsewhere or refuses it. Joins the routes of
// Ingresses with the rules of Gateways, which share the usual ports; the more specific one answers. Pure: the chance that picks a
// backend is passed in.
import { crossOriginEdits, crossOriginHeaders, isPreflight } from './cross-origin.ts'
import { editedTarget, findRule, goesBefore, indexRules, locationOf, type RuleIndex, shareOf } from './gateway-rules.ts'
import { findRoute, indexRoutes, type RouteIndex, type TableNews } from './routing.ts'
import type { Target } from './types.ts'

export type Way =
  | { readonly kind: 'target'; readonly target: Target }
  | { readonly kind: 'answer'; readonly status: number; readonly why: string; readonly headers: readonly string[] }

export interface WayIndex {
  readonly routes: RouteIndex
  readonly rules: RuleIndex
}

/** A request as far as its way depends on it. */
export interface Question {
  readonly method: string
  /** Path and query. */
  readonly target: string
  readonly headers: readonly string[]
  /** Without port, in lower case. */
  readonly host: string
  readonly port: number
  /** Came by a port that Ingress has. */
  readonly isUsualPort: boolean
  readonly isEncrypted: boolean
}

const noGateways = { listeners: [], routes: [] }

export const indexWays = ({ routes, gateways = noGateways }: TableNews): WayIndex => ({ routes: indexRoutes(routes), rules: indexRules(gateways) })

const refused = (status: number, why: string): Way => ({ kind: 'answer', status, why, headers: [] })

/** The way of a request. `chance` gives a number from 0 up to 1. */
export function findWay({ routes, rules }: WayIndex, asked: Question, chance: () => number): Way {
  const route = asked.isUsualPort ? findRoute(routes, asked.host, asked.target) : undefined
  const found = findRule(rules, asked.port, asked.host, asked)
  if (found === undefined || (route !== undefined && !goesBefore(found, route))) return route === undefined ? refused(404, 'No rule of an Ingress or HTTPRoute is for this host and path.') : { kind: 'target', target: route }
  const share = shareOf(found.rule, chance())
  if (share === undefined) return refused(500, 'The rule of the HTTPRoute names no backend.')
  const { redirect, crossOrigin, fault, path, target, mirrors = [] } = share
  const allowed = crossOrigin === undefined ? [] : crossOriginHeaders(crossOrigin, asked.method, asked.headers).flat()
  if (crossOrigin !== undefined && isPreflight(asked.method, asked.headers)) return { kind: 'answer', status: 204, why: '', headers: allowed }
  if (redirect !== undefined) {
    const location = locationOf(redirect, asked, found.match)
    return { kind: 'answer', status: redirect.status, why: `It is at ${location}`, headers: ['Location', location, ...allowed] }
  }
  if (target === undefined) return refused(500, fault ?? 'The rule of the HTTPRoute names no backend.')
  const edited = path === undefined ? {} : { target: editedTarget(asked.target, path, found.match) }
  const copies = mirrors.filter(({ part }) => chance() < part).map((mirror): Target => ({ ...mirror.target, ...edited }))
  return {
    kind: 'target',
    target: {
      ...target, ...edited, ...(copies.length === 0 ? {} : { copies }),
      ...(crossOrigin === undefined ? {} : { answerEdits: [crossOriginEdits(crossOrigin, asked.method, asked.headers), ...target.answerEdits ?? []] }),
    },
  }
}
