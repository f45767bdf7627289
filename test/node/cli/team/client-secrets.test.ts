// Sign-in at a real provider whose client has a secret, for the command and the dashboard.
import { deepEqual, doesNotMatch, equal, match, notEqual } from 'node:assert/strict'
import { join } from 'node:path'
import { load } from 'js-yaml'
import { readKubeconfig } from '../../../../node/cli/kubeconfig.ts'
import { asJson } from '../../../../node/cli/team/settings.ts'
import { clientSecretKey } from '../../../../node/platform/openid/client-secrets.ts'
import { isTrue, objectIn, objectsIn, stringIn, stringsIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { servingLevel } from '../../../../protocol/base/levels.ts'
import { clientId, TestProvider } from '../../../support/identity/oidc-provider.ts'
import { TeamBench } from '../../../support/identity/team.ts'
import { reservePort } from '../../../support/network/ports.ts'

const secret = 'hunter2 +/%:&~'
const stored = '/api/v1/namespaces/kube-system/secrets/shoal-oidc-clients'

describe('cli / team / client secrets', () => {
  let bench: TeamBench
  let provider: TestProvider
  let port: number
  let server: string

  before(async () => {
    port = await reservePort()
    bench = await TeamBench.start()
    server = (await readKubeconfig(join(bench.api.directory, 'config'))).server
    provider = await TestProvider.start([`http://localhost:${port}`, `${server}/dashboard/callback`])
  })
  after(() => Promise.all([bench.stop(), provider.stop()]))
  beforeEach(() => provider.requireSecret(secret, 'client_secret_post'))
  afterEach(async () => {
    bench.api.featureLevel = servingLevel
    await bench.run(['oidc', 'remove'])
    await bench.run(['oidc', 'logout'])
  })

  const secretFlag = (content: string | Uint8Array = secret): string => `--client-secret-file=${bench.file(content)}`
  const setUp = (...flags: readonly string[]): Promise<string> =>
    bench.shoal(
      'oidc',
      'setup',
      `--issuer=${provider.url}`,
      `--client-id=${clientId}`,
      `--ca=${bench.file(provider.ca)}`,
      ...flags,
    )
  const dashboardAs = (name: string): Promise<string> =>
    provider.signIn(`${server}/dashboard/sign-in?issuer=${provider.url}`, name, bench.api.authority.certificate)

  /** Runs the command in the team's kubeconfig as kubectl does. */
  async function signIn(name: string): Promise<{ token: string; browserVisits: number; said: string }> {
    const config = asJson(load(await bench.shoal('oidc', 'kubeconfig')))
    const exec = objectIn(objectsIn(config, 'users')[0], 'user', 'exec')
    const spec = isTrue(exec, 'provideClusterInfo') ? objectsIn(config, 'clusters')[0] : {}
    bench.environment = { KUBERNETES_EXEC_INFO: JSON.stringify({ spec }) }
    const visits: Promise<string>[] = []
    const { out, err } = await bench.run([...stringsIn(exec, 'args'), `--port=${port}`], (line) => {
      for (const url of line.match(/(?<=go to:\s+)\S+/) ?? []) visits.push(provider.signIn(url, name))
    })
    await Promise.all(visits)
    const token = stringIn(JSON.parse(out[0] ?? '{}'), 'status', 'token')
    return { token, browserVisits: visits.length, said: err.join('\n') }
  }

  for (const method of ['client_secret_post', 'client_secret_basic'] as const) {
    it(`signs in and refreshes with ${method}`, async () => {
      provider.requireSecret(secret, method)
      match(await setUp(secretFlag()), /shoal \(with secret\)/)
      provider.idTokenSeconds = 19
      const first = await signIn('ann')
      provider.idTokenSeconds = 3_600
      const refreshed = await signIn('ann')
      deepEqual([first.browserVisits, refreshed.browserVisits], [1, 0], first.said)
      notEqual(refreshed.token, first.token)
      equal((await bench.whoIs(refreshed.token))['username'], 'oidc:ann@example.org')
      equal((await bench.ask(refreshed.token, stored)).status, 403)
      equal(await dashboardAs('ann'), (await bench.api.http('GET', '/dashboard/')).text)
    })
  }

  it("refuses an unverified address, and lets the user in with the guide's setup for Authentik", async () => {
    await setUp(secretFlag())
    const refused = await signIn('bob')
    equal(refused.token, '')
    for (const text of [refused.said, await dashboardAs('bob')]) match(text, /not verified.*--username-claim sub/)
    await setUp(secretFlag(), '--username-claim=sub')
    equal((await bench.whoIs((await signIn('bob')).token))['username'], 'oidc:bob')
  })

  it('names the remedy for a missing or wrong secret, and takes a new one as people save it', async () => {
    await setUp()
    match((await signIn('ann')).said, /--client-secret-file/)
    await bench.shoal('oidc', 'setup', secretFlag('wrong'))
    match((await signIn('ann')).said, /invalid_client[^]*--client-secret-file/)
    await bench.shoal('oidc', 'setup', secretFlag(Buffer.from(`\uFEFF${secret}\r\n`, 'utf16le')))
    notEqual((await signIn('ann')).token, '')
    doesNotMatch(await bench.shoal('oidc', 'setup', '--client-secret-file', ''), /with secret/)
  })

  it('prints the secret nowhere, uses it for no other client, and removes it with the providers', async () => {
    await setUp(secretFlag())
    for (const command of [['kubeconfig'], ['config'], ['status', '--json']])
      doesNotMatch(await bench.shoal('oidc', ...command), /hunter2|aHVudGVy/)
    match(await bench.refusal('oidc', 'kubeconfig', '--kubelogin'), /a public client/)
    doesNotMatch(
      await bench.shoal('oidc', 'setup', `--issuer=${provider.url}/other`, '--client-id=shoal'),
      /with secret/,
    )
    equal((await bench.api.http('GET', stored)).status, 200)
    await bench.shoal('oidc', 'remove')
    equal((await bench.api.http('GET', stored)).status, 404)
  })

  it('gives no token without a sign-in of the command', async () => {
    await setUp(secretFlag())
    const attempt = {
      issuer: provider.url,
      redirectUri: `http://localhost:${port}`,
      state: 's',
      nonce: 'n',
      verifier: 'v',
    }
    const cases: readonly (readonly [JsonObject, number])[] = [
      [{ redirectUri: `${server}/dashboard/callback` }, 400],
      [{ verifier: '' }, 400],
      [{ query: `state=s&code=wrong&iss=${provider.url}` }, 401],
      [{ refreshToken: 'wrong' }, 401],
      [{ issuer: `${provider.url}/other` }, 401],
    ]
    for (const [changes, status] of cases) {
      const body = JSON.stringify({ ...attempt, ...changes })
      equal((await bench.api.http('POST', '/dashboard/token', { anonymous: true, body })).status, status, body)
    }
  })

  it('refuses a secret that is malformed, has no clear provider, or that older peers would ignore', async () => {
    const jwt = [provider.url, `${provider.url}/other`].flatMap((url) =>
      objectsIn(provider.configuration({ issuer: { url, audiences: [clientId] } }), 'jwt'),
    )
    const file = bench.file(provider.configuration({}, { jwt }))
    match(await bench.refusal('oidc', 'setup', file, secretFlag()), /a separate command/)
    await bench.shoal('oidc', 'setup', file)
    for (const text of ['\n', 'one\ntwo']) match(await bench.refusal('oidc', 'setup', secretFlag(text)), /on one line/)
    match(await bench.refusal('oidc', 'setup', secretFlag()), /several providers/)
    match(
      await bench.shoal('oidc', 'setup', secretFlag(), `--issuer=${provider.url}/other`),
      /other +shoal \(with secret/,
    )
    bench.api.featureLevel = servingLevel - 1
    match(await bench.refusal('oidc', 'setup', secretFlag()), /shoal upgrade/)
  })

  it('keeps the keys of stored secrets', () => {
    equal(
      clientSecretKey('https://id.example.org', 'shoal'),
      'v1.799eee1cf07927f8ab55778007185945376defc5de7bab9bc8c311eb0643513c',
    )
  })
})
