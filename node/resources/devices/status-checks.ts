// What is wrong with the status of a claim of devices: the allocation that a scheduler writes, the Pods that use it,
// and what drivers say of its devices. Source: Kubernetes API reference, ResourceClaimStatus; the messages are the
// reference's.
import { has, isEqual, objectIn, objectsIn, stringIn, stringsIn, valueIn } from '../../objects/access.ts'
import {
  claimDevicesMost,
  claimItemsMost,
  consumersMost,
  deviceAddressesMost,
  deviceConditionsMost,
  hardwareAddressMostBytes,
  interfaceNameMostBytes,
} from '../../objects/devices/limits.ts'
import type {
  AllocatedDeviceStatus,
  AllocationResult,
  NetworkDeviceData,
  ResourceClaim,
} from '../../objects/generated/resource-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { lenientNetwork } from '../address-checks.ts'
import { validateConditions } from '../conditions.ts'
import type { FieldErrors } from '../field-errors.ts'
import { isDeleting } from '../kind.ts'
import { validateNodeSelector } from '../node-selectors.ts'
import {
  byText,
  validateBindingConditions,
  validateBytes,
  validateDriver,
  validateLabel,
  validateList,
  validateOpaque,
  validatePool,
  validateTolerations,
} from './part-checks.ts'
import { printedAllocation } from './printed.ts'
import { requestNamesOf, validateConfiguration, validateReference, validateReferences } from './request-references.ts'

type Named = JsonOf<Pick<AllocatedDeviceStatus, 'driver' | 'pool' | 'device' | 'shareID'>>

const shareOf = (named: Named): string =>
  (['driver', 'pool', 'device', 'shareID'] as const).map((field) => stringIn(named, field)).join(' ')

/** The reference prints the name of a device without its parts. */
const printedName = { Driver: {}, Pool: {}, Device: {}, ShareID: {} }

const uuid = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i

function shareProblem(id: string): string | undefined {
  if (uuid.test(id)) {
    return id === id.toLowerCase()
      ? undefined
      : 'uid must be in RFC 4122 normalized form, `xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx` with lowercase hexadecimal characters'
  }
  return `error validating uid: ${id.length === 36 ? 'invalid UUID format' : `invalid UUID length: ${id.length}`}`
}

function validateName(errors: FieldErrors, named: Named, path: string): void {
  validateDriver(errors, `${path}.driver`, stringIn(named, 'driver'))
  validatePool(errors, `${path}.pool`, stringIn(named, 'pool'))
  validateLabel(errors, `${path}.device`, stringIn(named, 'device'))
  const problem = has(named, 'shareID') ? shareProblem(stringIn(named, 'shareID')) : undefined
  if (problem !== undefined) errors.invalid(`${path}.shareID`, stringIn(named, 'shareID'), problem)
}

function validateAllocation(
  errors: FieldErrors,
  allocation: JsonOf<AllocationResult>,
  requests: ReadonlySet<string>,
): void {
  validateList(errors, 'status.allocation.devices.results', objectsIn(allocation, 'devices', 'results'), {
    most: claimDevicesMost,
    check: (result, path) => {
      validateReference(errors, `${path}.request`, stringIn(result, 'request'), requests)
      validateName(errors, result, path)
      validateBindingConditions(errors, result, path)
      validateTolerations(errors, result, path)
    },
  })
  validateList(errors, 'status.allocation.devices.config', objectsIn(allocation, 'devices', 'config'), {
    // Those of the classes, and those of the claim.
    most: 2 * claimItemsMost,
    check: (config, path) => {
      errors.oneOf(`${path}.source`, stringIn(config, 'source'), ['FromClaim', 'FromClass'])
      validateReferences(errors, `${path}.requests`, stringsIn(config, 'requests'), requests)
      validateConfiguration(errors, config, path)
    },
  })
  if (has(allocation, 'nodeSelector'))
    validateNodeSelector(errors, objectIn(allocation, 'nodeSelector'), 'status.allocation.nodeSelector')
}

function interfaceAddressErrors(text: string): readonly string[] {
  const read = lenientNetwork(text)
  if (read === undefined) return ['must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)']
  const canonical = `${read.address}/${read.network.split('/')[1]}`
  return text === canonical ? [] : [`must be in canonical form ("${canonical}")`]
}

function validateNetwork(errors: FieldErrors, network: JsonOf<NetworkDeviceData>, path: string): void {
  validateBytes(errors, `${path}.interfaceName`, stringIn(network, 'interfaceName'), interfaceNameMostBytes)
  validateBytes(errors, `${path}.hardwareAddress`, stringIn(network, 'hardwareAddress'), hardwareAddressMostBytes)
  validateList(errors, `${path}.ips`, stringsIn(network, 'ips'), {
    most: deviceAddressesMost,
    unique: byText,
    check: (address, own) => errors.each(own, address, interfaceAddressErrors(address)),
  })
}

function validateDevices(errors: FieldErrors, claim: JsonOf<ResourceClaim>): void {
  const allocated = new Set(objectsIn(claim, 'status', 'allocation', 'devices', 'results').map(shareOf))
  const seen = new Set<string>()
  for (const [at, device] of objectsIn(claim, 'status', 'devices').entries()) {
    const path = `status.devices[${at}]`
    const conditions = objectsIn(device, 'conditions')
    validateName(errors, device, path)
    if (!allocated.has(shareOf(device))) errors.invalid(path, printedName, 'must be an allocated device in the claim')
    if (conditions.length > deviceConditionsMost)
      errors.tooMany(`${path}.conditions`, conditions.length, deviceConditionsMost)
    validateConditions(errors, conditions, `${path}.conditions`)
    if (has(device, 'data')) validateOpaque(errors, `${path}.data`, valueIn(device, 'data'))
    validateNetwork(errors, objectIn(device, 'networkData'), `${path}.networkData`)
    if (seen.has(shareOf(device))) errors.duplicate(`${path}.deviceID`, printedName)
    seen.add(shareOf(device))
  }
}

/** Checks a new status against the stored one. */
export function validateClaimStatus(
  errors: FieldErrors,
  claim: JsonOf<ResourceClaim>,
  old: JsonOf<ResourceClaim>,
): void {
  const consumers = objectsIn(claim, 'status', 'reservedFor')
  validateList(errors, 'status.reservedFor', consumers, {
    most: consumersMost,
    unique: { of: (consumer) => stringIn(consumer, 'uid'), field: 'uid' },
    check: (consumer, path) => {
      for (const field of ['resource', 'name', 'uid'] as const)
        if (stringIn(consumer, field) === '') errors.required(`${path}.${field}`)
    },
  })
  validateDevices(errors, claim)
  if (!has(claim, 'status', 'allocation')) {
    if (consumers.length > 0) errors.forbidden('status.reservedFor', 'may not be specified when `allocated` is not set')
    return
  }
  const known = objectsIn(old, 'status', 'reservedFor')
  if (isDeleting(claim) && consumers.some((consumer) => !known.some((one) => isEqual(one, consumer)))) {
    errors.forbidden(
      'status.reservedFor',
      'new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set',
    )
  }
  const allocation = objectIn(claim, 'status', 'allocation')
  if (has(old, 'status', 'allocation'))
    errors.immutable(
      'status.allocation',
      allocation,
      objectIn(old, 'status', 'allocation'),
      printedAllocation(allocation),
    )
  else validateAllocation(errors, allocation, requestNamesOf(objectIn(claim, 'spec')))
}
