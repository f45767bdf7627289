// What the reference's conformance tests expect of the API beyond the life of one kind's objects: watches by label, parts of
// lists, forms of answers, discovery, immutable objects, finalizers of namespaces, reviews. The titles are theirs.
import { deepStrictEqual, match, ok, strictEqual } from 'node:assert/strict'
import { isObject } from '../../../../node/objects/encoding.ts'
import { objectIn, objectsIn, stringIn, stringsIn, numberIn } from '../../../../node/objects/access.ts'
import type { Json, JsonObject } from '../../../../node/objects/json.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

interface Got { readonly status: number; readonly body: JsonObject }

const space = '/api/v1/namespaces/e2e'
const merge = 'application/merge-patch+json'

describe('apiserver / conformance / features', function () {
  this.timeout(30_000)
  let fixture: ApiFixture

  before(async () => {
    fixture = await ApiFixture.start()
    await ask('POST', '/api/v1/namespaces', { metadata: { name: 'e2e', labels: { e2e: 'true' } } })
  })

  after(() => fixture.stop())

  const ask = async (method: string, path: string, body?: unknown, headers: { readonly [name: string]: string } = {}): Promise<Got> => {
    const sent = body === undefined ? { headers } : { body: typeof body === 'string' ? body : JSON.stringify(body), headers: { 'content-type': 'application/json', ...headers } }
    const answer = await fixture.http(method, path, sent)
    const value: Json = JSON.parse(answer.text)
    return { status: answer.status, body: isObject(value) ? value : {} }
  }
  const change = async (path: string, body: unknown): Promise<Got> => ask('PATCH', path, body, { 'content-type': merge })
  const events = async (path: string): Promise<readonly string[]> => {
    const answer = await fixture.http('GET', `${path}&watch=true&timeoutSeconds=1`)
    return answer.text.trim().split('\n').filter((line) => line !== '').map((line) => {
      const event: { readonly type: string; readonly object: JsonObject } = JSON.parse(line)
      return `${event.type} ${stringIn(event.object, 'metadata', 'name')} ${stringIn(event.object, 'data', 'mutation')}`
    })
  }

  it('Watchers should observe an object deletion if it stops meeting the requirements of the selector', async () => {
    const labels = { 'watch-this-configmap': 'label-changed-and-restored' }
    const item = `${space}/configmaps/watched`
    const made = await ask('POST', `${space}/configmaps`, { metadata: { name: 'watched', labels } })
    await change(item, { data: { mutation: '1' } })
    await change(item, { metadata: { labels: { 'watch-this-configmap': 'wrong-value' } } })
    await change(item, { data: { mutation: '2' } })
    await change(item, { metadata: { labels } })
    await change(item, { data: { mutation: '3' } })
    await ask('DELETE', item)
    const from = stringIn(made.body, 'metadata', 'resourceVersion')
    deepStrictEqual(await events(`${space}/configmaps?labelSelector=watch-this-configmap%3Dlabel-changed-and-restored&resourceVersion=${from}`), [
      'MODIFIED watched 1', 'DELETED watched 1', 'ADDED watched 2', 'MODIFIED watched 3', 'DELETED watched 3',
    ])
  })

  it('Servers with support for API chunking should return chunks of results for list calls', async () => {
    for (let at = 0; at < 10; at++) await ask('POST', `${space}/podtemplates`, { metadata: { name: `part-${at}` }, template: { spec: { containers: [{ name: 'test', image: 'test2' }] } } })
    const found: string[] = []
    let [next, version] = ['', '']
    do {
      const { body } = await ask('GET', `${space}/podtemplates?limit=4${next === '' ? '' : `&continue=${next}`}`)
      found.push(...objectsIn(body, 'items').map((one) => stringIn(one, 'metadata', 'name')))
      next = stringIn(body, 'metadata', 'continue')
      version ||= stringIn(body, 'metadata', 'resourceVersion')
      strictEqual(stringIn(body, 'metadata', 'resourceVersion'), version)
      strictEqual(numberIn(body, 'metadata', 'remainingItemCount'), next === '' ? undefined : 10 - found.length)
    } while (next !== '')
    deepStrictEqual(found, Array.from({ length: 10 }, (_, at) => `part-${at}`))
  })

  it('Servers with support for Table transformation should return a 406 for a backend which does not implement metadata', async () => {
    const review = { spec: { nonResourceAttributes: { path: '/', verb: 'get' } } }
    const got = await ask('POST', '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews', review, { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' })
    deepStrictEqual([got.status, got.body.code], [406, 406])
  })

  it('server version should find the server version', async () => {
    const { body } = await ask('GET', '/version')
    match(stringIn(body, 'major'), /^\d+$/)
    match(stringIn(body, 'minor'), /^\d+$/)
  })

  it('Discovery should validate PreferredVersion for each APIGroup', async () => {
    const groups = objectsIn((await ask('GET', '/apis/', undefined, { accept: 'application/vnd.kubernetes.protobuf, */*' })).body, 'groups')
    ok(groups.length > 10)
    for (const group of groups) {
      const { body } = await ask('GET', `/apis/${stringIn(group, 'name')}/`)
      ok(objectsIn(body, 'versions').some((one) => stringIn(one, 'groupVersion') === stringIn(body, 'preferredVersion', 'groupVersion')))
    }
  })

  it('FieldValidation should detect unknown and duplicate fields of a typed object', async () => {
    const sent = (metadata: string, spec: string): string => `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"my-dep",${metadata}"labels":{"app":"nginx"}},"spec":{${spec}"selector":{"matchLabels":{"app":"nginx"}},"template":{"metadata":{"labels":{"app":"nginx"}},"spec":{"containers":[{"name":"nginx","image":"nginx:latest"}]}}}}`
    const path = '/apis/apps/v1/namespaces/e2e/deployments?fieldManager=field_validation_mgr&fieldValidation=Strict'
    ok(stringIn((await ask('POST', path, sent('', '"unknownField":"foo","replicas":2,"replicas":3,'))).body, 'message').includes('strict decoding error: unknown field "spec.unknownField", duplicate field "spec.replicas"'))
    ok(stringIn((await ask('POST', path, sent('"unknownMeta":"foo",', ''))).body, 'message').includes('strict decoding error: unknown field "metadata.unknownMeta"'))
  })

  for (const [title, resource, value, other] of [['Secrets should be immutable if `immutable` field is set', 'secrets', 'dmFsdWU=', 'b3RoZXI='], ['ConfigMap should be immutable if `immutable` field is set', 'configmaps', 'value', 'other']] as const) {
    it(title, async () => {
      const item = `${space}/${resource}/immutable`
      const made = (await ask('POST', `${space}/${resource}`, { metadata: { name: 'immutable' }, data: { key: value } })).body
      const put = async (fields: JsonObject): Promise<number> => {
        const present = (await ask('GET', item)).body
        return (await ask('PUT', item, { ...present, ...fields, metadata: { ...objectIn(present, 'metadata'), ...objectIn(fields, 'metadata') } })).status
      }
      strictEqual(await put({ data: { key: other } }), 200)
      strictEqual(await put({ immutable: true }), 200)
      strictEqual(await put({ data: { key: value } }), 422)
      strictEqual(await put({ immutable: false }), 422)
      strictEqual(await put({ metadata: { labels: { label1: 'value1' } } }), 200)
      strictEqual((await ask('DELETE', item)).status, 200)
      strictEqual(stringIn(made, 'metadata', 'name'), 'immutable')
    })
  }

  it('Namespaces should apply changes to a namespace status', async () => {
    const item = '/api/v1/namespaces/e2e'
    strictEqual(stringIn((await ask('GET', `${item}/status`)).body, 'status', 'phase'), 'Active')
    const condition = { type: 'StatusPatch', status: 'True', reason: 'E2E', message: 'Patched by an e2e test' }
    const patched = (await change(`${item}/status`, { metadata: { annotations: { 'e2e-patched-ns-status': 'e2e' } }, status: { conditions: [condition] } })).body
    strictEqual(stringIn(patched, 'metadata', 'annotations', 'e2e-patched-ns-status'), 'e2e')
    const updated = await ask('PUT', `${item}/status`, { ...patched, status: { ...objectIn(patched, 'status'), conditions: [condition, { ...condition, type: 'StatusUpdate' }] } })
    deepStrictEqual(objectsIn(updated.body, 'status', 'conditions').map((one) => stringIn(one, 'type')), ['StatusPatch', 'StatusUpdate'])
    strictEqual((await ask('PUT', item, { ...updated.body, metadata: { ...objectIn(updated.body, 'metadata'), labels: { e2e: 'updated' } } })).status, 200)
  })

  it('Namespaces should apply a finalizer to a Namespace', async () => {
    const made = (await ask('POST', '/api/v1/namespaces', { metadata: { generateName: 'e2e-ns-' } })).body
    const path = `/api/v1/namespaces/${stringIn(made, 'metadata', 'name')}/finalize`
    const added = (await ask('PUT', path, { ...made, spec: { finalizers: ['kubernetes', 'e2e.example.com/fakeFinalizer'] } })).body
    deepStrictEqual(stringsIn(added, 'spec', 'finalizers'), ['kubernetes', 'e2e.example.com/fakeFinalizer'])
    deepStrictEqual(stringsIn((await ask('PUT', path, { ...added, spec: { finalizers: ['kubernetes'] } })).body, 'spec', 'finalizers'), ['kubernetes'])
  })

  it('Events API should ensure that an event can be fetched, patched, deleted, and listed', async () => {
    const collection = '/apis/events.k8s.io/v1/namespaces/e2e/events'
    const made = await ask('POST', collection, {
      metadata: { name: 'event-test', labels: { 'testevent-constant': 'true' } }, regarding: { namespace: 'e2e' }, eventTime: '2017-09-19T13:49:16.000000Z', note: 'This is event-test',
      action: 'Do', reason: 'Test', type: 'Normal', reportingController: 'test-controller', reportingInstance: 'test-node',
      deprecatedSource: {}, deprecatedFirstTimestamp: null, deprecatedLastTimestamp: null,
    })
    strictEqual(made.status, 201, stringIn(made.body, 'message'))
    for (const path of [`${space}/events?fieldSelector=source%3Dtest-controller`, `${collection}?fieldSelector=reportingController%3Dtest-controller`, '/apis/events.k8s.io/v1/events?labelSelector=testevent-constant%3Dtrue']) {
      deepStrictEqual(objectsIn((await ask('GET', path)).body, 'items').map((one) => stringIn(one, 'metadata', 'name')), ['event-test'], path)
    }
    const series = { count: 2, lastObservedTime: '2017-09-19T13:49:11.000000Z' }
    const patched = (await ask('PATCH', `${collection}/event-test`, { series }, { 'content-type': 'application/strategic-merge-patch+json' })).body
    const bare = (one: JsonObject): JsonObject => ({ ...one, metadata: { ...objectIn(one, 'metadata'), resourceVersion: undefined, managedFields: undefined } })
    deepStrictEqual(bare(patched), bare({ ...made.body, series }))
    const updated = (await ask('PUT', `${collection}/event-test`, { ...bare(patched), series: { ...series, count: 100 } })).body
    deepStrictEqual(bare(updated), bare({ ...made.body, series: { ...series, count: 100 } }))
    strictEqual((await ask('DELETE', `${collection}/event-test`)).status, 200)
  })

  it('Events should manage the lifecycle of an event', async () => {
    const made = await ask('POST', `${space}/events`, {
      metadata: { name: 'core-event' }, message: 'This is a test event', reason: 'Test', type: 'Normal', count: 1, involvedObject: { namespace: 'e2e' },
      source: {}, firstTimestamp: null, lastTimestamp: null, eventTime: null, reportingComponent: '', reportingInstance: '',
    })
    strictEqual(made.status, 201, stringIn(made.body, 'message'))
    const series = { count: 100, lastObservedTime: '2017-09-19T13:49:16.000000Z' }
    const updated = await ask('PUT', `${space}/events/core-event`, { ...made.body, metadata: { ...objectIn(made.body, 'metadata'), resourceVersion: undefined, managedFields: undefined }, series })
    deepStrictEqual([updated.status, updated.body.series], [200, series])
  })

  it('Lease lease API should be available', async () => {
    const collection = '/apis/coordination.k8s.io/v1/namespaces/e2e/leases'
    const spec = { holderIdentity: 'holder', leaseDurationSeconds: 30, acquireTime: '0001-01-01T00:00:02.000000Z', renewTime: '0001-01-01T00:00:05.000000Z', leaseTransitions: 0 }
    const made = await ask('POST', collection, { metadata: { name: 'lease' }, spec })
    deepStrictEqual([made.status, made.body.spec], [201, spec])
    const next = { ...spec, holderIdentity: 'holder2', renewTime: '0001-01-01T00:00:20.000000Z', leaseTransitions: 1 }
    deepStrictEqual((await ask('PUT', `${collection}/lease`, { ...made.body, spec: next })).body.spec, next)
    strictEqual((await ask('DELETE', collection)).status, 200)
    strictEqual(objectsIn((await ask('GET', collection)).body, 'items').length, 0)
  })

  it('SubjectReview should support SubjectReview API operations', async () => {
    const account = (await ask('POST', `${space}/serviceaccounts`, { metadata: { name: 'e2e' } })).body
    const [user, uid, groups] = ['system:serviceaccount:e2e:e2e', stringIn(account, 'metadata', 'uid'), ['system:authenticated', 'system:serviceaccounts', 'system:serviceaccounts:e2e']]
    const spec = { resourceAttributes: { verb: 'list', resource: 'configmaps', namespace: 'e2e', version: 'v1' }, user, groups, uid }
    const review = await ask('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', { spec })
    const local = await ask('POST', '/apis/authorization.k8s.io/v1/namespaces/e2e/localsubjectaccessreviews', { metadata: { namespace: 'e2e' }, spec: { ...spec, user: 'e2e' } })
    deepStrictEqual([objectIn(review.body, 'status').allowed, objectIn(local.body, 'status').allowed], [false, false])
    strictEqual((await ask('GET', `${space}/configmaps`, undefined, { 'impersonate-user': user, 'impersonate-uid': uid, 'impersonate-group': 'system:authenticated' })).status, 403)
  })

  it('ServiceAccounts should create a serviceAccountToken and ensure a successful TokenReview', async () => {
    await ask('POST', `${space}/serviceaccounts`, { metadata: { name: 'tokens' } })
    const request = (await ask('POST', `${space}/serviceaccounts/tokens/token`, { spec: { audiences: null }, status: { token: '', expirationTimestamp: null } })).body
    const token = stringIn(request, 'status', 'token')
    const review = (await ask('POST', '/apis/authentication.k8s.io/v1/tokenreviews', { metadata: { name: 'e2e' }, spec: { token } })).body
    deepStrictEqual([objectIn(review, 'status').authenticated, stringIn(review, 'status', 'error'), stringIn(review, 'status', 'user', 'username')], [true, '', 'system:serviceaccount:e2e:tokens'])
  })

  it('Services should be able to change the type to ExternalName and back', async () => {
    const item = `${space}/services/changing`
    const ports = [{ name: 'http', port: 80, protocol: 'TCP' }]
    const to = async (changes: JsonObject): Promise<JsonObject> => {
      const { body } = await ask('GET', item)
      const got = await ask('PUT', item, { ...body, spec: { ...objectIn(body, 'spec'), ...changes } })
      strictEqual(got.status, 200, stringIn(got.body, 'message'))
      return objectIn(got.body, 'spec')
    }
    await ask('POST', `${space}/services`, { metadata: { name: 'changing' }, spec: { type: 'ClusterIP', ports } })
    for (const type of ['NodePort', 'LoadBalancer', 'ClusterIP']) {
      const named = await to({ type: 'ExternalName', externalName: 'other.e2e.svc.cluster.local' })
      deepStrictEqual([named.clusterIP, objectsIn(named, 'ports')[0]?.nodePort], [undefined, undefined])
      match(stringIn(await to({ type, externalName: '', ports }), 'clusterIP'), /^10\.96\./)
    }
    await to({ type: 'LoadBalancer' })
    strictEqual((await to({ type: 'ClusterIP' })).externalTrafficPolicy, undefined)
  })

  it('LimitRange should create a LimitRange with defaults and ensure pod has those defaults applied.', async () => {
    await ask('POST', '/api/v1/namespaces', { metadata: { name: 'limits' } })
    await ask('POST', '/api/v1/namespaces/limits/serviceaccounts', { metadata: { name: 'default' } })
    const amounts = (cpu: string, memory: string): JsonObject => ({ cpu, memory })
    const item = { type: 'Container', min: amounts('50m', '100Mi'), max: amounts('500m', '500Mi'), default: amounts('300m', '300Mi'), defaultRequest: amounts('100m', '200Mi') }
    const range = await ask('POST', '/api/v1/namespaces/limits/limitranges', { metadata: { name: 'limit-range' }, spec: { limits: [item] } })
    deepStrictEqual([range.status, objectsIn(range.body, 'spec', 'limits')], [201, [item]])
    const create = (resources: JsonObject): Promise<Got> => ask('POST', '/api/v1/namespaces/limits/pods', { metadata: { generateName: 'pod-' }, spec: { containers: [{ name: 'nginx', image: 'pause', resources }] } })
    const given = async (resources: JsonObject): Promise<JsonObject> => objectIn(objectsIn((await create(resources)).body, 'spec', 'containers')[0], 'resources')
    deepStrictEqual(await given({}), { limits: amounts('300m', '300Mi'), requests: amounts('100m', '200Mi') })
    deepStrictEqual(await given({ requests: { memory: '150Mi' }, limits: { cpu: '300m' } }), { limits: amounts('300m', '300Mi'), requests: amounts('300m', '150Mi') })
    const [small, large] = [await create({ requests: amounts('10m', '50Mi') }), await create({ limits: amounts('600m', '600Mi') })]
    deepStrictEqual([small.status, large.status], [403, 403])
    match(stringIn(small.body, 'message'), /is forbidden: \[minimum cpu usage per Container is 50m, but request is 10m, minimum memory usage per Container is 100Mi, but request is 50Mi\]$/)
    match(stringIn(large.body, 'message'), /maximum cpu usage per Container is 500m, but limit is 600m/)
    await ask('PUT', '/api/v1/namespaces/limits/limitranges/limit-range', { ...range.body, spec: { limits: [{ type: 'Pod', max: { cpu: '1' } }] } })
    strictEqual((await create({ limits: { cpu: '1' } })).status, 201)
    match(stringIn((await create({ limits: { cpu: '1500m' } })).body, 'message'), /maximum cpu usage per Pod is 1, but limit is 1500m/)
    await ask('POST', '/api/v1/namespaces/limits/limitranges', { metadata: { name: 'claims' }, spec: { limits: [{ type: 'PersistentVolumeClaim', max: { storage: '2Gi' } }] } })
    const claim = await ask('POST', '/api/v1/namespaces/limits/persistentvolumeclaims', { metadata: { name: 'c' }, spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '3Gi' } } } })
    match(stringIn(claim.body, 'message'), /maximum storage usage per PersistentVolumeClaim is 2Gi, but request is 3Gi/)
  })

  it('RuntimeClass should schedule a Pod requesting a RuntimeClass and initialize its Overhead', async () => {
    const classes = '/apis/node.k8s.io/v1/runtimeclasses'
    const scheduling = { nodeSelector: { runtime: 'safe' }, tolerations: [{ key: 'safe', operator: 'Exists', effect: 'NoSchedule' }] }
    const create = (spec: object): Promise<Got> => ask('POST', `${space}/pods`, { metadata: { generateName: 'test-runtimeclass-' }, spec: { runtimeClassName: 'safe', containers: [{ name: 'test', image: 'busybox' }], ...spec } })
    strictEqual((await create({})).status, 403)
    strictEqual((await ask('POST', classes, { metadata: { name: 'safe' }, handler: 'test-handler', overhead: { podFixed: { cpu: '10m', memory: '1Mi' } }, scheduling })).status, 201)
    await ask('POST', `${space}/serviceaccounts`, { metadata: { name: 'default' } })
    const made = (await create({})).body
    deepStrictEqual([objectIn(made, 'spec').overhead, objectIn(made, 'spec').nodeSelector], [{ cpu: '10m', memory: '1Mi' }, { runtime: 'safe' }])
    deepStrictEqual(objectsIn(made, 'spec', 'tolerations').map((one) => stringIn(one, 'key')).filter((key) => key === 'safe'), ['safe'])
    strictEqual((await create({ nodeSelector: { runtime: 'other' } })).status, 403)
    strictEqual((await create({ overhead: { cpu: '20m' } })).status, 403)
    await ask('DELETE', `${classes}/safe`)
    strictEqual((await create({})).status, 403)
  })

  const selector = { matchLabels: { app: 'e2e' } }
  for (const [title, collection, more] of [
    ['Deployment should have a working scale subresource', '/apis/apps/v1/namespaces/e2e/deployments', { selector }],
    ['ReplicaSet Replicaset should have a working scale subresource', '/apis/apps/v1/namespaces/e2e/replicasets', { selector }],
    ['StatefulSet should have a working scale subresource', '/apis/apps/v1/namespaces/e2e/statefulsets', { selector, serviceName: 's' }],
    ['ReplicationController should get and update a ReplicationController scale', `${space}/replicationcontrollers`, {}],
  ] as const) {
    it(title, async () => {
      const template = { metadata: { labels: { app: 'e2e' } }, spec: { containers: [{ name: 'c', image: 'busybox' }] } }
      await ask('POST', collection, { metadata: { name: 'scaled' }, spec: { replicas: 1, template, ...more } })
      const scale = (await ask('GET', `${collection}/scaled/scale`)).body
      deepStrictEqual([numberIn(scale, 'spec', 'replicas'), stringIn(scale, 'status', 'selector')], [1, 'app=e2e'])
      const updated = await ask('PUT', `${collection}/scaled/scale`, { ...scale, metadata: { ...objectIn(scale, 'metadata'), resourceVersion: undefined }, spec: { replicas: 2 } })
      strictEqual(numberIn(updated.body, 'spec', 'replicas'), 2)
      const patched = await ask('PATCH', `${collection}/scaled/scale`, { spec: { replicas: 4 } }, { 'content-type': 'application/strategic-merge-patch+json' })
      strictEqual(numberIn(patched.body, 'spec', 'replicas'), 4)
      strictEqual(numberIn((await ask('GET', `${collection}/scaled`)).body, 'spec', 'replicas'), 4)
    })
  }
})
