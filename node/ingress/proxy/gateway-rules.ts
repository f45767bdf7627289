// Which rule of a Gateway answers a request, and what becomes of the request: pure functions of the table that
// gateway-model.ts makes. In each Gateway the listener with the most specific host has the request. Among the rules a
// longer host goes before a shorter one, then exact paths, patterns, longer prefixes, longer names of gRPC, methods,
// more headers, more parameters, and at last the older route.
// Source: Gateway API reference, HTTPRouteRule and GRPCRouteRule (`matches`, precedence), HTTPPathModifier,
// HTTPRequestRedirectFilter.
import { beginningOf, patternOf } from '../model/gateway/patterns.ts'
import { afterPrefix, encodeRawBytes } from '../model/ingress/paths.ts'
import { valuesOf } from './forwarding.ts'
import type {
  CallMatch,
  GatewayListener,
  GatewayRoute,
  GatewayRule,
  GatewayTable,
  PathEdit,
  Redirect,
  RuleMatch,
  Share,
  ValueMatch,
} from './gateway-table.ts'
import { hasPrefix, type Route, suffixesOf } from './routing.ts'
import type { Question } from './types.ts'

/** What of a request decides its rule. */
export interface Asked {
  readonly method: string
  /** Path and query. */
  readonly target: string
  /** The normal form of the path, which rules are compared with; that of the target if there is none. */
  readonly path?: string
  readonly headers: readonly string[]
}

type Test = (asked: Asked, path: string, parameters: () => URLSearchParams) => boolean

/** A rule by one of its matches. */
export interface Candidate extends Pick<GatewayRoute, 'namespace' | 'options'> {
  readonly host: string
  readonly match: RuleMatch
  readonly rule: GatewayRule
  readonly fits: Test
  /** The place of its route by age. */
  readonly age: number
  /** Why the rule cannot be followed, if that shows only here. */
  readonly fault: string | undefined
  readonly listener: GatewayListener
  /** All listeners of its Gateway on this port. */
  readonly siblings: Listeners
}

/** A listener with its rules, by the hosts of their routes. */
interface Listening {
  readonly listener: GatewayListener
  readonly byHost: Map<string, Candidate[]>
}

/** The listeners of one Gateway on one port, by their hosts. */
type Listeners = ReadonlyMap<string, Listening>

/** Rules by port, one entry a Gateway; made once a table. */
export type RuleIndex = ReadonlyMap<number, readonly Listeners[]>

type TextTest = (text: string) => boolean

/** Makes the test of a text. Patterns must match all of it, in time that is linear in its length. */
type Compile = (wanted: Pick<ValueMatch, 'value' | 'isPattern'>) => TextTest

/** A call is a request for `/service/method` with a content type of gRPC. */
function callTest({ service, method, isPattern }: CallMatch, compile: Compile): Test {
  const [isService, isMethod] = [service, method].map((value) =>
    value === undefined ? undefined : compile({ value, isPattern }),
  )
  return ({ headers }, path) => {
    const [, called = '', name = ''] = path.split('/')
    const isGrpc = valuesOf(headers, 'content-type')[0]?.toLowerCase().startsWith('application/grpc') === true
    return isGrpc && (isService?.(called) ?? true) && (isMethod?.(name) ?? true)
  }
}

function testOf({ path, kind, method, headers, parameters, call }: RuleMatch, compile: Compile): Test {
  const isPath =
    kind === 'prefix'
      ? (text: string): boolean => hasPrefix(text, path)
      : compile({ value: path, isPattern: kind === 'pattern' })
  const isCall = call === undefined ? undefined : callTest(call, compile)
  const named = headers.map(({ name, ...value }) => ({ name, is: compile(value) }))
  const asked = parameters.map(({ name, ...value }) => ({ name, is: compile(value) }))
  return (request, text, query) =>
    (method === undefined || method === request.method) &&
    isPath(text) &&
    (isCall?.(request, text, query) ?? true) &&
    named.every(({ name, is }) => {
      const values = valuesOf(request.headers, name)
      return values.length > 0 && is(values.join(','))
    }) &&
    asked.every(({ name, is }) => {
      const value = query().get(name)
      return value !== null && is(value)
    })
}

/**
 * A rule by each of its matches. What is no pattern matches all that it may mean, and the rule refuses that: else a
 * wider one would serve it.
 */
function compiled(rule: GatewayRule): readonly Pick<Candidate, 'match' | 'rule' | 'fits' | 'fault'>[] {
  let fault: string | undefined
  const compile: Compile = ({ value, isPattern }) => {
    const test = isPattern ? patternOf(value) : (text: string): boolean => text === value
    if (test === undefined) fault = 'The rule of the route has a regular expression that is none. Its status names it.'
    return test ?? ((text) => text.startsWith(beginningOf(value)))
  }
  const tests = rule.matches.map((match) => ({ match, fits: testOf(match, compile) }))
  return tests.map((one) => ({ ...one, rule, fault }))
}

const kindRank = { exact: 2, pattern: 1, prefix: 0 } as const

/** What counts for a rule, the weightiest first. */
const merits: readonly ((candidate: Candidate) => number)[] = [
  ({ match }) => kindRank[match.kind],
  ({ match }) => match.path.length,
  ({ match }) => match.call?.service?.length ?? 0,
  ({ match }) => match.call?.method?.length ?? 0,
  ({ match }) => Number(match.method !== undefined),
  ({ match }) => match.headers.length,
  ({ match }) => match.parameters.length,
  ({ listener }) => Number(listener.fault === undefined),
  ({ age }) => -age,
]

function byPrecedence(a: Candidate, b: Candidate): number {
  const deciding = merits.find((merit) => merit(a) !== merit(b))
  return deciding === undefined ? 0 : deciding(b) - deciding(a)
}

