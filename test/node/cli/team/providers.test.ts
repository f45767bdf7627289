// `shoal oidc` with an API server and a real provider: the configuration, who may write it, and a person's sign-in.
import { deepEqual, doesNotMatch, equal, match, notEqual } from 'node:assert/strict'
import { dump } from 'js-yaml'
import { stringIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { clientId, TestProvider } from '../../../support/identity/oidc-provider.ts'
import { reservePort } from '../../../support/network/ports.ts'
import { TeamBench } from '../../../support/identity/team.ts'

const settings = '/api/v1/namespaces/kube-system/configmaps'

describe('cli / team / providers', () => {
  let bench: TeamBench
  let provider: TestProvider
  let port: number

  before(async () => {
    port = await reservePort()
    bench = await TeamBench.start()
    provider = await TestProvider.start([`http://localhost:${port}`])
  })
  after(() => Promise.all([bench.stop(), provider.stop()]))
  afterEach(() => bench.run(['oidc', 'remove']))

  const setUp = (): Promise<string> =>
    bench.shoal('oidc', 'setup', '--issuer', provider.url, '--client-id', clientId, '--ca', bench.file(provider.ca))

  /** The token that kubectl would get, and how often a person had to sign in for it. */
  async function tokenAs(
    name: string,
  ): Promise<{ readonly token: string; readonly pages: readonly string[]; readonly said: string }> {
    const visits: Promise<string>[] = []
    const flags = [
      '--issuer',
      provider.url,
      '--client-id',
      clientId,
      '--port',
      String(port),
      '--ca-data',
      btoa(provider.ca),
    ]
    const { out, err } = await bench.run(['oidc', 'token', ...flags], (line) => {
      const [, url] = /go to:\s+(\S+)/.exec(line) ?? []
      if (url !== undefined) visits.push(provider.signIn(url, name))
    })
    const credential: JsonObject = JSON.parse(out[0] ?? '{}')
    return { token: stringIn(credential, 'status', 'token'), pages: await Promise.all(visits), said: err.join('\n') }
  }

  it('one command lets the people of a provider in, and one ends that', async () => {
    const token = await provider.token()
    equal((await bench.whoIs(token))['status'], 401)
    match(await setUp(), /in effect on all nodes[^]*shoal +1\n[^]*\/dashboard\/callback/)
    deepEqual(await bench.whoIs(token), {
      username: 'oidc:ann@example.org',
      groups: ['oidc:shop', 'system:authenticated'],
    })
    const review = await bench.send('POST', '/apis/authentication.k8s.io/v1/tokenreviews', { spec: { token } })
    match(review.text, /"authenticated":true.*oidc:ann@example\.org/)
    doesNotMatch(
      (
        await bench.send('POST', '/apis/authentication.k8s.io/v1/tokenreviews', {
          spec: { token, audiences: ['vault'] },
        })
      ).text,
      /"authenticated":true/,
    )
    match((await bench.api.http('GET', '/metrics')).text, /jwks_fetch_last_key_set_info\{.*\} 1\n/)
    await bench.shoal('oidc', 'remove')
    equal((await bench.whoIs(token))['status'], 401)
  })

  it('a person signs in once; the token is kept, refreshed, and forgotten at logout', async () => {
    await setUp()
    provider.idTokenSeconds = 15
    const first = await tokenAs('ann')
    deepEqual(first.pages, ['You are signed in. You can close this page.\n'])
    provider.idTokenSeconds = 3_600
    // Commands that run together refresh once: the provider takes a refresh token only once.
    const [refreshed, beside] = await Promise.all([tokenAs('ann'), tokenAs('ann')])
    notEqual(refreshed.token, first.token)
    deepEqual([refreshed.pages, beside], [[], refreshed])
    equal((await bench.whoIs(refreshed.token))['username'], 'oidc:ann@example.org')
    await bench.shoal('oidc', 'logout')
    match((await tokenAs('eve')).said, /access_denied: no <b>eve<\/b> here/)
    const unverified = await bench.whoIs((await tokenAs('bob')).token)
    equal(unverified['status'], 401)
    match(stringIn(unverified, 'message'), /has not verified the email address.*--username-claim sub/)
  })

  it('the kubeconfig for the team has no secret', async () => {
    match(await bench.refusal('oidc', 'kubeconfig'), /no OpenID provider/)
    await setUp()
    const text = await bench.shoal('oidc', 'kubeconfig', '--address', 'https://cluster.example.org:6443')
    match(text, /server: https:\/\/cluster\.example\.org:6443[^]*command: shoal[^]*--client-id=shoal/)
    doesNotMatch(text, /client-key|token:/)
    match(text, /tls-server-name: kubernetes/)
    match(
      await bench.shoal('oidc', 'kubeconfig', '--kubelogin'),
      /oidc-login[^]*--oidc-client-id=shoal[^]*--oidc-extra-scope=groups/,
    )
  })

  it('takes a file as people save it, and names all that is wrong with one', async () => {
    const text = `# ours\n${dump(provider.configuration())}`
    for (const saved of [`\uFEFF${text.replaceAll('\n', '\r\n')}`, Buffer.from(`\uFEFF${text}`, 'utf16le')]) {
      await bench.shoal('oidc', 'setup', bench.file(saved))
      equal(await bench.shoal('oidc', 'config'), text.trimEnd())
    }
    const wrong = provider.configuration({ claimMappings: {}, userValidationRules: [{ expression: '1' }] })
    match(
      await bench.refusal('oidc', 'setup', bench.file(wrong)),
      /was rejected:\n.*must evaluate to bool\n.*username: Required value/,
    )
    match(await bench.refusal('oidc', 'setup', bench.file('a: [')), /was rejected:\n {2}yaml: line 1: [a-z ]+\n/)
    match(await bench.refusal('oidc', 'setup', bench.file(`${text}kind: Other\n`)), /"kind" already set/)
    match(
      await bench.refusal('oidc', 'setup', '--issuer', provider.url, '--client-id', 'other'),
      /rules that flags would drop/,
    )
    equal(await bench.shoal('oidc', 'config'), text.trimEnd())
  })

  it('says so if the provider cannot be used', async () => {
    match(
      await bench.shoal(
        'oidc',
        'setup',
        '--issuer',
        `${provider.url}/`,
        '--client-id',
        clientId,
        '--ca',
        bench.file(provider.ca),
      ),
      /its issuer is/,
    )
    equal((await bench.run(['oidc', 'status'])).status, 1)
  })

  it('`anonymous` closes the API to who has no credentials, but for the paths that it names', async () => {
    const statuses = (): Promise<readonly number[]> =>
      Promise.all(
        ['/livez', '/version', '/dashboard/'].map(
          async (path) => (await bench.api.http('GET', path, { anonymous: true })).status,
        ),
      )
    deepEqual(await statuses(), [200, 200, 200])
    await bench.shoal(
      'oidc',
      'setup',
      bench.file(provider.configuration({}, { anonymous: { enabled: true, conditions: [{ path: '/livez' }] } })),
    )
    deepEqual(await statuses(), [200, 401, 200])
    await bench.shoal('oidc', 'setup', bench.file(provider.configuration({}, { anonymous: { enabled: false } })))
    deepEqual(await statuses(), [401, 401, 200])
  })

  it('only an administrator of the cluster writes or deletes the settings, and only once all peers know them', async () => {
    await bench.send('POST', '/apis/rbac.authorization.k8s.io/v1/namespaces/kube-system/rolebindings', {
      metadata: { name: 'eve' },
      roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: [{ kind: 'User', name: 'eve' }],
    })
    const as = await bench.api.user('eve', [])
    const write = (name: string): Promise<{ readonly status: number }> =>
      bench.api.http('POST', settings, {
        as,
        body: JSON.stringify({ metadata: { name }, data: { 'config.yaml': JSON.stringify(provider.configuration()) } }),
      })
    deepEqual(
      (await Promise.all(['other', 'shoal-authentication', 'shoal-audit'].map(write))).map(({ status }) => status),
      [201, 403, 403],
    )
    bench.api.release = '1.32'
    match(
      await bench.refusal('oidc', 'setup', bench.file(provider.configuration())),
      /until all machines run this release/,
    )
    bench.api.release = '1.36'
    await setUp()
    for (const path of [`${settings}/shoal-authentication`, settings])
      equal((await bench.api.http('DELETE', path, { as })).status, 403)
    match(await bench.shoal('oidc', 'config'), /AuthenticationConfiguration/)
    const body = JSON.stringify({
      metadata: { ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'other', uid: '1' }] },
    })
    const owned = await bench.api.http('PATCH', `${settings}/shoal-authentication`, {
      headers: { 'content-type': 'application/merge-patch+json' },
      body,
    })
    match(owned.text, /can have no owner/)
  })
})
