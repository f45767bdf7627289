// Backends that end header lines with LF alone, through the whole proxy; and what stays strict beside that.
import { deepEqual, equal, match } from 'node:assert/strict'
import { connect, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { ingressOf, IngressSite } from '../../../support/ingress/ingress-site.ts'

describe('ingress / proxy / line ends', () => {
  let site: IngressSite
  let answer = ''
  let connections = 0

  before(async () => {
    site = await IngressSite.start()
    await site.add(
      'script',
      createServer((socket) => {
        connections++
        socket.on('error', () => socket.destroy())
        socket.on('data', (chunk) => {
          if (chunk.includes(' HTTP/1.1\r\n')) socket.write(answer)
          if (chunk.includes('Upgrade')) socket.end()
        })
      }),
    )
    site.use([ingressOf({}, { service: 'script' })])
  })
  after(() => site.stop())

  function exchange(request: string): Promise<string> {
    const socket = connect(site.proxy.ports().http, '127.0.0.1')
    socket.write(request)
    return text(socket)
  }

  for (const asked of [{ method: 'GET' }, { method: 'POST', body: ['x'] }]) {
    it(`${asked.method}: serves such a response, and gives no other client its connection`, async () => {
      answer = 'HTTP/1.1 200 OK\r\nContent-Type: text/plain\nContent-Length: 6\n\nhere\n\n'
      connections = 0
      for (let count = 1; count <= 2; count++) {
        const { status, headers, body } = await site.ask('/', asked)
        deepEqual([status, headers['content-type'], body, connections], [200, 'text/plain', 'here\n\n', count])
      }
    })

    it(`${asked.method}: refuses one with ambiguous framing`, async () => {
      for (const line of ['Transfer-Encoding: chunked', 'Content-Length: 1', 'A: b\rc']) {
        answer = `HTTP/1.1 200 OK\nContent-Length: 5\n${line}\n\n0\r\n\r\n`
        equal(await site.status('/', asked), 502, line)
      }
    })
  }

  it('changes the protocol after such a head, and leaves what follows alone', async () => {
    answer = 'HTTP/1.1 101 Switching\nConnection: Upgrade\nUpgrade: chat\n\na\n\n'
    const said = await exchange('GET / HTTP/1.1\r\nHost: web.test\r\nConnection: Upgrade\r\nUpgrade: chat\r\n\r\n')
    match(said, /^HTTP\/1.1 101 [^]*\r\n\r\na\n\n$/)
  })

  it('refuses a request with such lines', async () => {
    match(await exchange('GET / HTTP/1.1\r\nHost: web.test\nA: b\r\n\r\n'), /^HTTP\/1.1 400 /)
  })
})
