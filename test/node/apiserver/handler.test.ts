// How far rights carry: those in one namespace not beyond it, and those to change not to creating.
import { deepStrictEqual, equal, rejects } from 'node:assert/strict'
import { ApiFixture } from '../../support/api/api-fixture.ts'
import { ApiError } from '../../../node/client/errors.ts'
import type { ApiRequest, Transport } from '../../../node/client/types.ts'
import type { KeyedCertificate } from '../../../node/identity/ca.ts'

const rbac = 'rbac.authorization.k8s.io'

describe('apiserver / handler', () => {
  let fixture: ApiFixture
  let user: Transport

  before(async () => {
    fixture = await ApiFixture.start()
    const api = fixture.transport()
    const bind = (path: string, name: string, role: string): Promise<unknown> => api.send({
      method: 'POST', path: `/apis/${rbac}/v1/${path}`,
      body: { metadata: { name }, roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: role }, subjects: [{ apiGroup: rbac, kind: 'User', name }] },
    })
    for (const name of ['team-a', 'other']) await api.send({ method: 'POST', path: '/api/v1/namespaces', body: { metadata: { name } } })
    await api.send({ method: 'POST', path: '/api/v1/nodes', body: { metadata: { name: 'n1' } } })
    const rules = [{ apiGroups: ['*'], resources: ['*'], verbs: ['patch', 'update'] }]
    await api.send({ method: 'POST', path: `/apis/${rbac}/v1/clusterroles`, body: { metadata: { name: 'changer' }, rules } })
    await bind('namespaces/team-a/rolebindings', 'ann', 'cluster-admin')
    await bind('clusterrolebindings', 'bob', 'changer')
    user = fixture.server.transport({ name: 'ann', groups: ['system:authenticated'] })
  })

  after(() => fixture.stop())

  const codes = (asked: readonly (readonly [ApiRequest['method'], string])[]): Promise<readonly string[]> => Promise.all(asked.map(async ([method, path]) => {
    const body = method === 'POST' ? { body: {} } : {}
    const code = await user.send({ method, path, ...body }).then(() => 200, (error: unknown) => (error instanceof ApiError ? error.code : error))
    return `${method} ${path} ${code}`
  }))

  it('rights in a namespace do not reach what belongs to the whole cluster', async () => {
    const refused = [
      ['DELETE', '/api/v1/namespaces/team-a/nodes/n1'], ['GET', '/api/v1/namespaces/team-a/nodes/n1/proxy/pods'], ['GET', '/api/v1/namespaces/team-a/nodes'],
      ['GET', '/api/v1/namespaces/team-a/namespaces'], ['DELETE', '/api/v1/namespaces/team-a/namespaces/other'], ['GET', '/api/v1/watch/namespaces/team-a/nodes'],
      ['GET', '/apis/metrics.k8s.io/v1beta1/namespaces/team-a/nodes'], ['POST', '/apis/authorization.k8s.io/v1/namespaces/team-a/subjectaccessreviews'],
    ] as const
    deepStrictEqual(await codes(refused), refused.map((asked) => `${asked.join(' ')} 404`))
    const itself = await codes([['GET', '/api/v1/namespaces/team-a'], ['GET', '/api/v1/namespaces/other']])
    deepStrictEqual(itself, ['GET /api/v1/namespaces/team-a 200', 'GET /api/v1/namespaces/other 403'])
  })

  it('who may change and not create makes nothing by applying or replacing it', async () => {
    const changer = fixture.server.transport({ name: 'bob', groups: ['system:authenticated'] })
    const apply: ApiRequest = {
      method: 'PATCH', path: '/api/v1/namespaces/other/configmaps/new', contentType: 'application/apply-patch+yaml', query: { fieldManager: 'bob' },
      body: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'new' }, data: { a: 'b' } },
    }
    await rejects(changer.send(apply), /User "bob" cannot create resource "configmaps"/)
    await fixture.transport().send(apply)
    await changer.send(apply)
    const replace: ApiRequest = { method: 'PUT', path: '/api/v1/namespaces/other/services/new', body: { metadata: { name: 'new' }, spec: { ports: [{ port: 80 }] } } }
    await rejects(changer.send(replace), /User "bob" cannot create resource "services"/)
    await fixture.transport().send(replace)
    await changer.send(replace)
  })

  it('a right, or a Pod of a node, that came through another peer a moment ago counts', async () => {
    const api = fixture.transport()
    const barrier = fixture.agreed.barrier.bind(fixture.agreed)
    /** The answer for somebody of whom this peer hears only when it asks the others. */
    const meanwhile = async (news: ApiRequest, as: KeyedCertificate, path: string): Promise<number> => {
      fixture.agreed.barrier = async () => {
        fixture.agreed.barrier = barrier
        await api.send(news)
        return barrier()
      }
      return (await fixture.http('GET', path, { as })).status
    }
    const [eve, node] = [await fixture.user('eve', []), await fixture.user('system:node:n1', ['system:nodes'])]
    const binding = { metadata: { name: 'eve' }, roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'view' }, subjects: [{ apiGroup: rbac, kind: 'User', name: 'eve' }] }
    equal(await meanwhile({ method: 'POST', path: `/apis/${rbac}/v1/clusterrolebindings`, body: binding }, eve, '/api/v1/services'), 200)
    await api.send({ method: 'POST', path: '/api/v1/namespaces/default/secrets', body: { metadata: { name: 'word' } } })
    const pod = { metadata: { name: 'p' }, spec: { nodeName: 'n1', containers: [{ name: 'c', image: 'i', envFrom: [{ secretRef: { name: 'word' } }] }] } }
    equal(await meanwhile({ method: 'POST', path: '/api/v1/namespaces/default/pods', body: pod }, node, '/api/v1/namespaces/default/secrets/word'), 200)
    equal((await fixture.http('GET', '/api/v1/namespaces/default/secrets/other', { as: node })).status, 403)
  })
})
