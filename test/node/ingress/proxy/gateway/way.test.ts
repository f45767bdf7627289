// From objects of Gateway API to answers over real sockets: what is refused instead of falling to a wider rule, filters
// on redirects and upgrades, and TLS towards clients and backends.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http'
import { createServer as createTlsServer, request as requestTls, type RequestOptions } from 'node:https'
import { connect, createServer as createNetServer } from 'node:net'
import { pipeline } from 'node:stream'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { TLSSocket } from 'node:tls'
import type { KeyedCertificate } from '../../../../../node/identity/ca.ts'
import { eventually } from '../../../../support/eventually.ts'
import { GatewaySite, issue, newAuthority, type Pair } from '../../../../support/ingress/gateway-site.ts'
import { reservePort } from '../../../../support/network/ports.ts'

interface Answer {
  readonly status: number | undefined
  readonly headers: IncomingHttpHeaders
  readonly body: string
}

/** By TLS if the options have a server name. */
function ask(port: number, host: string, path = '/', options: RequestOptions = {}): Promise<Answer> {
  const all = {
    host: '127.0.0.1',
    port,
    path,
    agent: false,
    rejectUnauthorized: false,
    ...options,
    headers: { host, ...options.headers },
  }
  return new Promise((resolve, reject) => {
    const answered = (answer: IncomingMessage): void =>
      resolve(text(answer).then((body) => ({ status: answer.statusCode, headers: answer.headers, body })))
    const sent = options.servername === undefined ? request(all, answered) : requestTls(all, answered)
    sent.on('error', reject).end()
  })
}

const answers = (status: number, ...asked: Parameters<typeof ask>): Promise<Answer> =>
  eventually(`${status} for ${asked[1]}${asked[2] ?? ''}`, async () => {
    const answer = await ask(...asked).catch(() => undefined)
    return answer?.status === status ? answer : undefined
  })

/**
 * A way to the port on which a client's bytes arrive in small pieces, as a handshake does that fills several packets.
 */
async function slowLine(to: number): Promise<{ readonly port: number; readonly close: () => void }> {
  const port = await reservePort()
  async function* pieces(client: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
    for await (const chunk of client)
      for (let at = 0; at < chunk.length; at += 100) yield await delay(2, chunk.subarray(at, at + 100))
  }
  const server = createNetServer((client) => {
    const onward = connect({ host: '127.0.0.1', port: to, noDelay: true })
    pipeline(client, pieces, onward, client, () => client.destroy())
  })
  await once(server.listen(port, '127.0.0.1'), 'listening')
  return { port, close: () => void server.close() }
}

