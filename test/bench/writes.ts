// Writes at the store's interface beside etcd: three voters and three etcd members on this machine and disk, 1 KiB objects,
// at several numbers of clients spread over all peers. Rounds of the two take turns, and each round's ratio counts.
// Shoal's clients run in the peers' own processes, where its API server calls from; etcd's speak gRPC from one process,
// as an API server does. The loop around the call is the same, and its processor time is printed.
import { BarePeers } from './bare-peers.ts'
import { describeLoad } from './cluster.ts'
import { Etcd } from './etcd.ts'
import { answer, type BenchOptions, benchOptions, count, type Figure, ratio, shown, withGoal } from './figures.ts'
import { type Round, roundOf } from './load.ts'
import { inTurns, medianRatio, medians, pick, type Turn } from './turns.ts'

/** A number of clients, with the limits for the ratios to etcd. */
interface Load {
  readonly clients: number
  readonly ratioAtLeast: number
  readonly ratioGoal: number
  readonly p99RatioAtMost: number
}

/** The bounds on throughput are half of the published ratios. */
const loads = [
  { clients: 1, ratioAtLeast: 0.37, ratioGoal: 0.7, p99RatioAtMost: 3 },
  { clients: 16, ratioAtLeast: 0.63, ratioGoal: 0.7, p99RatioAtMost: 3 },
  { clients: 64, ratioAtLeast: 0.65, ratioGoal: 1, p99RatioAtMost: 3 },
  { clients: 256, ratioAtLeast: 0.9, ratioGoal: 1, p99RatioAtMost: 3 },
] as const
const p99RatioGoal = 1.5
const roundMs = { full: 6_000, quick: 2_000 } as const
const rounds = { full: 5, quick: 2 } as const
const warmUpMs = { full: 6_000, quick: 2_000 } as const

/** Throughput and p99 of both sides as figures: ratios have bounds, absolute numbers only say where they stand. */
function figuresOf(what: string, turns: readonly Turn<Round>[], load: Load): readonly Figure[] {
  const rates = pick(turns, ({ perSecond }) => perSecond)
  const p99s = pick(turns, ({ p99Ms }) => p99Ms)
  const failures = turns.reduce((sum, { ours }) => sum + ours.failures, 0)
  const throughput = ratio(`${what}: throughput, Shoal to etcd`, medianRatio(rates), { atLeast: load.ratioAtLeast })
  const p99 = ratio(`${what}: p99, Shoal to etcd`, medianRatio(p99s), { atMost: load.p99RatioAtMost })
  return [
    shown(`${what}: Shoal`, medians(rates).ours, '/s'),
    shown(`${what}: etcd`, medians(rates).baseline, '/s'),
    withGoal(throughput, { atLeast: load.ratioGoal }),
    shown(`${what}: p99 of Shoal`, medians(p99s).ours, 'ms'),
    shown(`${what}: p99 of etcd`, medians(p99s).baseline, 'ms'),
    withGoal(p99, { atMost: p99RatioGoal }),
    count(`${what}: failed requests of Shoal`, failures, '', { atMost: 0 }),
  ]
}

/** Runs rounds of both sides in turn, under each load. */
export async function besideEtcd(
  kind: 'write' | 'read',
  loads: readonly Load[],
  options: BenchOptions,
): Promise<readonly Figure[]> {
  const size = options.quick ? 'quick' : 'full'
  const say = (line: string): void => void (options.json ? process.stderr : process.stdout).write(`${line}\n`)
  const etcd = await Etcd.start()
  const figures: Figure[] = []
  try {
    const peers = await BarePeers.start(3)
    try {
      // Both sides have the same objects and warm code before anything counts.
      await peers.load('write', 64, warmUpMs[size], 0)
      await etcd.load('write', 64, warmUpMs[size], 0)
      for (const load of loads) {
        const { clients } = load
        const turns = await inTurns(rounds[size], {
          ours: async (round) => roundOf(await peers.load(kind, clients, roundMs[size], round)),
          baseline: async (round) => roundOf([await etcd.load(kind, clients, roundMs[size], round)]),
        })
        for (const [round, { ours, baseline }] of turns.entries()) say(`${clients} clients, round ${round}: Shoal ${JSON.stringify(ours)} etcd ${JSON.stringify(baseline)}`)
        figures.push(...figuresOf(`${clients} clients`, turns, load))
      }
    } finally {
      await peers.end()
    }
  } finally {
    await etcd.end()
  }
  say(describeLoad())
  return figures
}

if (import.meta.main) {
  const options = benchOptions(process.argv.slice(2))
  const figures = await besideEtcd('write', loads, options)
  process.exitCode = answer(figures, options, (line) => process.stdout.write(`${line}\n`))
}
