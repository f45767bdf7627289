// The relay in a real network namespace, before programs that answer with the client address that they see.
import { deepEqual } from 'node:assert/strict'
import { onOwnMachine, sources, withPod } from '../../../support/network/own-machine.ts'

const programs = `
for (const [port, host] of [[80, '0.0.0.0'], [81, '::'], [82, '127.0.0.1'], [83, '0.0.0.0']])
  net.createServer({ allowHalfOpen: true }, (one) => one.resume().on('end', () => one.end(one.remoteAddress))).listen(port, host)
const udp = dgram.createSocket('udp4', (_, { port, address }) => udp.send(address, port, address))
udp.bind(80, () => setImmediate(console.log))`

describe('edge / IPv6 relay', () => {
  it('relays only the declared ports that lack IPv6, from a public address, and ends with the sandbox', () => {
    const seen = onOwnMachine(`${withPod}
      import { createSocket } from 'node:dgram'
      import { connect } from 'node:net'
      import { text } from 'node:stream/consumers'
      await once(inPod(process.execPath, '-e', ${JSON.stringify(programs)}).stdout, 'data')
      const settings = { sandboxPid: pod.pid, ipv4: '10.244.1.9', ipv6: 'fd00::9', ports: ['80/tcp', '81/tcp', '82/tcp', '80/udp'] }
      const relay = inPod(process.execPath, '${sources}/edge/ipv6-relay/entry.ts', JSON.stringify(settings))
      const udp = createSocket('udp6')
      setInterval(() => udp.send('?', 80, 'fd00::9'), 50)
      const [datagram, from] = await once(udp, 'message')
      const ask = (port, host = 'fd00::9') => text(connect(port, host).end()).catch(({ code }) => code)
      const tcp = await Promise.all([ask(80), ask(80, '10.244.1.9'), ask(81), ask(82), ask(83)])
      pod.kill()
      const [status] = await once(relay, 'exit')
      answer({ udp: [String(datagram), from.port], tcp, status })`)
    deepEqual(seen, {
      udp: ['192.88.99.99', 80],
      tcp: ['192.88.99.99', '10.244.1.1', 'fd00::1', 'ECONNREFUSED', 'ECONNREFUSED'],
      status: 0,
    })
  }).timeout(60_000)
})
