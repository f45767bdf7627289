// What the network costs: a new connection through a ClusterIP beside one straight to the same Pod, with one Service and with ten
// thousand (parts/proxy-rules.ts, in a network namespace of its own); requests through Ingress beside a plain reverse proxy and
// Debian's nginx before the same backend, and by HTTPS beside Traefik; answers of the DNS server beside a UDP echo.
// No cluster is needed: the parts are the daemon's own.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'
import packet from 'dns-packet'
import { buildImage, nginxRecipe } from '../../node/cli/machines/images.ts'
import { reservePort } from '../support/network/ports.ts'
import { describeLoad, secondsUntil } from './cluster.ts'
import { answer, benchOptions, type Figure, median, ratio } from './figures.ts'
import { type Round, roundOf, runLoad } from './load.ts'
import { http2Round, startTraefik, writeCertificate } from './parts/https-rounds.ts'
import type { ConnectSamples, RulesSamples } from './parts/proxy-rules.ts'
import { referenced } from './parts/reference.ts'
import { compared, inTurns, medianRatio, pick } from './turns.ts'

/** All are ratios. */
const bounds = { service: 1.1, load: 3, changeMedian: 2.5, changeMaximum: 10, ingress: 1, https: 1, dnsRate: 0.6, dnsP99: 2.5 } as const
const here = '127.0.0.1'
const httpClients = 32
const dnsClients = 48
/** The end of the backend's page, by which a client knows that it has all of it. */
const pageEnd = '</h1>\n'

type Say = (line: string) => void

/** Of the machine; asked later, the answer would be how many this process is kept to. */
const processors = availableParallelism()

/** Children that are ended with the benchmark. */
const children: ChildProcess[] = []

async function part(role: string, ...words: readonly string[]): Promise<number> {
  const child = spawn(process.execPath, [join(import.meta.dirname, 'parts/proxy-part.ts'), role, ...words], { stdio: ['ignore', 'pipe', 'inherit'] })
  children.push(child)
  const [data]: readonly unknown[] = await Promise.race([once(child.stdout, 'data'), once(child, 'exit')])
  if (!Buffer.isBuffer(data)) throw new Error(`the part ${role} did not start`)
  return Number(data.toString())
}

/** Keeps a process, all its threads and what it starts from now on to these processors, counted from 0. */
function keepTo(those: string, pid: number | undefined): void {
  if (processors > 1) execFileSync('taskset', ['--all-tasks', '--cpu-list', '--pid', those, String(pid)], { stdio: 'ignore' })
}

function rulesSamples(quick: boolean): RulesSamples {
  const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
  const words = quick ? ['--connections', '1000', '--changes', '20'] : []
  const text = execFileSync('unshare', [...user, '--net', process.execPath, join(import.meta.dirname, 'parts/proxy-rules.ts'), ...words], { maxBuffer: 1e8 }).toString()
  // The other half of this benchmark printed it.
  return JSON.parse(text) as RulesSamples
}

function connectionFigures(what: string, { directMs, serviceMs }: ConnectSamples, say: Say): Figure {
  const [direct, service] = [median(directMs), median(serviceMs)]
  say(`${what}: straight ${(direct * 1000).toFixed(0)} us, through the Service ${(service * 1000).toFixed(0)} us, medians of ${directMs.length}`)
  return ratio(`${what}: a new connection, times a direct one`, service / direct, { atMost: bounds.service })
}

function rulesFigures({ loadMs, rawLoadMs, changesMs: { result: changesMs, referenceMs } }: RulesSamples): readonly Figure[] {
  const load = { name: '10,000 Services: cold, until the rules are in force', unit: 'ms', baseline: 'nft alone', limit: { atMost: bounds.load } }
  const change = "10,000 Services: one endpoint's change in force"
  return [
    ...compared(load, [{ ours: loadMs, baseline: rawLoadMs }]),
    ...referenced(`${change}, median`, { result: median(changesMs), referenceMs }, bounds.changeMedian),
    ...referenced(`${change}, maximum`, { result: Math.max(...changesMs), referenceMs }, bounds.changeMaximum),
  ]
}

