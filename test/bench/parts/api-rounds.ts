// What `bench api` measures, from the network of the machines, as a client on their link sees it: requests by so many clients, spread over
// all peers, each kind beside a plain server that answers the same bytes; lists, watches and a deletion with 10,000 Pods; memory.
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Readable, Writable } from 'node:stream'
import { describeLoad } from '../cluster.ts'
import { answer, type BenchOptions, type Figure, median, rounded } from '../figures.ts'
import { residentMiB } from '../idle.ts'
import { kubeconfigAccess } from '../kubeconfig-access.ts'
import { type LoadResult, quantile, runLoad } from '../load.ts'
import { timeUsed } from './processor-time.ts'
import type { PlainOrder } from './plain-tls.ts'
import { type Address, RawConnection, RawWatch, Template } from './raw-client.ts'

/** What api.ts passes as the argument. */
export interface ApiOrder {
  readonly options: BenchOptions
  readonly kubeconfig: string
  /** A folder for files that are gone afterwards. */
  readonly folder: string
  readonly peers: readonly (Address & { readonly pid: number })[]
  readonly namespace: string
  /** A Pod that nobody will run, with `######` for its number. */
  readonly pod: object
  /** The bounds are Shoal's: what it is compared with has none. */
  readonly isJudged: boolean
}

const bounds = { getsPerSecond: 4_800, patchesPerSecond: 900, createP99Ms: 150, listSeconds: 0.5, othersP99Ms: 100, watchP99Ms: 100, deleteSeconds: 4, residentMiB: 400 } as const
/** `share` is the part of all Pods that so many clients create. */
const creates = [{ clients: 1, share: 0.1, perSecond: 300 }, { clients: 16, share: 0.3, perSecond: 700 }, { clients: 64, share: 0.6, perSecond: 900 }] as const
const watches = [{ watchers: 1_000, perSecond: 10 }, { watchers: 100, perSecond: 100 }] as const
const sizes = {
  full: { pods: 10_000, rounds: 3, spanMs: 4_000, meanwhileMs: 10_000, settleMs: 10_000, restMs: 60_000 },
  quick: { pods: 1_000, rounds: 1, spanMs: 1_000, meanwhileMs: 2_000, settleMs: 1_000, restMs: 1_000 },
} as const
const getClients = 32
const patchClients = 64
/** Who asks while there are lists, and how often each of them. */
const others = { clients: 8, everyMs: 160 } as const
const writers = 8
/** Connections that are made at once. */
const openAtOnce = 50
/** Nothing that is waited for takes so long. */
const longestMs = 60_000
const msPerTick = 10

// api.ts wrote it.
const order = JSON.parse(process.argv[2] ?? '') as ApiOrder
const size = order.options.quick ? sizes.quick : sizes.full
const access = kubeconfigAccess(order.kubeconfig)
const pods = `/api/v1/namespaces/${order.namespace}/pods`
const say = (line: string): void => void (order.options.json ? process.stderr : process.stdout).write(`${line}\n`)
const wait = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, Math.max(0, ms)))

const create = new Template('POST', pods, order.pod)
const get = new Template('GET', `${pods}/pod-######`)
const patch = new Template('PATCH', `${pods}/pod-######`, { metadata: { labels: { turn: '++++++' } } }, 'application/merge-patch+json')
const list = new Template('GET', pods)

/** Processor time of all daemons so far. */
const cpuMs = (): number => order.peers.reduce((sum, { pid }) => sum + timeUsed(readFileSync(`/proc/${pid}/stat`, 'utf8')).ownTicks, 0) * msPerTick

/** A plain server that answers these bytes to requests of this length, for the time of `work`. */
async function besidePlain<T>(requestBytes: number, whole: Buffer, work: (address: Address) => Promise<T>, watch?: { readonly requestBytes: number; readonly event: Buffer }): Promise<T> {
  const host = '127.0.0.1'
  const [answerFile, eventFile] = [join(order.folder, 'bench-answer'), join(order.folder, 'bench-event')]
  writeFileSync(answerFile, whole)
  writeFileSync(eventFile, watch?.event ?? '')
  const plain: PlainOrder = { kubeconfig: order.kubeconfig, host, answer: answerFile, requestBytes, ...(watch === undefined ? {} : { watch: { requestBytes: watch.requestBytes, event: eventFile } }) }
  const child: ChildProcessByStdio<Writable, Readable, null> = spawn(process.execPath, [join(import.meta.dirname, 'plain-tls.ts'), JSON.stringify(plain)], { stdio: ['pipe', 'pipe', 'inherit'] })
  try {
    const [data] = (await once(child.stdout, 'data')) as [Buffer]
    return await work({ host, port: Number(data.toString()) })
  } finally {
    child.stdin.end()
  }
}

