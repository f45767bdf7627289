// Tokens of service accounts: JSON web tokens signed with ES256, bound to an account and, if asked, to a Pod or a Secret; and of
// sessions (sessions.ts), which are bound to nothing and short.
// Verified ones are remembered by their digest, since a signature costs a third of a millisecond; what a token is bound to
// is looked up each time, so that a deleted account or Pod loses its access at once. Keys come from the agreed state.
// Source: RFC 7519, RFC 7518; Kubernetes API reference, TokenRequest and TokenReview.
import { createHash, createPublicKey, sign } from 'node:crypto'
// Its parts, and not the whole package: a daemon starts the sooner the less it loads.
import { decodeProtectedHeader } from 'jose/decode/protected_header'
import { decodeJwt } from 'jose/jwt/decode'
import { jwtVerify } from 'jose/jwt/verify'
import type { Clock } from '../base/clock.ts'
import type { TokenVerifier } from './ca.ts'
import { backdateMs, endlessSeconds, tokenMostSeconds } from './limits.ts'
import { isSession, sessionClaims, sessionMostSeconds, sessionUser } from './sessions.ts'
import { credentialFact, serviceAccountUser } from './users.ts'
import type { User } from './users.ts'

/** The issuer and, unless a client asks for another, the audience of every token. */
export const tokenIssuer = 'https://kubernetes.default.svc.cluster.local'

/** Verified tokens that are remembered; the oldest is forgotten. */
const maxRemembered = 2_000

/** What a token may be bound to besides its account. */
export interface BoundObject {
  readonly kind: 'Pod' | 'Secret' | 'Node'
  readonly name: string
  readonly uid: string
  /** The Pod's node, which the token then names as well. */
  readonly node?: { readonly name: string; readonly uid: string | undefined }
}

export interface TokenSubject {
  readonly namespace: string
  readonly name: string
  readonly uid: string
  readonly bound?: BoundObject
  /** The ID of the person's credential that asked for the token. */
  readonly through?: string | undefined
}

export interface TokensDeps {
  readonly clock: Clock
  /** Keys by which tokens are trusted; new tokens are for the first. */
  readonly keys: () => readonly TokenVerifier[]
  /** Has a token signed under a key, here or by a peer that holds it; base64url, undefined when nobody can now. */
  readonly sign: (keyId: string, input: string) => Promise<string | undefined>
  readonly random: { uid(): string }
  /** The uid of an object that a token names, or undefined when it is gone. */
  readonly uidOf: (kind: 'ServiceAccount' | 'Pod' | 'Secret' | 'Node', namespace: string, name: string) => string | undefined
}

export interface IssuedToken {
  readonly token: string
  readonly expiresMs: number
}

interface Claims {
  /** The key that signed it. */
  readonly keyId: string
  /** An account, or a person's session. */
  readonly subject: TokenSubject | User
  readonly audiences: readonly string[]
  readonly id: string
  readonly notBeforeMs: number
  readonly expiresMs: number
}

const accountPrefix = 'system:serviceaccount:'
const throughClaim = 'shoal.dev/through'

const encoded = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')

/** The ES256 signature (RFC 7518, 3.4) of a token's header and claims, base64url. */
export function signToken(privateKeyPem: string, input: string): string {
  return sign('sha256', Buffer.from(input), { key: privateKeyPem, dsaEncoding: 'ieee-p1363' }).toString('base64url')
}

/** What a token says before it is signed. */
export interface UnsignedToken {
  /** An account, or a person's session. */
  readonly subject: TokenSubject | User
  readonly keyId: string
  readonly id: string
  readonly issuedMs: number
  readonly expiresMs: number
}

/** Reads header and claims; undefined unless they are those of a service account token or a session of this cluster. */
export function readUnsigned(input: string): UnsignedToken | undefined {
  try {
    const payload = decodeJwt(`${input}.`)
    const { alg, kid } = decodeProtectedHeader(`${input}.`)
    const { iss, iat, exp, jti = '' } = payload
    const subject = sessionUser(payload) ?? accountOf(payload)
    if (alg !== 'ES256' || kid === undefined || iss !== tokenIssuer || subject === undefined || iat === undefined || exp === undefined) return undefined
    if ('groups' in subject && !isSession(payload)) return undefined
    const { audiences } = claimsOf(payload, kid) ?? { audiences: [] }
    if (audiences.length === 0 || audiences.some((audience) => typeof audience !== 'string' || audience === '')) return undefined
    if (!('groups' in subject) && payload.sub !== `${accountPrefix}${subject.namespace}:${subject.name}`) return undefined
    return { subject, keyId: kid, id: jti, issuedMs: iat * 1000, expiresMs: exp * 1000 }
  } catch {
    // What cannot be read as a token is none of ours.
    return undefined
  }
}