/** Sorts the rules into the order in which they are tried. */
export function indexRules({ listeners, unserved = [], routes }: GatewayTable): RuleIndex {
  const index = new Map<number, Map<string, Map<string, Listening>>>()
  // A listener without routes keeps its hosts from the less specific ones of its Gateway, too.
  const all = [...listeners, ...unserved].map((listener) => {
    const gateways = index.getOrInsertComputed(listener.port, () => new Map())
    const siblings = gateways.getOrInsertComputed(listener.gateway, () => new Map())
    return siblings.getOrInsertComputed(listener.host, () => ({ listener, byHost: new Map() }))
  })
  for (const [age, { at, rules, namespace, options }] of routes.entries()) {
    const made = rules.flatMap(compiled).map((one) => ({ ...one, namespace, options }))
    for (const { gateway, port, listener: name, hosts } of at) {
      const siblings = index.get(port)?.get(gateway)
      const { listener, byHost } = siblings?.get(name) ?? {}
      if (siblings === undefined || listener === undefined || byHost === undefined) continue
      for (const host of hosts)
        byHost.getOrInsert(host, []).push(...made.map((one) => ({ ...one, host, age, listener, siblings })))
    }
  }
  // Stable: what came first stays first among equals.
  for (const { byHost } of all) for (const list of byHost.values()) list.sort(byPrecedence)
  return new Map([...index].map(([port, byGateway]) => [port, [...byGateway.values()]]))
}

const pathOf = (target: string): string => target.split(/[?#]/, 1)[0] ?? '/'

/** What stands for a host in the table, the most specific first. */
export const patternsOf = (host: string): readonly string[] => [host, ...suffixesOf(host), '']

const listeningFor = (siblings: Listeners, patterns: readonly string[]): Listening | undefined =>
  patterns.map((one) => siblings.get(one)).find((found) => found !== undefined)

/**
 * Whether the handshake was made with one listener of a Gateway, and the request is for another (RFC 9110, section
 * 15.5.20).
 */
export function isMisdirected(siblings: Listeners, serverName: string | undefined, host: string): boolean {
  if (serverName === undefined || serverName === '' || serverName === host) return false
  const [greeted, meant] = [serverName, host].map((name) => listeningFor(siblings, patternsOf(name)))
  return greeted !== undefined && meant !== undefined && greeted !== meant
}

/** The rule for a request that came to the port for the host. */
export function findRule(index: RuleIndex, port: number, host: string, asked: Asked): Candidate | undefined {
  const gateways = index.get(port)
  if (gateways === undefined) return undefined
  const hosts = patternsOf(host)
  const { target, path = pathOf(target) } = asked
  let query: URLSearchParams | undefined
  const parameters = (): URLSearchParams =>
    (query ??= new URLSearchParams(encodeRawBytes(target.replace(/#.*/s, '').slice(pathOf(target).length))))
  const all = gateways.map((siblings) => listeningFor(siblings, hosts))
  for (const one of hosts) {
    const found = all.flatMap(
      (listening) => listening?.byHost.get(one)?.find(({ fits }) => fits(asked, path, parameters)) ?? [],
    )
    if (found.length > 0) return found.sort(byPrecedence)[0]
  }
  return undefined
}

/**
 * Whether the rule is more specific than the route of an Ingress for the same request. Among equals the Ingress goes on
 * to answer.
 */
export function goesBefore({ host, match }: Pick<Candidate, 'host' | 'match'>, route: Route): boolean {
  const weight = (text: string): number =>
    text === '' ? 0 : /^[*.]/.test(text) ? text.replace('*', '').length : Number.MAX_SAFE_INTEGER
  const hosts = weight(host) - weight(route.host)
  if (hosts !== 0 || route.isDefault) return hosts >= 0
  return (kindRank[match.kind] - kindRank[route.match] || match.path.length - route.path.length) > 0
}

/** The share that the request falls to; `at` is from 0 up to 1. Without any weight there is none. */
export function shareOf<One extends Pick<Share, 'weight'>>(
  { shares }: { readonly shares: readonly One[] },
  at: number,
): One | undefined {
  let left = at * shares.reduce((sum, { weight }) => sum + weight, 0)
  return shares.find(({ weight }) => (left -= weight) < 0)
}

/** The request's target after the edit; its query stays. */
export function editedTarget(target: string, edit: PathEdit, { kind, path: matched }: RuleMatch): string {
  const path = pathOf(target)
  const query = target.slice(path.length)
  if (edit.kind === 'whole' || kind !== 'prefix') return `${edit.to === '' ? '/' : edit.to}${query}`
  const rest = afterPrefix(path, matched)
  return `${`${edit.to.replace(/\/$/, '')}${rest}` || '/'}${query}`
}

const usualPorts: { readonly [scheme: string]: number } = { http: 80, https: 443 }

/** Where a redirect leads. `host` is that of the request, without its port. */
export function locationOf(
  redirect: Redirect,
  asked: Pick<Question, 'target' | 'host' | 'port' | 'isEncrypted' | 'scheme'>,
  match: RuleMatch,
): string {
  const own = asked.isEncrypted ? 'https' : 'http'
  const scheme = redirect.scheme ?? asked.scheme ?? own
  // Behind a proxy that ends TLS, the client does not know the listener's port.
  const port = redirect.port ?? (redirect.scheme === undefined && scheme === own ? asked.port : usualPorts[scheme])
  const target = redirect.path === undefined ? asked.target : editedTarget(asked.target, redirect.path, match)
  return `${scheme}://${redirect.host ?? asked.host}${port === undefined || port === usualPorts[scheme] ? '' : `:${port}`}${target}`
}
