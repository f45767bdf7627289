// Catching up: a new peer joins a cluster of 100,000 objects that is written to as fast as it goes; how long until it is ready.
// Another joins while clients write at a steady pace; what they notice of it. Then a start from a log of 1 GiB, all of which is newer than the state on disk,
// and how large the log of a voter grows while a day's writes pass through it. Times are judged by the raw cost of the same bytes.
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { noMetrics } from '../../node/base/metrics.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { DataDirectory } from '../../node/peer/data-directory.ts'
import { openLog } from '../../node/store/log/open-log.ts'
import { encodeTransaction } from '../../protocol/message/codec.ts'
import type { Entry } from '../../protocol/message/entry.ts'
import { type BarePeer, BarePeers } from './bare-peers.ts'
import { describeLoad } from './cluster.ts'
import { answer, benchOptions, count, type Figure, ratio, shown } from './figures.ts'
import { type LoadOptions, type LoadResult, type Round, roundOf, valueBytes } from './load.ts'
import { rawLoadSeconds, rawReadSeconds, rawSaveSeconds } from './parts/raw-costs.ts'
import { compared, inTurns } from './turns.ts'

const bounds = { readyRatio: 25, p99Ratio: 2, startRatio: 25, logMiB: 160 } as const
const sizes = {
  full: { objects: 100_000, loadMs: 10_000, logBytes: 2 ** 30, dayWrites: 864_000, isAside: true },
  quick: { objects: 10_000, loadMs: 3_000, logBytes: 2 ** 27, dayWrites: 20_000, isAside: true },
} as const
/** Objects of one transaction while the cluster is filled, and transactions at once. */
const perTransaction = 100
const atOnce = 16
const clients = 16
const steadyPerSecond = 300
const logValueBytes = 8 * 1024
const mebibyte = 1024 * 1024

export interface Size {
  readonly objects: number
  readonly loadMs: number
  readonly logBytes: number
  readonly dayWrites: number
  /** Whether the second newcomer gets only the processor time that others leave. On a busy machine that is none. */
  readonly isAside: boolean
}

/** Of all files; one that is renamed meanwhile counts nothing. */
export function directoryMiB(path: string): number {
  return readdirSync(path).reduce((sum, name) => sum + (statSync(join(path, name), { throwIfNoEntry: false })?.size ?? 0), 0) / mebibyte
}

/** A new peer joins while the leader's clients write, from its start until it has everything; then it is gone again. */
async function joinUnder(cluster: BarePeers, objects: number, load: LoadOptions, aside: boolean): Promise<{ readonly seconds: number; readonly meanwhile: Round }> {
  const leader = await cluster.leader()
  const startMs = performance.now()
  const everythingThere = async (): Promise<BarePeer> => {
    const fresh = await cluster.add(aside)
    await cluster.until('the newcomer has everything', async () => {
      const [mine, theirs] = await Promise.all([fresh.report(), leader.report()])
      return mine.keys >= objects && mine.appliedIndex + 1_000 >= theirs.appliedIndex
    }, 120_000)
    return fresh
  }
  let endMs: number | undefined
  const joining = everythingThere().finally(() => (endMs = performance.now()))
  const results: LoadResult[] = []
  while (endMs === undefined) results.push(await leader.load('write', load))
  await cluster.kill(await joining)
  return { seconds: (endMs - startMs) / 1000, meanwhile: roundOf(results) }
}

/** What it takes at least to bring so many objects to another peer: one saves them, the other loads them. */
function rawTransferSeconds(length: number): number {
  const objects = Array.from({ length }, (_, at) => ({ key: `object-${at}`, text: 'x'.repeat(valueBytes) }))
  return rawSaveSeconds(objects) + rawLoadSeconds(objects)
}

export async function newcomer(cluster: BarePeers, size: Size): Promise<readonly Figure[]> {
  const leader = await cluster.leader()
  await leader.ask({ kind: 'fill', from: 0, to: size.objects, perTransaction, atOnce })
  const joins = await inTurns(1, {
    ours: async () => (await joinUnder(cluster, size.objects, { clients, durationMs: 1_000, firstClient: 0 }, false)).seconds,
    baseline: () => rawTransferSeconds(size.objects),
  })
  // Four machines share the processors of one here. What the newcomer computes for itself would be elsewhere in life, so it
  // takes what the others leave, and the pace leaves some.
  const steady = { clients, firstClient: 0, everyMs: (clients * 1_000) / steadyPerSecond }
  const before = roundOf([await leader.load('write', { ...steady, durationMs: size.loadMs })])
  const { meanwhile } = await joinUnder(cluster, size.objects, { ...steady, durationMs: 1_000 }, size.isAside)
  return [
    ...compared({ name: `a new peer ready, ${size.objects} objects`, unit: 's', baseline: 'the raw cost', limit: { atMost: bounds.readyRatio } }, joins),
    shown(`p99 of ${steadyPerSecond} writes a second before`, before.p99Ms, 'ms'),
    shown('p99 while another joins', meanwhile.p99Ms, 'ms'),
    ratio('p99 meanwhile to before', meanwhile.p99Ms / before.p99Ms, { atMost: bounds.p99Ratio }),
  ]
}

