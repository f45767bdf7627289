// The rows of `bench size` about a real cluster: three whole peers, hollow machines, and 30 Pods for each of these. Kubernetes' own
// objectives must hold in it. `--machines N` says how many there are.
import { availableParallelism } from 'node:os'
import { required } from '../../../../protocol/base/assert.ts'
import type { ClusterStatus } from '../../../../node/base/control.ts'
import { controlRequest } from '../../../../node/cli/control-client.ts'
import type { Client } from '../../../../node/client/client.ts'
import { endpointSlices, namespaces, nodes, pods } from '../../../../node/client/resource-types.ts'
import { isNodeReady } from '../../../../node/objects/pods/shutdown.ts'
import { secondsUntil } from '../../cluster.ts'
import { count, type Figure, ratio, shown, timer } from '../../figures.ts'
import { quantile } from '../../load.ts'
import { HollowCluster, type Use } from './hollow/cluster.ts'
import { countHeartbeats, createPods, createServices, measureLoad } from './hollow/load.ts'
import { hollowLabel } from './hollow/objects.ts'
import { runPart } from './part.ts'

const bounds = { writeMs: 1_000, startMs: 5_000, heartbeatShare: 0.05, wholeSeconds: 120 } as const
/**
 * All machines share this one's cores. A fast core carries some 400, and a slow one not 150: a thread of hollow machines that falls behind
 * sends their heartbeats late, and the news of their deaths makes it later still.
 */
const machinesPerCore = 100
const shapes = { full: { machines: Math.min(1_000, machinesPerCore * availableParallelism()), loadSeconds: 60 }, quick: { machines: 20, loadSeconds: 10 } } as const
const podsPerMachine = 30
const afterLossSeconds = 20
const stepMostSeconds = 600
const lookEveryMs = 2_000

const sum = (uses: readonly Use[], part: keyof Use): number => uses.reduce((total, use) => total + use[part], 0)

async function until(what: string, probe: () => Promise<boolean>): Promise<void> {
  if (Number.isNaN(await secondsUntil(performance.now(), stepMostSeconds, probe, lookEveryMs))) throw new Error(`waited in vain until ${what}`)
}

const statusOf = ({ socket }: HollowCluster): Promise<ClusterStatus> => controlRequest(socket, { path: '/status', timeoutMs: 30_000 })

/** What a step answered, how long it took, and how many cores the daemons and the hollow machines used meanwhile. */
interface Step<Result> {
  readonly result: Result
  readonly seconds: number
  readonly daemonCores: number
  readonly hollowCores: number
}

/** A run takes minutes, so each step tells what it took. */
async function step<Result>(cluster: HollowCluster, name: string, act: () => Promise<Result>): Promise<Step<Result>> {
  const [before, startMs] = [await cluster.use(), performance.now()]
  const result = await act()
  const [after, tookMs] = [await cluster.use(), performance.now() - startMs]
  const usedMs = (who: keyof typeof after): number => sum(after[who], 'processorMs') - sum(before[who], 'processorMs')
  const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`
  process.stderr.write(`${name}: ${seconds(tookMs)}; processor time of the peers ${seconds(usedMs('daemons'))}, of the hollow machines ${seconds(usedMs('hosts'))}\n`)
  return { result, seconds: tookMs / 1_000, daemonCores: usedMs('daemons') / tookMs, hollowCores: usedMs('hosts') / tookMs }
}

async function readyMachines(client: Client): Promise<number> {
  return (await client.resource(nodes).list({ labelSelector: hollowLabel })).items.filter(isNodeReady).length
}

const versionOf = async (client: Client): Promise<string> => (await client.resource(namespaces).list()).resourceVersion

/** Answers how many writes a second the store took while the Pods were made. */
async function grow(cluster: HollowCluster, client: Client, machines: number): Promise<number> {
  const podCount = machines * podsPerMachine
  await step(cluster, `${machines} machines join and start`, () => cluster.add(machines))
  const first = await versionOf(client)
  const filling = await step(cluster, `${podCount} Pods are made`, async () => {
    await createPods(cluster.clients, podCount, machines)
    // For `!=Running` the peer would decode all Pods.
    await until('all Pods run', async () => (await client.resource(pods).list({ fieldSelector: 'status.phase=Pending', limit: 1 })).items.length === 0)
    const services = await createServices(client, podCount)
    await until('all Services have endpoints', async () => (await client.resource(endpointSlices).list()).items.length >= services)
  })
  const last = await versionOf(client)
  await step(cluster, 'the machines begin to watch', () => cluster.order({ kind: 'watch' }))
  return (Number(last) - Number(first)) / filling.seconds
}

/** A third of the machines moves to the other two peers, and returns when the killed one has read its state. */
async function loseLeader(cluster: HollowCluster, machines: number, what: string): Promise<readonly Figure[]> {
  const { local } = cluster.peers
  const { leader } = await local.status(required(cluster.follower.holders[0], 'a peer'))
  const client = required(cluster.clients[cluster.follower.holders.indexOf(leader)], 'a client of the leader')
  const namespace = 'after-loss'
  await client.resource(namespaces).create({ metadata: { name: namespace } })
  const isWhole = async (): Promise<boolean> => {
    const { peers } = await controlRequest<ClusterStatus>(local.machine(leader).socket, { path: '/status', timeoutMs: 30_000 })
    const isAlive = peers.every(({ state }) => state === 'alive')
    return isAlive && await readyMachines(client) === machines
  }
  await local.killDaemon(leader)
  const wholeSeconds = await secondsUntil(performance.now(), bounds.wholeSeconds, isWhole, lookEveryMs)
  const { result } = await step(cluster, 'the load after that', () => measureLoad(cluster.clients, afterLossSeconds, namespace))
  return [
    timer(`${what}: the leader's daemon is killed, until it serves and all machines are Ready`, wholeSeconds, 's', bounds.wholeSeconds),
    shown(`${what}: a write right after that, p99`, quantile(result.writesMs, 0.99), 'ms'),
    shown(`${what}: a write right after that, median`, quantile(result.writesMs, 0.5), 'ms'),
  ]
}

