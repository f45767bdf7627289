// A token counts only while a key of its own provider has signed it. providers.test.ts covers fetching the keys.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { createLocalJWKSet, type JWK, SignJWT } from 'jose'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { readAuthentication } from '../../../../node/identity/model/authentication.ts'
import type { KnownKeys } from '../../../../node/identity/oidc/provider-keys.ts'
import { Providers } from '../../../../node/identity/oidc/providers.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const url = 'https://127.0.0.1:1'
const nowMs = Date.UTC(2026, 0)
const metadata = {
  keysUrl: '',
  authorizationEndpoint: '',
  tokenEndpoint: '',
  scopes: [],
  algorithms: [],
  namesItself: false,
}
const keysOf = (...keys: JWK[]): KnownKeys => ({
  metadata,
  keySet: createLocalJWKSet({ keys }),
  digest: JSON.stringify(keys),
  count: keys.length,
})

function newSigner() {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const sign = (iss = url) =>
    new SignJWT({ iss, aud: 'shoal', sub: 'ann', exp: nowMs / 1000 + 60 })
      .setProtectedHeader({ alg: 'ES256' })
      .sign(privateKey)
  return { key: publicKey.export({ format: 'jwk' }), sign }
}

describe('identity / oidc / signatures', () => {
  const [first, second, stranger] = [newSigner(), newSigner(), newSigner()]
  let clock: ManualClock
  let providers: Providers

  function configured(changes = {}, before?: Providers): Providers {
    const jwt = [
      { issuer: { url, audiences: ['shoal'], ...changes }, claimMappings: { username: { claim: 'sub', prefix: '' } } },
    ]
    const read = readAuthentication(
      { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration', jwt },
      { ownIssuer: '', isCertificates: () => true },
    )
    ok('value' in read)
    return new Providers({ clock, logger: silentLogger, metrics: noMetrics }, read.value.jwt, before)
  }

  async function verdict(token: string, current: KnownKeys | undefined, newest = current): Promise<string> {
    for (const { keys } of providers.all) {
      keys.current = async () => current
      keys.newest = async () => newest
    }
    const found = await providers.judge(token)
    if (found === undefined) return 'unknown'
    return 'user' in found ? found.user.name : found.refusal
  }

  beforeEach(() => {
    clock = new ManualClock(nowMs)
    providers = configured()
  })

  it('tries each key of the issuer that the token names', async () => {
    const both = keysOf(first.key, second.key)
    equal(await verdict(await second.sign(), both), 'ann')
    match(await verdict(await stranger.sign(), both), /no key/)
    equal(await verdict(await first.sign(`${url}/other`), both), 'unknown')
  })

  it('checks the signature again with newly fetched keys', async () => {
    equal(await verdict(await second.sign(), keysOf(first.key), keysOf(second.key)), 'ann')
    match(await verdict(await stranger.sign(), keysOf(first.key), keysOf(second.key)), /no key/)
  })

  it('forgets a verdict when the key is withdrawn or the token expires', async () => {
    const token = await first.sign()
    equal(await verdict(token, keysOf(first.key)), 'ann')
    match(await verdict(token, keysOf(second.key)), /no key/)
    clock.advance(60_000)
    match(await verdict(token, keysOf(first.key)), /expired/)
  })

  it('refuses a token if the keys are missing or malformed, and hides no other error', async () => {
    const token = await first.sign()
    const failing = (error: Error): KnownKeys => ({
      ...keysOf(),
      keySet: Object.assign(() => Promise.reject(error), keysOf().keySet),
    })
    match(await verdict(token, undefined), /cannot fetch/)
    match(await verdict(token, keysOf({ ...first.key, x: 'AA' })), /no key/)
    match(await verdict(token, failing(new TypeError('too short'))), /no key/)
    await rejects(verdict(token, failing(new RangeError('a bug'))), RangeError)
  })

  it('keeps known keys only for the same address and authority', () => {
    const changes = [{}, { url: `${url}/other` }, { discoveryURL: `${url}/other` }, { certificateAuthority: 'other' }]
    deepEqual(
      changes.map((change) => configured(change, providers).all[0]?.keys === providers.all[0]?.keys),
      [true, false, false, false],
    )
  })
})