/** Kept connections, spread over the addresses. A plain server is not asked who it is. */
const connect = (count: number, addresses: readonly Address[], isPlain: boolean): Promise<readonly RawConnection[]> =>
  Promise.all(Array.from({ length: count }, (_, at) => RawConnection.open(addressOf(addresses, at), isPlain ? undefined : access)))

function addressOf(addresses: readonly Address[], at: number): Address {
  const address = addresses[at % addresses.length]
  if (address === undefined) throw new Error('there is nobody to ask')
  return address
}

interface Loop {
  readonly template: Template
  readonly clients: number
  /** Which Pod a request is about. */
  readonly numberOf: (client: number, turn: number) => number
  readonly durationMs?: number
  readonly turns?: number
  readonly everyMs?: number
}

/** One load over kept connections. Throws if a request fails. */
async function load(addresses: readonly Address[], { template, clients, numberOf, durationMs = longestMs, ...options }: Loop, isPlain = false): Promise<LoadResult> {
  const asks = (await connect(clients, addresses, isPlain)).map((connection) => ({ connection, fill: template.copy() }))
  const result = await runLoad({ clients, durationMs, firstClient: 0, ...options }, async (client, turn) => {
    const status = await asks[client]?.connection.ask(asks[client].fill(numberOf(client, turn)))
    if (status === undefined || status >= 300) throw new Error(`answered ${status}`)
  })
  for (const { connection } of asks) connection.close()
  if (result.failures > 0) throw new Error(`${result.failures} of ${result.count + result.failures} requests failed`)
  return result
}

interface Measured {
  readonly perSecond: number
  readonly medianMs: number
  readonly p99Ms: number
}

const measuredOf = (results: readonly LoadResult[]): Measured => {
  const of = (value: (one: LoadResult) => number): number => rounded(median(results.map(value)))
  return { perSecond: of(({ count, elapsedMs }) => (count / elapsedMs) * 1000), medianMs: of(({ latenciesMs }) => quantile(latenciesMs, 0.5)), p99Ms: of(({ latenciesMs }) => quantile(latenciesMs, 0.99)) }
}

const describe = ({ perSecond, medianMs, p99Ms }: Measured): string => `${perSecond.toFixed(0)}/s, median ${medianMs.toFixed(1)} ms, p99 ${p99Ms.toFixed(1)} ms`

/** A load, by turns with one on a plain server that answers `whole` to the same requests. */
async function measured(name: string, loop: Loop, whole: Buffer, rounds = 1): Promise<Measured> {
  const [peers, plain]: LoadResult[][] = [[], []]
  let spentMs = 0
  for (let turn = 0; turn < rounds; turn++) {
    spentMs -= cpuMs()
    peers?.push(await load(order.peers, loop))
    spentMs += cpuMs()
    plain?.push(await besidePlain(loop.template.bytes.length, whole, (address) => load([address], { ...loop, turns: Infinity, durationMs: size.spanMs / 4 }, true)))
  }
  const result = measuredOf(peers ?? [])
  const count = peers?.reduce((sum, one) => sum + one.count, 0) ?? 0
  say(`${name}: ${describe(result)}, ${(spentMs / count).toFixed(2)} ms of the peers' processors each; a plain server ${describe(measuredOf(plain ?? []))}`)
  return result
}

/** Asks once, over a connection of its own. */
async function askOnce(request: Uint8Array): Promise<Buffer> {
  const connection = await RawConnection.open(addressOf(order.peers, 0), access)
  const whole = await connection.whole(request)
  connection.close()
  return whole
}

const anyPod = (client: number, turn: number): number => (client * 7_919 + turn) % size.pods

