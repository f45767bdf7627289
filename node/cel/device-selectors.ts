// Selectors of devices: expressions (CEL) about one variable, `device`. The API server reads them to refuse wrong ones,
// and the scheduler runs them. Pure. Source: Kubernetes API reference, CELDeviceSelector.
import { required } from '../../protocol/base/assert.ts'
import { estimateCost } from './estimate.ts'
import type { Range } from './estimate.ts'
import { compileExpression } from './expression.ts'
import type { Compiled } from './expression.ts'
import { kubernetesFunctions } from './library/kubernetes.ts'
import { boolType, dynType, mapOf, objectType, showType, stringType } from './types.ts'
import type { Type } from './types.ts'
import { CelError, MapValue, typeOfValue } from './values.ts'
import type { Key, Value } from './values.ts'
import type { Device, DeviceAttribute } from '../objects/generated/resource-v1.ts'
import {
  attributeMostBytes,
  domainMostBytes,
  identifierMostBytes,
  propertiesMost,
  selectorCostMost,
} from '../objects/devices/limits.ts'

/** The type of a library's values, and how to make one of its text: by the function that expressions use for it. */
function constructorOf(name: string): { readonly type: Type; readonly of: (text: string) => Value } {
  const call = compileExpression(`${name}(text)`, {
    functions: kubernetesFunctions,
    variables: new Map([['text', stringType]]),
  })
  const { type, evaluate } = required('problem' in call ? undefined : call, `the function ${name}`)
  return { type, of: (text) => evaluate(() => text).value }
}

const quantities = constructorOf('quantity')
const versions = constructorOf('semver')

/** What an attribute is shows only when the selector runs. */
const attributeType: Type = { ...dynType, name: 'any' }

const deviceFields: ReadonlyMap<string, Type> = new Map([
  ['driver', stringType],
  ['allowMultipleAllocations', boolType],
  ['attributes', mapOf(stringType, mapOf(stringType, attributeType))],
  ['capacity', mapOf(stringType, mapOf(stringType, quantities.type))],
])

const declarations = {
  functions: kubernetesFunctions,
  variables: new Map([['device', objectType('kubernetes.DRADevice', (name) => deviceFields.get(name))]]),
}

/** The selector, or what is wrong with it. */
export function readSelector(text: string): Compiled | { readonly problem: string } {
  const read = compileExpression(text, declarations)
  if ('problem' in read) return { problem: `compilation failed: ${read.problem}` }
  const isFit = read.type.kind === 'bool' || read.type.name === attributeType.name
  return isFit ? read : { problem: `must evaluate to bool or the unknown type, not ${showType(read.type)}` }
}

/** The largest size of what lies at a path below `device`: a field, a domain, a name. */
function sizeAt([, field, domain, name]: readonly string[]): Range | undefined {
  const upTo = (max: number): Range => ({ min: 0, max })
  if (field === 'driver' || domain === '@keys') return upTo(domainMostBytes)
  if (field !== 'attributes' && field !== 'capacity') return upTo(1)
  if (name === undefined) return upTo(propertiesMost)
  return upTo(name === '@keys' ? identifierMostBytes : attributeMostBytes)
}

/** Whether some device could make the selector cost more than one may. */
export const isTooCostly = ({ tree, checked }: Compiled): boolean =>
  estimateCost(tree, checked, sizeAt).max > selectorCostMost

/**
 * Attributes or capacities by their domains. Of a domain that the device does not know it has none, which is no error.
 */
class Domains extends MapValue {
  override get(key: Key): Value {
    return super.get(key) ?? new MapValue()
  }
}

/** Domain and name of an attribute or a capacity; one without a domain is in that of its driver. */
export function splitName(name: string, driver: string): readonly [domain: string, name: string] {
  const slash = name.indexOf('/')
  return slash < 0 ? [driver, name] : [name.slice(0, slash), name.slice(slash + 1)]
}

function byDomain<T>(
  driver: string,
  named: { readonly [name: string]: T } | undefined,
  valueOf: (value: T) => Value,
): Domains {
  const domains = new Domains()
  const entries = Object.entries(named ?? {}).map(
    ([key, value]) => [...splitName(key, driver), valueOf(value)] as const,
  )
  for (const [domain, own] of Map.groupBy(entries, ([first]) => first)) {
    const values = new MapValue()
    // A name may be written both with its driver's domain and without.
    for (const [name, value] of new Map(own.map(([, key, each]) => [key, each]))) values.insert(name, value)
    domains.insert(domain, values)
  }
  return domains
}

function attributeValue({ int, bool, string, version }: DeviceAttribute): Value {
  if (int !== undefined) return BigInt(int)
  return version === undefined ? (bool ?? string ?? null) : versions.of(version)
}

/** A device as selectors see it. */
export function selectorInput(driver: string, device: Device): Value {
  return new MapValue()
    .insert('driver', driver)
    .insert('allowMultipleAllocations', device.allowMultipleAllocations === true)
    .insert('attributes', byDomain(driver, device.attributes, attributeValue))
    .insert(
      'capacity',
      byDomain(driver, device.capacity, ({ value }) => quantities.of(value)),
    )
}

/** Whether the selector holds for a device, or why that cannot be said. `spent` is told the cost. */
export function runSelector(
  selector: Compiled,
  device: Value,
  spent: (cost: number) => void,
): boolean | { readonly problem: string } {
  try {
    const { value } = selector.evaluate((name) => (name === 'device' ? device : undefined), selectorCostMost, spent)
    return typeof value === 'boolean'
      ? value
      : { problem: `CEL result of type ${typeOfValue(value).name} could not be converted to bool` }
  } catch (error) {
    if (!(error instanceof CelError)) throw error
    return { problem: error.message }
  }
}
