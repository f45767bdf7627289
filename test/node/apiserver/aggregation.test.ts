// Groups of the API that another server answers: found by discovery, used by kubectl like any others, in the name of who asks. The other
// server is the test's own, over HTTPS; it believes this one by its certificate.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { once } from 'node:events'
import type { Startable } from '../../../node/base/lifecycle.ts'
import { createClient } from '../../../node/client/client.ts'
import { resourceType } from '../../../node/client/resource-types.ts'
import { aggregationController } from '../../../node/works/aggregation-controller.ts'
import { createPrivateKeyPem } from '../../../node/identity/ca.ts'
import { createCsr, issueCertificate } from '../../../node/identity/certificates.ts'
import { frontProxy } from '../../../node/identity/users.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { ApiFixture } from '../../support/api/api-fixture.ts'
import { JsonServer } from '../../support/api/json-server.ts'
import type { Asked } from '../../support/api/json-server.ts'
import { startControllers } from '../../support/controllers/fixture-controllers.ts'

const root = '/apis/wardle.example.com/v1alpha1'
const measures = '/apis/metrics.k8s.io/v1beta1'
const described = `/openapi/v3${root}`
const typeFields = { kind: 'Flunder', apiVersion: 'wardle.example.com/v1alpha1' }
const flunder = (name: string): JsonObject => ({ ...typeFields, metadata: { name, namespace: 'default', resourceVersion: '7' } })

/** As a server of its own describes its kind. */
const description: JsonObject = {
  openapi: '3.0.0', info: { title: 'wardle', version: '1' },
  paths: { [`${root}/namespaces/{namespace}/flunders`]: { get: { 'x-kubernetes-action': 'list', 'x-kubernetes-group-version-kind': { group: 'wardle.example.com', version: 'v1alpha1', kind: 'Flunder' }, responses: { 200: { description: 'OK' } } } } },
  components: { schemas: { Flunder: {
    type: 'object', description: 'A fish.', properties: { depth: { type: 'integer', description: 'How deep it lives.' } },
    'x-kubernetes-group-version-kind': [{ group: 'wardle.example.com', version: 'v1alpha1', kind: 'Flunder' }],
  } } },
}

