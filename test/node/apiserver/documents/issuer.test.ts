// Discovery of the issuer: whoever reads the documents can check a token of this cluster without it.
import { equal, match } from 'node:assert/strict'
import { createLocalJWKSet, jwtVerify } from 'jose'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

describe('apiserver / issuer', function () {
  this.timeout(30_000)
  let fixture: ApiFixture
  before(async () => { fixture = await ApiFixture.start() })
  after(() => fixture.stop())

  it('tells where the keys are, and they fit the tokens', async () => {
    const document = JSON.parse((await fixture.http('GET', '/.well-known/openid-configuration')).text)
    match(document.jwks_uri, /^https:\/\/127\.0\.0\.1:6443\/openid\/v1\/jwks$/)
    const keys = createLocalJWKSet(JSON.parse((await fixture.http('GET', '/openid/v1/jwks')).text))
    const token = (await fixture.kubectl.ok(['create', 'token', 'default', '--audience=vault'])).trim()
    const { payload } = await jwtVerify(token, keys, { issuer: document.issuer, audience: 'vault' })
    equal(payload.sub, 'system:serviceaccount:default:default')
  })
  it('is open to service accounts, and to nobody without a name', async () => {
    const token = (await fixture.kubectl.ok(['create', 'token', 'default'])).trim()
    const path = '/.well-known/openid-configuration'
    equal((await fixture.http('GET', path, { anonymous: true, headers: { authorization: `Bearer ${token}` } })).status, 200)
    equal((await fixture.http('GET', path, { anonymous: true })).status, 403)
  })
})
