// What is wrong with a slice of devices, in the words of the reference server. Whether the slices of a pool fit
// together is seen only by the scheduler. Source: Kubernetes API reference, ResourceSlice v1.
import { has, isTrue, listIn, numberIn, objectIn, objectsIn, stringIn, valueIn } from '../../objects/access.ts'
import {
  attributeMostBytes,
  consumedSetsMost,
  counterSetsMost,
  countersMost,
  domainMostBytes,
  identifierMostBytes,
  propertiesMost,
  sliceDevicesMost,
  sliceDevicesWithExtrasMost,
  taintsMost,
} from '../../objects/devices/limits.ts'
import type {
  Device,
  DeviceAttribute,
  DeviceTaint,
  ResourceSlice,
  ResourceSliceSpec,
} from '../../objects/generated/resource-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import { dnsSubdomain, labelValueErrors, qualifiedName } from '../../objects/names.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import { validateNodeSelector } from '../node-selectors.ts'
import { validateCapacity } from './capacity-checks.ts'
import {
  byName,
  taintEffects,
  validateBindingConditions,
  validateBytes,
  validateDriver,
  validateLabel,
  validateList,
  validatePool,
  validatePropertyName,
} from './part-checks.ts'
import { printedAttribute, printedTerms } from './printed.ts'

const number = '(0|[1-9]\\d*)'
const preRelease = '(0|[1-9]\\d*|\\d*[a-zA-Z-][0-9a-zA-Z-]*)'
/** Semantic Versioning 2.0.0. */
const semver = new RegExp(
  `^${number}\\.${number}\\.${number}(-${preRelease}(\\.${preRelease})*)?(\\+[0-9a-zA-Z-]+(\\.[0-9a-zA-Z-]+)*)?$`,
)

/** The path of a map's entry. A key that is longer than any may be is shown without its middle. */
function keyPath(path: string, key: string, most = domainMostBytes + 1 + identifierMostBytes): string {
  const kept = most - '...'.length
  return `${path}[${key.length <= most ? key : `${key.slice(0, Math.ceil(kept / 2))}...${key.slice(-Math.floor(kept / 2))}`}]`
}

function validateAttribute(errors: FieldErrors, attribute: JsonOf<DeviceAttribute>, path: string): void {
  const version = stringIn(attribute, 'version')
  validateBytes(errors, `${path}.string`, stringIn(attribute, 'string'), attributeMostBytes)
  if (has(attribute, 'version') && !semver.test(version))
    errors.invalid(`${path}.version`, version, 'must be a string compatible with semver.org spec 2.0.0')
  validateBytes(errors, `${path}.version`, version, attributeMostBytes)
  const values = (['int', 'bool', 'string', 'version'] as const).filter((field) => has(attribute, field)).length
  if (values === 0) errors.required(path, 'exactly one value must be specified')
  if (values > 1) errors.invalid(path, printedAttribute(attribute), 'exactly one value must be specified')
}

function validateProperties(errors: FieldErrors, device: JsonOf<Device>, path: string): void {
  const attributes: JsonObject = objectIn(device, 'attributes')
  const capacity: JsonObject = objectIn(device, 'capacity')
  const count = Object.keys(attributes).length + Object.keys(capacity).length
  if (count > propertiesMost)
    errors.invalid(path, count, `the total number of attributes and capacities must not exceed ${propertiesMost}`)
  for (const name of Object.keys(attributes)) {
    validatePropertyName(errors, keyPath(`${path}.attributes`, name), name)
    validateAttribute(errors, objectIn(attributes, name), keyPath(`${path}.attributes`, name))
  }
  for (const name of Object.keys(capacity)) {
    validatePropertyName(errors, keyPath(`${path}.capacity`, name), name)
    validateCapacity(
      errors,
      objectIn(capacity, name),
      keyPath(`${path}.capacity`, name),
      isTrue(device, 'allowMultipleAllocations'),
    )
  }
}

function validateTaint(errors: FieldErrors, taint: JsonOf<DeviceTaint>, path: string): void {
  errors.each(`${path}.key`, stringIn(taint, 'key'), qualifiedName(stringIn(taint, 'key')))
  errors.each(`${path}.value`, stringIn(taint, 'value'), labelValueErrors(stringIn(taint, 'value')))
  errors.oneOf(`${path}.effect`, stringIn(taint, 'effect'), taintEffects)
}

/** Checks a set of counters, or what a device consumes of one; `nameField` has the set's name. */
function validateCounters(
  errors: FieldErrors,
  owner: JsonObject,
  path: string,
  nameField: 'name' | 'counterSet',
): void {
  if (stringIn(owner, nameField) === '') errors.required(`${path}.${nameField}`)
  else validateLabel(errors, `${path}.${nameField}`, stringIn(owner, nameField))
  const names = Object.keys(objectIn(owner, 'counters'))
  if (names.length === 0) errors.required(`${path}.counters`)
  if (names.length > countersMost) errors.tooMany(`${path}.counters`, names.length, countersMost)
  else for (const name of names) validateLabel(errors, keyPath(`${path}.counters`, name, domainMostBytes), name)
}

type Placed = JsonOf<Pick<ResourceSliceSpec, 'nodeName' | 'nodeSelector' | 'allNodes' | 'perDeviceNodeSelection'>>

/**
 * Checks the fields that say which Nodes reach a slice or a device; answers those that are set, as messages name them.
 */
