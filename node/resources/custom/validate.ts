// Checks a custom resource against its schema, in the words of the reference. What an update leaves as it was is not looked at: an
// object that a later version of the schema refuses can still be changed elsewhere.
// Source: OpenAPI 3.0, schema object; Kubernetes documentation, "CustomResourceDefinitions", validation ratcheting.
import { isEqual, numberIn, objectsIn, stringIn } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { dns1035Label, pathSegment } from '../../objects/names.ts'
import { validateMetadata } from '../metadata.ts'
import { FieldErrors } from '../field-errors.ts'
import { hasFormat, isKnownFormat, matchesPattern } from './formats.ts'
import { readSchema, required, under } from './schema.ts'
import type { Schema } from './schema.ts'
import type { JSONSchemaProps } from '../../objects/generated/apiextensions-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

/** A value and where it is; `old` is what was there before an update, where that is known. */
export interface Placed {
  readonly value: Json
  readonly path: string
  readonly old?: Json | undefined
}

/** The type's name in messages. */
export function typeName(value: Json): string {
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'array'
  return typeof value === 'number' ? (Number.isInteger(value) ? 'integer' : 'number') : typeof value
}

/** Adds what the schema finds wrong with the value. */
export function validateSchema(errors: FieldErrors, { value, path, old }: Placed, schema: Schema): void {
  if (old !== undefined && isEqual(value, old)) return
  if (value === null && schema.isNullable) return
  const wanted = schema.isIntOrString ? 'integer,string' : schema.type
  const given = typeName(value)
  const isFitting = wanted === undefined || wanted.split(',').includes(given) || (wanted === 'number' && given === 'integer')
  const format = stringIn(schema.source, 'format')
  // Of a number that should be a text of some format, the reference names the format and Go's type.
  const isByFormat = typeof value === 'number' && wanted === 'string' && format !== '' && isKnownFormat(wanted, format)
  const [named, shown] = isByFormat ? [format, given === 'integer' ? 'int64' : 'float64'] : [wanted, given]
  if (!isFitting) errors.typeInvalid(path, shown, `${path} in body must be of type ${named}: ${JSON.stringify(shown)}`)
  if (!isFitting && value === null) return
  validateJunctions(errors, { value, path, old }, schema.source)
  if (typeof value === 'string') validateText(errors, value, path, schema.source)
  if (typeof value === 'number') validateNumber(errors, value, path, schema.source)
  validateEnum(errors, value, path, schema.source)
  if (Array.isArray(value)) validateList(errors, { value, path, old }, schema)
  else if (isObject(value)) validateObject(errors, value, path, old, schema)
}

function validateText(errors: FieldErrors, value: string, path: string, source: JsonOf<JSONSchemaProps>): void {
  const [most, least] = [numberIn(source, 'maxLength'), numberIn(source, 'minLength')]
  const length = [...value].length
  const pattern = stringIn(source, 'pattern')
  if (most !== undefined && length > most) errors.tooManyBytes(path, most)
  else if (least !== undefined && length < least) errors.invalid(path, value, `${path} in body should be at least ${least} chars long`)
  else if (pattern !== '' && !matchesPattern(value, pattern)) errors.invalid(path, value, `${path} in body should match '${pattern}'`)
  const format = stringIn(source, 'format')
  if (!hasFormat(value, format)) errors.typeInvalid(path, value, `${path} in body must be of type ${format}: ${JSON.stringify(value)}`)
}

function validateNumber(errors: FieldErrors, value: number, path: string, source: JsonOf<JSONSchemaProps>): void {
  const [most, least, factor] = [numberIn(source, 'maximum'), numberIn(source, 'minimum'), numberIn(source, 'multipleOf')]
  const [isBelow, isAbove] = [source.exclusiveMaximum === true, source.exclusiveMinimum === true]
  if (factor !== undefined && !Number.isInteger(Number((value / factor).toFixed(9)))) errors.invalid(path, value, `${path} in body should be a multiple of ${factor}`)
  if (most !== undefined && (isBelow ? value >= most : value > most)) errors.invalid(path, value, `${path} in body should be less than ${isBelow ? '' : 'or equal to '}${most}`)
  if (least !== undefined && (isAbove ? value <= least : value < least)) errors.invalid(path, value, `${path} in body should be greater than ${isAbove ? '' : 'or equal to '}${least}`)
}

