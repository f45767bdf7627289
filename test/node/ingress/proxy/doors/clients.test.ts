// Who the client is behind other proxies, by headers and by the PROXY protocol, and the first bytes that the doors read
// themselves.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { once } from 'node:events'
import { connect as connect2 } from 'node:http2'
import { connect } from 'node:net'
import { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import { connect as connectTls } from 'node:tls'
import * as fc from 'fast-check'
import { readServerName } from '../../../../../node/ingress/proxy/doors/client-hello.ts'
import { readProxyHeader } from '../../../../../node/ingress/proxy/doors/proxy-protocol.ts'
import { classOf, ingressOf, IngressSite } from '../../../../support/ingress/ingress-site.ts'

const binary = (hex: string): Buffer => Buffer.from(`0d0a0d0a000d0a515549540a${hex.replaceAll(' ', '')}`, 'hex')
const line = Buffer.from('PROXY TCP4 192.0.2.7 192.0.2.1 5000 80\r\n')

/** What a client of TLS sends first. */
function helloFor(servername: string): Promise<Buffer> {
  return new Promise(
    (resolve) => void connectTls({ servername, socket: new Duplex({ read: () => undefined, write: resolve }) }),
  )
}

describe('ingress / proxy / doors / clients', () => {
  let site: IngressSite
  before(async () => {
    site = await IngressSite.start()
  })
  after(() => site.stop())

  const trusting = (more = {}) => ({
    classes: [classOf({ 'shoal.dev/trusted-proxies': '127.0.0.1, 10.0.0.0/8', ...more })],
  })
  async function raw(first: Buffer, localAddress = '127.0.0.1'): Promise<string> {
    const socket = connect({ host: '127.0.0.1', port: site.proxy.ports().http, localAddress })
    let answer = ''
    socket.on('data', (chunk: Buffer) => (answer += chunk.toString())).on('error', () => socket.destroy())
    socket.write(
      Buffer.concat([
        first,
        Buffer.from('GET / HTTP/1.1\r\nHost: web.test\r\nX-Forwarded-For: 203.0.113.9\r\nConnection: close\r\n\r\n'),
      ]),
    )
    await new Promise((resolve) => socket.once('close', resolve))
    return answer
  }

  it('believes the headers of trusted proxies, back to the first stranger', async () => {
    site.use([ingressOf({})], trusting())
    const seen = async (chain: string, from = '127.0.0.1') =>
      (await site.echo('/', { from, headers: { 'x-forwarded-for': chain } })).headers['x-real-ip']
    const chains = ['203.0.113.9, 192.0.2.7, 10.1.1.1', '[2001:DB8::1]:4711', '192.0.2.7:80', '192.0.2.7, hidden']
    deepEqual(await Promise.all(chains.map((chain) => seen(chain))), [
      '192.0.2.7',
      '2001:db8::1',
      '192.0.2.7',
      'unknown',
    ])
    equal(await seen('192.0.2.7', '127.0.0.2'), '127.0.0.2')
  })

  it('guards and redirects by what they say', async () => {
    site.use([ingressOf({ 'force-ssl-redirect': 'true', 'denylist-source-range': '192.0.2.7' })], trusting())
    const asked = (address: string, from = '127.0.0.1') => ({
      from,
      headers: { 'x-forwarded-for': address, 'x-forwarded-proto': 'https' },
    })
    deepEqual(
      await Promise.all(
        [asked('192.0.2.7'), asked('hidden'), asked('192.0.2.8', '127.0.0.2')].map((one) => site.status('/', one)),
      ),
      [403, 403, 308],
    )
    const { headers } = await site.echo('/', asked('192.0.2.8'))
    deepEqual([headers['x-forwarded-proto'], headers['x-forwarded-port']], ['https', '443'])
  })

  it('wants the PROXY protocol of trusted proxies, and takes it of nobody else', async () => {
    site.use([ingressOf({})], trusting({ 'shoal.dev/proxy-protocol': 'true' }))
    match(await raw(line), /"x-real-ip":"192\.0\.2\.7"/)
    equal(await raw(Buffer.alloc(0)), '')
    match(await raw(line, '127.0.0.2'), /^HTTP\/1\.1 400/)
    match(await raw(Buffer.alloc(0), '127.0.0.2'), /"x-real-ip":"127\.0\.0\.2"/)
  })

  it('counts a request as HTTPS if the PROXY header reports TLS or port 443', async () => {
    site.use([ingressOf({ 'force-ssl-redirect': 'true' })], trusting({ 'shoal.dev/proxy-protocol': 'true' }))
    const secure = [
      Buffer.from('PROXY TCP4 192.0.2.7 192.0.2.1 5000 443\r\n'),
      Buffer.from('PROXY TCP4 10.0.0.7 192.0.2.1 5000 443\r\n'),
      binary('21 11 0018 c0000207 c0000201 1388 20fb 04 0001 00 20 0005 01 00000000'),
      binary(`21 21 0024 ${'2'.repeat(64)} 1388 01bb`),
    ]
    const plain = [
      Buffer.from('PROXY TCP4 192.0.2.7 192.0.2.1 443 1443\r\n'),
      binary('21 11 0014 c0000207 c0000201 1388 01bb 20 0005 00 00000000'),
      binary('21 11 000f c0000207 c0000201 1388 0050 20 ffff'),
    ]
    for (const header of secure) match(await raw(header), /"x-forwarded-proto":"https"/)
    for (const header of plain) match(await raw(header), /^HTTP\/1\.1 308/)
  })

  it('serves HTTP/2 with prior knowledge on the plain port', async () => {
    site.use([ingressOf({})])
    const session = connect2(`http://127.0.0.1:${site.proxy.ports().http}`)
    equal(JSON.parse(await text(session.request({ ':authority': 'web.test' }))).headers['x-forwarded-proto'], 'http')
    session.close()
    await once(session, 'close')
  })

  it('reads both versions of the header, in whatever pieces they come', () => {
    const headers: readonly (readonly [Buffer, string | undefined])[] = [
      [line, '192.0.2.7'],
      [Buffer.from('PROXY TCP6 2001:db8:0::1 ::1 1 2\r\n'), '2001:db8::1'],
      [Buffer.from('PROXY UNKNOWN\r\n'), undefined],
      [binary('21 11 0010 c0000207 c0000201 1388 0050 04 0001 00'), '192.0.2.7'],
      [binary(`21 21 0024 20010db8${'0'.repeat(23)}1 ${'0'.repeat(32)} 1388 0050`), '2001:db8::1'],
      [binary('20 00 0000'), undefined],
    ]
    for (const [header, value] of headers) {
      deepEqual(readProxyHeader(Buffer.concat([header, Buffer.from('GET')])), { value, usedBytes: header.length })
      for (let length = 1; length < header.length; length++)
        equal(readProxyHeader(header.subarray(0, length)), 'incomplete')
    }
    const wrong = [
      Buffer.from('PROXY TCP4 nobody 192.0.2.1 1 2\r\n'),
      Buffer.from(`PROXY ${'x'.repeat(200)}`),
      binary('31 11 0000'),
      binary('21 11 0002 0000'),
    ]
    for (const header of wrong) equal(readProxyHeader(header), 'invalid')
  })

  it('takes no hello whose name no certificate can be checked for, or that has a record for each byte', async () => {
    const hello = await helloFor('a.example.test')
    const withZero = Buffer.from(hello)
    withZero[hello.indexOf('a.example.test')] = 0
    const crumbs = Buffer.from([...hello.subarray(5)].flatMap((byte) => [22, 3, 1, 0, 1, byte]))
    deepEqual([readServerName(withZero), readServerName(crumbs)], ['invalid', 'invalid'])
  })

  it('reads the name in a hello, also across records, and survives any damage to it', async () => {
    const hello = await helloFor('a.example.test')
    const record = (part: Buffer): Buffer =>
      Buffer.concat([Buffer.from([22, 3, 1, part.length >> 8, part.length & 255]), part])
    for (const bytes of [hello, Buffer.concat([record(hello.subarray(5, 7)), record(hello.subarray(7))])])
      deepEqual(readServerName(bytes), { value: 'a.example.test', usedBytes: 0 })
    deepEqual(
      [
        readServerName(hello.subarray(0, -1)),
        readServerName(Buffer.from('GET / HTTP/1.1')),
        readServerName(await helloFor('')),
      ],
      ['incomplete', 'invalid', { value: '', usedBytes: 0 }],
    )
    await fc.assert(
      fc.property(fc.array(fc.tuple(fc.nat(250), fc.nat(255)), { maxLength: 4 }), (changes) => {
        const damaged = Buffer.from(hello)
        for (const [at, byte] of changes) damaged[at] = byte
        const read = readServerName(damaged)
        ok(typeof read === 'string' || read.usedBytes === 0)
      }),
      { seed: 42, numRuns: 1_000 },
    )
  })
})
