// The row of `bench size` about overload: busy programs saturate the hollow cluster while its leader is killed, and it
// must be whole again soon after they end. All rounds use one cluster, so what a round leaves behind burdens the next.
import { availableParallelism } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { required } from '../../../../protocol/base/assert.ts'
import { messageOf } from '../../../../node/base/errors.ts'
import type { Client } from '../../../../node/client/client.ts'
import { namespaces, pods } from '../../../../node/client/resource-types.ts'
import { startBusy } from '../../busy.ts'
import { isServing, secondsUntil } from '../../cluster.ts'
import { count, type Figure, median, shown, timer } from '../../figures.ts'
import { daemonNice, type HollowCluster } from './hollow/cluster.ts'
import { grow, podsPerMachine, readyMachines, runHollowPart, statusOf } from './hollow/steps.ts'

const shapes = { full: { rounds: 5, busyMs: 120_000 }, quick: { rounds: 1, busyMs: 20_000 } } as const
const recoveryMostSeconds = 120
/** They run at the daemons' own priority: ordinary programs would leave the daemons most of what they need. */
const busyPerCore = 16
/** The leader is killed after this share of the busy time. */
const killShare = 0.25
const lookEveryMs = 5_000

/** The first reason why the cluster is not whole, or undefined. The costly questions come last. */
async function findTrouble(cluster: HollowCluster, client: Client, machines: number): Promise<string | undefined> {
  // Only a peer that has a quorum and has caught up answers this.
  await Promise.all(cluster.clients.map((one) => one.resource(namespaces).list()))
  const { alive = [], suspect = [] } = Object.groupBy((await statusOf(cluster)).peers, ({ state }) => state)
  const members = machines + cluster.clients.length
  if (alive.length < members) return `${alive.length} of ${members} machines are alive, ${suspect.length} suspected`
  const ready = await readyMachines(client)
  if (ready < machines) return `${ready} of ${machines} Nodes are Ready`
  const { watching, failures } = await cluster.order({ kind: 'tell' })
  if (failures.length > 0) return failures.join('; ')
  if (watching < machines) return `${watching} of ${machines} machines watch`
  const { items } = await client.resource(pods).list()
  const serving = items.filter(isServing).length
  return serving < items.length ? `${serving} of ${items.length} Pods are Ready` : undefined
}

async function overload(cluster: HollowCluster, busyMs: number): Promise<void> {
  const { leader } = await statusOf(cluster)
  const pid = required((await cluster.peers.local.pids()).get(leader)?.pid, 'the daemon of the leader')
  // Their own time limit is only for a benchmark that is killed: they are to end together.
  const programs = startBusy(busyPerCore * availableParallelism(), 2 * busyMs, daemonNice)
  try {
    await sleep(busyMs * killShare)
    process.kill(pid, 'SIGKILL')
    await sleep(busyMs * (1 - killShare))
  } finally {
    await programs.end()
  }
}

/** Seconds until the cluster is whole, or NaN. It waits beyond the bound, to tell slow from never. */
function recovery(cluster: HollowCluster, client: Client, machines: number): Promise<number> {
  const startMs = performance.now()
  const isWhole = async (): Promise<boolean> => {
    const trouble = await findTrouble(cluster, client, machines).catch(messageOf)
    const seconds = Math.round((performance.now() - startMs) / 1_000)
    if (trouble !== undefined) process.stderr.write(`  after ${seconds} s: ${trouble}\n`)
    return trouble === undefined
  }
  return secondsUntil(startMs, 2 * recoveryMostSeconds, isWhole, lookEveryMs)
}

async function measure(cluster: HollowCluster, machines: number, quick: boolean): Promise<readonly Figure[]> {
  const { rounds, busyMs } = quick ? shapes.quick : shapes.full
  const client = required(cluster.clients[0], 'a client')
  const podCount = machines * podsPerMachine
  await grow(cluster, client, machines)
  const times: number[] = []
  let evicted = Number.NaN
  for (let round = 1; round <= rounds; round++) {
    await overload(cluster, busyMs)
    const seconds = await recovery(cluster, client, machines)
    times.push(seconds)
    if (Number.isNaN(seconds)) {
      process.stderr.write(`round ${round} of ${rounds}: not whole again\n${cluster.lastWarnings()}\n`)
      break
    }
    // No controller owns these Pods, so one that was evicted stays missing.
    evicted = podCount - (await client.resource(pods).list()).items.length
    const outcome = `all is Ready after ${seconds.toFixed(1)} s; ${evicted} Pods evicted so far`
    process.stderr.write(`round ${round} of ${rounds}: ${outcome}\n`)
  }
  const what = `${machines} hollow machines, saturated for ${busyMs / 1_000} s while the leader is killed`
  const inTime = times.filter((seconds) => seconds <= recoveryMostSeconds).length
  return [
    count(`${what}: rounds that recover in time`, inTime, '', { atLeast: rounds }),
    timer(`${what}: until all is Ready, the longest`, Math.max(...times), 's', recoveryMostSeconds),
    shown(`${what}: until all is Ready, median`, median(times), 's'),
    shown(`${what}: Pods evicted, of ${podCount}`, evicted, ''),
  ]
}

await runHollowPart(measure, { measuresMemory: false })
