// How long a burst of Pods takes: from the creation of a Deployment until all its Pods are Ready, with the image
// present. Most of that is processor time of programs that are not Shoal's, so it also tells who used how much, and its
// bound is a ratio to what the same Pods cost without Kubernetes. That baseline has no containerd and no shims, which
// together take about as much as it does; what the container runtime needs for them is shown too.
import type { Client } from '../../node/client/client.ts'
import { ifNotFound } from '../../node/client/errors.ts'
import { deployments, pods } from '../../node/client/resource-types.ts'
import { run } from '../support/clusters/cluster.ts'
import { BenchCluster, describeLoad, secondsUntil } from './cluster.ts'
import { answer, benchOptions, shown, withGoal } from './figures.ts'
import { makeBarePods } from './parts/bare-pods.ts'
import { hasContainers, ticksByPart } from './parts/processor-time.ts'
import { withRuntimePods } from './parts/runtime-pods.ts'
import { compared, inTurns, medianRatio, type Turn } from './turns.ts'

const bounds = { readyRatio: 6 } as const
const goals = { readyRatio: 2.5 } as const
const sizes = { full: { count: 120, rounds: 3 }, quick: { count: 12, rounds: 1 } } as const
const timeoutSeconds = 120
const pollMs = 100
const name = 'bench-pods'
const labels = { app: name }

type Say = (line: string) => void

async function createPods(client: Client, replicas: number): Promise<void> {
  await client.resource(deployments).create({
    metadata: { name, namespace: 'default' },
    spec: {
      replicas,
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: {
          terminationGracePeriodSeconds: 0,
          containers: [
            { name: 'main', image: 'busybox', imagePullPolicy: 'IfNotPresent', command: ['sleep', '1000000'] },
          ],
        },
      },
    },
  })
}

const sum = (ticks: ReadonlyMap<string, number>): number => [...ticks.values()].reduce((all, one) => all + one, 0)

/** Says how many seconds of processor time each Pod took, and whose. */
function sayShares(
  before: ReadonlyMap<string, number>,
  after: ReadonlyMap<string, number>,
  ticksPerSecond: number,
  count: number,
  say: Say,
): void {
  const shares = [...after]
    .map(([part, ticks]) => [part, (ticks - (before.get(part) ?? 0)) / ticksPerSecond / count] as const)
    .sort(([, a], [, b]) => b - a)
  const all = shares.reduce((sum, [, seconds]) => sum + seconds, 0)
  say(
    `processor time a Pod: ${all.toFixed(3)} s (${shares.map(([part, seconds]) => `${part} ${seconds.toFixed(3)}`).join(', ')})`,
  )
}

async function burst(cluster: BenchCluster, count: number, say: Say): Promise<number> {
  const client = await cluster.client(cluster.names[0] ?? '')
  const ticksPerSecond = Number((await run('getconf', ['CLK_TCK'])).stdout)
  const before = ticksByPart(cluster.home)
  const startMs = performance.now()
  try {
    await createPods(client, count)
    const took = await secondsUntil(
      startMs,
      timeoutSeconds,
      async () => (await client.resource(deployments).get(name, 'default')).status?.readyReplicas === count,
      pollMs,
    )
    say(`${count} Pods were Ready after ${took.toFixed(2)} s`)
    sayShares(before, ticksByPart(cluster.home), ticksPerSecond, count, say)
    return took
  } finally {
    const endMs = performance.now()
    const atEnd = ticksByPart(cluster.home)
    await client.resource(deployments).delete(name, 'default').catch(ifNotFound(undefined))
    const gone = await secondsUntil(
      endMs,
      timeoutSeconds,
      async () =>
        (await client.resource(pods).list({ namespace: 'default', labelSelector: `app=${name}`, resourceVersion: '0' }))
          .items.length === 0,
      pollMs,
    )
    const ended = await secondsUntil(endMs, timeoutSeconds, () => Promise.resolve(!hasContainers(cluster.home)), pollMs)
    // Who has waited for a shim has its time, so only the sum tells.
    const cost = (sum(ticksByPart(cluster.home)) - sum(atEnd)) / ticksPerSecond / count
    say(
      `they were gone ${gone.toFixed(2)} s after the Deployment was deleted, and their containers after ${ended.toFixed(2)} s; that cost ${cost.toFixed(3)} s a Pod`,
    )
  }
}

async function bareBurst(cluster: BenchCluster, count: number, say: Say): Promise<number> {
  const { seconds, busySeconds } = await makeBarePods(cluster, count)
  say(
    `runc and the network plugin alone: ${seconds.toFixed(2)} s, ${(busySeconds / count).toFixed(3)} s of processor time a Pod`,
  )
  return seconds
}

async function runtimeBurst(cluster: BenchCluster, count: number, say: Say): Promise<number> {
  const startMs = performance.now()
  const seconds = await withRuntimePods(cluster, count, () => (performance.now() - startMs) / 1000)
  say(`containerd without a kubelet: ${seconds.toFixed(2)} s`)
  return seconds
}

async function main(): Promise<number> {
  const options = benchOptions(process.argv.slice(2))
  const say: Say = (line) => void (options.json ? process.stderr : process.stdout).write(`${line}\n`)
  const { count, rounds } = options.quick ? sizes.quick : sizes.full
  const cluster = await BenchCluster.open(options.home)
  try {
    const runtimeTurns: Turn<number>[] = []
    const turns = await inTurns(rounds, {
      ours: () => burst(cluster, count, say),
      baseline: async () => {
        const baseline = await bareBurst(cluster, count, say)
        runtimeTurns.push({ baseline, ours: await runtimeBurst(cluster, count, say) })
        return baseline
      },
    })
    say(describeLoad())
    const figures = compared(
      {
        name: `${count} Pods of a Deployment Ready`,
        unit: 's',
        baseline: 'runc and CNI',
        limit: { atMost: bounds.readyRatio },
      },
      turns,
    ).map((figure) => (figure.kind === 'ratio' ? withGoal(figure, { atMost: goals.readyRatio }) : figure))
    const floor = shown('containerd without a kubelet: ratio to runc and CNI', medianRatio(runtimeTurns), 'x')
    return answer([...figures, floor], options, (line) => process.stdout.write(`${line}\n`))
  } finally {
    await cluster.close()
  }
}

process.exitCode = await main()
