// The steps that all parts with a hollow cluster take: open it, fill it, ask how it stands, and remove it.
import { availableParallelism } from 'node:os'
import type { ClusterStatus } from '../../../../../node/base/control.ts'
import { controlRequest } from '../../../../../node/cli/control-client.ts'
import type { Client } from '../../../../../node/client/client.ts'
import { endpointSlices, namespaces, nodes, pods } from '../../../../../node/client/resource-types.ts'
import { isNodeReady } from '../../../../../node/objects/pods/shutdown.ts'
import { secondsUntil } from '../../../cluster.ts'
import type { Figure } from '../../../figures.ts'
import { runPart } from '../part.ts'
import { HollowCluster, type Use } from './cluster.ts'
import { createPods, createServices } from './load.ts'
import { hollowLabel } from './objects.ts'

/**
 * All machines share this one's cores. A fast core carries some 400, and a slow one not 150: a thread of hollow
 * machines that falls behind sends their heartbeats late, and the news of their deaths makes it later still.
 */
const machinesPerCore = 100
const usualMachines = { full: Math.min(1_000, machinesPerCore * availableParallelism()), quick: 20 } as const
/** The cluster is filled with so many. */
export const podsPerMachine = 30
const stepMostSeconds = 600
/** How often a step asks whether it is done. */
export const lookEveryMs = 2_000

/** What these processes have used together. */
export const sum = (uses: readonly Use[], part: keyof Use): number => uses.reduce((total, use) => total + use[part], 0)

async function until(what: string, probe: () => Promise<boolean>): Promise<void> {
  if (Number.isNaN(await secondsUntil(performance.now(), stepMostSeconds, probe, lookEveryMs)))
    throw new Error(`waited in vain until ${what}`)
}

/** As the first of the three peers sees it. */
export const statusOf = ({ socket }: HollowCluster): Promise<ClusterStatus> =>
  controlRequest(socket, { path: '/status', timeoutMs: 30_000 })

/** What a step answered, how long it took, and how many cores the daemons and the hollow machines used meanwhile. */
interface Step<Result> {
  readonly result: Result
  readonly seconds: number
  readonly daemonCores: number
  readonly hollowCores: number
}

/** A run takes minutes, so each step tells what it took. */
export async function step<Result>(
  cluster: HollowCluster,
  name: string,
  act: () => Promise<Result>,
): Promise<Step<Result>> {
  const [before, startMs] = [await cluster.use(), performance.now()]
  const result = await act()
  const [after, tookMs] = [await cluster.use(), performance.now() - startMs]
  const usedMs = (who: keyof typeof after): number => sum(after[who], 'processorMs') - sum(before[who], 'processorMs')
  const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`
  process.stderr.write(
    `${name}: ${seconds(tookMs)}; processor time of the peers ${seconds(usedMs('daemons'))}, of the hollow machines ${seconds(usedMs('hosts'))}\n`,
  )
  return {
    result,
    seconds: tookMs / 1_000,
    daemonCores: usedMs('daemons') / tookMs,
    hollowCores: usedMs('hosts') / tookMs,
  }
}

/** How many hollow machines have a Node that is Ready. */
export async function readyMachines(client: Client): Promise<number> {
  return (await client.resource(nodes).list({ labelSelector: hollowLabel })).items.filter(isNodeReady).length
}

const versionOf = async (client: Client): Promise<string> => (await client.resource(namespaces).list()).resourceVersion

/** Answers how many writes a second the store took while the Pods were made. */
export async function grow(cluster: HollowCluster, client: Client, machines: number): Promise<number> {
  const podCount = machines * podsPerMachine
  await step(cluster, `${machines} machines join and start`, () => cluster.add(machines))
  const first = await versionOf(client)
  const filling = await step(cluster, `${podCount} Pods are made`, async () => {
    await createPods(cluster.clients, podCount, machines)
    // For `!=Running` the peer would decode all Pods.
    await until(
      'all Pods run',
      async () =>
        (await client.resource(pods).list({ fieldSelector: 'status.phase=Pending', limit: 1 })).items.length === 0,
    )
    const services = await createServices(client, podCount)
    await until(
      'all Services have endpoints',
      async () => (await client.resource(endpointSlices).list()).items.length >= services,
    )
  })
  const last = await versionOf(client)
  await step(cluster, 'the machines begin to watch', () => cluster.order({ kind: 'watch' }))
  return (Number(last) - Number(first)) / filling.seconds
}

type Measure = (cluster: HollowCluster, machines: number, quick: boolean) => Promise<readonly Figure[]>

/** The whole program of such a part. Only one that measures memory waits for the fresh daemons to settle. */
export function runHollowPart(measure: Measure, options: { readonly measuresMemory: boolean }): Promise<void> {
  return runPart(async ({ quick, machines = quick ? usualMachines.quick : usualMachines.full }) => {
    const cluster = await HollowCluster.open(quick || !options.measuresMemory)
    try {
      return await measure(cluster, machines, quick)
    } catch (error) {
      process.stderr.write(`the last warnings of the hollow machines:\n${cluster.lastWarnings()}\n`)
      throw error
    } finally {
      await cluster.close()
    }
  })
}
