// The keys of one OpenID provider as this peer knows them. They are fetched when a token needs them, never by a timer,
// and by one request at a time. While the provider is away the keys that are known go on counting, and their tokens do
// not wait for it again.
import { createHash } from 'node:crypto'
import { createLocalJWKSet } from 'jose/jwks/local'
import { type Clock, delay } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import { providerFailed } from '../../platform/openid/errors.ts'
import {
  discoverProvider,
  type ProviderAddress,
  providerDocument,
  type ProviderMetadata,
} from '../../platform/openid/provider.ts'
import { failedPauseMs, fetchPauseMs, keysFreshMs } from './limits.ts'

/** What one fetch has brought. */
export interface KnownKeys {
  readonly metadata: ProviderMetadata
  readonly keySet: ReturnType<typeof createLocalJWKSet>
  /** The same for the same keys. */
  readonly digest: string
  readonly count: number
}

/** As metrics name an issuer or a set of keys. */
export const digestOf = (text: string): string => `sha256:${createHash('sha256').update(text).digest('hex')}`

async function fetchKeys(address: ProviderAddress): Promise<KnownKeys> {
  const metadata = await discoverProvider(address)
  const { keys } = await providerDocument(metadata.keysUrl, address.ca)
  if (!Array.isArray(keys)) throw providerFailed.make({ url: metadata.keysUrl, why: 'its response has no keys' })
  return { metadata, keySet: createLocalJWKSet({ keys }), digest: digestOf(JSON.stringify(keys)), count: keys.length }
}

export class ProviderKeys {
  readonly #address: ProviderAddress
  readonly #clock: Clock
  readonly #logger: Logger
  #known: KnownKeys | undefined
  #problem: string | undefined
  #fetching: Promise<void> | undefined
  /** When the last fetch ended, by the boot clock. */
  #fetchedMs = -Infinity
  /** When one last went well and when one last failed, in milliseconds since 1970. */
  readonly lastFetches = new Map<'success' | 'failure', number>()

  constructor(address: ProviderAddress, clock: Clock, logger: Logger) {
    this.#address = address
    this.#clock = clock
    this.#logger = logger
  }

  /** What the last fetch that went well has brought. */
  get known(): KnownKeys | undefined {
    return this.#known
  }

  /** Why the last fetch failed; undefined if it did not. */
  get problem(): string | undefined {
    return this.#problem
  }

  /** The keys to judge a token by; undefined if the provider has never answered. */
  async current(): Promise<KnownKeys | undefined> {
    if (this.#known === undefined) return this.newest()
    if (this.#problem === undefined) return this.#ageMs() < keysFreshMs ? this.#known : this.newest()
    if (this.#ageMs() >= failedPauseMs) void this.#fetch(0)
    return this.#known
  }

  /** The keys after a further fetch, for a token whose key may be new. Soon after a failure there is none. */
  async newest(): Promise<KnownKeys | undefined> {
    if (this.#problem === undefined) await this.#fetch(Math.max(0, fetchPauseMs - this.#ageMs()))
    else if (this.#ageMs() >= failedPauseMs) await this.#fetch(0)
    return this.#known
  }

  /** The keys by a fetch that is made now, or was made a moment ago. */
  async recent(): Promise<KnownKeys | undefined> {
    if (this.#ageMs() >= fetchPauseMs) await this.#fetch(0)
    return this.#known
  }

  #ageMs(): number {
    return this.#clock.bootMs() - this.#fetchedMs
  }

  /** Never rejects. */
  #fetch(waitMs: number): Promise<void> {
    this.#fetching ??= this.#fetchAfter(waitMs).finally(() => (this.#fetching = undefined))
    return this.#fetching
  }

  async #fetchAfter(waitMs: number): Promise<void> {
    if (waitMs > 0) await delay(this.#clock, waitMs)
    const issuer = this.#address.url
    try {
      this.#known = await fetchKeys(this.#address)
      if (this.#problem !== undefined) this.#logger.info('an OpenID provider answers again', { issuer })
      this.#problem = undefined
    } catch (error) {
      if (this.#problem === undefined)
        this.#logger.warn('the keys of an OpenID provider cannot be fetched', { issuer, error })
      this.#problem = messageOf(error)
    }
    this.#fetchedMs = this.#clock.bootMs()
    this.lastFetches.set(this.#problem === undefined ? 'success' : 'failure', this.#clock.wallMs())
  }
}