/**
 * Why nobody signs this token, whoever wants it; undefined for one that may be. `accountUid` answers the uid that an account
 * has now. Clocks may differ by as much as tokens are backdated.
 */
export function tokenRefusal(token: UnsignedToken, nowMs: number, accountUid: (namespace: string, name: string) => string | undefined): string | undefined {
  const { subject, issuedMs, expiresMs } = token
  const mostMs = 1000 * ('groups' in subject ? sessionMostSeconds : subject.bound?.kind === 'Secret' ? endlessSeconds : tokenMostSeconds)
  if (expiresMs - issuedMs > mostMs || expiresMs - nowMs > mostMs + backdateMs) return `the token would be valid for longer than ${mostMs / 1000} s`
  if (!('groups' in subject) && accountUid(subject.namespace, subject.name) !== subject.uid) return `there is no such service account: ${subject.namespace}/${subject.name}`
  return undefined
}

/** Issues and verifies tokens. */
export class Tokens {
  readonly #deps: TokensDeps
  readonly #remembered = new Map<string, Claims>()

  constructor(deps: TokensDeps) {
    this.#deps = deps
  }

  /** A new token for `seconds`; undefined until the state has a key, and while nobody can sign. */
  issue(subject: TokenSubject, audiences: readonly string[], seconds: number): Promise<IssuedToken | undefined> {
    const account = { namespace: subject.namespace, ...boundClaims(subject.bound), serviceaccount: { name: subject.name, uid: subject.uid } }
    return this.#sign({ 'kubernetes.io': account, sub: `${accountPrefix}${subject.namespace}:${subject.name}`, aud: audiences, [throughClaim]: subject.through }, seconds)
  }

  /** A session of somebody who was authenticated otherwise, for the API unless another audience is named; as {@link issue}. */
  issueSession(user: User, seconds: number, audience = tokenIssuer): Promise<IssuedToken | undefined> {
    return this.#sign({ ...sessionClaims(user), aud: [audience] }, seconds)
  }

