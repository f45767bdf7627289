// Takes a request of a route with annotations through all that they ask for, in the order of ingress-nginx: redirects,
// the size of the body, CORS, rates, access; then the canary, the rewrite and the affinity. Upgrades are requests like
// others here. Plain routes do not come by.
import { randomUUID } from 'node:crypto'
import { STATUS_CODES } from 'node:http'
import type { RequestFacts } from '../../model/ingress/variables.ts'
import type { Ask } from '../copying.ts'
import { isAmong } from '../doors/clients.ts'
import type { Exchange } from '../exchange.ts'
import { edited, type HeaderEdits, schemeOf, valuesOf, withHeader } from '../forwarding.ts'
import { type Delivery, refuse, tooLarge } from '../relay.ts'
import { hostName, type Route } from '../routing.ts'
import type { OwnAnswer, Target } from '../types.ts'
import { type AccessDeps, type Admission, admissionEdits, judge, type Refusal } from './access.ts'
import { chooseService, cookieHeader, stayOf } from './choosing.ts'
import { ClientCounts, type Limiter } from './counting.ts'
import { AuthServers } from './external-auth.ts'
import { areUsable, backendRequest, headerEdits, middlewareAnswer } from './middlewares.ts'
import { type PasswordChecker, Passwords } from './passwords.ts'
import { groupsOf, pathPattern } from './patterns.ts'
import type { Policy } from './policy.ts'
import { corsOf, httpsRedirect, redirectOf, requestEdits, rewrittenTarget } from './rewriting.ts'

/** What the gate needs of the proxy. */
export interface GateDeps extends Pick<AccessDeps, 'current'> {
  readonly ask: Ask
  /** Those of all threads. Without them, the gate has its own. */
  readonly limiter?: Limiter | undefined
  readonly passwords?: PasswordChecker | undefined
  /** Those of Ingress. */
  ownPorts(): ReadonlySet<number>
  /** Has a Service answer. */
  deliver(exchange: Exchange, delivery: Delivery): void
}

/** A request at the gate. */
interface Visit {
  readonly exchange: Exchange
  readonly route: Route
  readonly policy: Policy
  readonly facts: RequestFacts
  /** Of every answer, the proxy's own too. */
  readonly answerEdits: readonly HeaderEdits[]
}

const closed: OwnAnswer = {
  status: 503,
  why: 'This route is closed: its Ingress asks for something that cannot be honoured. `shoal why` with this URL says what.',
  headers: [],
}
const tooMany: OwnAnswer = { status: 503, why: 'This address asks too much. Try again later.', headers: [] }
const preflight: OwnAnswer = { status: 204, why: '', headers: [] }

function factsOf({ method, target, client }: Exchange, path: string, groups: readonly string[]): RequestFacts {
  return {
    scheme: schemeOf(client),
    host: hostName(client.host),
    authority: client.host,
    method,
    target,
    path,
    address: client.address,
    groups,
  }
}

function oversized({ exchange, policy: { bodyBytes } }: Visit): OwnAnswer | undefined {
  if (bodyBytes !== undefined && Number(valuesOf(exchange.headers, 'content-length')[0]) > bodyBytes)
    return tooLarge(bodyBytes)
  return undefined
}

function turnAway({ exchange, answerEdits }: Visit, refusal: Refusal): void {
  const { status, headers, body } = refusal
  if (body === undefined) return refuse(exchange, refusal, answerEdits)
  const sent = edited(withHeader(headers, 'content-length', String(body.length)), answerEdits)
  if (!exchange.answerWhole(status, STATUS_CODES[status] ?? '', sent, body)) exchange.abort()
}

export class Gate {
  readonly #deps: GateDeps
  readonly #access: AccessDeps
  readonly #limiter: Limiter

