// No request gets past authentication and authorization, and no stream outlives its credential.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, get } from 'node:https'
import { mock } from 'node:test'
import { WebSocket, WebSocketServer } from 'ws'
import type { KubeletEndpoint } from '../../../../node/apiserver/kubelets/kubelet-connection.ts'
import { Storage } from '../../../../node/apiserver/storage.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const secrets = '/api/v1/secrets'
const json = { 'content-type': 'application/json' }

describe('apiserver / http / filters', () => {
  let api: ApiFixture
  let endpoint: KubeletEndpoint | undefined
  const status = async (...request: Parameters<ApiFixture['http']>) => (await api.http(...request)).status
  const grant = (role: string) =>
    api.transport().send({
      method: 'POST',
      path: '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings',
      body: {
        metadata: { name: 'ann' },
        roleRef: { kind: 'ClusterRole', name: role },
        subjects: [{ kind: 'User', name: 'ann' }],
      },
    })

  async function addKubeconfig(): Promise<{ id: string; token: string }> {
    const { text } = await api.http('POST', '/shoal/users', { body: '{"user":"ann","seconds":600}', headers: json })
    return JSON.parse(text)
  }

  beforeEach(async () => {
    api = await ApiFixture.start({ endpoint: () => endpoint })
  })
  afterEach(() => api.stop())

  it('refuses strangers, wrong tokens and users without the right', async () => {
    const asAnn = { headers: { 'impersonate-user': 'ann' } }
    equal(await status('GET', secrets, { anonymous: true }), 403)
    equal(await status('GET', secrets, { anonymous: true, headers: { authorization: 'Bearer wrong' } }), 401)
    equal(await status('GET', secrets, asAnn), 403)
    await grant('cluster-admin')
    equal(await status('GET', secrets, asAnn), 200)
    equal(await status('GET', '/dashboard', { anonymous: true }), 308)
    const headers = { cookie: `__Host-shoal-${api.server.port}=a.b` }
    match(
      (await api.http('GET', '/api/v1/namespaces/default/services/web/proxy/', { headers })).text,
      /not for sessions/,
    )
  })

  it('ends the watches of a revoked kubeconfig, also over WebSocket', async () => {
    await grant('cluster-admin')
    const made = await addKubeconfig()
    const url = `https://127.0.0.1:${api.server.port}${secrets}?watch=true`
    const options = { ca: api.authority.certificate, headers: { authorization: `Bearer ${made.token}` } }
    const socket = new WebSocket(url, options)
    const watch = get(url, { ...options, agent: false }, (answer) => answer.resume())
    const [[answer]] = await Promise.all([once(watch, 'response'), once(socket, 'open')])
    equal(answer.statusCode, 200)
    await Promise.all([once(socket, 'close'), once(watch, 'close'), api.http('DELETE', `/shoal/users/${made.id}`)])
    equal(await status('GET', secrets, { anonymous: true, headers: options.headers }), 401)
  })

  it('catches up with the other peers before it refuses', async () => {
    const fresh = mock.method(Storage.prototype, 'fresh', async () => {
      fresh.mock.restore()
      await grant('cluster-admin')
    })
    try {
      equal(await status('GET', secrets, { as: await api.user('ann', []) }), 200)
    } finally {
      mock.reset()
    }
  })

  it("lets a peer read this peer's audit log without a role, and no other node", async () => {
    api.otherPeers.set('peer', undefined)
    const readAs = async (node: string) =>
      status('GET', '/shoal/audit/test', { as: await api.user(`system:node:${node}`, ['system:nodes']) })
    deepEqual([await readAs('peer'), await readAs('guest')], [200, 403])
  })

  it('connects to a kubelet only for who may, and only until the kubeconfig is revoked', async () => {
    const { certificate, privateKey } = await api.serving()
    const kubelet = createServer({ cert: certificate, key: privateKey }).listen(0, '127.0.0.1')
    const sockets = new WebSocketServer({ server: kubelet })
    try {
      await once(kubelet, 'listening')
      const address = kubelet.address()
      ok(typeof address === 'object' && address !== null)
      const ca = api.authority.certificate
      endpoint = { ...api.admin, host: '127.0.0.1', port: address.port, ca, serverName: 'localhost' }
      await api.transport().send({ method: 'POST', path: '/api/v1/nodes', body: { metadata: { name: 'n1' } } })
      const { id, token } = await addKubeconfig()
      const url = `wss://127.0.0.1:${api.server.port}/api/v1/nodes/n1/proxy/stream`
      const connect = () => new WebSocket(url, { ca, headers: { authorization: `Bearer ${token}` } })
      await rejects(once(connect(), 'open'), /403/)
      await grant('cluster-admin')
      const socket = connect()
      await once(socket, 'open')
      await Promise.all([once(socket, 'close'), api.http('DELETE', `/shoal/users/${id}`)])
    } finally {
      for (const socket of sockets.clients) socket.terminate()
      kubelet.close()
    }
  })

  it('opens no shell for a user who may only read', async () => {
    const body = { metadata: { name: 'reader' }, rules: [{ apiGroups: [''], resources: ['*'], verbs: ['get'] }] }
    await api.transport().send({ method: 'POST', path: '/apis/rbac.authorization.k8s.io/v1/clusterroles', body })
    await grant('reader')
    const path = '/api/v1/namespaces/default/pods/web/exec?command=sh&stdout=true'
    const { answer, socket } = await api.upgrade(path, 'websocket', { 'impersonate-user': 'ann' })
    socket.destroy()
    equal(answer.statusCode, 403)
  })
})
