// What is wrong with the policy by which claims share a capacity of a device, in the words of the reference server.
// Source: Kubernetes API reference, CapacityRequestPolicy.
import { has, objectIn, stringIn, stringsIn } from '../../objects/access.ts'
import { validValuesMost } from '../../objects/devices/limits.ts'
import type { CapacityRequestPolicyRange, DeviceCapacity } from '../../objects/generated/resource-v1.ts'
import { formatQuantity, quantity, quantityUnits } from '../../objects/quantity.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import { validateList } from './part-checks.ts'

/**
 * The whole capacity, and what a request gets that names no amount. Decoding has brought both into their canonical
 * form.
 */
interface Amounts {
  readonly whole: string
  readonly usual: string
}

const nanos = (text: string): bigint => quantity(text).nanos

/** The reference compares steps and duplicates in whole units, rounded up. */
const units = (text: string): number => quantityUnits(quantity(text))

function validateValues(errors: FieldErrors, values: readonly string[], path: string, { whole, usual }: Amounts): void {
  for (const [at, value] of values.entries()) {
    if (nanos(value) < nanos(values[at - 1] ?? value))
      errors.invalid(`${path}[${at}]`, value, 'values must be sorted in ascending order')
  }
  validateList(errors, path, values, {
    most: validValuesMost,
    unique: { of: (value) => String(units(value)) },
    check: (value, own) => {
      if (nanos(value) > nanos(whole)) errors.invalid(own, value, `option is larger than capacity value: ${whole}`)
    },
  })
  if (!values.some((value) => nanos(value) === nanos(usual)))
    errors.invalid(path, usual, 'default value is not valid according to the requestPolicy')
}

function validateStep(
  errors: FieldErrors,
  range: JsonOf<CapacityRequestPolicyRange>,
  path: string,
  { whole, usual }: Amounts,
): void {
  const [min, max, step] = [stringIn(range, 'min'), stringIn(range, 'max'), stringIn(range, 'step')]
  if (nanos(step) <= 0n) return errors.invalid(path, step, 'must be greater than zero')
  const second = { ...quantity(min), nanos: nanos(min) + nanos(step) }
  if (second.nanos > nanos(whole))
    errors.invalid(path, step, `one step ${formatQuantity(second)} is larger than capacity value: ${whole}`)
  for (const value of max === '' ? [usual] : [usual, max]) {
    if ((units(value) - units(min)) % units(step) !== 0)
      errors.invalid(path, value, `value is not a multiple of a given step (${step}) from (${min})`)
  }
}

function validateRange(
  errors: FieldErrors,
  range: JsonOf<CapacityRequestPolicyRange>,
  path: string,
  amounts: Amounts,
): void {
  const { whole, usual } = amounts
  const [min, max] = [stringIn(range, 'min'), stringIn(range, 'max')]
  if (min === '') return errors.required(`${path}.min`, 'required when validRange is defined')
  if (nanos(min) > nanos(whole)) errors.invalid(`${path}.min`, min, `min is larger than capacity value: ${whole}`)
  if (nanos(usual) < nanos(min)) errors.invalid(`${path}.min`, usual, `default is less than min: ${min}`)
  if (max !== '') {
    if (nanos(min) > nanos(max)) errors.invalid(`${path}.max`, min, `min is larger than max: ${max}`)
    if (nanos(max) > nanos(whole)) errors.invalid(`${path}.max`, max, `max is larger than capacity value: ${whole}`)
    if (nanos(usual) > nanos(max)) errors.invalid(`${path}.max`, usual, `default is more than max: ${max}`)
  }
  if (has(range, 'step')) validateStep(errors, range, `${path}.step`, amounts)
}

/** Checks one capacity of a device; `isShared` if several claims may have the device. */
export function validateCapacity(
  errors: FieldErrors,
  capacity: JsonOf<DeviceCapacity>,
  capacityPath: string,
  isShared: boolean,
): void {
  if (!has(capacity, 'requestPolicy')) return undefined
  const path = `${capacityPath}.requestPolicy`
  if (!isShared) return errors.forbidden(path, 'allowMultipleAllocations must be true')
  const policy = objectIn(capacity, 'requestPolicy')
  const values = stringsIn(policy, 'validValues')
  const hasRange = has(policy, 'validRange')
  if (values.length > 0 && hasRange) {
    return errors.forbidden(
      path,
      'exactly one policy can be specified, cannot specify "validValues" and "validRange" at the same time',
    )
  }
  if (values.length === 0 && !hasRange) return undefined
  if (!has(policy, 'default'))
    return errors.required(`${path}.default`, `required when ${hasRange ? 'validRange' : 'validValues'} is defined`)
  const amounts = { whole: stringIn(capacity, 'value') || '0', usual: stringIn(policy, 'default') }
  if (hasRange) validateRange(errors, objectIn(policy, 'validRange'), `${path}.validRange`, amounts)
  else validateValues(errors, values, `${path}.validValues`, amounts)
}
