// Makes the rules of the proxy's table out of those of HTTPRoutes and GRPCRoutes: what they match, what they change,
// and who gets the requests. Pure. Source: Gateway API reference, HTTPRouteRule, GRPCRouteRule and their filters.
import { goDurationMs } from '../../../base/durations.ts'
import { type BackendView, matchesOf, type RuleView } from '../../model/gateway/routes.ts'
import type {
  CorsFilter,
  HeaderModifier,
  HttpFilter,
  HttpMatch,
  HttpRule,
  PathModifier,
  RequestRedirect,
} from '../../model/gateway/types.ts'
import { normalPath } from '../../model/ingress/paths.ts'
import type { HeaderEdits } from '../forwarding.ts'
import type {
  CrossOrigin,
  GatewayRule,
  Mirror,
  PathEdit,
  Redirect,
  RuleMatch,
  Share,
  ValueMatch,
} from '../gateway-table.ts'
import type { Target } from '../types.ts'
import type { Reach } from './targets.ts'

const valueMatch = ({
  name,
  value,
  type,
}: {
  readonly name: string
  readonly value: string
  readonly type?: string | undefined
}): ValueMatch => ({ name, value, isPattern: type === 'RegularExpression' })

/** Of several entries for one name the first counts. */
const firstOfName = (all: readonly ValueMatch[]): readonly ValueMatch[] =>
  all.filter(({ name }, at) => all.findIndex((other) => other.name === name) === at)

function matchOf({ path, method, headers = [], queryParams = [], call }: HttpMatch): RuleMatch {
  const kinds: { readonly [type: string]: RuleMatch['kind'] } = { Exact: 'exact', RegularExpression: 'pattern' }
  const { type = '', value = '/' } = path ?? {}
  const kind = kinds[type] ?? 'prefix'
  return {
    path: kind === 'pattern' ? value : normalPath(value),
    kind,
    method,
    headers: firstOfName(headers.map((one) => valueMatch({ ...one, name: one.name.toLowerCase() }))),
    parameters: firstOfName(queryParams.map(valueMatch)),
    ...(call === undefined
      ? {}
      : { call: { service: call.service, method: call.method, isPattern: call.type === 'RegularExpression' } }),
  }
}

const editsOf = ({ set = [], add = [], remove = [] }: HeaderModifier): HeaderEdits => {
  const pairs = (all: NonNullable<HeaderModifier['set']>): HeaderEdits['set'] =>
    all.map(({ name, value }) => [name, value] as const)
  return { set: pairs(set), add: pairs(add), remove }
}

const pathEditOf = ({ type, replaceFullPath = '/', replacePrefixMatch = '/' }: PathModifier): PathEdit =>
  type === 'ReplaceFullPath' ? { kind: 'whole', to: replaceFullPath } : { kind: 'prefix', to: replacePrefixMatch }

const redirectOf = ({ scheme, hostname, port, path, statusCode }: RequestRedirect): Redirect => ({
  scheme,
  host: hostname,
  port,
  path: path === undefined ? undefined : pathEditOf(path),
  status: statusCode ?? 302,
})

/** Earlier definitions accepted `https://*shop.test`, which would admit other people's domains. */
const hasLooseWildcard = (origin: string): boolean => origin.includes('*') && !/\*\.|(^|:|\/\/)\*(:\d+)?$/.test(origin)

const crossOriginOf = ({
  allowOrigins = [],
  allowCredentials = false,
  allowMethods = [],
  allowHeaders = [],
  exposeHeaders = [],
  maxAge = 5,
}: CorsFilter): CrossOrigin => ({
  origins: allowOrigins.filter((origin) => !hasLooseWildcard(origin)),
  withCredentials: allowCredentials,
  methods: allowMethods,
  headers: allowHeaders,
  exposed: exposeHeaders,
  maxAgeSeconds: maxAge,
})

