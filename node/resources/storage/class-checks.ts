// What StorageClasses and VolumeAttributesClasses share: they name who makes or changes volumes, hand it parameters,
// and never change.
import { isEqual } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { qualifiedName } from '../../objects/names.ts'
import { mapBytes, requireText } from '../field-checks.ts'
import type { FieldErrors } from '../field-errors.ts'
import { classParametersMost, classParametersMostBytes } from '../limits.ts'

/** Checks the name of a provisioner or a driver, in which case does not matter. */
export function validateMaker(errors: FieldErrors, path: string, name: string): void {
  requireText(errors, path, name.toLowerCase(), qualifiedName)
}

/** Checks the number and size of parameters; what they mean only their driver knows. */
export function validateParameters(errors: FieldErrors, parameters: JsonObject): void {
  // The reference counts entries here, and calls them bytes.
  if (Object.keys(parameters).length > classParametersMost)
    return errors.tooManyBytes('parameters', classParametersMost)
  if (Object.hasOwn(parameters, '')) errors.invalid('parameters', '', 'field can not be empty.')
  if (mapBytes(parameters) > classParametersMostBytes) errors.tooManyBytes('parameters', classParametersMostBytes)
}

/** Volumes that exist were made by these fields. */
export function forbidUpdates(
  errors: FieldErrors,
  object: JsonObject,
  old: JsonObject,
  fields: readonly string[],
): void {
  for (const field of fields)
    if (!isEqual(object[field], old[field])) errors.forbidden(field, `updates to ${field} are forbidden.`)
}
