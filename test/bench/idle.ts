// What a peer costs that has nothing to do: memory and processor time of the daemon's process with all its threads and of the edge process, and what
// it sends to each other peer, counted by the kernel's own counters in the machine's network.
import { readFileSync } from 'node:fs'
import { run } from '../support/clusters/cluster.ts'
import { edgePids } from '../support/clusters/edge-processes.ts'
import { BenchCluster, describeLoad } from './cluster.ts'
import { answer, benchOptions, count, type Figure, ratio, shown, withGoal } from './figures.ts'
import { timeUsed } from './parts/processor-time.ts'
import { besideReference } from './parts/reference.ts'

/** `cpuRatio`: the processor time of one second, to that of the reference computation. */
const bounds = { residentMiB: 180, edgeMiB: 40, cpuRatio: 2, sentKilobytesPerSecond: 1.5 } as const
/** Of a cluster of `--home` with more peers, which probe each other. The time holds for their mean: the leader has more to do for each of them. */
const many = { fromPeers: 4, cpuRatio: bounds.cpuRatio * 1.5, residentMiB: 200 } as const
/** The leader of 24 peers has sent up to 18 kB/s. For it, the bound of the others is only a goal. */
const leaderOfManyKilobytesPerSecond = 25

/** What a fresh cluster does once, such as making its first objects and giving back what starting has used, is over by then. */
const settleMs = { full: 90_000, quick: 3_000 } as const
const spanMs = { full: 60_000, quick: 10_000 } as const
const table = 'shoal_bench'

interface Reading {
  readonly cpuTicks: number
  readonly edgeMiB: number
  readonly residentMiB: number
  /** Bytes of IP sent, by address. */
  readonly sent: ReadonlyMap<string, number>
}

const wait = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

/** VmRSS in MiB (proc_pid_status(5)). */
export const residentMiB = (status: string): number => Number(/^VmRSS:\s+(\d+) kB/m.exec(status)?.[1] ?? Number.NaN) / 1024

/** PSS in MiB. Most resident pages of an edge process are Node's code, which the daemon's figure already counts. */
const proportionalMiB = (pid: number): number =>
  Number(/^Pss:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1]) / 1024

const cpuTicksOf = (pid: number): number => timeUsed(readFileSync(`/proc/${pid}/stat`, 'utf8')).ownTicks

/** Bytes by destination from the rules of the counting table. */
export function sentBytes(rules: string): ReadonlyMap<string, number> {
  return new Map([...rules.matchAll(/ip daddr (\S+) counter packets \d+ bytes (\d+)/g)].map((match) => [match[1] ?? '', Number(match[2])]))
}

async function countTraffic(cluster: BenchCluster, machinePid: number, addresses: readonly string[]): Promise<void> {
  const rules = addresses.map((address) => `add rule ip ${table} sent ip daddr ${address} counter;`)
  const script = [`add table ip ${table};`, `add chain ip ${table} sent { type filter hook output priority 0; };`, ...rules].join(' ')
  if ((await cluster.inNetworkAt(machinePid, 'nft', script)) === undefined) throw new Error('the counters could not be set up')
}

async function read(cluster: BenchCluster, pid: number, machinePid: number): Promise<Reading> {
  const rules = (await cluster.inNetworkAt(machinePid, 'nft', 'list', 'table', 'ip', table)) ?? ''
  const edges = edgePids(machinePid)
  if (edges.length === 0) throw new Error('a machine has no edge process')
  return {
    cpuTicks: [pid, ...edges].reduce((sum, each) => sum + cpuTicksOf(each), 0),
    edgeMiB: edges.reduce((sum, each) => sum + proportionalMiB(each), 0),
    residentMiB: residentMiB(readFileSync(`/proc/${pid}/status`, 'utf8')),
    sent: sentBytes(rules),
  }
}

