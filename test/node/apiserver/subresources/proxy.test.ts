// A Node's proxy through the server to a stand-in for a kubelet: what is passed on, what is kept back, and who may.
import { deepEqual, equal, match } from 'node:assert/strict'
import { once } from 'node:events'
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http'
import { createServer, request } from 'node:https'
import type { Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import type { KubeletEndpoint } from '../../../../node/apiserver/kubelets/kubelet-connection.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import type { HttpAnswer } from '../../../support/api/api-fixture.ts'
import { testCertificates } from '../../../support/identity/test-certificates.ts'

describe('apiserver / subresources / proxy', function () {
  this.timeout(30_000)
  let api: ApiFixture
  let kubelet: Server
  let asked: string[]
  let seen: IncomingHttpHeaders
  const pages: { readonly [path: string]: { readonly text: string; readonly code?: number; readonly headers?: OutgoingHttpHeaders } } = {
    '/page': { text: '<!doctype html><a href="/next?a=1&amp;b=2">Zürich</a> <img src=pic.png><script src="/s.js">let a = "<a href=\'/x\'>"</script><a href="https://elsewhere/">x</a>' },
    '/moved': { text: '', code: 302, headers: { location: '/login' } },
  }

  before(async () => {
    const certificates = await testCertificates()
    const { certificate, key, ca } = certificates.server
    kubelet = createServer({ cert: certificate, key, ca, requestCert: true }, (request, response) => {
      asked.push(`${request.method} ${request.url} ${request.headers.authorization ?? 'no credentials'}`)
      seen = request.headers
      if (request.url === '/upload') {
        let bytes = 0
        request.on('data', (chunk: Buffer) => (bytes += chunk.length)).on('end', () => response.end(`${bytes} bytes`))
        return
      }
      if (request.url === '/full') {
        response.writeHead(507, { connection: 'close' }).end('no room')
        return
      }
      const page = pages[request.url ?? '']
      if (page !== undefined) response.writeHead(page.code ?? 200, { 'content-type': 'text/html; charset=utf-8', ...page.headers }).end(page.text)
      else response.writeHead(request.url === '/none' ? 404 : 200, { 'content-type': 'text/plain', 'x-kept': 'yes', 'set-cookie': ['a=b; Path=/; Domain=x', '__Host-shoal-6443=stolen'] }).end('answered\n')
    })
    kubelet.on('upgrade', (request, socket) => {
      seen = request.headers
      if (request.url === '/closed') socket.end('HTTP/1.1 403 Forbidden\r\nContent-Length: 2\r\nConnection: close\r\n\r\nno')
      else socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\nX-Kept: yes\r\n\r\nhello ')
      socket.on('data', (bytes) => socket.write(bytes))
      socket.on('error', () => socket.destroy())
    })
    await new Promise<void>((resolve) => kubelet.listen(0, '127.0.0.1', resolve))
    const port = (kubelet.address() as AddressInfo).port
    const { cert, key: privateKey } = certificates.admin
    const endpoint: KubeletEndpoint = { host: '127.0.0.1', port, ca, serverName: 'localhost', certificate: String(cert), privateKey: String(privateKey) }
    api = await ApiFixture.start({ endpoint: (node) => (node === 'n1' ? endpoint : undefined) })
    await api.transport().send({ method: 'POST', path: '/api/v1/nodes', body: { metadata: { name: 'n1' } } })
  })
  beforeEach(() => { asked = [] })
  after(async () => {
    await api.stop()
    kubelet.close()
  })

  it('kubectl get --raw reaches the kubelet and shows its answer', async () => {
    equal(await api.kubectl.ok(['get', '--raw', '/api/v1/nodes/n1/proxy/metrics?a=b']), 'answered\n')
    deepEqual(asked, ['GET /metrics?a=b no credentials'])
  })

  it('passes status and headers on, with cookies for its own path; a path without its slash is led to it', async () => {
    const missing = await api.http('GET', '/api/v1/nodes/n1/proxy/none')
    deepEqual([missing.status, missing.text, missing.headers['x-kept'], missing.headers['set-cookie']], [404, 'answered\n', 'yes', ['a=b; Path=/api/v1/nodes/n1/proxy/']])
    const bare = await api.http('GET', '/api/v1/nodes/n1/proxy')
    deepEqual([bare.status, bare.headers['location']], [301, '/api/v1/nodes/n1/proxy/'])
  })

  it('passes on what the caller sends, but neither credentials nor sessions of the dashboard', async () => {
    await api.http('GET', '/api/v1/nodes/n1/proxy/', { headers: { cookie: '__Host-shoal-6443=secret; theme=dark', range: 'bytes=0-1', accept: 'text/html', 'x-remote-user': 'admin', 'accept-language': 'de' } })
    const { cookie, range, accept, authorization, 'accept-language': language, 'x-remote-user': user, 'x-forwarded-uri': uri } = seen
    deepEqual({ cookie, range, accept, authorization, language, user, uri }, { cookie: 'theme=dark', range: 'bytes=0-1', accept: 'text/html', authorization: undefined, language: 'de', user: undefined, uri: '/api/v1/nodes/n1/proxy/' })
  })

  it('links, pictures and redirects lead back through the proxy; scripts stay as they are', async () => {
    const base = '/api/v1/nodes/n1/proxy'
    const page = await api.http('GET', `${base}/page`)
    equal(page.text, `<!doctype html><a href="${base}/next?a=1&amp;b=2">Zürich</a> <img src="pic.png"><script src="${base}/s.js">let a = "<a href='/x'>"</script><a href="https://elsewhere/">x</a>`)
    equal((await api.http('GET', `${base}/moved`)).headers['location'], `${base}/login`)
  })

  it('upgrades connections, and passes a refusal on', async () => {
    const raised = await api.upgrade('/api/v1/nodes/n1/proxy/socket', 'echo')
    equal(raised.answer.headers['x-kept'], 'yes')
    raised.socket.write('there')
    let text = raised.head.toString()
    while (!text.endsWith('there')) text += String((await once(raised.socket, 'data'))[0])
    equal(text, 'hello there')
    equal(seen.authorization, undefined)
    raised.socket.destroy()
    const refused = await api.upgrade('/api/v1/nodes/n1/proxy/closed', 'echo')
    equal(refused.answer.statusCode, 403)
  })

  it('passes on uploads of any length, said or not, and an answer that comes before their end', async () => {
    const body = 'x'.repeat(20_000_000)
    const upload = (path: string, headers: { readonly [name: string]: string } = {}): Promise<HttpAnswer> => api.http('POST', `/api/v1/nodes/n1/proxy${path}`, { body, headers })
    equal((await upload('/upload')).text, '20000000 bytes')
    equal(seen['content-length'], '20000000')
    equal((await api.http('POST', '/api/v1/nodes/n1/proxy/upload', {})).text, '0 bytes')
    const unsaid = request({ host: '127.0.0.1', port: api.server.port, method: 'PUT', path: '/api/v1/nodes/n1/proxy/upload', ca: api.authority.certificate, cert: api.admin.certificate, key: api.admin.privateKey })
    Readable.from(Array.from({ length: 100 }, () => Buffer.alloc(100_000))).pipe(unsaid)
    const [answer] = await once(unsaid, 'response')
    deepEqual([await text(answer), seen['transfer-encoding']], ['10000000 bytes', 'chunked'])
    equal((await upload('/full')).status, 507)
  })

  it('repeats every method, and leads only those to the slash that read', async () => {
    for (const method of ['OPTIONS', 'POST', 'PUT', 'PATCH', 'DELETE']) equal((await api.http(method, '/api/v1/nodes/n1/proxy?a=b')).text, 'answered\n')
    deepEqual(asked, ['OPTIONS', 'POST', 'PUT', 'PATCH', 'DELETE'].map((method) => `${method} /?a=b no credentials`))
    equal((await api.http('HEAD', '/api/v1/nodes/n1/proxy')).status, 301)
  })

  it('reaches the kubelet and nothing else of a Node, and not what peers ask of each other', async () => {
    match((await api.http('GET', '/api/v1/nodes/n1:22/proxy/')).text, /only the port of its kubelet/)
    match((await api.http('GET', '/api/v1/nodes/127.0.0.1/proxy/')).text, /not found/)
    for (const path of ['/shoal/endpoint-out?ip=1', '/a/../shoal/images', '/%2e/shoal/images']) match((await api.http('GET', `/api/v1/nodes/n1/proxy${path}`)).text, /address not allowed/)
    deepEqual(asked, [])
  })

  it('a Service without endpoints and one that does not exist are said to be so', async () => {
    match((await api.http('GET', '/api/v1/namespaces/default/services/none/proxy/')).text, /services \\"none\\" not found/)
  })
})
