// The rows of `bench size` about a real cluster: three whole peers, hollow machines, and 30 Pods for each of these.
// Kubernetes' own objectives must hold in it. `--machines N` says how many there are.
import { required } from '../../../../protocol/base/assert.ts'
import type { ClusterStatus } from '../../../../node/base/control.ts'
import { controlRequest } from '../../../../node/cli/control-client.ts'
import { namespaces } from '../../../../node/client/resource-types.ts'
import { secondsUntil } from '../../cluster.ts'
import { count, type Figure, ratio, shown, timer } from '../../figures.ts'
import { quantile } from '../../load.ts'
import type { HollowCluster } from './hollow/cluster.ts'
import { countHeartbeats, measureLoad } from './hollow/load.ts'
import { grow, lookEveryMs, podsPerMachine, readyMachines, runHollowPart, statusOf, step, sum } from './hollow/steps.ts'

const bounds = { writeMs: 1_000, startMs: 5_000, heartbeatShare: 0.05, wholeSeconds: 120 } as const
const loadSeconds = { full: 60, quick: 10 } as const
const afterLossSeconds = 20

/** A third of the machines moves to the other two peers, and returns when the killed one has read its state. */
async function loseLeader(cluster: HollowCluster, machines: number, what: string): Promise<readonly Figure[]> {
  const { local } = cluster.peers
  const { leader } = await local.status(required(cluster.follower.holders[0], 'a peer'))
  const client = required(cluster.clients[cluster.follower.holders.indexOf(leader)], 'a client of the leader')
  const namespace = 'after-loss'
  await client.resource(namespaces).create({ metadata: { name: namespace } })
  const isWhole = async (): Promise<boolean> => {
    const { peers } = await controlRequest<ClusterStatus>(local.machine(leader).socket, {
      path: '/status',
      timeoutMs: 30_000,
    })
    const isAlive = peers.every(({ state }) => state === 'alive')
    return isAlive && (await readyMachines(client)) === machines
  }
  await local.killDaemon(leader)
  const wholeSeconds = await secondsUntil(performance.now(), bounds.wholeSeconds, isWhole, lookEveryMs)
  const { result } = await step(cluster, 'the load after that', () =>
    measureLoad(cluster.clients, afterLossSeconds, namespace),
  )
  return [
    timer(
      `${what}: the leader's daemon is killed, until it serves and all machines are Ready`,
      wholeSeconds,
      's',
      bounds.wholeSeconds,
    ),
    shown(`${what}: a write right after that, p99`, quantile(result.writesMs, 0.99), 'ms'),
    shown(`${what}: a write right after that, median`, quantile(result.writesMs, 0.5), 'ms'),
  ]
}

async function measure(cluster: HollowCluster, machines: number, quick: boolean): Promise<readonly Figure[]> {
  const client = required(cluster.clients[0], 'a client')
  const writesPerSecond = await grow(cluster, client, machines)
  const heartbeats = await countHeartbeats(client)
  const [before, watchedBefore] = [await statusOf(cluster), await cluster.order({ kind: 'tell' })]
  const load = await step(cluster, 'the load', () =>
    measureLoad(cluster.clients, quick ? loadSeconds.quick : loadSeconds.full, 'default'),
  )
  const heartbeatsPerSecond = (await heartbeats()) / load.seconds
  const [after, use, { failures, renewed, bytes }] = [
    await statusOf(cluster),
    await cluster.use(),
    await cluster.order({ kind: 'tell' }),
  ]
  for (const failure of failures) process.stderr.write(`${failure}\n`)
  const { writesMs, startsMs } = load.result
  const what = `${machines} hollow machines, ${machines * podsPerMachine} Pods`
  return [
    timer(`${what}: a write, p99`, quantile(writesMs, 0.99), 'ms', bounds.writeMs),
    shown(`${what}: a write, median`, quantile(writesMs, 0.5), 'ms'),
    timer(`${what}: a Pod's start, p99`, quantile(startsMs, 0.99), 'ms', bounds.startMs),
    shown(`${what}: a Pod's start, median`, quantile(startsMs, 0.5), 'ms'),
    count(
      `${what}: machines that are not Ready after that`,
      machines - (await readyMachines(client)) + failures.length,
      '',
      { atMost: 0 },
    ),
    count(`${what}: machines whose watches broke off meanwhile`, renewed - watchedBefore.renewed, '', { atMost: 0 }),
    shown(
      `${what}: what the watches of a machine's network get`,
      (bytes - watchedBefore.bytes) / machines / load.seconds / 1_000,
      'kB/s',
    ),
    count(`${what}: elections meanwhile`, after.term - before.term, '', { atMost: 0 }),
    shown(`${what}: writes of Node status and Leases`, heartbeatsPerSecond, '/s'),
    ratio(`${what}: the same, to the writes while it was filled`, heartbeatsPerSecond / writesPerSecond, {
      atMost: bounds.heartbeatShare,
    }),
    shown(`${what}: cores that the three peers use`, load.daemonCores, ''),
    shown(`${what}: cores that the hollow machines use`, load.hollowCores, ''),
    shown(`${what}: memory of the largest peer`, Math.max(...use.daemons.map(({ memoryMiB }) => memoryMiB)), 'MiB'),
    shown(`${what}: memory of the hollow machines`, sum(use.hosts, 'memoryMiB'), 'MiB'),
    ...(await cluster.follower.figures(what)),
    ...(await loseLeader(cluster, machines, what)),
  ]
}

await runHollowPart(measure, { measuresMemory: true })