/** Kept connections, each with one request under way: what a proxy answers in a second. */
async function httpRound(port: number, durationMs: number, isEncrypted = false): Promise<Round> {
  const sockets = await Promise.all(Array.from({ length: httpClients }, async () => {
    const socket = isEncrypted ? connectTls({ host: here, port, servername: 'web.test', rejectUnauthorized: false }) : connect({ host: here, port })
    await once(socket, isEncrypted ? 'secureConnect' : 'connect')
    return socket.setNoDelay()
  }))
  const ask = async (client: number): Promise<void> => {
    const socket = sockets[client]
    if (socket === undefined || socket.destroyed) throw new Error('the connection was closed')
    await new Promise<void>((resolve, reject) => {
      let text = ''
      const onData = (chunk: Buffer): void => {
        text += chunk.toString('latin1')
        if (!text.includes(pageEnd)) return
        socket.off('data', onData)
        resolve()
      }
      socket.on('data', onData)
      socket.removeAllListeners('error').once('error', reject)
      socket.removeAllListeners('close').once('close', () => reject(new Error('the connection was closed')))
      socket.write('GET / HTTP/1.1\r\nHost: web.test\r\nUser-Agent: bench\r\nAccept: */*\r\n\r\n')
    })
  }
  const result = await runLoad({ clients: httpClients, durationMs, firstClient: 0 }, ask)
  for (const socket of sockets) socket.destroy()
  return roundOf([result])
}

/** Debian's nginx before the backend, unpacked as for the image of the same name; undefined where its packages cannot be had. */
async function startNginx(backend: number, folder: string, say: Say): Promise<number | undefined> {
  const root = join(folder, 'root')
  mkdirSync(root)
  try {
    await buildImage(nginxRecipe, join(folder, 'nginx.tar'), join(folder, 'debian'))
  } catch (error) {
    say(`nginx does not stand beside: ${error instanceof Error ? error.message : String(error)}`)
    return undefined
  }
  execFileSync('tar', ['-xf', join(folder, 'nginx.tar'), '-C', folder, 'layer.tar'])
  execFileSync('tar', ['-xf', join(folder, 'layer.tar'), '-C', root])
  const port = 20_000 + (process.pid % 10_000)
  writeFileSync(join(root, 'bench.conf'), `daemon off; master_process off; pid /run/bench.pid; error_log /dev/null;
events { worker_connections 1024; }
http { access_log off; keepalive_requests 1000000000;
  upstream backend { server ${here}:${backend}; keepalive 64; }
  server { listen ${here}:${port}; location / { proxy_pass http://backend; proxy_http_version 1.1; proxy_set_header Connection ""; proxy_set_header X-Forwarded-For $remote_addr; } } }
`)
  const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
  children.push(spawn('unshare', [...user, '--root', root, '/usr/sbin/nginx', '-c', '/bench.conf'], { stdio: ['ignore', 'ignore', 'inherit'] }))
  return await isAnswering(port) ? port : undefined
}

/** Waits until somebody listens. */
async function isAnswering(port: number): Promise<boolean> {
  const took = await secondsUntil(performance.now(), 5, () => new Promise((resolve) => {
    const socket = connect({ host: here, port })
    socket.once('connect', () => socket.destroy() && resolve(true)).once('error', () => resolve(false))
  }))
  return !Number.isNaN(took)
}

async function ingressFigures(quick: boolean, folder: string, say: Say): Promise<readonly Figure[]> {
  // Each proxy in turn has the first processor for itself: else chance decides with whom it shares one, and by a factor of two.
  const last = processors - 1
  keepTo(`1-${last}`, process.pid)
  const backend = await part('backend')
  const proxiesFrom = children.length
  const ports = new Map([['plain', await part('plain', String(backend))], ['Ingress', await part('ingress', String(backend))]])
  const nginx = await startNginx(backend, folder, say)
  if (nginx !== undefined) ports.set('nginx', nginx)
  for (const { pid } of children.slice(proxiesFrom)) keepTo('0', pid)
  const perSecond = new Map<string, number[]>([...ports.keys()].map((name) => [name, []]))
  // The first round warms everybody up.
  for (let turn = 0; turn <= (quick ? 2 : 10); turn++) {
    for (const [name, port] of ports) {
      const round = await httpRound(port, quick ? 1_000 : 3_000)
      if (round.failures > 0) throw new Error(`${round.failures} requests failed through ${name}`)
      if (turn > 0) perSecond.get(name)?.push(round.perSecond)
    }
  }
  keepTo(`0-${last}`, process.pid)
  const of = (name: string): number => median(perSecond.get(name) ?? [])
  for (const name of ports.keys()) say(`${name}: ${of(name).toFixed(0)} requests a second`)
  const turns = (perSecond.get('Ingress') ?? []).map((ours, at) => ({ ours, baseline: perSecond.get('plain')?.[at] ?? Number.NaN }))
  return [ratio('Ingress: requests a second, times a plain proxy', medianRatio(turns), { atLeast: bounds.ingress })]
}

