// Buffered requests: what their backend sees and when, and the disk space that they take.
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { createServer as createHttp2Server } from 'node:http2'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { RequestBuffers } from '../../../../../node/ingress/proxy/annotated/buffering.ts'
import type { Sent } from '../../../../../node/ingress/proxy/exchange.ts'
import { classOf, ingressOf, IngressSite } from '../../../../support/ingress/ingress-site.ts'
import { createClient } from '../../../../support/ingress/protocol-pairs.ts'

const parts = Array.from({ length: 10 }, () => randomBytes(10_000).toString('hex'))
const whole = parts.join('')
const buffering = { 'proxy-request-buffering': 'on' }

function hold(buffers: RequestBuffers, body = Readable.from(parts.map((part) => Buffer.from(part)))) {
  const client = { address: '', isEncrypted: false, host: '', port: 80 }
  const sent = { method: 'PUT', target: '/', headers: [], client, hasBody: true, body, trailers: () => [] }
  const ready = Promise.withResolvers<Sent>()
  const over = Promise.withResolvers<void>()
  const exchange = { isOver: false, onOver: (listener: () => void) => void over.promise.then(listener) }
  const done = buffers.hold(sent, exchange, ready.resolve)
  const end = (): Promise<void> => {
    over.resolve()
    return done
  }
  return { ready: ready.promise, done, end }
}

describe('ingress / proxy / annotated / buffering', () => {
  let folder: string
  let site: IngressSite
  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-buffering-'))
    site = await IngressSite.start()
  })
  after(async () => {
    await site.stop()
    rmSync(folder, { recursive: true })
  })

  it('gives a body of any size its length', async () => {
    site.use([ingressOf(buffering)])
    for (const body of [[''], ['a', 'b'], parts]) {
      const seen = await site.echo('/', { method: 'POST', body })
      const sent = body.join('')
      deepEqual([seen.headers['content-length'], seen.body], [String(sent.length), sent])
    }
  })

  it('is the default only for a class that was taken over, and can be turned off', async () => {
    const lengthWith = async (className: string, annotations = {}): Promise<string | undefined> => {
      site.use([ingressOf(annotations, { className })], { classes: [classOf({ 'shoal.dev/also-serves': 'nginx' })] })
      return (await site.echo('/', { method: 'POST', body: ['a'] })).headers['content-length']
    }
    equal(await lengthWith('nginx'), '1')
    equal(await lengthWith('nginx', { 'proxy-request-buffering': 'off' }), undefined)
    equal(await lengthWith('shoal'), undefined)
  })

  it('leaves the streams of gRPC alone', async () => {
    await site.add(
      'grpc',
      createHttp2Server(({ headers }, response) => response.end(String(headers['content-length']))),
    )
    site.use([ingressOf({ ...buffering, 'backend-protocol': 'GRPC' }, { service: 'grpc' })])
    equal((await site.ask('/', { method: 'POST', body: ['a'] })).body, 'undefined')
  })

  it('asks an endpoint that the Service has when the body ends', async () => {
    await site.addEcho('moving', 'old')
    const ingresses = [ingressOf(buffering, { service: 'moving' })]
    site.use(ingresses)
    const socket = connect(site.proxy.ports().http, '127.0.0.1')
    socket.write('PUT / HTTP/1.1\r\nHost: web.test\r\nConnection: close\r\nContent-Length: 2\r\n\r\na')
    await site.ask()
    site.services.delete('default/moving')
    await site.addEcho('moving', 'new')
    site.use(ingresses)
    socket.write('b')
    ok((await text(socket)).includes('"name":"new"'))
  })

  for (const protocol of ['http', 'h2c'] as const) {
    it(`${protocol}: refuses a body that grows too long, and serves the next request`, async () => {
      site.use([ingressOf({ ...buffering, 'proxy-body-size': '100k' })])
      const client = createClient(protocol, site.proxy.ports().http, 'web.test')
      const refused = await client.ask({ method: 'PUT', body: Buffer.alloc(3_000_000) })
      await text(refused.body)
      deepEqual([refused.status, (await client.ask()).status], [413, 200])
      client.close()
    })
  }

  it('streams what finds no room, and has room again after a request', async () => {
    const buffers = new RequestBuffers(folder, 1.5 * whole.length)
    for (let round = 0; round < 2; round++) {
      const first = hold(buffers)
      deepEqual((await first.ready).headers, ['Content-Length', String(whole.length)])
      const second = hold(buffers)
      const { headers, body } = await second.ready
      deepEqual([headers, await text(body), readdirSync(folder)], [[], whole, []])
      await Promise.all([first.end(), second.end()])
    }
  })

  it('frees the room of requests that end half-way', async () => {
    const buffers = new RequestBuffers(folder, whole.length)
    const unfinished = new PassThrough()
    const left = hold(buffers, unfinished)
    await new Promise((resolve) => void unfinished.write(whole, resolve))
    await rejects(left.end(), /Premature close/)
    const next = hold(buffers)
    const { headers, body } = await next.ready
    await new Promise((resolve) => void body.once('readable', resolve))
    deepEqual(headers, ['Content-Length', String(whole.length)])
    await next.end()
  })

  it('fails if the disk does', () => rejects(hold(new RequestBuffers(join(folder, 'missing'))).done, /ENOENT/))
})
