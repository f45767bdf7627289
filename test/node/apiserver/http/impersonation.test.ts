// Whom the server takes somebody for who acts as another.
import { deepStrictEqual, match } from 'node:assert/strict'
import { createPrivateKeyPem, loadX509, signatureAlgorithm, webKeys } from '../../../../node/identity/ca.ts'
import { issueUser } from '../../../../node/identity/user-certificates.ts'
import { uidAttribute } from '../../../../node/identity/users.ts'
import { stringsIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

describe('apiserver / http / impersonation', () => {
  let fixture: ApiFixture

  before(async () => { fixture = await ApiFixture.start() })
  after(() => fixture.stop())

  it('adds the group of those who were authenticated, and for nobody the other one', async () => {
    const groupsOf = async (user: string): Promise<readonly string[]> => {
      // Nobody may not even ask who he is.
      const headers = { 'content-type': 'application/json', 'impersonate-user': user, 'impersonate-group': 'system:masters' }
      const answer = await fixture.http('POST', '/apis/authentication.k8s.io/v1/selfsubjectreviews', { headers, body: '{}' })
      const review: JsonObject = JSON.parse(answer.text)
      return stringsIn(review, 'status', 'userInfo', 'groups')
    }
    deepStrictEqual(await groupsOf('ann'), ['system:masters', 'system:authenticated'])
    deepStrictEqual(await groupsOf('system:anonymous'), ['system:masters', 'system:unauthenticated'])
  })

  const selfReview = '/apis/authentication.k8s.io/v1/selfsubjectreviews'
  type Headers = { readonly [name: string]: string }

  async function allow(user: string, ...rules: readonly JsonObject[]): Promise<void> {
    const send = (resource: string, body: JsonObject): Promise<unknown> => fixture.transport().send({ method: 'POST', path: `/apis/rbac.authorization.k8s.io/v1/${resource}`, body })
    const metadata = { name: user }
    await send('clusterroles', { metadata, rules })
    await send('clusterrolebindings', { metadata, roleRef: { kind: 'ClusterRole', name: user }, subjects: [{ kind: 'User', name: user }] })
  }

  it('passes facts on, for who may impersonate them', async () => {
    const headers = { 'impersonate-user': 'ann', 'impersonate-extra-example.org%2fteam': 'shop' }
    match((await fixture.http('POST', selfReview, { headers, body: '{}' })).text, /"extra":\{"example\.org\/team":\["shop"\]\}/)
    await allow('plain', { apiGroups: [''], resources: ['users'], verbs: ['impersonate'] })
    match((await fixture.http('POST', selfReview, { headers, body: '{}', as: await fixture.user('plain', []) })).text, /cannot impersonate resource \\"userextras\/example\.org\/team/)
  })

  it('groups, a uid or facts without a name are a bad request', async () => {
    for (const header of ['impersonate-group', 'impersonate-uid', 'impersonate-extra-team']) {
      match((await fixture.http('GET', '/api/v1/pods', { headers: { [header]: 'shop' } })).text, /shop.* without impersonating a user name".*"code":400/)
    }
  })

  it('constrained: only as whom, and only for what, the rules say', async () => {
    const identities = (verb: string, ...resources: readonly string[]): JsonObject => ({ apiGroups: ['authentication.k8s.io'], resources, verbs: [verb] })
    await allow('reader', { apiGroups: [''], resources: ['pods', 'secrets'], verbs: ['list'] })
    await allow('deputy', { ...identities('impersonate:user-info', 'users', 'groups'), resourceNames: ['reader', 'system:masters'] }, identities('impersonate:arbitrary-node', 'nodes'),
      { apiGroups: [''], resources: ['pods'], verbs: ['impersonate-on:user-info:list'] }, { apiGroups: [''], resources: ['services'], verbs: ['impersonate-on:arbitrary-node:list'] })
    const as = await fixture.user('deputy', [])
    const cases: readonly (readonly [string, Headers, number])[] = [
      ['pods', { 'impersonate-user': 'reader' }, 200], ['secrets', { 'impersonate-user': 'reader' }, 403], ['pods', { 'impersonate-user': 'plain' }, 403], ['pods', {}, 403],
      ['pods', { 'impersonate-user': 'reader', 'impersonate-group': 'system:masters' }, 403],
      ['services', { 'impersonate-user': 'system:node:n1' }, 200], ['services', { 'impersonate-user': 'system:node:n1', 'impersonate-group': 'system:nodes' }, 403],
    ]
    const answers = await Promise.all(cases.map(([resource, headers]) => fixture.http('GET', `/api/v1/${resource}`, { as, headers })))
    deepStrictEqual(answers.map(({ status }) => status), cases.map(([, , status]) => status))
  })

  it('without any, a certificate says who it is, with the uid of its subject', async () => {
    const privateKey = createPrivateKeyPem()
    const { Pkcs10CertificateRequestGenerator } = await loadX509()
    const csr = await Pkcs10CertificateRequestGenerator.create({ name: [{ CN: ['ann'] }, { [uidAttribute]: ['4711'] }], keys: await webKeys(privateKey), signingAlgorithm: signatureAlgorithm })
    const certificate = await issueUser(fixture.authority, csr.toString('pem'), 600, Date.now())
    match((await fixture.http('POST', selfReview, { as: { certificate, privateKey }, body: '{}' })).text, /"username":"ann","uid":"4711".*"X509SHA256=[\da-f]{64}"/)
  })
})
