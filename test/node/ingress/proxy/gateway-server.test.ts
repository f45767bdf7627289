// Rules of Gateways over real sockets of this machine: edits both ways, redirects, shares, deadlines, further ports and
// their certificates.
import { deepEqual, equal, match } from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type IncomingMessage, request, type Server } from 'node:http'
import { connect as connectHttp2, type IncomingHttpHeaders } from 'node:http2'
import { type AddressInfo, createServer as createNetServer } from 'node:net'
import { connect } from 'node:tls'
import { createAuthority } from '../../../../node/identity/ca.ts'
import type { GatewayRule, Share } from '../../../../node/ingress/proxy/gateway-table.ts'
import { IngressServer } from '../../../../node/ingress/proxy/server.ts'
import { eventually } from '../../../support/eventually.ts'
import { reservePort } from '../../../support/network/ports.ts'

describe('ingress / proxy / gateway server', () => {
  const closed: number[] = []
  let proxy: IngressServer
  let backend: Server

  const portOf = (server: Server): number => (server.address() as AddressInfo).port
  const target = (change: object = {}) => ({
    service: 'default/web',
    isHttp2: false,
    backends: [{ address: '127.0.0.1', port: portOf(backend) }],
    ...change,
  })
  const rule = (path: string, ...shares: readonly Partial<Share>[]): GatewayRule => ({
    matches: [{ path, kind: 'prefix', method: undefined, headers: [], parameters: [] }],
    shares: shares.map((share) => ({ weight: 1, ...share })),
  })
  const use = (
    rules: readonly GatewayRule[],
    more: readonly { readonly port: number; readonly isEncrypted: boolean }[] = [],
    certificates: Parameters<IngressServer['use']>[0]['certificates'] = [],
  ): void => {
    const listeners = [{ port: proxy.ports().http, isEncrypted: false }, ...more].map((one) => ({
      ...one,
      host: '',
      gateway: 'default/g',
    }))
    proxy.use({
      routes: [],
      certificates,
      gateways: {
        listeners,
        routes: [
          { at: listeners.map(({ port }) => ({ gateway: 'default/g', port, listener: '', hosts: [''] })), rules },
        ],
      },
    })
  }
  async function ask(
    path: string,
    { port = proxy.ports().http, headers = {}, method = 'GET' } = {},
  ): Promise<{ readonly status: number; readonly headers: IncomingMessage['headers']; readonly body: string }> {
    const [answer] = (await once(
      request({ host: '127.0.0.1', port, path, method, headers: { host: 'web.test', ...headers }, agent: false }).end(),
      'response',
    )) as [IncomingMessage]
    let body = ''
    for await (const chunk of answer) body += String(chunk)
    return { status: answer.statusCode ?? 0, headers: answer.headers, body }
  }

  before(async () => {
    backend = createServer((incoming, outgoing) => {
      if (incoming.url === '/silent') return
      if (incoming.url === '/echo') return void incoming.pipe(outgoing)
      outgoing.writeHead(200, { 'x-old': 'old', 'x-kept': 'kept' })
      outgoing.end(JSON.stringify({ url: incoming.url, headers: incoming.headers }))
    }).listen(0, '127.0.0.1')
    await once(backend, 'listening')
    proxy = new IngressServer(
      () => undefined,
      undefined,
      (port) => closed.push(port),
    )
    await proxy.start({ http: 0, https: 0 })
  })
  after(async () => {
    await proxy.stop()
    backend.closeAllConnections()
    backend.close()
  })

  it('changes headers both ways, host and path, and no framing', async () => {
    const edits = [
      {
        set: [
          ['Host', 'inner.test'],
          ['X-Set', 'new'],
          ['Content-Length', '7'],
        ],
        add: [['X-Add', 'two']],
        remove: ['x-gone', 'Transfer-Encoding'],
      },
    ]
    use([
      rule('/a', {
        path: { kind: 'prefix', to: '/b' },
        target: target({ edits, answerEdits: [{ set: [['X-New', 'new']], add: [], remove: ['X-Old'] }] }),
      }),
    ])
    const answer = await ask('/a/c?d', { headers: { 'x-set': 'old', 'x-add': 'one', 'x-gone': 'here' } })
    const seen = JSON.parse(answer.body) as { readonly url: string; readonly headers: IncomingMessage['headers'] }
    deepEqual(
      [
        seen.url,
        seen.headers.host,
        seen.headers['x-set'],
        seen.headers['x-add'],
        seen.headers['x-gone'],
        seen.headers['content-length'],
        seen.headers['x-forwarded-host'],
      ],
      ['/b/c?d', 'inner.test', 'new', 'one, two', undefined, undefined, 'web.test'],
    )
    deepEqual([answer.headers['x-new'], answer.headers['x-old'], answer.headers['x-kept']], ['new', undefined, 'kept'])
  })
  it('sends clients elsewhere, answers 500 for a backend that is not there, and shares the rest', async () => {
    use([
      rule('/', { target: target() }),
      rule('/old', { redirect: { scheme: 'https', host: undefined, port: undefined, path: undefined, status: 301 } }),
      rule('/none', { fault: 'There is no Service default/none.' }),
      rule('/half', { target: target() }, { fault: 'no' }),
    ])
    const moved = await ask('/old?x')
    deepEqual([moved.status, moved.headers.location], [301, 'https://web.test/old?x'])
    deepEqual(
      [(await ask('/none')).status, (await ask('/none')).body, (await ask('/x')).status],
      [500, 'There is no Service default/none.\n', 200],
    )
    const statuses = new Set<number>()
    await eventually('both shares were asked', async () => statuses.add((await ask('/half')).status).size === 2)
    deepEqual([...statuses].sort(), [200, 500])
  })
  it('answers what browsers ask before they ask, without a body, in either version of HTTP', async () => {
    const { certificate, privateKey: key } = await createAuthority('one', Date.now())
    const { https: port } = proxy.ports()
    use(
      [
        rule('/', {
          target: target(),
          crossOrigin: {
            origins: ['*'],
            withCredentials: false,
            methods: ['PUT'],
            headers: [],
            exposed: [],
            maxAgeSeconds: 5,
          },
        }),
      ],
      [{ port, isEncrypted: true }],
      [{ hosts: [''], ingress: 'default/g', secret: 'default/pair', certificate, key }],
    )
    const asked = { origin: 'https://a.test', 'access-control-request-method': 'PUT' }
    const first = await ask('/', { method: 'OPTIONS', headers: asked })
    deepEqual([first.status, first.headers['access-control-allow-methods'], first.body], [204, 'PUT', ''])
    const session = connectHttp2(`https://127.0.0.1:${port}`, { rejectUnauthorized: false })
    const stream = session.request({ ':method': 'OPTIONS', ':authority': 'web.test', ...asked }).resume()
    const [headers] = (await once(stream, 'response')) as [IncomingHttpHeaders]
    await once(stream, 'close')
    deepEqual(
      [headers[':status'], headers['access-control-allow-methods'], headers['content-type'], stream.rstCode],
      [204, 'PUT', undefined, 0],
    )
    session.close()
  })
  it('sends copies without waiting for them, bodies and all', async () => {
    const heard: string[] = []
    const second = createServer((incoming) => {
      let body = ''
      incoming.on('data', (chunk: Buffer) => (body += chunk.toString()))
      // It never answers.
      incoming.on('end', () => heard.push(`${incoming.method} ${incoming.url} ${body.length}`))
    }).listen(0, '127.0.0.1')
    await once(second, 'listening')
    const gone = await reservePort()
    const mirror = (port: number, part = 1) => ({
      part,
      target: { service: 'default/second', isHttp2: false, backends: [{ address: '127.0.0.1', port }] },
    })
    use([rule('/', { target: target(), mirrors: [mirror(portOf(second)), mirror(gone), mirror(portOf(second), 0)] })])
    equal((await ask('/a')).status, 200)
    const body = 'x'.repeat(900_000)
    const sent = request({
      host: '127.0.0.1',
      port: proxy.ports().http,
      path: '/echo',
      method: 'POST',
      headers: { host: 'web.test' },
      agent: false,
    })
    const answered = once(sent, 'response')
    sent.end(body)
    const [answer] = (await answered) as [IncomingMessage]
    let length = 0
    for await (const chunk of answer) length += (chunk as Buffer).length
    equal(length, body.length)
    await eventually('the copies have come', () => heard.length === 2)
    deepEqual(heard, ['GET /a 0', `POST /echo ${body.length}`])
    second.closeAllConnections()
    second.close()
  })
  it('gives up a backend that has not answered in the time of the rule', async () => {
    use([rule('/silent', { target: target({ wholeMs: 50 }) }), rule('/', { target: target({ wholeMs: 60_000 }) })])
    deepEqual([(await ask('/silent')).status, (await ask('/')).status], [504, 200])
  })
  it('listens on further ports while a Gateway wants them, with their own certificate, also for clients that name no host', async () => {
    const [plain, secure] = [await reservePort(), await reservePort()]
    const authority = await createAuthority('one', Date.now())
    const certificate = {
      hosts: [''],
      ingress: 'default/g',
      secret: 'default/pair',
      isGateway: true,
      certificate: authority.certificate,
      key: authority.privateKey,
      port: secure,
    }
    use(
      [rule('/', { target: target() })],
      [
        { port: plain, isEncrypted: false },
        { port: secure, isEncrypted: true },
      ],
      [certificate],
    )
    const shown = async (port: number, servername?: string): Promise<string> => {
      const socket = connect({
        host: '127.0.0.1',
        port,
        rejectUnauthorized: false,
        ...(servername === undefined ? {} : { servername }),
      })
      try {
        await once(socket, 'secureConnect')
        return socket.getPeerX509Certificate()?.toString().replaceAll(/\s/g, '') ?? ''
      } catch {
        return 'refused'
      } finally {
        socket.destroy()
      }
    }
    await eventually(
      'the port is open',
      async () => (await ask('/', { port: plain }).catch(() => undefined))?.status === 200,
    )
    const own = authority.certificate.replaceAll(/\s/g, '')
    deepEqual(
      [await shown(secure), await shown(secure, 'any.test'), await shown(proxy.ports().https, 'any.test')],
      [own, own, 'refused'],
    )
    use([rule('/', { target: target() })])
    await eventually('the port is closed', () =>
      ask('/', { port: plain }).then(
        () => false,
        () => true,
      ),
    )
  })
  it('says which port somebody else has, and serves the others', async () => {
    const taken = createNetServer().listen(0)
    await once(taken, 'listening')
    const { port } = taken.address() as AddressInfo
    use([rule('/', { target: target() })], [{ port, isEncrypted: false }])
    await eventually('the port is told of', () => closed.includes(port))
    equal((await ask('/')).status, 200)
    match(String(closed), new RegExp(String(port)))
    taken.close()
  })
})
