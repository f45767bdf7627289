// Counters and site options, from annotations to real sockets.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer, get, type IncomingMessage, type RequestListener } from 'node:http'
import { connect, createServer as createHttp2Server } from 'node:http2'
import type { ServerHttp2Stream } from 'node:http2'
import { buffer } from 'node:stream/consumers'
import { createGunzip, gunzipSync } from 'node:zlib'
import { gatewayParts } from '../../../../../node/ingress/proxy/gateway-model.ts'
import { maxGzipStreams } from '../../../../../node/ingress/proxy/traffic/compression.ts'
import { eventually } from '../../../../support/eventually.ts'
import { classOf, ingressOf, IngressSite } from '../../../../support/ingress/ingress-site.ts'

const page = 'Grüße. '.repeat(500)
const html = { 'content-type': 'text/html; charset=utf-8' }
const compressing = { 'shoal.dev/compression': 'true', 'shoal.dev/access-log': 'true' }

describe('ingress / proxy / traffic / recorder', () => {
  let site: IngressSite
  beforeEach(async () => {
    site = await IngressSite.start()
  })
  afterEach(() => site.stop())

  const counted = () => site.traffic.take().map(({ namespace, host, counts }) => [namespace, host, counts.statuses])
  const logged = (count: number) => eventually('the log', () => site.accessLog.length === count)
  const open = (encodings = 'br, gzip', method = 'GET'): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      const headers = { host: 'web.test', 'accept-encoding': encodings }
      get({ host: '127.0.0.1', port: site.proxy.ports().http, method, headers, agent: false }, resolve).on(
        'error',
        reject,
      )
    })

  async function serve(listener: RequestListener, annotations: Record<string, string> = compressing): Promise<void> {
    await site.add('own', createServer(listener))
    site.use([ingressOf(annotations, { service: 'own' })])
  }

  it('counts by the host of the route, whatever hosts visitors make up, and logs nothing unasked', async () => {
    site.use([ingressOf({}, { host: '*.web.test' }), ingressOf({}, { host: 'down.test', namespace: 'shop' })])
    for (const host of ['a.web.test', 'b.web.test', 'down.test', 'x.test', 'y.test', 'no/name'])
      await site.ask('/', { host })
    await site.socket('/', { host: 'c.web.test' })
    deepEqual(counted(), [
      ['default', '*.web.test', [1, 2, 0, 0, 0]],
      ['shop', 'down.test', [0, 0, 0, 0, 1]],
      ['', '', [0, 0, 0, 3, 0]],
    ])
    deepEqual([counted(), site.accessLog], [[], []])
  })

  it('records a client that leaves as 499', async () => {
    await serve(() => request.destroy())
    const request = get({ host: '127.0.0.1', port: site.proxy.ports().http, headers: { host: 'web.test' } })
    await once(request, 'error')
    await logged(1)
    equal(site.accessLog[0]?.status, 499)
    deepEqual(counted(), [['default', 'web.test', [0, 0, 0, 1, 0]]])
  })

  it('logs query strings only if asked to, and cuts long texts off', async () => {
    const headers = { referer: 'https://a.test/reset?token=1' }
    site.use([ingressOf({ 'enable-access-log': 'true' })])
    const { body } = await site.ask('/a?token=2', { headers })
    await site.socket(`/${'x'.repeat(5_000)}`)
    site.use([ingressOf({ 'shoal.dev/access-log': 'with-query' })])
    await site.ask('/a?token=2', { headers })
    await logged(3)
    deepEqual(
      site.accessLog.map(({ status, path, referer }) => [status, path, referer]),
      [
        [200, '/a', 'https://a.test/reset'],
        [101, `/${'x'.repeat(999)}`, undefined],
        [200, '/a?token=2', headers.referer],
      ],
    )
    equal(site.accessLog[0]?.bytes, body.length)
  })

  it('gives backend and client one request ID, and keeps only a harmless one', async () => {
    site.use([ingressOf({ 'shoal.dev/request-id': 'true' })])
    const { headers, body } = await site.ask('/', {
      headers: { 'x-request-id': '<b>', x_request_id: '<b>', connection: 'x-request-id' },
    })
    match(String(headers['x-request-id']), /^[\da-f-]{36}$/)
    equal(JSON.parse(body).headers['x-request-id'], headers['x-request-id'])
    ok(!body.includes('<b>'))
    equal((await site.echo('/', { headers: { 'x-request-id': 'abc-1' } })).headers['x-request-id'], 'abc-1')
  })

  it('sends HSTS over HTTPS only, with its own errors too, and an Ingress overrides its class', async () => {
    const classes = [classOf({ 'shoal.dev/hsts': 'true', 'shoal.dev/trusted-proxies': '127.0.0.1' })]
    const hsts = async (annotations: Record<string, string>, scheme = 'https'): Promise<string | undefined> => {
      site.use([ingressOf(annotations, { service: 'missing' })], { classes })
      return (await site.ask('/', { headers: { 'x-forwarded-proto': scheme } })).headers['strict-transport-security']
    }
    equal(await hsts({}), 'max-age=31536000')
    equal(await hsts({}, 'http'), undefined)
    equal(await hsts({ 'shoal.dev/hsts': 'false' }), undefined)
    equal(await hsts({ 'shoal.dev/hsts': 'max-age=0; includeSubDomains' }), 'max-age=0; includeSubDomains')
  })

  for (const body of [page, randomBytes(1_000_000).toString('hex')]) {
    it(`compresses ${body.length} characters for clients that accept it, in both versions of HTTP`, async () => {
      await serve((_, response) => response.setHeaders(new Headers({ ...html, etag: '"1"' })).end(body))
      const answer = await open()
      const zipped = await buffer(answer)
      equal(gunzipSync(zipped).toString(), body)
      deepEqual([answer.headers['content-encoding'], answer.headers.etag], ['gzip', 'W/"1"'])
      const plain = await open('gzip;q=0')
      equal(String(await buffer(plain)), body)
      deepEqual([plain.headers.vary, plain.headers.etag], ['Accept-Encoding', '"1"'])
      equal((await buffer(await open('gzip', 'HEAD'))).length, 0)
      await logged(3)
      deepEqual(new Set(site.accessLog.map(({ bytes }) => bytes)), new Set([zipped.length, Buffer.byteLength(body), 0]))
      const session = connect(`http://127.0.0.1:${site.proxy.ports().http}`)
      const stream = session.request({ ':authority': 'web.test', 'accept-encoding': 'gzip' })
      equal(gunzipSync(await buffer(stream)).toString(), body)
      session.destroy()
    })
  }

  for (const [status, headers] of [
    [200, { 'content-type': 'image/png' }],
    [200, { 'content-type': 'text/event-stream' }],
    [200, { 'content-type': 'application/grpc+json' }],
    [200, { 'content-encoding': 'br' }],
    [200, { 'cache-control': 'private, No-Transform' }],
    [200, { 'content-length': '5' }],
    [206, {}],
  ] as const) {
    it(`does not compress ${status} ${JSON.stringify(headers)}`, async () => {
      await serve((_, response) => response.writeHead(status, { ...html, ...headers }).end('plain'))
      equal(String(await buffer(await open())), 'plain')
    })
  }

  it('holds no part of a stream back, and bounds the compressors that clients keep open', async () => {
    await serve((_, response) => response.writeHead(200, html).write('first'))
    const first = await open()
    equal(String(await once(first.pipe(createGunzip()), 'data')), 'first')
    const others = await Promise.all(Array.from({ length: maxGzipStreams }, () => open()))
    equal(others.filter(({ headers }) => headers['content-encoding'] === undefined).length, 1)
    for (const answer of [first, ...others]) answer.destroy()
    await logged(maxGzipStreams + 1)
    equal((await open()).destroy().headers['content-encoding'], 'gzip')
  })

  it('passes on gRPC messages, trailers and metadata that end with a space', async () => {
    const backend = createHttp2Server().on('stream', (stream: ServerHttp2Stream, headers) => {
      const ending = { 'grpc-status': '2', 'grpc-message': 'Output: ', note: ` ${String(headers['note'])} ` }
      if (headers[':path'] === '/at-once') return stream.respond(ending, { endStream: true })
      stream.respond({}, { waitForTrailers: true })
      stream.once('wantTrailers', () => stream.sendTrailers(ending)).end('data')
    })
    await site.add('rpc', backend)
    site.use([ingressOf({ 'backend-protocol': 'GRPC', ...compressing }, { service: 'rpc' })])
    const session = connect(`http://127.0.0.1:${site.proxy.ports().http}`)
    for (const [path, event] of Object.entries({ '/at-once': 'response', '/later': 'trailers' })) {
      const [fields] = await once(
        session.request({ ':authority': 'web.test', ':path': path, note: 'a ' }).resume(),
        event,
      )
      deepEqual([decodeURIComponent(fields['grpc-message']), fields.note], ['Output: ', 'a'])
    }
    session.destroy()
  })

  it('counts an HTTPRoute, which inherits the options of its Gateway and GatewayClass', async () => {
    const metadata = (annotations: Record<string, string>) => ({ name: 'web', namespace: 'shop', annotations })
    const listeners = [{ name: 'http', port: site.proxy.ports().http, protocol: 'HTTP' }]
    const parts = gatewayParts({
      gatewayClasses: [
        { metadata: metadata({ 'shoal.dev/request-id': 'true' }), spec: { controllerName: 'shoal.dev/gateway' } },
      ],
      gateways: [
        { metadata: metadata({ 'shoal.dev/access-log': 'true' }), spec: { gatewayClassName: 'web', listeners } },
      ],
      httpRoutes: [
        { metadata: metadata({}), spec: { parentRefs: [{ name: 'web' }], hostnames: ['*.test'], rules: [{}] } },
      ],
      grants: [],
      members: [],
      self: 'a',
      nodeByAddress: new Map(),
      nodePorts: { first: 1, last: 1 },
      slicesOf: () => [],
      service: () => undefined,
      secret: () => undefined,
      labelsOfNamespace: () => ({}),
    })
    site.proxy.use({ routes: [], ...parts })
    const { headers } = await site.ask()
    await logged(1)
    equal(site.accessLog[0]?.requestId, String(headers['x-request-id']))
    deepEqual(counted(), [['shop', '*.test', [0, 0, 0, 0, 1]]])
  })
})