  async #sign(who: { readonly [claim: string]: unknown }, seconds: number): Promise<IssuedToken | undefined> {
    const [key] = this.#deps.keys()
    if (key === undefined) return undefined
    const issued = Math.floor(this.#deps.clock.wallMs() / 1000)
    const claims = { ...who, iss: tokenIssuer, jti: this.#deps.random.uid(), iat: issued, nbf: issued - backdateMs / 1000, exp: issued + seconds }
    const input = `${encoded({ alg: 'ES256', kid: key.keyId })}.${encoded(claims)}`
    const signature = await this.#deps.sign(key.keyId, input)
    return signature === undefined ? undefined : { token: `${input}.${signature}`, expiresMs: (issued + seconds) * 1000 }
  }

  /** The user of a token that is valid now for one of the audiences, or undefined. */
  async verify(token: string, audiences: readonly string[]): Promise<{ readonly user: User; readonly audiences: readonly string[]; readonly expiresMs: number } | undefined> {
    const digest = createHash('sha256').update(token).digest('base64')
    const claims = this.#remembered.get(digest) ?? await this.#read(token)
    // The cluster may have replaced the key since.
    if (claims === undefined || !this.#deps.keys().some(({ keyId }) => keyId === claims.keyId)) return undefined
    if (!this.#remembered.has(digest)) this.#remember(digest, claims)
    const nowMs = this.#deps.clock.wallMs()
    const common = claims.audiences.filter((audience) => audiences.includes(audience))
    // Nobody renews the token in a Secret, so it counts also if the time was ahead when it was signed.
    const isInSecret = !('groups' in claims.subject) && claims.subject.bound?.kind === 'Secret'
    const isEarly = nowMs + 10_000 < claims.notBeforeMs && !isInSecret
    if (nowMs >= claims.expiresMs || isEarly || common.length === 0) return undefined
    if (!this.#bindingsHold(claims.subject)) return undefined
    return { user: userOf(claims), audiences: common, expiresMs: claims.expiresMs }
  }

  #remember(digest: string, claims: Claims): void {
    if (this.#remembered.size >= maxRemembered) {
      const [oldest] = this.#remembered.keys()
      if (oldest !== undefined) this.#remembered.delete(oldest)
    }
    this.#remembered.set(digest, claims)
  }

  #bindingsHold(subject: Claims['subject']): boolean {
    const { uidOf } = this.#deps
    if ('groups' in subject) return true
    if (uidOf('ServiceAccount', subject.namespace, subject.name) !== subject.uid) return false
    const { bound } = subject
    return bound === undefined || uidOf(bound.kind, bound.kind === 'Node' ? '' : subject.namespace, bound.name) === bound.uid
  }

  async #read(token: string): Promise<Claims | undefined> {
    try {
      const { kid } = decodeProtectedHeader(token)
      const key = this.#deps.keys().find((candidate) => candidate.keyId === kid)
      if (key === undefined) return undefined
      // Times are checked by the caller against the daemon's own clock.
      const { payload } = await jwtVerify(token, createPublicKey(key.publicKey), {
        issuer: tokenIssuer, algorithms: ['ES256'], currentDate: new Date(0), clockTolerance: Number.MAX_SAFE_INTEGER,
      })
      return claimsOf(payload, key.keyId)
    } catch {
      // Whatever is wrong with a token, its bearer learns only that it is refused.
      return undefined
    }
  }
}

function boundClaims(bound: BoundObject | undefined): { readonly [key: string]: { readonly name: string; readonly uid?: string } } {
  if (bound === undefined) return {}
  const node = bound.node === undefined ? {} : { node: { name: bound.node.name, ...(bound.node.uid === undefined ? {} : { uid: bound.node.uid }) } }
  return { ...node, [bound.kind.toLowerCase()]: { name: bound.name, uid: bound.uid } }
}

function userOf(claims: Claims): User {
  const { subject } = claims
  if ('groups' in subject) return subject
  const { bound, through } = subject
  const extra: { [key: string]: readonly string[] } = { [credentialFact]: [`JTI=${claims.id}`] }
  if (bound?.kind === 'Pod') {
    extra['authentication.kubernetes.io/pod-name'] = [bound.name]
    extra['authentication.kubernetes.io/pod-uid'] = [bound.uid]
  }
  const node = bound?.kind === 'Node' ? bound : bound?.node
  if (node !== undefined) {
    extra['authentication.kubernetes.io/node-name'] = [node.name]
    if (node.uid !== undefined) extra['authentication.kubernetes.io/node-uid'] = [node.uid]
  }
  return { ...serviceAccountUser(subject.namespace, subject.name, subject.uid), extra, ...(through === undefined ? {} : { through }) }
}

interface Payload {
  readonly aud?: string | string[]
  readonly exp?: number
  readonly nbf?: number
  readonly jti?: string
  readonly [claim: string]: unknown
}

function claimsOf(payload: Payload, keyId: string): Claims | undefined {
  const subject = sessionUser(payload) ?? accountOf(payload)
  if (subject === undefined || typeof payload.exp !== 'number') return undefined
  return {
    keyId,
    subject,
    audiences: typeof payload.aud === 'string' ? [payload.aud] : payload.aud ?? [],
    id: payload.jti ?? '',
    notBeforeMs: (payload.nbf ?? 0) * 1000,
    expiresMs: payload.exp * 1000,
  }
}

function accountOf(payload: Payload): TokenSubject | undefined {
  const kubernetes = record(payload['kubernetes.io'])
  const account = record(kubernetes?.['serviceaccount'])
  const namespace = kubernetes?.['namespace']
  const name = account?.['name']
  const uid = account?.['uid']
  if (typeof namespace !== 'string' || typeof name !== 'string' || typeof uid !== 'string') return undefined
  const bound = boundOf(kubernetes ?? {})
  const through = payload[throughClaim]
  return { namespace, name, uid, ...(bound === undefined ? {} : { bound }), ...(typeof through === 'string' ? { through } : {}) }
}

function boundOf(claims: { readonly [claim: string]: unknown }): BoundObject | undefined {
  const node = record(claims['node'])
  const nodeName = node?.['name']
  const nodeUid = node?.['uid']
  const onNode = typeof nodeName === 'string' ? { node: { name: nodeName, uid: typeof nodeUid === 'string' ? nodeUid : undefined } } : {}
  for (const kind of ['Pod', 'Secret', 'Node'] as const) {
    const named = record(claims[kind.toLowerCase()])
    const name = named?.['name']
    const uid = named?.['uid']
    if (typeof name === 'string' && typeof uid === 'string') return { kind, name, uid, ...(kind === 'Pod' ? onNode : {}) }
  }
  return undefined
}

function record(value: unknown): { readonly [key: string]: unknown } | undefined {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? Object.fromEntries(Object.entries(value)) : undefined
}