/** A day's writes, ten a second, as fast as they go; the largest log of any voter on the way. */
export async function daysWrites(cluster: BarePeers, size: Size): Promise<readonly Figure[]> {
  const leader = await cluster.leader()
  let largestMiB = 0
  const look = setInterval(() => {
    for (const peer of cluster.peers) largestMiB = Math.max(largestMiB, directoryMiB(new DataDirectory(peer.start.directory).log))
  }, 200)
  try {
    for (let done = 0; done < size.dayWrites; done += size.objects) {
      await leader.ask({ kind: 'fill', from: 0, to: Math.min(size.objects, size.dayWrites - done), perTransaction, atOnce })
    }
  } finally {
    clearInterval(look)
  }
  return [count(`the log under ${size.dayWrites} writes of 1 KiB, largest`, largestMiB, 'MiB', { atMost: bounds.logMiB })]
}

/** Entries of one object each, as a peer of its own would have logged them. */
function* entriesOf(peer: string, first: number, term: number, bytes: number): IterableIterator<Entry> {
  const value = new Uint8Array(logValueBytes)
  for (let at = 0; at * logValueBytes < bytes; at++) {
    const key = `/registry/core/configmaps/log/object-${at % 10_000}`
    const command = encodeTransaction({ conditions: [], writes: [{ kind: 'put', key, value, terminating: false }] }).slice()
    yield { term, index: first + at, timeMs: 1, body: { kind: 'command', proposal: { peer, counter: 1_000_000_000 + at }, command } }
  }
}

/** Starts a stopped peer; seconds until it has applied its log up to `end`. */
async function restartSeconds(cluster: BarePeers, peer: BarePeer, addresses: readonly string[], end: number): Promise<number> {
  const startMs = performance.now()
  const back = await cluster.again(peer, addresses)
  // Before it has applied its log it answers no read.
  await cluster.until('the log is applied', async () => (await back.report()).appliedIndex >= end, 120_000)
  await back.ask({ kind: 'barrier' })
  const seconds = (performance.now() - startMs) / 1000
  if ((await back.report()).appliedIndex < end) throw new Error('entries of the log were not applied')
  return seconds
}

/** Founds a cluster of one, makes its log long while it is stopped, and starts it again. */
async function longLog(size: Size): Promise<readonly Figure[]> {
  const alone = await BarePeers.start(1)
  try {
    const [peer] = alone.peers
    if (peer === undefined) throw new Error('no peer')
    const { peerId, addresses } = await peer.report()
    await peer.ask({ kind: 'stop' })
    await alone.kill(peer)
    const directory = new DataDirectory(peer.start.directory).log
    const log = await openLog({ clock: systemClock(), metrics: noMetrics }, { directory, expected: true })
    const { entries, mark, hardState } = log.recovered
    const last = entries.at(-1)?.index ?? mark.index
    let batch: Entry[] = []
    let end = last
    for (const entry of entriesOf(peerId, last + 1, hardState.term, size.logBytes)) {
      batch.push(entry)
      end = entry.index
      if (batch.length < 500) continue
      await log.append({ hardState: undefined, entries: batch, compactTo: undefined })
      batch = []
    }
    await log.append({ hardState: { ...hardState, commit: end }, entries: batch, compactTo: undefined })
    await log.close()
    const starts = await inTurns(1, { ours: () => restartSeconds(alone, peer, addresses, end), baseline: () => rawReadSeconds(directory) })
    return compared({ name: `start from a log of ${size.logBytes / mebibyte} MiB`, unit: 's', baseline: 'the raw cost', limit: { atMost: bounds.startRatio } }, starts)
  } finally {
    await alone.end()
  }
}

async function measure(size: Size): Promise<readonly Figure[]> {
  const cluster = await BarePeers.start(3)
  const figures: Figure[] = []
  try {
    figures.push(...await newcomer(cluster, size), ...await daysWrites(cluster, size))
  } finally {
    await cluster.end()
  }
  return [...figures, ...await longLog(size)]
}

async function main(): Promise<number> {
  const options = benchOptions(process.argv.slice(2))
  const figures = await measure(options.quick ? sizes.quick : sizes.full)
  ;(options.json ? process.stderr : process.stdout).write(`${describeLoad()}\n`)
  return answer(figures, options, (line) => process.stdout.write(`${line}\n`))
}

if (import.meta.main) process.exitCode = await main()