  constructor(deps: GateDeps) {
    const { limiter = new ClientCounts(), passwords = new Passwords() } = deps
    this.#deps = deps
    this.#limiter = limiter
    this.#access = {
      passwords,
      servers: new AuthServers(deps.ask, () => deps.ownPorts()),
      current: (target) => deps.current(target),
    }
  }

  /** Gets ready to check passwords. */
  preparePasswords(): void {
    this.#access.passwords.prepare()
  }

  stop(): Promise<void> {
    return this.#access.passwords.stop()
  }

  /** Answers the request, or has it delivered. `path` is its normal form. */
  pass(exchange: Exchange, path: string, route: Route, policy: Policy): void {
    const { middlewares } = policy
    const hasBadPattern = route.pattern !== undefined && pathPattern(route) === undefined
    if (policy.isClosed === true || hasBadPattern || !areUsable(middlewares)) return refuse(exchange, closed)
    const facts = factsOf(exchange, path, groupsOf(route, path))
    const cors = policy.cors === undefined ? undefined : corsOf(policy.cors, exchange.headers)
    const answerEdits = [...headerEdits(middlewares?.responseHeaders), ...(cors === undefined ? [] : [cors.edits])]
    const visit: Visit = { exchange, route, policy, facts, answerEdits }
    const isPreflight = cors?.isAllowed === true && exchange.method === 'OPTIONS'
    const own =
      (policy.toHttps === true ? httpsRedirect(facts) : undefined) ??
      (isPreflight ? preflight : undefined) ??
      redirectOf(policy, facts) ??
      middlewareAnswer(middlewares, facts) ??
      oversized(visit)
    if (own !== undefined) return refuse(exchange, own, visit.answerEdits)
    const { limits, ingress } = policy
    if (limits === undefined || isAmong(limits.exempt, facts.address)) return this.#admit(visit)
    this.#limiter.admit(`${ingress} ${facts.address}`, limits, exchange, (isAdmitted) => {
      if (isAdmitted) this.#admit(visit)
      else refuse(exchange, tooMany, visit.answerEdits)
    })
  }

  #admit(visit: Visit): void {
    const { policy } = visit
    const { allowed, alsoAllowed, denied, realm, external } = policy
    const isGuarded = (allowed ?? alsoAllowed?.[0] ?? denied ?? realm ?? external) !== undefined
    if (isGuarded) void this.#guard(visit)
    else this.#deliver(visit, { headers: [], cookies: [] })
  }

  async #guard(visit: Visit): Promise<void> {
    const { exchange, policy, facts } = visit
    const verdict = await judge(this.#access, policy, exchange, facts)
    if (exchange.isOver) return
    if ('status' in verdict) turnAway(visit, verdict)
    else this.#deliver(visit, verdict)
  }

  #deliver(visit: Visit, admission: Admission): void {
    const { exchange, route, policy, facts, answerEdits } = visit
    const { rewrite, affinity, bodyBytes, buffersBody, external } = policy
    const path = rewrite === undefined ? exchange.target : rewrittenTarget(rewrite, facts)
    const asked = path === undefined ? undefined : backendRequest(policy.middlewares, path)
    if (asked === undefined)
      return refuse(exchange, { status: 400, why: 'The path leads out of its route.', headers: [] }, answerEdits)
    const edits = [
      ...requestEdits(policy, facts),
      ...asked.edits,
      ...admissionEdits(policy, admission, exchange.headers),
    ]
    const target: Target = {
      ...this.#serviceOf(visit),
      target: asked.target,
      ...(edits.length === 0 ? {} : { edits }),
      ...(answerEdits.length === 0 ? {} : { answerEdits }),
    }
    const stay = affinity === undefined ? undefined : stayOf(target, affinity, exchange.headers, randomUUID())
    const cookies: Delivery['cookies'] = (backend, status) => {
      const ofServer = status < 400 || external?.server.alwaysSetsCookie === true ? admission.cookies : []
      const value = stay?.cookieFor(backend)
      return affinity === undefined || value === undefined
        ? ofServer
        : [...ofServer, cookieHeader(affinity, value, route.path, facts.scheme === 'https')]
    }
    this.#deps.deliver(exchange, { target, order: stay?.order, bodyBytes, buffersBody, cookies })
  }

  #serviceOf({ exchange, route, policy: { canary, affinity } }: Visit): Target {
    const main = this.#deps.current(route)
    return canary === undefined
      ? main
      : chooseService(main, this.#deps.current(canary.target), canary.rule, affinity, exchange.headers, Math.random())
  }
}
