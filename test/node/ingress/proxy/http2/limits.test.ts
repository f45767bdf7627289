// Visitors and backends of HTTP/2 at the proxy's limits: many streams, large headers, pauses, and full buffers.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { type EventEmitter, once } from 'node:events'
import { createServer as createHttp1Server } from 'node:http'
import * as http2 from 'node:http2'
import { connect, createServer as createTcpServer, type Server, type Socket } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { connectionAt } from '../../../../../node/ingress/proxy/doors/clients.ts'
import type { Exchange } from '../../../../../node/ingress/proxy/exchange.ts'
import { BufferBudget } from '../../../../../node/ingress/proxy/http2/buffer-budget.ts'
import { serveHttp2 } from '../../../../../node/ingress/proxy/http2/server.ts'
import * as limits from '../../../../../node/ingress/proxy/limits.ts'
import { IngressServer } from '../../../../../node/ingress/proxy/server.ts'
import { type IngressTimes, ingressTimes } from '../../../../../node/ingress/proxy/times.ts'
import { eventually } from '../../../../support/eventually.ts'

const mebibyte = 1_048_576
const large = Buffer.alloc(5 * mebibyte)
const cleanups: (() => unknown)[] = []
const until = (what: string, holds: () => boolean) => eventually(what, holds, 30_000)
const several = <T>(length: number, make: () => T): T[] => Array.from({ length }, make)
const closing = (one: EventEmitter) => new Promise((resolve) => one.on('error', () => undefined).once('close', resolve))

