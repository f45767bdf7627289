// Health check ports over real sockets: what a load balancer outside is told, and that ports open and close with their Services.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { networkInterfaces } from 'node:os'
import { silentLogger } from '../../../../node/base/logger.ts'
import { createClient } from '../../../../node/client/client.ts'
import { Informers } from '../../../../node/client/informers.ts'
import { services } from '../../../../node/client/resource-types.ts'
import { HealthPorts } from '../../../../node/network/proxy/health-ports.ts'
import type { Service } from '../../../../node/objects/generated/core-v1.ts'
import { skipBecause } from '../../../runner/skip.ts'
import { FakeApi, settle } from '../../../support/api/fake-api.ts'

const path = '/api/v1/namespaces/default/services'
const slices = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices'

describe('network / proxy / health ports', () => {
  let api: FakeApi
  let informers: Informers
  let ports: HealthPorts
  let port = 0
  let warnings = 0

  const ask = async (host = '127.0.0.1'): Promise<readonly unknown[]> => {
    const answer = await fetch(`http://${host}:${port}/healthz`, { headers: { connection: 'close' } })
    return [answer.status, answer.headers.get('x-load-balancing-endpoint-weight'), await answer.json()]
  }
  const said = (localEndpoints: number): object => ({ service: { namespace: 'default', name: 'web' }, localEndpoints, serviceProxyHealthy: true })

  beforeEach(async () => {
    const taken = createServer().listen(0)
    await once(taken, 'listening')
    port = (taken.address() as AddressInfo).port
    api = new FakeApi()
    informers = new Informers({ client: createClient(api), clock: api.clock, logger: silentLogger })
    informers.of(services)
    informers.start()
    warnings = 0
    ports = new HealthPorts({ informers, clock: api.clock, logger: { ...silentLogger, warn: () => warnings++ } }, 'a')
    ports.start()
    api.put(path, { metadata: { name: 'web' }, spec: { type: 'LoadBalancer', externalTrafficPolicy: 'Local', healthCheckNodePort: port } } as never)
    const endpoints = [['10.244.0.1', 'a', true], ['10.244.0.2', 'a', false], ['10.244.1.1', 'b', true]].map(([address, nodeName, ready]) => ({ addresses: [address], nodeName, conditions: { ready } }))
    api.put(slices, { metadata: { name: 'web-1', labels: { 'kubernetes.io/service-name': 'web' } }, addressType: 'IPv4', endpoints } as never)
    await settle()
    // Somebody else had the port: it is told once, and opened as soon as it is free.
    for (let second = 0; second < 3; second++) {
      api.clock.advance(1_000)
      await settle()
    }
    equal(warnings, 1)
    taken.close()
    await once(taken, 'close')
    api.clock.advance(2_000)
    await settle()
  })
  afterEach(async () => {
    ports.stop()
    await informers.stop()
  })

  it('counts the ready endpoints of this peer, and is unwell without any', async () => {
    deepEqual(await ask(), [200, '1', said(1)])
    api.remove(`${slices}/web-1`)
    await settle()
    deepEqual(await ask(), [503, '0', said(0)])
  })

  it('answers over IPv6', async function () {
    if (networkInterfaces().lo?.some(({ address }) => address === '::1') !== true) skipBecause(this, 'no IPv6')
    deepEqual(await ask('[::1]'), [200, '1', said(1)])
  })

  it('counts a dual-stack Pod once', async () => {
    api.remove(`${slices}/web-1`)
    for (const [addressType, address] of Object.entries({ IPv4: '10.244.0.1', IPv6: 'fd00::1' })) {
      const metadata = { name: addressType.toLowerCase(), labels: { 'kubernetes.io/service-name': 'web' } }
      const slice = { metadata, addressType, endpoints: [{ addresses: [address], nodeName: 'a', targetRef: { uid: 'pod' } }] }
      api.put(slices, slice)
    }
    await settle()
    deepEqual(await ask(), [200, '1', said(1)])
  })

  it('leaves the port to another proxy that the Service names', async () => {
    const labels = { 'service.kubernetes.io/service-proxy-name': 'other' }
    api.change(`${path}/web`, (old: Service) => ({ ...old, metadata: { ...old.metadata, labels } }))
    await settle()
    await rejects(ask())
  })

  it('closes when the traffic may go anywhere, and with its Service', async () => {
    api.change(`${path}/web`, (old: Service) => ({ ...old, spec: { ...old.spec, externalTrafficPolicy: 'Cluster' } }))
    await settle()
    await rejects(ask())
    api.change(`${path}/web`, (old: Service) => ({ ...old, spec: { ...old.spec, externalTrafficPolicy: 'Local' } }))
    await settle()
    equal((await ask())[0], 200)
    api.remove(`${path}/web`)
    await settle()
    await rejects(ask())
  })
})
