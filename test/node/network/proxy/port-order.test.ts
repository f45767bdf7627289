// A port of a node stays with its first user, across new Pods, boots and an upgrade.
import { deepEqual, equal } from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { timestamp } from '../../../../node/base/clock.ts'
import { silentLogger } from '../../../../node/base/logger.ts'
import { createClient } from '../../../../node/client/client.ts'
import { Informers } from '../../../../node/client/informers.ts'
import { ingressClasses, ingresses } from '../../../../node/client/resource-types.ts'
import { ingressPorts } from '../../../../node/ingress/port-claims.ts'
import { PeerPorts } from '../../../../node/network/proxy/peer-ports.ts'
import { PortFile } from '../../../../node/network/proxy/port-file.ts'
import type { Event, Pod, Service } from '../../../../node/objects/generated/core-v1.ts'
import { ownIngressController } from '../../../../node/objects/services/ingress-class.ts'
import { portRefusals } from '../../../../node/objects/services/taken-ports.ts'
import { socketsAt } from '../../../../node/platform/kernel/listening-ports.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { eventually } from '../../../support/eventually.ts'
import { reservePort } from '../../../support/network/ports.ts'

const publishing = (name: string, port: number): Service => ({
  metadata: { name, namespace: 'shop', uid: name, annotations: { 'shoal.dev/on-peers': 'true' } },
  spec: { type: 'LoadBalancer', ports: [{ port }] },
})

describe('network / proxy / the first user of a port', () => {
  let api: FakeApi
  let informers: Informers
  let folder: string
  let ports: PeerPorts
  let events: Event[]
  let sockets: Awaited<ReturnType<typeof socketsAt>>
  const file = (): string => join(folder, 'port-users.json')

  function boot(): void {
    const { clock } = api
    ports = new PeerPorts(
      {
        isGuest: false,
        edgePorts: ingressPorts,
        clock,
        informers,
        file: new PortFile(file(), silentLogger),
        listeningPorts: () => Promise.resolve(new Set(sockets.map(({ port }) => port))),
        socketsAt: () => Promise.resolve(sockets),
        events: {
          event: (involvedObject, type, reason, message, annotations) =>
            void events.push({
              metadata: { annotations },
              involvedObject,
              type,
              reason,
              message,
              lastTimestamp: timestamp(clock.wallMs()),
            }),
        },
      },
      'a',
    )
  }

  beforeEach(async () => {
    api = new FakeApi()
    const client = createClient(api)
    await client
      .resource(ingressClasses)
      .create({ metadata: { name: 'shoal' }, spec: { controller: ownIngressController } })
    informers = new Informers({ client, clock: api.clock, logger: silentLogger })
    folder = mkdtempSync(join(tmpdir(), 'shoal-ports-'))
    events = []
    sockets = []
    boot()
    informers.start()
    await informers.of(ingressClasses).whenSynced()
    await ports.owners([])
  })
  afterEach(async () => {
    await informers.stop()
    rmSync(folder, { recursive: true })
  })

  async function addIngress(): Promise<void> {
    const ingress = { metadata: { name: 'site', namespace: 'default' }, spec: { ingressClassName: 'shoal' } }
    await createClient(api).resource(ingresses).create(ingress)
    await eventually('the Ingress', () => informers.of(ingresses).cache.size === 1)
  }

  async function podGets(hostPort: number, hostIP = ''): Promise<boolean> {
    const port = { hostPort, hostIP, containerPort: 8080 }
    const pod: Pod = {
      metadata: { name: 'proxy', namespace: 'other', uid: 'proxy' },
      spec: { containers: [{ name: 'main', ports: [port] }] },
      status: { podIP: '10.244.0.2' },
    }
    ports.forgetListeners()
    await ports.owners([pod])
    return ports.isGiven(pod, port)
  }

  const listen = (port: number, address: string, isOfProcess = false): void => {
    sockets = [{ port: `${port}/tcp`, address, inode: '1', isOfProcess }]
  }
  const refusalsOf = (name: string): readonly string[] =>
    portRefusals(
      events.filter(({ involvedObject }) => involvedObject.name === name),
      api.clock.wallMs(),
    ).map(({ message }) => message)

  it('Ingress keeps its ports, also after a boot and with a damaged file', async () => {
    await addIngress()
    equal(await podGets(443), false)
    deepEqual(refusalsOf('proxy'), ['Port 443/tcp is not opened on a: Ingress has it. Publish another port.'])
    deepEqual(events[0]?.metadata.annotations, { 'shoal.dev/port': '443/tcp', 'shoal.dev/taken-by-service': '' })
    equal(await podGets(80, '192.0.2.1'), false)
    boot()
    equal(await podGets(443), false)
    writeFileSync(file(), '')
    boot()
    equal(await podGets(443), false)
  })

  it('a proxy that was first keeps its port across a boot and a new Pod, but not for ever', async () => {
    await podGets(80)
    await addIngress()
    boot()
    await ports.owners([])
    api.clock.advance(300_000)
    equal(await podGets(80), true)
    equal(refusalsOf('site').length, 1)
    await ports.owners([])
    deepEqual(refusalsOf('site'), [])
    api.clock.advance(600_000)
    await ports.owners([])
    equal(await podGets(80), false)
  })

  it('a Pod keeps the port that a version without the file gave it', async () => {
    await addIngress()
    rmSync(file())
    boot()
    equal(await podGets(80), true)
  })

  it('a Service keeps its port against Ingress, a Pod, and an older Service that adds it', async () => {
    ports.note('shop/z', publishing('z', 80))
    await ports.owners([])
    ports.note('shop/a', publishing('a', 80))
    await addIngress()
    deepEqual([await podGets(80), [...(await ports.owners([]))]], [false, [['80/tcp', 'shop/z']]])
  })

  it('a renamed Service keeps its port against another namespace that waits for it', async () => {
    ports.note('shop/old', publishing('old', 5432))
    await ports.owners([])
    equal(await podGets(5432), false)
    ports.note('shop/old', undefined)
    await podGets(5432)
    ports.note('shop/new', publishing('new', 5432))
    equal(await podGets(5432), false)
    api.clock.advance(3_600_000)
    equal(await podGets(5432), false)
    deepEqual(refusalsOf('new'), [])
  })

  it('sshd keeps its port while it starts after a boot, and gets it back after a long stop', async () => {
    listen(22, '0.0.0.0')
    equal(await podGets(22), false)
    sockets = []
    boot()
    equal(await podGets(22), false)
    api.clock.advance(3_600_000)
    equal(await podGets(22), true)
    listen(22, '0.0.0.0')
    equal(await podGets(22), false)
  })

  it('a program at another address is no obstacle', async () => {
    listen(53, '127.0.0.53')
    deepEqual([await podGets(53), await podGets(53, '192.0.2.1'), await podGets(53, '127.0.0.53')], [true, true, false])
  })

  it('the edge process keeps the port of a Gateway, but not port 80 without an Ingress', async () => {
    listen(8443, '', true)
    equal(await podGets(8443), false)
    listen(80, '', true)
    equal(await podGets(80), true)
  })

  it("the kernel tells a socket's address and process", async () => {
    const port = await reservePort()
    await using server = createServer().listen(port, '127.0.0.1')
    await once(server, 'listening')
    const seen = async (pid?: number): Promise<unknown> =>
      (await socketsAt(new Set([`${port}/tcp`]), pid)).map(({ address, isOfProcess }) => [address, isOfProcess])
    deepEqual([await seen(process.pid), await seen()], [[['127.0.0.1', true]], [['127.0.0.1', false]]])
  })
})
