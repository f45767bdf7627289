// The transport over the network, against a plain server of this process: answers, refusals, watches that come in pieces,
// and several addresses of which some are dead.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type RequestListener, type Server } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import { ApiError } from '../../../node/client/errors.ts'
import { createClient } from '../../../node/client/client.ts'
import { type HttpTransport, httpTransport } from '../../../node/client/http-transport.ts'
import { httpConnectMs } from '../../../node/client/limits.ts'
import { configMaps } from '../../../node/client/resource-types.ts'
import { testCertificates } from '../../support/identity/test-certificates.ts'

describe('client / http transport', () => {
  let server: Server
  let transport: HttpTransport
  let answer: RequestListener
  const requests: string[] = []

  beforeEach(async () => {
    requests.length = 0
    server = createServer((request, response) => {
      requests.push(`${request.method} ${request.url}`)
      answer(request, response)
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const address = server.address()
    assert.ok(typeof address === 'object' && address !== null)
    // Port 1 refuses: the first address is tried and left.
    transport = httpTransport({ servers: ['http://127.0.0.1:1', `http://127.0.0.1:${address.port}`], ca: '' })
  })

  afterEach(async () => {
    await transport.close()
    server.closeAllConnections()
    await new Promise((resolve) => server.close(resolve))
  })

  it('sends a write to the next address when the first refuses connections', async () => {
    answer = (request, response) => {
      assert.equal(request.headers['content-type'], 'application/json')
      response.end(JSON.stringify({ kind: 'ConfigMap', metadata: { name: 'a', resourceVersion: '7' } }))
    }
    const created = await createClient(transport).resource(configMaps).create({ metadata: { name: 'a', namespace: 'n' } })
    assert.equal(created.metadata.resourceVersion, '7')
    assert.deepEqual(requests, ['POST /api/v1/namespaces/n/configmaps'])
  })

  it('sends sticky requests on one connection, and bytes as they are', async () => {
    const ports = new Set<number | undefined>()
    answer = (request, response) => {
      ports.add(request.socket.remotePort)
      request.pipe(response)
    }
    const put = (text: string): Promise<unknown> => transport.send({ method: 'PUT', path: '/piece', body: Buffer.from(text), isSticky: true })
    assert.deepEqual([await put('one'), await put('two'), ...await Promise.all([put('three'), put('four')])], ['one', 'two', 'three', 'four'])
    assert.equal(ports.size, 1)
  })

  it('throws the Status of a refusal, and makes one of what is none', async () => {
    answer = (_, response) => response.writeHead(409).end(JSON.stringify({ kind: 'Status', code: 409, reason: 'Conflict', message: 'changed' }))
    await assert.rejects(transport.send({ method: 'GET', path: '/api' }), (error) => error instanceof ApiError && error.reason === 'Conflict' && error.message === 'changed')
    answer = (_, response) => response.writeHead(502).end('bad gateway')
    await assert.rejects(transport.send({ method: 'GET', path: '/api' }), (error) => error instanceof ApiError && error.code === 502 && error.message === 'bad gateway')
  })

  it('reads a watch in whatever pieces it comes, and ends with its Status', async () => {
    const lines = ['ADDED', 'MODIFIED'].map((type) => JSON.stringify({ type, object: { metadata: { name: 'ä' } } }))
    const last = JSON.stringify({ type: 'ERROR', object: { kind: 'Status', code: 410, reason: 'Expired' } })
    const bytes = Buffer.from(`${lines.join('\n')}\n${last}\n`)
    answer = (_, response) => {
      for (let at = 0; at < bytes.length; at += 7) response.write(bytes.subarray(at, at + 7))
      response.end()
    }
    const seen: string[] = []
    const watching = (async () => {
      for await (const event of transport.watch({ method: 'GET', path: '/w', query: { watch: 'true' } }, new AbortController().signal)) seen.push(`${event.type} ${event.object.metadata.name}`)
    })()
    await assert.rejects(watching, (error) => error instanceof ApiError && error.code === 410)
    assert.deepEqual(seen, ['ADDED ä', 'MODIFIED ä'])
    assert.deepEqual(requests, ['GET /w?watch=true'])
  })

  it('waits for the handshake of a busy server if there is no other, and shows it the certificate', async () => {
    const { ca, server: { certificate, key }, admin } = await testCertificates()
    const secure = createSecureServer({ cert: certificate, key, ca, requestCert: true }, (_, response) => response.end('{"late":true}'))
    const busy = createTcpServer((socket) => setTimeout(() => secure.emit('connection', socket), httpConnectMs + 1_500))
    await new Promise<void>((resolve) => busy.listen(0, '127.0.0.1', resolve))
    const only = httpTransport({ servers: [`https://127.0.0.1:${(busy.address() as AddressInfo).port}`], ca, certificate: admin.cert, key: admin.key })
    try {
      assert.deepEqual(await only.send({ method: 'GET', path: '/api' }), { late: true })
    } finally {
      await only.close()
      busy.close()
    }
  })

  it('encodes the query, and sends the body of a DELETE', async () => {
    answer = (request, response) => request.pipe(response)
    const request = { method: 'DELETE', path: '/a', query: { labelSelector: 'a (b,ä)' }, body: { n: 'ä' } } as const
    assert.deepEqual(await transport.send(request), { n: 'ä' })
    assert.deepEqual(requests, ['DELETE /a?labelSelector=a%20(b%2C%C3%A4)'])
  })

  it('does not send a write again that a server may have seen, nor take half an answer', async () => {
    answer = (request) => request.socket.destroy()
    await assert.rejects(transport.send({ method: 'POST', path: '/a', body: {} }), { code: 'SHOAL_API_UNREACHABLE' })
    assert.deepEqual(requests, ['POST /a'])
    answer = (_, response) => response.write('{', () => response.destroy())
    await assert.rejects(transport.send({ method: 'GET', path: '/a' }), { code: 'ECONNRESET' })
  })

  it('ends a request and a watch with the reason of their signal', async () => {
    const reason = new Error('enough')
    const [early, late] = [new AbortController(), new AbortController()]
    answer = () => early.abort(reason)
    await assert.rejects(transport.send({ method: 'GET', path: '/a' }, early.signal), reason)
    answer = (_, response) => response.write('{"type":"ADDED","object":{}}\n')
    const events = transport.watch({ method: 'GET', path: '/w' }, late.signal)[Symbol.asyncIterator]()
    await events.next()
    late.abort(reason)
    await assert.rejects(events.next(), reason)
  })

  it('ends open and waiting requests when it is closed, and sends no more', async () => {
    answer = (_, response) => response.end()
    const send = (): Promise<unknown> => transport.send({ method: 'GET', path: '/a', isSticky: true })
    await send()
    answer = () => undefined
    const ended = Promise.all([assert.rejects(send()), assert.rejects(send())])
    await once(server, 'request')
    await transport.close()
    await ended
    await assert.rejects(send(), { code: 'SHOAL_API_UNREACHABLE' })
    assert.equal(requests.length, 2)
  })

  it('sends a write to the next address if a handshake hangs, and checks the name of the server', async () => {
    const { ca, server: { certificate, key } } = await testCertificates()
    const secure = createSecureServer({ cert: certificate, key }, (_, response) => response.end('{}'))
    const silent = createTcpServer((socket) => socket.resume())
    const servers: string[] = []
    for (const one of [silent, secure]) {
      await once(one.listen(0, '127.0.0.1'), 'listening')
      servers.push(`https://127.0.0.1:${(one.address() as AddressInfo).port}`)
    }
    const both = httpTransport({ servers, ca })
    const misnamed = httpTransport({ servers: servers.slice(1), ca, serverName: 'other.example.org' })
    try {
      assert.deepEqual(await both.send({ method: 'POST', path: '/a', body: {} }), {})
      const isMisnamed = (error: Error): boolean => /altnames/.test(String(error.cause))
      await assert.rejects(misnamed.send({ method: 'GET', path: '/a' }), isMisnamed)
    } finally {
      await Promise.all([both.close(), misnamed.close()])
      for (const one of [silent, secure]) one.close()
    }
  })

  it('says that a certificate or key is damaged, or that they are no pair, and closes', async () => {
    const { ca, admin, user } = await testCertificates()
    for (const [certificate, key] of [['x', admin.key], [admin.cert, 'x'], [admin.cert, user.key]] as const) {
      const broken = httpTransport({ servers: ['https://127.0.0.1:1'], ca, certificate, key })
      await assert.rejects(broken.send({ method: 'GET', path: '/api' }), { code: 'SHOAL_BAD_CREDENTIALS' })
      await broken.close()
    }
  })

  it('names all addresses when none answers', async () => {
    const lonely = httpTransport({ servers: ['http://127.0.0.1:1'], ca: '' })
    await assert.rejects(lonely.send({ method: 'GET', path: '/api' }), /no API server responded at http:\/\/127\.0\.0\.1:1/)
    await lonely.close()
  })
})
