// What visitors get from a real cluster of one peer by HTTPS, in turns with Debian's nginx before the same Pod, and what
// that costs in memory. It needs root, and Debian's wrk and nginx.
import { existsSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { required } from '../../protocol/base/assert.ts'
import { hasEnded } from '../../node/platform/process-table.ts'
import { rootless } from '../support/clusters/cluster.ts'
import { edgePids } from '../support/clusters/edge-processes.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { BenchCluster, describeLoad } from './cluster.ts'
import { answer, benchOptions, count, type Figure, shown } from './figures.ts'
import { writeCertificate } from './parts/https-rounds.ts'
import { type Load, type MeasuredProxy, Programs } from './parts/ingress/loads.ts'
import { machineMemory, memoryMiB } from './parts/ingress/memory.ts'
import { siteObjects, socketPort, startNginx, whenServed } from './parts/ingress/site.ts'
import { compared, inTurns, medians, pick } from './turns.ts'

const pages: Load = { path: '/page', flags: [] }
const rates = [
  { name: '2 kB pages, 32 kept connections', load: pages, atLeast: 0.55 },
  { name: 'a new connection for each page', load: { ...pages, flags: ['-H', 'Connection: close'] }, atLeast: 0.8 },
  { name: 'downloads of 5 MB', load: { path: '/download', flags: [] }, atLeast: 0.65 },
] as const
const idleMiB = 220
const crowdMemoryRatio = 2
const allStages = ['rates', 'memory', 'crowds']

const sizes = {
  full: { rounds: 5, seconds: 5, settleMs: 60_000, restMs: 120_000, holdMs: 20_000, sockets: 10_000, readers: 1_000 },
  quick: { rounds: 1, seconds: 3, settleMs: 20_000, restMs: 45_000, holdMs: 2_000, sockets: 1_000, readers: 200 },
} as const

interface Bench {
  readonly size: (typeof sizes)[keyof typeof sizes]
  readonly programs: Programs
  readonly shoal: MeasuredProxy
  readonly memory: () => ReturnType<typeof machineMemory>
  readonly newNginx: () => Promise<MeasuredProxy>
}

async function rateFigures({ size, programs, shoal, newNginx }: Bench): Promise<readonly Figure[]> {
  const nginx = await newNginx()
  const figures: Figure[] = []
  for (const { name, load, atLeast } of rates) {
    process.stderr.write(`measuring ${name}\n`)
    const run = (proxy: MeasuredProxy) => () => programs.wrk(proxy, load, size.seconds)
    const all = await inTurns(1 + size.rounds, { ours: run(shoal), baseline: run(nginx) })
    // The first round warms up. Its failures count, since threads start in it.
    const turns = all.slice(1)
    const failed = all.reduce((sum, { ours }) => sum + ours.failed, 0)
    const cpu = medians(pick(turns, ({ cpuMicroseconds }) => cpuMicroseconds))
    figures.push(
      ...compared(
        { name, unit: '/s', baseline: 'nginx', limit: { atLeast } },
        pick(turns, ({ perSecond }) => perSecond),
      ),
      shown(`${name}: CPU time of each`, cpu.ours, 'us'),
      shown(`${name}: CPU time of each: nginx`, cpu.baseline, 'us'),
      count(`${name}: failed`, failed, '', { atMost: 0 }),
    )
  }
  return figures
}

function restingMemory({ memory }: Bench, when: string): readonly Figure[] {
  const { total, ...parts } = memory()
  return [
    count(`memory (PSS) ${when}`, total, 'MiB', { atMost: idleMiB }),
    ...Object.entries(parts).map(([part, mebibytes]) => shown(`memory (PSS) ${when}: ${part}`, mebibytes, 'MiB')),
  ]
}

async function ratesWithMemory(bench: Bench): Promise<readonly Figure[]> {
  const { settleMs, restMs } = bench.size
  await sleep(settleMs)
  const idle = restingMemory(bench, 'when idle')
  const figures = await rateFigures(bench)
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
    const others = await programs.wrk(proxy, pages, size.seconds)
    if (!crowd.kill()) throw new Error(`one of ${name} at port ${proxy.port} was closed`)
    return { eachKiB, others }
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
    count(`${name}: pages served meanwhile`, ours.others.perSecond, '/s', { atLeast: 1 }),
    count(`${name}: pages that failed meanwhile`, ours.others.failed, '', { atMost: 0 }),
  ]
}

async function crowds(bench: Bench): Promise<readonly Figure[]> {
  const { programs, size } = bench
  // Otherwise the kernel takes whole downloads into its buffers, and no proxy has to hold anything.
  await programs.run('/usr/sbin/sysctl', 'net.ipv4.tcp_rmem=4096 65536 131072', 'net.ipv4.tcp_wmem=4096 65536 131072')
  await programs.crowd('backend', socketPort)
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
    const bench = { size, programs, shoal, memory, newNginx: () => startNginx(programs, cluster.home, `${pod}:80`) }
    const figures: Figure[] = []
    if (stages.includes('memory')) figures.push(...(await ratesWithMemory(bench)))
    else if (stages.includes('rates')) figures.push(...(await rateFigures(bench)))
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
  if (rootless || !existsSync('/usr/bin/wrk') || !existsSync('/usr/sbin/nginx')) {
    throw new Error('this benchmark needs root, and the Debian packages wrk and nginx')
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
