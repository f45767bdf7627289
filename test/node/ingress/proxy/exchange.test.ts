// Exchanges that begin or end oddly, over real sockets: nothing that was cut off looks whole, nothing hangs, and
// nothing stays behind.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { createServer, type IncomingMessage } from 'node:http'
import {
  type ClientHttp2Session,
  connect as connectHttp2,
  constants,
  createServer as createHttp2Server,
} from 'node:http2'
import type { ServerHttp2Stream } from 'node:http2'
import { connect, createServer as createTcpServer, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { type BackendSession, Http2Sessions } from '../../../../node/ingress/proxy/sessions.ts'
import { ingressTimes } from '../../../../node/ingress/proxy/times.ts'
import { maxPipelinedRequests } from '../../../../node/ingress/proxy/doors/http1-server.ts'
import { eventually } from '../../../support/eventually.ts'
import { ingressOf, IngressSite } from '../../../support/ingress/ingress-site.ts'

const get = (path: string): string => `GET ${path} HTTP/1.1\r\nHost: web.test\r\n\r\n`

/** RFC 9113, section 4.1. */
function frame(type: number, flags: number, stream: number, payload: Buffer): Buffer {
  return Buffer.concat([Buffer.from([0, 0, payload.length, type, flags, 0, 0, 0, stream]), payload])
}

/** Literal fields without indexing. RFC 7541, section 6.2.2. */
function headerBlock(fields: { readonly [name: string]: string }): Buffer {
  const counted = (part: string): string => String.fromCharCode(part.length) + part
  return Buffer.from(
    Object.entries(fields)
      .map(([name, value]) => `\0${counted(name)}${counted(value)}`)
      .join(''),
  )
}

describe('ingress / proxy / exchange', function () {
  this.timeout(20_000)
  let site: IngressSite
  let session: ClientHttp2Session
  const raw = (): Socket => connect(site.proxy.ports().http, '127.0.0.1').on('error', () => undefined)
  const post = () => session.request({ ':method': 'POST', ':authority': 'web.test', ':path': '/' })

  beforeEach(async () => {
    site = await IngressSite.start()
    session = connectHttp2(`http://127.0.0.1:${site.proxy.ports().http}`)
    await once(session, 'connect')
  })
  afterEach(() => {
    session.destroy()
    return site.stop()
  })

  it('answers any number of pipelined requests in turn, if few enough wait at a time', async () => {
    site.use([ingressOf({})])
    const client = raw()
    let answers = ''
    client.setEncoding('latin1').on('data', (part: string) => (answers += part))
    for (const last of ['/first', '/second']) {
      client.write(get('/..').repeat(maxPipelinedRequests) + get(last))
      await eventually('the last answer', () => answers.includes(`"url":"${last}"`))
    }
    equal(answers.match(/HTTP\/1.1 400/g)?.length, 2 * maxPipelinedRequests)
  })

  it('closes a connection on which too many requests wait', async () => {
    await site.add(
      'silent',
      createServer(() => undefined),
    )
    site.use([ingressOf({}, { service: 'silent' })])
    const client = raw().resume()
    client.write(get('/').repeat(maxPipelinedRequests + 2))
    await eventually('the end of the connection', () => client.destroyed)
  })

  it('has TCP find out whether a silent client is still there', async () => {
    const port = site.proxy.ports().http.toString(16).toUpperCase().padStart(4, '0')
    // proc(5): established, and with the timer of the kind 2.
    const probed = new RegExp(String.raw`:${port} \S+ 01 \S+ 02:`)
    const tables = (): Promise<string[]> =>
      Promise.all(
        ['tcp', 'tcp6']
          .filter((name) => existsSync(`/proc/net/${name}`))
          .map((name) => readFile(`/proc/net/${name}`, 'utf8')),
      )
    await eventually('the timer', async () => probed.test((await tables()).join('')))
  })

  it('outlives a request that is taken back in the packet that brings it', async () => {
    site.use([ingressOf({})])
    const fields = {
      ':method': 'POST',
      ':scheme': 'http',
      ':path': '/',
      ':authority': 'web.test',
      expect: '100-continue',
    }
    const [headers, reset, settings] = [1, 3, 4]
    const client = raw()
    client.write(
      Buffer.concat([
        Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
        frame(settings, 0, 0, Buffer.alloc(0)),
        frame(headers, constants.NGHTTP2_FLAG_END_HEADERS, 1, headerBlock(fields)),
        frame(reset, 0, 1, Buffer.from([0, 0, 0, constants.NGHTTP2_CANCEL])),
      ]),
    )
    await once(client, 'data')
    equal(await site.status('/'), 200)
  })

  for (const protocol of ['HTTP', 'GRPC']) {
    it(`passes on an empty body of HTTP/2 that ends before a backend of ${protocol} is connected`, async () => {
      const answer = (incoming: NodeJS.ReadableStream, outgoing: { end(body: string): void }): void =>
        void incoming.resume().once('end', () => outgoing.end('whole'))
      await site.add('reader', protocol === 'HTTP' ? createServer(answer) : createHttp2Server().on('request', answer))
      site.use([ingressOf({ 'backend-protocol': protocol }, { service: 'reader' })])
      equal(await text(post().end()), 'whole')
    })
  }

  for (const [how, size] of [
    ['cancelled', '0'],
    ['disconnected', '0'],
    ['disconnected', '1m'],
  ] as const) {
    it(`does not end an upload of HTTP/2 for a client that has ${how}, with the limit ${size}`, async () => {
      const uploads: IncomingMessage[] = []
      await site.add(
        'store',
        createServer((incoming) => void uploads.push(incoming.resume())),
      )
      site.use([ingressOf({ 'proxy-body-size': size }, { service: 'store' })])
      const cancelling = new AbortController()
      session
        .request({ ':method': 'POST', ':authority': 'web.test' }, { signal: cancelling.signal })
        .on('error', () => undefined)
        .write('half')
      await eventually('the upload', () => uploads.length === 1)
      if (how === 'cancelled') cancelling.abort()
      else session.destroy()
      await eventually('its end', () => uploads[0]?.destroyed)
      equal(uploads[0]?.complete, false)
    })
  }

  for (const how of ['dies', 'falls silent']) {
    it(`breaks an answer off whose backend of HTTP/2 ${how} within it`, async () => {
      let socket: Socket | undefined
      const server = createHttp2Server().on('connection', (one: Socket) => (socket = one))
      server.on('stream', (stream: ServerHttp2Stream) => {
        stream.on('error', () => undefined).respond()
        stream.write('half', () => how === 'dies' && socket?.destroy())
      })
      await site.add('half', server)
      site.use([ingressOf({ 'backend-protocol': 'GRPC', 'proxy-read-timeout': '1' }, { service: 'half' })])
      await rejects(site.ask('/'), /aborted|hang up/)
    })
  }

  it('sends nothing on a connection of HTTP/2 that has just ended', async () => {
    const backend = { address: '127.0.0.1', port: await site.add('any', createHttp2Server()) }
    const sessions = new Http2Sessions(ingressTimes)
    const open = () =>
      new Promise<BackendSession>((resolve, reject) => {
        sessions.open(backend, (opened) => (typeof opened === 'string' ? reject(new Error(opened)) : resolve(opened)))
      })
    const first = await open()
    first.socket.destroy()
    const isDestroyed = (await open()).socket.destroyed
    sessions.stop()
    equal(isDestroyed, false)
  })

  it('serves an answer that announces trailers although it has a length', async () => {
    await site.add(
      'odd',
      createTcpServer((socket) =>
        socket.once('data', () => socket.end('HTTP/1.1 200 OK\r\nContent-Length: 2\r\nTrailer: Sum\r\n\r\nok')),
      ),
    )
    site.use([ingressOf({}, { service: 'odd' })])
    const { status, body } = await site.ask('/', { method: 'DELETE', headers: { connection: 'keep-alive' } })
    deepEqual([status, body], [200, 'ok'])
  })

  it('answers 502 if a backend changes the protocol unasked', async () => {
    await site.add(
      'odd',
      createTcpServer((socket) =>
        socket.once('data', () => socket.write('HTTP/1.1 101 Switching\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n')),
      ),
    )
    site.use([ingressOf({}, { service: 'odd' })])
    deepEqual([await site.status('/'), await site.status('/', { method: 'POST', body: ['x'] })], [502, 502])
  })
})
