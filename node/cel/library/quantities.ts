// Quantities such as `500m` and `2Gi`, and versions such as `1.2.3`. Source: Kubernetes documentation, "Common
// Expression Language in Kubernetes", quantity and semver.
import { compareQuantities, isWholeQuantity, parseQuantity } from '../../objects/quantity.ts'
import type { Quantity } from '../../objects/quantity.ts'
import { global, method } from '../functions.ts'
import type { Overload } from '../functions.ts'
import { opaqueType } from '../types.ts'
import { CelError, Opaque } from '../values.ts'

const quantityName = 'kubernetes.Quantity'
const versionName = 'kubernetes.Semver'
const unit = 1_000_000_000n

class CelQuantity extends Opaque {
  readonly type = opaqueType(quantityName)
  readonly quantity: Quantity

  constructor(quantity: Quantity) {
    super()
    this.quantity = quantity
  }

  equals(other: Opaque): boolean {
    return other instanceof CelQuantity && other.quantity.nanos === this.quantity.nanos
  }

  plus(nanos: bigint): CelQuantity {
    return new CelQuantity({ ...this.quantity, nanos: this.quantity.nanos + nanos })
  }

  get isInteger(): boolean {
    const units = this.quantity.nanos / unit
    return isWholeQuantity(this.quantity) && units === BigInt.asIntN(64, units)
  }
}

function read(text: string): CelQuantity {
  const quantity = parseQuantity(text)
  if (typeof quantity === 'string') throw new CelError(quantity)
  return new CelQuantity(quantity)
}

const whole = (value: CelQuantity): bigint => {
  if (!value.isInteger) throw new CelError('cannot convert value to integer')
  return value.quantity.nanos / unit
}

const order = (a: CelQuantity, b: CelQuantity): number => compareQuantities(a.quantity, b.quantity)

class Version extends Opaque {
  readonly type = opaqueType(versionName)
  readonly numbers: readonly bigint[]
  readonly before: readonly string[]

  constructor(numbers: readonly bigint[], before: readonly string[]) {
    super()
    this.numbers = numbers
    this.before = before
  }

  equals(other: Opaque): boolean {
    return other instanceof Version && compareVersions(this, other) === 0
  }
}

const identifier = '(?:0|[1-9]\\d*|\\d*[a-zA-Z-][0-9a-zA-Z-]*)'
const versions = new RegExp(
  `^(0|[1-9]\\d*)\\.(0|[1-9]\\d*)\\.(0|[1-9]\\d*)(?:-(${identifier}(?:\\.${identifier})*))?(?:\\+[0-9a-zA-Z-]+(?:\\.[0-9a-zA-Z-]+)*)?$`,
)

/** Also what people write: a leading `v`, parts left out, leading zeros. */
const normal = (text: string): string => {
  const [, numbers = '', rest = ''] = /^v?([\d.]*)(.*)$/s.exec(text) ?? []
  const parts = numbers.split('.').map((part) => part.replace(/^0+(?=\d)/, ''))
  return [...parts, '0', '0'].slice(0, Math.max(3, parts.length)).join('.') + rest
}

function readVersion(text: string): Version | undefined {
  const found = versions.exec(text)
  return found === null ? undefined : new Version(found.slice(1, 4).map(BigInt), found[4]?.split('.') ?? [])
}

function version(text: string): Version {
  const found = readVersion(text)
  if (found === undefined) throw new CelError(`invalid semantic version '${text}'`)
  return found
}

function compareVersions(a: Version, b: Version): number {
  for (const [at, number] of a.numbers.entries()) {
    const other = b.numbers[at] ?? 0n
    if (number !== other) return number < other ? -1 : 1
  }
  // What comes before a version is less than it.
  if (a.before.length === 0 || b.before.length === 0) return Math.sign(b.before.length - a.before.length)
  for (const [at, part] of a.before.entries()) {
    const other = b.before[at]
    if (other === undefined) return 1
    if (part === other) continue
    const [isNumber, isOtherNumber] = [/^\d+$/.test(part), /^\d+$/.test(other)]
    if (isNumber !== isOtherNumber) return isNumber ? -1 : 1
    return (isNumber ? BigInt(part) < BigInt(other) : part < other) ? -1 : 1
  }
  return a.before.length === b.before.length ? 0 : -1
}

export const quantityFunctions: readonly Overload[] = [
  global('isQuantity', ['string'], 'bool', (text) => typeof parseQuantity(text) !== 'string', 'walk'),
  global('quantity', ['string'], quantityName, read, 'walk'),
  // The reference has it as a function, and its documentation as a method.
  ...[global, method].map((style) =>
    style('sign', [quantityName], 'int', ({ quantity: { nanos } }: CelQuantity) => BigInt(Math.sign(Number(nanos)))),
  ),
  method('isInteger', [quantityName], 'bool', (value: CelQuantity) => value.isInteger),
  method('asInteger', [quantityName], 'int', (value: CelQuantity) => whole(value)),
  method('asApproximateFloat', [quantityName], 'double', ({ quantity: { nanos } }: CelQuantity) => Number(nanos) / 1e9),
  method('isGreaterThan', [quantityName, quantityName], 'bool', (a: CelQuantity, b: CelQuantity) => order(a, b) > 0),
  method('isLessThan', [quantityName, quantityName], 'bool', (a: CelQuantity, b: CelQuantity) => order(a, b) < 0),
  method('compareTo', [quantityName, quantityName], 'int', (a: CelQuantity, b: CelQuantity) => BigInt(order(a, b))),
  method('add', [quantityName, quantityName], quantityName, (a: CelQuantity, b: CelQuantity) =>
    a.plus(b.quantity.nanos),
  ),
  method('add', [quantityName, 'int'], quantityName, (a: CelQuantity, units) => a.plus(units * unit)),
  method('sub', [quantityName, quantityName], quantityName, (a: CelQuantity, b: CelQuantity) =>
    a.plus(-b.quantity.nanos),
  ),
  method('sub', [quantityName, 'int'], quantityName, (a: CelQuantity, units) => a.plus(-units * unit)),
]

/** Since Kubernetes 1.33. */
export const versionFunctions: readonly Overload[] = [
  global('isSemver', ['string'], 'bool', (text) => readVersion(text) !== undefined, 'walk'),
  global(
    'isSemver',
    ['string', 'bool'],
    'bool',
    (text, isLoose) => readVersion(isLoose ? normal(text) : text) !== undefined,
    'walk',
  ),
  global('semver', ['string'], versionName, version, 'walk'),
  global('semver', ['string', 'bool'], versionName, (text, isLoose) => version(isLoose ? normal(text) : text), 'walk'),
  method('major', [versionName], 'int', ({ numbers }: Version) => numbers[0] ?? 0n),
  method('minor', [versionName], 'int', ({ numbers }: Version) => numbers[1] ?? 0n),
  method('patch', [versionName], 'int', ({ numbers }: Version) => numbers[2] ?? 0n),
  method('isGreaterThan', [versionName, versionName], 'bool', (a: Version, b: Version) => compareVersions(a, b) > 0),
  method('isLessThan', [versionName, versionName], 'bool', (a: Version, b: Version) => compareVersions(a, b) < 0),
  method('compareTo', [versionName, versionName], 'int', (a: Version, b: Version) => BigInt(compareVersions(a, b))),
]
