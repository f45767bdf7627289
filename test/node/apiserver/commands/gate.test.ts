// Who reaches which route of the control socket through a real API server, and what the audit log keeps of it.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { passphraseHeader } from '../../../../node/base/control.ts'
import type { ControlCall } from '../../../../node/control/control-server.ts'
import { controlRoutes } from '../../../../node/control/routes.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { administrator, type ApiFixture } from '../../../support/api/api-fixture.ts'
import { declaredRoutes, requestFor } from '../../../support/cli/control-routes.ts'
import { bearing, TeamBench } from '../../../support/identity/team.ts'

type Sender = Parameters<ApiFixture['http']>[2]

const rbac = '/apis/rbac.authorization.k8s.io/v1'
const routes = [...declaredRoutes, 'GET /new', 'POST /new'].sort()
const open = Object.values(controlRoutes)
  .filter(({ access }) => access !== 'socket')
  .map(({ name }) => name)
  .sort()
const overviews = ['doctor', 'history', 'paths', 'state', 'status', 'upgrade', 'volumes', 'volumes/deleted'].map(
  (name) => `GET /${name}`,
)
const forOwner = ['GET /kubeconfig', 'POST /dashboard-token', 'POST /fork', 'POST /recovery', 'POST /revision']
const forAdministrators = open.filter((route) => !forOwner.includes(route))

