// The OpenID providers that the cluster believes: finds the one that a token names, checks the signature by its keys,
// and has the claims judged. Verdicts are remembered until the token ends or the provider's keys change.
// Source: RFC 7515, RFC 7519.
import { createHash } from 'node:crypto'
import { JOSEError, JWKSMultipleMatchingKeys } from 'jose/errors'
import { compactVerify } from 'jose/jws/compact/verify'
import type { Clock } from '../../base/clock.ts'
import type { Family } from '../../base/exposition.ts'
import type { Logger } from '../../base/logger.ts'
import { lookedUp, type Metrics } from '../../base/metrics.ts'
import { stringIn } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { Issuer, JwtAuthenticator } from '../model/authentication.ts'
import { rememberedMost } from './limits.ts'
import { keySetInfo, keysFetchedSeconds, tokenSeconds } from './metrics.ts'
import { digestOf, type KnownKeys, ProviderKeys } from './provider-keys.ts'
import { judgeClaims, type TokenVerdict } from './token-user.ts'

export interface ProvidersDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
}

/** One provider of the configuration. */
export interface Provider {
  readonly authenticator: JwtAuthenticator
  readonly keys: ProviderKeys
  /** Its name in metrics. */
  readonly hash: string
}

/** Those that Kubernetes takes: none with a shared secret, and not `none`. */
const algorithms = ['RS256', 'RS384', 'RS512', 'ES256', 'ES384', 'ES512', 'PS256', 'PS384', 'PS512']

/** What a token says, signed or not; undefined for what is no JSON web token. */
function claimsOf(token: string): JsonObject | undefined {
  const [, payload] = /^[\w-]+\.([\w-]+)\.[\w-]*$/.exec(token) ?? []
  try {
    const claims: Json = JSON.parse(Buffer.from(payload ?? '', 'base64url').toString())
    return isObject(claims) ? claims : undefined
  } catch {
    // Anybody may send anything.
    return undefined
  }
}

type Key = Awaited<ReturnType<KnownKeys['keySet']>>

async function isSigned(token: string, findKey: KnownKeys['keySet'] | (() => Key)): Promise<boolean> {
  try {
    await compactVerify(token, findKey, { algorithms })
    return true
  } catch (error) {
    // The library says by a TypeError or a DOMException that a key is malformed or too short.
    if (!(error instanceof JOSEError || error instanceof TypeError || error instanceof DOMException)) throw error
    if (!(error instanceof JWKSMultipleMatchingKeys)) return false
    // The token does not say which key it is.
    for await (const key of error) if (await isSigned(token, () => key)) return true
    return false
  }
}

const isSameAddress = (a: Issuer, b: Issuer): boolean =>
  a.url === b.url && a.discoveryUrl === b.discoveryUrl && a.ca === b.ca

export class Providers {
  readonly all: readonly Provider[]
  readonly #deps: ProvidersDeps
  readonly #remembered = new Map<
    string,
    { readonly keys: string; readonly verdict: TokenVerdict & { readonly expiresMs: number } }
  >()

  /**
   * Providers that were there `before` keep their keys: a change of the rules must not lock people out while a provider
   * is away.
   */
  constructor(deps: ProvidersDeps, authenticators: readonly JwtAuthenticator[], before?: Providers) {
    this.#deps = deps
    this.all = authenticators.map((authenticator) => {
      const { issuer } = authenticator
      const kept = before?.all.find((one) => isSameAddress(one.authenticator.issuer, issuer))?.keys
      return {
        authenticator,
        keys: kept ?? new ProviderKeys(issuer, deps.clock, deps.logger),
        hash: digestOf(issuer.url),
      }
    })
  }

  /** The provider with this URL. */
  find(url: string): Provider | undefined {
    return this.all.find(({ authenticator }) => authenticator.issuer.url === url)
  }

  /** The verdict on a token, with its issuer; undefined if it names none of these providers. */
  async judge(token: string): Promise<(TokenVerdict & { readonly issuer: string }) | undefined> {
    const { clock, metrics } = this.#deps
    const claims = claimsOf(token)
    const named = stringIn(claims, 'iss')
    // Google leaves the scheme out of some tokens.
    const issuer = named === 'accounts.google.com' ? `https://${named}` : named
    const provider = this.find(issuer)
    if (provider === undefined || claims === undefined) return undefined
    const startMs = clock.bootMs()
    const verdict = await this.#verdict(provider, token, claims)
    const labels = { result: 'user' in verdict ? 'success' : 'failure', jwt_issuer_hash: provider.hash }
    metrics.histogram(tokenSeconds).observe(labels, (clock.bootMs() - startMs) / 1000)
    return { ...verdict, issuer }
  }

  /** The metrics of the providers' keys. */
  families(): readonly Family[] {
    const fetches = this.all.flatMap(({ keys, hash }) =>
      [...keys.lastFetches].map(([result, atMs]) => [{ result, jwt_issuer_hash: hash }, atMs / 1000] as const),
    )
    const sets = this.all.flatMap(({ keys: { known }, hash }) =>
      known === undefined ? [] : [[{ jwt_issuer_hash: hash, hash: known.digest }, 1] as const],
    )
    return [lookedUp(keysFetchedSeconds, fetches), lookedUp(keySetInfo, sets)]
  }

  async #verdict({ authenticator, keys }: Provider, token: string, claims: JsonObject): Promise<TokenVerdict> {
    const { clock } = this.#deps
    const away = { refusal: "this node cannot fetch the keys of the token's provider" }
    let known = await keys.current()
    if (known === undefined) return away
    const digest = createHash('sha256').update(token).digest('base64')
    const before = this.#remembered.get(digest)
    if (before?.keys === known.digest && clock.wallMs() < before.verdict.expiresMs) return before.verdict
    if (!(await isSigned(token, known.keySet))) {
      const tried = known.digest
      known = (await keys.newest()) ?? known
      const isSignedByNewKey = known.digest !== tried && (await isSigned(token, known.keySet))
      if (!isSignedByNewKey)
        return keys.problem === undefined ? { refusal: 'no key of its provider has signed the token' } : away
    }
    const verdict = judgeClaims(authenticator, claims, clock.wallMs())
    if ('user' in verdict) {
      if (this.#remembered.size >= rememberedMost) this.#remembered.delete(this.#remembered.keys().next().value ?? '')
      this.#remembered.set(digest, { keys: known.digest, verdict })
    }
    return verdict
  }
}
