// Real edge processes on loopback, under supervisors that come and go as daemons do.
import { deepEqual, equal, match, notEqual, ok, rejects } from 'node:assert/strict'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { Agent, createServer, type IncomingMessage, request, type ServerResponse } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { WebSocket, WebSocketServer } from 'ws'
import { required } from '../../../protocol/base/assert.ts'
import type { Clock } from '../../../node/base/clock.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { ControlServer } from '../../../node/control/control-server.ts'
import { currentPid } from '../../../node/edge/files.ts'
import type { EdgeOrder } from '../../../node/edge/messages.ts'
import { edgeProgram, EdgeSupervisor } from '../../../node/edge/supervisor.ts'
import type { Route } from '../../../node/ingress/proxy/routing.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import type { Program } from '../../../node/platform/detached/program.ts'
import { expecting } from '../../../node/platform/failures.ts'
import { hasEnded } from '../../../node/platform/process-table.ts'
import { createMetrics } from '../../../node/telemetry/metrics.ts'
import { eventually } from '../../support/eventually.ts'
import { reservePort } from '../../support/network/ports.ts'

const patienceMs = 60_000
const loopback = '127.0.0.1'
const name = 'web.default.svc.cluster.local'
const service = { metadata: {}, spec: { clusterIP: '10.96.0.9' } }
const zone: EdgeOrder = {
  kind: 'zone',
  news: {
    isWhole: true,
    entries: [{ namespace: 'default', name: 'web', service, slices: [] }],
    namespaces: new Map([['default', true]]),
    suspension: { nodes: new Set(), odd: false },
  },
}

