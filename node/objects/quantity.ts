// Quantities: amounts of CPU, memory and the like, as text with a suffix. Exact arithmetic on nano units; the canonical
// form is the one that Kubernetes prints, so that equal amounts written differently end up as equal text.
// Source: the Kubernetes API reference, Quantity. Finer amounts than a nano unit are rounded away from zero.
import { assert } from '../../protocol/base/assert.ts'
import { rememberedQuantities, rememberedQuantityLength } from './limits.ts'

export type QuantityFormat = 'DecimalSI' | 'BinarySI' | 'DecimalExponent'

/** An amount, and how it was written. */
export interface Quantity {
  /** In units of 10^-9. */
  readonly nanos: bigint
  readonly format: QuantityFormat
}

const nanosPerUnit = 1_000_000_000n
const decimalSuffixes: readonly (readonly [string, number])[] = [['n', -9], ['u', -6], ['m', -3], ['', 0], ['k', 3], ['M', 6], ['G', 9], ['T', 12], ['P', 15], ['E', 18]]
const binarySuffixes: readonly (readonly [string, number])[] = [['Ei', 60], ['Pi', 50], ['Ti', 40], ['Gi', 30], ['Mi', 20], ['Ki', 10]]
const exponentMost = 999
/** More digits are refused: arithmetic on them would block the API server. */
const digitsMost = 2_000
/** So is this amount and any larger one, whose canonical form could have more digits. */
const tooManyNanos = 10n ** BigInt(digitsMost)
const tooManyDigits = 'quantity has too many digits'

/** What the server says of text that is not a quantity. */
export const malformedQuantity = "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"
/** What it says of an unknown suffix. */
export const unknownSuffix = "unable to parse quantity's suffix"

interface Scale {
  readonly format: QuantityFormat
  readonly decimal: number
  readonly binary: number
}

function scaleOf(suffix: string): Scale | undefined {
  const decimal = decimalSuffixes.find(([text]) => text === suffix)
  if (decimal !== undefined) return { format: 'DecimalSI', decimal: decimal[1], binary: 0 }
  const binary = binarySuffixes.find(([text]) => text === suffix)
  if (binary !== undefined) return { format: 'BinarySI', decimal: 0, binary: binary[1] }
  const exponent = /^[eE]([-+]?[0-9]+)$/.exec(suffix)
  if (exponent === null) return undefined
  const value = Number(exponent[1])
  return Math.abs(value) > exponentMost ? undefined : { format: 'DecimalExponent', decimal: value, binary: 0 }
}

/** What was asked for last. One Pod names the same few amounts a dozen times until it is stored, and most Pods name the same. */
const known = new Map<string, Quantity>()

/** The quantity that the text writes, or the message that says why it is none. */
export function parseQuantity(text: string): Quantity | string {
  const found = known.get(text)
  if (found !== undefined) return found
  const parsed = readQuantity(text)
  if (typeof parsed !== 'string' && text.length <= rememberedQuantityLength) {
    if (known.size >= rememberedQuantities) known.clear()
    known.set(text, parsed)
  }
  return parsed
}

function readQuantity(text: string): Quantity | string {
  // The lookahead keeps the suffix from taking digits of the number, which would need quadratic time.
  const match = /^([+-]?)([0-9]*)(?:\.([0-9]*))?(?![0-9])([eEinumkKMGTP]*[-+]?[0-9]*)$/.exec(text)
  if (match === null) return malformedQuantity
  const [, sign = '', whole = '', fraction = '', suffix = ''] = match
  if (whole === '' && fraction === '') return malformedQuantity
  const scale = scaleOf(suffix)
  if (scale === undefined) return unknownSuffix
  if (whole.length + fraction.length > digitsMost) return tooManyDigits
  const mantissa = BigInt(whole + fraction) * (1n << BigInt(scale.binary))
  const exponent = scale.decimal - fraction.length + 9
  const nanos = exponent >= 0 ? mantissa * 10n ** BigInt(exponent) : divideUp(mantissa, 10n ** BigInt(-exponent))
  if (nanos >= tooManyNanos) return tooManyDigits
  return { nanos: sign === '-' ? -nanos : nanos, format: scale.format }
}

const divideUp = (dividend: bigint, divisor: bigint): bigint => (dividend + divisor - 1n) / divisor

/** The quantity of text that has been validated. */
export function quantity(text: string): Quantity {
  const parsed = parseQuantity(text)
  assert(typeof parsed !== 'string', `${text} is a quantity`)
  return parsed
}

/** The canonical text: the largest suffix that keeps it whole. */
export function formatQuantity(value: Quantity): string {
  if (value.nanos === 0n) return '0'
  const sign = value.nanos < 0n ? '-' : ''
  const nanos = value.nanos < 0n ? -value.nanos : value.nanos
  const isBinary = value.format === 'BinarySI' && nanos >= 1024n * nanosPerUnit && nanos % nanosPerUnit === 0n
  return sign + (isBinary ? formatBinary(nanos / nanosPerUnit) : formatDecimal(nanos, value.format))
}

function formatBinary(units: bigint): string {
  const found = binarySuffixes.find(([, bits]) => units % (1n << BigInt(bits)) === 0n)
  return found === undefined ? String(units) : `${units >> BigInt(found[1])}${found[0]}`
}

function formatDecimal(nanos: bigint, format: QuantityFormat): string {
  let mantissa = nanos
  let exponent = -9
  while (mantissa % 1000n === 0n && exponent < exponentMost) {
    mantissa /= 1000n
    exponent += 3
  }
  if (format === 'DecimalExponent') return exponent === 0 ? String(mantissa) : `${mantissa}e${exponent}`
  const suffix = decimalSuffixes.find(([, power]) => power === exponent)
  return suffix === undefined ? `${mantissa}e${exponent}` : `${mantissa}${suffix[0]}`
}

/** Below zero, zero or above, as for sorting. */
export const compareQuantities = (left: Quantity, right: Quantity): number => (left.nanos < right.nanos ? -1 : left.nanos > right.nanos ? 1 : 0)

/** In whole units, rounded up. */
export const quantityUnits = (value: Quantity): number => Number(value.nanos <= 0n ? value.nanos / nanosPerUnit : divideUp(value.nanos, nanosPerUnit))

/** In thousandths, rounded up: milli-CPUs. */
export const quantityMillis = (value: Quantity): number => Number(value.nanos <= 0n ? value.nanos / 1_000_000n : divideUp(value.nanos, 1_000_000n))

/** Whether the amount is whole. */
export const isWholeQuantity = (value: Quantity): boolean => value.nanos % nanosPerUnit === 0n