function validateEnum(errors: FieldErrors, value: Json, path: string, source: JsonOf<JSONSchemaProps>): void {
  const allowed = source.enum
  if (!Array.isArray(allowed) || allowed.some((one: Json) => isEqual(one, value))) return
  errors.notSupported(path, value, allowed.map((one: Json) => (typeof one === 'string' ? one : JSON.stringify(one))))
}

function validateList(errors: FieldErrors, { value, path, old }: Placed & { readonly value: readonly Json[] }, schema: Schema): void {
  const [most, least] = [numberIn(schema.source, 'maxItems'), numberIn(schema.source, 'minItems')]
  if (most !== undefined && value.length > most) errors.tooMany(path, value.length, most)
  if (least !== undefined && value.length < least) errors.invalid(path, value.length, `${path} in body should have at least ${least} items`)
  const { items } = schema
  if (items === undefined) return
  const before = oldItems(schema, old)
  for (const [at, item] of value.entries()) validateSchema(errors, { value: item, path: `${path}[${at}]`, old: before(item) }, items)
}

/** The item that an item of a list was before: only items with keys are known again. */
export function oldItems(schema: Schema, old: Json | undefined): (item: Json) => Json | undefined {
  if (schema.listType !== 'map' || !Array.isArray(old)) return () => undefined
  const known = new Map<string, Json>(old.map((item: Json) => [itemKey(schema, item), item]))
  return (item) => known.get(itemKey(schema, item))
}

const itemKey = (schema: Schema, item: Json): string => JSON.stringify(schema.listMapKeys.map((key) => (isObject(item) ? item[key] ?? null : null)))

function validateObject(errors: FieldErrors, value: JsonObject, path: string, old: Json | undefined, schema: Schema): void {
  const [most, least] = [numberIn(schema.source, 'maxProperties'), numberIn(schema.source, 'minProperties')]
  const names = Object.keys(value)
  if (most !== undefined && names.length > most) errors.tooMany(path, names.length, most)
  if (least !== undefined && names.length < least) errors.invalid(path, names.length, `${path} in body should have at least ${least} properties`)
  for (const name of required(schema)) if (value[name] === undefined) errors.required(under(path, name))
  if (schema.isEmbedded) validateEmbedded(errors, value, path)
  for (const [name, inner] of Object.entries(value)) {
    const property = schema.properties.get(name) ?? schema.additional
    if (property !== undefined && inner !== undefined) validateSchema(errors, { value: inner, path: under(path, name), old: isObject(old) ? old[name] : undefined }, property)
  }
}

/** An object of the API inside another has a type, and metadata that any object could have; it needs no name. */
function validateEmbedded(errors: FieldErrors, value: JsonObject, path: string): void {
  const [apiVersion, kind] = [stringIn(value, 'apiVersion'), stringIn(value, 'kind')]
  for (const name of ['apiVersion', 'kind']) {
    if (value[name] === undefined) errors.required(under(path, name))
    else if (value[name] === '') errors.invalid(under(path, name), '', 'must not be empty')
  }
  if (apiVersion.split('/').length > 2) errors.invalid(under(path, 'apiVersion'), apiVersion, `unexpected GroupVersion string: ${apiVersion}`)
  const wrong = kind === '' ? [] : dns1035Label(kind.toLowerCase())
  if (wrong.length > 0) errors.invalid(under(path, 'kind'), kind, `may have mixed case, but should otherwise match: ${wrong.join(',')}`)
  if (!isObject(value['metadata'])) return
  const named = { metadata: { ...value['metadata'], name: stringIn(value, 'metadata', 'name') || 'unnamed' } }
  validateMetadata(errors, named, true, pathSegment, under(path, 'metadata'), 'plain')
}

