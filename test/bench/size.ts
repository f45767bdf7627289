// How large a cluster may be. No machine has room for a hundred others, so the parts are measured one by one, each with the daemon's own
// code: agreement on a simulated network, connections on loopback, and the main thread with Pods that no machine runs. From the
// parts follows a table of what whole clusters cost, see size-table.ts.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { describeLoad } from './cluster.ts'
import { answer, benchOptions, count, type Figure, ratio, shown, timer } from './figures.ts'
import { besideReference, referenced, type Referenced } from './parts/reference.ts'
import { measureTraffic, type Traffic } from './parts/size-traffic.ts'
import type { WireAnswer } from './parts/size-wire.ts'
import type { SizeAnswer, SizeOrder, SizeSample } from './parts/size-works.ts'
import { costOf, describeCosts, type Parts } from './size-table.ts'

const bounds = { idleBytes: 500, leaderBytes: 3_000, everywhereMs: 100, memoryMiB: 900, growth: 1.5 } as const
/** Of processor times, as ratios to the reference computation. */
const ratios = { send: 0.055, takeover: 1_100, turn: 160, pod: 2.5, decision: 0.4, change: 0.35, open: 1_200, snapshot: 900 } as const
const orders: { readonly full: SizeOrder & { readonly peers: number }; readonly quick: SizeOrder & { readonly peers: number } } = {
  full: { peers: 100, nodes: 100, pods: [2_000, 20_000] },
  quick: { peers: 24, nodes: 20, pods: [200, 2_000] },
}
const writesPerSecond = 100
const kibibytes = 1024

/** One part as a process of its own, which prints what it found. */
function part(name: string, ...words: readonly string[]): string {
  return execFileSync(process.execPath, ['--expose-gc', join(import.meta.dirname, `parts/${name}.ts`), ...words], { maxBuffer: 1e7, stdio: ['ignore', 'pipe', 'inherit'] }).toString()
}

function partsOf({ samples: [few, many], changesPerPod, bytesPerChange }: SizeAnswer, wire: WireAnswer): Parts {
  if (few === undefined || many === undefined) throw new Error('two numbers of Pods are compared')
  const each = (value: (sample: SizeSample) => number): number => ((value(many) - value(few)) * kibibytes) / (many.pods - few.pods)
  return {
    podKiB: each((sample) => sample.memoryMiB), podWithWorksKiB: each((sample) => sample.memoryWithWorksMiB),
    changeMs: few.changeMs, changeMsPerPod: many.changeMs / many.pods, podMs: many.podMs, changesPerPod, bytesPerChange, ...wire,
  }
}

function trafficFigures({ peers, leader, other, everywhereP99Ms, missing }: Traffic): readonly Figure[] {
  return [
    count(`sent by a peer of ${peers}, idle`, other.bytes, 'B/s', { atMost: bounds.idleBytes }),
    count('sent by their leader, idle', leader.bytes, 'B/s', { atMost: bounds.leaderBytes }),
    timer(`a write has reached all ${peers}, p99`, everywhereP99Ms, 'ms', bounds.everywhereMs),
    count('writes that one of them lacks 2 s later', missing, '', { atMost: 0 }),
  ]
}

function podFigures({ result: { samples: [few, many], openMs, snapshotMs }, referenceMs }: Referenced<SizeAnswer>): readonly Figure[] {
  if (few === undefined || many === undefined) return []
  const what = `${many.pods} Pods`
  const time = (name: string, ms: number, atMost: number): readonly Figure[] => referenced(`${what}: ${name}`, { result: ms, referenceMs }, atMost)
  return [
    count(`${what}: memory with controllers`, many.memoryWithWorksMiB, 'MiB', { atMost: bounds.memoryMiB }),
    shown('the reference computation', referenceMs, 'ms'),
    ...time('controllers begin', many.takeoverMs, ratios.takeover),
    ...time('the longest turn meanwhile', many.longestTurnMs, ratios.turn),
    ...time('one more Pod', many.podMs, ratios.pod),
    ratio(`${what}: times as much as with ${few.pods}`, many.podMs / few.podMs, { atMost: bounds.growth }),
    ...time('the scheduler chooses a Node', many.decisionMs, ratios.decision),
    ...time('a peer follows one change', many.changeMs, ratios.change),
    ...time('the state is read from disk', openMs, ratios.open),
    ...time('the state is packed for a new peer', snapshotMs, ratios.snapshot),
  ]
}

async function main(): Promise<number> {
  const options = benchOptions(process.argv.slice(2))
  const order = options.quick ? orders.quick : orders.full
  // The parts print JSON for this very program.
  const podsRun = await besideReference((): SizeAnswer => JSON.parse(part('size-works', JSON.stringify(order))))
  const wireRun = await besideReference((): WireAnswer => JSON.parse(part('size-wire')))
  const [pods, wire] = [podsRun.result, wireRun.result]
  const traffic = measureTraffic(order.peers, writesPerSecond, Math.round(pods.bytesPerChange))
  const parts = partsOf(pods, wire)
  const table = describeCosts([3, 24, 50, 100, 200].flatMap((peers) => [120, 10_000, 20_000, 50_000].map((podCount) => costOf(peers, podCount, parts))))
  const say = (line: string): void => void (options.json ? process.stderr : process.stdout).write(`${line}\n`)
  for (const line of [describeLoad(), JSON.stringify({ parts, pods, traffic }), ...table]) say(line)
  const figures: readonly Figure[] = [
    ...trafficFigures(traffic), ...podFigures(podsRun),
    ...referenced('the leader sends one batch to one more peer', { ...wireRun, result: wire.sendMs }, ratios.send),
  ]
  return answer(figures, options, (line) => process.stdout.write(`${line}\n`))
}

if (import.meta.main) process.exitCode = await main()
