// A client that has its answer cannot keep the request open by sending its body slowly. An upload in use may last.
import { equal, match } from 'node:assert/strict'
import { connect as connectHttp2 } from 'node:http2'
import type { Duplex } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { connect } from 'node:tls'
import type { Exchange } from '../../../../node/apiserver/exchange.ts'
import { Listener } from '../../../../node/apiserver/http/listener.ts'
import { testCertificates } from '../../../support/identity/test-certificates.ts'

const bodyGraceMs = 30

async function serve(exchange: Exchange): Promise<void> {
  if (exchange.target === '/upload') {
    // As with a shared folder, the answer begins before the body ends.
    const sink = exchange.begin(200, {})
    await sink.write(await buffer(exchange.pieces()))
    return sink.end()
  }
  if (exchange.target === '/begun') await exchange.pieces().next()
  exchange.respond(403, {}, [Buffer.from('refused')])
}

/** Sends up to `count` bytes one by one; answers what has arrived when the server closes. */
function trickle(stream: Duplex, count = Infinity): Promise<string> {
  let received = ''
  let sent = 0
  const timer = setInterval(() => sent++ < count && stream.write('x'), 10).unref()
  stream.on('data', (chunk) => (received += String(chunk)))
  // A write may meet the closed connection.
  stream.on('error', () => undefined)
  return new Promise<string>((resolve) => stream.once('close', () => resolve(received))).finally(() =>
    clearInterval(timer),
  )
}

describe('apiserver / http / unfinished bodies', function () {
  this.timeout(20_000)
  let listener: Listener
  let port: number
  let ca: string
  before(async () => {
    const certificates = await testCertificates()
    const { certificate, key } = certificates.server
    ca = certificates.ca
    listener = new Listener(
      { certificate, privateKey: key, clientCa: ca },
      { serve, upgrade: () => undefined, bodyGraceMs },
    )
    port = await listener.listen('127.0.0.1', 0)
  })
  after(() => listener.close())

  function post(path: string, ...headers: readonly string[]): Duplex {
    const socket = connect({ host: '127.0.0.1', port, ca })
    socket.write([`POST ${path} HTTP/1.1`, 'Host: test', ...headers, '', ''].join('\r\n'))
    return socket
  }

  for (const path of ['/unread', '/begun']) {
    it(`closes an HTTP/1.1 connection after the refusal: ${path}`, async () => {
      match(await trickle(post(path, 'Content-Length: 1000000')), /^HTTP\/1.1 403.*refused$/s)
    })

    it(`resets an HTTP/2 stream after the refusal: ${path}`, async () => {
      const session = connectHttp2(`https://127.0.0.1:${port}`, { ca })
      equal(await trickle(session.request({ ':method': 'POST', ':path': path })), 'refused')
      session.destroy()
    })
  }

  it('closes a connection whose expectation is unknown', async () => {
    match(await trickle(post('/unread', 'Content-Length: 1000000', 'Expect: more'), 0), /^HTTP\/1.1 417/)
  })

  it('lets an upload last while it is being read', async () => {
    match(await trickle(post('/upload', 'Content-Length: 30', 'Connection: close'), 30), /x{30}/)
  })
})
