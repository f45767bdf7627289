// Measuring in turns: Shoal and a baseline (a rival, or the raw cost of the same work) alternate, so that both meet the
// machine at the same speed, and the ratio of each round says the same on any machine. It does not know what is
// measured.
import { type Figure, type Limit, median, ratio, shown, withGoal } from './figures.ts'

/** What the two sides gave in one round. */
export interface Turn<Sample> {
  readonly ours: Sample
  readonly baseline: Sample
}

/** Measures one side once. Rounds count from 0. */
export type Measure<Sample> = (round: number) => Sample | Promise<Sample>

/**
 * So many rounds, one side at a time. The baseline goes first, so that what it leaves behind never counts in Shoal's
 * favour.
 */
export async function inTurns<Sample>(rounds: number, sides: Turn<Measure<Sample>>): Promise<readonly Turn<Sample>[]> {
  const turns: Turn<Sample>[] = []
  for (let round = 0; round < rounds; round++) {
    const baseline = await sides.baseline(round)
    const ours = await sides.ours(round)
    turns.push({ ours, baseline })
  }
  return turns
}

/** One number of each sample. */
export function pick<Sample>(
  turns: readonly Turn<Sample>[],
  value: (sample: Sample) => number,
): readonly Turn<number>[] {
  return turns.map(({ ours, baseline }) => ({ ours: value(ours), baseline: value(baseline) }))
}

/** The median of each side. */
export function medians(turns: readonly Turn<number>[]): Turn<number> {
  return { ours: median(turns.map(({ ours }) => ours)), baseline: median(turns.map(({ baseline }) => baseline)) }
}

/**
 * The median of the rounds' ratios: the machine's speed cancels out within a round, not between rounds. NaN if a round
 * lacks a side.
 */
export function medianRatio(turns: readonly Turn<number>[]): number {
  const ratios = turns.map(({ ours, baseline }) => ours / baseline)
  return ratios.every(Number.isFinite) ? median(ratios) : Number.NaN
}

/** What is compared with what, and how far the ratio may go. */
export interface Comparison {
  readonly name: string
  readonly unit: string
  /** The baseline's name. */
  readonly baseline: string
  readonly limit: Limit
  readonly goal?: Limit | undefined
}

/** Three figures: Shoal's and the baseline's, both without a bound, and their ratio with one. */
export function compared(
  { name, unit, baseline, limit, goal }: Comparison,
  turns: readonly Turn<number>[],
): readonly Figure[] {
  const middle = medians(turns)
  const times = ratio(`${name}: ratio to ${baseline}`, medianRatio(turns), limit)
  return [
    shown(name, middle.ours, unit),
    shown(`${name}: ${baseline}`, middle.baseline, unit),
    goal === undefined ? times : withGoal(times, goal),
  ]
}
