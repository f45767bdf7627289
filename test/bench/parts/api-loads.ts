// What one side of `bench api` is asked in one turn: a load of requests, lists with other clients beside them, changes
// with many watchers, a deletion. api-rounds.ts says in which order and how often.
import { readFileSync } from 'node:fs'
import { median } from '../figures.ts'
import { type LoadResult, quantile, runLoad } from '../load.ts'
import { namespace, podOf } from './api-pod.ts'
import type { Side } from './api-sides.ts'
import { timeUsed } from './processor-time.ts'
import { type Address, RawConnection, RawWatch, Template } from './raw-client.ts'

/** Who asks while there are lists, and how often each of them. */
const others = { clients: 8, everyMs: 160 } as const
const writers = 8
/** Connections that are made at once. */
const openAtOnce = 50
/** Nothing that is waited for takes so long. */
const longestMs = 60_000
const msPerTick = 10
const pods = `/api/v1/namespaces/${namespace}/pods`

/** The requests; `######` stands for the number of a Pod. */
export const requests = {
  create: new Template('POST', pods, podOf(namespace, '######')),
  get: new Template('GET', `${pods}/pod-######`),
  patch: new Template(
    'PATCH',
    `${pods}/pod-######`,
    { metadata: { labels: { turn: '++++++' } } },
    'application/merge-patch+json',
  ),
  list: new Template('GET', pods),
  listOne: new Template('GET', `${pods}?limit=1`),
  deleteAll: new Template('DELETE', pods),
} as const

/** Which Pod a request is about. */
export type NumberOf = (client: number, turn: number) => number

/** A closed loop of one kind of request. */
export interface Loop {
  readonly template: Template
  readonly clients: number
  readonly numberOf: NumberOf
  readonly durationMs?: number
  readonly turns?: number
  readonly everyMs?: number
}

/** What came of a loop. */
export interface Throughput {
  readonly perSecond: number
  readonly p99Ms: number
  /** Of the servers' processes, for one request. */
  readonly processorMs: number
}

/** How long a list of all Pods took, and how long others waited for the same server meanwhile. */
export interface Listing {
  readonly seconds: number
  readonly getP99Ms: number
  readonly patchP99Ms: number
}

/** So many watchers, and changes at an even pace. */
export interface Watching {
  readonly watchers: number
  readonly perSecond: number
  readonly durationMs: number
  readonly numberOf: NumberOf
}

/** Resolves after that time. */
export const wait = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

const revisionIn = (answer: Buffer | undefined): number =>
  Number(/"resourceVersion":"(\d+)"/.exec(answer?.toString('latin1') ?? '')?.[1])

function addressOf({ servers }: Side, at: number): Address {
  const server = servers[at % servers.length]
  if (server === undefined) throw new Error('there is nobody to ask')
  return { host: server.host, port: server.port }
}

/** Kept connections, spread over the servers. */
function connect(side: Side, count: number): Promise<readonly RawConnection[]> {
  return Promise.all(Array.from({ length: count }, (_, at) => RawConnection.open(addressOf(side, at), side.access)))
}

/** Asks the first server once, over a connection of its own. */
export async function askOnce(side: Side, request: Uint8Array): Promise<Buffer> {
  const connection = await RawConnection.open(addressOf(side, 0), side.access)
  return connection.whole(request).finally(() => connection.close())
}

/** Processor time of all servers so far. */
function processorMsOf({ servers }: Side): number {
  const ticks = servers.map(({ pid }) => timeUsed(readFileSync(`/proc/${pid}/stat`, 'utf8')).ownTicks)
  return ticks.reduce((sum, one) => sum + one, 0) * msPerTick
}

function refuseFailures(side: Side, { failures, count }: LoadResult): void {
  if (failures > 0) throw new Error(`${side.name}: ${failures} of ${count + failures} requests failed`)
}

async function runLoop(
  side: Side,
  { template, clients, numberOf, durationMs = longestMs, ...options }: Loop,
): Promise<LoadResult & { readonly spentMs: number }> {
  const asks = (await connect(side, clients)).map((connection) => ({ connection, fill: template.copy() }))
  const beforeMs = processorMsOf(side)
  const result = await runLoad({ clients, durationMs, firstClient: 0, ...options }, async (client, turn) => {
    const status = await asks[client]?.connection.ask(asks[client].fill(numberOf(client, turn)))
    if (status === undefined || status >= 300) throw new Error(`answered ${status}`)
  })
  const spentMs = processorMsOf(side) - beforeMs
  for (const { connection } of asks) connection.close()
  return { ...result, spentMs }
}