/** How long a list of all Pods takes, and how long others wait for the same peer meanwhile. */
async function listFigures(): Promise<readonly Figure[]> {
  const peer = addressOf(order.peers, 0)
  const all = list.copy()(0)
  const seconds: number[] = []
  let isOver = false
  const listing = async (connection: RawConnection): Promise<void> => {
    while (!isOver) {
      const startMs = performance.now()
      if (await connection.ask(all) !== 200) throw new Error('a list was refused')
      seconds.push((performance.now() - startMs) / 1000)
    }
    connection.close()
  }
  const listings = listing(await RawConnection.open(peer, access))
  const loop = { clients: others.clients, everyMs: others.everyMs, durationMs: size.meanwhileMs, numberOf: anyPod }
  const [reads, writes] = await Promise.all([load([peer], { ...loop, template: get }), load([peer], { ...loop, template: patch })])
  isOver = true
  await listings
  const whole = await askOnce(all)
  const plainSeconds = await besidePlain(all.length, whole, async (address) => (await load([address], { template: list, clients: 1, numberOf: anyPod, turns: 5 }, true)).latenciesMs)
  say(`${seconds.length} lists of ${(whole.length / 1e6).toFixed(1)} MB, ${rounded(median(seconds))} s each; a plain server ${rounded(quantile(plainSeconds, 0.5) / 1000)} s`)
  return [
    { name: `LIST of ${size.pods} Pods`, value: rounded(median(seconds)), unit: 's', atMost: bounds.listSeconds },
    { name: "LIST: others' GET meanwhile, p99", value: measuredOf([reads]).p99Ms, unit: 'ms', atMost: bounds.othersP99Ms },
    { name: "LIST: others' PATCH meanwhile, p99", value: measuredOf([writes]).p99Ms, unit: 'ms', atMost: bounds.othersP99Ms },
  ]
}

/** Changes at an even pace; answers how long each of them took to reach each watcher, in ms since it was sent. */
async function spread(addresses: readonly Address[], watchers: number, perSecond: number, request: Uint8Array, isPlain: boolean): Promise<readonly number[]> {
  const by = isPlain ? undefined : access
  const watching: RawWatch[] = []
  while (watching.length < watchers) {
    const more = Math.min(openAtOnce, watchers - watching.length)
    watching.push(...await Promise.all(Array.from({ length: more }, (_, at) => RawWatch.open(addressOf(addresses, watching.length + at), by, request))))
  }
  const asks = (await connect(writers, addresses, isPlain)).map((connection) => ({ connection, fill: patch.copy() }))
  const changes: { readonly sentMs: number; readonly revision: number }[] = []
  const result = await runLoad({ clients: writers, durationMs: size.spanMs, firstClient: 0, everyMs: (writers / perSecond) * 1000 }, async (client, turn) => {
    const sentMs = performance.now()
    const body = await asks[client]?.connection.whole(asks[client].fill(anyPod(client, turn)))
    changes.push({ sentMs, revision: Number(/"resourceVersion":"(\d+)"/.exec(body?.toString('latin1') ?? '')?.[1]) })
  })
  if (result.failures > 0) throw new Error(`${result.failures} changes failed`)
  const untilMs = performance.now() + longestMs
  while (watching.some(({ arrivalsMs }) => arrivalsMs.length < changes.length) && performance.now() < untilMs) await wait(50)
  for (const one of [...watching, ...asks.map(({ connection }) => connection)]) one.close()
  // Every watcher gets all changes in the order of their revisions.
  changes.sort((a, b) => a.revision - b.revision)
  return watching.flatMap(({ arrivalsMs }) => changes.map(({ sentMs }, at) => (arrivalsMs[at] ?? Infinity) - sentMs))
}

