// Uploads to backends of HTTP/1.1: their framing, their pace, and refusals that come before their end.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { createServer as createHttpServer } from 'node:http'
import { connect, createServer, type Socket } from 'node:net'
import { PassThrough, Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { createServer as createTlsServer } from 'node:tls'
import { Pools } from '../../../../node/ingress/proxy/pools.ts'
import { ingressTimes } from '../../../../node/ingress/proxy/times.ts'
import { eventually } from '../../../support/eventually.ts'
import { testCertificates } from '../../../support/identity/test-certificates.ts'
import { ingressOf, IngressSite } from '../../../support/ingress/ingress-site.ts'

const refusal = 'HTTP/1.1 401 Unauthorized\r\nContent-Length: 0\r\n\r\n'

describe('ingress / proxy / requests', function () {
  this.timeout(20_000)
  const pools = new Pools(ingressTimes)
  const accepted: Socket[] = []
  let site: IngressSite
  let port: number

  before(async () => {
    site = await IngressSite.start()
    port = await site.add(
      'raw',
      createServer((socket) => void accepted.push(socket)),
    )
    await site.add(
      'guarded',
      createHttpServer((_, response) => response.writeHead(401).end('who?')),
    )
  })
  after(() => {
    pools.keepOnly(new Set())
    return site.stop()
  })

  const nextConnection = (): Promise<Socket> => eventually('a connection', () => accepted.shift())

  /** The status, or why there is none. */
  function upload(
    body: Readable,
    headers: string[] = [],
    trailers: string[] = [],
    tlsPort?: number,
  ): Promise<number | string> {
    const content = { body, trailers: () => trailers }
    const question = { method: 'PUT', path: '/', headers, content, headersTimeout: 0, bodyTimeout: 0 }
    return new Promise((resolve) => {
      const backend = { address: '127.0.0.1', port: tlsPort ?? port }
      const dialing = tlsPort === undefined ? {} : { tls: {} }
      pools.ask(backend, question, { answered: ({ status }) => resolve(status), failed: resolve }, dialing)
    })
  }

  it('completes no request whose body or trailers break its framing', async () => {
    const cases = [
      { headers: ['Content-Length', '3'] },
      { headers: ['Content-Length', '5'] },
      { trailers: ['a', 'b\r\n'] },
    ]
    for (const { headers, trailers } of cases) {
      equal(await upload(new PassThrough().end('body'), headers, trailers), 'unusable')
      equal(await text(await nextConnection()), '')
    }
  })

  it('closes a connection whose response came before the end of the body', async () => {
    const status = upload(new PassThrough(), ['Content-Length', '3'])
    const socket = await nextConnection()
    socket.write(refusal)
    equal(await status, 401)
    const next = upload(new PassThrough())
    const other = await nextConnection()
    other.resume().end(refusal)
    deepEqual([await next, (await text(socket)).match(/PUT/g)], [401, ['PUT']])
  })

  it('reads a refusal although the next write meets a reset', async () => {
    const body = new PassThrough()
    const status = upload(body)
    const socket = await nextConnection()
    await eventually('the head', () => socket.readableLength > 0)
    socket.write(refusal)
    socket.resetAndDestroy()
    body.write(Buffer.alloc(100_000))
    equal(await status, 401)
  })

  it('does so over TLS too', async () => {
    const { certificate: cert, key } = (await testCertificates()).server
    const body = new PassThrough()
    const reset = (): void => {
      accepted.shift()?.resetAndDestroy()
      body.write(Buffer.alloc(100_000))
    }
    const server = createTlsServer({ cert, key }, (socket) => socket.once('data', () => socket.write(refusal, reset)))
    server.on('connection', (socket: Socket) => accepted.push(socket.setNoDelay()))
    equal(await upload(body, [], [], await site.add('tls', server)), 401)
  })

  it('reads a body no faster than the backend does', async () => {
    const body = Readable.from(Array.from<Buffer>({ length: 100 }).fill(Buffer.alloc(1_000_000)))
    const status = upload(body)
    const socket = await nextConnection()
    await sleep(200)
    ok(!body.readableEnded)
    socket.resume()
    await eventually('the whole body', () => socket.bytesRead > 100_000_000)
    socket.end(refusal)
    equal(await status, 401)
  })

  for (const [status, size] of [
    [413, '1m'],
    [401, '0'],
  ] as const) {
    it(`tells ${status} to a client that reads only after its upload, and wants no further request`, async () => {
      site.use([ingressOf({ 'proxy-body-size': size }, { service: 'guarded' })])
      const body = Buffer.alloc(20_000_000)
      const socket = connect(site.proxy.ports().http, '127.0.0.1').pause()
      socket.write(`PUT / HTTP/1.1\r\nHost: web.test\r\nConnection: close\r\nContent-Length: ${body.length}\r\n\r\n`)
      await new Promise((resolve) => void socket.write(body, resolve))
      match(await text(socket), new RegExp(`^HTTP/1.1 ${status} `))
    })
  }
})