async function listen(server: Server): Promise<number> {
  server.on('connection', (socket) => cleanups.push(() => socket.destroy()))
  cleanups.push(() => server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const address = server.address()
  ok(typeof address === 'object' && address !== null)
  return address.port
}

async function visit(port: number): Promise<http2.ClientHttp2Session> {
  const session = http2.connect(`http://127.0.0.1:${port}`, { maxSessionMemory: 2_000, maxHeaderListPairs: 1_000 })
  cleanups.push(() => session.destroy())
  await once(session, 'remoteSettings')
  return session.on('error', () => session.destroy())
}

/** The server alone. The test answers its exchanges. */
async function startServer(times: Partial<IngressTimes> = {}, budget = new BufferBudget()) {
  const exchanges: Exchange[] = []
  const sockets: Socket[] = []
  const asked = (exchange: Exchange): void => void exchanges.push(exchange)
  const server = createTcpServer({ noDelay: true }, (socket) => {
    sockets.push(socket)
    const deps = { asked, budget, shouldClose: () => false, times: { ...ingressTimes, ...times } }
    serveHttp2(socket, connectionAt(socket), deps)
  })
  const heldBytes = (): number => exchanges.reduce((sum, { body }) => sum + body.readableLength, 0)
  return { port: await listen(server), exchanges, sockets, heldBytes }
}

/** The port of a whole proxy in front of the backend. */
async function startProxy(backend: Server, manner: { isHttp2: boolean; answerMs?: number }): Promise<number> {
  const proxy = new IngressServer(() => undefined)
  cleanups.push(() => proxy.stop())
  await proxy.start({ http: 0, https: 0 })
  const backends = [{ address: '127.0.0.1', port: await listen(backend) }]
  const route = { host: '', path: '/', match: 'prefix', isDefault: false, service: 'default/web' } as const
  proxy.use({ routes: [{ ...route, ...manner, backends }] })
  return proxy.ports().http
}

async function statusOf(stream: http2.ClientHttp2Stream): Promise<number> {
  const [headers] = await once(stream, 'response')
  stream.on('error', () => stream.destroy())
  return headers[':status']
}

const upload = (session: http2.ClientHttp2Session) =>
  closing(session.request({ ':method': 'PUT', 'content-length': large.length }).resume().end(large))

describe('ingress / proxy / http2 / limits', function () {
  this.timeout(60_000)
  afterEach(() => Promise.all(cleanups.splice(0).map((cleanup) => cleanup())))

  for (const isHttp2 of [false, true]) {
    it(`serves a visitor with 127 paused downloads from a backend of HTTP/${isHttp2 ? 2 : 1.1}`, async () => {
      const picture = large.subarray(0, 400_000)
      const backend = isHttp2
        ? http2.createServer({ maxSessionMemory: 100 }, (_, response) => response.end(picture))
        : createHttp1Server((_, response) => response.end(picture))
      const session = await visit(await startProxy(backend, { isHttp2 }))
      const paused = several(127, () => session.request())
      await until('full windows', () => paused.every(({ readableLength }) => readableLength > 30_000))
      for (const stream of [session.request(), ...paused]) equal((await buffer(stream)).length, picture.length)
    })
  }

  it('takes new requests in place of answered ones while a large write is pending', async () => {
    const { port, exchanges } = await startServer()
    const session = await visit(port)
    session.settings({ initialWindowSize: 2 ** 30 })
    session.setLocalWindowSize(2 ** 30)
    const bodies = Promise.all(several(200, () => buffer(session.request({ ':method': 'POST' }).end('unread'))))
    await until('all streams to be in use', () => exchanges.length === 128)
    for (const exchange of exchanges.splice(0, 100)) exchange.answerWhole(200, 'OK', [], 'small')
    for (const exchange of exchanges.splice(0)) exchange.answer.end(large.subarray(0, mebibyte))
    await Promise.race([bodies, until('the other requests', () => exchanges.length === 72)])
    for (const exchange of exchanges) exchange.answerWhole(200, 'OK', [], 'small')
    equal((await bodies).filter(({ length }) => length > 0).length, 200)
  })

  it('passes 300 cookies on, in both directions', async () => {
    const backend = http2.createServer((request, response) => {
      response.writeHead(200, { 'set-cookie': request.headers.cookie?.split('; ') }).end()
    })
    const session = await visit(await startProxy(backend, { isHttp2: true }))
    const cookie = Array.from({ length: 300 }, (_, index) => `c${index}=${'x'.repeat(70)}`)
    const [headers] = await once(session.request(cookie.flatMap((one) => ['cookie', one])), 'response')
    deepEqual(headers['set-cookie'], cookie)
  })

  it('holds at most 63 MiB of 128 waiting uploads, of which any can go on', async () => {
    const { port, exchanges, heldBytes } = await startServer()
    const session = await visit(port)
    const first = several(limits.maxLargeUploads, () => upload(session))
    await until('large windows to fill', () => heldBytes() >= first.length * limits.largeWindowBytes)
    const others = several(128 - first.length, () => upload(session))
    await until('small windows to fill', () => heldBytes() >= 54 * mebibyte)
    for (const exchange of [...exchanges.slice(-2), ...exchanges.slice(0, 2)]) {
      equal((await buffer(exchange.body.iterator({ destroyOnReturn: false }))).length, large.length)
      ok(heldBytes() <= 63 * mebibyte, `${heldBytes()} bytes`)
    }
    for (const exchange of exchanges) exchange.abort()
    await Promise.all([...first, ...others])
    await until('the large window', () => session.remoteSettings.initialWindowSize === limits.largeWindowBytes)
  })

  it("keeps Debian 12's Git at the default window, also after an upload", async () => {
    const backend = createHttp1Server((request, response) => request.resume().on('end', () => response.end()))
    const port = await startProxy(backend, { isHttp2: false })
    const windowOf = async (agent: string) => {
      const session = await visit(port)
      for (const method of ['GET', 'POST', 'GET'])
        await text(session.request({ ':method': method, 'user-agent': agent }).end())
      return session.remoteSettings.initialWindowSize
    }
    deepEqual([await windowOf('git/2.39.5'), await windowOf('git/2.47.3')], [65_535, limits.largeWindowBytes])
  })

  it('closes the connection that holds most when all exceed their budget', async () => {
    const { port, sockets, heldBytes } = await startServer({}, new BufferBudget(12 * mebibyte))
    void upload(await visit(port))
    await until('the first upload', () => heldBytes() >= limits.largeWindowBytes)
    const greedy = await visit(port)
    await Promise.all(several(4, () => upload(greedy)))
    deepEqual(
      sockets.map(({ destroyed }) => destroyed),
      [false, true],
    )
  })

  it('resets a stalled upload, but neither a silent call nor an upload that waits for its backend', async () => {
    const { port, exchanges, heldBytes } = await startServer({ requestMs: 1_000, idleMs: 500 })
    const session = await visit(port)
    void closing(session.request({ ':method': 'POST' }))
    void upload(session)
    await until('a full window', () => heldBytes() >= limits.largeWindowBytes)
    await closing(session.request({ ':method': 'PUT', 'content-length': 1 }))
    deepEqual(
      exchanges.map(({ isOver }) => isOver),
      [false, false, true],
    )
  })

  it('closes the socket of a visitor who has stopped reading from it', async () => {
    const { port, exchanges, sockets } = await startServer({ requestMs: 300, idleMs: 1_000 })
    const oneWay = createTcpServer((near) => {
      const far = near.on('error', () => near.destroy()).pipe(connect(port, '127.0.0.1'))
      far.on('error', () => far.destroy()).once('data', (settings) => far.pause() && near.write(settings))
      cleanups.push(() => far.destroy())
    })
    const session = await visit(await listen(oneWay))
    session.settings({ initialWindowSize: 2 ** 30 })
    session.setLocalWindowSize(2 ** 30)
    void closing(session.request())
    await until('the request', () => exchanges.length === 1)
    exchanges[0]?.answer.write(Buffer.alloc(30 * mebibyte))
    await until('the socket to close', () => sockets.every(({ closed }) => closed))
  })

  it('opens more connections to a backend at its limit of streams, and no more than needed', async () => {
    let connections = 0
    const backend = http2.createServer({ settings: { maxConcurrentStreams: 4 } }, (_, response) => response.write('a'))
    backend.on('connection', () => connections++)
    const session = await visit(await startProxy(backend, { isHttp2: true }))
    const statuses = await Promise.all(several(18, () => statusOf(session.request({ ':method': 'POST' }))))
    deepEqual([new Set(statuses), connections], [new Set([200]), 5])
  })

  it('sends requests again that a backend has turned away with GOAWAY, with their bodies', async () => {
    const lastId = 19
    const backend = http2.createServer((request, response) => {
      const { id = 0, session } = request.stream
      if (id === lastId) session?.goaway(http2.constants.NGHTTP2_NO_ERROR, lastId)
      if (id <= lastId) request.pipe(response)
    })
    const session = await visit(await startProxy(backend, { isHttp2: true }))
    const bodies = Array.from({ length: 30 }, (_, index) => String(index).repeat(10_000))
    deepEqual(await Promise.all(bodies.map((body) => text(session.request({ ':method': 'POST' }).end(body)))), bodies)
    deepEqual(new Set(await Promise.all(several(30, () => statusOf(session.request())))), new Set([200]))
  })

  it('keeps the end of a response for a paused visitor after the backend has closed', async () => {
    const bytes = limits.smallWindowBytes - 1_000
    const backend = http2.createServer((_, response) => response.end(large.subarray(0, bytes)))
    const arrived = Promise.all([once(backend, 'connection'), once(backend, 'stream')])
    const session = await visit(await startProxy(backend, { isHttp2: true }))
    session.settings({ initialWindowSize: 16_384 })
    const download = session.request()
    const [[socket], [stream]] = await arrived
    await closing(stream)
    await closing(socket.end())
    equal((await buffer(download)).length, bytes)
  })

  it('answers for a backend that allows no streams, or never says how many', async () => {
    const full = await startProxy(http2.createServer({ settings: { maxConcurrentStreams: 0 } }), { isHttp2: true })
    equal(await statusOf((await visit(full)).request()), 502)
    const silent = await startProxy(createTcpServer(), { isHttp2: true, answerMs: 100 })
    equal(await statusOf((await visit(silent)).request()), 504)
  })

  it('keeps a call open while other visitors cancel 1,500 of theirs', async () => {
    const backend = http2.createServer((request, response) => response.write('a') && request.pipe(response))
    const port = await startProxy(backend, { isHttp2: true })
    const kept = (await visit(port)).request({ ':method': 'POST' })
    for (const session of await Promise.all(several(3, () => visit(port)))) {
      for (let round = 0; round < 10; round++) {
        const calls = several(50, () => session.request({ ':method': 'POST' }, { waitForTrailers: true }))
        deepEqual(new Set(await Promise.all(calls.map(statusOf))), new Set([200]))
        for (const call of calls) call.close(http2.constants.NGHTTP2_CANCEL)
      }
    }
    equal(await text(kept.end('b')), 'ab')
  })

  it("does not count a visitor's pause against the backend's timeout", async () => {
    const answerMs = 1_000
    const backend = http2.createServer((_, response) => response.end(large))
    const download = (await visit(await startProxy(backend, { isHttp2: true, answerMs }))).request()
    await statusOf(download)
    await sleep(1.5 * answerMs)
    equal((await buffer(download)).length, large.length)
  })
})
