// What visitors get from a real cluster of one node by HTTPS, in turns with Debian's nginx and Caddy before the same
// backends, and what that costs in CPU time and memory. It needs root.
import { existsSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { required } from '../../protocol/base/assert.ts'
import { hasEnded } from '../../node/platform/process-table.ts'
import { rootless } from '../support/clusters/cluster.ts'
import { edgePids } from '../support/clusters/edge-processes.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { DistantVisitor, visitorAddress } from '../support/network/distant-visitor.ts'
import { BenchCluster, describeLoad } from './cluster.ts'
import { answer, benchOptions, count, type Figure, shown } from './figures.ts'
import { writeCertificate } from './parts/https-rounds.ts'
import { type Load, type MeasuredProxy, Programs } from './parts/ingress/loads.ts'
import { machineMemory, memoryMiB } from './parts/ingress/memory.ts'
import { siteObjects, socketPort, startCaddy, startNginx, whenServed } from './parts/ingress/site.ts'
import { visitRows } from './parts/ingress/visits.ts'
import { compared } from './turns.ts'

const pages: Load = { path: '/page', flags: ['--h1', '-c32'] }
const pagesBesideCrowd = 10_000
const distance = { roundTripMs: 80, lossPercent: 0, megabitsPerSecond: 100 }
const neededPrograms = ['/usr/bin/h2load', '/usr/sbin/nginx', '/usr/bin/caddy', '/usr/bin/chromium']
const idleMiB = 220
const crowdMemoryRatio = 2
const allStages = ['rates', 'memory', 'crowds', 'far', 'cpu', ...Object.keys(visitRows)]

const sizes = {
  full: { rounds: 11, settleMs: 60_000, restMs: 120_000, holdMs: 20_000, sockets: 10_000, readers: 1_000 },
  quick: { rounds: 1, settleMs: 20_000, restMs: 45_000, holdMs: 2_000, sockets: 1_000, readers: 200 },
} as const

interface Bench {
  readonly size: (typeof sizes)[keyof typeof sizes]
  readonly programs: Programs
  readonly shoal: MeasuredProxy
  readonly memory: () => ReturnType<typeof machineMemory>
  readonly newNginx: () => Promise<MeasuredProxy>
  readonly newCaddy: () => Promise<MeasuredProxy>
  readonly folder: string
  readonly machinePid: number
}

/** Measures the rows whose names begin with one of the stages. `rates` stands for all. */
async function visitFigures(bench: Bench, stages: readonly string[]): Promise<readonly Figure[]> {
  const isWanted = (name: string): boolean => stages.some((stage) => stage === 'rates' || name.startsWith(stage))
  const rows = Object.entries(visitRows).filter(([name]) => isWanted(name))
  if (rows.length === 0) return []
  const proxies = { Shoal: bench.shoal, nginx: await bench.newNginx(), Caddy: await bench.newCaddy() }
  const visitor = await DistantVisitor.of(bench.machinePid, distance)
  try {
    const figures: Figure[] = []
    for (const [, row] of rows) figures.push(...(await row({ ...bench, proxies, visitor, rounds: bench.size.rounds })))
    // The last FIN is still on the line. Without it, the proxy keeps the connection until its timeouts, and the edge
    // process that `crowdFigures` replaces waits for that.
    const connections = () => bench.programs.run('ss', '-Htn', 'state', 'established', 'dst', visitorAddress)
    await eventually("the end of the visitor's connections", async () => (await connections()).trim() === '')
    return figures
  } finally {
    visitor.stop()
  }
}

function restingMemory({ memory }: Bench, when: string): readonly Figure[] {
  const { total, ...parts } = memory()
  return [
    count(`memory (PSS) ${when}`, total, 'MiB', { atMost: idleMiB }),
    ...Object.entries(parts).map(([part, mebibytes]) => shown(`memory (PSS) ${when}: ${part}`, mebibytes, 'MiB')),
  ]
}

async function visitsWithMemory(bench: Bench, stages: readonly string[]): Promise<readonly Figure[]> {
  const { settleMs, restMs } = bench.size
  await sleep(settleMs)
  const idle = restingMemory(bench, 'when idle')
  const figures = await visitFigures(bench, [...stages, 'cpu'])
  const loaded = shown('memory (PSS) right after the load', bench.memory().total, 'MiB')
  await sleep(restMs)
  return [...figures, ...idle, loaded, ...restingMemory(bench, `${restMs / 1_000} s after the load`)]
}

/** Both proxies begin as new processes, so that neither can reuse memory from an earlier load. */
async function crowdFigures(bench: Bench, role: 'idle' | 'slow', clients: number): Promise<readonly Figure[]> {
  const { size, programs, shoal } = bench
  const name = `${clients} ${role === 'idle' ? 'idle WebSockets' : 'slow downloads'}`
  process.stderr.write(`measuring ${name}\n`)
  const earlier = shoal.pids()
  for (const pid of earlier) process.kill(pid, 'SIGHUP')
  await eventually('a new edge process', () => earlier.every((pid) => hasEnded(pid)), 120_000)
  const hold = async (proxy: MeasuredProxy) => {
    const beforeMiB = memoryMiB(proxy.pids(), 'Pss_Anon')
    const crowd = await programs.crowd(role, proxy.port, clients)
    await sleep(size.holdMs)
    const eachKiB = ((memoryMiB(proxy.pids(), 'Pss_Anon') - beforeMiB) * 1_024) / clients
    const pagesPerSecond = pagesBesideCrowd / (await programs.h2load(proxy.port, pages, pagesBesideCrowd))
    if (!crowd.kill()) throw new Error(`one of ${name} at port ${proxy.port} was closed`)
    return { eachKiB, pagesPerSecond }
  }
  const baseline = await hold(await bench.newNginx())
  const ours = await hold(shoal)
  const memory = {
    name: `${name}: memory of each`,
    unit: 'KiB',
    baseline: 'nginx',
    limit: { atMost: crowdMemoryRatio },
  }
  return [
    ...compared(memory, [{ ours: ours.eachKiB, baseline: baseline.eachKiB }]),
    count(`${name}: pages served meanwhile`, ours.pagesPerSecond, '/s', { atLeast: 1 }),
  ]
}

async function crowds(bench: Bench): Promise<readonly Figure[]> {
  const { programs, size } = bench
  // Otherwise the kernel takes whole downloads into its buffers, and no proxy has to hold anything.
  await programs.run('/usr/sbin/sysctl', 'net.ipv4.tcp_rmem=4096 65536 131072', 'net.ipv4.tcp_wmem=4096 65536 131072')
  // A WebSocket takes two descriptors, and the other visitors need some too.
  const possibleSockets = Math.floor(Number(await programs.run('sh', '-c', 'ulimit -Hn')) / 200) * 100 - 200
  const idle = await crowdFigures(bench, 'idle', Math.min(size.sockets, possibleSockets))
  return [...idle, ...(await crowdFigures(bench, 'slow', size.readers))]
}

async function measure(
  cluster: BenchCluster,
  size: Bench['size'],
  stages: readonly string[],
): Promise<readonly Figure[]> {
  const [name = ''] = cluster.names
  const pids = (await cluster.local.pids()).get(name)
  const machinePid = required(pids?.machinePid, 'the machine')
  const programs = new Programs(['nsenter', '-t', String(machinePid), '-n'])
  try {
    await writeCertificate(cluster.home)
    const kubectl = new Kubectl(cluster.local.kubeconfig, cluster.home)
    await kubectl.ok(['apply', '-f', '-'], siteObjects(cluster.home, cluster.local.machine(name).address))
    await kubectl.ok(['wait', '--for=condition=Ready', 'pod/web', '--timeout=120s'])
    const shoal = { port: 443, pids: () => edgePids(machinePid) }
    await whenServed(programs, shoal.port)
    const pod = await kubectl.ok(['get', 'pod', 'web', '-o', 'jsonpath={.status.podIP}'])
    const memory = () => machineMemory(machinePid, required(pids?.pid, 'the daemon'))
    const folder = cluster.home
    const newNginx = () => startNginx(programs, folder, `${pod}:80`)
    const newCaddy = () => startCaddy(programs, folder, `${pod}:80`)
    const bench = { size, programs, shoal, memory, newNginx, newCaddy, folder, machinePid }
    await programs.crowd('backend', socketPort)
    const visits = stages.includes('memory') ? visitsWithMemory : visitFigures
    const figures = [...(await visits(bench, stages))]
    if (stages.includes('crowds')) figures.push(...(await crowds(bench)))
    return figures
  } finally {
    programs.stop()
  }
}

async function main(): Promise<number> {
  const options = benchOptions(process.argv.slice(2))
  const stages = options.only?.split(',') ?? allStages
  if (!stages.every((stage) => allStages.includes(stage))) throw new Error(`--only takes ${allStages.join(', ')}`)
  if (rootless || !neededPrograms.every((program) => existsSync(program))) {
    throw new Error('this benchmark needs root, and the Debian packages nghttp2-client, nginx, caddy and chromium')
  }
  const cluster = await BenchCluster.open(undefined, '--peers', '1')
  try {
    const figures = await measure(cluster, options.quick ? sizes.quick : sizes.full, stages)
    process.stderr.write(`${describeLoad()}\n`)
    return answer(figures, options, (line) => process.stdout.write(`${line}\n`))
  } finally {
    await cluster.close()
  }
}

if (import.meta.main) process.exitCode = await main()