describe('ingress / proxy / gateway / way', () => {
  const site = new GatewaySite()
  let authority: KeyedCertificate
  let pair: Pair
  let web: object

  const route = (name: string, gateway: string, hostnames: readonly string[], ...rules: readonly object[]): void =>
    site.put('HTTPRoute', name, { parentRefs: [{ name: gateway }], hostnames, rules })
  const at = (value: string, type = 'PathPrefix'): object => ({ matches: [{ path: { type, value } }] })
  const https = (port: number, hostname?: string, secret = 'pair'): object => ({
    name: hostname?.replace('*', 'all') ?? 'https',
    port,
    protocol: 'HTTPS',
    hostname,
    tls: { certificateRefs: [{ name: secret }] },
  })
  async function plainGateway(name: string, more: object = {}): Promise<number> {
    const port = await reservePort()
    site.gateway(name, [{ name: 'http', port, protocol: 'HTTP' }], more)
    return port
  }

  before(async () => {
    authority = await newAuthority('site')
    pair = await issue(authority, 'a.test')
    const server = createServer((_, answer) => answer.setHeader('connection', 'close').end('web'))
    server.on('upgrade', (incoming, socket) =>
      socket.end(`HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: x\r\nX-Seen: ${incoming.headers['x-in']}\r\n\r\n`),
    )
    web = await site.backend('web', server)
    site.secret('pair', pair)
    await site.start()
  })
  after(() => site.stop())

  it('a rule that cannot be followed answers 500, also if it is the only one of its route', async () => {
    const port = await plainGateway('guarded')
    const filters = [
      { type: 'ExtensionRef', extensionRef: { group: 'auth.example.test', kind: 'Password', name: 'admins' } },
    ]
    route('alone', 'guarded', [], { ...at('/alone'), filters: [{ type: 'ExternalAuth' }], backendRefs: [web] })
    route(
      'guarded',
      'guarded',
      [],
      { ...at('/admin'), filters, backendRefs: [web] },
      { ...at('/inner'), backendRefs: [{ ...web, filters }] },
      { ...at('/staff(?!/open).*', 'RegularExpression'), backendRefs: [web] },
      { timeouts: { request: '1000h' }, backendRefs: [web] },
    )
    await answers(200, port, 'a.test')
    for (const path of ['/admin', '/x/../%61dmin', '/inner', '/staff/x', '/alone'])
      equal((await ask(port, 'a.test', path)).status, 500, path)
    match((await ask(port, 'a.test', '/admin')).body, /no filter ExtensionRef/)
  })

  it('a route that loses a host to another namespace keeps its other paths from wider rules', async () => {
    const port = await plainGateway('first')
    route('first', 'first', ['shared.test'], { ...at('/cart'), backendRefs: [web] })
    site.gateway('far/second', [{ name: 'http', port, protocol: 'HTTP' }])
    const redirect = { filters: [{ type: 'RequestRedirect', requestRedirect: { scheme: 'https' } }] }
    route(
      'far/late',
      'second',
      ['shared.test'],
      { ...at('/%63art/pay'), ...redirect },
      { ...at('/admin'), ...redirect },
    )
    route('far/wide', 'second', ['shared.test'], redirect)
    await answers(302, port, 'shared.test')
    deepEqual(
      [(await ask(port, 'shared.test', '/cart/pay')).status, (await ask(port, 'shared.test', '/admin')).status],
      [200, 500],
    )
  })

  it('header filters hold for redirects and upgrades', async () => {
    const port = await plainGateway('filters')
    const filters = [
      { type: 'RequestHeaderModifier', requestHeaderModifier: { set: [{ name: 'X-In', value: 'in' }] } },
      { type: 'ResponseHeaderModifier', responseHeaderModifier: { set: [{ name: 'X-Out', value: 'out' }] } },
    ]
    const moved = {
      ...at('/old'),
      filters: [...filters, { type: 'RequestRedirect', requestRedirect: { scheme: 'https' } }],
    }
    route('filters', 'filters', [], moved, { filters, backendRefs: [web] })
    const { headers } = await answers(302, port, 'a.test', '/old')
    deepEqual([headers.location, headers['x-out']], ['https://a.test/old', 'out'])
    const [answer, socket] = await once(
      request({ host: '127.0.0.1', port, headers: { connection: 'Upgrade', upgrade: 'x' } }).end(),
      'upgrade',
    )
    socket.destroy()
    deepEqual([answer.headers['x-seen'], answer.headers['x-out']], ['in', 'out'])
  })

  it('a certificate may have text before it, and a listener without one keeps its host until it comes', async () => {
    const port = await reservePort()
    site.gateway('waiting', [https(port), https(port, 'new.test', 'later')])
    route('waiting', 'waiting', [], { backendRefs: [web] })
    await answers(200, port, 'a.test', '/', { servername: 'a.test' })
    equal((await ask(port, 'new.test', '/', { servername: 'new.test' })).status, 503)
    const saved = (pem: string): string =>
      `\uFEFFBag Attributes\r\n    localKeyID: 01\r\n${pem.replaceAll('\n', '\r\n')}`
    const { cert, key } = await issue(authority, 'new.test')
    site.secret('later', { cert: saved(cert), key: saved(key) })
    await answers(200, port, 'new.test', '/', {
      servername: 'new.test',
      ca: authority.certificate,
      rejectUnauthorized: true,
    })
  })

  it('a request for another listener than that of its handshake is misdirected', async () => {
    const port = await reservePort()
    site.gateway('two', [https(port, '*.test'), https(port, 'own.test')])
    route('two', 'two', [], { backendRefs: [web] })
    await answers(200, port, 'b.test', '/', { servername: 'a.test' })
    const asked = [
      ['a.test', 'own.test'],
      ['own.test', 'a.test'],
      ['own.test', 'own.test'],
      ['a.test', 'other.example'],
    ] as const
    deepEqual(
      await Promise.all(asked.map(async ([servername, host]) => (await ask(port, host, '/', { servername })).status)),
      [421, 421, 200, 404],
    )
  })

  it('the listeners of a ListenerSet are served as those of its Gateway', async () => {
    await plainGateway('parent', { allowedListeners: { namespaces: { from: 'All' } } })
    const port = await reservePort()
    site.secret('team/own', pair)
    site.put('ListenerSet', 'team/more', {
      parentRef: { name: 'parent', namespace: 'default' },
      listeners: [https(port, 'a.test', 'own')],
    })
    const rules = [{ filters: [{ type: 'RequestRedirect', requestRedirect: { hostname: 'b.test' } }] }]
    site.put('HTTPRoute', 'team/more', { parentRefs: [{ kind: 'ListenerSet', name: 'more' }], rules })
    await answers(302, port, 'a.test', '/', { servername: 'a.test' })
  })

  describe('certificates of clients', () => {
    const checking = (name: string, mode = 'AllowValidOnly'): object => ({
      tls: {
        frontend: { default: { validation: { mode, caCertificateRefs: [{ group: '', kind: 'ConfigMap', name }] } } },
      },
    })

    it('are demanded for the hosts of one Gateway, and no handshake with another leads past that', async () => {
      const port = await reservePort()
      site.gateway('open', [https(port), https(port, 'door.inner.test')])
      site.gateway('inner', [https(port)], checking('clients'))
      route('open', 'open', ['a.test'], { backendRefs: [web] })
      route('inner', 'inner', ['*.inner.test'], { backendRefs: [web] })
      await answers(200, port, 'a.test', '/', { servername: 'a.test' })
      const inner = { servername: 'x.inner.test' }
      await rejects(ask(port, 'x.inner.test', '/', { ...inner, ...pair }), 'without its authority nobody is served')
      site.authority('clients', authority.certificate)
      await answers(200, port, 'x.inner.test', '/', { ...inner, ...pair })
      await rejects(ask(port, 'x.inner.test', '/', inner))
      await rejects(
        ask(port, 'x.inner.test', '/', { ...inner, ...(await issue(await newAuthority('other'), 'a.test')) }),
      )
      equal((await ask(port, 'x.inner.test', '/', { servername: 'a.test' })).status, 421)
      equal((await ask(port, 'door.inner.test', '/', { servername: 'door.inner.test' })).status, 421)
    })

    it('are only asked for with AllowInsecureFallback', async () => {
      const port = await reservePort()
      site.authority('lenient', authority.certificate)
      site.gateway('lenient', [https(port)], checking('lenient', 'AllowInsecureFallback'))
      route('lenient', 'lenient', [], { backendRefs: [web] })
      await answers(200, port, 'a.test', '/', { servername: 'a.test' })
      // As one is seen that another authority of the same name has signed.
      const { raw } = new X509Certificate(pair.cert)
      const cert = new X509Certificate(
        raw.map((byte, index) => (index === raw.length - 1 ? byte ^ 1 : byte)),
      ).toString()
      const line = await slowLine(port)
      try {
        equal((await ask(line.port, 'a.test', '/', { servername: 'a.test', ...pair, cert })).status, 200)
      } finally {
        line.close()
      }
    })
  })

  it('a BackendTLSPolicy is followed, or nothing is sent', async () => {
    const port = await plainGateway('encrypting', { tls: { backend: { clientCertificateRef: { name: 'pair' } } } })
    const own = {
      ...(await issue(authority, 'inner.test', 'spiffe://site/inner')),
      ca: authority.certificate,
      requestCert: true,
    }
    const policies = {
      named: { hostname: 'inner.test' },
      uri: { hostname: 'other.test', subjectAltNames: [{ type: 'URI', uri: 'spiffe://site/inner' }] },
      wrong: { hostname: 'inner.test', subjectAltNames: [{ type: 'Hostname', hostname: 'other.test' }] },
      unknown: { hostname: 'inner.test', caCertificateRefs: [], wellKnownCACertificates: 'System' },
      missing: { hostname: 'inner.test', caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'none' }] },
    }
    site.authority('backends', authority.certificate)
    const rules = await Promise.all(
      Object.entries(policies).map(async ([name, validation]) => {
        const backend = await site.backend(
          name,
          createTlsServer(own, ({ socket }, answer) => {
            answer
              .setHeader('connection', 'close')
              .end(socket instanceof TLSSocket ? `${socket.servername} ${socket.getPeerCertificate().subject.CN}` : '')
          }),
        )
        const caCertificateRefs = [{ group: '', kind: 'ConfigMap', name: 'backends' }]
        site.put('BackendTLSPolicy', name, {
          targetRefs: [{ group: '', kind: 'Service', name }],
          validation: { caCertificateRefs, ...validation },
        })
        return { ...at(`/${name}`), backendRefs: [backend] }
      }),
    )
    route('encrypting', 'encrypting', [], ...rules)
    equal((await answers(200, port, 'a.test', '/named')).body, 'inner.test a.test')
    equal((await answers(200, port, 'a.test', '/uri')).body, 'other.test a.test')
    deepEqual(
      await Promise.all(
        ['/wrong', '/unknown', '/missing'].map(async (path) => (await ask(port, 'a.test', path)).status),
      ),
      [502, 502, 500],
    )
  })
  it('ignores a stored origin whose wildcard reaches into other domains', async () => {
    const port = await plainGateway('origins')
    const cors = {
      allowCredentials: true,
      allowOrigins: ['https://*shop.test', 'https://shop.*', 'https://*.a.test', 'http://localhost:*'],
    }
    route('origins', 'origins', [], { filters: [{ type: 'CORS', cors }], backendRefs: [web] })
    const isAllowed = async (origin: string): Promise<boolean> =>
      'access-control-allow-origin' in (await answers(200, port, 'a.test', '/', { headers: { origin } })).headers
    const origins = ['https://othershop.test', 'https://shop.other.test', 'https://b.a.test', 'http://localhost:3000']
    deepEqual(await Promise.all(origins.map(isAllowed)), [false, false, true, true])
  })
})
