// What becomes of a cluster that is short of processor time: other programs keep the machine busy while Pods are
// created and deleted and the leader's daemon is killed. It may become slow and nothing else: nobody ends himself,
// leadership stays, writes and reads go on, and soon after the others are gone all is as it was. Times are judged by
// how long the start of a Node that does nothing takes under the same pressure.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../node/client/client.ts'
import { isAlreadyExists } from '../../node/client/errors.ts'
import { configMaps, deployments, namespaces, pods } from '../../node/client/resource-types.ts'
import { isPodReady } from '../../node/objects/pods/lifecycle.ts'
import { measureFirst, startBusy } from './busy.ts'
import { BenchCluster, describeLoad, secondsUntil } from './cluster.ts'
import { answer, benchOptions, count, type Figure, median, ratio, rounded, shown } from './figures.ts'
import { type LoadResult, quantile, runLoad } from './load.ts'
import { startBareNode } from './parts/raw-costs.ts'

const bounds = { ownEnds: 0, leaderChanges: 2, unanswered: 0 } as const
const middle: Pressed = { busy: 32, answerRatio: 3, wholeRatio: 5 }
const levels = {
  full: [{ busy: 16, answerRatio: 3, wholeRatio: 5 }, middle, { busy: 64, answerRatio: 5, wholeRatio: 5 }],
  quick: [middle],
} as const
const sizes = { full: { spanMs: 300_000, replicas: 150 }, quick: { spanMs: 60_000, replicas: 45 } } as const

/** Parts of the span after which the leader's daemon is killed and the Pods are deleted. */
const killedAt = 0.25
const deletedAt = 0.55
/** Clients of each kind, and how often each of them asks. */
const clientsEach = 3
const askEveryMs = 1_000
/** One attempt of a client; then it turns to the next peer, as long as it has patience. */
const attemptMs = 15_000
const patienceMs = 60_000
const wholeTimeoutSeconds = 120
const bareStartEveryMs = 5_000
const wholeEveryMs = 500
const place = 'bench-pressure'

type Say = (line: string) => void
const wait = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, Math.max(0, ms)))

/** One level of pressure and its bounds, as ratios to the start of a bare Node. */
export interface Pressed {
  readonly busy: number
  /** Of the p99 of writes and of reads. */
  readonly answerRatio: number
  /** Of the time until all is as before. */
  readonly wholeRatio: number
}

export interface PressOptions {
  readonly spanMs: number
  readonly replicas: number
}

/** Asks one peer after another until one answers, or patience ends. */
async function patiently(
  clients: readonly Client[],
  first: number,
  ask: (client: Client, signal: AbortSignal) => Promise<unknown>,
  endMs = Infinity,
): Promise<void> {
  const untilMs = Math.min(endMs, performance.now() + patienceMs)
  for (let turn = first; ; turn++) {
    try {
      const client = clients[turn % clients.length]
      if (client === undefined || performance.now() > untilMs) throw new Error('there is nobody to ask any more')
      await ask(client, AbortSignal.timeout(attemptMs))
      return
    } catch (error) {
      if (performance.now() > untilMs) throw error
      await wait(100)
    }
  }
}

/** Lines of the supervisors' logs: each is one end of a daemon. */
const endsOf = (cluster: BenchCluster): number =>
  cluster.local.machines.reduce(
    (sum, { log }) =>
      sum +
      (readFileSync(join(log, 'supervisor.log'), { encoding: 'utf8', flag: 'a+' }).match(/^daemon ended/gm)?.length ??
        0),
    0,
  )

/** The newest term that any peer knows, and who leads in it. */
async function leadership(
  cluster: BenchCluster,
  names = cluster.names,
): Promise<{ readonly term: number; readonly leader: string }> {
  const seen = await Promise.all(names.map((name) => cluster.local.status(name).catch(() => undefined)))
  const newest = seen
    .filter((one) => one !== undefined && one.leader !== '')
    .sort((a, b) => (b?.term ?? 0) - (a?.term ?? 0))[0]
  if (newest === undefined) throw new Error('no peer knows a leader')
  return newest
}

/** An earlier attempt, or an earlier level, may have made it. */
async function made(creation: Promise<unknown>): Promise<void> {
  try {
    await creation
  } catch (error) {
    if (!isAlreadyExists(error)) throw error
  }
}

async function makePods(client: Client, replicas: number): Promise<void> {
  const labels = { app: place }
  await made(client.resource(namespaces).create({ metadata: { name: place } }))
  await made(
    client.resource(deployments).create({
      metadata: { name: place, namespace: place },
      spec: {
        replicas,
        selector: { matchLabels: labels },
        template: {
          metadata: { labels },
          spec: {
            terminationGracePeriodSeconds: 1,
            containers: [
              { name: 'wait', image: 'busybox', imagePullPolicy: 'IfNotPresent', command: ['sleep', '100000'] },
            ],
          },
        },
      },
    }),
  )
}

/**
 * Every peer knows the same leader and all others alive, every Node is Ready, and nothing is left of what was made
 * here.
 */
async function isWhole(cluster: BenchCluster, clients: readonly Client[]): Promise<boolean> {
  const seen = await Promise.all(cluster.names.map((name) => cluster.local.status(name)))
  if (
    new Set(seen.map(({ leader }) => leader)).size !== 1 ||
    seen.some(({ leader, peers }) => leader === '' || peers.some(({ state }) => state !== 'alive'))
  )
    return false
  for (const client of clients) if (!(await cluster.allReady(client))) return false
  const { items } = (await clients[0]?.resource(namespaces).list()) ?? { items: [] }
  return !items.some(({ metadata }) => metadata.name === place)
}

