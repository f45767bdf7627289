// What becomes of a request: a Service answers it, or the proxy does, which sends it elsewhere or refuses it. Joins the
// routes of Ingresses with the rules of Gateways, which share the usual ports; the more specific one answers. Pure: the
// chance that picks a backend is passed in.
import { readTarget } from '../model/ingress/paths.ts'
import { wayOfRule, wayWithoutRule } from './gateway/way.ts'
import { type Candidate, findRule, goesBefore, indexRules, type RuleIndex } from './gateway-rules.ts'
import { findRoute, hasPrefix, indexRoutes, type Route, type RouteIndex, type TableNews } from './routing.ts'
import type { Question, Way } from './types.ts'

/** A way, with the route of an Ingress or the rule of a Gateway that leads there. */
export type FoundWay = Way & { readonly route?: Route; readonly rule?: Candidate }

export interface WayIndex {
  readonly routes: RouteIndex
  readonly rules: RuleIndex
}

const noGateways = { listeners: [], routes: [] }

export const indexWays = ({ routes, gateways = noGateways }: TableNews): WayIndex => ({
  routes: indexRoutes(routes),
  rules: indexRules(gateways),
})

/** The way of a request. `chance` gives a number from 0 up to 1. */
export function findWay({ routes, rules }: WayIndex, asked: Question, chance: () => number): FoundWay {
  const path = asked.path ?? readTarget(asked.target)?.path ?? ''
  const route = asked.isUsualPort ? findRoute(routes, asked.host, path) : undefined
  const found = findRule(rules, asked.port, asked.host, asked)
  // A pattern, which is blind to case, may fit beyond the path that its Ingress has claimed.
  if (found !== undefined && (route === undefined || goesBefore(found, route) || !hasPrefix(path, route.path)))
    return { rule: found, ...wayOfRule(found, asked, chance) }
  return route === undefined ? wayWithoutRule(rules, asked) : { kind: 'target', target: route, route }
}