/** One load over kept connections. Throws if a request fails. */
export async function load(side: Side, loop: Loop): Promise<Throughput> {
  const result = await runLoop(side, loop)
  refuseFailures(side, result)
  return {
    perSecond: (result.count / result.elapsedMs) * 1000,
    p99Ms: quantile(result.latenciesMs, 0.99),
    processorMs: result.spentMs / result.count,
  }
}

/** How many requests of a load were not refused. */
export async function succeeded(side: Side, loop: Loop): Promise<number> {
  return (await runLoop(side, loop)).count
}

/** One client lists all Pods again and again, while others read and patch through the same server. */
export async function listBesideOthers(side: Side, durationMs: number, numberOf: NumberOf): Promise<Listing> {
  const first: Side = { ...side, servers: side.servers.slice(0, 1) }
  const connection = await RawConnection.open(addressOf(side, 0), side.access)
  const seconds: number[] = []
  let isOver = false
  const listAgain = async (): Promise<void> => {
    while (!isOver) {
      const startMs = performance.now()
      if ((await connection.ask(requests.list.bytes)) !== 200) throw new Error(`${side.name}: a list was refused`)
      seconds.push((performance.now() - startMs) / 1000)
    }
  }
  const loop = { ...others, durationMs, numberOf }
  const loads = Promise.all([
    load(first, { ...loop, template: requests.get }),
    load(first, { ...loop, template: requests.patch }),
  ])
  const [[gets, patches]] = await Promise.all([loads.finally(() => (isOver = true)), listAgain()])
  connection.close()
  return { seconds: median(seconds), getP99Ms: gets.p99Ms, patchP99Ms: patches.p99Ms }
}

async function openWatches(side: Side, count: number): Promise<readonly RawWatch[]> {
  const revision = revisionIn(await askOnce(side, requests.listOne.bytes))
  const request = new Template('GET', `${pods}?watch=1&resourceVersion=${revision}`).bytes
  const watches: RawWatch[] = []
  while (watches.length < count) {
    const length = Math.min(openAtOnce, count - watches.length)
    const opening = Array.from({ length }, (_, at) =>
      RawWatch.open(addressOf(side, watches.length + at), side.access, request),
    )
    watches.push(...(await Promise.all(opening)))
  }
  return watches
}

/** The p99 of the time from sending a change until a watcher has it, over all changes and watchers. */
export async function watchP99Ms(side: Side, { watchers, perSecond, durationMs, numberOf }: Watching): Promise<number> {
  const watches = await openWatches(side, watchers)
  const asks = (await connect(side, writers)).map((connection) => ({ connection, fill: requests.patch.copy() }))
  const changes: { readonly sentMs: number; readonly revision: number }[] = []
  const result = await runLoad(
    { clients: writers, durationMs, firstClient: 0, everyMs: (writers / perSecond) * 1000 },
    async (client, turn) => {
      const sentMs = performance.now()
      const answer = await asks[client]?.connection.whole(asks[client].fill(numberOf(client, turn)))
      changes.push({ sentMs, revision: revisionIn(answer) })
    },
  )
  refuseFailures(side, result)
  const untilMs = performance.now() + longestMs
  while (watches.some(({ arrivalsMs }) => arrivalsMs.length < changes.length) && performance.now() < untilMs)
    await wait(50)
  for (const one of [...watches, ...asks.map(({ connection }) => connection)]) one.close()
  // Every watcher gets all changes in the order of their revisions.
  changes.sort((a, b) => a.revision - b.revision)
  const latenciesMs = watches.flatMap(({ arrivalsMs }) =>
    changes.map(({ sentMs }, at) => (arrivalsMs[at] ?? Infinity) - sentMs),
  )
  return quantile(latenciesMs, 0.99)
}

/** Seconds from the request to delete all Pods until a list is empty. */
export async function deletionSeconds(side: Side): Promise<number> {
  const startMs = performance.now()
  await askOnce(side, requests.deleteAll.bytes)
  while (!(await askOnce(side, requests.listOne.bytes)).includes('"items":[]')) await wait(20)
  return (performance.now() - startMs) / 1000
}