async function watchFigures(watchers: number, perSecond: number): Promise<Figure> {
  // A change too, so it comes before what is watched.
  const whole = await askOnce(patch.copy()(0))
  const revision = /"resourceVersion":"(\d+)"/.exec((await askOnce(new Template('GET', `${pods}?limit=1`).bytes)).toString())?.[1] ?? ''
  const request = new Template('GET', `${pods}?watch=1&resourceVersion=${revision}`).bytes
  const latencies = await spread(order.peers, watchers, perSecond, request, false)
  // Without the head, and without the framing of an answer in chunks.
  const object = whole.subarray(whole.indexOf('{'), whole.lastIndexOf('}') + 1)
  const line = `{"type":"MODIFIED","object":${object.toString()}}\n`
  const event = Buffer.from(`${Buffer.byteLength(line).toString(16)}\r\n${line}\r\n`)
  const plain = await besidePlain(patch.bytes.length, whole, (address) => spread([address], watchers, perSecond, request, true), { requestBytes: request.length, event })
  const name = `${watchers} watchers, ${perSecond} changes/s`
  say(`${name}: median ${quantile(latencies, 0.5).toFixed(1)} ms, p99 ${quantile(latencies, 0.99).toFixed(1)} ms; a plain server ${quantile(plain, 0.5).toFixed(1)} ms, p99 ${quantile(plain, 0.99).toFixed(1)} ms`)
  return { name: `${name}: until each has it, p99`, value: rounded(quantile(latencies, 0.99)), unit: 'ms', atMost: bounds.watchP99Ms }
}

async function deletionFigure(): Promise<Figure> {
  const startMs = performance.now()
  await askOnce(new Template('DELETE', pods).bytes)
  while (!(await askOnce(new Template('GET', `${pods}?limit=1`).bytes)).includes('"items":[]')) await wait(20)
  return { name: `deletion of ${size.pods} Pods that never ran`, value: rounded((performance.now() - startMs) / 1000), unit: 's', atMost: bounds.deleteSeconds }
}

async function residentFigure(what: string, afterMs: number): Promise<Figure> {
  const resident = (): number[] => order.peers.map(({ pid }) => residentMiB(readFileSync(`/proc/${pid}/status`, 'utf8')))
  const atOnce = resident()
  await wait(afterMs)
  const later = resident()
  say(`${what}: ${atOnce.map(Math.round).join(', ')} MiB resident; after ${afterMs / 1000} s ${later.map(Math.round).join(', ')}`)
  return { name: `resident with ${what}, the largest`, value: rounded(Math.max(...later)), unit: 'MiB', atMost: bounds.residentMiB }
}

async function figures(): Promise<readonly Figure[]> {
  const whole = await askOnce(get.copy()(0))
  const gets = await measured(`GET, ${getClients} clients`, { template: get, clients: getClients, numberOf: () => 0, durationMs: size.spanMs }, whole, size.rounds)
  const found: Figure[] = [
    { name: `GET of a Pod, ${getClients} clients`, value: gets.perSecond, unit: '/s', atLeast: bounds.getsPerSecond },
    { name: `GET of a Pod, ${getClients} clients, p99`, value: gets.p99Ms, unit: 'ms', atLeast: 0 },
  ]
  let made = 1
  for (const { clients, share, perSecond } of creates) {
    // Whatever is left over is created by the last and most.
    const turns = share === creates.at(-1)?.share ? Math.ceil((size.pods - made) / clients) : Math.floor((size.pods * share) / clients)
    const first = made
    const result = await measured(`create, ${clients} clients`, { template: create, clients, numberOf: (client, turn) => first + turn * clients + client, turns }, whole)
    made += turns * clients
    found.push({ name: `create, ${clients} clients`, value: result.perSecond, unit: '/s', atLeast: perSecond })
    if (clients === creates.at(-1)?.clients) found.push({ name: `create, ${clients} clients, p99`, value: result.p99Ms, unit: 'ms', atMost: bounds.createP99Ms })
  }
  found.push(await residentFigure(`${size.pods} Pods`, size.settleMs))
  const patches = await measured(`patch, ${patchClients} clients`, { template: patch, clients: patchClients, numberOf: anyPod, durationMs: size.spanMs }, whole, size.rounds)
  found.push({ name: `patch, ${patchClients} clients`, value: patches.perSecond, unit: '/s', atLeast: bounds.patchesPerSecond }, ...await listFigures())
  for (const { watchers, perSecond } of watches) found.push(await watchFigures(watchers, perSecond))
  return [...found, await residentFigure(`${size.pods} changed Pods`, size.restMs), await deletionFigure()]
}

const found = (await figures()).map((figure) => (order.isJudged ? figure : { name: figure.name, value: figure.value, unit: figure.unit, atLeast: 0 }))
say(describeLoad())
process.exitCode = answer(found, order.options, (line) => process.stdout.write(`${line}\n`))
