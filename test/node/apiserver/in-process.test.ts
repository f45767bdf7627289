// The API without HTTP: shared frozen objects, fences, what happens without a majority, and watches that neither lose nor
// repeat. PITFALLS of the reference that are tested here: stale writers (P24), watches back in time (P22).
import { deepStrictEqual, match, ok, rejects, strictEqual } from 'node:assert/strict'
import { ApiFixture, administrator } from '../../support/api/api-fixture.ts'
import { required } from '../../../protocol/base/assert.ts'
import type { Transaction } from '../../../protocol/message/transaction.ts'
import { ApiError } from '../../../node/client/errors.ts'
import type { ApiObject, ApiWatchEvent, Transport } from '../../../node/client/types.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'

interface ListBody { readonly items: readonly ApiObject[]; readonly metadata: { readonly resourceVersion: string; readonly continue?: string } }

const path = '/api/v1/namespaces/default/configmaps'
const configMap = (name: string, data = '1'): object => ({ metadata: { name }, data: { value: data } })
const isApiError = (code: number, reason: string) => (error: unknown): boolean => error instanceof ApiError && error.code === code && error.reason === reason

describe('apiserver / in process', () => {
  let fixture: ApiFixture
  let api: Transport

  before(async () => {
    fixture = await ApiFixture.start()
    api = fixture.transport()
  })

  after(() => fixture.stop())

  const list = async (query: { readonly [name: string]: string } = {}): Promise<ListBody> => {
    const body = await api.send({ method: 'GET', path, query })
    return body as ListBody
  }

  it('one revision of an object is parsed once and frozen', async () => {
    await api.send({ method: 'POST', path, body: configMap('frozen') })
    const first = await api.send({ method: 'GET', path: `${path}/frozen` })
    const second = await api.send({ method: 'GET', path: `${path}/frozen` })
    strictEqual(first, second)
    ok(Object.isFrozen(first))
  })

  it('Pods that are alike share their parts in memory, and each says what is stored of it', async () => {
    const pods = '/api/v1/namespaces/default/pods'
    const env = [{ name: 'A', value: '1' }, { name: 'B', value: '2' }]
    const seen: Pod[] = []
    for (const [at, own] of [{ env }, { env }, { env: env.slice(0, 1), args: ['x'] }, {}].entries()) {
      const body = { metadata: { name: `alike-${at}` }, spec: { containers: [{ name: 'c', image: 'i', ...own }] } }
      seen.push(await api.send({ method: 'POST', path: pods, body }) as Pod)
    }
    strictEqual(seen[0]?.spec?.containers[0]?.env, seen[1]?.spec?.containers[0]?.env)
    for (const pod of seen) deepStrictEqual(pod, JSON.parse((await fixture.http('GET', `${pods}/${pod.metadata.name}`)).text))
  })

  it('metrics tell of requests within the process and over HTTP, of certificates, and of API services that nobody answers for', async () => {
    const service = { metadata: { name: 'v1.away.example' }, spec: { group: 'away.example', version: 'v1', groupPriorityMinimum: 100, versionPriority: 100, service: { name: 'away', namespace: 'default' } } }
    const services = '/apis/apiregistration.k8s.io/v1/apiservices'
    await api.send({ method: 'POST', path: services, body: service })
    const conditions = [{ type: 'Available', status: 'False', reason: 'ServiceNotFound', lastTransitionTime: '2026-01-01T00:00:00Z' }]
    await api.send({ method: 'PATCH', path: `${services}/v1.away.example/status`, contentType: 'application/merge-patch+json', body: { status: { conditions } } })
    await fixture.kubectl.ok(['get', 'configmaps'])
    const text = await fixture.kubectl.ok(['get', '--raw', '/metrics'])
    match(text, /^aggregator_unavailable_apiservice\{name="v1.away.example"\} 1$/m)
    match(text, /^rest_client_requests_total\{method="POST",code="201",host="in-process"\} [1-9]/m)
    match(text, /^apiserver_request_total\{verb="LIST",group="",version="v1",resource="configmaps",subresource="",scope="namespace",component="apiserver",code="200"\} 1$/m)
    match(text, /^apiserver_client_certificate_expiration_seconds_count [1-9]/m)
    match(await fixture.kubectl.ok(['get', '--raw', '/metrics/slis']), /^kubernetes_healthcheck\{name="ping",type="livez"\} 1$/m)
    await api.send({ method: 'DELETE', path: `${services}/v1.away.example` })
  })

  it('a writer with an old version is refused, one without a version is not', async () => {
    await api.send({ method: 'POST', path, body: configMap('twice') })
    const read = await api.send({ method: 'GET', path: `${path}/twice` })
    await api.send({ method: 'PUT', path: `${path}/twice`, body: configMap('twice', '2') })
    await rejects(api.send({ method: 'PUT', path: `${path}/twice`, body: read }), isApiError(409, 'Conflict'))
  })

  it('patches that meet are both applied', async () => {
    await api.send({ method: 'POST', path, body: configMap('met') })
    const patch = (at: number): Promise<unknown> => api.send({ method: 'PATCH', path: `${path}/met`, contentType: 'application/merge-patch+json', body: { data: { [`k${at}`]: 'x' } } })
    await Promise.all(Array.from({ length: 20 }, (_, at) => patch(at)))
    const after = await api.send({ method: 'GET', path: `${path}/met` })
    strictEqual(Object.keys((after as { readonly data: object }).data).length, 21)
  })

  it('server-side apply makes or changes, whatever others do to the object meanwhile', async () => {
    const apply = (manager: string): Promise<unknown> =>
      api.send({ method: 'PATCH', path: `${path}/raced`, contentType: 'application/apply-patch+yaml', query: { fieldManager: manager }, body: { apiVersion: 'v1', kind: 'ConfigMap', ...configMap('raced') } })
    /** What another peer does just before the next write of this one. */
    const meanwhile = (act: () => Promise<unknown>): void => {
      const { agreed } = fixture
      const commit = agreed.commit.bind(agreed)
      agreed.commit = async (transaction) => {
        agreed.commit = commit
        await act()
        return commit(transaction)
      }
    }
    const write = (writes: Transaction['writes']) => () => fixture.agreed.commit({ conditions: [], writes })
    await Promise.all([apply('one'), apply('two')])
    const key = '/registry/core/configmaps/default/raced'
    const { value } = required(fixture.agreed.store.get(key), 'the object')
    meanwhile(write([{ kind: 'delete', key }]))
    await apply('three')
    await api.send({ method: 'DELETE', path: `${path}/raced` })
    meanwhile(write([{ kind: 'put', key, value, terminating: false }]))
    await apply('four')
  })

  it('a fence that is stale refuses writes and not reads', async () => {
    const epoch = (value: number): Promise<unknown> => fixture.agreed.commit({
      conditions: [], writes: [{ kind: 'put', key: '/shoal/assignments/controllers', value: Buffer.from(JSON.stringify({ work: 'controllers', peer: 'one', epoch: value })), terminating: false }],
    })
    await epoch(3)
    const held = fixture.server.transport(administrator, () => ({ work: 'controllers', epoch: 3 }))
    await held.send({ method: 'POST', path, body: configMap('fenced') })
    await epoch(4)
    await rejects(held.send({ method: 'POST', path, body: configMap('late') }), (error) =>
      isApiError(409, 'Conflict')(error) && error instanceof Error && error.message.includes('no longer holds the work "controllers" (epoch 3)'))
    await rejects(held.send({ method: 'DELETE', path: `${path}/fenced` }), isApiError(409, 'Conflict'))
    await held.send({ method: 'GET', path: `${path}/fenced` })
  })

  it('without a majority reads answer and say how old they are, writes are refused', async () => {
    fixture.agreed.hasMajority = false
    try {
      const read = await fixture.http('GET', `${path}/frozen`)
      strictEqual(read.status, 200)
      ok(Number(read.headers['x-shoal-revision']) > 0)
      ok(read.headers['x-shoal-revision-age-ms'] !== undefined)
      const missing = await fixture.http('GET', `${path}/nowhere`)
      strictEqual(missing.status, 404)
      ok(Number(missing.headers['x-shoal-revision']) > 0, 'an old copy may not know of it yet')
      const write = await fixture.http('POST', path, { body: JSON.stringify(configMap('no')), headers: { 'content-type': 'application/json' } })
      strictEqual(write.status, 503)
      ok(write.text.includes('no quorum'))
      strictEqual(write.headers['retry-after'], undefined)
      // What the old copy knows nothing of may be there: that is not the cluster's 404, nor its 409.
      const json = { 'content-type': 'application/merge-patch+json' }
      strictEqual((await fixture.http('PATCH', `${path}/nowhere`, { body: '{}', headers: json })).status, 503)
      strictEqual((await fixture.http('PATCH', `${path}/frozen`, { body: JSON.stringify({ metadata: { resourceVersion: '1' } }), headers: json })).status, 503)
      strictEqual((await fixture.http('DELETE', `${path}/nowhere`)).status, 503)
      // Nor is a priority class, a namespace or an account that it does not know.
      const pod = (spec: object): object => ({ metadata: { name: 'p' }, spec: { containers: [{ name: 'c', image: 'i' }], ...spec } })
      for (const [to, body] of [
        ['default/pods', pod({ priorityClassName: 'nowhere' })], ['default/pods', pod({ runtimeClassName: 'nowhere' })], ['nowhere/configmaps', configMap('no')],
        ['default/serviceaccounts/nowhere/token', { spec: {} }], ['default/serviceaccounts/default/token', { spec: { boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name: 'nowhere' } } }],
      ] as const) {
        const answer = await fixture.http('POST', `/api/v1/namespaces/${to}`, { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } })
        strictEqual(answer.status, 503, `${to}: ${answer.text}`)
      }
    } finally {
      fixture.agreed.hasMajority = true
    }
    strictEqual((await fixture.http('GET', `${path}/frozen`)).headers['x-shoal-revision'], undefined)
  })

  it('chunks show one revision whatever happens between them', async () => {
    for (const name of ['p1', 'p2', 'p3', 'p4']) await api.send({ method: 'POST', path, body: { ...configMap(name), metadata: { name, labels: { page: 'yes' } } } })
    const first = await list({ limit: '2', labelSelector: 'page=yes' })
    await api.send({ method: 'DELETE', path: `${path}/p3` })
    await api.send({ method: 'POST', path, body: { ...configMap('p3b'), metadata: { name: 'p3b', labels: { page: 'yes' } } } })
    const second = await list({ limit: '9', labelSelector: 'page=yes', continue: first.metadata.continue ?? '' })
    deepStrictEqual([...first.items, ...second.items].map((item) => item.metadata.name), ['p1', 'p2', 'p3', 'p4'])
    strictEqual(second.metadata.resourceVersion, first.metadata.resourceVersion)
  })

  it('a watch from a list sees every change once and in order', async () => {
    const start = await list()
    const ended = new AbortController()
    const seen: string[] = []
    const watching = (async () => {
      for await (const event of api.watch({ method: 'GET', path, query: { resourceVersion: start.metadata.resourceVersion } }, ended.signal)) {
        seen.push(`${event.type} ${event.object.metadata.name} ${event.object.metadata.resourceVersion}`)
        if (event.type === 'DELETED' && event.object.metadata.name === 'w9') return
      }
    })()
    for (let at = 0; at < 10; at++) {
      await api.send({ method: 'POST', path, body: configMap(`w${at}`) })
      await api.send({ method: 'DELETE', path: `${path}/w${at}` })
    }
    await watching
    ended.abort()
    const versions = seen.map((line) => Number(line.split(' ')[2]))
    deepStrictEqual(versions, [...versions].sort((a, b) => a - b))
    strictEqual(new Set(versions).size, 20)
  })

  it('a selector turns entering and leaving into ADDED and DELETED', async () => {
    await api.send({ method: 'POST', path, body: configMap('walker') })
    const start = await list()
    const ended = new AbortController()
    const events: ApiWatchEvent[] = []
    const watching = (async () => {
      for await (const event of api.watch({ method: 'GET', path, query: { resourceVersion: start.metadata.resourceVersion, labelSelector: 'in=yes' } }, ended.signal)) {
        events.push(event)
        if (event.type === 'DELETED') return
      }
    })()
    const label = (value: string | null): Promise<unknown> => api.send({ method: 'PATCH', path: `${path}/walker`, contentType: 'application/merge-patch+json', body: { metadata: { labels: { in: value } } } })
    await label('yes')
    await api.send({ method: 'PATCH', path: `${path}/walker`, contentType: 'application/merge-patch+json', body: { data: { other: '1' } } })
    await label(null)
    await watching
    deepStrictEqual(events.map((event) => event.type), ['ADDED', 'MODIFIED', 'DELETED'])
  })

  it('a watch ends with its signal', async () => {
    const ended = new AbortController()
    const watching = (async () => {
      for await (const _event of api.watch({ method: 'GET', path, query: { resourceVersion: (await list()).metadata.resourceVersion } }, ended.signal));
      return 'ended'
    })()
    setImmediate(() => ended.abort())
    strictEqual(await watching, 'ended')
  })

  it('finalizers hold a deletion; the write that takes the last away ends it', async () => {
    await api.send({ method: 'POST', path, body: { ...configMap('held'), metadata: { name: 'held', finalizers: ['example.com/hold'] } } })
    await api.send({ method: 'DELETE', path: `${path}/held` })
    const held = await api.send({ method: 'GET', path: `${path}/held` })
    ok(JSON.stringify(held).includes('deletionTimestamp'))
    await api.send({ method: 'PATCH', path: `${path}/held`, contentType: 'application/merge-patch+json', body: { metadata: { finalizers: null } } })
    await rejects(api.send({ method: 'GET', path: `${path}/held` }), isApiError(404, 'NotFound'))
  })

  it('a namespace that ends takes nothing new, and goes when it is finalized', async () => {
    await api.send({ method: 'POST', path: '/api/v1/namespaces', body: { metadata: { name: 'ending' } } })
    const gone = await api.send({ method: 'DELETE', path: '/api/v1/namespaces/ending' }) as ApiObject
    await rejects(api.send({ method: 'POST', path: '/api/v1/namespaces/ending/configmaps', body: configMap('late') }), isApiError(403, 'Forbidden'))
    await api.send({ method: 'PUT', path: '/api/v1/namespaces/ending/finalize', body: { ...gone, spec: { finalizers: [] } } })
    await rejects(api.send({ method: 'GET', path: '/api/v1/namespaces/ending' }), isApiError(404, 'NotFound'))
  })

  it('cluster addresses are unique and come back when their Service goes', async () => {
    const services = '/api/v1/namespaces/default/services'
    const service = (name: string, clusterIP?: string): object => ({ metadata: { name }, spec: { ports: [{ port: 80 }], ...(clusterIP === undefined ? {} : { clusterIP }) } })
    await api.send({ method: 'POST', path: services, body: service('one', '10.96.7.7') })
    await rejects(api.send({ method: 'POST', path: services, body: service('two', '10.96.7.7') }), isApiError(422, 'Invalid'))
    await api.send({ method: 'DELETE', path: `${services}/one` })
    await api.send({ method: 'POST', path: services, body: service('two', '10.96.7.7') })
  })

  it('a Pod is bound once', async () => {
    const pods = '/api/v1/namespaces/default/pods'
    await api.send({ method: 'POST', path: pods, body: { metadata: { name: 'bound' }, spec: { containers: [{ name: 'c', image: 'i' }] } } })
    const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { name: 'bound' }, target: { kind: 'Node', name: 'n1' } }
    await api.send({ method: 'POST', path: `${pods}/bound/binding`, body: binding })
    await rejects(api.send({ method: 'POST', path: `${pods}/bound/binding`, body: binding }), isApiError(409, 'Conflict'))
    const bound = JSON.stringify(await api.send({ method: 'GET', path: `${pods}/bound` }))
    ok(bound.includes('"nodeName":"n1"') && bound.includes('PodScheduled'))
    const marked = await api.send({ method: 'DELETE', path: `${pods}/bound` })
    ok(JSON.stringify(marked).includes('"deletionGracePeriodSeconds":30'))
    await api.send({ method: 'DELETE', path: `${pods}/bound`, body: { kind: 'DeleteOptions', apiVersion: 'v1', gracePeriodSeconds: 0 } })
    await rejects(api.send({ method: 'GET', path: `${pods}/bound` }), isApiError(404, 'NotFound'))
  })

  it('a kubelet reads the secrets of its own Pods and no others', async () => {
    const secrets = '/api/v1/namespaces/default/secrets'
    for (const name of ['mine', 'other']) await api.send({ method: 'POST', path: secrets, body: { metadata: { name } } })
    const volumes = [{ name: 'v', secret: { secretName: 'mine' } }]
    await api.send({ method: 'POST', path: '/api/v1/namespaces/default/pods', body: { metadata: { name: 'reader' }, spec: { nodeName: 'n7', containers: [{ name: 'c', image: 'i' }], volumes } } })
    const kubelet = fixture.server.transport({ name: 'system:node:n7', groups: ['system:nodes', 'system:authenticated'] })
    await kubelet.send({ method: 'GET', path: `${secrets}/mine` })
    await kubelet.send({ method: 'GET', path: secrets, query: { fieldSelector: 'metadata.name=mine' } })
    await rejects(kubelet.send({ method: 'GET', path: `${secrets}/other` }), isApiError(403, 'Forbidden'))
    await rejects(kubelet.send({ method: 'GET', path: secrets }), isApiError(403, 'Forbidden'))
    await kubelet.send({ method: 'GET', path: '/api/v1/pods', query: { fieldSelector: 'spec.nodeName=n7' } })
    for (const query of [{}, { fieldSelector: 'spec.nodeName=n77' }]) await rejects(kubelet.send({ method: 'GET', path: '/api/v1/pods', query }), isApiError(403, 'Forbidden'))
    const status = { method: 'PATCH' as const, contentType: 'application/merge-patch+json', body: { status: { phase: 'Running' } } }
    await kubelet.send({ ...status, path: '/api/v1/namespaces/default/pods/reader/status' })
    await kubelet.send({ method: 'POST', path: '/api/v1/nodes', body: { metadata: { name: 'n7', labels: { 'kubernetes.io/hostname': 'n7' } } } })
    await rejects(kubelet.send({ method: 'POST', path: '/api/v1/nodes', body: { metadata: { name: 'n8' } } }), isApiError(403, 'Forbidden'))
    await kubelet.send({ method: 'POST', path: '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases', body: { metadata: { name: 'n7' }, spec: { holderIdentity: 'n7' } } })
    await kubelet.send({ method: 'POST', path: '/api/v1/namespaces/default/events', body: { metadata: { name: 'k' }, involvedObject: { kind: 'Pod', name: 'reader', namespace: 'default' }, reason: 'R' } })
  })

  it('asked for all that a kubelet may do, it says that rules are not all', async () => {
    const kubelet = fixture.server.transport({ name: 'system:node:n7', groups: ['system:nodes', 'system:authenticated'] })
    const review = await kubelet.send({ method: 'POST', path: '/apis/authorization.k8s.io/v1/selfsubjectrulesreviews', body: { spec: { namespace: 'default' } } })
    ok(JSON.stringify(review).includes('"incomplete":true,"evaluationError":"node authorizer does not support user rule resolution"'))
  })

  it('a kubelet has its rights without the role of nodes', async () => {
    await api.send({ method: 'DELETE', path: '/apis/rbac.authorization.k8s.io/v1/clusterroles/system:node' })
    await fixture.server.transport({ name: 'system:node:n7', groups: ['system:nodes', 'system:authenticated'] }).send({ method: 'GET', path: '/api/v1/services' })
  })

  it('a kubelet writes its own lease and CSINode and no others', async () => {
    const kubelet = fixture.server.transport({ name: 'system:node:n7', groups: ['system:nodes', 'system:authenticated'] })
    const leases = (namespace: string): string => `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases`
    const csiNodes = '/apis/storage.k8s.io/v1/csinodes'
    for (const path of [leases('kube-node-lease'), csiNodes]) {
      const type = path === csiNodes ? { apiVersion: 'storage.k8s.io/v1', kind: 'CSINode' } : { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease' }
      const of = (name: string): object => ({ ...type, metadata: { name }, spec: path === csiNodes ? { drivers: [] } : {} })
      await api.send({ method: 'POST', path, body: of('n9') })
      await kubelet.send({ method: 'PATCH', path: `${path}/n7`, contentType: 'application/apply-patch+yaml', query: { fieldManager: 'kubelet' }, body: of('n7') })
      await rejects(kubelet.send({ method: 'POST', path, body: of('n8') }), isApiError(403, 'Forbidden'))
      await rejects(kubelet.send({ method: 'PATCH', path: `${path}/n9`, contentType: 'application/merge-patch+json', body: { metadata: { labels: { a: 'b' } } } }), isApiError(403, 'Forbidden'))
      await rejects(kubelet.send({ method: 'DELETE', path: `${path}/n9` }), isApiError(403, 'Forbidden'))
      await kubelet.send({ method: 'DELETE', path: `${path}/n7` })
    }
    await rejects(kubelet.send({ method: 'POST', path: leases('default'), body: { metadata: { name: 'n7' }, spec: {} } }), isApiError(403, 'Forbidden'))
  })

  it('one Event is shown by both of its groups', async () => {
    const events = '/api/v1/namespaces/default/events'
    await api.send({ method: 'POST', path: events, body: { metadata: { name: 'both' }, involvedObject: { kind: 'Pod', name: 'p', namespace: 'default' }, reason: 'Why', message: 'because', type: 'Normal' } })
    const other = JSON.stringify(await api.send({ method: 'GET', path: '/apis/events.k8s.io/v1/namespaces/default/events/both' }))
    ok(other.includes('"note":"because"') && other.includes('"apiVersion":"events.k8s.io/v1"'))
  })
})