/** allOf, anyOf, oneOf and not, whose schemas have checks only. */
function validateJunctions(errors: FieldErrors, placed: Placed, source: JsonOf<JSONSchemaProps>): void {
  const tried = (name: 'allOf' | 'anyOf' | 'oneOf'): readonly FieldErrors[] => objectsIn(source, name).map((schema) => findings(placed, schema))
  const say = (text: string): void => errors.invalid('<nil>', '', `${JSON.stringify(placed.path)} ${text}`)
  const [any, one, all] = [tried('anyOf'), tried('oneOf'), tried('allOf')]
  const isClean = (found: FieldErrors): boolean => found.count() === 0
  if (any.length > 0 && !any.some(isClean)) {
    say('must validate at least one schema (anyOf)')
    errors.addAll(closest(any, branchCounts(placed.value, source, 'anyOf')))
  }
  const valid = one.filter(isClean).length
  if (one.length > 0 && valid !== 1) {
    say(`must validate one and only one schema (oneOf). Found ${valid === 0 ? 'none valid' : `${valid} valid alternatives`}`)
    if (valid === 0) errors.addAll(closest(one, branchCounts(placed.value, source, 'oneOf')))
  }
  if (!all.every(isClean)) {
    say(`must validate all the schemas (allOf)${all.some(isClean) ? '' : '. None validated'}`)
    for (const found of all) errors.addAll(found)
  }
  if (isObject(source.not) && isClean(findings(placed, source.not))) say('must not validate the schema (not)')
}

function findings(placed: Placed, source: JsonOf<JSONSchemaProps>): FieldErrors {
  const errors = new FieldErrors()
  validateSchema(errors, { value: placed.value, path: placed.path }, readSchema(source))
  return errors
}

/** Of several schemas that refuse a value, what the one says that checks most of it; among equals, the one that finds least. */
function closest(all: readonly FieldErrors[], counts: readonly number[]): FieldErrors {
  const most = Math.max(...counts)
  return all.filter((_, at) => counts[at] === most).reduce((best, found) => (found.count() < best.count() ? found : best))
}

const branchCounts = (value: Json, source: JsonOf<JSONSchemaProps>, name: 'allOf' | 'anyOf' | 'oneOf'): readonly number[] =>
  objectsIn(source, name).map((branch) => appliedCount(value, readSchema(branch)))

/** How many parts of a schema apply to the value. As in Kubernetes, those under `not` do not count. */
function appliedCount(value: Json | undefined, schema: Schema | undefined): number {
  if (value === undefined || schema === undefined) return 0
  const ofFields = isObject(value) ? [...schema.properties].map(([name, property]) => appliedCount(value[name], property)) : []
  const ofItems = Array.isArray(value) ? value.map((item: Json) => appliedCount(item, schema.items)) : []
  const ofChoices = (['anyOf', 'oneOf'] as const).map((name) => Math.max(0, ...branchCounts(value, schema.source, name)))
  return [...ofFields, ...ofItems, ...ofChoices, ...branchCounts(value, schema.source, 'allOf')].reduce((sum, count) => sum + count, 1)
}

/** Adds the items that are in a list twice though it is a set, or has keys. */
export function validateLists(errors: FieldErrors, value: Json, path: string, schema: Schema): void {
  if (Array.isArray(value)) {
    const seen = new Set<string>()
    for (const [at, item] of value.entries()) {
      const key = schema.listType === 'map' ? itemKey(schema, item) : JSON.stringify(item)
      if (schema.listType !== 'atomic' && seen.has(key)) errors.duplicate(`${path}[${at}]`, schema.listType === 'set' ? item : keysOf(schema, item))
      seen.add(key)
      if (schema.items !== undefined) validateLists(errors, item, `${path}[${at}]`, schema.items)
    }
    return
  }
  if (!isObject(value)) return
  for (const [name, inner] of Object.entries(value)) {
    const property = schema.properties.get(name) ?? schema.additional
    if (property !== undefined && inner !== undefined) validateLists(errors, inner, under(path, name), property)
  }
}

/** The keys of an item. */
const keysOf = (schema: Schema, item: Json): JsonObject => Object.fromEntries(schema.listMapKeys.toSorted().map((key) => [key, isObject(item) ? item[key] : undefined]))
