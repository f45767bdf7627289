// Tokens of a real OpenID provider: the verdicts, keys that rotate, and a provider that is away. Time is the test's.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { SignJWT, UnsecuredJWT } from 'jose'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { failedPauseMs, fetchPauseMs, keysFreshMs } from '../../../../node/identity/oidc/limits.ts'
import { Providers } from '../../../../node/identity/oidc/providers.ts'
import { objectIn, objectsIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { readAuthentication } from '../../../../node/identity/model/authentication.ts'
import { eventually } from '../../../support/eventually.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { TestProvider } from '../../../support/identity/oidc-provider.ts'
import { tokenCases } from '../../../support/identity/team-cases.ts'

const ann = 'oidc:ann@example.org'

describe('identity / oidc / providers', () => {
  let provider: TestProvider
  let clock: ManualClock

  before(async () => {
    provider = await TestProvider.start()
  })
  after(() => provider.stop())
  beforeEach(() => {
    clock = new ManualClock(Date.now())
    provider.state = 'there'
    provider.asked.length = 0
  })

  function believing(changes: JsonObject = {}, issuerChanges: JsonObject = {}, before?: Providers): Providers {
    const issuer = { ...objectIn(objectsIn(provider.configuration(), 'jwt')[0], 'issuer'), ...issuerChanges }
    const read = readAuthentication(provider.configuration({ ...changes, issuer }), {
      ownIssuer: '',
      isCertificates: () => true,
    })
    ok('value' in read, JSON.stringify(read))
    return new Providers({ clock, logger: silentLogger, metrics: noMetrics }, read.value.jwt, before)
  }

  /** The user's name or the refusal. If the token waits for the next fetch, that time passes. */
  async function verdict(providers: Providers, token: string): Promise<string> {
    let words: string | undefined
    const judging = providers
      .judge(token)
      .then(
        (found) =>
          (words = found === undefined ? 'unknown' : 'user' in found ? found.user.name : `refused: ${found.refusal}`),
      )
    await eventually('a verdict', () => {
      if (clock.pending > 0) clock.advance(fetchPauseMs)
      return words
    })
    return judging
  }

  it('judges tokens as Kubernetes does', async () => {
    for (const { authenticator, issuer, tokens } of tokenCases()) {
      const providers = believing(authenticator, issuer)
      for (const [claims, name, header] of tokens) {
        const found = await verdict(providers, await provider.token(claims, header))
        equal(
          /^(refused|unknown)/.test(found) ? undefined : found,
          name,
          `${JSON.stringify([claims, header])}: ${found}`,
        )
      }
    }
  })

  it('takes no token without a signature, with a shared secret, with other claims, or with groups that lie elsewhere', async () => {
    const providers = believing()
    const claims = { iss: provider.url, aud: 'shoal', email: 'ann@example.org', exp: Date.now() }
    const [header, , signature] = (await provider.token()).split('.')
    const forged = [
      new UnsecuredJWT(claims).encode(),
      await new SignJWT(claims).setProtectedHeader({ alg: 'HS256' }).sign(Buffer.from(provider.ca)),
      `${header}.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.${signature}`,
    ]
    for (const token of forged)
      equal(await verdict(providers, token), 'refused: no key of its provider has signed the token')
    match(
      await verdict(providers, await provider.token({ groups: undefined, _claim_names: { groups: 'a' } })),
      /distributed claim/,
    )
  })

  it('a remembered token ends with its time', async () => {
    const [providers, token] = [believing(), await provider.token({ exp: Math.floor(clock.wallMs() / 1000) + 60 })]
    equal(await verdict(providers, token), ann)
    clock.advance(60_000)
    equal(await verdict(providers, token), 'refused: the token has expired')
  })

  it('a new key counts with its first token, and a withdrawn one ends', async () => {
    const [providers, first] = [believing(), await provider.token()]
    equal(await verdict(providers, first), ann)
    provider.rotate('published')
    const second = await provider.token()
    deepEqual([await verdict(providers, second), await verdict(providers, first), provider.keyFetches], [ann, ann, 2])
    provider.rotate('withdrawn')
    clock.advance(keysFreshMs)
    match(await verdict(providers, second), /no key of its provider/)
  })

  it('tokens with unknown keys share one fetch', async () => {
    const providers = believing()
    await verdict(providers, await provider.token())
    const stranger = await provider.token({}, { kid: 'unknown' })
    const judged = Promise.all(Array.from({ length: 100 }, () => providers.judge(stranger)))
    await eventually('the pause', () => clock.pending > 0)
    equal(await verdict(providers, await provider.token({ jti: 'meanwhile' })), ann)
    clock.advance(fetchPauseMs)
    ok((await judged).every((found) => found !== undefined && 'refusal' in found))
    equal(provider.keyFetches, 2)
  })

  it('a provider that is away at first is asked once in a while, and counts when it is back', async () => {
    provider.state = 'failing'
    const [providers, token] = [believing(), await provider.token()]
    for (let turn = 0; turn < 20; turn++) match(await verdict(providers, token), /cannot fetch the keys/)
    equal(provider.asked.length, 1)
    provider.state = 'there'
    clock.advance(failedPauseMs)
    equal(await verdict(providers, token), ann)
  })

  it('known keys go on counting while it is away, also after the rules have changed', async () => {
    const providers = believing()
    await verdict(providers, await provider.token())
    provider.state = 'failing'
    clock.advance(keysFreshMs)
    equal(await verdict(providers, await provider.token({ jti: 'a' })), ann)
    const changed = believing({ claimMappings: { username: { claim: 'sub', prefix: '' } } }, {}, providers)
    equal(await verdict(changed, await provider.token()), 'ann')
  })

  it('finds a provider at its discoveryURL, and believes none that calls itself otherwise or has another authority', async () => {
    const elsewhere = { url: 'https://localhost:1', discoveryURL: `${provider.url}/.well-known/openid-configuration` }
    const problemOf = async (issuer: JsonObject): Promise<string> => {
      const keys = believing({}, issuer).all[0]?.keys
      await keys?.current()
      return keys?.problem ?? ''
    }
    match(await problemOf(elsewhere), /its issuer is "https:\/\/127\.0\.0\.1:\d+", not "https:\/\/localhost:1"/)
    match(await problemOf({ certificateAuthority: '' }), /certificate authority is not trusted/)
    equal(
      await problemOf({
        discoveryURL: `https://localhost:${new URL(provider.url).port}/.well-known/oauth-authorization-server`,
      }),
      '',
    )
  })

  it('learns of a key that was withdrawn while the provider was away', async () => {
    const [providers, token] = [believing(), await provider.token()]
    await verdict(providers, token)
    provider.state = 'failing'
    clock.advance(keysFreshMs)
    equal(await verdict(providers, token), ann)
    provider.rotate('withdrawn')
    provider.state = 'there'
    clock.advance(failedPauseMs)
    await eventually('the refusal', async () => (await verdict(providers, token)).includes('no key'))
  })
})
