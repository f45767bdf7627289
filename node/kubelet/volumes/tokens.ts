// Service account tokens for projected volumes: asked of the API, kept until most of their life is over, then renewed.
// Without a majority the old token stays in place as long as it lives. It keeps them in memory only.
import { isAhead } from '../../base/ahead.ts'
import type { Clock } from '../../base/clock.ts'
import { numberIn } from '../../objects/access.ts'
import type { Json } from '../../objects/json.ts'
import type { Pod, ServiceAccountTokenProjection } from '../../objects/generated/core-v1.ts'
import type { Transport } from '../../client/types.ts'
import { tokenLeastSeconds, tokenRenewShare } from '../limits.ts'
import { identityOf, specOf } from '../view.ts'

type TokenWish = Pick<ServiceAccountTokenProjection, 'audience' | 'expirationSeconds'>

interface HeldToken {
  readonly token: string
  readonly madeMs: number
  readonly renewAtMs: number
  readonly expiresMs: number
}

interface TokenAnswer {
  readonly status?: { readonly token?: string; readonly expirationTimestamp?: string }
}

/** When a JWT was signed, by its signer's clock; 0 if the token does not say. */
function issuedAtMs(token: string): number {
  const [, payload] = token.split('.')
  if (payload === undefined) return 0
  const claims: Json = JSON.parse(Buffer.from(payload, 'base64url').toString())
  return (numberIn(claims, 'iat') ?? 0) * 1000
}

export class TokenKeeper {
  readonly #transport: Transport
  readonly #clock: Clock
  readonly #held = new Map<string, HeldToken>()

  constructor(deps: { readonly transport: Transport; readonly clock: Clock }) {
    this.#transport = deps.transport
    this.#clock = deps.clock
  }

  /** The token for one projection of a Pod. Rejects with the API's error when there is none that still lives. */
  async token(pod: Pod, projection: TokenWish): Promise<string> {
    return (await this.held(pod, projection)).token
  }

  /** As `token`, with the time at which it ends. */
  async held(pod: Pod, projection: TokenWish): Promise<{ readonly token: string; readonly expiresMs: number }> {
    const { uid } = identityOf(pod)
    const key = `${uid}/${projection.audience ?? ''}/${projection.expirationSeconds ?? 0}`
    const held = this.#held.get(key)
    const nowMs = this.#clock.wallMs()
    // One that was made while the time was ahead is not valid yet.
    if (held !== undefined && nowMs < held.renewAtMs && !isAhead(held.madeMs, nowMs)) return held
    try {
      const fresh = await this.#request(pod, projection)
      this.#held.set(key, fresh)
      return fresh
    } catch (error) {
      if (held !== undefined && nowMs < held.expiresMs) return held
      throw error
    }
  }

  /** The tokens that are held end soon: each is renewed when it is next asked for. */
  renewAll(): void {
    for (const [key, held] of this.#held) this.#held.set(key, { ...held, renewAtMs: 0 })
  }

  forget(podUid: string): void {
    for (const key of this.#held.keys()) if (key.startsWith(`${podUid}/`)) this.#held.delete(key)
  }

  async #request(pod: Pod, projection: TokenWish): Promise<HeldToken> {
    const { namespace, name, uid } = identityOf(pod)
    const seconds = Math.max(tokenLeastSeconds, projection.expirationSeconds ?? 3600)
    const account = specOf(pod).serviceAccountName ?? 'default'
    const answer = await this.#transport.send({
      method: 'POST',
      path: `/api/v1/namespaces/${encodeURIComponent(namespace)}/serviceaccounts/${encodeURIComponent(account)}/token`,
      body: {
        kind: 'TokenRequest',
        apiVersion: 'authentication.k8s.io/v1',
        metadata: {},
        spec: {
          audiences: projection.audience === undefined || projection.audience === '' ? [] : [projection.audience],
          expirationSeconds: seconds,
          boundObjectRef: { kind: 'Pod', apiVersion: 'v1', name, uid },
        },
      },
    }) as TokenAnswer // The path names the kind of the answer.
    const nowMs = this.#clock.wallMs()
    const expires = Date.parse(answer.status?.expirationTimestamp ?? '')
    const expiresMs = Number.isNaN(expires) ? nowMs + seconds * 1000 : expires
    const token = answer.status?.token ?? ''
    // When the cluster's time is set back, the signer may learn of it later than this node.
    const madeMs = Math.max(nowMs, issuedAtMs(token))
    return { token, expiresMs, madeMs, renewAtMs: nowMs + (expiresMs - nowMs) * tokenRenewShare }
  }
}
