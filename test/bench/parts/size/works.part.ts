// The rows of `bench size` about the main thread of a peer that holds the state, with Pods that no machine runs, 30 on
// each Node.
import { join } from 'node:path'
import { required } from '../../../../protocol/base/assert.ts'
import { count, type Figure, median, ratio } from '../../figures.ts'
import { compared } from '../../turns.ts'
import type { SizeAnswer, SizeOrder, SizeSample } from '../size-works.ts'
import { printedBy, runPart } from './part.ts'

const bounds = { memoryMiB: 900, growth: 2 } as const
/** Of processor times, as ratios to the raw cost of one Pod or of all. */
const ratios = { takeover: 25, turn: 4.5, pod: 1_200, decision: 300, open: 30, snapshot: 30 } as const
const plans = {
  full: { order: [1_000, 30_000], rounds: 3 },
  quick: { order: [1_000, 4_000], rounds: 1 },
} as const

interface Round extends Pick<SizeAnswer, 'openMs' | 'snapshotMs'> {
  readonly few: SizeSample
  readonly many: SizeSample
  /** The raw cost of one Pod, before and after the round. */
  readonly rawPodMs: number
}

const measureRawPod = (): number => Number(printedBy(join(import.meta.dirname, 'raw-pod.ts')))

function measureRound(order: SizeOrder): Round {
  const rawBefore = measureRawPod()
  const printed = printedBy(join(import.meta.dirname, '../size-works.ts'), JSON.stringify(order))
  const { samples, openMs, snapshotMs }: SizeAnswer = JSON.parse(printed)
  return {
    few: required(samples[0], 'the sample of few Pods'),
    many: required(samples[1], 'the sample of many Pods'),
    openMs,
    snapshotMs,
    rawPodMs: median([rawBefore, measureRawPod()]),
  }
}

function podFigures(rounds: readonly Round[], fewPods: number, pods: number): readonly Figure[] {
  const what = `${pods} Pods`
  const time = (name: string, rawPods: number, atMost: number, ms: (round: Round) => number): readonly Figure[] =>
    compared(
      { name: `${what}: ${name}`, unit: 'ms', baseline: 'the raw cost', limit: { atMost } },
      rounds.map((round) => ({ ours: ms(round), baseline: rawPods * round.rawPodMs })),
    )
  const memoryMiB = Math.max(...rounds.map(({ many }) => many.memoryWithWorksMiB))
  const takeoverWrites = Math.max(...rounds.map(({ many }) => many.takeoverWrites))
  const growth = median(rounds.map(({ few, many }) => many.podMs / few.podMs))
  return [
    count(`${what}: memory with controllers`, memoryMiB, 'MiB', { atMost: bounds.memoryMiB }),
    ...time('controllers begin', pods, ratios.takeover, ({ many }) => many.takeoverMs),
    count(`${what}: writes meanwhile`, takeoverWrites, '', { atMost: 0 }),
    ...time('the longest turn meanwhile', pods, ratios.turn, ({ many }) => many.longestTurnMs),
    ...time('one more Pod', 1, ratios.pod, ({ many }) => many.podMs),
    ratio(`${what}: times as much as with ${fewPods}`, growth, { atMost: bounds.growth }),
    ...time('the scheduler chooses a Node', 1, ratios.decision, ({ many }) => many.decisionMs),
    ...time('the state is read from disk', pods, ratios.open, ({ openMs }) => openMs),
    ...time('the state is packed for a new peer', pods, ratios.snapshot, ({ snapshotMs }) => snapshotMs),
  ]
}

await runPart(({ quick }) => {
  const { order, rounds } = quick ? plans.quick : plans.full
  const measured = Array.from({ length: rounds }, () => measureRound(order))
  const [fewPods, pods] = order
  return podFigures(measured, fewPods, pods)
})
