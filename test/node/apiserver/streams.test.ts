// exec, logs and port-forward by kubectl through the server to a stand-in for a kubelet, which speaks SPDY as the container
// runtime does: it answers a command's standard input in capitals, and what is forwarded as it came.
import { deepStrictEqual, match, rejects, strictEqual } from 'node:assert/strict'
import { once } from 'node:events'
import { IncomingMessage } from 'node:http'
import { createServer } from 'node:https'
import type { Server } from 'node:https'
import { connect, Socket } from 'node:net'
import type { AddressInfo } from 'node:net'
import { PassThrough } from 'node:stream'
import type { Duplex } from 'node:stream'
import { connect as connectTls } from 'node:tls'
import { WebSocket, WebSocketServer } from 'ws'
import { requestInfo } from '../../../node/apiserver/request-info.ts'
import { administrator, ApiFixture } from '../../support/api/api-fixture.ts'
import { restOver } from '../../support/api/rest.ts'
import { SpdyStandIn } from '../../support/api/spdy-stand-in.ts'
import type { KubeletEndpoint } from '../../../node/apiserver/kubelets/kubelet-connection.ts'
import { eventually } from '../../support/eventually.ts'
import { maxLongHeaderConnections } from '../../../node/apiserver/limits.ts'
import { Upgrades } from '../../../node/apiserver/streams/upgrades.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { serverHeaderBytes } from '../../../node/kubelet/limits.ts'
import { systemClock } from '../../../node/platform/clock.ts'

/** error, stdin, stdout, stderr in the order in which the API server opens them. */
function serveExec(socket: Duplex, head: Buffer, url: URL): void {
  const wantsInput = url.searchParams.get('input') === '1'
  const status = Buffer.from(JSON.stringify({ metadata: {}, status: 'Success' }))
  const finish = (spdy: SpdyStandIn, text: string): void => {
    const [error = 0, ...streams] = spdy.opened
    const [out = 0, ...others] = wantsInput ? streams.slice(1) : streams
    spdy.send(out, Buffer.from(text), true)
    for (const other of others) spdy.send(other, Buffer.alloc(0), true)
    spdy.send(error, status, true)
  }
  const expected = 2 + (wantsInput ? 1 : 0) + (url.searchParams.get('error') === '1' ? 1 : 0)
  let input = ''
  const spdy: SpdyStandIn = new SpdyStandIn(socket, head, () => {
    if (spdy.opened.length === expected && !wantsInput) finish(spdy, url.searchParams.getAll('command').join(' '))
  }, (_stream, bytes, fin) => {
    input += bytes.toString()
    if (fin) finish(spdy, input.toUpperCase())
  })
}

/** Two channels a port, each begun by the port's number; the first sends back what it gets. */
function servePorts(webSockets: WebSocketServer, request: IncomingMessage, socket: Duplex, head: Buffer, url: URL): void {
  webSockets.handleUpgrade(request, socket, head, (client) => {
    for (const [at, port] of url.searchParams.getAll('port').entries()) {
      for (const channel of [2 * at, 2 * at + 1]) client.send(Buffer.from([channel, Number(port) & 0xff, Number(port) >> 8]))
    }
    client.on('message', (data) => client.send(data))
  })
}

