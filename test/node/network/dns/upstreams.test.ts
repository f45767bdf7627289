// Questions for names outside, over real sockets: a resolver that is silent, one that has too much to say for a packet, and lists
// that change while the server runs.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, type Server } from 'node:net'
import packet from 'dns-packet'
import { DnsUpstreams } from '../../../../node/network/dns/upstreams.ts'
import { dnsForwardTimeoutMs } from '../../../../node/network/limits.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { reservePort } from '../../../support/network/ports.ts'

// Addresses of the loopback that nothing else uses, so that a port chosen at one is free at the others.
const [silent, speaking, other] = ['127.0.0.61', '127.0.0.62', '127.0.0.63'] as const
const question = packet.encode({ type: 'query', id: 9, questions: [{ type: 'A', name: 'example.test' }] })
const answerOf = (data: string, flags = 0): Buffer => packet.encode({ type: 'response', id: 9, flags, answers: [{ type: 'A', name: 'example.test', ttl: 1, data }] })

describe('network / dns / upstreams', () => {
  const sockets: Socket[] = []
  let tcp: Server | undefined
  const clock = new ManualClock()

  const resolver = async (address: string, port: number, reply: Buffer | undefined): Promise<{ readonly port: number; asked: number }> => {
    const socket = createSocket('udp4')
    sockets.push(socket)
    socket.bind(port, address)
    await once(socket, 'listening')
    const state = { port: socket.address().port, asked: 0 }
    socket.on('message', (_, from) => {
      state.asked++
      if (reply !== undefined) socket.send(reply, from.port, from.address)
    })
    return state
  }
  const data = (reply: Buffer | undefined): unknown => packet.decode(reply ?? answerOf('0.0.0.0')).answers?.map((one) => ('data' in one ? one.data : undefined))

  afterEach(() => {
    for (const socket of sockets.splice(0)) socket.close()
    tcp?.close()
    tcp = undefined
  })

  it('waits long for a silent resolver once, not for every question', async () => {
    const first = await resolver(silent, 0, undefined)
    const second = await resolver(speaking, first.port, answerOf('192.0.2.7'))
    const upstreams = new DnsUpstreams(clock, { read: () => [silent, speaking], port: first.port })
    deepEqual(data(await upstreams.ask(question, false)), ['192.0.2.7'])
    const startMs = performance.now()
    deepEqual(data(await upstreams.ask(question, false)), ['192.0.2.7'])
    ok(performance.now() - startMs < dnsForwardTimeoutMs * 0.9)
    deepEqual([first.asked, second.asked], [2, 2])
  })

  it('takes the answer of the first resolver as soon as that is back', async () => {
    const { port } = await resolver(speaking, 0, answerOf('192.0.2.7'))
    const upstreams = new DnsUpstreams(clock, { read: () => [other, speaking], port })
    deepEqual(data(await upstreams.ask(question, false)), ['192.0.2.7'])
    await resolver(other, port, answerOf('192.0.2.8'))
    deepEqual(data(await upstreams.ask(question, false)), ['192.0.2.8'])
  })

  for (const [name, code] of Object.entries({ SERVFAIL: 2, NXDOMAIN: 3, NOTIMP: 4, REFUSED: 5 })) {
    const isFinal = name === 'NXDOMAIN'
    it(`passes ${name} on ${isFinal ? 'at once' : 'only if no other resolver answers'}`, async () => {
      const [failure, found] = [packet.encode({ type: 'response', id: 9, flags: code }), answerOf('192.0.2.7')]
      const { port } = await resolver(other, 0, failure)
      const upstreams = new DnsUpstreams(clock, { read: () => [other, speaking], port })
      deepEqual(await upstreams.ask(question, false), failure)
      await resolver(speaking, port, found)
      deepEqual(await upstreams.ask(question, false), isFinal ? failure : found)
    })
  }

  it('goes past a resolver to which there is no way, as on a machine without a network', async () => {
    const { port } = await resolver(speaking, 0, answerOf('192.0.2.7'))
    // The kernel refuses to connect to it at once: no socket may broadcast unless it says so.
    const upstreams = new DnsUpstreams(clock, { read: () => ['255.255.255.255', speaking], port })
    deepEqual(data(await upstreams.ask(question, false)), ['192.0.2.7'])
  })

  it('asks those that the machine has now', async () => {
    const { port } = await resolver(speaking, 0, answerOf('192.0.2.7'))
    await resolver(other, port, answerOf('192.0.2.8'))
    let addresses: readonly string[] = [speaking]
    const upstreams = new DnsUpstreams(clock, { read: () => addresses, port })
    deepEqual(data(await upstreams.ask(question, false)), ['192.0.2.7'])
    addresses = [other]
    clock.advance(20_000)
    deepEqual(data(await upstreams.ask(question, false)), ['192.0.2.8'])
    addresses = []
    clock.advance(20_000)
    equal(await upstreams.ask(question, false), undefined)
  })

  it('fetches the whole of a cut answer for an asker that takes it', async () => {
    const { port } = await resolver(speaking, await reservePort(), answerOf('192.0.2.7', packet.TRUNCATED_RESPONSE))
    tcp = createServer((socket) => socket.once('data', (asked: Buffer) => {
      const whole = answerOf('192.0.2.9')
      const length = Buffer.alloc(2)
      length.writeUInt16BE(whole.length)
      ok(asked.subarray(2).equals(question))
      socket.write(length)
      socket.end(whole)
    })).listen(port, speaking)
    await once(tcp, 'listening')
    const upstreams = new DnsUpstreams(clock, { read: () => [speaking], port })
    deepEqual(data(await upstreams.ask(question, false)), ['192.0.2.7'])
    deepEqual(data(await upstreams.ask(question, true)), ['192.0.2.9'])
  })
})
