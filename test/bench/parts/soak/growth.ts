// Judges the samples of `bench soak`: whether a quantity is higher in the last third of the run than in the second, or
// beyond its limit. Pure.
import { count, type Figure, median, shown } from '../../figures.ts'

/** One quantity at one rest. With neither `limit` nor `noise` it is a number of things, which must not rise at all. */
export interface Reading {
  readonly name: string
  readonly value: number
  readonly unit: string
  /** It may grow up to this documented limit. */
  readonly limit?: number
  /** Of a size: by how much two thirds may differ although nothing accumulates. */
  readonly noise?: number
}

/** How often an activity has succeeded and failed. */
export interface Tally {
  done: number
  failed: number
}

/** One round of activities, and the readings of the rest that followed it. */
export interface Sample {
  /** 1, 2 or 3. */
  readonly third: number
  readonly tallies: { readonly [activity: string]: Tally }
  readonly readings: readonly Reading[]
}

/** A folder or resource that a sample does not name was empty. */
const valuesOf = (samples: readonly Sample[], name: string): readonly number[] =>
  samples.map(({ readings }) => readings.find((reading) => reading.name === name)?.value ?? 0)

const inThird = (samples: readonly Sample[], third: number): readonly Sample[] =>
  samples.filter((sample) => sample.third === third)

/** A limit may differ between rests, so each reading is compared with its own. The one nearest to it is reported. */
function judgeLimit(samples: readonly Sample[], latest: Reading): Figure {
  const excessOf = ({ value, limit = 0 }: Reading): number => value - limit
  const all = samples.flatMap(({ readings }) => readings).filter(({ name }) => name === latest.name)
  const [{ name, value, unit, limit = 0 } = latest] = all.toSorted((a, b) => excessOf(b) - excessOf(a))
  return count(`${name}, highest`, value, unit, { atMost: limit })
}

function judge(samples: readonly Sample[], latest: Reading): Figure {
  const { name, unit, limit, noise } = latest
  if (limit !== undefined) return judgeLimit(samples, latest)
  const second = valuesOf(inThird(samples, 2), name)
  const last = valuesOf(inThird(samples, 3), name)
  if (second.length === 0 || last.length === 0) return count(name, Number.NaN, unit, { atMost: 0 })
  // A probe or a renewal may be under way at any one rest. What has leaked is there at all later ones.
  if (noise === undefined) return count(name, Math.min(...last), unit, { atMost: Math.max(...second) })
  const before = median(second)
  return count(`${name}, growth from ${before.toFixed(1)}`, median(last) - before, unit, { atMost: noise })
}

/** A figure for each quantity. Unless `comparesThirds`, only limits are bounds. */
export function growthFigures(samples: readonly Sample[], comparesThirds: boolean): readonly Figure[] {
  const latest = new Map(samples.flatMap(({ readings }) => readings).map((reading) => [reading.name, reading]))
  return [...latest.values()].map((reading) =>
    comparesThirds || reading.limit !== undefined
      ? judge(samples, reading)
      : shown(reading.name, reading.value, reading.unit),
  )
}

/** How often an activity has succeeded and failed, and whether each third had it `atLeast` times. */
export function activityFigures(samples: readonly Sample[], name: string, atLeast: number): readonly Figure[] {
  const total = (some: readonly Sample[], outcome: keyof Tally): number =>
    some.reduce((sum, { tallies }) => sum + (tallies[name]?.[outcome] ?? 0), 0)
  const fewest = Math.min(...[1, 2, 3].map((third) => total(inThird(samples, third), 'done')))
  return [
    shown(name, total(samples, 'done'), ''),
    count(`${name}, fewest in a third`, fewest, '', { atLeast }),
    shown(`${name}, failed`, total(samples, 'failed'), ''),
  ]
}