describe('apiserver / streams', function () {
  this.timeout(30_000)
  let fixture: ApiFixture
  let kubelet: Server
  let endpoint: KubeletEndpoint | undefined
  const webSockets = new WebSocketServer({ noServer: true })

  before(async () => {
    fixture = await ApiFixture.start({ endpoint: (node) => (node === 'n1' ? endpoint : undefined) })
    const serving = await fixture.serving()
    kubelet = createServer({ maxHeaderSize: serverHeaderBytes, cert: serving.certificate, key: serving.privateKey, ca: fixture.authority.certificate, requestCert: true, rejectUnauthorized: true })
    kubelet.on('request', (request, response) => {
      if ((request.url ?? '').includes('/broken/')) response.writeHead(404).end('container "c" not found in pod "broken"')
      else response.writeHead(200, { 'content-type': 'text/plain' }).end(`log of ${request.url}\n`)
    })
    kubelet.on('upgrade', (request, socket: Duplex, head: Buffer) => {
      const url = new URL(request.url ?? '/', 'https://kubelet')
      if (request.headers.upgrade === 'websocket') {
        servePorts(webSockets, request, socket, head, url)
        return
      }
      socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\nX-Stream-Protocol-Version: v4.channel.k8s.io\r\n\r\n')
      if (url.pathname.startsWith('/exec/')) serveExec(socket, head, url)
      else socket.pipe(socket)
    })
    await new Promise<void>((resolve) => kubelet.listen(0, '127.0.0.1', resolve))
    const { port } = kubelet.address() as AddressInfo
    endpoint = { host: '127.0.0.1', port, ca: fixture.authority.certificate, serverName: 'localhost', certificate: fixture.admin.certificate, privateKey: fixture.admin.privateKey }
    for (const name of ['talker', 'broken']) {
      await fixture.transport().send({ method: 'POST', path: '/api/v1/namespaces/default/pods', body: { metadata: { name }, spec: { nodeName: 'n1', containers: [{ name: 'c', image: 'i' }] } } })
      await fixture.transport().send({ method: 'PATCH', path: `/api/v1/namespaces/default/pods/${name}/status`, contentType: 'application/merge-patch+json', body: { status: { phase: 'Running' } } })
    }
  })

  after(async () => {
    await fixture.stop()
    kubelet.closeAllConnections()
    await new Promise((resolve) => kubelet.close(resolve))
  })

  it('logs come from the kubelet of the Pod\'s node', async () => {
    match(await fixture.kubectl.ok(['logs', 'talker', '--tail=5', '-f']), /log of \/containerLogs\/default\/talker\/c\?follow=true&tailLines=5/)
  })

  it('a refusal of the kubelet is the answer', async () => {
    const refused = await fixture.kubectl.run(['logs', 'broken'])
    match(refused.stderr, /container "c" not found in pod "broken"/)
  })

  it('exec gives the command\'s output', async () => {
    strictEqual(await fixture.kubectl.ok(['exec', 'talker', '--', 'say', 'this']), 'say this')
  })

  it('exec takes a command of almost 1 MiB, and refuses a longer one', async () => {
    const words = Array.from({ length: 10 }, () => 'x'.repeat(100_000))
    strictEqual(await fixture.kubectl.ok(['exec', 'talker', '--', ...words]), words.join(' '))
    strictEqual((await fixture.http('GET', `/version?${'x'.repeat(1024 * 1024)}`)).status, 431)
  })

  it('takes long headers on only so many connections without a certificate', async () => {
    const path = `/version?${'x'.repeat(20_000)}`
    const sockets: Duplex[] = []
    const askAnonymously = async (): Promise<string> => {
      const socket = connectTls({ host: '127.0.0.1', port: fixture.server.port, ca: fixture.authority.certificate, servername: 'localhost' })
      sockets.push(socket.on('error', () => socket.destroy()))
      socket.write(`GET ${path} HTTP/1.1\r\nhost: localhost\r\n\r\n`)
      return String(await once(socket, 'data')).slice(9, 12)
    }
    try {
      for (let open = 0; open < maxLongHeaderConnections; open++) strictEqual(await askAnonymously(), '200')
      strictEqual(await askAnonymously(), '431')
      strictEqual((await fixture.http('GET', path)).status, 200)
      sockets[0]?.destroy()
      await eventually('a free place', async () => (await askAnonymously()) === '200', 10_000)
    } finally {
      for (const socket of sockets) socket.destroy()
    }
  })

  it('exec -i passes standard input and its end', async () => {
    strictEqual(await fixture.kubectl.ok(['exec', '-i', 'talker', '--', 'cat'], 'hello\nworld\n'), 'HELLO\nWORLD\n')
  })

  it('exec -i passes much of it', async () => {
    const input = 'abcdefghij'.repeat(200_000)
    strictEqual((await fixture.kubectl.ok(['exec', '-i', 'talker', '--', 'cat'], input)).length, input.length)
  })

  it('exec for an older client is SPDY all the way', async () => {
    const answer = await new Promise<string>((resolve, reject) => {
      const socket = fixture.tls()
      let seen = ''
      socket.on('data', (chunk: Buffer) => {
        seen += chunk.toString('latin1')
        if (seen.includes('\r\n\r\n')) {
          socket.destroy()
          resolve(seen)
        }
      })
      socket.on('error', reject)
      socket.write('POST /api/v1/namespaces/default/pods/talker/exec?command=x&stdout=true HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\nX-Stream-Protocol-Version: v4.channel.k8s.io\r\nContent-Length: 0\r\n\r\n')
    })
    match(answer, /^HTTP\/1\.1 101 Switching Protocols/)
    match(answer, /X-Stream-Protocol-Version: v4\.channel\.k8s\.io/)
  })

  /** What a client in a browser or a script gets: every message until the server closes, or `most` of them. */
  const messages = (path: string, protocols: readonly string[], credentials: object = { cert: fixture.admin.certificate, key: fixture.admin.privateKey }, most = Infinity): Promise<readonly (string | Buffer)[]> => new Promise((resolve, reject) => {
    const socket = new WebSocket(`wss://127.0.0.1:${fixture.server.port}${path}`, [...protocols], { ca: fixture.authority.certificate, ...credentials })
    const seen: (string | Buffer)[] = []
    socket.on('message', (data: Buffer, isBinary) => {
      seen.push(isBinary ? data : data.toString())
      if (seen.length === most) socket.close()
    })
    socket.on('close', () => resolve(seen))
    socket.on('unexpected-response', (_, answer) => reject(new Error(`refused with ${answer.statusCode}`)))
    socket.on('error', reject)
  })

  it('exec over a WebSocket in every version: a status at the end, or silence, as bytes or as text', async () => {
    const path = '/api/v1/namespaces/default/pods/talker/exec?command=hi&stdout=true'
    const out = Buffer.from('\x01hi')
    deepStrictEqual(await messages(path, []), [out])
    deepStrictEqual(await messages(path, ['channel.k8s.io']), [out])
    deepStrictEqual(await messages(path, ['base64.channel.k8s.io']), ['1aGk='])
    const [, status] = await messages(path, ['v4.channel.k8s.io'])
    match(String(status), /^\x03{"metadata":{},"status":"Success"}$/)
  })

  it('exec takes standard input that a client in Python sends as text', async () => {
    const socket = new WebSocket(`wss://127.0.0.1:${fixture.server.port}/api/v1/namespaces/default/pods/talker/exec?command=cat&stdin=true&stdout=true`, ['v5.channel.k8s.io'], {
      ca: fixture.authority.certificate, cert: fixture.admin.certificate, key: fixture.admin.privateKey,
    })
    const out = new Promise<string>((resolve, reject) => {
      socket.on('message', (data: Buffer) => (data[0] === 1 ? resolve(data.toString('utf8', 1)) : undefined))
      socket.on('close', () => reject(new Error('it ended without output')))
      socket.on('error', reject)
    })
    socket.on('open', () => {
      socket.send('\x00ls\n')
      socket.send(Buffer.from([255, 0]))
    })
    strictEqual(await out, 'LS\n')
  })

  it('logs and watches come over a WebSocket, for a token that a browser can send', async () => {
    const log = '/api/v1/namespaces/default/pods/talker/log'
    match(String((await messages(log, ['binary.k8s.io']))[0]), /^log of \/containerLogs/)
    match(Buffer.from(String((await messages(log, ['base64.binary.k8s.io']))[0]), 'base64').toString(), /^log of /)
    await fixture.kubectl.ok(['create', 'rolebinding', 'viewer', '--clusterrole=view', '--serviceaccount=default:default'])
    const token = Buffer.from((await fixture.kubectl.ok(['create', 'token', 'default'])).trim()).toString('base64url')
    const bearer = `base64url.bearer.authorization.k8s.io.${token}`
    const watch = '/api/v1/namespaces/default/pods?watch=true&fieldSelector=metadata.name%3Dtalker'
    const [event] = await messages(watch, ['base64.binary.k8s.io', bearer], {}, 1)
    match(String(event), /^{"type":"ADDED","object":{"kind":"Pod"/)
    await rejects(messages('/api/v1/namespaces/default/secrets?watch=true', ['x', bearer], {}, 1), /refused with 403/)
    await rejects(messages(watch, [], {}, 1), /refused with 403/)
  })

  it('a client that breaks the protocol loses its watch, and nobody else notices', async () => {
    const answer = await new Promise<string>((resolve, reject) => {
      const socket = fixture.tls()
      let seen = ''
      socket.on('data', (chunk: Buffer) => {
        // A frame of a browser is masked; this one is not.
        if (seen === '') socket.write(Buffer.from('\x81\x01x', 'latin1'))
        seen += chunk.toString('latin1')
      })
      socket.on('close', () => resolve(seen))
      socket.on('error', reject)
      socket.write('GET /api/v1/pods?watch=true HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n')
    })
    match(answer, /^HTTP\/1\.1 101 Switching Protocols/)
    match(await fixture.kubectl.ok(['get', 'pods']), /talker/)
  })

  it('without rights there is no stream', async () => {
    const refused = await fixture.kubectl.run(['exec', 'talker', '--as', 'jane', '--', 'x'])
    match(refused.stderr, /cannot get resource "pods" in API group "" in the namespace "default"/)
    const exec = await fixture.http('POST', '/api/v1/namespaces/default/pods/talker/exec?command=x', { as: await fixture.user('jane', []) })
    match(exec.text, /cannot create resource \\"pods\/exec\\"/)
  })

  it('a WebSocket into a container takes the right to create, beside that to get', async () => {
    const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/default'
    for (const [name, verbs] of [['reader', ['get']], ['visitor', ['get', 'create']]] as const) {
      const rules = [{ apiGroups: [''], resources: ['pods/exec', 'pods/attach', 'pods/portforward'], verbs }]
      const binding = { metadata: { name }, roleRef: { kind: 'Role', name }, subjects: [{ kind: 'User', name }] }
      await fixture.transport().send({ method: 'POST', path: `${rbac}/roles`, body: { metadata: { name }, rules } })
      await fixture.transport().send({ method: 'POST', path: `${rbac}/rolebindings`, body: binding })
    }
    const enter = async (name: string, door: string): Promise<unknown> => {
      const { certificate, privateKey } = await fixture.user(name, [])
      return messages(`/api/v1/namespaces/default/pods/talker/${door}?command=x&stdout=true`, ['v4.channel.k8s.io'], { cert: certificate, key: privateKey })
    }
    for (const door of ['exec', 'attach', 'portforward']) await rejects(enter('reader', door), /refused with 403/)
    await enter('visitor', 'exec')
  })

  it('port-forward tunnels SPDY inside a WebSocket', async () => {
    const forwarding = fixture.kubectl.start(['port-forward', 'pod/talker', ':80'])
    const port = await new Promise<number>((resolve, reject) => {
      let seen = ''
      forwarding.stdout?.on('data', (chunk: Buffer) => {
        seen += chunk.toString()
        const found = /127\.0\.0\.1:(\d+) -> 80/.exec(seen)
        if (found !== null) resolve(Number(found[1]))
      })
      forwarding.stderr?.on('data', (chunk: Buffer) => reject(new Error(chunk.toString())))
      forwarding.on('exit', () => reject(new Error('kubectl port-forward ended')))
    })
    // The stand-in sends SPDY frames back as they came, which no client takes for an answer: that the connection to the
    // forwarded port is taken shows that the tunnel stands.
    await new Promise<void>((resolve, reject) => {
      const socket = connect(port, '127.0.0.1', () => {
        socket.destroy()
        resolve()
      })
      socket.on('error', reject)
    })
    forwarding.kill()
  })

  it('port-forward in channels, as clients in Python do it, is left to the container runtime', async () => {
    const socket = new WebSocket(`wss://127.0.0.1:${fixture.server.port}/api/v1/namespaces/default/pods/talker/portforward?ports=8080`, ['v4.channel.k8s.io'], {
      ca: fixture.authority.certificate, cert: fixture.admin.certificate, key: fixture.admin.privateKey,
    })
    const seen: Buffer[] = []
    socket.on('message', (data: Buffer) => {
      if (seen.push(data) === 3) socket.close()
    })
    socket.on('open', () => socket.send(Buffer.from('\x00ping')))
    await once(socket, 'close')
    strictEqual(socket.protocol, 'v4.channel.k8s.io')
    deepStrictEqual(seen, [Buffer.from([0, 0x90, 0x1f]), Buffer.from([1, 0x90, 0x1f]), Buffer.from('\x00ping')])
  })

  it('a client that hangs up before it is served leaves nothing open', async () => {
    let client = new PassThrough()
    let handled = 0
    const storage = fixture.server.storage
    const upgrades = new Upgrades({
      front: { upgraded: (_sender, _asked, _socket, serve) => serve(administrator), enter: () => () => undefined },
      handler: {
        requestInfo,
        authorize: () => void client.destroy(),
        handle: () => {
          handled++
          return Promise.reject(new Error('nobody is there'))
        },
      },
      aggregation: { serviceOf: () => undefined, raise: () => Promise.reject(new Error('nobody is asked')) },
      rest: restOver(storage, systemClock()), kubelets: { endpoint: () => endpoint }, renderer: { storage, nowMs: () => Date.now() }, logger: silentLogger,
    })
    const ask = (url: string, upgrade: string): Promise<void> => {
      client = new PassThrough()
      return upgrades.handle(Object.assign(new IncomingMessage(new Socket()), { url, method: 'GET', headers: { upgrade } }), client, Buffer.alloc(0))
    }
    await ask('/api/v1/pods?watch=true', 'websocket')
    strictEqual(handled, 0)
    const reached = once(kubelet, 'upgrade')
    const asked = ask('/api/v1/namespaces/default/pods/talker/attach?stdout=true', 'SPDY/3.1')
    const [, socket] = await reached
    await once(socket, 'close')
    await asked
  })
})
