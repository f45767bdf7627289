// The form that every benchmark answers in: named figures, each with the bound that it must keep, if any, and that bound's kind. For
// people a table, for programs one JSON object; the exit status says whether a bound was missed. It measures nothing.
import { parseArgs } from 'node:util'

/** The most, or the least, that a figure may be, in its own unit. */
export type Limit = { readonly atMost: number } | { readonly atLeast: number }

/**
 * Why a bound holds on any machine. `ratio`: to a rival or to the raw cost, measured in turns in the same run. `count`: bytes, messages,
 * elections, failed requests, resident memory. `timer`: a time that timers decide, not the processor.
 */
export type Kind = 'ratio' | 'count' | 'timer'

/** A limit with its kind. Rates and times that depend on the machine have the kind `none`, and only have to be measured. */
export type Bound = ({ readonly kind: Kind } & Limit) | { readonly kind: 'none'; readonly atLeast: 0; readonly atMost?: never }

export type Figure = Bound & {
  readonly name: string
  readonly value: number
  readonly unit: string
  /** What Shoal should reach. Unlike the bound, it is only reported, and never fails a run. */
  readonly goal?: Limit & { readonly isMet: boolean }
}

/** A figure without a bound. */
export function shown(name: string, value: number, unit: string): Figure {
  return { name, value: rounded(value), unit, kind: 'none', atLeast: 0 }
}

/** Shoal's figure divided by that of a baseline from the same run. */
export function ratio(name: string, value: number, limit: Limit): Figure {
  return { name, value: rounded(value), unit: 'x', kind: 'ratio', ...limit }
}

/** An amount that does not depend on the machine's speed. */
export function count(name: string, value: number, unit: string, limit: Limit): Figure {
  return { name, value: rounded(value), unit, kind: 'count', ...limit }
}

/** A time that timers decide, or that passes in a simulation. */
export function timer(name: string, value: number, unit: string, atMost: number): Figure {
  return { name, value: rounded(value), unit, kind: 'timer', atMost }
}

const isWithin = (value: number, limit: Limit): boolean =>
  'atLeast' in limit ? value >= limit.atLeast : value <= limit.atMost

/** The figure with a goal beside its bound. */
export function withGoal(figure: Figure, goal: Limit): Figure {
  return { ...figure, goal: { ...goal, isMet: isWithin(figure.value, goal) } }
}

/** How a benchmark was called. */
export interface BenchOptions {
  /** Print one JSON object and nothing else on standard output. */
  readonly json: boolean
  /** Fewer rounds: whether it works, not how well. */
  readonly quick: boolean
  /** Folder of a running `shoal up` to measure; a fresh cluster otherwise. */
  readonly home: string | undefined
  /** How many hollow machines the real cluster of `bench size` has. */
  readonly machines?: number
  /** Which stages of `bench api`, parts of `bench size`, activities of `bench power-cuts` or layouts of `bench uptime` run. */
  readonly only?: string
  /** From which `bench uptime` and `bench power-cuts` draw their faults. */
  readonly seed?: number
  /** How many steps `bench year` takes. */
  readonly steps?: number
  /** The steps that `bench year` takes instead of random ones. */
  readonly replay?: string
  /** How long `bench soak` runs. */
  readonly minutes?: number
  /** Whether `bench soak` writes heap snapshots. */
  readonly snapshots?: boolean
}

/** Reads a benchmark's arguments; throws on an unknown one. */
export function benchOptions(words: readonly string[]): BenchOptions {
  const text = { type: 'string' } as const
  const options = { json: { type: 'boolean' }, quick: { type: 'boolean' }, home: text, machines: text, only: text, seed: text, steps: text, replay: text, minutes: text, snapshots: { type: 'boolean' } } as const
  const { json = false, quick = false, home, machines, seed, steps, minutes, ...others } = parseArgs({ args: [...words], options }).values
  return { json, quick, home, ...numberOption('machines', machines), ...numberOption('seed', seed), ...numberOption('steps', steps), ...numberOption('minutes', minutes), ...others }
}

function numberOption(name: string, text: string | undefined): { readonly [name: string]: number } {
  if (text === undefined) return {}
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`--${name} takes a number, not ${text}`)
  return { [name]: Number(text) }
}

/** Whether the figure is outside its bound. What could not be measured is NaN, and missed. */
export function missed(figure: Figure): boolean {
  return !isWithin(figure.value, figure)
}

export function median(samples: readonly number[]): number {
  const sorted = [...samples].sort((a, b) => a - b)
  const upper = sorted[Math.floor(sorted.length / 2)] ?? Number.NaN
  const lower = sorted[Math.ceil(sorted.length / 2) - 1] ?? Number.NaN
  return (lower + upper) / 2
}

/** Median and maximum of times that timers decide, both under one bound. */
export function timerSpread(name: string, samples: readonly number[], unit: string, atMost: number): readonly Figure[] {
  const maximum = samples.length === 0 ? Number.NaN : Math.max(...samples)
  return [timer(`${name}, median`, median(samples), unit, atMost), timer(`${name}, maximum`, maximum, unit, atMost)]
}

/** Three digits after the point are more than any measurement here knows. */
export const rounded = (value: number): number => Math.round(value * 1000) / 1000

const describeLimit = (limit: Limit): string =>
  'atMost' in limit ? `at most ${limit.atMost}` : `at least ${limit.atLeast}`

const describeBound = (bound: Bound): string => (bound.kind === 'none' ? '' : `${bound.kind}  ${describeLimit(bound)}`)

const describeGoal = ({ goal }: Figure): string =>
  goal === undefined ? '' : `goal ${goal.isMet ? 'met' : 'missed'}: ${describeLimit(goal)}`

/** The figures as people read them, a line each. */
export function describeFigures(figures: readonly Figure[]): readonly string[] {
  const width = Math.max(0, ...figures.map((figure) => figure.name.length))
  return figures.map((figure) => {
    const value = `${String(figure.value).padStart(10)} ${figure.unit.padEnd(4)}`
    const verdicts = [missed(figure) ? 'MISSED' : '', describeGoal(figure)].filter((verdict) => verdict !== '')
    return [figure.name.padEnd(width), value, describeBound(figure).padEnd(21), ...verdicts].join('  ').trimEnd()
  })
}

/** Prints the figures in the wanted form; answers the exit status. */
export function answer(figures: readonly Figure[], options: BenchOptions, write: (line: string) => void): number {
  if (options.json) write(JSON.stringify({ figures }))
  else for (const line of describeFigures(figures)) write(line)
  return figures.some(missed) ? 1 : 0
}
