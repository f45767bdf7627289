// Requests of HTTP/1.1 with bytes above ASCII in their target, through the whole proxy; and what stays strict.
import { deepEqual, equal, match } from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '../../../../support/eventually.ts'
import { ingressOf, IngressSite } from '../../../../support/ingress/ingress-site.ts'
import { asBytes } from '../../../../support/ingress/protocol-cases.ts'

const head = (line: string, headers = ''): string => `${line} HTTP/1.1\r\nHost: web.test\r\n${headers}\r\n`
const closing = 'Connection: close\r\n'

describe('ingress / proxy / doors / raw-targets', () => {
  let site: IngressSite
  let received: Buffer[] = []
  const atBackend = (): string => Buffer.concat(received).toString()
  const requestLines = () => atBackend().match(/[A-Z]+ \S+(?= HTTP\/1.1\r\n)/g) ?? []

  before(async () => {
    site = await IngressSite.start()
    // node:http would refuse these requests as a backend too.
    const backend = createServer((socket) => {
      socket.on('error', () => socket.destroy())
      socket.on('data', (chunk: Buffer) => {
        received.push(chunk)
        const switching = 'HTTP/1.1 101 Switching\r\nConnection: Upgrade\r\nUpgrade: chat\r\n\r\n'
        if (chunk.includes('Upgrade')) socket.write(switching)
        else if (/^(?:GET|POST) [^ ]+ HTTP/.test(chunk.toString('latin1')))
          socket.write('HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n')
      })
    })
    await site.add('raw', backend)
    site.use([
      ingressOf({ 'shoal.dev/access-log': 'with-query' }, { service: 'raw' }),
      ingressOf({ 'whitelist-source-range': '192.0.2.0/24' }, { service: 'raw', path: '/büro' }),
      ingressOf({ 'temporal-redirect': 'https://login.test/?rd=$escaped_request_uri' }, { path: '/in' }),
    ])
  })
  beforeEach(() => (received = []))
  after(() => site.stop())

  function open() {
    const socket = connect({ port: site.proxy.ports().http, host: '127.0.0.1', noDelay: true })
    let answers = ''
    socket.on('data', (chunk) => (answers += String(chunk)))
    const statuses = () => answers.match(/(?<=^HTTP\/1.1 )\d+/gm) ?? []
    const answered = (count: number) => eventually('a response', () => statuses().length === count)
    return { socket, statuses, answered, closed: once(socket, 'close') }
  }

  it('forwards the bytes of path, query and headers, in any request of a connection', async () => {
    const { socket, answered } = open()
    const lines = ['GET /?q=ä', 'GET /a_b', 'POST /März/日本?q=à_😀', 'GET /?q=ö']
    for (const [index, line] of lines.entries()) {
      socket.write(head(line, 'X-Name: Jürgen\r\n'))
      await answered(index + 1)
    }
    socket.destroy()
    deepEqual(requestLines(), lines)
    equal(atBackend().match(/X-Name: Jürgen/g)?.length, lines.length)
  })

  it('takes a request that comes byte by byte', async () => {
    const { socket, closed } = open()
    for (const byte of Buffer.from(`\r\n${head('GET /ä?q=ö', closing)}`)) {
      socket.write(Buffer.of(byte))
      await sleep(1)
    }
    await closed
    deepEqual(requestLines(), ['GET /ä?q=ö'])
  })

  it('leaves alone a body, and a stream after an upgrade, that look like a request', async () => {
    const lookalike = 'GET /ä x'
    const starts = {
      'Content-Length: 9\r\n': 'PUT /?ö',
      'Connection: Upgrade\r\nUpgrade: chat\r\n': 'GET /?ü',
    }
    for (const [headers, line] of Object.entries(starts)) {
      received = []
      const { socket } = open()
      socket.write(head(line, headers))
      await sleep(50)
      socket.write(lookalike)
      await eventually('the bytes at the backend', () => atBackend().endsWith(lookalike))
      socket.destroy()
      deepEqual(requestLines(), [line])
    }
  })

  it('serves no request in which something other than the target was masked', async () => {
    const { socket, answered, closed } = open()
    socket.write(`${head('GET /first')}GET /second HTTP/1.1\r\nHost: web.test\r\nX-Name: `)
    await answered(1)
    socket.write('GET /ä\r\n\r\n')
    await closed
    deepEqual(requestLines(), ['GET /first'])
  })

  it('still refuses ambiguous framing and control characters', async () => {
    const requests = [
      head('POST /?ä', 'Content-Length: 5\r\nTransfer-Encoding: chunked\r\n'),
      head('POST /?ä', 'Content-Length: 1\r\nContent-Length: 2\r\n'),
      head('POST /?ä', 'Transfer-Encodingä: chunked\r\n'),
      head('GET /?ä', 'A: b\nC: d\r\n'),
      ...['\0', '\t', '\r', '\x7f', ' b'].map((odd) => head(`GET /?ä${odd}`)),
      head('GETä /'),
    ]
    for (const request of requests) {
      const { socket, statuses, closed } = open()
      socket.write(request)
      await closed
      deepEqual(statuses(), ['400'], JSON.stringify(request))
    }
    deepEqual(requestLines(), [])
  })

  it('gives a path the same route, encoded or not', async () => {
    for (const path of ['/büro/a', '/b%C3%BCro/a', '/ä/../büro']) equal(await site.status(asBytes(path)), 403, path)
  })

  it('encodes each byte once, for a login page and in the access log', async () => {
    equal((await site.ask(asBytes('/in?q=ä'))).headers.location, 'https://login.test/?rd=%2Fin%3Fq%3D%C3%A4')
    await site.ask(asBytes('/log/ä?q=\u009b'), { headers: { referer: asBytes('http://a/ö') } })
    const entry = await eventually('the entry', () => site.accessLog.find(({ path }) => path.startsWith('/log')))
    equal(entry.path, '/log/%C3%A4?q=%C2%9B')
    match(entry.referer ?? '', /^http:\/\/a\/%C3%B6$/)
  })
})
