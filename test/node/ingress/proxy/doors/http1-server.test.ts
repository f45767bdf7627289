// The server of HTTP/1.1: it loses no byte of pipelined requests, keeps their order, and frames its responses.
import { equal, match, ok } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import { get } from 'node:https'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'
import { createAuthority } from '../../../../../node/identity/ca.ts'
import { eventually } from '../../../../support/eventually.ts'
import { ingressOf, IngressSite, secretOf } from '../../../../support/ingress/ingress-site.ts'

const requestText = (line: string, headers = ''): string => `${line} HTTP/1.1\r\nHost: web.test\r\n${headers}\r\n`
const closing = 'Connection: close\r\n'

describe('ingress / proxy / doors / http1-server', () => {
  const download = randomBytes(12_000_000)
  const held: ServerResponse[] = []
  let site: IngressSite
  const tlsAddress = () => ({
    host: '127.0.0.1',
    port: site.proxy.ports().https,
    servername: 'web.test',
    rejectUnauthorized: false,
  })
  const transports = {
    HTTP: () => connect(site.proxy.ports().http, '127.0.0.1'),
    HTTPS: () => connectTls(tlsAddress()),
  }

  before(async () => {
    site = await IngressSite.start()
    const { certificate, privateKey } = await createAuthority('web.test', Date.now())
    site.secrets.set('default/pair', secretOf({ 'tls.crt': certificate, 'tls.key': privateKey }))
    await site.add(
      'held',
      createServer((_, response) => void held.push(response)),
    )
    site.use([ingressOf({}, { tls: 'pair' }), ingressOf({}, { path: '/held', service: 'held' })])
  })
  after(() => site.stop())
  const nextHeld = (): Promise<ServerResponse> => eventually('a request', () => held.shift(), 60_000)

  for (const [name, open] of Object.entries(transports)) {
    it(`${name}: answers in order when an upload follows before the response`, async () => {
      const socket = open()
      const body = randomBytes(200_000).toString('hex')
      socket.write(requestText('GET /held'))
      const first = await nextHeld()
      socket.write(
        requestText('POST /second', `Content-Length: ${body.length}\r\n`) + body + requestText('GET /third', closing),
      )
      // Gives the proxy the turns to read ahead.
      await site.ask()
      first.end('first')
      match((await text(socket)).replace(body, 'BODY'), /first[^]*second[^]*"BODY"[^]*third/)
    })

    it(`${name}: starts a pipelined request only after the response before it`, async () => {
      const socket = open()
      socket.write(requestText('DELETE /held') + requestText('GET /held', closing))
      const first = await nextHeld()
      await site.ask()
      equal(held.length, 0)
      first.end('first')
      const second = await nextHeld()
      second.end('second')
      match(await text(socket), /first[^]*second/)
    })

    it(`${name}: closes after a refusal although the rest of the upload never comes`, async () => {
      const socket = open()
      socket.write(requestText('POST /..', `Content-Length: 9\r\n${closing}`))
      match(await text(socket), /^HTTP\/1.1 400 /)
    }).timeout(20_000)

    it(`${name}: frames responses without a body, and with chunks and trailers`, async () => {
      const socket = open()
      socket.write(requestText('HEAD /held'))
      const head = await nextHeld()
      socket.write(requestText('GET /held', closing))
      head.writeHead(200, { 'content-length': 5 }).end()
      const chunked = await nextHeld()
      chunked.sendDate = false
      chunked.writeHead(200).addTrailers({ sum: '1' })
      chunked.end('hello')
      match(
        await text(socket),
        /Length: 5\r\n[^]*timeout=60\r\n\r\nHTTP[^]*Date: [^]*chunked\r\n\r\n5\r\nhello\r\n0\r\nsum: 1\r\n\r\n$/,
      )
    })

    it(`${name}: ends the backend's request when the client leaves`, async () => {
      const socket = open().resume()
      socket.write(requestText('GET /held'))
      const response = await nextHeld()
      socket.end()
      await once(response, 'close')
      equal(response.writableEnded, false)
    })
  }

  it('mixes no bytes of concurrent downloads by slow clients, though they share a read buffer', async () => {
    const answers: AsyncIterable<Buffer>[] = []
    for (const headers of [{}, { 'content-length': download.length }, {}]) {
      const request = get({ ...tlsAddress(), path: '/held', headers: { host: 'web.test' }, agent: false })
      const response = await nextHeld()
      response.writeHead(200, headers).end(download)
      answers.push((await once(request, 'response'))[0])
    }
    async function readSlowly(answer: AsyncIterable<Buffer>): Promise<void> {
      const chunks: Buffer[] = []
      for await (const chunk of answer) if (chunks.push(chunk) % 20 === 0) await sleep(20)
      ok(Buffer.concat(chunks).equals(download))
    }
    await Promise.all(answers.map(readSlowly))
  })
})