/** Kills the leader's daemon. Answers how many terms its replacement took, which are nobody's fault. */
async function killLeader(cluster: BenchCluster, say: Say): Promise<number> {
  const before = await leadership(cluster)
  const startMs = performance.now()
  await cluster.local.killDaemon(before.leader)
  const others = cluster.others(before.leader)
  const ledAgain = await secondsUntil(
    startMs,
    wholeTimeoutSeconds,
    async () => (await leadership(cluster, others)).term > before.term,
    250,
  )
  const after = await leadership(cluster, others)
  const served = await secondsUntil(
    startMs,
    wholeTimeoutSeconds,
    async () => (await cluster.local.daemonState(before.leader)).state === 'member',
    250,
  )
  say(
    `the leader's daemon was killed: another led after ${rounded(ledAgain)} s, it served again after ${rounded(served)} s`,
  )
  return after.term - before.term
}

/** One level: busy programs for the whole span, and everything else under them. */
export async function press(
  cluster: BenchCluster,
  { busy, answerRatio, wholeRatio }: Pressed,
  { spanMs, replicas }: PressOptions,
  say: Say,
): Promise<readonly Figure[]> {
  const clients = await Promise.all(cluster.names.map((name) => cluster.client(name)))
  const [client] = clients
  if (client === undefined) throw new Error('there is no peer')
  for (let number = 0; number < clientsEach; number++)
    await made(client.resource(configMaps).create({ metadata: { name: `${place}-${number}`, namespace: 'default' } }))
  const first = await leadership(cluster)
  const ends = endsOf(cluster)
  const startMs = performance.now()
  const programs = startBusy(busy, spanMs + patienceMs)
  let results: readonly LoadResult[]
  let excused = 0
  const bareSeconds: number[] = []
  try {
    // Whoever has to wait for so long that the load is over goes away.
    const endMs = startMs + spanMs + attemptMs
    const load = { clients: clientsEach, durationMs: spanMs, firstClient: 0, everyMs: askEveryMs }
    const writes = runLoad(load, (number, turn) =>
      patiently(
        clients,
        number,
        (one, signal) =>
          one.resource(configMaps).patch(`${place}-${number}`, 'default', { data: { turn: String(turn) } }, {}, signal),
        endMs,
      ),
    )
    const reads = runLoad(load, (number) =>
      patiently(
        clients,
        number,
        (one, signal) => one.resource(configMaps).list({ namespace: 'default' }, signal),
        endMs,
      ),
    )
    const bareStarts = runLoad(
      { clients: 1, durationMs: spanMs, firstClient: 0, everyMs: bareStartEveryMs },
      async () => {
        bareSeconds.push((await startBareNode()).seconds)
      },
    )
    await patiently(clients, 0, (one) => makePods(one, replicas))
    await wait(startMs + spanMs * killedAt - performance.now())
    excused = await killLeader(cluster, say)
    await wait(startMs + spanMs * deletedAt - performance.now())
    await patiently(clients, 0, async (one, signal) => {
      const { items } = await one.resource(pods).list({ namespace: place }, signal)
      say(`${items.filter(isPodReady).length} of ${replicas} Pods were Ready when they were deleted`)
      await one.resource(namespaces).delete(place, undefined, {}, signal)
    })
    results = await Promise.all([writes, reads])
    await bareStarts
    say(`${busy} busy programs: ${describeLoad()}`)
  } finally {
    await programs.end()
  }
  const whole = await secondsUntil(
    performance.now(),
    wholeTimeoutSeconds,
    () => isWhole(cluster, clients),
    wholeEveryMs,
  )
  const last = await leadership(cluster)
  const name = (what: string): string => `${busy} busy programs: ${what}`
  const p99 = (at: number): number => quantile(results[at]?.latenciesMs ?? [], 0.99) / 1000
  const bare = median(bareSeconds)
  const time = (what: string, seconds: number, atMost: number): readonly Figure[] => [
    shown(name(what), seconds, 's'),
    ratio(name(`${what}: ratio to a bare Node`), seconds / bare, { atMost }),
  ]
  const unanswered = results.reduce((sum, { failures }) => sum + failures, 0)
  return [
    count(name('daemons that ended themselves'), endsOf(cluster) - ends - 1, '', { atMost: bounds.ownEnds }),
    count(name('changes of leader without a kill'), last.term - first.term - excused, '', {
      atMost: bounds.leaderChanges,
    }),
    count(name('requests that nobody answered'), unanswered, '', { atMost: bounds.unanswered }),
    shown(name('start of a bare Node'), bare, 's'),
    ...time('writes, p99', p99(0), answerRatio),
    ...time('reads, p99', p99(1), answerRatio),
    ...time('until all was as before', whole, wholeRatio),
  ]
}

async function main(): Promise<number> {
  const options = benchOptions(process.argv.slice(2))
  const say = (line: string): void => void (options.json ? process.stderr : process.stdout).write(`${line}\n`)
  const size = options.quick ? 'quick' : 'full'
  const cluster = await BenchCluster.open(options.home)
  // Not before: what `up` starts would have the same priority.
  const stepBack = measureFirst()
  try {
    const figures: Figure[] = []
    for (const level of levels[size]) figures.push(...(await press(cluster, level, sizes[size], say)))
    return answer(figures, options, (line) => process.stdout.write(`${line}\n`))
  } finally {
    stepBack()
    await cluster.close()
  }
}

if (import.meta.main) process.exitCode = await main()