async function measure(cluster: HollowCluster, machines: number, loadSeconds: number): Promise<readonly Figure[]> {
  const client = required(cluster.clients[0], 'a client')
  const writesPerSecond = await grow(cluster, client, machines)
  const heartbeats = await countHeartbeats(client)
  const [before, watchedBefore] = [await statusOf(cluster), await cluster.order({ kind: 'tell' })]
  const load = await step(cluster, 'the load', () => measureLoad(cluster.clients, loadSeconds, 'default'))
  const heartbeatsPerSecond = await heartbeats() / load.seconds
  const [after, use, { failures, renewed, bytes }] = [await statusOf(cluster), await cluster.use(), await cluster.order({ kind: 'tell' })]
  for (const failure of failures) process.stderr.write(`${failure}\n`)
  const { writesMs, startsMs } = load.result
  const what = `${machines} hollow machines, ${machines * podsPerMachine} Pods`
  return [
    timer(`${what}: a write, p99`, quantile(writesMs, 0.99), 'ms', bounds.writeMs),
    shown(`${what}: a write, median`, quantile(writesMs, 0.5), 'ms'),
    timer(`${what}: a Pod's start, p99`, quantile(startsMs, 0.99), 'ms', bounds.startMs),
    shown(`${what}: a Pod's start, median`, quantile(startsMs, 0.5), 'ms'),
    count(`${what}: machines that are not Ready after that`, machines - await readyMachines(client) + failures.length, '', { atMost: 0 }),
    count(`${what}: machines whose watches broke off meanwhile`, renewed - watchedBefore.renewed, '', { atMost: 0 }),
    shown(`${what}: what the watches of a machine's network get`, (bytes - watchedBefore.bytes) / machines / load.seconds / 1_000, 'kB/s'),
    count(`${what}: elections meanwhile`, after.term - before.term, '', { atMost: 0 }),
    shown(`${what}: writes of Node status and Leases`, heartbeatsPerSecond, '/s'),
    ratio(`${what}: the same, to the writes while it was filled`, heartbeatsPerSecond / writesPerSecond, { atMost: bounds.heartbeatShare }),
    shown(`${what}: cores that the three peers use`, load.daemonCores, ''),
    shown(`${what}: cores that the hollow machines use`, load.hollowCores, ''),
    shown(`${what}: memory of the largest peer`, Math.max(...use.daemons.map(({ memoryMiB }) => memoryMiB)), 'MiB'),
    shown(`${what}: memory of the hollow machines`, sum(use.hosts, 'memoryMiB'), 'MiB'),
    ...await cluster.follower.figures(what),
    ...await loseLeader(cluster, machines, what),
  ]
}

await runPart(async ({ quick, machines }) => {
  const shape = quick ? shapes.quick : shapes.full
  const cluster = await HollowCluster.open(quick)
  const interrupted = Promise.withResolvers<never>()
  process.once('SIGINT', () => interrupted.reject(new Error('interrupted')))
  try {
    return await Promise.race([measure(cluster, machines ?? shape.machines, shape.loadSeconds), interrupted.promise])
  } catch (error) {
    process.stderr.write(`the last warnings of the hollow machines:\n${cluster.lastWarnings()}\n`)
    throw error
  } finally {
    await cluster.close()
  }
})