function validatePlaces(errors: FieldErrors, owner: Placed, path: string, emptyName: string): readonly string[] {
  const set: string[] = []
  const nodeName = stringIn(owner, 'nodeName')
  if (nodeName !== '') {
    set.push('`nodeName`')
    errors.each(`${path}.nodeName`, nodeName, dnsSubdomain(nodeName))
  } else if (has(owner, 'nodeName')) errors.invalid(`${path}.nodeName`, nodeName, emptyName)
  if (has(owner, 'nodeSelector')) {
    set.push('`nodeSelector`')
    validateNodeSelector(errors, objectIn(owner, 'nodeSelector'), `${path}.nodeSelector`)
    // The selectors of a claim's devices are joined into one, which takes single terms.
    const terms = valueIn(owner, 'nodeSelector', 'nodeSelectorTerms')
    const shown = printedTerms(terms) ?? terms
    if (listIn(terms).length !== 1)
      errors.invalid(`${path}.nodeSelector.nodeSelectorTerms`, shown, 'must have exactly one node selector term')
  }
  for (const field of ['allNodes', 'perDeviceNodeSelection'] as const) {
    if (isTrue(owner, field)) set.push(`\`${field}\``)
    else if (has(owner, field)) errors.invalid(`${path}.${field}`, false, 'must be either unset or set to true')
  }
  return set
}

const whenPerDevice = '`perDeviceNodeSelection` is set to true in the ResourceSlice spec'

function validateDevicePlace(errors: FieldErrors, device: JsonOf<Device>, path: string, isPerDevice: boolean): void {
  if (!isPerDevice) {
    const isPlaced = has(device, 'nodeName') || has(device, 'nodeSelector') || has(device, 'allNodes')
    if (isPlaced)
      errors.invalid(path, null, `\`nodeName\`, \`nodeSelector\` and \`allNodes\` can only be set if ${whenPerDevice}`)
    return
  }
  const set = validatePlaces(errors, device, path, 'must not be empty')
  const rule = `exactly one of \`nodeName\`, \`nodeSelector\`, or \`allNodes\` is required when ${whenPerDevice}`
  if (set.length === 0) errors.required(path, rule)
  if (set.length > 1) errors.invalid(path, `{${set.join(', ')}}`, rule)
}

function validateDevice(errors: FieldErrors, device: JsonOf<Device>, path: string, isPerDevice: boolean): void {
  validateLabel(errors, `${path}.name`, stringIn(device, 'name'))
  validateProperties(errors, device, path)
  validateList(errors, `${path}.taints`, objectsIn(device, 'taints'), {
    most: taintsMost,
    check: (taint, own) => validateTaint(errors, taint, own),
  })
  validateList(errors, `${path}.consumesCounters`, objectsIn(device, 'consumesCounters'), {
    most: consumedSetsMost,
    unique: { of: (consumed) => stringIn(consumed, 'counterSet'), field: 'counterSet' },
    check: (consumed, own) => validateCounters(errors, consumed, own, 'counterSet'),
  })
  validateDevicePlace(errors, device, path, isPerDevice)
  validateBindingConditions(errors, device, path)
}

function validateIdentity(
  errors: FieldErrors,
  spec: JsonOf<ResourceSliceSpec>,
  old: JsonOf<ResourceSliceSpec> | undefined,
): void {
  const slices = numberIn(spec, 'pool', 'resourceSliceCount') ?? 0
  const generation = numberIn(spec, 'pool', 'generation') ?? 0
  validateDriver(errors, 'spec.driver', stringIn(spec, 'driver'))
  validatePool(errors, 'spec.pool.name', stringIn(spec, 'pool', 'name'))
  if (slices <= 0) errors.invalid('spec.pool.resourceSliceCount', slices, 'must be greater than zero')
  if (generation < 0) errors.invalid('spec.pool.generation', generation, 'must be greater than or equal to zero')
  if (old === undefined) return
  errors.immutable('spec.pool.name', stringIn(spec, 'pool', 'name'), stringIn(old, 'pool', 'name'))
  errors.immutable('spec.driver', stringIn(spec, 'driver'), stringIn(old, 'driver'))
  errors.immutable('spec.nodeName', valueIn(spec, 'nodeName'), valueIn(old, 'nodeName'))
}

/** Checks a slice. */
export function validateSlice(
  errors: FieldErrors,
  slice: JsonOf<ResourceSlice>,
  old: JsonOf<ResourceSlice> | undefined,
): void {
  const spec = objectIn(slice, 'spec')
  validateIdentity(errors, spec, old === undefined ? undefined : objectIn(old, 'spec'))
  const set = validatePlaces(errors, spec, 'spec', 'must be either unset or set to a non-empty string')
  const rule = 'exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required'
  if (set.length === 0) errors.required('spec', rule)
  if (set.length > 1) errors.invalid('spec', `{${set.join(', ')}}`, `${rule}, but multiple fields are set`)
  if (has(spec, 'sharedCounters') && has(spec, 'devices'))
    errors.invalid('spec', '', 'only one of `sharedCounters` or `devices` is allowed')
  const devices = objectsIn(spec, 'devices')
  const hasExtras = devices.some((device) => has(device, 'taints') || has(device, 'consumesCounters'))
  validateList(errors, 'spec.devices', devices, {
    most: hasExtras ? sliceDevicesWithExtrasMost : sliceDevicesMost,
    unique: byName,
    check: (device, path) => validateDevice(errors, device, path, isTrue(spec, 'perDeviceNodeSelection')),
  })
  validateList(errors, 'spec.sharedCounters', objectsIn(spec, 'sharedCounters'), {
    most: counterSetsMost,
    unique: byName,
    check: (counters, path) => validateCounters(errors, counters, path, 'name'),
  })
}