describe('apiserver / aggregation', function () {
  this.timeout(60_000)
  let fixture: ApiFixture
  let controllers: Startable
  let server: JsonServer
  let isAway = false
  let asked: Asked[] = []

  /** What the other server answers, by the path. */
  function answerTo({ method, path, body }: Asked): readonly [code: number, value: unknown] {
    if (path === root) {
      const verbs = ['create', 'delete', 'get', 'list', 'watch']
      return [200, { kind: 'APIResourceList', apiVersion: 'v1', groupVersion: 'wardle.example.com/v1alpha1', resources: [{ name: 'flunders', singularName: 'flunder', namespaced: true, kind: 'Flunder', verbs, shortNames: ['fl'] }] }]
    }
    if (path === measures) return [200, { kind: 'APIResourceList', apiVersion: 'v1', groupVersion: 'metrics.k8s.io/v1beta1', resources: [{ name: 'nodes', singularName: '', namespaced: false, kind: 'NodeMetrics', verbs: ['get', 'list'] }] }]
    if (path.startsWith(measures)) return [200, { kind: 'NodeMetricsList', apiVersion: 'metrics.k8s.io/v1beta1', metadata: {}, items: [{ metadata: { name: 'big' }, timestamp: '2026-01-01T00:00:00Z', window: '10s', usage: { cpu: '3', memory: '1Gi' } }] }]
    if (path === '/openapi/v3') return [200, { paths: { 'apis/wardle.example.com/v1alpha1': { serverRelativeURL: `${described}?hash=1` } } }]
    if (path.startsWith(`${described}?hash=1`)) return [200, description]
    if (path.includes('watch=true')) return [200, { type: 'ADDED', object: flunder('one') }]
    if (method === 'POST') return [201, { ...flunder('new'), ...JSON.parse(body) }]
    if (path.endsWith('/none')) return [404, { kind: 'Status', apiVersion: 'v1', status: 'Failure', message: 'flunders.wardle.example.com "none" not found', reason: 'NotFound', code: 404 }]
    return [200, /flunders\/[a-z]+/.test(path) ? flunder('one') : { kind: 'FlunderList', apiVersion: 'wardle.example.com/v1alpha1', metadata: { resourceVersion: '7' }, items: [flunder('one')] }]
  }

  before(async () => {
    fixture = await ApiFixture.start()
    const privateKey = createPrivateKeyPem()
    const cert = await issueCertificate(fixture.authority, { commonName: 'wardle', organizations: [], csr: await createCsr(privateKey), names: [{ type: 'dns', value: 'wardle.default.svc' }], days: 1, usage: 'server' }, Date.now())
    server = await JsonServer.start({ cert, key: privateKey, ca: fixture.authority.certificate, requestCert: true, rejectUnauthorized: true }, (request) => {
      if (isAway) return undefined
      if (request.path.includes('/hangs')) return new Promise(() => undefined)
      asked.push(request)
      return answerTo(request)
    })
    controllers = await startControllers(fixture, [aggregationController])
    await fixture.kubectl.ok(['apply', '-f', '-'], JSON.stringify({
      apiVersion: 'v1', kind: 'List', items: [
        { apiVersion: 'v1', kind: 'Service', metadata: { name: 'wardle', namespace: 'default' }, spec: { type: 'ExternalName', externalName: '127.0.0.1' } },
        { apiVersion: 'apiregistration.k8s.io/v1', kind: 'APIService', metadata: { name: 'v1alpha1.wardle.example.com' }, spec: {
          group: 'wardle.example.com', version: 'v1alpha1', groupPriorityMinimum: 2000, versionPriority: 200, service: { name: 'wardle', namespace: 'default', port: server.port }, caBundle: Buffer.from(fixture.authority.certificate).toString('base64'),
        } },
      ],
    }))
  })
  after(async () => {
    await controllers.stop()
    server.stop()
    await fixture.stop()
  })
  beforeEach(() => {
    asked = []
    isAway = false
  })

  it('becomes available, and its kinds are found', async () => {
    await fixture.kubectl.ok(['wait', '--for=condition=Available', 'apiservice/v1alpha1.wardle.example.com', '--timeout=20s'])
    match(await fixture.kubectl.ok(['get', 'apiservices']), /NAME +SERVICE +AVAILABLE +AGE\nv1alpha1.wardle.example.com +default\/wardle +True +\d+s/)
    match(await fixture.kubectl.ok(['api-resources', '--api-group=wardle.example.com']), /flunders +fl +wardle.example.com\/v1alpha1 +true +Flunder/)
    match(await fixture.kubectl.ok(['get', '--raw', '/apis/wardle.example.com']), /"preferredVersion":{"groupVersion":"wardle.example.com\/v1alpha1"/)
  })

  it('kubectl uses them like others, and the server knows who asks', async () => {
    equal(await fixture.kubectl.ok(['get', 'fl', '-o', 'name']), 'flunder.wardle.example.com/one\n')
    match(await fixture.kubectl.ok(['create', '-f', '-'], JSON.stringify({ ...typeFields, metadata: { name: 'two' } })), /flunder.wardle.example.com\/two created/)
    match((await fixture.kubectl.run(['get', 'flunder', 'none'])).stderr, /flunders.wardle.example.com "none" not found/)
    const created = asked.find(({ method }) => method === 'POST')
    deepEqual([created?.headers['x-remote-user'], created?.headers['x-remote-group'], created?.by], ['kubernetes-admin', 'system:masters, system:authenticated', frontProxy])
    match(created?.body ?? '', /"name":"two"/)
    await fixture.kubectl.ok(['get', 'flunder', 'one', '--as', 'ann', '--as-group', 'system:masters', '--as-uid', '4711'])
    equal(asked.findLast(({ path }) => path.endsWith('/one'))?.headers['x-remote-uid'], '4711')
  })

  it('kubectl explain tells what their server says of them', async () => {
    match(await fixture.kubectl.ok(['explain', 'flunders']), /VERSION: +v1alpha1[^]*A fish\.[^]*depth\t<integer>\n +How deep it lives\./)
    match(await fixture.kubectl.ok(['explain', 'pods']), /KIND: +Pod/)
  })

  it('who may not is refused here, and nobody is asked', async () => {
    const jane = await fixture.user('jane', ['dev'])
    const { status, text } = await fixture.http('GET', `${root}/namespaces/default/flunders`, { as: jane })
    equal(status, 403)
    match(text, /User \\"jane\\" cannot list resource \\"flunders\\" in API group \\"wardle.example.com\\" in the namespace \\"default\\"/)
    deepEqual(asked.filter(({ path }) => path !== root), [])
  })

  it('it may upgrade a connection, and is not told the token of a browser', async () => {
    server.acceptUpgrades()
    const { socket, answer, head } = await fixture.upgrade(`${root}/namespaces/default/flunders/one/console`, 'websocket', { 'sec-websocket-protocol': 'base64url.bearer.authorization.k8s.io.eA, plain', 'x-remote-group': 'other' })
    const seen = JSON.parse(String(head.length > 0 ? head : (await once(socket, 'data'))[0]))
    deepEqual([answer.statusCode, seen['x-remote-user'], seen['x-remote-group'], seen['sec-websocket-protocol']], [101, 'kubernetes-admin', 'system:masters, system:authenticated', 'plain'])
    socket.write('ping')
    equal(String((await once(socket, 'data'))[0]), 'ping')
    socket.destroy()
  })

  it('what runs inside the daemon reads them too, and follows changes', async () => {
    const flunders = createClient(fixture.transport()).resource(resourceType('wardle.example.com', 'v1alpha1', 'flunders', 'Flunder', true))
    equal((await flunders.get('one', 'default')).metadata.name, 'one')
    await rejects(flunders.get('none', 'default'), /"none" not found/)
    for await (const event of fixture.transport().watch({ method: 'GET', path: `${root}/flunders` }, new AbortController().signal)) deepEqual([event.type, event.object.metadata.name], ['ADDED', 'one'])
  })

  it('a request from inside the daemon ends if their server never answers', async () => {
    const request = { path: `${root}/namespaces/hangs/flunders`, query: { timeout: '200ms' } }
    await rejects(fixture.transport().send({ method: 'GET', ...request }), { code: 503, message: /no answer in time/ })
  })

  it('a watch from inside the daemon waits for longer than that', async () => {
    const request = { path: `${root}/namespaces/hangs/flunders`, query: { timeout: '1ms' } }
    const events = fixture.transport().watch({ method: 'GET', ...request }, AbortSignal.timeout(500))
    await rejects(events[Symbol.asyncIterator]().next(), /aborted/)
  })

  it('one that is away is said to be, and stops nothing else', async () => {
    isAway = true
    const { status, text } = await fixture.http('GET', `${root}/namespaces/default/flunders`)
    equal(status, 503)
    match(text, /error trying to reach service/)
    await fixture.kubectl.ok(['delete', 'service', 'wardle'])
    await fixture.kubectl.ok(['wait', '--for=condition=Available=False', 'apiservice/v1alpha1.wardle.example.com', '--timeout=20s'])
    match(await fixture.kubectl.ok(['get', 'apiservices']), /False \(ServiceNotFound\)/)
    await fixture.kubectl.ok(['create', 'namespace', 'gone'])
    await fixture.kubectl.ok(['delete', 'namespace', 'gone', '--timeout=30s'])
  })

  it('a server that users install for metrics measures instead of this one', async () => {
    await fixture.kubectl.ok(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [
      { apiVersion: 'v1', kind: 'Service', metadata: { name: 'measures', namespace: 'default' }, spec: { type: 'ExternalName', externalName: '127.0.0.1' } },
      { apiVersion: 'apiregistration.k8s.io/v1', kind: 'APIService', metadata: { name: 'v1beta1.metrics.k8s.io' }, spec: {
        group: 'metrics.k8s.io', version: 'v1beta1', groupPriorityMinimum: 100, versionPriority: 100, service: { name: 'measures', namespace: 'default', port: server.port }, insecureSkipTLSVerify: true,
      } },
    ] }))
    match(await fixture.kubectl.ok(['top', 'nodes']), /big +3000m/)
    match(await fixture.kubectl.ok(['api-resources', '--api-group=metrics.k8s.io', '--no-headers']), /^nodes +metrics.k8s.io\/v1beta1 +false +NodeMetrics\n$/)
    isAway = true
    match((await fixture.kubectl.run(['top', 'nodes'])).stderr, /error trying to reach service|Metrics API not available/)
    await fixture.kubectl.ok(['delete', 'apiservice', 'v1beta1.metrics.k8s.io'])
    match(await fixture.kubectl.ok(['api-resources', '--api-group=metrics.k8s.io']), /PodMetrics/)
  })

  it('what this server has itself stays its own', async () => {
    await fixture.kubectl.ok(['apply', '-f', '-'], JSON.stringify({
      apiVersion: 'apiregistration.k8s.io/v1', kind: 'APIService', metadata: { name: 'v1.apps' }, spec: { group: 'apps', version: 'v1', groupPriorityMinimum: 2000, versionPriority: 200, service: { name: 'wardle', namespace: 'default' }, insecureSkipTLSVerify: true },
    }))
    match(await fixture.kubectl.ok(['get', 'deployments']), /^$/)
  })

  it('its server learns how to believe this one', async () => {
    const map = await fixture.kubectl.ok(['get', 'configmap', '-n', 'kube-system', 'extension-apiserver-authentication', '-o', 'jsonpath={.data.requestheader-allowed-names}{.data.requestheader-client-ca-file}'])
    match(map, /^\["front-proxy-client"\]-----BEGIN CERTIFICATE-----/)
  })
})
