// Checks of what both a claim's spec and its allocation have: names of the claim's requests, and configurations for
// drivers.
import { has, objectsIn, stringIn, valueIn } from '../../objects/access.ts'
import { claimItemsMost } from '../../objects/devices/limits.ts'
import type { DeviceClassConfiguration, ResourceClaimSpec } from '../../objects/generated/resource-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import { byText, validateDriver, validateLabel, validateList, validateOpaque } from './part-checks.ts'

/** The names of the requests, and `request/alternative` of each alternative. */
export function requestNamesOf(spec: JsonOf<ResourceClaimSpec>): ReadonlySet<string> {
  return new Set(
    objectsIn(spec, 'devices', 'requests').flatMap((request) => {
      const name = stringIn(request, 'name')
      return [
        name,
        ...objectsIn(request, 'firstAvailable').map((alternative) => `${name}/${stringIn(alternative, 'name')}`),
      ]
    }),
  )
}

/** Checks that a text names one of the requests. */
export function validateReference(
  errors: FieldErrors,
  path: string,
  reference: string,
  requests: ReadonlySet<string>,
): void {
  const parts = reference.split('/')
  if (parts.length <= 2) for (const part of parts) validateLabel(errors, path, part)
  if (requests.has(reference)) return
  errors.invalid(
    path,
    reference,
    "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'",
  )
}

/** Checks a list of such names. */
export function validateReferences(
  errors: FieldErrors,
  path: string,
  references: readonly string[],
  requests: ReadonlySet<string>,
): void {
  validateList(errors, path, references, {
    most: claimItemsMost,
    unique: byText,
    check: (one, own) => validateReference(errors, own, one, requests),
  })
}

/** Checks a configuration of a class, a claim or an allocation. */
export function validateConfiguration(
  errors: FieldErrors,
  config: JsonOf<DeviceClassConfiguration>,
  path: string,
): void {
  if (!has(config, 'opaque')) return errors.required(`${path}.opaque`)
  validateDriver(errors, `${path}.opaque.driver`, stringIn(config, 'opaque', 'driver'))
  validateOpaque(errors, `${path}.opaque.parameters`, valueIn(config, 'opaque', 'parameters'))
}