describe('edge / supervisor', function () {
  this.timeout(2 * patienceMs)
  const metrics = createMetrics()
  const resolver = new Resolver({ tries: 1, timeout: patienceMs })
  const downloads: ServerResponse[] = []
  const backend = createServer(({ url }, answer) => {
    answer.write('here')
    if (url === '/download') downloads.push(answer)
    else answer.end()
  })
  let dataDirectory: string
  let directory: string
  let port: number
  let table: EdgeOrder
  let program: Program
  let supervisor: EdgeSupervisor | undefined
  /** Makes the supervisor's pings follow each other at once. */
  let isHurried = false

  const pid = (): number => required(currentPid(directory), 'an edge process')
  const ends = (ending: number): Promise<boolean> => eventually('its end', () => hasEnded(ending), patienceMs)

  function ask(path: string, agent: Agent | false = false): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      request({ host: loopback, port, path, agent, method: 'POST' }, resolve).on('error', reject).end()
    })
  }

  async function serves(agent?: Agent): Promise<boolean> {
    equal(await text(await ask('/', agent)), 'here')
    deepEqual(await resolver.resolve4(name), [service.spec.clusterIP])
    return true
  }

  const isUp = (): Promise<boolean> => serves().catch(expecting(['ECONNREFUSED'], false))

  /** Takes the place of the last daemon. */
  function startDaemon(changes: Partial<Program> = {}, orders = [zone, table]): EdgeSupervisor {
    const real = systemClock()
    const clock: Clock = { ...real, after: (delayMs, run) => real.after(isHurried ? 1 : delayMs, run) }
    const logger = { ...silentLogger, error: () => (isHurried = false) }
    supervisor?.stop()
    supervisor = new EdgeSupervisor({ clock, logger, metrics }, directory, { ...program, ...changes })
    for (const order of orders) supervisor.tellEach(() => order)
    supervisor.start()
    return supervisor
  }

  /** Fails if any request does during `work`, on new connections or on a kept one. */
  async function withVisitors(work: () => Promise<unknown>): Promise<void> {
    const over = new AbortController()
    const kept = new Agent({ keepAlive: true })
    const visit = async (agent?: Agent): Promise<void> => {
      while ((await serves(agent)) && !over.signal.aborted) await sleep(2)
    }
    await Promise.all([visit(), visit(kept), work().finally(() => over.abort())]).finally(() => kept.destroy())
  }

  before(async () => {
    dataDirectory = mkdtempSync(join(tmpdir(), 'shoal-edge-'))
    directory = join(dataDirectory, 'edge')
    writeFileSync(join(dataDirectory, 'cluster.json'), '')
    port = await reservePort()
    const [https, dnsPort, backendPort] = [await reservePort(), await reservePort(), await reservePort()]
    await once(backend.listen(backendPort, loopback), 'listening')
    new WebSocketServer({ server: backend }).on('connection', (socket) => socket.on('message', (m) => socket.send(m)))
    const target = { service: 'default/web', isHttp2: false, backends: [{ address: loopback, port: backendPort }] }
    const routes: Route[] = [{ ...target, host: '', path: '/', match: 'prefix', isDefault: false }]
    const ports = { http: port, https }
    table = { kind: 'ingress', order: { kind: 'table', table: { routes, certificates: [] }, ports } }
    const dns = { domain: 'cluster.local', dnsAddress: loopback, dnsPort }
    program = await edgeProgram({ directory, dataDirectory, nodeName: 'a', ...dns })
    resolver.setServers([`${loopback}:${dnsPort}`])
  })
  beforeEach(async () => {
    const started = startDaemon()
    await eventually('it to serve', () => started.hasServedDns && isUp(), patienceMs)
  })
  after(() => {
    supervisor?.stop()
    backend.close().closeAllConnections()
    rmSync(dataDirectory, { recursive: true })
  })

  it('serves without a daemon, and under one that has no tables yet', async () => {
    const before = pid()
    supervisor?.stop()
    await serves()
    const next = startDaemon({}, [])
    await eventually('its adoption', () => next.ingress.hasEarlierTable(), patienceMs)
    await serves()
    equal(pid(), before)
    await eventually('its metrics', async () => /dns_answers_total.source="cluster". [1-9]/.test(await metrics.text()))
  })

  it('a new build takes over without a failed request, and the old one finishes what is open', async () => {
    const old = pid()
    const download = await ask('/download')
    const chat = new WebSocket(`ws://${loopback}:${port}`)
    await once(chat, 'open')
    const session = connectHttp2(`http://${loopback}:${port}`)
    equal(await text(session.request()), 'here')
    program = { ...program, build: 'next' }
    await withVisitors(async () => {
      const next = startDaemon()
      await eventually('the takeover', () => next.isUp && pid() !== old, patienceMs)
      while (!session.closed && !session.destroyed) {
        equal(await text(session.request()), 'here')
      }
      chat.send('still')
      equal(String((await once(chat, 'message'))[0]), 'still')
      chat.close()
      downloads.pop()?.end(' to the end')
      equal(await text(download), 'here to the end')
      await ends(old)
    })
  })

  it('serves on if the new build does not start, or its daemon ends halfway', async () => {
    const old = pid()
    await withVisitors(async () => {
      const broken = startDaemon({ args: ['--eval', 'throw new Error()'] })
      match(await eventually('the failure', () => broken.problem, patienceMs), /did not start/)
      await eventually('repeated failures', () => broken.keepsFailing, patienceMs)
      equal(broken.isUp, false)
      const halfway = startDaemon({ build: 'halfway' }, [table])
      await new Promise((resolve) => halfway.ingress.follow(resolve, () => undefined))
      deepEqual([halfway.isUp, halfway.hasServedDns, halfway.keepsFailing], [false, true, false])
      halfway.stop()
      const sockets = (): number => readdirSync(directory).filter((file) => file.endsWith('.sock')).length
      await eventually('the end of the successor', () => sockets() === 1, patienceMs)
    })
    equal(pid(), old)
  })

  it("answers at a successor's other DNS port before that has a zone, until its own daemon is back", async () => {
    const dnsPort = await reservePort()
    const other = new Resolver({ tries: 1 })
    other.setServers([`${loopback}:${dnsPort}`])
    const answers = (): Promise<boolean> =>
      other.resolve4(name).then(Boolean, expecting(['ECONNREFUSED', 'ETIMEOUT'], false))
    const dns = { domain: 'cluster.local', dnsAddress: loopback, dnsPort }
    startDaemon(await edgeProgram({ directory, dataDirectory, nodeName: 'a', ...dns }), [])
    await eventually('an answer', answers, patienceMs)
    startDaemon()
    await eventually('the port to close', async () => !(await answers()), patienceMs)
    ok(await serves())
  })

  for (const signal of ['SIGKILL', 'SIGSTOP', 'SIGHUP']) {
    it(`another process serves after ${signal}`, async () => {
      const old = pid()
      isHurried = signal === 'SIGSTOP'
      process.kill(old, signal)
      await ends(old)
      await eventually('the next to serve', () => supervisor?.problem === undefined && isUp(), patienceMs)
      notEqual(pid(), old)
    })
  }

  it('gives its ports up only to a daemon of a version without edge processes', async () => {
    const [old, path] = [pid(), join(dataDirectory, 'shoal.sock')]
    let probes = 0
    supervisor?.stop()
    const starting = new ControlServer(path, () => ({ 'GET /state': () => Promise.resolve(++probes) }), silentLogger)
    await starting.start()
    await eventually('two probes', () => probes > 1, patienceMs).finally(() => starting.stop())
    ok(await serves())
    const older = createServer((_, answer) => answer.end('{}')).listen(path)
    await ends(old).finally(() => older.close())
    await rejects(ask('/'), { code: 'ECONNREFUSED' })
  })

  it('ends when its machine has left the cluster', async () => {
    const last = pid()
    supervisor?.stop()
    rmSync(join(dataDirectory, 'cluster.json'))
    await ends(last)
    deepEqual(readdirSync(directory), ['stderr'])
  })
})
