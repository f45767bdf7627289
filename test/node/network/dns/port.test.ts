// The cluster's DNS beside other users of port 53, with real rules and sockets.
import { deepEqual } from 'node:assert/strict'
import { onOwnMachine, sources, withPod } from '../../../support/network/own-machine.ts'

const servers = `${withPod}
import { createServer } from 'node:net'
import { dnsServerPort } from '${sources}/objects/services/fixed-addresses.ts'
const dnsAddress = '10.96.0.10'
sh('ip addr add 10.96.0.10/32 dev lo')
const serve = (word, port, host) => once(createServer((socket) => socket.end(word)).listen(port, host), 'listening')
`

describe('network / dns / port', function () {
  this.timeout(60_000)

  it('answers beside a program on 0.0.0.0:53, and a published port 53 that is open, limited or refused', () => {
    const heard = onOwnMachine(`${servers}
      import { text } from 'node:stream/consumers'
      import { NftDriver } from '${sources}/network/proxy/nft-driver.ts'
      const ranges = { podCidr: '10.244.1.0/24', clusterCidr: '10.244.0.0/16' }
      const driver = new NftDriver([{ family: 'IPv4', ...ranges, outside: 'lo', dnsAddress }], logger)
      await serve('cluster', dnsServerPort, dnsAddress)
      await serve('program', 53, '0.0.0.0')
      await serve('published', 54, '0.0.0.0')
      const ask = (host) => text(inPod('timeout', '10', 'bash', '-c', 'cat < /dev/tcp/' + host + '/53').stdout)
      const open = { frontend: { address: 'node', protocol: 'tcp', port: 53 }, backends: [{ address: '10.244.1.1', port: 54 }] }
      const heard = []
      for (const rules of [[], [open], [{ ...open, sources: ['192.0.2.1'] }], [{ ...open, backends: [] }]]) {
        await driver.apply(rules)
        heard.push(await ask(dnsAddress))
        if (rules.every((rule) => rule === open)) heard.push(await ask('10.244.1.1'))
      }
      answer(heard)`)
    deepEqual(heard, ['cluster', 'program', 'cluster', 'published', 'cluster', 'cluster'])
  })

  it('knows the server of 0.2.0 until its successor listens', () => {
    const seen = onOwnMachine(`${servers}
      import { isAtFormerPort } from '${sources}/network/dns/port.ts'
      const seen = []
      for (const [port, host] of [[53, '127.0.0.53'], [53, dnsAddress], [dnsServerPort, dnsAddress]]) {
        await serve('', port, host)
        seen.push(await isAtFormerPort(dnsAddress))
      }
      answer(seen)`)
    deepEqual(seen, [false, true, false])
  })

  it('stops waiting for a successor that does not listen, and says why', () => {
    const said = onOwnMachine(`${servers}
      import { createSocket } from 'node:dgram'
      import { requireDnsPort } from '${sources}/platform/kernel/dns-port.ts'
      import { whenAtNewPort } from '${sources}/network/dns/port.ts'
      const hurried = { ...clock, bootMs: () => 1000 * clock.bootMs() }
      const outcome = (promise) => promise.then(() => 'fine', ({ message }) => message.split(': ')[1])
      const ask = () => Promise.all([requireDnsPort(dnsServerPort), whenAtNewPort(hurried, dnsAddress, () => false)].map(outcome))
      await serve('', 53, dnsAddress)
      const said = [await ask()]
      const other = createSocket('udp4')
      await once(other.bind(dnsServerPort), 'listening')
      said.push(await ask())
      other.close()
      await serve('', dnsServerPort, dnsAddress)
      answer([...said, await ask()])`)
    deepEqual(said, [
      ['fine', 'its server has not started'],
      ['another program uses it', 'another program uses it'],
      ['fine', 'fine'],
    ])
  })
})
