// How long one waits: from `shoal up` in an empty folder to three Ready peers, once packages and images are there, and from
// `kubectl apply` to a Ready Pod whose image is present. And what its start costs a daemon, new or killed. The baselines
// are the start of a Node that does nothing, and a Pod that runc and the network plugin make alone. `--only commands`
// measures nothing but the start of commands.
import { pods } from '../../node/client/resource-types.ts'
import type { Client } from '../../node/client/client.ts'
import { Kubectl } from '../support/kubectl.ts'
import { BenchCluster, describeLoad, isServing, preparedHome, secondsUntil } from './cluster.ts'
import { answer, benchOptions, type Figure, median, shown } from './figures.ts'
import { makeBarePods } from './parts/bare-pods.ts'
import { commandFigures } from './parts/command-starts.ts'
import { firstStarts, restarts } from './parts/daemon-starts.ts'
import { bareNodeStart } from './parts/raw-costs.ts'
import { compared, inTurns, pick } from './turns.ts'

/** Ratios to the baselines. */
const bounds = { peersReady: 250, podReady: 9, newDaemon: 60, killedDaemon: 50 } as const
/** The runtime goes on taking a Pod down when its object is gone. */
const teardownMs = 1_000
const podTimeoutSeconds = 60

type Say = (line: string) => void

/** Seconds of one cluster's start: by the clock until all is Ready, and of the processor for a daemon. */
interface Starts {
  readonly ready: number
  readonly newDaemon: number
  readonly killedDaemon: number
}

const podText = (name: string): string => `apiVersion: v1
kind: Pod
metadata: { name: ${name}, namespace: default }
spec:
  terminationGracePeriodSeconds: 0
  containers:
  - { name: web, image: nginx, imagePullPolicy: IfNotPresent }
`

/** Seconds from the start of `kubectl apply` until the API shows the Pod as Ready. */
async function applyOne(kubectl: Kubectl, client: Client, name: string): Promise<number> {
  const startMs = performance.now()
  const [took] = await Promise.all([
    secondsUntil(startMs, podTimeoutSeconds, async () => isServing(await client.resource(pods).get(name, 'default'))),
    kubectl.ok(['apply', '-f', '-'], podText(name)),
  ])
  await client.resource(pods).delete(name, 'default', { gracePeriodSeconds: 0 })
  await new Promise((resolve) => setTimeout(resolve, teardownMs))
  return took
}

async function podFigures(cluster: BenchCluster, rounds: number, say: Say): Promise<readonly Figure[]> {
  const kubectl = new Kubectl(cluster.local.kubeconfig, cluster.home)
  const client = await cluster.client(cluster.names[0] ?? '')
  // kubectl's first call fetches what it keeps of the API on disk.
  await kubectl.ok(['get', 'pods'])
  const turns = await inTurns(rounds, {
    ours: (round) => applyOne(kubectl, client, `bench-start-${round}`),
    baseline: async () => (await makeBarePods(cluster, 1)).seconds,
  })
  for (const { ours, baseline } of turns) say(`a Pod was Ready ${ours.toFixed(2)} s after kubectl apply began; runc and the network plugin alone: ${baseline.toFixed(2)} s`)
  const name = 'kubectl apply: one Pod Ready'
  return [
    ...compared({ name: `${name}, median`, unit: 's', baseline: 'runc and CNI', limit: { atMost: bounds.podReady } }, turns),
    shown(`${name}, maximum`, Math.max(...turns.map(({ ours }) => ours)), 's'),
  ]
}

/** Starts a fresh cluster, lets `meanwhile` use it, kills each daemon once, and removes it. */
async function startCluster(meanwhile: (cluster: BenchCluster) => Promise<void>, say: Say): Promise<Starts> {
  const home = await preparedHome()
  const startMs = performance.now()
  const cluster = await BenchCluster.up(home)
  try {
    const ready = (performance.now() - startMs) / 1000
    say(`three peers were Ready after ${ready.toFixed(2)} s`)
    await meanwhile(cluster)
    return { ready, newDaemon: median(firstStarts(cluster)), killedDaemon: median(await restarts(cluster)) }
  } finally {
    await cluster.close()
  }
}

async function startNothing(): Promise<Starts> {
  const { seconds, processorSeconds } = await bareNodeStart()
  return { ready: seconds, newDaemon: processorSeconds, killedDaemon: processorSeconds }
}

async function ofFreshClusters(rounds: number, podRounds: number, say: Say): Promise<readonly Figure[]> {
  let ofPods: readonly Figure[] = []
  const applyInLast = (round: number) => async (cluster: BenchCluster): Promise<void> => {
    if (round === rounds - 1) ofPods = await podFigures(cluster, podRounds, say)
  }
  const turns = await inTurns(rounds, { ours: (round) => startCluster(applyInLast(round), say), baseline: startNothing })
  const figuresOf = (name: string, key: keyof Starts, atMost: number): readonly Figure[] =>
    compared({ name, unit: 's', baseline: 'a bare Node', limit: { atMost } }, pick(turns, (starts) => starts[key]))
  return [
    ...figuresOf('shoal up: three peers Ready, median', 'ready', bounds.peersReady),
    shown('shoal up: three peers Ready, maximum', Math.max(...turns.map(({ ours }) => ours.ready)), 's'),
    ...figuresOf('processor time until a new daemon serves, median', 'newDaemon', bounds.newDaemon),
    ...figuresOf('processor time until a killed daemon serves again, median', 'killedDaemon', bounds.killedDaemon),
    ...ofPods,
  ]
}

/** A cluster that ran already has no start to measure. */
async function ofRunningCluster(home: string, podRounds: number, say: Say): Promise<readonly Figure[]> {
  const cluster = await BenchCluster.open(home)
  return podFigures(cluster, podRounds, say).finally(() => cluster.close())
}

async function ofCommands(home: string | undefined, rounds: number): Promise<readonly Figure[]> {
  const cluster = await BenchCluster.open(home, '--peers', '1')
  return commandFigures(cluster.home, rounds).finally(() => cluster.close())
}

async function main(): Promise<number> {
  const options = benchOptions(process.argv.slice(2))
  const say: Say = (line) => void (options.json ? process.stderr : process.stdout).write(`${line}\n`)
  const podRounds = options.quick ? 2 : 10
  const clusterRounds = options.quick ? 1 : 3
  if (![undefined, 'commands'].includes(options.only)) throw new Error(`--only takes commands, not ${options.only}`)
  const ofCluster = (): Promise<readonly Figure[]> =>
    options.home === undefined
      ? ofFreshClusters(clusterRounds, podRounds, say)
      : ofRunningCluster(options.home, podRounds, say)
  const figures = options.only === undefined ? [...(await ofCluster())] : []
  figures.push(...(await ofCommands(options.home, options.quick ? 3 : 15)))
  say(describeLoad())
  return answer(figures, options, (line) => process.stdout.write(`${line}\n`))
}

process.exitCode = await main()
