// Checks of the parts that claims, classes and slices of devices have in common: lists, names, parameters, tolerations
// and conditions. The messages are those of the reference server.
import { objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import {
  bindingConditionsMost,
  domainMostBytes,
  identifierMostBytes,
  poolNameMostBytes,
  textMostBytes,
} from '../../objects/devices/limits.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Device, ExactDeviceRequest } from '../../objects/generated/resource-v1.ts'
import type { Json } from '../../objects/json.ts'
import { dnsLabel, dnsSubdomain, labelValueErrors, qualifiedName } from '../../objects/names.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

/** What a list may have. */
export interface ListRule<Item> {
  readonly most?: number
  readonly check: (item: Item, path: string) => void
  /** What no two items may share, and the field that holds it. */
  readonly unique?: { readonly of: (item: Item) => string; readonly field?: string }
}

/** Checks a list. The items of one that is too long are not looked at: each may cost much. */
export function validateList<Item>(
  errors: FieldErrors,
  path: string,
  items: readonly Item[],
  { most = Infinity, check, unique }: ListRule<Item>,
): void {
  if (items.length > most) return errors.tooMany(path, items.length, most)
  for (const [at, item] of items.entries()) check(item, `${path}[${at}]`)
  if (unique === undefined) return
  const seen = new Set<string>()
  for (const [at, key] of items.map(unique.of).entries()) {
    if (seen.has(key))
      errors.duplicate(unique.field === undefined ? `${path}[${at}]` : `${path}[${at}].${unique.field}`, key)
    seen.add(key)
  }
}

/** No two items have the same name. */
export const byName = { of: (item: JsonOf<{ readonly name: string }>): string => stringIn(item, 'name'), field: 'name' }
/** No text is there twice. */
export const byText = { of: (text: string): string => text }

/** Checks the length of a text in bytes; answers whether it fits. */
export function validateBytes(errors: FieldErrors, path: string, text: string, most: number): boolean {
  const fits = new TextEncoder().encode(text).length <= most
  if (!fits) errors.tooManyBytes(path, most)
  return fits
}

/** Checks the name of a request, a device or a counter. */
export function validateLabel(errors: FieldErrors, path: string, text: string): void {
  errors.each(path, text, dnsLabel(text))
}

/** Checks the name of a driver, which may have capitals. */
export function validateDriver(errors: FieldErrors, path: string, text: string): void {
  if (text === '') errors.required(path)
  validateBytes(errors, path, text, domainMostBytes)
  errors.each(path, text, dnsSubdomain(text.toLowerCase()))
}

/** Checks the name of a pool: subdomains with slashes between them. */
export function validatePool(errors: FieldErrors, path: string, text: string): void {
  if (text === '') return errors.required(path)
  validateBytes(errors, path, text, poolNameMostBytes)
  for (const part of text.split('/')) errors.each(path, part, dnsSubdomain(part))
}

const identifierRule =
  "a valid C identifier must start with alphabetic character or '_', followed by a string of alphanumeric characters or '_' " +
  "(e.g. 'my_name',  or 'MY_NAME',  or 'MyName', regex used for validation is '[A-Za-z_][A-Za-z0-9_]*')"

function validateIdentifier(errors: FieldErrors, path: string, text: string): void {
  validateBytes(errors, path, text, identifierMostBytes)
  if (!/^[A-Za-z_]\w*$/.test(text)) errors.invalid(path, text, identifierRule)
}

/** Checks the name of an attribute or a capacity: an identifier, with or without a domain before it. */
export function validatePropertyName(errors: FieldErrors, path: string, text: string): void {
  const [first = '', second, ...more] = text.split('/')
  if (text === '') return errors.required(path, 'name required')
  if (second === undefined) return validateIdentifier(errors, path, first)
  // The reference lets these pass, and drivers may have published some.
  if (more.length > 0) return undefined
  if (first === '') errors.required(path, 'the domain must not be empty')
  else validateDriver(errors, path, first)
  return second === '' ? errors.required(path, 'the name must not be empty') : validateIdentifier(errors, path, second)
}

/** Checks what only a driver reads: any object that is not too large. */
export function validateOpaque(errors: FieldErrors, path: string, value: Json | undefined): void {
  if (value === undefined || value === null) return errors.required(path)
  const fits = validateBytes(errors, path, JSON.stringify(value), textMostBytes)
  if (fits && !isObject(value)) errors.invalid(path, '<value omitted>', 'must be a valid JSON object')
}

/** What a taint of a device may do. */
export const taintEffects: readonly string[] = ['NoExecute', 'NoSchedule', 'None']

/** Checks the tolerations of a request, or their copy in an allocation. */
export function validateTolerations(
  errors: FieldErrors,
  owner: JsonOf<Pick<ExactDeviceRequest, 'tolerations'>>,
  ownerPath: string,
): void {
  for (const [at, toleration] of objectsIn(owner, 'tolerations').entries()) {
    const path = `${ownerPath}.tolerations[${at}]`
    const key = stringIn(toleration, 'key')
    const operator = stringIn(toleration, 'operator')
    const value = stringIn(toleration, 'value')
    const effect = stringIn(toleration, 'effect')
    if (key !== '') errors.each(`${path}.key`, key, qualifiedName(key))
    errors.oneOf(`${path}.operator`, operator, ['Equal', 'Exists'])
    if (operator === 'Exists' && value !== '')
      errors.invalid(`${path}.value`, value, 'must be empty for operator `Exists`')
    if (operator === 'Equal') errors.each(`${path}.value`, value, labelValueErrors(value))
    if (effect !== '') errors.oneOf(`${path}.effect`, effect, taintEffects)
  }
}

/** Checks the conditions that a device waits for and fails by, or their copy in an allocation. */
export function validateBindingConditions(
  errors: FieldErrors,
  owner: JsonOf<Pick<Device, 'bindingConditions' | 'bindingFailureConditions'>>,
  path: string,
): void {
  const awaited = stringsIn(owner, 'bindingConditions')
  const failing = stringsIn(owner, 'bindingFailureConditions')
  const [awaitedPath, failingPath] = [`${path}.bindingConditions`, `${path}.bindingFailureConditions`]
  const rule = {
    most: bindingConditionsMost,
    unique: byText,
    check: (type: string, own: string) => errors.each(own, type, qualifiedName(type)),
  }
  validateList(errors, awaitedPath, awaited, rule)
  validateList(errors, failingPath, failing, rule)
  for (const [at, type] of failing.slice(0, bindingConditionsMost).entries()) {
    if (awaited.includes(type))
      errors.invalid(`${failingPath}[${at}]`, type, 'bindingFailureConditions must not overlap with bindingConditions')
  }
  if (awaited.length === 0 && failing.length > 0)
    errors.invalid(awaitedPath, null, 'bindingConditions are required to use bindingFailureConditions')
  if (failing.length === 0 && awaited.length > 0)
    errors.invalid(failingPath, null, 'bindingFailureConditions are required to use bindingConditions')
}