async function measure(cluster: BenchCluster, quick: boolean): Promise<readonly Figure[]> {
  const pids = await cluster.local.pids()
  const ticksPerSecond = Number((await run('getconf', ['CLK_TCK'])).stdout)
  const peers = cluster.local.machines.map((machine) => {
    const { pid, machinePid } = pids.get(machine.name) ?? {}
    if (pid === undefined || machinePid === undefined) throw new Error(`the daemon of ${machine.name} does not run`)
    return { name: machine.name, address: machine.address, pid, machinePid }
  })
  for (const peer of peers) await countTraffic(cluster, peer.machinePid, peers.filter((other) => other !== peer).map((other) => other.address))
  await wait(quick ? settleMs.quick : settleMs.full)
  const readAll = (): Promise<readonly Reading[]> => Promise.all(peers.map((peer) => read(cluster, peer.pid, peer.machinePid)))
  const { result: { before, after, seconds }, referenceMs } = await besideReference(async () => {
    const first = await readAll()
    const startMs = performance.now()
    await wait(quick ? spanMs.quick : spanMs.full)
    const last = await readAll()
    return { before: first, after: last, seconds: (performance.now() - startMs) / 1000 }
  })
  for (const peer of peers) await cluster.inNetworkAt(peer.machinePid, 'nft', 'delete', 'table', 'ip', table)
  const costs = peers.flatMap(({ name }, i): readonly IdleCost[] => {
    const [first, last] = [before[i], after[i]]
    if (first === undefined || last === undefined) return []
    const rates = [...last.sent].map(([address, bytes]) => (bytes - (first.sent.get(address) ?? 0)) / seconds / 1000)
    const cpuPercent = ((last.cpuTicks - first.cpuTicks) / ticksPerSecond / seconds) * 100
    return [{ name, residentMiB: last.residentMiB, cpuPercent, sentKilobytesPerSecond: Math.max(...rates) }]
  })
  const { leader } = await cluster.local.status()
  const ofEdges = after.map(({ edgeMiB }, i) =>
    count(`${peers[i]?.name}: memory of the edge process (PSS)`, edgeMiB, 'MiB', { atMost: bounds.edgeMiB }))
  return [...idleFigures(costs, referenceMs, leader), ...ofEdges]
}

/** What one peer took. */
export interface IdleCost {
  readonly name: string
  readonly residentMiB: number
  readonly cpuPercent: number
  /** To the peer that got most. */
  readonly sentKilobytesPerSecond: number
}

/** Of many peers the mean processor time has the bound, in place of each peer's; the highest is shown. */
export function idleFigures(costs: readonly IdleCost[], referenceMs: number, leader?: string): readonly Figure[] {
  const isMany = costs.length >= many.fromPeers
  const limits = isMany ? many : bounds
  const timeFigures = (name: string, percent: number): readonly Figure[] => {
    const msPerSecond = percent * 10
    return [shown(name, percent, '%'), ratio(`${name}: a second's, ratio to the reference`, msPerSecond / referenceMs, { atMost: limits.cpuRatio })]
  }
  const traffic = ({ name, sentKilobytesPerSecond }: IdleCost): Figure => {
    const sent = (atMost: number): Figure =>
      count(`${name}: sent to one other peer`, sentKilobytesPerSecond, 'kB/s', { atMost })
    if (!isMany || name !== leader) return sent(bounds.sentKilobytesPerSecond)
    return withGoal(sent(leaderOfManyKilobytesPerSecond), { atMost: bounds.sentKilobytesPerSecond })
  }
  const ofEach = costs.flatMap((cost) => [
    count(`${cost.name}: resident memory`, cost.residentMiB, 'MiB', { atMost: limits.residentMiB }),
    ...(isMany ? [] : timeFigures(`${cost.name}: processor time`, cost.cpuPercent)),
    traffic(cost),
  ])
  if (!isMany) return ofEach
  const percents = costs.map(({ cpuPercent }) => cpuPercent)
  const mean = percents.reduce((sum, one) => sum + one, 0) / percents.length
  return [...ofEach, ...timeFigures('processor time, mean', mean), shown('processor time, highest', Math.max(...percents), '%')]
}

async function main(): Promise<number> {
  const options = benchOptions(process.argv.slice(2))
  const cluster = await BenchCluster.open(options.home)
  try {
    const figures = await measure(cluster, options.quick)
    ;(options.json ? process.stderr : process.stdout).write(`${describeLoad()}; leader ${(await cluster.local.status()).leader}\n`)
    return answer(figures, options, (line) => process.stdout.write(`${line}\n`))
  } finally {
    await cluster.close()
  }
}

if (import.meta.main) process.exitCode = await main()
