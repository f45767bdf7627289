// Ports of the peers that lead to Services: who gets one, and that nobody loses one to them.
import { deepEqual } from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { silentLogger } from '../../../../node/base/logger.ts'
import { createClient } from '../../../../node/client/client.ts'
import { Informers } from '../../../../node/client/informers.ts'
import { nodes } from '../../../../node/client/resource-types.ts'
import { planBalancer } from '../../../../node/controllers/load-balancer/plan.ts'
import { ingressPorts } from '../../../../node/ingress/port-claims.ts'
import { ProxyModel } from '../../../../node/network/proxy/model.ts'
import { PeerPorts, planPeerPorts } from '../../../../node/network/proxy/peer-ports.ts'
import type { Service } from '../../../../node/objects/generated/core-v1.ts'
import { isOnPeers } from '../../../../node/objects/services/on-peers.ts'
import { listeningPorts } from '../../../../node/platform/kernel/listening-ports.ts'
import { eventually } from '../../../support/eventually.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { reservePort } from '../../../support/network/ports.ts'

const asking = (name: string, year: number, ...ports: readonly number[]): Service => ({
  metadata: {
    name,
    namespace: 'shop',
    creationTimestamp: `${year}-01-01T00:00:00Z`,
    annotations: { 'shoal.dev/on-peers': 'true' },
  },
  spec: { type: 'LoadBalancer', ports: ports.map((port) => ({ port, protocol: 'TCP' })) },
})

describe('network / proxy / peer ports', () => {
  it('go to the oldest Service, unless something else has them', () => {
    const { owners, taken } = planPeerPorts(
      [asking('a-new', 2021, 8080, 8081), asking('old', 2020, 22, 8080)],
      new Map([
        ['22/tcp', 'sshd'],
        ['8081/udp', 'another'],
      ]),
    )
    deepEqual(
      [...owners],
      [
        ['8080/tcp', 'shop/old'],
        ['8081/tcp', 'shop/a-new'],
      ],
    )
    deepEqual(
      taken.map(({ service, port, by }) => [service.metadata.name, port, by]),
      [
        ['old', '22/tcp', 'sshd'],
        ['a-new', '8080/tcp', 'the Service shop/old'],
      ],
    )
  })

  it('are not taken from a program that restarts, nor from the kubelet before it listens', async () => {
    const api = new FakeApi()
    const client = createClient(api)
    await client
      .resource(nodes)
      .create({ metadata: { name: 'a' }, status: { daemonEndpoints: { kubeletEndpoint: { Port: 10_250 } } } })
    const informers = new Informers({ client, clock: api.clock, logger: silentLogger })
    const listening = new Set(['22/tcp'])
    const ports = new PeerPorts(
      {
        isGuest: false,
        edgePorts: ingressPorts,
        clock: api.clock,
        informers,
        events: { event: () => undefined },
        listeningPorts: () => Promise.resolve(listening),
      },
      'a',
    )
    const { cache } = informers.of(nodes)
    informers.start()
    await eventually('the Node', () => cache.get('a') !== undefined)
    ports.note('shop/git', asking('git', 2020, 22, 10_250))
    const givenAfter = async (ms: number): Promise<readonly string[]> => {
      api.clock.advance(ms)
      ports.forgetListeners()
      return [...(await ports.owners([])).keys()]
    }
    const atFirst = await givenAfter(0)
    listening.clear()
    deepEqual([atFirst, await givenAfter(10_000), await givenAfter(60_000)], [[], [], ['22/tcp']])
    await informers.stop()
  })

  it('have rules only while they are given, also for a Service that has not changed', () => {
    const model = new ProxyModel()
    const input = {
      services: [asking('web', 2020, 22, 8080)],
      slicesOf: () => [],
      members: [],
      self: 'a',
      nodeByAddress: new Map(),
      hostPorts: [],
    }
    const open = (...ports: readonly string[]): unknown =>
      model
        .next({ ...input, peerPorts: new Map(ports.map((port) => [port, 'shop/web'])) }, [])
        .map(({ frontend }) => `${frontend.address} ${frontend.port}`)
    deepEqual([open('8080/tcp'), open()], [['node 8080'], []])
  })

  it('take the place of an address of a pool, unless a Service with source ranges has one', () => {
    const service = asking('web', 2020, 80)
    deepEqual(planBalancer(service, [], new Map()), { kind: 'nothing' })
    const limited = { ...service, spec: { ...service.spec, loadBalancerSourceRanges: ['192.0.2.0/24'] } }
    deepEqual(isOnPeers(limited), true)
    const status = { loadBalancer: { ingress: [{ ip: '198.51.100.1' }] } }
    const plans = [limited, { ...limited, status }, { ...service, status }].map((one) =>
      planBalancer(one, [], new Map()),
    )
    deepEqual(
      plans.map(({ kind }) => kind),
      ['nothing', 'nothing', 'release'],
    )
  })

  it('are seen to be taken while a program listens', async () => {
    const port = await reservePort()
    const isTaken = async (): Promise<readonly boolean[]> => {
      const ports = await listeningPorts()
      return [ports.has(`${port}/tcp`), ports.has(`${port}/udp`)]
    }
    const sockets = [createServer().listen(port, '127.0.0.1'), createSocket('udp4').bind(port, '127.0.0.1')]
    await Promise.all(sockets.map((socket) => once(socket, 'listening')))
    const meanwhile = await isTaken()
    await Promise.all(sockets.map((socket) => once(socket.close(), 'close')))
    deepEqual(
      [meanwhile, await isTaken()],
      [
        [true, true],
        [false, false],
      ],
    )
  })
})
