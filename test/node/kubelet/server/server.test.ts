// The kubelet's server over TLS: certificates, plain answers, uploads, and streams passed through to the runtime's address.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { Agent, request } from 'node:https'
import { createServer } from 'node:net'
import type { AddressInfo, Server, Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { ClusterClock } from '../../../../node/base/cluster-clock.ts'
import { silentLogger } from '../../../../node/base/logger.ts'
import { kubeletCannotListen } from '../../../../node/kubelet/errors.ts'
import { refusedDeed } from '../../../../node/identity/deeds.ts'
import type { Machine } from '../../../../node/identity/deeds.ts'
import { isAllowed, isMachine } from '../../../../node/kubelet/server/access.ts'
import type { Access, MachineRefusal } from '../../../../node/kubelet/server/access.ts'
import { KubeletServer, type ServerDeps } from '../../../../node/kubelet/server/server.ts'
import type { MachineStats } from '../../../../node/kubelet/stats/summary.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { FakeRuntime } from '../../../support/kubelet/fake-runtime.ts'
import { keptFor } from '../../../support/network/kept-for.ts'
import { makeContainer, makePod, makeSandbox } from '../../../support/kubelet/pod-fixtures.ts'
import { testCertificates } from '../../../support/identity/test-certificates.ts'
import type { TestCertificates } from '../../../support/identity/test-certificates.ts'

const portOf = (server: Server): number => {
  const address: AddressInfo | string | null = server.address()
  return typeof address === 'object' && address !== null ? address.port : 0
}

const stats: MachineStats = { nodeName: 'n1', node: { atMs: 1_000, windowMs: 5_000, cpuNanos: 2_000_000_000, cpuNanoCores: 4_000_000, memoryBytes: 1024 }, containers: [] }

const images: ServerDeps['images'] = {
  partOf: (image, layer) => Promise.resolve(image !== 'web@1' ? undefined : layer === undefined ? '["index"]' : Readable.from(['lay', 'er'])),
  holdings: () => Promise.resolve({ architecture: 'arm64', images: [{ name: 'web:1' }] }),
  take: (image, from) => (from === 'cat' ? Promise.resolve() : Promise.reject(new TypeError(`${from} lacks ${image}`))),
}

const texts = { images, containerMetrics: () => Promise.resolve('containers 1\n'), probeMetrics: () => 'probes 1\n', healthMetrics: () => 'health 1\n' }

let machineRefusal: MachineRefusal = () => undefined

/** Administrators may do everything, machines what is said of them, and the holder of a token may read metrics. */
const access: Access = {
  refusal: ({ subject, alternativeNames, authorization, kind, image }) => {
    if (isMachine(subject)) {
      const reason = machineRefusal({ commonName: String(subject?.CN), alternativeNames }, kind, image)
      return Promise.resolve(reason === undefined ? undefined : { httpStatus: 403, reason: `Forbidden (${reason})` })
    }
    if (isAllowed(subject) || (authorization === 'Bearer good' && kind === 'metrics')) return Promise.resolve(undefined)
    return Promise.resolve(subject === undefined ? { httpStatus: 401, reason: 'Unauthorized' } : { httpStatus: 403, reason: `not ${String(subject.CN)}` })
  },
}

describe('kubelet / server', () => {
  const clock = new ClusterClock(systemClock())
  const runtime = new FakeRuntime(clock)
  let certificates: TestCertificates
  let server: KubeletServer
  let upstream: Server
  let loaded = ''
  let upstreamHead = ''
  const logs = mkdtempSync(join(tmpdir(), 'shoal-logs-'))

  before(async () => {
    certificates = await testCertificates()
    runtime.containers.set('c', makeContainer({ id: 'c' }))
    server = new KubeletServer({
      access, runtime, clock, logger: silentLogger, metrics: { text: () => Promise.resolve('kubelet_running_pods 1\n') }, waitEndpointOut: (address) => Promise.resolve(address === '10.0.0.1'), pods: () => [makePod()], logFolder: () => logs, pastUse: () => ({ spanMs: 0, node: [], pods: {} }), stats: () => stats, ...texts,
      loadImage: async (archive: Readable) => {
        for await (const chunk of archive) loaded += String(chunk)
      },
      volumes: { archive: () => Promise.reject(new TypeError('no volume')), replace: () => Promise.resolve(), revert: () => Promise.resolve(0) }, archiveOf: (image) => Promise.resolve(image === 'web:1' ? () => Promise.resolve(Readable.from(['arch', 'ive'])) : undefined),
      packageFile: (hash) => (hash === 'ab' ? join(logs, 'package') : undefined),
    }, { port: 0, listenAddress: '127.0.0.1', certificates: certificates.server })
    await server.start()
    upstream = createServer((socket: Socket) => {
      socket.once('data', (chunk) => {
        upstreamHead = chunk.toString()
        socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n\r\n')
        socket.on('data', (more) => socket.write(`echo ${more.toString()}`))
      })
    })
    await new Promise<void>((resolve) => upstream.listen(0, '127.0.0.1', resolve))
    runtime.execUrl = () => Promise.resolve(`http://127.0.0.1:${portOf(upstream)}/exec/token`)
  })
  after(async () => {
    upstream.close()
    await server.stop()
    await server.stop()
    rmSync(logs, { recursive: true, force: true })
  })

  it('names a port that is taken', async () => {
    const second = new KubeletServer({
      access, runtime, clock, logger: silentLogger, metrics: { text: () => Promise.resolve('kubelet_running_pods 1\n') }, waitEndpointOut: () => Promise.resolve(true), pods: () => [], logFolder: () => '/nowhere', pastUse: () => ({ spanMs: 0, node: [], pods: {} }), stats: () => stats, ...texts, loadImage: () => Promise.resolve(), volumes: { archive: () => Promise.reject(new TypeError('no volume')), replace: () => Promise.resolve(), revert: () => Promise.resolve(0) }, archiveOf: () => Promise.resolve(undefined),
    }, { port: server.port(), listenAddress: '127.0.0.1', certificates: certificates.server })
    await rejects(second.start(), kubeletCannotListen.is)
  })

  const ask = (path: string, client: object = certificates.admin, body?: string): Promise<string> => new Promise((resolve, reject) => {
    const outgoing = request({ host: '127.0.0.1', port: server.port(), path, method: body === undefined ? 'GET' : 'POST', agent: false, ...client }, (response) => {
      let text = ''
      response.on('data', (chunk: Buffer) => {
        text += chunk.toString()
      })
      response.on('end', () => resolve(`${response.statusCode} ${text.trim()}`))
    })
    outgoing.on('error', reject)
    outgoing.end(body)
  })

  it('answers whoever has the right certificate', async () => {
    equal(await ask('/metrics'), '200 kubelet_running_pods 1')
    equal(await ask('/metrics', certificates.user), '403 not jane')
    equal(await ask('/healthz'), '200 ok')
    equal(await ask('/healthz', certificates.user), '403 not jane')
    match(await ask('/stats/summary'), /^200 .*"nodeName":"n1".*"usageNanoCores":4000000/)
    match(await ask('/metrics/resource'), /node_cpu_usage_seconds_total 2 1000/)
    deepEqual(await Promise.all(['cadvisor', 'probes', 'slis'].map((path) => ask(`/metrics/${path}`))), ['200 containers 1', '200 probes 1', '200 health 1'])
    match(await ask('/pods'), /^200 .*"kind":"PodList"/)
    equal(await ask('/shoal/endpoint-out?ip=10.0.0.1'), '200 {"out":true}')
    equal(await ask('/shoal/endpoint-out?ip=10.0.0.2'), '200 {"out":false}')
    match(await ask('/nothing'), /^404/)
  })
  it('lists the Pods that the runtime runs', async () => {
    runtime.sandboxes.set('s0', { ...makeSandbox(), address: '' })
    runtime.sandboxes.set('s1', { ...makeSandbox({ id: 's1', podName: 'ended', ready: false }), address: '' })
    const answer = await ask('/runningpods/')
    runtime.sandboxes.clear()
    const metadata = { name: 'web', namespace: 'default', uid: 'uid-1' }
    const items = [{ metadata, spec: { containers: [{ name: 'main', image: makeContainer().image }] } }]
    equal(answer, `200 ${JSON.stringify({ kind: 'PodList', apiVersion: 'v1', metadata: {}, items })}`)
  })
  it('says which images it holds, gives their parts, and takes a copy', async () => {
    equal(await ask('/shoal/held-images'), '200 {"architecture":"arm64","images":[{"name":"web:1"}]}')
    equal(await ask('/shoal/image-part?name=web@1'), '200 ["index"]')
    equal(await ask('/shoal/image-part?name=web@1&layer=sha256:1'), '200 layer')
    equal(await ask('/shoal/image-part?name=web@2'), '404 this node does not have web@2')
    equal(await ask('/shoal/image-copy?name=web@2&from=cat', certificates.admin, ''), '200 {"kept":true}')
    equal(await ask('/shoal/image-copy?name=web@2&from=dog', certificates.admin, ''), '500 dog lacks web@2')
    match(await ask('/shoal/image-copy?name=web@2&from=cat'), /^405/)
  })
  it('answers the holder of a token, and goes by no certificate that the CA has not signed', async () => {
    const stranger = await testCertificates()
    const token = { ca: certificates.ca, headers: { authorization: 'Bearer good' } }
    equal(await ask('/metrics', token), '200 kubelet_running_pods 1')
    equal(await ask('/metrics', { ca: certificates.ca }), '401 Unauthorized')
    equal(await ask('/metrics', { ...stranger.admin, ca: certificates.ca }), '401 Unauthorized')
    equal(await ask('/metrics', { ...stranger.admin, ...token }), '200 kubelet_running_pods 1')
  })
  it('keeps a connection for a scraper that comes every minute', async () => {
    equal(await keptFor({ host: '127.0.0.1', port: server.port(), path: '/metrics', ...certificates.admin }), 'timeout=90')
  })
  it('takes a new authority without a restart, and the old one no more', async () => {
    const next = await testCertificates()
    server.renew(next.server)
    try {
      equal(await ask('/healthz', next.admin), '200 ok')
      equal(await ask('/healthz', { ...certificates.admin, ca: next.ca }), '401 Unauthorized')
    } finally {
      server.renew(certificates.server)
    }
  })
  it('trusts no certificate more because its session goes on', async () => {
    const stranger = await testCertificates()
    for (const client of [{ ...stranger.admin, ca: certificates.ca }, { ca: certificates.ca }]) {
      const agent = new Agent({ keepAlive: false, maxCachedSessions: 1 })
      for (let i = 0; i < 3; i++) equal(await ask('/metrics', { ...client, agent }), '401 Unauthorized')
    }
    const agent = new Agent({ keepAlive: false, maxCachedSessions: 1 })
    for (let i = 0; i < 3; i++) equal(await ask('/metrics', { ...certificates.admin, agent }), '200 kubelet_running_pods 1')
  })
  it('asks who belongs to the cluster now before it does anything for a machine', async () => {
    const machines: Machine[] = [{ peer: 'P2', name: 'n2', role: 'peer' }, { peer: 'P3', name: 'n3', role: 'witness' }]
    machineRefusal = (certificate, kind, image) => refusedDeed(certificate, kind, machines, () => image === 'web:1')
    writeFileSync(join(logs, 'package'), 'package')
    const [peer, witness, impostor] = await Promise.all([certificates.machine('n2', 'P2'), certificates.machine('n3', 'P3'), certificates.machine('n2', 'P1')])
    // What n1 serves with is signed by the same CA, and good for clients too.
    const serving = { cert: certificates.server.certificate, key: certificates.server.key, ca: certificates.ca }
    for (const path of ['/metrics', '/shoal/image?name=web:1', '/shoal/package?hash=ab']) {
      const answers = await Promise.all([peer, witness, impostor, serving].map(async (client) => (await ask(path, client)).slice(0, 3)))
      deepEqual(answers, ['200', path.includes('package') ? '200' : '403', '403', '403'], path)
    }
    machines.splice(0, 2, { peer: 'P2', name: 'n2', role: 'guest' })
    equal(await ask('/shoal/image?name=web:1', peer), '200 archive')
    match(await ask('/shoal/image?name=web:2', peer), /^403 Forbidden \(n2 is a guest, which may only ask for what its own Pods need\)/)
    machines.length = 0
    match(await ask('/metrics', peer), /^403 Forbidden \(the certificate of system:node:n2 is of no machine/)
    machineRefusal = () => undefined
  })
  it('finds nothing at paths that cannot be read', async () => {
    equal(await ask('//'), '404 there is nothing at this path')
    equal(await ask('/exec/%/a/b'), '404 there is nothing at this path')
  })
  it('takes image archives', async () => {
    equal(await ask('/shoal/images', certificates.admin, 'archive'), '200 {"loaded":true}')
    equal(loaded, 'archive')
    match(await ask('/shoal/images'), /^405/)
  })
  it('hands on an image that was loaded here', async () => {
    equal(await ask('/shoal/image?name=web:1'), '200 archive')
    equal(await ask('/shoal/image?name=other:1'), '404 other:1 was not loaded here')
  })
  it('hands on a package of Shoal', async () => {
    writeFileSync(join(logs, 'package'), 'package')
    equal(await ask('/shoal/package?hash=ab'), '200 package')
    equal(await ask('/shoal/package?hash=cd'), '404 this node does not have the package')
    match(await ask('/shoal/package?hash=ab', certificates.user), /^403/)
  })
  it('says why there is no log', async () => {
    equal(await ask('/containerLogs/default/web/none'), '404 container "none" not found in pod "web"')
    equal(await ask('/containerLogs/default/none/main'), '404 pod "none" not found')
    equal(await ask('/containerLogs/default/web/main?previous=true'), '400 previous terminated container "main" in pod "web" not found')
  })
  it('sends a long log to a slow reader, and waits for it in one way at a time', async () => {
    const text = `2026-01-01T00:00:00.000000000Z stdout F ${'x'.repeat(10_000)}\n`
    mkdirSync(join(logs, 'main'))
    writeFileSync(join(logs, 'main/0.log'), text.repeat(300))
    const warnings: Error[] = []
    const warn = (warning: Error): number => warnings.push(warning)
    process.on('warning', warn)
    equal((await ask('/containerLogs/default/web/main')).length, '200 '.length + 300 * 10_001 - 1)
    process.off('warning', warn)
    deepEqual(warnings, [])
  })
  it("counts the last seconds of a log by the machine's clock, which has stamped it", async () => {
    const line = (agoMs: number, words: string): string => `${new Date(Date.now() - agoMs).toISOString()} stdout F ${words}\n`
    mkdirSync(join(logs, 'main'), { recursive: true })
    writeFileSync(join(logs, 'main/0.log'), line(1_200_000, 'old') + line(0, 'new'))
    clock.follow(Date.now() + 3_600_000 - clock.bootMs())
    try {
      equal(await ask('/containerLogs/default/web/main?sinceSeconds=600'), '200 new')
    } finally {
      clock.follow(undefined)
    }
  })
  it('passes a stream through, both ways, and its ends', async () => {
    const answer = await new Promise<string>((resolve, reject) => {
      const outgoing = request({
        host: '127.0.0.1', port: server.port(), path: `/exec/default/web/main?command=${'x'.repeat(1024 * 1024)}&output=1`, method: 'POST', ...certificates.admin, agent: false,
        headers: { connection: 'Upgrade', upgrade: 'SPDY/3.1', 'x-stream-protocol-version': 'v4.channel.k8s.io' },
      })
      outgoing.on('upgrade', (response, socket) => {
        socket.on('data', (chunk: Buffer) => {
          socket.destroy()
          resolve(`${response.statusCode} ${chunk.toString()}`)
        })
        socket.write('hello')
      })
      outgoing.on('error', reject)
      outgoing.end()
    })
    equal(answer, '101 echo hello')
    match(upstreamHead, /^POST \/exec\/token HTTP\/1\.1\r\n/)
    deepEqual([/x-stream-protocol-version: v4\.channel\.k8s\.io/i.test(upstreamHead), /host: 127\.0\.0\.1/i.test(upstreamHead)], [true, true])
  })
  it('refuses streams to what does not run', async () => {
    const status = await new Promise<number>((resolve, reject) => {
      const outgoing = request({ host: '127.0.0.1', port: server.port(), path: '/exec/default/none/main', method: 'POST', ...certificates.admin, agent: false, headers: { connection: 'Upgrade', upgrade: 'SPDY/3.1' } })
      outgoing.on('response', (response) => {
        response.resume()
        resolve(response.statusCode ?? 0)
      })
      outgoing.on('error', reject)
      outgoing.end()
    })
    equal(status, 404)
  })
})
