// What a member can say for the cluster, on a real peer: an admin kubeconfig, and where kubelets are.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { load } from 'js-yaml'
import { silentLogger } from '../../../node/base/logger.ts'
import { createClient } from '../../../node/client/client.ts'
import { Informers } from '../../../node/client/informers.ts'
import { nodes, services } from '../../../node/client/resource-types.ts'
import { ClusterAccess } from '../../../node/control/cluster-access.ts'
import { sharedApiKey } from '../../../node/peer/keys/signing-rules.ts'
import { putJson } from '../../../node/peer/records.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { FakeApi } from '../../support/api/fake-api.ts'
import { eventually } from '../../support/eventually.ts'
import { TestCluster, type TestPeer } from '../../support/peer/peers.ts'

describe('control / cluster access', () => {
  const cluster = new TestCluster()
  let one: TestPeer
  let access: ClusterAccess
  before(async () => {
    one = await cluster.init('ant')
    await cluster.leader()
    await one.peer.agreed.barrier(5_000)
    access = new ClusterAccess({ peer: one.peer, clock: systemClock(), kubeletPort: 10250 })
  })
  after(() => cluster.end())

  it("makes an administrator's kubeconfig for a server, signed by the cluster's authority", async () => {
    const text = await access.adminKubeconfig('https://127.0.0.1:1234')
    match(text, /server: https:\/\/127\.0\.0\.1:1234\n/)
    const parsed = load(text) as { readonly users: readonly { readonly user: { readonly [field: string]: string } }[] }
    const certificate = new X509Certificate(Buffer.from(parsed.users[0]?.user['client-certificate-data'] ?? '', 'base64'))
    match(certificate.subject, /O=system:masters/)
    equal(certificate.verify(new X509Certificate(one.peer.identity.authority).publicKey), true)
  })

  it('names the API in a kubeconfig for an address that the certificate does not cover', async () => {
    const nameFor = async (server: string): Promise<string | undefined> =>
      /^ {4}tls-server-name: (.*)$/m.exec(await access.adminKubeconfig(server, { server }))?.[1]
    for (const host of ['127.0.0.1:1234', 'ant']) equal(await nameFor(`https://${host}`), undefined)
    for (const server of ['https://203.0.113.7:16443', 'https://home.example.org', 'https://[fd00::7]', '203.0.113.7'])
      equal(await nameFor(server), 'kubernetes')
  })

  it("finds a node's kubelet by its address and port, with this peer's certificates", async () => {
    deepEqual(access.nodes(), [])
    equal(access.endpoint('bee'), undefined)
    const api = new FakeApi()
    const addresses = [{ type: 'InternalIP', address: '192.0.2.2' }]
    api.put('/api/v1/nodes', { metadata: { name: 'bee' }, status: { addresses, daemonEndpoints: { kubeletEndpoint: { Port: 10999 } } } } as never)
    api.put('/api/v1/nodes', { metadata: { name: 'cat' }, status: { addresses } } as never)
    api.put('/api/v1/nodes', { metadata: { name: 'new' } } as never)
    const informers = new Informers({ client: createClient(api), clock: api.clock, logger: silentLogger })
    access.follow(informers.of(nodes), informers.of(services))
    informers.start()
    await informers.whenSynced()
    const { host, port, serverName, ca } = access.endpoint('bee') ?? {}
    deepEqual([host, port, serverName, ca], ['192.0.2.2', 10999, 'bee', one.peer.identity.authority])
    equal(access.endpoint('cat')?.port, 10250)
    equal(access.endpoint('new'), undefined)
    equal(access.nodes().length, 3)
    await informers.stop()
  })

  it('names the address that live peers share, and has the own certificate good for it', async () => {
    const api = new FakeApi()
    const informers = new Informers({ client: createClient(api), clock: api.clock, logger: silentLogger })
    access.follow(informers.of(nodes), informers.of(services))
    informers.start()
    await informers.whenSynced()
    equal(access.sharedApi(), undefined)
    const serves = (address: string): boolean => new X509Certificate(one.peer.identity.serving.certificate).checkIP(address) !== undefined
    const path = '/api/v1/namespaces/kube-system/services'
    api.put(path, { metadata: { name: 'shoal-api' }, spec: { ports: [{ port: 6443 }] } } as never)
    await eventually('the Service', () => informers.of(services).cache.list().length === 1)
    equal(access.sharedApi(), undefined)
    const agreed = { metadata: {}, status: { loadBalancer: { ingress: [{ ip: '192.0.2.200' }] } } }
    await one.peer.agreed.commit({ conditions: [], writes: [putJson(sharedApiKey, agreed)] }, 5_000)
    equal(serves('192.0.2.200'), false)
    api.change(`${path}/shoal-api`, (service: object) => ({ ...service, status: { loadBalancer: { ingress: [{ ip: '192.0.2.200' }] } } }))
    await eventually('the shared address to be in the certificate', () => serves('192.0.2.200'))
    equal(access.sharedApi(), 'https://192.0.2.200:6443')
    ok(serves('127.0.0.1'))
    await informers.stop()
  })
})
