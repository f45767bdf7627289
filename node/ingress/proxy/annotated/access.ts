// Whether a client may have what it asks for: by its address, by a password, by the word of an external server; by all
// of those that a route has, or by any. Source: nginx documentation, `satisfy`.
import { plainAddress } from '../../../objects/address-ranges.ts'
import { expanded, type RequestFacts } from '../../model/ingress/variables.ts'
import { isAmong } from '../doors/clients.ts'
import type { Exchange } from '../exchange.ts'
import { endToEnd, type HeaderEdits, pairsOf, valuesOf } from '../forwarding.ts'
import type { OwnAnswer, Target } from '../types.ts'
import type { AuthAnswer, AuthServers } from './external-auth.ts'
import { challengeOf, type PasswordChecker } from './passwords.ts'
import type { AddressLists, AuthServer, Policy, Realm } from './policy.ts'
import { redirectTo } from './rewriting.ts'

/** What an external server adds to a request that it admits. */
export interface Admission {
  /** For the backend. */
  readonly headers: readonly (readonly [name: string, value: string])[]
  /** For the client. */
  readonly cookies: readonly string[]
}

/** Who is asked. */
export interface AccessDeps {
  readonly passwords: PasswordChecker
  readonly servers: AuthServers
  /** A target with its endpoints of now. */
  current(target: Target): Target
}

/** An answer of the proxy, or with `body` that of the external server. */
export type Refusal = OwnAnswer & Pick<AuthAnswer, 'body'>

type Verdict = Admission | Refusal

const admitted: Admission = { headers: [], cookies: [] }
const forbidden: OwnAnswer = { status: 403, why: 'This address may not ask for this.', headers: [] }

/** Whether the lists let an address in. What is no address passes no list. */
export function isAddressAllowed({ allowed, alsoAllowed, denied }: AddressLists, address: string): boolean {
  if (alsoAllowed?.some((list) => !isAmong(list, address)) === true) return false
  if (denied !== undefined && (isAmong(denied, address) || plainAddress(address.replace(/%.*/, '')) === undefined))
    return false
  return allowed === undefined || isAmong(allowed, address)
}

async function byPassword(passwords: PasswordChecker, realm: Realm, { headers, client }: Exchange): Promise<Verdict> {
  const verdict = await passwords.check(realm, valuesOf(headers, 'authorization')[0] ?? '', client.address)
  if (verdict === 'unchecked')
    return { status: 503, why: 'The password cannot be checked now.', headers: ['Retry-After', '1'] }
  return verdict === 'right'
    ? admitted
    : { status: 401, why: 'This needs a user and a password.', headers: ['WWW-Authenticate', challengeOf(realm)] }
}

/** What follows from the answer of an external server. */
function byAnswer(server: AuthServer, answer: AuthAnswer | undefined, facts: RequestFacts): Verdict {
  if (answer === undefined) return { status: 500, why: 'The server for authentication cannot be asked.', headers: [] }
  const { status, headers, body } = answer
  if (body !== undefined) return { status, why: '', headers: endToEnd(headers), body }
  const cookies = valuesOf(headers, 'set-cookie')
  if (status >= 200 && status < 300)
    return {
      cookies,
      headers: pairsOf(headers).filter(([name]) => server.responseHeaders.includes(name.toLowerCase())),
    }
  if (status !== 401 && status !== 403)
    return { status: 500, why: `The server for authentication answered ${status}.`, headers: [] }
  const cookieHeaders = cookies.flatMap((cookie) => ['Set-Cookie', cookie])
  if (status === 401 && server.signIn !== undefined) {
    const redirect = redirectTo(302, expanded(server.signIn, facts))
    return { ...redirect, headers: [...redirect.headers, ...cookieHeaders] }
  }
  const challenges = valuesOf(headers, 'www-authenticate').flatMap((challenge) => ['WWW-Authenticate', challenge])
  return {
    status,
    why: 'The server for authentication does not admit this request.',
    headers: [...challenges, ...(server.alwaysSetsCookie ? cookieHeaders : [])],
  }
}

/** Admits a request, or says how it is refused. */
export async function judge(
  deps: AccessDeps,
  policy: Policy,
  exchange: Exchange,
  facts: RequestFacts,
): Promise<Verdict> {
  const { realm, external, satisfiesAny = false } = policy
  const checks: (() => Promise<Verdict>)[] = []
  const isAllowed = isAddressAllowed(policy, facts.address)
  // Not to be denied is no reason to be admitted.
  if (!isAllowed || policy.allowed !== undefined) checks.push(async () => (isAllowed ? admitted : forbidden))
  if (realm !== undefined) checks.push(() => byPassword(deps.passwords, realm, exchange))
  if (external !== undefined) {
    const { server, target } = external
    const relays = policy.middlewares?.relaysRefusals
    checks.push(async () =>
      byAnswer(server, await deps.servers.ask(exchange, facts, server, target && deps.current(target), relays), facts),
    )
  }
  let verdict: Verdict = admitted
  for (const check of checks) {
    const next = await check()
    const isRefusal = 'status' in next
    if (isRefusal !== satisfiesAny) return next
    // A refusal that says how to get in is the more useful one.
    if (!(isRefusal && next.status === 403 && 'status' in verdict)) verdict = next
  }
  return verdict
}

/** The user whose password was checked, as a header. */
function userEdits(name: string, sent: readonly string[]): HeaderEdits {
  const credentials = valuesOf(sent, 'authorization')[0]?.trim().split(/\s+/).at(-1) ?? ''
  const [user = ''] = Buffer.from(credentials, 'base64').toString('latin1').split(':', 1)
  return { set: [[name, user]], add: [], remove: [] }
}

/**
 * The backend gets no password that was for the proxy, and of the external server's headers none that the client wrote.
 */
export function admissionEdits(
  { realm, external, middlewares, satisfiesAny }: Policy,
  { headers }: Admission,
  sent: readonly string[],
): readonly HeaderEdits[] {
  if (realm === undefined && external === undefined) return []
  // Some servers read an underscore in a name as a dash.
  const dashed = (name: string): string => name.toLowerCase().replaceAll(/[^a-z\d]/g, '-')
  const reserved = new Set(external?.server.responseHeaders.map(dashed))
  const forged = pairsOf(sent)
    .map(([name]) => name)
    .filter((name) => reserved.has(dashed(name)))
  const hidesPassword = realm !== undefined && middlewares?.keepsAuthorization !== true
  const edits = { set: [], add: headers, remove: hidesPassword ? ['authorization', ...forged] : forged }
  const userHeader = realm === undefined ? undefined : middlewares?.userHeader
  if (userHeader === undefined) return [edits]
  // With `satisfy: any`, nobody may have checked the password.
  return [edits, satisfiesAny === true ? { set: [], add: [], remove: [userHeader] } : userEdits(userHeader, sent)]
}
