// The resources of which nothing is stored, as kubectl and a scheduler use them.
import { deepEqual, equal, match } from 'node:assert/strict'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

describe('apiserver / unstored resources', () => {
  let api: ApiFixture
  before(async () => {
    api = await ApiFixture.start()
  })
  after(() => api.stop())

  const post = (path: string, body: object) =>
    api.http('POST', `/api/v1/namespaces/default/${path}`, {
      body: JSON.stringify(body),
      headers: { 'content-type': 'application/json' },
    })

  it('binds the Pod that a Binding names, once', async () => {
    await post('pods', { metadata: { name: 'p' }, spec: { containers: [{ name: 'c', image: 'i' }] } })
    const bind = async (name: string, node: string): Promise<number> =>
      (await post('bindings', { metadata: { name }, target: { kind: 'Node', name: node } })).status
    deepEqual(
      [await bind('p', 'ant'), await bind('p', 'bee'), await bind('other', 'ant'), await bind('', 'ant')],
      [201, 409, 404, 400],
    )
    equal(JSON.parse((await api.http('GET', '/api/v1/namespaces/default/pods/p')).text).spec.nodeName, 'ant')
    equal((await api.http('GET', '/api/v1/namespaces/default/bindings')).status, 405)
  })

  it('says which components are healthy', async () => {
    api.idleWorks.add('scheduler')
    const table = await api.kubectl.ok(['get', 'cs'])
    match(table, /^controller-manager +Healthy +ok/m)
    match(table, /^etcd-0 +Healthy +ok/m)
    match(table, /^scheduler +Unhealthy +no node does this work/m)
    const status = async (method: string, name: string): Promise<number> =>
      (await api.http(method, `/api/v1/componentstatuses/${name}`)).status
    deepEqual(
      [await status('GET', 'etcd-0'), await status('GET', 'etcd-1'), await status('DELETE', 'etcd-0')],
      [200, 404, 405],
    )
  })
})