/** The same over TLS, in both versions of HTTP; no figures where Traefik cannot be had. */
async function httpsFigures(quick: boolean, folder: string, say: Say): Promise<readonly Figure[]> {
  await writeCertificate(folder)
  const last = processors - 1
  keepTo(`1-${last}`, process.pid)
  try {
    const [backend, traefik] = [await part('bare'), await reservePort()]
    try {
      children.push(startTraefik(traefik, backend, folder))
    } catch (error) {
      say(`Traefik does not stand beside: ${error instanceof Error ? error.message : String(error)}`)
      return []
    }
    const ingress = await part('ingress', String(backend), folder)
    keepTo('0', children.at(-1)?.pid)
    // It listens before it has read its routes.
    const isRouting = (): Promise<boolean> => http2Round(traefik, 1, 50).then(({ failures }) => failures === 0, () => false)
    if (Number.isNaN(await secondsUntil(performance.now(), 60, isRouting))) throw new Error('Traefik did not start')
    const loads = { 'HTTP/1.1': (port: number, ms: number) => httpRound(port, ms, true), 'HTTP/2': (port: number, ms: number) => http2Round(port, httpClients, ms) }
    const figures: Figure[] = []
    for (const [version, load] of Object.entries(loads)) {
      const perSecond = (port: number) => async (): Promise<number> => {
        const round = await load(port, quick ? 1_000 : 3_000)
        if (round.failures > 0) throw new Error(`${round.failures} requests of ${version} failed`)
        return round.perSecond
      }
      const sides = { ours: perSecond(ingress), baseline: perSecond(traefik) }
      // Both are warm before anything counts.
      await inTurns(2, sides)
      const name = `Ingress by HTTPS, ${version}: requests a second`
      figures.push(...compared({ name, unit: 'n', baseline: 'Traefik', limit: { atLeast: bounds.https } }, await inTurns(quick ? 2 : 10, sides)))
    }
    return figures
  } finally {
    keepTo(`0-${last}`, process.pid)
  }
}

/** Askers with one question under way each. */
async function dnsRound(port: number, durationMs: number): Promise<Round> {
  const question = (id: number): Buffer => packet.encode({ type: 'query', id, flags: packet.RECURSION_DESIRED, questions: [{ type: 'A', name: 'web.default.svc.cluster.local' }] })
  const questions = Array.from({ length: dnsClients }, (_, at) => question(at))
  const socket = createSocket('udp4')
  const waiting: (() => void)[] = []
  socket.on('message', (message) => waiting[message.readUInt16BE(0)]?.())
  socket.connect(port, here)
  await once(socket, 'connect')
  const ask = (client: number): Promise<void> => new Promise((resolve) => {
    waiting[client] = resolve
    socket.send(questions[client] ?? Buffer.alloc(0))
  })
  const result = await runLoad({ clients: dnsClients, durationMs, firstClient: 0 }, ask)
  socket.close()
  return roundOf([result])
}

async function dnsFigures(quick: boolean): Promise<readonly Figure[]> {
  const [dns, echo] = [await part('dns'), await part('echo')]
  const sides = (durationMs: number) => ({ ours: () => dnsRound(dns, durationMs), baseline: () => dnsRound(echo, durationMs) })
  // Both are warm before anything counts.
  await inTurns(1, sides(500))
  const turns = await inTurns(quick ? 2 : 10, sides(1_000))
  const baseline = 'a UDP echo'
  return [
    ...compared({ name: 'DNS: answers a second', unit: 'n', baseline, limit: { atLeast: bounds.dnsRate } }, pick(turns, ({ perSecond }) => perSecond)),
    ...compared({ name: 'DNS: time of an answer, p99', unit: 'ms', baseline, limit: { atMost: bounds.dnsP99 } }, pick(turns, ({ p99Ms }) => p99Ms)),
  ]
}

async function main(): Promise<number> {
  const options = benchOptions(process.argv.slice(2))
  const say: Say = (line) => void (options.json ? process.stderr : process.stdout).write(`${line}\n`)
  const folder = mkdtempSync(join(tmpdir(), 'shoal-bench-proxy-'))
  try {
    const rules = rulesSamples(options.quick)
    const figures: Figure[] = [
      connectionFigures('one Service', rules.one, say),
      connectionFigures('10,000 Services', rules.many, say),
      ...rulesFigures(rules),
      ...(await ingressFigures(options.quick, folder, say)),
      ...(await httpsFigures(options.quick, folder, say)),
      ...(await dnsFigures(options.quick)),
    ]
    say(describeLoad())
    return answer(figures, options, (line) => process.stdout.write(`${line}\n`))
  } finally {
    for (const child of children) child.kill()
    rmSync(folder, { recursive: true, force: true })
  }
}

process.exitCode = await main()
