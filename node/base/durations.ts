// Parses durations such as `1h30m`. There are two grammars: Go's (time.ParseDuration), for Kubernetes' fields and
// CEL, and the one for Shoal's flags and settings and for Compose files, which adds days and weeks and has no sign.

/** Nanoseconds by the name of the unit. */
type Units = ReadonlyMap<string, bigint>

const millisecond = 1_000_000n
const second = 1_000n * millisecond
const hour = 3_600n * second

const goUnits: Units = new Map([
  ['ns', 1n],
  ['us', 1_000n],
  // The micro sign and the Greek letter mu.
  ['\u00b5s', 1_000n],
  ['\u03bcs', 1_000n],
  ['ms', millisecond],
  ['s', second],
  ['m', 60n * second],
  ['h', hour],
])
const allUnits: Units = new Map([...goUnits, ['d', 24n * hour], ['w', 7n * 24n * hour]])

const termPattern = /(\d*)(?:\.(\d*))?([^\d.]+)/gy

/** Longer text is not a duration. Adding up its numbers would take quadratic time. */
const longestText = 256

function sumOfTerms(text: string, units: Units): bigint | undefined {
  if (text === '0') return 0n
  if (text.length > longestText) return undefined
  let sum = 0n
  let parsedLength = 0
  for (const [term, whole = '', fraction = '', unit = ''] of text.matchAll(termPattern)) {
    const digits = whole + fraction
    const scale = units.get(unit)
    if (digits === '' || scale === undefined) return undefined
    sum += (BigInt(digits) * scale) / 10n ** BigInt(fraction.length)
    parsedLength += term.length
  }
  return text !== '' && parsedLength === text.length ? sum : undefined
}

function toMs(ns: bigint | undefined): number | undefined {
  return ns === undefined ? undefined : Number(ns / millisecond) + Number(ns % millisecond) / Number(millisecond)
}

/** Milliseconds of a duration that a user typed: `90s`, `1h30m`, `1.5d`, `2w`. Undefined for any other text. */
export function durationMs(text: string): number | undefined {
  return toMs(sumOfTerms(text, allUnits))
}

/** Like `durationMs`, but a number without a unit counts as seconds. */
export function secondsOrDurationMs(text: string): number | undefined {
  const ms = text.trim() === '' ? Number.NaN : Number(text) * 1_000
  return Number.isFinite(ms) && ms >= 0 ? ms : durationMs(text)
}

/** Nanoseconds of a duration in Go's grammar, such as `-1.5h`; undefined for any other text. Checks no range. */
export function goDurationNs(text: string): bigint | undefined {
  const ns = sumOfTerms(text.replace(/^[+-]/, ''), goUnits)
  return ns !== undefined && text.startsWith('-') ? -ns : ns
}

/** Like `goDurationNs`, in milliseconds. */
export function goDurationMs(text: string): number | undefined {
  return toMs(goDurationNs(text))
}

/** A duration, rounded to seconds, as a whole number of the largest unit up to days that divides it: `90m`, `7d`. */
export function inSingleUnit(ms: number): string {
  const seconds = Math.round(ms / 1_000)
  if (seconds % 86_400 === 0) return `${seconds / 86_400}d`
  if (seconds % 3_600 === 0) return `${seconds / 3_600}h`
  return seconds % 60 === 0 ? `${seconds / 60}m` : `${seconds}s`
}
