// The proxy over real sockets of this machine: backends that answer, refuse, stream and change the protocol; TLS by name; and
// clients that mean harm.
import { deepEqual, equal, match } from 'node:assert/strict'
import { once } from 'node:events'
import { Agent, createServer, type IncomingMessage, request, type Server } from 'node:http'
import { type AddressInfo, connect as connectPlain, createServer as createNetServer } from 'node:net'
import { connect } from 'node:tls'
import { WebSocket, WebSocketServer } from 'ws'
import { createAuthority } from '../../../../node/identity/ca.ts'
import { IngressServer } from '../../../../node/ingress/proxy/server.ts'
import { ingressTimes } from '../../../../node/ingress/proxy/times.ts'
import type { Route, ServedCertificate } from '../../../../node/ingress/proxy/routing.ts'
import { reservePort } from '../../../support/network/ports.ts'

interface Answer {
  readonly status: number
  readonly body: string
}

interface Asked {
  readonly method?: string
  readonly path?: string
  readonly headers?: { readonly [name: string]: string }
  readonly body?: readonly string[]
}

describe('ingress / proxy / server', () => {
  const broken: (readonly string[])[] = []
  let proxy: IngressServer
  let backend: Server
  let sockets: WebSocketServer
  let agent: Agent
  /** A port that nobody listens on. */
  let closed = 0

  const portOf = (server: Server): number => (server.address() as AddressInfo).port
  const route = (host: string, ports: readonly number[]): Route => ({ host, path: '/', match: 'prefix', isDefault: false, isHttp2: false, service: 'default/web', backends: ports.map((port) => ({ address: '127.0.0.1', port })) })
  const use = (routes: readonly Route[], certificates: readonly ServedCertificate[] = []): void => proxy.use({ routes, certificates })

  function ask(host: string, options: Asked = {}): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const read = (answer: IncomingMessage): void => {
        let body = ''
        answer.on('data', (chunk: Buffer) => (body += chunk.toString()))
        answer.on('end', () => resolve({ status: answer.statusCode ?? 0, body }))
        answer.on('error', reject)
      }
      const outgoing = request({ host: '127.0.0.1', port: proxy.ports().http, method: options.method ?? 'GET', path: options.path ?? '/', headers: { host, ...options.headers }, agent }, read)
      outgoing.on('error', reject)
      for (const part of options.body ?? []) outgoing.write(part)
      outgoing.end()
    })
  }

  /** Bytes as they are, and all that comes back. */
  async function raw(text: string): Promise<string> {
    const socket = connectPlain(proxy.ports().http, '127.0.0.1')
    let answer = ''
    socket.on('data', (chunk: Buffer) => (answer += chunk.toString()))
    socket.on('error', () => socket.destroy())
    socket.write(text)
    await once(socket, 'close')
    return answer
  }

  before(async () => {
    agent = new Agent()
    backend = createServer((incoming, outgoing) => {
      if (incoming.url === '/break') {
        outgoing.writeHead(200, { 'content-length': '100' })
        outgoing.write('half')
        setImmediate(() => outgoing.destroy())
      } else if (incoming.url === '/refuse') outgoing.writeHead(413).end('too much')
      else if (incoming.url === '/echo') incoming.pipe(outgoing)
      else outgoing.end(JSON.stringify({ url: incoming.url, headers: incoming.headers }))
    })
    sockets = new WebSocketServer({ server: backend })
    sockets.on('connection', (socket) => socket.on('message', (data: Buffer) => socket.send(`heard ${data.toString()}`)))
    backend.listen(0, '127.0.0.1')
    await once(backend, 'listening')
    closed = await reservePort()
    proxy = new IngressServer(({ hosts }) => broken.push(hosts))
    await proxy.start({ http: 0, https: 0 })
  })
  after(async () => {
    agent.destroy()
    sockets.close()
    await proxy.stop()
    backend.closeAllConnections()
    backend.close()
  })

  it('answers by host name, says who asked, and 404 for what no rule names', async () => {
    use([route('web.test', [portOf(backend)])])
    const answer = await ask('web.test', { path: '/a?b=c', headers: { 'x-forwarded-for': '10.9.9.9' } })
    const seen = JSON.parse(answer.body) as { readonly url: string; readonly headers: { readonly [name: string]: string } }
    deepEqual([answer.status, seen.url, seen.headers['host'], seen.headers['x-forwarded-for'], seen.headers['x-forwarded-proto']], [200, '/a?b=c', 'web.test', '127.0.0.1', 'http'])
    equal((await ask('other.test')).status, 404)
  })
  it('503 without an endpoint, 502 when all refuse, and another endpoint when one does', async () => {
    use([route('none.test', []), route('gone.test', [closed]), route('half.test', [closed, portOf(backend)])])
    deepEqual([(await ask('none.test')).status, (await ask('gone.test')).status], [503, 502])
    for (let i = 0; i < 6; i++) equal((await ask('half.test', { method: 'POST', path: '/echo', body: ['once'] })).body, 'once')
  })
  it('a read that an ending backend resets goes to who serves now; no write does, nor what a backend resets that is still in service', async () => {
    let isEnding = false
    const resetting = createNetServer((socket) => void socket.once('data', () => {
      if (isEnding) use([route('web.test', [portOf(backend)])])
      socket.resetAndDestroy()
    })).listen(0, '127.0.0.1')
    await once(resetting, 'listening')
    const { port } = resetting.address() as AddressInfo
    const statusOf = async (asked: Asked, isHttp2 = false): Promise<number> => {
      use([{ ...route('web.test', [port]), isHttp2 }, route('other.test', [portOf(backend)])])
      return (await ask('web.test', asked)).status
    }
    equal(await statusOf({}), 502)
    isEnding = true
    deepEqual([await statusOf({}), await statusOf({ method: 'HEAD' }), await statusOf({}, true)], [200, 200, 200])
    deepEqual([await statusOf({ method: 'DELETE' }), await statusOf({ method: 'POST', body: ['once'] })], [502, 502])
    resetting.close()
  })
  it('if the backends of a request have all ended meanwhile, it goes to who serves now', async () => {
    const ending = createNetServer((socket) => void socket.once('data', () => {
      use([route('web.test', [portOf(backend)])])
      socket.resetAndDestroy()
    })).listen(0, '127.0.0.1')
    await once(ending, 'listening')
    for (let i = 0; i < 3; i++) {
      use([route('web.test', [closed, (ending.address() as AddressInfo).port, closed])])
      equal((await ask('web.test')).status, 200)
    }
    ending.close()
  })
  it('504 when a backend says nothing for longer than its Ingress allows, in either protocol', async () => {
    const hasty = new IngressServer(() => undefined, ingressTimes)
    await hasty.start({ http: 0, https: 0 })
    const mute = createNetServer((socket) => void socket.on('error', () => socket.destroy()).resume()).listen(0, '127.0.0.1')
    await once(mute, 'listening')
    const { port } = mute.address() as AddressInfo
    hasty.use({ routes: [{ ...route('old.test', [port]), answerMs: 100 }, { ...route('new.test', [port]), isHttp2: true, answerMs: 100 }], certificates: [] })
    const statuses = await Promise.all(['old.test', 'new.test'].map(async (host) => {
      const [answer] = (await once(request({ host: '127.0.0.1', port: hasty.ports().http, headers: { host } }).end(), 'response')) as [IncomingMessage]
      answer.resume()
      return answer.statusCode
    }))
    deepEqual(statuses, [504, 504])
    await hasty.stop()
    mute.close()
  })
  it('passes bodies on in both directions', async () => {
    use([route('web.test', [portOf(backend)])])
    const parts = Array.from({ length: 50 }, (_, i) => `${i}`.padEnd(20_000, '.'))
    equal((await ask('web.test', { method: 'POST', path: '/echo', body: parts })).body, parts.join(''))
  })
  it('goes on with a connection whose upload was answered before it was read', async () => {
    use([route('web.test', [portOf(backend)])])
    const length = 20_000_000
    const answers = await raw(`POST /refuse HTTP/1.1\r\nHost: web.test\r\nContent-Length: ${length}\r\n\r\n${'x'.repeat(length)}GET /next HTTP/1.1\r\nHost: web.test\r\nConnection: close\r\n\r\n`)
    match(answers, /^HTTP\/1\.1 413 [^]*too much[^]*HTTP\/1\.1 200 [^]*\/next/)
  })
  it('takes a backend that says "go on" before it was asked whether to', async () => {
    const eager = createNetServer((socket) => void socket.once('data', () => socket.end('HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi'))).listen(0, '127.0.0.1')
    await once(eager, 'listening')
    use([route('web.test', [(eager.address() as AddressInfo).port])])
    deepEqual(await ask('web.test', { method: 'POST', body: ['x'] }), { status: 200, body: 'hi' })
    eager.close()
  })
  it('an answer that breaks off does not look whole', async () => {
    use([route('web.test', [portOf(backend)])])
    equal(await ask('web.test', { path: '/break' }).then(() => 'whole', () => 'broken'), 'broken')
  })
  it('lets a connection become a WebSocket, on an endpoint that does not refuse', async () => {
    use([route('web.test', [closed, portOf(backend)])])
    const socket = new WebSocket(`ws://127.0.0.1:${proxy.ports().http}/`, { headers: { host: 'web.test' } })
    await once(socket, 'open')
    socket.send('hello')
    const [data] = (await once(socket, 'message')) as [Buffer]
    equal(data.toString(), 'heard hello')
    socket.terminate()
  })
  it('answers in version 1.1 who offers HTTP/2 along with a body', async () => {
    use([route('web.test', [portOf(backend)])])
    const headers = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': 'AAMAAABk' }
    const body = 'x'.repeat(200_000)
    equal((await ask('web.test', { method: 'POST', path: '/echo', headers: { ...headers, 'content-length': String(body.length) }, body: [body] })).body, body)
    equal((await ask('web.test', { headers })).body.includes('h2c'), false)
  })
  it('refuses a request of two framings, one without a host or with two, and a flood of headers', async () => {
    use([route('web.test', [portOf(backend)])])
    match(await raw('POST /echo HTTP/1.1\r\nHost: web.test\r\nContent-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\nGET /x HTTP/1.1\r\nHost: web.test\r\n\r\n'), /^HTTP\/1\.1 400 /)
    match(await raw('GET / HTTP/1.1\r\nConnection: close\r\n\r\n'), /^HTTP\/1\.1 400 /)
    match(await raw('GET / HTTP/1.1\r\nHost: web.test\r\nHost: other.test\r\nConnection: close\r\n\r\n'), /^HTTP\/1\.1 400 /)
    match(await raw(`GET / HTTP/1.1\r\nHost: web.test\r\n${`X-Flood: ${'x'.repeat(1000)}\r\n`.repeat(60)}\r\n`), /^HTTP\/1\.1 431 /)
    equal((await ask('web.test')).status, 200)
  })
  it('a body stays a body, whatever a client says of its length', async () => {
    use([route('web.test', [portOf(backend)])])
    const hidden = 'GET /hidden HTTP/1.1\r\nHost: web.test\r\n\r\n'
    match(await raw(`GET /echo HTTP/1.1\r\nHost: web.test\r\nConnection: close, content-length\r\nContent-Length: ${hidden.length}\r\n\r\n${hidden}`), /\r\n\r\n[^]*GET \/hidden/)
  })
  it('shows each name its certificate, takes a new one at once, and a broken one harms nobody', async () => {
    const [one, two, three] = await Promise.all(['one', 'two', 'three'].map((name) => createAuthority(name, Date.now())))
    const served = (pair: typeof one, ...hosts: readonly string[]): ServedCertificate => ({ hosts, ingress: 'default/web', secret: 'pair', certificate: pair?.certificate ?? '', key: pair?.privateKey ?? '' })
    const shown = async (servername: string): Promise<string> => {
      const socket = connect({ host: '127.0.0.1', port: proxy.ports().https, servername, rejectUnauthorized: false })
      try {
        await once(socket, 'secureConnect')
        return socket.getPeerX509Certificate()?.toString().replaceAll(/\s/g, '') ?? ''
      } catch {
        return 'refused'
      } finally {
        socket.destroy()
      }
    }
    const bare = (pair: typeof one): string => (pair?.certificate ?? '').replaceAll(/\s/g, '')
    use([route('a.test', [portOf(backend)])], [served(one, 'a.test'), served(two, '*.b.test'), { hosts: ['c.test'], ingress: 'default/web', secret: 'pair', certificate: 'no', key: 'no' }])
    deepEqual(broken.splice(0), [['c.test']])
    deepEqual(await Promise.all(['a.test', 'x.b.test', 'c.test', 'd.test'].map(shown)), [bare(one), bare(two), 'refused', 'refused'])
    use([route('a.test', [portOf(backend)])], [served(three, 'a.test')])
    deepEqual(await Promise.all(['a.test', 'x.b.test'].map(shown)), [bare(three), 'refused'])
    proxy.use({ routes: [] })
    equal(await shown('a.test'), bare(three), 'a table that says nothing of certificates leaves them')
  })
})
