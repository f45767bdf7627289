// One server of `bench proxy` as a process of its own, so that what is measured shares no loop with what measures: the backend,
// a plain reverse proxy as one writes it with node:http, the Ingress proxy, a UDP echo, or the DNS server. It prints its port and serves
// until it is killed.
import { createSocket } from 'node:dgram'
import { readFileSync } from 'node:fs'
import { Agent, createServer, request } from 'node:http'
import { type AddressInfo, createServer as createNetServer, type Server } from 'node:net'
import { join } from 'node:path'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import { DnsServer } from '../../../node/network/dns/server.ts'
import { IngressServer } from '../../../node/ingress/proxy/server.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { reservePort } from '../../support/network/ports.ts'

const here = '127.0.0.1'
const [role = '', backendPort = '0', certificateFolder] = process.argv.slice(2)
const page = `<!doctype html>\n<title>Shoal</title>\n<h1>${'x'.repeat(400)}</h1>\n`

const say = (port: number): void => void process.stdout.write(`${port}\n`)

function listen(server: Server): void {
  server.listen(0, here, () => say((server.address() as AddressInfo).port))
}

/** Sends the page for whatever it reads. It leaves the processor to the clients of TLS, so that the proxy is what bounds a round. */
function bareBackend(): Server {
  const answer = Buffer.from(`HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nContent-Length: ${page.length}\r\n\r\n${page}`)
  return createNetServer({ noDelay: true }, (socket) => socket.on('data', () => socket.write(answer)).on('error', () => socket.destroy()))
}

/** What everybody writes first: the same request to the other side, the same answer back. */
function plainProxy(port: number): ReturnType<typeof createServer> {
  const agent = new Agent({ keepAlive: true })
  return createServer((incoming, outgoing) => {
    const upstream = request({ host: here, port, method: incoming.method ?? 'GET', path: incoming.url ?? '/', headers: incoming.headers, agent }, (answer) => {
      outgoing.writeHead(answer.statusCode ?? 502, answer.headers)
      answer.pipe(outgoing)
    })
    upstream.on('error', () => outgoing.destroy())
    incoming.pipe(upstream)
  })
}

/** With a folder that holds a certificate, it prints its port for TLS. */
async function ingress(port: number): Promise<void> {
  const server = new IngressServer(() => undefined)
  await server.start({ http: 0, https: 0 })
  const pairIn = (folder: string) => ({ certificate: readFileSync(join(folder, 'tls.crt'), 'utf8'), key: readFileSync(join(folder, 'tls.key'), 'utf8') })
  const certificates = certificateFolder === undefined ? [] : [{ hosts: ['web.test'], ingress: 'default/web', secret: 'web', ...pairIn(certificateFolder) }]
  server.use({ routes: [{ host: 'web.test', path: '/', match: 'prefix', isDefault: false, isHttp2: false, service: 'default/web', backends: [{ address: here, port }] }], certificates })
  say(certificateFolder === undefined ? server.ports().http : server.ports().https)
}

async function dns(): Promise<void> {
  const view = {
    domain: 'cluster.local', slices: () => [], hasNamespace: () => true, serviceByAddress: () => undefined, namedEndpoint: () => undefined,
    service: (namespace: string, name: string) => ({ metadata: { name, namespace }, spec: { clusterIP: '10.96.0.80' } }),
    trusted: <E>(endpoints: readonly E[]): readonly E[] => endpoints,
  }
  // It listens by TCP too, where a port that the kernel chose for UDP may be taken.
  const port = await reservePort()
  const server = new DnsServer({ view: () => view, version: () => 1, clock: systemClock(), logger: silentLogger, metrics: noMetrics }, { address: here, port, upstreams: () => [] })
  await server.start()
  say(server.port())
}

/** The least that a DNS server does: each datagram goes back as it came. */
function echo(): void {
  // As the DNS server does, it spares each answer Node's look-up of an address that is one already.
  const socket = createSocket({ type: 'udp4', lookup: (address, _options, callback) => callback(null, address, 4) })
  socket.on('message', (message, from) => socket.send(message, from.port, from.address))
  socket.bind(0, here, () => say(socket.address().port))
}

switch (role) {
  case 'backend': listen(createServer((_, outgoing) => outgoing.writeHead(200, { 'content-type': 'text/html', 'content-length': page.length }).end(page))); break
  case 'bare': listen(bareBackend()); break
  case 'plain': listen(plainProxy(Number(backendPort))); break
  case 'ingress': await ingress(Number(backendPort)); break
  case 'echo': echo(); break
  case 'dns': await dns(); break
  default: throw new Error(`there is no part ${role}`)
}
