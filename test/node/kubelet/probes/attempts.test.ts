// Single attempts of probes against real servers on this machine.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { createServer } from 'node:http'
import type { Server } from 'node:http'
import { createServer as createHttp2 } from 'node:http2'
import type { ServerHttp2Stream } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { newestRelease } from '../../../../node/base/releases.ts'
import { grpcAttempt, httpAttempt, portNumber, tcpAttempt } from '../../../../node/kubelet/probes/attempts.ts'
import { named } from '../../../support/kubelet/pod-fixtures.ts'

describe('kubelet / probes / attempts', () => {
  let server: Server
  let port: number
  let seen: { readonly [name: string]: unknown } = {}
  before(async () => {
    server = createServer((request, response) => {
      seen = { ...request.headers, url: request.url }
      if (request.url === '/slow') return
      const [, to] = /^\/to(.*)/.exec(request.url ?? '') ?? []
      if (to !== undefined) {
        response.writeHead(302, { location: to }).end('moved')
        return
      }
      response.writeHead(Number(/\d+/.exec(request.url ?? '')?.[0] ?? 200)).end('x'.repeat(20_000))
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const address: AddressInfo | string | null = server.address()
    port = typeof address === 'object' && address !== null ? address.port : 0
  })
  after(() => {
    server.closeAllConnections()
    server.close()
  })
  const get = (path: string, timeoutMs = 2_000): ReturnType<typeof httpAttempt> => httpAttempt({ port, path, httpHeaders: [{ name: 'X-Test', value: 'yes' }] }, port, '127.0.0.1', timeoutMs)

  it('takes 200 to 399 for success', async () => {
    deepEqual([(await get('/200')).ok, (await get('/302')).ok, (await get('/404')).ok], [true, true, false])
    equal((await get('/503')).message, 'HTTP probe failed with statuscode: 503')
  })
  it('follows redirects on the same host, and no further', async () => {
    deepEqual([(await get('/to/200')).ok, (await get('/to/503')).message], [true, 'HTTP probe failed with statuscode: 503'])
    equal((await get('/tohttp://example.org/503')).ok, true)
    equal((await get('/to/to/to/to/to/to/to/to/to/to/to/200')).message, `Get "http://127.0.0.1:${port}/to/200": stopped after 10 redirects`)
  })
  it('warns of a redirect that it does not follow, and quotes only the Pod itself', async () => {
    const path = '/tohttp://127.0.0.2/'
    deepEqual(await get(path), { ok: true, isWarning: true, message: 'Probe terminated redirects, Response body: moved' })
    const ofOtherHost = await httpAttempt({ port, path, host: '127.0.0.1' }, port, '127.0.0.3', 2_000)
    equal(ofOtherHost.message, 'Probe terminated redirects')
  })
  it('fails where the Pod names what nobody can ask for', async () => {
    match((await httpAttempt({ port, host: 'no host' }, port, '127.0.0.1', 1_000)).message, /^Get "http:\/\/no host:\d+\/": Invalid URL$/)
    match((await httpAttempt({ port, httpHeaders: [{ name: 'X', value: 'a\nb' }] }, port, '127.0.0.1', 1_000)).message, /Invalid character/)
  })
  it('says who it is and sends the probe\'s headers', async () => {
    await get('path')
    deepEqual([seen['user-agent'], seen['x-test'], seen['url']], [`kube-probe/${newestRelease}`, 'yes', '/path'])
  })
  it('gives up in time', async () => match((await get('/slow', 50)).message, /deadline exceeded/))
  it('opens connections', async () => {
    equal((await tcpAttempt(port, '127.0.0.1', 1_000)).ok, true)
    match((await tcpAttempt(1, '127.0.0.1', 1_000)).message, /dial tcp 127\.0\.0\.1:1/)
  })
  it('asks gRPC health services', async () => {
    const h2 = createHttp2()
    let status = 1
    h2.on('stream', (stream: ServerHttp2Stream) => {
      stream.respond({ ':status': 200, 'content-type': 'application/grpc' })
      stream.end(Buffer.from([0, 0, 0, 0, 2, 8, status]))
    })
    await new Promise<void>((resolve) => h2.listen(0, '127.0.0.1', resolve))
    const address: AddressInfo | string | null = h2.address()
    const at = typeof address === 'object' && address !== null ? address.port : 0
    equal((await grpcAttempt({ port: at }, '127.0.0.1', 1_000)).ok, true)
    status = 2
    equal((await grpcAttempt({ port: at, service: 'x' }, '127.0.0.1', 1_000)).message, 'service unhealthy')
    h2.close()
  })
  it('waits no longer for a gRPC service that never comes to an end, and keeps little of what it says', async () => {
    const h2 = createHttp2()
    let pieceBytes = 1
    let saidBytes = 0
    h2.on('stream', (stream: ServerHttp2Stream) => {
      stream.on('error', () => undefined)
      stream.respond({ ':status': 200 })
      const say = (): void => {
        if (stream.destroyed) return
        saidBytes += pieceBytes
        stream.write(Buffer.alloc(pieceBytes), () => setTimeout(say, 5))
      }
      say()
    })
    await new Promise<void>((resolve) => h2.listen(0, '127.0.0.1', resolve))
    const address: AddressInfo | string | null = h2.address()
    const at = typeof address === 'object' && address !== null ? address.port : 0
    match((await grpcAttempt({ port: at }, '127.0.0.1', 200)).message, /^timeout/)
    saidBytes = 0
    pieceBytes = 16_384
    equal((await grpcAttempt({ port: at }, '127.0.0.1', 5_000)).message, 'service unhealthy')
    ok(saidBytes < 1_000_000)
    h2.close()
  })
  it('finds ports by name', () => {
    const container = named('a', { ports: [{ name: 'http', containerPort: 8080 }] })
    deepEqual(['http', '90', 70, 'none'].map((each) => portNumber(container, each)), [8080, 90, 70, undefined])
  })
})
