// CSI drivers: how a driver wants to be treated by kubelets, controllers and the scheduler.
// Source: API reference, CSIDriver v1; messages are the reference's.
import { has, isEqual, isTrue, listIn, mapField, numberIn, objectIn, objectsIn, stringIn, stringsIn, valueIn, withDefaults, withFields } from '../../objects/access.ts'
import { age, name } from '../cells.ts'
import { checkWord, repetitions } from '../field-checks.ts'
import { defineKind } from '../kind.ts'
import { noEffect } from '../no-effect.ts'
import type { CSIDriver, CSIDriverSpec } from '../../objects/generated/storage-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

type Driver = JsonOf<CSIDriver>
type Spec = JsonOf<CSIDriverSpec>

const standard = {
  attachRequired: true, podInfoOnMount: false, storageCapacity: false, fsGroupPolicy: 'ReadWriteOnceWithFSType', requiresRepublish: false, seLinuxMount: false,
}
const tokenLeastSeconds = 600
const tokenMostSeconds = 2 ** 32
const updatePeriodLeastSeconds = 10

function specDefaults(spec: Spec): JsonObject {
  const hasModes = listIn(spec, 'volumeLifecycleModes').length > 0
  return withDefaults(hasModes ? spec : withFields(spec, { volumeLifecycleModes: ['Persistent'] }), standard)
}

/** A new driver has no generation, and each change of its spec adds one. */
function prepare(driver: Driver, old: Driver | undefined): JsonObject {
  if (old === undefined || isEqual(driver.spec, old.spec)) return driver
  return mapField(driver, 'metadata', (metadata) => withFields(metadata, { generation: (numberIn(old, 'metadata', 'generation') ?? 0) + 1 }))
}

function validateTokenRequests(errors: FieldErrors, spec: Spec): void {
  const isRepeated = repetitions()
  for (const [at, request] of objectsIn(spec, 'tokenRequests').entries()) {
    const path = `spec.tokenRequests[${at}]`
    const seconds = numberIn(request, 'expirationSeconds') ?? tokenLeastSeconds
    if (isRepeated(stringIn(request, 'audience'))) errors.duplicate(`${path}.audience`, stringIn(request, 'audience'))
    else if (seconds < tokenLeastSeconds) errors.invalid(`${path}.expirationSeconds`, seconds, 'may not specify a duration less than 10 minutes')
    else if (seconds > tokenMostSeconds) errors.invalid(`${path}.expirationSeconds`, seconds, 'may not specify a duration larger than 2^32 seconds')
  }
}

function validate(errors: FieldErrors, driver: Driver, old: Driver | undefined): void {
  const spec = objectIn(driver, 'spec')
  checkWord(errors, 'spec.fsGroupPolicy', spec.fsGroupPolicy, ['File', 'None', 'ReadWriteOnceWithFSType'])
  validateTokenRequests(errors, spec)
  for (const mode of stringsIn(spec, 'volumeLifecycleModes')) checkWord(errors, 'spec.volumeLifecycleModes', mode, ['Persistent', 'Ephemeral'])
  const period = numberIn(spec, 'nodeAllocatableUpdatePeriodSeconds') ?? updatePeriodLeastSeconds
  if (period < updatePeriodLeastSeconds) errors.invalid('spec.nodeAllocatableUpdatePeriodSeconds', period, 'must be greater than or equal to 10 seconds')
  if (has(spec, 'serviceAccountTokenInSecrets') && listIn(spec, 'tokenRequests').length === 0) {
    errors.invalid('spec.serviceAccountTokenInSecrets', spec.serviceAccountTokenInSecrets, 'serviceAccountTokenInSecrets is set but no tokenRequests are specified')
  }
  if (old === undefined) return
  const before = objectIn(old, 'spec')
  // The reference misspells this field.
  errors.immutable('spec.attachedRequired', spec.attachRequired, before.attachRequired)
  errors.immutable('spec.volumeLifecycleModes', spec.volumeLifecycleModes, before.volumeLifecycleModes)
}

function warnings(driver: Driver): readonly string[] {
  return isTrue(driver, 'spec', 'seLinuxMount') ? [noEffect('spec.seLinuxMount', 'no volume is mounted with an SELinux context')] : []
}

export const csiDrivers = defineKind({
  key: 'storage.k8s.io/v1/csidrivers',
  definition: 'io.k8s.api.storage.v1.CSIDriver',
  defaults: (driver) => mapField(driver, 'spec', specDefaults),
  prepare,
  validate,
  warnings,
  cells: (object, nowMs) => {
    const audiences = objectsIn(object, 'spec', 'tokenRequests').map((one) => stringIn(one, 'audience')).join(',')
    const flag = (field: keyof CSIDriverSpec): boolean => valueIn(objectIn(object, 'spec'), field) === true
    return [
      name(object), flag('attachRequired'), flag('podInfoOnMount'), flag('storageCapacity'), audiences === '' ? '<unset>' : audiences, flag('requiresRepublish'),
      stringsIn(object, 'spec', 'volumeLifecycleModes').join(','), age(object, nowMs),
    ]
  },
})