describe('apiserver / commands / gate', function () {
  this.timeout(60_000)
  let bench: TeamBench
  let ran: string[] = []

  before(async () => {
    bench = await TeamBench.start()
    const recording =
      (route: string) =>
      ({ caller, argument }: ControlCall) => {
        ran.push(route)
        return Promise.resolve({ ...caller, argument, secret: 'sesame' })
      }
    bench.api.routes = Object.fromEntries(routes.map((route) => [route, recording(route)]))
  })
  after(() => bench.stop())

  /** Tries every route, and answers those that ran. */
  async function reachedBy(sender: Sender, refusal = 403): Promise<readonly string[]> {
    ran = []
    for (const route of routes) {
      const { method, path } = requestFor(route)
      const { status } = await bench.api.http(method, path, sender)
      equal(status, ran.includes(route) ? 200 : refusal, route)
    }
    return ran
  }

  async function person(name: string, ...flags: readonly string[]): Promise<Sender> {
    const [token = ''] = /shoal\.\w+\.[\w-]+/.exec(await bench.shoal('user', 'add', name, ...flags)) ?? []
    return { anonymous: true, headers: bearing(token) }
  }

  async function personWith(name: string, rule: JsonObject): Promise<Sender> {
    equal((await bench.send('POST', `${rbac}/clusterroles`, { metadata: { name }, rules: [rule] })).status, 201)
    return person(name, '--role', name)
  }

  it("serves the admin certificate all routes but new ones and a machine's own", async () => {
    deepEqual(await reachedBy({}), open)
    deepEqual(
      routes.filter((route) => !open.includes(route)),
      [
        'DELETE /shutdown',
        'GET /findings',
        'GET /images/named',
        'GET /new',
        'GET /ready-nodes',
        'POST /init',
        'POST /join',
        'POST /keys',
        'POST /leave',
        'POST /leave/drain',
        'POST /new',
        'POST /rejoin',
        'POST /shutdown',
        'POST /volumes/move-off',
      ],
    )
  })

  it('serves nothing to nobody, and to a user without roles', async () => {
    deepEqual(await reachedBy({ anonymous: true }), [])
    deepEqual(await reachedBy({ as: await bench.api.user('stranger', []) }), [])
  })

  it('serves nothing to a guest, or to any other machine', async () => {
    bench.api.guests.add('guest')
    for (const name of ['guest', 'peer'])
      deepEqual(await reachedBy({ as: await bench.api.user(`system:node:${name}`, ['system:nodes']) }), [])
  })

  it('serves nothing to cluster-admin within one namespace', async () => {
    deepEqual(await reachedBy(await person('local', '--role', 'cluster-admin', '-n', 'default')), [])
  })

  it('serves nothing to a role for all paths', async () => {
    deepEqual(await reachedBy(await personWith('paths', { verbs: ['*'], nonResourceURLs: ['*'] })), [])
  })

  it('serves only overviews to roles with wildcards', async () => {
    const reading = { verbs: ['get', 'list', 'watch'], apiGroups: ['*'], resources: ['*'] }
    deepEqual(await reachedBy(await personWith('reading', reading)), overviews)
    const ownKinds = { verbs: ['*'], apiGroups: ['shoal.dev'], resources: ['*'] }
    deepEqual(await reachedBy(await personWith('own-kinds', ownKinds)), overviews)
  })

  it('serves one overview to a role that names it', async () => {
    const rule = { verbs: ['get'], apiGroups: ['shoal.dev'], resources: ['commands'], resourceNames: ['doctor'] }
    deepEqual(await reachedBy(await personWith('monitor', rule)), ['GET /doctor'])
  })

  it('gives a personal administrator no credential, and nothing once revoked', async () => {
    const ann = await person('ann', '--role', 'cluster-admin')
    deepEqual(await reachedBy(ann), forAdministrators)
    const { text } = await bench.api.http('DELETE', '/shoal/control/peers/a%20b', ann)
    const credential = /^ann +(\w+)/m.exec(await bench.shoal('user', 'list'))?.[1]
    deepEqual(JSON.parse(text), { name: 'ann', isOwner: false, credential, argument: 'a b', secret: 'sesame' })
    await bench.shoal('user', 'revoke', 'ann')
    deepEqual(await reachedBy(ann, 401), [])
  })

  it('goes by the impersonated user, who never counts as the admin certificate', async () => {
    deepEqual(await reachedBy({ headers: { 'impersonate-user': 'stranger' } }), [])
    const bob = await person('bob', '--role', 'cluster-admin')
    const headers = { ...bob?.headers, 'impersonate-user': administrator.name, 'impersonate-group': 'system:masters' }
    deepEqual(await reachedBy({ ...bob, headers }), forAdministrators)
  })

  it('serves nothing to a browser, and no credential for the token of a session', async () => {
    const token = (await bench.api.server.tokens.issueSession(administrator, 600))?.token ?? ''
    const dot = token.lastIndexOf('.')
    const cookie = `__Host-shoal-${bench.api.server.port}=${token.slice(0, dot)}`
    deepEqual(await reachedBy({ anonymous: true, headers: { ...bearing(token.slice(dot + 1)), cookie } }), [])
    deepEqual(await reachedBy({ headers: { 'sec-fetch-site': 'cross-site' } }), [])
    deepEqual(await reachedBy({ anonymous: true, headers: bearing(token) }), forAdministrators)
  })

  it("serves the dashboard's own page only the routes of its backup card, and only an administrator's", async () => {
    async function page(user: typeof administrator): Promise<{ readonly [name: string]: string }> {
      const token = (await bench.api.server.tokens.issueSession(user, 600))?.token ?? ''
      const dot = token.lastIndexOf('.')
      const cookie = `__Host-shoal-${bench.api.server.port}=${token.slice(0, dot)}`
      return { ...bearing(token.slice(dot + 1)), cookie, 'sec-fetch-site': 'same-origin' }
    }
    const headers = await page(administrator)
    deepEqual(await reachedBy({ anonymous: true, headers }), [
      'GET /backup/list',
      'GET /backup/policy',
      'POST /backup/now',
    ])
    deepEqual(await reachedBy({ anonymous: true, headers: { ...headers, origin: 'https://other.example' } }), [])
    deepEqual(await reachedBy({ anonymous: true, headers: await page({ name: 'stranger', groups: [] }) }), [])
    // With the admin certificate, which a browser sends for any page.
    for (const sent of [headers, { 'sec-fetch-site': 'same-origin' }]) deepEqual(await reachedBy({ headers: sent }), [])
  })

  it('does not take another spelling of a path for a route', async () => {
    for (const path of ['status/../kubeconfig', '/kubeconfig', 'kubeconfig/', '%6bubeconfig'])
      equal((await bench.api.http('GET', `/shoal/control/${path}`)).status, 403, path)
    equal((await bench.api.http('GET', '/apis/shoal.dev/v1/commands/kubeconfig')).status, 404)
  })

  it('records every route under the default audit policy, and secrets under none', async () => {
    const sender = { headers: { [passphraseHeader]: 'sesame' }, body: '{"passphrase":"sesame"}' }
    await bench.shoal('audit', 'setup')
    await reachedBy(sender)
    const log = await bench.shoal('audit', 'log', '--json', '--since', '1h')
    for (const route of routes) ok(log.includes(`"requestURI":"${requestFor(route).path}"`), route)
    match(
      await bench.shoal('audit', 'log', '--name', 'kubeconfig'),
      /kubernetes-admin +create +200 +commands\/kubeconfig/,
    )

    const everything = { apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules: [{ level: 'RequestResponse' }] }
    await bench.shoal('audit', 'setup', bench.file(everything))
    await reachedBy(sender)
    doesNotMatch(await bench.shoal('audit', 'log', '--json', '--since', '1h'), /sesame/)
  })
})
