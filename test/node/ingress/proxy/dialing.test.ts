// Connections to backends: TLS that is checked or not, passthrough, how long they are kept, and what their answers
// keep.
import { deepEqual, equal, notEqual, rejects } from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect as connect2, createSecureServer } from 'node:http2'
import { createServer as createHttpsServer } from 'node:https'
import { createServer as createNetServer, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { connect, createServer as createTlsServer, type TLSSocket } from 'node:tls'
import { WebSocketServer } from 'ws'
import { createAuthority } from '../../../../node/identity/ca.ts'
import type { Route } from '../../../../node/ingress/proxy/routing.ts'
import { echoing, ingressOf, IngressSite, secretOf } from '../../../support/ingress/ingress-site.ts'
import { type TestCertificates, testCertificates } from '../../../support/identity/test-certificates.ts'

const post = { method: 'POST', body: ['x'] }

describe('ingress / proxy / dialing', function () {
  this.timeout(20_000)
  let site: IngressSite
  let certificates: TestCertificates
  const route = (port: number, more: Partial<Route> = {}): Route => ({
    host: 'web.test',
    path: '/',
    match: 'prefix',
    isDefault: false,
    isHttp2: false,
    service: 'default/web',
    backends: [{ address: '127.0.0.1', port }],
    ...more,
  })

  before(async () => {
    site = await IngressSite.start()
    certificates = await testCertificates()
    const {
      ca,
      server: { certificate: cert, key },
      user,
    } = certificates
    const secure = createHttpsServer({ cert, key }, echoing('secure'))
    new WebSocketServer({ server: secure }).on('connection', (socket) => socket.send('{}'))
    await site.add('secure', secure)
    await site.add('mutual', createHttpsServer({ cert, key, ca, requestCert: true }, echoing('mutual')))
    await site.add(
      'grpcs',
      createSecureServer({ cert, key }, (incoming, outgoing) => void outgoing.end(incoming.resume().scheme)),
    )
    await site.add(
      'own-tls',
      createTlsServer({ cert, key, allowHalfOpen: true }, (socket) => {
        socket
          .on('error', () => socket.destroy())
          .resume()
          .once('end', () => socket.end(`bye ${String(socket.servername)}`))
      }),
    )
    site.secrets.set('default/ca', secretOf({ 'ca.crt': ca, 'tls.crt': user.cert, 'tls.key': user.key }))
    site.secrets.set(
      'default/stranger',
      secretOf({ 'ca.crt': (await createAuthority('stranger', Date.now())).certificate }),
    )
    site.secrets.set('default/broken', secretOf({ 'ca.crt': ca, 'tls.crt': 'no', 'tls.key': 'pair' }))
    site.secrets.set('default/pair', secretOf({ 'tls.crt': `Bag Attributes\n${cert}`, 'tls.key': key }))
  })
  after(() => site.stop())

  const allWays = async (): Promise<readonly number[]> => [
    await site.status(),
    await site.status('/', post),
    (await site.socket()).status,
  ]

  it('speaks HTTPS to a backend, and checks its certificate if it is told to', async () => {
    const https = { 'backend-protocol': 'HTTPS' }
    const checked = {
      ...https,
      'proxy-ssl-verify': 'on',
      'proxy-ssl-secret': 'default/ca',
      'proxy-ssl-name': 'localhost',
    }
    for (const annotations of [https, checked]) {
      site.use([ingressOf(annotations, { service: 'secure' })])
      deepEqual(await allWays(), [200, 200, 101])
    }
    for (const wrong of [
      { 'proxy-ssl-name': 'other.test' },
      { 'proxy-ssl-secret': 'stranger' },
      { 'proxy-ssl-secret': 'broken' },
    ]) {
      site.use([ingressOf({ ...checked, ...wrong }, { service: 'secure' })])
      deepEqual(await allWays(), [502, 502, 502], JSON.stringify(wrong))
    }
  })

  it('shows a certificate of its own', async () => {
    site.use([ingressOf({ 'backend-protocol': 'HTTPS' }, { service: 'mutual' })])
    equal(await site.status(), 502)
    site.use([ingressOf({ 'backend-protocol': 'HTTPS', 'proxy-ssl-secret': 'ca' }, { service: 'mutual' })])
    equal(await site.status(), 200)
  })

  it('speaks HTTP/2 over TLS', async () => {
    site.use([ingressOf({ 'backend-protocol': 'GRPCS' }, { service: 'grpcs' })])
    deepEqual([(await site.ask()).body, (await site.ask('/', post)).body], ['https', 'https'])
    for (const secret of ['stranger', 'broken']) {
      site.use([
        ingressOf(
          { 'backend-protocol': 'GRPCS', 'proxy-ssl-verify': 'on', 'proxy-ssl-secret': secret },
          { service: 'grpcs' },
        ),
      ])
      equal(await site.status(), 502)
    }
  })

  it('passes TLS through by name, beside hosts whose TLS it ends, and keeps to the list of addresses', async () => {
    const open = async (servername: string, localAddress = '127.0.0.1'): Promise<TLSSocket> => {
      const to = { host: '127.0.0.1', port: site.proxy.ports().https, localAddress }
      const socket = connect({ ...to, servername, rejectUnauthorized: false })
      await once(socket, 'secureConnect')
      return socket
    }
    site.use([
      ingressOf(
        { 'ssl-passthrough': 'true', 'denylist-source-range': '127.0.0.2' },
        { host: 'own.test', service: 'own-tls' },
      ),
      ingressOf({}, { tls: 'pair' }),
    ])
    equal(await text((await open('own.test')).end('half closed')), 'bye own.test')
    await rejects(open('own.test', '127.0.0.2'))
    await rejects(open('nobody.test'))
    equal(await site.status('/', { host: 'own.test' }), 308)
    const session = connect2(`https://127.0.0.1:${site.proxy.ports().https}`, {
      servername: 'web.test',
      rejectUnauthorized: false,
    })
    equal(JSON.parse(await text(session.request({ ':authority': 'web.test' }))).name, 'web')
    session.close()
  })

  it('sends no body over a connection that its backend has said it is about to close', async () => {
    const sockets: Socket[] = []
    const port = await site.add(
      'hasty',
      createServer((incoming, outgoing) => {
        sockets.push(incoming.resume().socket)
        outgoing.writeHead(200, { connection: 'keep-alive', 'keep-alive': 'timeout=1' }).end()
      }),
    )
    site.proxy.use({ routes: [route(port)] })
    for (const asked of [post, post, { method: 'POST', headers: { 'content-length': '0' } }, { method: 'DELETE' }])
      equal(await site.status('/', asked), 200)
    equal(new Set(sockets).size, 4)
  })

  it('ends an idle connection for bodies before a backend without a hint does', async () => {
    const server = createServer({ keepAliveTimeout: 0 }, echoing('patient'))
    const ended = once(server, 'connection').then(([socket]) => once(socket, 'close'))
    site.proxy.use({ routes: [route(await site.add('patient', server))] })
    equal(await site.status('/', post), 200)
    await ended
  })

  it('waits longer for an answer than it keeps a connection, and for 1000 hours', async () => {
    const port = await site.add(
      'late',
      createServer(
        (incoming, outgoing) => void setTimeout(() => outgoing.end(), incoming.resume().url === '/late' ? 1_300 : 20),
      ),
    )
    site.proxy.use({ routes: [route(port, { wholeMs: 3_600_000_000 })] })
    deepEqual([await site.status('/', post), await site.status('/late', post), await site.status()], [200, 200, 200])
  })

  it('takes the rest of a body from a client of HTTP/2 whose backend has answered without it', async () => {
    const early = createNetServer({ pauseOnConnect: true }, (socket) =>
      socket.on('error', () => socket.destroy()).write('HTTP/1.1 403 No\r\nContent-Length: 2\r\n\r\nno'),
    )
    site.proxy.use({ routes: [route(await site.add('early', early))] })
    const session = connect2(`http://127.0.0.1:${site.proxy.ports().http}`, { maxSessionMemory: 64 })
    const stream = session.request({ ':authority': 'web.test', ':method': 'POST' })
    const closed = once(stream.end(Buffer.alloc(2 ** 24)).resume(), 'close')
    equal((await once(stream, 'response'))[0][':status'], 403)
    await closed
    session.close()
  })

  it('edits the headers of upgrades in both directions', async () => {
    const edit = (name: string) => [{ set: [[name, 'yes'] as const], add: [], remove: [] }]
    site.proxy.use({
      routes: [
        route(site.services.get('default/web')?.[0] ?? 0, { edits: edit('x-asked'), answerEdits: edit('x-answered') }),
      ],
    })
    const { headers, body } = await site.socket()
    deepEqual([JSON.parse(body).headers['x-asked'], headers['x-answered']], ['yes', 'yes'])
    notEqual(headers['sec-websocket-accept'], undefined)
  })
})
