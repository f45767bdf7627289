// What the API server and the kubelet cache of one user's credentials or rights opens nothing for another.
import { equal, ok } from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, get } from 'node:https'
import { callWebhook } from '../../../../node/apiserver/webhook-call.ts'
import { createClient } from '../../../../node/client/client.ts'
import { nodeTrust } from '../../../../node/guests/node-trust.ts'
import { machineAgent } from '../../../../node/identity/machine-dial.ts'
import { ReviewedAccess } from '../../../../node/kubelet/server/reviewed-access.ts'
import { isTrue, stringIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { readPeers } from '../../../../node/peer/records.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { clientId, TestProvider } from '../../../support/identity/oidc-provider.ts'
import { TeamBench } from '../../../support/identity/team.ts'
import { testCertificates } from '../../../support/identity/test-certificates.ts'
import { reservePort } from '../../../support/network/ports.ts'
import { AgreedTable } from '../../../support/peer/agreed-table.ts'
import { assertSeparate, forTenants } from './tenants.ts'

const apiGroup = 'rbac.authorization.k8s.io'
const rbac = `/apis/${apiGroup}/v1`
const secretOf = (site: string): string => `/api/v1/namespaces/${site}/secrets/${site}`
const succeeds = async (call: Promise<unknown>): Promise<boolean> =>
  (await Promise.allSettled([call]))[0].status === 'fulfilled'

describe('guards / caches / API', () => {
  const cleanUp = new AsyncDisposableStack()
  let bench: TeamBench

  async function create(path: string, name: string, fields: JsonObject = {}): Promise<JsonObject> {
    const { status, text } = await bench.send('POST', path, { metadata: { name }, ...fields })
    equal(status, 201, text)
    return JSON.parse(text)
  }

  /** All roles and bindings of namespaces have the same name. */
  async function grant(user: string, rule: JsonObject, namespace?: string): Promise<void> {
    const [path, kind, name] =
      namespace === undefined
        ? [`${rbac}/cluster`, 'ClusterRole', user]
        : [`${rbac}/namespaces/${namespace}/`, 'Role', 'reader']
    const names = [user, `system:serviceaccount:default:${user}`, `oidc:${user}@example.org`]
    const subjects = names.map((one) => ({ apiGroup, kind: 'User', name: one }))
    await create(`${path}roles`, name, { rules: [{ apiGroups: [''], verbs: ['get'], ...rule }] })
    await create(`${path}rolebindings`, name, { roleRef: { apiGroup, kind, name }, subjects })
  }

  async function tokenOf(user: string, spec: JsonObject = {}): Promise<string> {
    return stringIn(
      await create(`/api/v1/namespaces/default/serviceaccounts/${user}/token`, user, { spec }),
      'status',
      'token',
    )
  }

  const reads = async (token: string, site: string): Promise<boolean> =>
    (await bench.ask(token, secretOf(site))).status === 200

  before(async () => {
    bench = cleanUp.adopt(await TeamBench.start(), (started) => started.stop())
    await forTenants(async ({ user, site }) => {
      await create('/api/v1/namespaces', site)
      await create(`/api/v1/namespaces/${site}/secrets`, site)
      await create('/api/v1/namespaces/default/serviceaccounts', user)
      await grant(user, { resources: ['secrets'], resourceNames: [site] }, site)
    })
  })
  after(() => cleanUp.disposeAsync())

  it('the certificates of connections, the index of bindings and the rules of roles', async () => {
    const certificates = await forTenants(({ user }) => bench.api.user(user, []))
    await assertSeparate(
      async (user, site) => (await bench.api.http('GET', secretOf(site), { as: certificates[user] })).status === 200,
    )
  })

  it('verified tokens, which are not known by their claims or their signature alone', async () => {
    const tokens = await forTenants(({ user }) => tokenOf(user))
    await assertSeparate((user, site) => reads(tokens[user], site))
    const mixed = tokens.ann
      .split('.')
      .with(2, tokens.bob.split('.')[2] ?? '')
      .join('.')
    equal((await bench.whoIs(mixed))['status'], 401)
  })

  it('the audiences of verified tokens', async () => {
    const tokens = await forTenants(({ user, site }) => tokenOf(user, { audiences: [site] }))
    await assertSeparate(async (user, site) => {
      const spec = { token: tokens[user], audiences: [site] }
      return isTrue(
        await create('/apis/authentication.k8s.io/v1/tokenreviews', '', { spec }),
        'status',
        'authenticated',
      )
    })
  })

  it('the sessions of the dashboard', async () => {
    const sessions = await forTenants(({ user }) =>
      bench.api.server.tokens.issueSession({ name: user, groups: [] }, 600),
    )
    await assertSeparate((user, site) => reads(sessions[user]?.token ?? '', site))
  })

  it('personal kubeconfigs, of which one is revoked', async () => {
    const tokens = await forTenants(async ({ user, site }) => {
      const kubeconfig = await bench.shoal(
        'user',
        'add',
        `person-${user}`,
        '--role',
        'cluster-admin',
        '--namespace',
        site,
      )
      return /(?<=token: )\S+/.exec(kubeconfig)?.[0] ?? ''
    })
    await assertSeparate((user, site) => reads(tokens[user], site))
    await bench.shoal('user', 'revoke', 'person-ann')
    equal(await reads(tokens.ann, 'shop'), false)
    ok(await reads(tokens.bob, 'blog'))
  })

  it("the keys of OpenID providers, the verdicts on their tokens, and the command's sign-ins", async () => {
    const port = await reservePort()
    const providers = await forTenants(async () =>
      cleanUp.adopt(await TestProvider.start([`http://localhost:${port}`]), (provider) => provider.stop()),
    )
    const jwt = [providers.shop, providers.blog].flatMap((provider) => provider.configuration()['jwt'] ?? [])
    await bench.shoal('oidc', 'setup', bench.file({ ...providers.shop.configuration(), jwt }))

    const tokens = await forTenants(({ user }) => providers.shop.token({ email: `${user}@example.org` }))
    await assertSeparate((user, site) => reads(tokens[user], site))
    await assertSeparate(async (user, site) => reads(await providers[user].token({ iss: providers[site].url }), 'shop'))

    const signIn = async (provider: TestProvider, user: string): Promise<string> => {
      const visits: Promise<string>[] = []
      const ca = btoa(`${providers.shop.ca}\n${providers.blog.ca}`)
      const flags = [`--issuer=${provider.url}`, `--client-id=${clientId}`, `--port=${port}`, `--ca-data=${ca}`]
      const { out } = await bench.run(['oidc', 'token', ...flags], (line) => {
        const url = line.split(/\s+/).find((word) => word.startsWith(`${provider.url}/`))
        if (url !== undefined) visits.push(provider.signIn(url, user))
      })
      await Promise.all(visits)
      return stringIn(JSON.parse(out.join('')), 'status', 'token')
    }
    const signedIn = await forTenants(({ user, site }) => signIn(providers[site], user))
    await assertSeparate(async (user, site) => (await signIn(providers[site], user)) === signedIn[user])

    await bench.shoal('oidc', 'setup', bench.file(providers.blog.configuration()))
    equal(await reads(tokens.ann, 'shop'), false)
  })

  it("what guests see of Pods, and which Secrets a node's Pods refer to", async () => {
    const certificates = await forTenants(async ({ user: nodeName, site }) => {
      const containers = [{ name: 'web', image: 'private', envFrom: [{ secretRef: { name: site } }] }]
      await create(`/api/v1/namespaces/${site}/serviceaccounts`, 'default')
      await create(`/api/v1/namespaces/${site}/pods`, 'web', { spec: { nodeName, containers } })
      bench.api.guests.add(nodeName)
      return bench.api.user(`system:node:${nodeName}`, ['system:nodes'])
    })
    const read = (node: keyof typeof certificates, path: string) =>
      bench.api.http('GET', path, { as: certificates[node] })
    await assertSeparate(async (node, site) => (await read(node, secretOf(site))).status === 200)
    await assertSeparate(async (node, site) =>
      (await read(node, `/api/v1/namespaces/${site}/pods`)).text.includes('private'),
    )
  })

  it('which nodes are guests, in two versions of the table of members', async () => {
    const tables = await forTenants(({ user }) => {
      const table = new AgreedTable()
      for (const name of ['ann', 'bob']) table.member(name, name === user ? 'peer' : 'guest')
      return readPeers(table.store)
    })
    let current = tables.shop
    const trust = nodeTrust(() => current)
    await assertSeparate(async (node, version) => {
      current = tables[version]
      return !trust.isGuest(node)
    })
  })

  it("the kubelet's reviews of tokens and of access", async () => {
    const access = new ReviewedAccess({ client: createClient(bench.api.transport()), clock: systemClock() }, 'n1')
    const kinds = { shop: 'metrics', blog: 'pods' } as const
    const tokens = await forTenants(async ({ user, site }) => {
      await grant(user, { resources: [`nodes/${kinds[site]}`] })
      return tokenOf(user)
    })
    await assertSeparate(async (user, site) => {
      const question = { subject: undefined, authorization: `Bearer ${tokens[user]}`, method: 'GET', kind: kinds[site] }
      return (await access.refusal(question)) === undefined
    })
  })

  it('kept connections to webhooks and to other nodes, for callers that trust different authorities', async () => {
    const servers = await forTenants(async () => {
      const { certificate: cert, key, ca } = (await testCertificates()).server
      const server = createServer({ cert, key }, (_, response) => response.end('{}'))
      const port = await reservePort()
      await once(cleanUp.use(server).listen(port, '127.0.0.1'), 'listening')
      return { ca, url: `https://127.0.0.1:${port}` }
    })
    await assertSeparate((user, site) =>
      succeeds(callWebhook({ url: servers[site].url, ca: servers[user].ca }, {}, 30_000)),
    )
    const agent = machineAgent(systemClock(), true)
    await assertSeparate((user, site) => {
      const request = get(servers[site].url, { agent, ca: servers[user].ca }, (response) => response.resume())
      return succeeds(once(request, 'close'))
    })
  })
})
