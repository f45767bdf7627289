// CSI nodes: which CSI drivers a node has, as its kubelet writes it.
// Source: API reference, CSINode v1; messages are the reference's.
import { speaks } from '../../base/releases.ts'
import { numberIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { CSINode, CSINodeDriver } from '../../objects/generated/storage-v1.ts'
import type { Json } from '../../objects/json.ts'
import { qualifiedName } from '../../objects/names.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { age, name } from '../cells.ts'
import { byteLength, repetitions, requireFields } from '../field-checks.ts'
import type { FieldErrors } from '../field-errors.ts'
import { defineKind } from '../kind.ts'
import type { StrategyContext } from '../types.ts'
import { validateDriverName } from './volume-sources.ts'

const nodeIdMost = 256

function validateDriver(errors: FieldErrors, driver: JsonOf<CSINodeDriver>, path: string, isRepeated: boolean): void {
  validateDriverName(errors, `${path}.name`, stringIn(driver, 'name'))
  requireFields(errors, path, driver, 'nodeID')
  if (byteLength(stringIn(driver, 'nodeID')) > nodeIdMost) errors.invalid(`${path}.nodeID`, driver.nodeID, `must be ${nodeIdMost} characters or less`)
  errors.nonNegative(`${path}.allocatable.count`, numberIn(driver, 'allocatable', 'count'))
  if (isRepeated) errors.duplicate(`${path}.name`, stringIn(driver, 'name'))
  const isKeyRepeated = repetitions()
  for (const key of stringsIn(driver, 'topologyKeys')) {
    if (key === '') errors.required(path)
    if (isKeyRepeated(key)) errors.duplicate(path, key)
    errors.each(path, key, qualifiedName(key))
  }
}

/** All of an entry but how many volumes fit, which may change; as the reference shows it. */
function identityOf(driver: JsonOf<CSINodeDriver>): Json {
  const keys = stringsIn(driver, 'topologyKeys')
  return { Name: stringIn(driver, 'name'), NodeID: stringIn(driver, 'nodeID'), TopologyKeys: keys.length === 0 ? null : keys, Allocatable: null }
}

function validate(errors: FieldErrors, node: JsonOf<CSINode>, old: JsonOf<CSINode> | undefined, context: StrategyContext): void {
  const drivers = objectsIn(node, 'spec', 'drivers')
  const isRepeated = repetitions()
  for (const [at, driver] of drivers.entries()) validateDriver(errors, driver, `spec.drivers[${at}]`, isRepeated(stringIn(driver, 'name')))
  // An older kubelet replaces an entry in one step.
  if (old === undefined || !speaks(context, '1.36')) return
  const known = new Map(objectsIn(old, 'spec', 'drivers').map((driver) => [driver.name, driver]))
  for (const driver of drivers) errors.immutable('spec.drivers', identityOf(driver), identityOf(known.get(driver.name) ?? driver))
}

export const csiNodes = defineKind({
  key: 'storage.k8s.io/v1/csinodes',
  definition: 'io.k8s.api.storage.v1.CSINode',
  validate,
  cells: (object, nowMs) => [name(object), objectsIn(object, 'spec', 'drivers').length, age(object, nowMs)],
})