/** `1h30m` or `500ms` in milliseconds; undefined if nothing ends the wait. Source: GEP-2257. */
function timeoutMsOf(text: string | undefined): number | undefined {
  const total = goDurationMs(text ?? '')
  return total === 0 ? undefined : total
}

/** The shorter of the two times: a request is sent to one backend only. */
function wholeMsOf({ timeouts }: HttpRule): number | undefined {
  const all = [timeoutMsOf(timeouts?.request), timeoutMsOf(timeouts?.backendRequest)].filter(
    (time) => time !== undefined,
  )
  return all.length === 0 ? undefined : Math.min(...all)
}

function mirrorsOf(
  { mirrors }: RuleView,
  filters: readonly HttpFilter[],
  changes: Pick<Target, 'edits'>,
  reach: Reach,
): readonly Mirror[] {
  return filters.flatMap((filter) => {
    const to = mirrors.get(filter)
    const target = to === undefined ? undefined : reach(to).target
    const { percent = 100, fraction } = filter.requestMirror ?? {}
    const part = fraction === undefined ? percent / 100 : fraction.numerator / (fraction.denominator ?? 100)
    return target === undefined ? [] : [{ part, target: { ...target, ...changes } }]
  })
}

function shareOf(view: RuleView, backend: BackendView | undefined, reach: Reach): Share {
  const { filters: own = [], weight = 1 } = backend?.reference ?? {}
  const filters = [...(view.rule.filters ?? []), ...own]
  const cors = filters.find((filter) => filter.cors !== undefined)?.cors
  const shared = { weight, ...(cors === undefined ? {} : { crossOrigin: crossOriginOf(cors) }) }
  const answerEdits = filters.flatMap(({ responseHeaderModifier }) =>
    responseHeaderModifier === undefined ? [] : [editsOf(responseHeaderModifier)],
  )
  const answerChanges = answerEdits.length === 0 ? {} : { answerEdits }
  const redirect = filters.find((filter) => filter.requestRedirect !== undefined)?.requestRedirect
  if (redirect !== undefined) return { ...shared, ...answerChanges, redirect: redirectOf(redirect) }
  const kind = view.rule.matches?.[0]?.call === undefined ? 'HTTPRoute' : 'GRPCRoute'
  const { target, fault = `The rule of the ${kind} names no backend.` } = backend === undefined ? {} : reach(backend)
  if (target === undefined) return { ...shared, fault }
  const rewrite = filters.find((filter) => filter.urlRewrite !== undefined)?.urlRewrite
  const edits = [
    ...(rewrite?.hostname === undefined ? [] : [{ set: [['Host', rewrite.hostname] as const], add: [], remove: [] }]),
    ...filters.flatMap(({ requestHeaderModifier }) =>
      requestHeaderModifier === undefined ? [] : [editsOf(requestHeaderModifier)],
    ),
  ]
  const changes = edits.length === 0 ? {} : { edits }
  const wholeMs = wholeMsOf(view.rule)
  const mirrors = mirrorsOf(view, filters, changes, reach)
  return {
    ...shared,
    target: { ...target, ...changes, ...answerChanges, ...(wholeMs === undefined ? {} : { wholeMs }) },
    ...(mirrors.length === 0 ? {} : { mirrors }),
    ...(rewrite?.path === undefined ? {} : { path: pathEditOf(rewrite.path) }),
  }
}

/** A rule that refuses what it matches. */
export const refusingRule = (matches: readonly HttpMatch[], fault: string): GatewayRule => ({
  matches: matches.map(matchOf),
  shares: [{ weight: 1, fault }],
})

/** A rule as the proxy follows it. */
export function ruleOf(view: RuleView, reach: Reach): GatewayRule {
  const matches = matchesOf(view.rule)
  if (view.dropped !== undefined) return refusingRule(matches, view.dropped.message)
  // Without a backend there may still be a redirect.
  const backends = view.backends.length === 0 ? [undefined] : view.backends
  return { matches: matches.map(matchOf), shares: backends.map((backend) => shareOf(view, backend, reach)) }
}
