// Webhooks of admission, by a server of the test's own over HTTPS: who is asked about what, how answers change and refuse requests, and what
// a webhook that is away means.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { objectIn, stringIn } from '../../../../../node/objects/access.ts'
import type { Json, JsonObject } from '../../../../../node/objects/json.ts'
import { ApiFixture } from '../../../../support/api/api-fixture.ts'
import { JsonServer } from '../../../../support/api/json-server.ts'

const root = '/apis/admissionregistration.k8s.io/v1'
const configMaps = '/api/v1/namespaces/default/configmaps'
const patch = (...operations: readonly Json[]): JsonObject => ({ allowed: true, patchType: 'JSONPatch', patch: Buffer.from(JSON.stringify(operations)).toString('base64') })

describe('apiserver / admission / webhooks', () => {
  let fixture: ApiFixture
  let server: JsonServer
  let asked: JsonObject[] = []
  /** What the webhook at a path answers. */
  let answers: { [path: string]: (request: JsonObject) => JsonObject } = {}

  before(async () => {
    fixture = await ApiFixture.start()
    const { certificate, privateKey } = await fixture.serving()
    server = await JsonServer.start({ cert: certificate, key: privateKey }, ({ path, body }) => {
      const review: JsonObject = JSON.parse(body)
      if (path.startsWith('/slow')) return new Promise(() => undefined)
      const wanted = objectIn(review, 'request')
      asked.push(wanted)
      return [200, { ...review, request: undefined, response: { uid: wanted.uid, ...answers[path.split('?')[0] ?? '']?.(wanted) ?? { allowed: true } } }]
    })
  })
  after(async () => {
    server.stop()
    await fixture.stop()
  })
  beforeEach(() => {
    asked = []
    answers = {}
  })
  afterEach(async () => {
    for (const kind of ['mutating', 'validating']) await fixture.transport().send({ method: 'DELETE', path: `${root}/${kind}webhookconfigurations` })
  })

  const register = (kind: 'mutating' | 'validating', path: string, fields: JsonObject = {}, url = `https://127.0.0.1:${server.port}${path}`): Promise<unknown> => fixture.transport().send({
    method: 'POST', path: `${root}/${kind}webhookconfigurations`, body: {
      metadata: { name: `${kind}${path.slice(1)}` }, webhooks: [{
        name: `${path.slice(1)}.example.com`, clientConfig: { url, caBundle: Buffer.from(fixture.authority.certificate).toString('base64') }, sideEffects: 'None', admissionReviewVersions: ['v1'],
        rules: [{ operations: ['*'], apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'] }], ...fields,
      }],
    },
  })
  const create = (name: string, labels: JsonObject = {}): Promise<unknown> => fixture.transport().send({ method: 'POST', path: configMaps, body: { metadata: { name, labels }, data: { a: '1' } } })

  it('is told what happens, and may change it', async () => {
    await register('mutating', '/change')
    answers['/change'] = () => patch({ op: 'add', path: '/data/b', value: '2' })
    equal(stringIn(await create('one') as JsonObject, 'data', 'b'), '2')
    await fixture.transport().send({ method: 'DELETE', path: `${configMaps}/one` })
    deepEqual(asked.map((request) => [request.operation, request.name, request.namespace, stringIn(request, 'resource', 'resource'), request.object === null, request.oldObject === null]),
      [['CREATE', 'one', 'default', 'configmaps', false, true], ['DELETE', 'one', 'default', 'configmaps', true, false]])
  })

  it('is asked again when others changed something after it, if it wants to', async () => {
    await register('mutating', '/a', { reinvocationPolicy: 'IfNeeded' })
    await register('mutating', '/b')
    answers['/a'] = (request) => patch({ op: 'add', path: '/data/seen', value: Object.keys(objectIn(request, 'object', 'data')).join() })
    answers['/b'] = () => patch({ op: 'add', path: '/data/b', value: '2' })
    equal(stringIn(await create('two') as JsonObject, 'data', 'seen'), 'a,b,seen')
  })

  it('refuses with its own words, after others have changed the object, and warns', async () => {
    await register('mutating', '/change')
    await register('validating', '/judge')
    answers['/change'] = () => patch({ op: 'add', path: '/data/b', value: '2' })
    answers['/judge'] = (request) => ({ allowed: stringIn(request, 'object', 'data', 'b') !== '2', status: { message: 'no b' }, warnings: ['b is old'] })
    await rejects(create('three'), /admission webhook "judge.example.com" denied the request: no b/)
    answers['/judge'] = () => ({ allowed: true, warnings: ['b is old'] })
    const answer = await fixture.http('POST', configMaps, { body: '{"metadata":{"name":"four"},"data":{"a":"1"}}', headers: { 'content-type': 'application/json' } })
    equal(answer.headers.warning, '299 - "b is old"')
  })

  it('is asked only about what its selectors and conditions take', async () => {
    await register('validating', '/some', { objectSelector: { matchLabels: { ask: 'yes' } }, matchConditions: [{ name: 'short', expression: 'size(object.metadata.name) < 6' }] })
    await create('five')
    await create('six', { ask: 'yes' })
    await create('seventy', { ask: 'yes' })
    deepEqual(asked.map((request) => request.name), ['six'])
    await fixture.transport().send({ method: 'POST', path: '/api/v1/namespaces/default/secrets', body: { metadata: { name: 'other', labels: { ask: 'yes' } } } })
    equal(asked.length, 1)
  })

  it('sees objects in the version that its rules name, whichever the client uses', async () => {
    const rules = [{ operations: ['*'], apiGroups: ['autoscaling'], apiVersions: ['v1'], resources: ['horizontalpodautoscalers'] }]
    const path = '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers'
    const make = async (name: string): Promise<JsonObject> => await fixture.transport().send({
      method: 'POST', path, body: { metadata: { name }, spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }, maxReplicas: 3, metrics: [{ type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 60 } } }] } },
    }) as JsonObject
    await register('mutating', '/change', { rules })
    answers['/change'] = () => patch({ op: 'replace', path: '/spec/targetCPUUtilizationPercentage', value: 70 })
    const made = await make('hpa')
    equal(made.apiVersion, 'autoscaling/v2')
    equal(JSON.stringify(objectIn(made, 'spec').metrics).includes('"averageUtilization":70'), true)
    const [seen = {}] = asked
    deepEqual([stringIn(seen, 'object', 'apiVersion'), stringIn(seen, 'resource', 'version'), stringIn(seen, 'requestResource', 'version')], ['autoscaling/v1', 'v1', 'v2'])
    await fixture.transport().send({ method: 'DELETE', path: `${root}/mutatingwebhookconfigurations` })
    await register('mutating', '/change', { rules, matchPolicy: 'Exact' })
    asked = []
    await make('exact')
    deepEqual(asked, [])
  })

  it('is asked about streams, evictions and bindings by what is sent, and may refuse them', async () => {
    const pods = '/api/v1/namespaces/default/pods'
    await fixture.transport().send({ method: 'POST', path: pods, body: { metadata: { name: 'p' }, spec: { containers: [{ name: 'c', image: 'i' }] } } })
    await register('validating', '/judge', { rules: [{ operations: ['CREATE', 'CONNECT'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods/attach', 'pods/exec', 'pods/eviction', 'pods/binding'] }] })
    await fixture.transport().send({ method: 'POST', path: `${pods}/p/binding`, body: { metadata: { name: 'p' }, target: { kind: 'Node', name: 'n1' } } })
    answers['/judge'] = () => ({ allowed: false, status: { message: 'not here' } })
    match((await fixture.kubectl.run(['attach', 'p', '-i'])).stderr, /admission webhook "judge.example.com" denied the request: not here/)
    match((await fixture.kubectl.run(['exec', 'p', '--', 'ls', '-l'])).stderr, /not here/)
    await rejects(fixture.transport().send({ method: 'POST', path: `${pods}/p/eviction`, body: { metadata: { name: 'p' } } }), /not here/)
    const seen = new Map(asked.map((request) => [stringIn(request, 'subResource'), request]))
    deepEqual([...seen].map(([door, { operation, kind }]) => [door, operation, stringIn(kind, 'group'), stringIn(kind, 'kind')]),
      [['binding', 'CREATE', '', 'Binding'], ['attach', 'CONNECT', '', 'PodAttachOptions'], ['exec', 'CONNECT', '', 'PodExecOptions'], ['eviction', 'CREATE', 'policy', 'Eviction']])
    deepEqual(seen.get('exec')?.object, { kind: 'PodExecOptions', apiVersion: 'v1', command: ['ls', '-l'], container: 'c', stderr: true, stdout: true })
  })

  it('one that takes too long refuses as well', async () => {
    await register('validating', '/slow', { timeoutSeconds: 1 })
    await rejects(create('nine'), /Post "https:\/\/127.0.0.1:\d+\/slow\?timeout=1s": context deadline exceeded/)
  })

  it('one that is away refuses, unless it may be ignored', async () => {
    await register('validating', '/away', {}, 'https://127.0.0.1:1/away')
    await rejects(create('eight'), (error: Error) => {
      match(error.message, /^Internal error occurred: failed calling webhook "away.example.com": failed to call webhook: Post "https:\/\/127.0.0.1:1\/away\?timeout=10s": .*ECONNREFUSED/)
      return true
    })
    await fixture.transport().send({ method: 'DELETE', path: `${root}/validatingwebhookconfigurations` })
    await register('validating', '/away', { failurePolicy: 'Ignore' }, 'https://127.0.0.1:1/away')
    await create('eight')
  })
})
