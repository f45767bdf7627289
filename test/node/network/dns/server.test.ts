// The DNS server over real sockets on the loopback: UDP, TCP, answers that are too long, and bytes that are no DNS.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { connect } from 'node:net'
import { once } from 'node:events'
import packet from 'dns-packet'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import type { Endpoint } from '../../../../node/objects/generated/discovery-v1.ts'
import { DnsServer } from '../../../../node/network/dns/server.ts'
import type { ZoneView } from '../../../../node/network/dns/zone.ts'
import { systemClock } from '../../../../node/platform/clock.ts'

// An address that nothing else uses: a port chosen for UDP there is free for TCP as well.
const loopback = '127.0.0.53'

/** How many endpoints headless Services have. */
const sizes = new Map([['few', 3], ['several', 28], ['more', 40], ['many', 200], ['huge', 5_000]])
const endpoints = (name: string): readonly Endpoint[] => Array.from({ length: sizes.get(name) ?? 0 }, (_, i) => ({ addresses: [`10.244.${1 + Math.floor(i / 200)}.${i % 200}`], conditions: { ready: true } }))
let webAddress = ''
let shortNameClient = ''
const aliases: { readonly [name: string]: string } = { near: 'web.default.svc.cluster.local', far: 'example.test', round: 'round.default.svc.cluster.local', nowhere: 'nope.default.svc.cluster.local' }
const view: ZoneView = {
  domain: 'cluster.local',
  service: (_namespace, name) =>
    aliases[name] !== undefined ? { metadata: { name, namespace: 'default' }, spec: { type: 'ExternalName', externalName: aliases[name] } } : name === 'web' ? { metadata: { name: 'web', namespace: 'default' }, spec: { clusterIP: webAddress } } : sizes.has(name) ? { metadata: { name, namespace: 'default' }, spec: { clusterIP: 'None' } } : undefined,
  slices: (_namespace, name) => [{ metadata: { name: 'many-1' }, addressType: 'IPv4', endpoints: endpoints(name), ports: [] }],
  hasNamespace: () => true,
  serviceByAddress: () => undefined,
  namedEndpoint: () => undefined,
  namespaceOfClient: (address) => (address === shortNameClient ? 'default' : undefined),
  trusted: (endpoints) => endpoints,
}

