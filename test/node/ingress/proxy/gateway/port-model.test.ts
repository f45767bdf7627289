// From TLSRoutes, TCPRoutes and UDPRoutes to bytes over real sockets.
import { deepEqual, equal, match } from 'node:assert/strict'
import { createSocket, type Socket as DatagramSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { connect as connectTls, createServer as createTlsServer } from 'node:tls'
import { eventually } from '../../../../support/eventually.ts'
import { GatewaySite, issue, newAuthority } from '../../../../support/ingress/gateway-site.ts'
import { reservePort } from '../../../../support/network/ports.ts'

/** All that comes; nothing if the connection is refused or broken off. */
const heard = (socket: Socket): Promise<string> => text(socket).catch(() => '')
const byTcp = (port: number): Promise<string> => heard(connect(port, '127.0.0.1'))
const byTls = (port: number, servername: string): Promise<string> =>
  heard(connectTls({ host: '127.0.0.1', port, servername, rejectUnauthorized: false }))
const says =
  (words: string) =>
  (socket: Socket): void =>
    void socket.on('error', () => socket.destroy()).end(words)

describe('ingress / proxy / gateway / port model', () => {
  const site = new GatewaySite()
  const sockets: DatagramSocket[] = []
  const route = (
    kind: string,
    name: string,
    gateway: string,
    backendRefs: readonly object[],
    hostnames?: readonly string[],
  ): void => site.put(kind, name, { parentRefs: [{ name: gateway }], hostnames, rules: [{ backendRefs }] })

  async function bound(port = 0): Promise<DatagramSocket> {
    const socket = createSocket('udp4').bind(port)
    sockets.push(socket)
    await once(socket, 'listening')
    return socket
  }
  async function echo(name: string): Promise<object> {
    const socket = await bound()
    socket.on('message', (datagram, { port, address }) => socket.send(`${name} ${datagram.toString()}`, port, address))
    return site.service(name, socket.address().port, 'UDP')
  }
  /** A client that sends until it has the answer. */
  async function client(port: number): Promise<(words: string, wanted: RegExp) => Promise<string>> {
    const socket = await bound()
    const got: string[] = []
    socket.on('message', (datagram) => got.push(datagram.toString()))
    return (words, wanted) =>
      eventually(`an answer to ${words}`, () => {
        socket.send(words, port, '127.0.0.1')
        return got.find((one) => wanted.test(one))
      })
  }

  before(() => site.start())
  after(async () => {
    await site.stop()
    for (const socket of sockets) socket.close()
  })

  it('a TCP port is for its oldest route, whose missing backends refuse their share', async () => {
    const port = await reservePort()
    site.gateway('tcp', [{ name: 'tcp', port, protocol: 'TCP' }])
    const [old, young] = [
      await site.backend('old', createServer(says('old'))),
      await site.backend('young', createServer(says('young'))),
    ]
    route('TCPRoute', 'old', 'tcp', [old, { name: 'none', port: 80 }, { ...young, weight: 0 }])
    route('TCPRoute', 'a-young', 'tcp', [young])
    await eventually('the older one answers', async () => (await byTcp(port)) === 'old')
    const seen = new Set<string>()
    await eventually('both shares were asked', async () => seen.add(await byTcp(port)).size > 1)
    deepEqual([...seen].sort(), ['', 'old'])
    site.api.remove('/apis/gateway.networking.k8s.io/v1/namespaces/default/tcproutes/old')
    await eventually('the younger one answers', async () => (await byTcp(port)) === 'young')
  })

  it('one port passes TLS through and ends it, by the name that the client asks for', async () => {
    const port = await reservePort()
    const authority = await newAuthority('site')
    const pair = await issue(authority, 'inner.test')
    site.secret('pair', pair)
    const [passing, ending] = [{ mode: 'Passthrough' }, { mode: 'Terminate', certificateRefs: [{ name: 'pair' }] }]
    const listeners = Object.entries({
      '*.test': passing,
      'ends.test': ending,
      'again.test': ending,
      'idle.test': passing,
    })
    site.gateway(
      'tls',
      listeners.map(([hostname, tls]) => ({
        name: hostname.replace('*', 'all'),
        port,
        protocol: 'TLS',
        hostname,
        tls,
      })),
    )
    const to = (sectionName: string, backend: object, host: string): void =>
      site.put('TLSRoute', sectionName, {
        parentRefs: [{ name: 'tls', sectionName }],
        hostnames: [host],
        rules: [{ backendRefs: [backend] }],
      })
    site.authority('site', authority.certificate)
    const validation = { hostname: 'inner.test', caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'site' }] }
    site.put('BackendTLSPolicy', 'secure', { targetRefs: [{ group: '', kind: 'Service', name: 'secure' }], validation })
    const secure = await site.backend(
      'secure',
      createTlsServer(pair, (socket) => says(`secure ${socket.servername}`)(socket)),
    )
    to('all.test', secure, '*.test')
    to('ends.test', await site.backend('plain', createServer(says('plain'))), 'ends.test')
    to('again.test', secure, 'again.test')
    await eventually(
      'TLS is made anew towards the backend',
      async () => (await byTls(port, 'again.test')) === 'secure inner.test',
    )
    const names = ['a.b.test', 'ends.test', 'idle.test', 'other.example']
    deepEqual(await Promise.all(names.map((name) => byTls(port, name))), ['secure a.b.test', 'plain', '', ''])
  })

  it('datagrams go to an endpoint and back to their own client, and to another endpoint when that one is gone', async () => {
    const port = await reservePort()
    site.gateway('udp', [{ name: 'udp', port, protocol: 'UDP' }])
    route('UDPRoute', 'first', 'udp', [await echo('first')])
    route('UDPRoute', 'second', 'udp', [await echo('second')])
    const [one, two] = [await client(port), await client(port)]
    deepEqual([await one('one', /./), await two('two', /./)], ['first one', 'first two'])
    site.api.remove('/apis/gateway.networking.k8s.io/v1/namespaces/default/udproutes/first')
    equal(await one('again', /second again/), 'second again')
    site.api.remove('/apis/gateway.networking.k8s.io/v1/namespaces/default/gateways/udp')
    await eventually('the port is free', () =>
      bound(port).then(
        () => true,
        () => false,
      ),
    )
  })

  it('a UDP port that another program has is told of', async () => {
    const port = await reservePort()
    await bound(port)
    site.gateway('taken', [{ name: 'udp', port, protocol: 'UDP' }])
    route('UDPRoute', 'taken', 'taken', [await echo('third')])
    match(
      await eventually('an event', () => site.events.find((one) => one.includes(String(port)))),
      /^PeerNotServing .*EADDRINUSE/,
    )
  })
})
