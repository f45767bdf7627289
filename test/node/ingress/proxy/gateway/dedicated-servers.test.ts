// Gateways with their own addresses, here of the loopback network, on the same ports as others.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { connect as connectTls } from 'node:tls'
import { eventually } from '../../../../support/eventually.ts'
import { GatewaySite, issue, newAuthority } from '../../../../support/ingress/gateway-site.ts'
import { reservePort } from '../../../../support/network/ports.ts'

async function bodyFrom(socket: Socket): Promise<string | undefined> {
  socket.write('GET / HTTP/1.0\r\nHost: a.test\r\n\r\n')
  return (await text(socket)).split('\r\n\r\n')[1]
}
const answers = (name: string, open: () => Socket): Promise<unknown> =>
  eventually(`${name} answers`, async () => (await bodyFrom(open()).catch(String)) === name)

describe('ingress / proxy / gateway / dedicated servers', () => {
  const site = new GatewaySite()
  async function route(kind: string, name: string): Promise<void> {
    const backend = await site.backend(
      name,
      createServer((_, answer) => answer.end(name)),
    )
    site.put(kind, name, { parentRefs: [{ name }], rules: [{ backendRefs: [backend] }] })
  }
  before(() => site.start())
  after(() => site.stop())

  it('one port has other routes and protocols at each address', async () => {
    const port = await reservePort()
    site.dedicatedGateway('own', '127.0.0.2', [{ name: 'a', port, protocol: 'HTTP' }])
    site.dedicatedGateway('raw', '127.0.0.3', [{ name: 'a', port, protocol: 'TCP' }])
    site.gateway('shared', [{ name: 'a', port, protocol: 'HTTP' }])
    await route('HTTPRoute', 'own')
    await route('TCPRoute', 'raw')
    await route('HTTPRoute', 'shared')
    await answers('shared', () => connect(port, '127.0.0.1'))
    await answers('own', () => connect(port, '127.0.0.2'))
    await answers('raw', () => connect(port, '127.0.0.3'))
    site.api.remove('/apis/gateway.networking.k8s.io/v1/namespaces/default/gateways/own')
    await answers('shared', () => connect(port, '127.0.0.2'))
  })
  it('a certificate is shown only at its address', async () => {
    const port = await reservePort()
    const authority = await newAuthority('site')
    site.secret('pair', await issue(authority, 'a.test'))
    site.dedicatedGateway('secure', '127.0.0.4', [
      { name: 'a', port, protocol: 'HTTPS', tls: { certificateRefs: [{ name: 'pair' }] } },
    ])
    await route('HTTPRoute', 'secure')
    const open = (host: string): Socket => connectTls({ host, port, servername: 'a.test', ca: authority.certificate })
    await answers('secure', () => open('127.0.0.4'))
    await rejects(once(open('127.0.0.1'), 'secureConnect'), { code: 'ECONNRESET' })
  })
  it('UDP replies come from the address, and one that another node has is no fault', async () => {
    const port = await reservePort()
    await using echo = createSocket('udp4')
    await using client = createSocket('udp4')
    echo.on('message', (datagram, from) => echo.send(datagram, from.port, from.address))
    await once(echo.bind(0, '127.0.0.1'), 'listening')
    site.dedicatedGateway('away', '192.0.2.77', [{ name: 'a', port, protocol: 'UDP' }])
    site.dedicatedGateway('here', '127.0.0.5', [{ name: 'a', port, protocol: 'UDP' }])
    const backendRefs = [site.service('echo', echo.address().port, 'UDP')]
    site.put('UDPRoute', 'echo', { parentRefs: [{ name: 'away' }, { name: 'here' }], rules: [{ backendRefs }] })
    let sender: string | undefined
    client.on('message', (_, { address }) => {
      sender = address
    })
    await eventually('a reply', async () => {
      client.send('ping', port, '127.0.0.5')
      return sender
    })
    equal(sender, '127.0.0.5')
    deepEqual(site.events, [])
  })
})