describe('network / dns / server', () => {
  let server: DnsServer
  let version = 0
  beforeEach(async () => {
    webAddress = '10.96.0.80'
    shortNameClient = ''
    server = new DnsServer({ view: () => view, version: () => version, clock: systemClock(), logger: silentLogger, metrics: noMetrics }, { address: loopback, port: 0, upstreams: () => [] })
    await server.start()
  })
  afterEach(() => server.stop())

  const query = (name: string, id = 7): Buffer => packet.encode({ type: 'query', id, flags: packet.RECURSION_DESIRED, questions: [{ type: 'A', name }] })

  async function overUdp(message: Buffer): Promise<packet.Packet & { flag_tc?: boolean; rcode?: string }> {
    const socket = createSocket('udp4')
    socket.send(message, server.port(), loopback)
    const [reply] = (await once(socket, 'message')) as [Buffer]
    socket.close()
    return packet.decode(reply)
  }

  function framed(message: Buffer): Buffer {
    const length = Buffer.alloc(2)
    length.writeUInt16BE(message.length)
    return Buffer.concat([length, message])
  }

  async function overTcp(message: Buffer): Promise<packet.Packet> {
    const socket = connect(server.port(), loopback)
    // In two pieces, as a network may deliver them.
    socket.write(framed(message).subarray(0, 7))
    socket.write(framed(message).subarray(7))
    let received = Buffer.alloc(0)
    for await (const chunk of socket) {
      received = Buffer.concat([received, chunk as Buffer])
      if (received.length >= 2 && received.length >= 2 + received.readUInt16BE(0)) break
    }
    socket.destroy()
    return packet.decode(received.subarray(2))
  }

  it('answers over UDP', async () => {
    const reply = await overUdp(query('web.default.svc.cluster.local'))
    equal(reply.id, 7)
    deepEqual(reply.answers?.map((a) => ('data' in a ? a.data : undefined)), ['10.96.0.80'])
  })
  it('answers a short name only to a client that may use it', async () => {
    shortNameClient = '127.0.0.1'
    for (const ask of [overUdp, overTcp]) {
      const { answers } = await ask(query('Web'))
      deepEqual(answers?.map((each) => [each.name, 'data' in each && each.data]), [['Web', '10.96.0.80']])
    }
    for (const name of ['web.other', 'web.other.svc']) equal((await overUdp(query(name))).answers?.[0]?.name, name)
    equal((await overUdp(query('other'))).rcode, 'SERVFAIL')
    // Other names are forwarded, and this server has no upstream.
    equal((await overUdp(query('example.web'))).rcode, 'SERVFAIL')
    shortNameClient = ''
    equal((await overUdp(query('Web'))).rcode, 'SERVFAIL')
  })
  it('says with each answer that there is nothing who answers for the zone, and for how long that holds', async () => {
    for (const [name, code] of [['nope.default.svc.cluster.local', 'NXDOMAIN'], ['few.default.pod.cluster.local', 'NXDOMAIN'], ['default.svc.cluster.local', 'NOERROR'], ['nowhere.default.svc.cluster.local', 'NXDOMAIN']] as const) {
      const { rcode, authorities } = await overUdp(query(name))
      const [authority] = authorities ?? []
      deepEqual([rcode, authority?.type, authority?.name], [code, 'SOA', 'cluster.local'], name)
    }
    deepEqual((await overUdp(query('web.default.svc.cluster.local'))).authorities, [])
    const own = await overUdp(packet.encode({ type: 'query', id: 7, questions: [{ type: 'SOA', name: 'cluster.local' }] }))
    deepEqual(own.answers?.map(({ type }) => type), ['SOA'])
  })
  it('gives an answer again under the id of who asks, until something changes', async () => {
    const ask = async (id: number, name = 'web.default.svc.cluster.local'): Promise<readonly unknown[]> => {
      const { id: same, flags = 0, questions, answers } = await overUdp(query(name, id))
      return [same, flags & 0xf, questions?.[0]?.name, answers?.map((one) => ('data' in one ? one.data : undefined))]
    }
    const asked = 'web.default.svc.cluster.local'
    deepEqual(await ask(1), [1, 0, asked, ['10.96.0.80']])
    webAddress = '10.96.0.81'
    deepEqual(await ask(65_535), [65_535, 0, asked, ['10.96.0.80']], 'nothing has changed as far as it was told')
    version++
    deepEqual(await ask(2), [2, 0, asked, ['10.96.0.81']])
    deepEqual(await ask(3), [3, 0, asked, ['10.96.0.81']])
    // The case of a name comes back as it was asked (draft-vixie-dnsext-dns0x20): another question.
    deepEqual(await ask(4, 'WEB.default.svc.cluster.local'), [4, 0, 'WEB.default.svc.cluster.local', ['10.96.0.81']])
    deepEqual([await ask(5, 'nope.default.svc.cluster.local'), await ask(6, 'nope.default.svc.cluster.local')], [5, 6].map((id) => [id, 3, 'nope.default.svc.cluster.local', []]))
  })
  it('begins with another address of a headless Service each time, and leaves none out', async () => {
    const asked = async (): Promise<readonly string[]> => (await overUdp(query('few.default.svc.cluster.local'))).answers?.map((one) => ('data' in one ? String(one.data) : '')) ?? []
    const answers = [await asked(), await asked(), await asked(), await asked()]
    deepEqual(answers.map((each) => [...each].sort()), answers.map(() => ['10.244.1.0', '10.244.1.1', '10.244.1.2']))
    equal(new Set(answers.map(([first]) => first)).size, 3)
  })
  it('says that a name is missing', async () => {
    const reply = await overUdp(query('nope.default.svc.cluster.local'))
    equal((reply.flags ?? 0) & 0xf, 3)
  })
  it('a question that nobody can answer ends in a failure, not in silence', async () => {
    const reply = await overUdp(query('example.test'))
    equal((reply.flags ?? 0) & 0xf, 2)
  })
  it('cuts what is too long for UDP and gives all of it over TCP', async () => {
    const cut = await overUdp(query('many.default.svc.cluster.local'))
    ok((cut.flags ?? 0) & packet.TRUNCATED_RESPONSE)
    ok((cut.answers?.length ?? 0) > 5, 'some addresses, for resolvers that never come again')
    equal((await overTcp(query('many.default.svc.cluster.local'))).answers?.length, 200)
  })
  it('is no longer than the asker takes: 512 bytes have room for many Pods, and more for who says so', async () => {
    const asked = async (name: string, udpPayloadSize?: number): Promise<readonly [number, boolean]> => {
      const additionals: packet.Answer[] = udpPayloadSize === undefined ? [] : [{ type: 'OPT', name: '.', udpPayloadSize, extendedRcode: 0, ednsVersion: 0, flags: 0, flag_do: false, options: [] }]
      const { answers = [], flags = 0 } = await overUdp(packet.encode({ type: 'query', id: 7, questions: [{ type: 'A', name: `${name}.default.svc.cluster.local` }], additionals }))
      return [answers.length, (flags & packet.TRUNCATED_RESPONSE) !== 0]
    }
    deepEqual(await asked('several'), [28, false])
    deepEqual(await asked('several', 100), [28, false])
    deepEqual(await asked('more'), [20, true])
    deepEqual([await asked('more', 4_096), await asked('many', 4_096)], [[40, false], [50, true]])
  })
  it('cuts what is too long for DNS, over TCP as well', async () => {
    const asked = query('huge.default.svc.cluster.local')
    for (const reply of [await overUdp(asked), await overTcp(asked)]) ok((reply.flags ?? 0) & packet.TRUNCATED_RESPONSE)
    ok(((await overTcp(asked)).answers?.length ?? 0) >= 1_000)
  })
  it('reads no more questions from who takes no answers, and goes on when they are taken', async () => {
    const questions = 3_000
    let asked = 0
    await server.stop()
    server = new DnsServer({ view: () => view, version: () => Math.min(0, asked++), clock: systemClock(), logger: silentLogger, metrics: noMetrics }, { address: loopback, port: 0, upstreams: () => [] })
    await server.start()
    const socket = connect(server.port(), loopback).pause()
    socket.write(Buffer.concat(Array.from({ length: questions }, () => framed(query('many.default.svc.cluster.local')))))
    for (let before = -1; asked === 0 || asked !== before; await new Promise((resolve) => setTimeout(resolve, 50))) before = asked
    ok(asked < questions / 2, `${asked} questions were read`)
    socket.resume()
    while (asked < questions) await once(socket, 'data')
    socket.destroy()
  })
  describe('a Service that is a name of another', () => {
    const codeAndRecords = async (name: string): Promise<readonly unknown[]> => {
      const { flags = 0, answers } = await overUdp(query(`${name}.default.svc.cluster.local`))
      return [flags & 0xf, answers?.map((one) => [one.type, one.name, 'data' in one ? one.data : undefined])]
    }
    it('has the addresses of a name in the cluster beside the alias, since C libraries do not ask again', async () => {
      deepEqual(await codeAndRecords('near'), [0, [['CNAME', 'near.default.svc.cluster.local', 'web.default.svc.cluster.local'], ['A', 'web.default.svc.cluster.local', '10.96.0.80']]])
    })
    it('has those of a name outside, as the resolvers of the machine know it', async () => {
      const outside = createSocket('udp4')
      outside.on('message', (message, from) => {
        const asked = packet.decode(message)
        const [question] = asked.questions ?? []
        const answers: packet.Answer[] = question?.name === 'example.test' && question.type === 'A' ? [{ type: 'A', name: question.name, ttl: 60, data: '192.0.2.7' }] : []
        outside.send(packet.encode({ type: 'response', id: asked.id ?? 0, questions: asked.questions ?? [], answers }), from.port, from.address)
      })
      outside.bind(0, loopback)
      await once(outside, 'listening')
      await server.stop()
      server = new DnsServer({ view: () => view, version: () => version, clock: systemClock(), logger: silentLogger, metrics: noMetrics }, { address: loopback, port: 0, upstreams: () => [loopback], upstreamPort: outside.address().port })
      await server.start()
      deepEqual(await codeAndRecords('far'), [0, [['CNAME', 'far.default.svc.cluster.local', 'example.test'], ['A', 'example.test', '192.0.2.7']]])
      outside.close()
    })
    it('says when that name does not exist or cannot be asked for, and ends where names lead in a circle', async () => {
      deepEqual((await codeAndRecords('nowhere'))[0], 3)
      deepEqual((await codeAndRecords('far'))[0], 2)
      equal(((await codeAndRecords('round'))[1] as unknown[]).length, 8)
    })
  })
  it('survives a resolver outside whose answer is too long and no DNS', async () => {
    const outside = createSocket('udp4')
    outside.on('message', (message, from) => outside.send(Buffer.concat([message.subarray(0, 2), Buffer.alloc(1_400, 0xff)]), from.port, from.address))
    outside.bind(0, loopback)
    await once(outside, 'listening')
    await server.stop()
    const { promise: told, resolve: tell } = Promise.withResolvers<string>()
    server = new DnsServer({ view: () => view, version: () => version, clock: systemClock(), logger: { ...silentLogger, debug: tell }, metrics: noMetrics }, { address: loopback, port: 0, upstreams: () => [loopback], upstreamPort: outside.address().port })
    await server.start()
    const socket = createSocket('udp4')
    socket.send(query('example.test'), server.port(), loopback)
    // Handled, that is: an error that nobody handles ends the daemon.
    equal(await told, 'a DNS question failed')
    socket.close()
    outside.close()
  })
  it('survives bytes that are no DNS', async () => {
    const socket = createSocket('udp4')
    for (const bytes of [Buffer.alloc(0), Buffer.from([1]), Buffer.alloc(11, 255), Buffer.alloc(500, 0xc0)]) socket.send(bytes, server.port(), loopback)
    const reply = await overUdp(query('web.default.svc.cluster.local'))
    socket.close()
    equal(reply.answers?.length, 1)
  })
})
