// Whether the schema of a version can be taken: it says only what is supported, its lists, defaults and rules make sense, and it is
// structural (structural-checks.ts). Source: Kubernetes documentation, "CustomResourceDefinitions", validation.
import { has, isEqual, isTrue, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import type { JSONSchemaProps, ValidationRule } from '../../objects/generated/apiextensions-v1.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { FieldErrors } from '../field-errors.ts'
import { prunedValue } from './decode.ts'
import { followPath } from './field-paths.ts'
import { costProblems, ruleProblems, rulesUsingOld } from './rules.ts'
import { readSchema, schemaTypes } from './schema.ts'
import type { Rule, Schema } from './schema.ts'
import { checkStructure, junctionsOf, propertiesOf, requireType } from './structural-checks.ts'
import { validateSchema } from './validate.ts'

type Props = JsonOf<JSONSchemaProps>

const [listType, mapType, mapKeys] = ['x-kubernetes-list-type', 'x-kubernetes-map-type', 'x-kubernetes-list-map-keys'] as const
const ruleReasons = ['FieldValueDuplicate', 'FieldValueForbidden', 'FieldValueInvalid', 'FieldValueRequired']
const unsupported = ['id', 'additionalItems', 'patternProperties', 'definitions', 'dependencies', '$ref'] as const

/** What the root may say if the status is written apart, as the reference names it and as a schema does. */
const besideStatus = new Map(Object.entries({
  Description: 'description', Type: 'type', Format: 'format', Title: 'title', Maximum: 'maximum', ExclusiveMaximum: 'exclusiveMaximum', Minimum: 'minimum',
  ExclusiveMinimum: 'exclusiveMinimum', MaxLength: 'maxLength', MinLength: 'minLength', Pattern: 'pattern', MaxItems: 'maxItems', MinItems: 'minItems',
  UniqueItems: 'uniqueItems', MultipleOf: 'multipleOf', Required: 'required', Items: 'items', Properties: 'properties', ExternalDocs: 'externalDocs',
  Example: 'example', XPreserveUnknownFields: 'x-kubernetes-preserve-unknown-fields', XValidations: 'x-kubernetes-validations',
}))

/** A schema and all inside it, each with its path; the inner ones first. */
export function* schemasIn(schema: Props, path: string): Generator<readonly [Props, string]> {
  if (isObject(schema.additionalProperties)) yield* schemasIn(schema.additionalProperties, `${path}.additionalProperties`)
  for (const [name, property] of propertiesOf(schema)) yield* schemasIn(property, `${path}.properties[${name}]`)
  for (const [step, inner] of junctionsOf(schema)) yield* schemasIn(inner, `${path}.${step}`)
  if (isObject(schema.items)) yield* schemasIn(schema.items, `${path}.items`)
  yield [schema, path]
}

const isUnreadable = (schema: Props): boolean =>
  unsupported.some((field) => has(schema, field)) || Array.isArray(schema.items) || schema['x-kubernetes-preserve-unknown-fields'] === false

/** Adds what is wrong with the schema of a version. */
export function checkSchema(errors: FieldErrors, schema: Props, path: string, hasStatus: boolean): void {
  const before = errors.count()
  const all = [...schemasIn(schema, path)]
  if (hasStatus) checkBesideStatus(errors, schema, path)
  if (isTrue(schema, 'nullable')) errors.forbidden(`${path}.nullable`, 'nullable cannot be true at the root')
  const structural = new FieldErrors()
  const isReadable = !all.some(([one]) => isUnreadable(one) || has(one, '$schema'))
  if (isReadable) checkStructure(structural, schema, path)
  errors.addAll(structural.sorted())
  const isStructural = isReadable && structural.count() === 0
  if (isStructural) for (const [one, place] of all) checkDefault(errors, one === schema ? { ...one, 'x-kubernetes-embedded-resource': true } : one, place)
  const beforeNodes = errors.count()
  for (const [one, place] of all) checkNode(errors, one, place)
  if (isStructural && errors.count() === beforeNodes) checkExpressions(errors, readSchema(schema), path)
  if (!isReadable && errors.count() === before) errors.invalid(path, '', "OpenAPIV3Schema 'schema' is not supported")
}

function checkBesideStatus(errors: FieldErrors, schema: Props, path: string): void {
  const type = stringIn(schema, 'type')
  const allowed = new Set(besideStatus.values())
  if (type !== '' && type !== 'object') {
    errors.invalid(`${path}.type`, type, 'only "object" is allowed as the type at the root of the schema if the status subresource is enabled')
  } else if (Object.keys(schema).some((field) => !allowed.has(field))) {
    errors.invalidUnshown(path, `only [${[...besideStatus.keys()].join(' ')}] fields are allowed at the root of the schema if the status subresource is enabled`)
  }
}

function checkNode(errors: FieldErrors, schema: Props, path: string): void {
  const type = stringIn(schema, 'type')
  if (type !== '' && !schemaTypes.some((known) => known === type)) errors.notSupported(`${path}.type`, type, schemaTypes)
  for (const field of unsupported) if (has(schema, field)) errors.forbidden(`${path}.${field}`, `${field} is not supported`)
  if (type === 'null') errors.forbidden(`${path}.type`, 'type cannot be set to null, use nullable as an alternative')
  if (Array.isArray(schema.items)) errors.forbidden(`${path}.items`, 'items must be a schema object and not an array')
  if (isTrue(schema, 'uniqueItems')) errors.forbidden(`${path}.uniqueItems`, 'uniqueItems cannot be set to true since the runtime complexity becomes quadratic')
  if (has(schema, 'additionalProperties') && schema.additionalProperties !== true && propertiesOf(schema).length > 0) {
    errors.forbidden(`${path}.additionalProperties`, 'additionalProperties and properties are mutual exclusive')
  }
  if (schema['x-kubernetes-preserve-unknown-fields'] === false) errors.invalid(`${path}.x-kubernetes-preserve-unknown-fields`, false, 'must be true or undefined')
  if (has(schema, mapType)) {
    requireType(errors, schema, path, 'object', `${mapType} is specified`)
    errors.among(`${path}.${mapType}`, stringIn(schema, mapType), ['atomic', 'granular'])
  }
  checkList(errors, schema, path)
  for (const [at, rule] of objectsIn(schema, 'x-kubernetes-validations').entries()) checkRule(errors, rule, schema, `${path}.x-kubernetes-validations[${at}]`)
}

function checkList(errors: FieldErrors, schema: Props, path: string): void {
  const sort = stringIn(schema, listType)
  const items: Props = isObject(schema.items) ? schema.items : {}
  if (has(schema, listType)) {
    requireType(errors, schema, path, 'array', `${listType} is specified`)
    if (sort === 'set' && stringIn(schema, 'type') === 'array') checkSetItems(errors, items, `${path}.items`)
    errors.among(`${path}.${listType}`, sort, ['atomic', 'set', 'map'])
  }
  if (has(schema, mapKeys) && sort !== 'map') {
    const message = `must be map if ${mapKeys} is non-empty`
    if (has(schema, listType)) errors.invalid(`${path}.${listType}`, sort, message)
    else errors.required(`${path}.${listType}`, message)
  }
  if (sort === 'map') checkKeys(errors, schema, items, path)
  if ((sort === 'set' || sort === 'map') && isTrue(items, 'nullable')) errors.forbidden(`${path}.items.nullable`, `cannot be nullable when ${listType} is ${sort}`)
  if (sort !== 'map') return
  const properties = new Map(propertiesOf(items))
  for (const key of stringsIn(schema, mapKeys).filter((name) => properties.has(name))) {
    const [property, place] = [properties.get(key), `${path}.items.properties[${key}]`]
    const isAlwaysThere = has(property, 'default') || stringsIn(items, 'required').includes(key)
    if (!isAlwaysThere) errors.required(`${place}.default`, `this property is in ${mapKeys}, so it must have a default or be a required property`)
    if (isTrue(property, 'nullable')) errors.forbidden(`${place}.nullable`, `this property is in ${mapKeys}, so it cannot be nullable`)
  }
}

function checkSetItems(errors: FieldErrors, items: Props, path: string): void {
  const message = `must be atomic as item of a list with ${listType}=set`
  const type = stringIn(items, 'type')
  if (type === 'array' && has(items, listType) && items[listType] !== 'atomic') errors.invalid(`${path}.${listType}`, items[listType], message)
  if (type === 'object' && items[mapType] !== 'atomic') errors.invalid(`${path}.${mapType}`, items[listType], message)
}

function checkKeys(errors: FieldErrors, schema: Props, items: Props, path: string): void {
  const keys = stringsIn(schema, mapKeys)
  if (keys.length === 0) errors.required(`${path}.${mapKeys}`, `must not be empty if ${listType} is map`)
  if (schema.items === undefined) errors.required(`${path}.items`, `must have a schema if ${listType} is map`)
  if (!isObject(schema.items)) return
  if (stringIn(items, 'type') !== 'object') {
    errors.invalid(`${path}.items.type`, stringIn(items, 'type'), `must be object if parent array's ${listType} is map`)
    return
  }
  const properties = new Map(propertiesOf(items))
  const seen = new Set<string>()
  for (const key of keys) {
    const isComposite = ['array', 'object'].includes(stringIn(properties.get(key), 'type'))
    if (!properties.has(key)) errors.invalid(`${path}.${mapKeys}`, keys, 'entries must all be names of item properties')
    if (isComposite) errors.invalid(`${path}.items.properties[${key}].type`, 'object', `must be a scalar type if parent array's ${listType} is map`)
    if (seen.has(key)) errors.invalid(`${path}.${mapKeys}`, keys, 'must not contain duplicate entries')
    seen.add(key)
  }
}

const hasLines = (text: string): boolean => /[\n\r]/.test(text)
const isBlank = (text: string): boolean => text !== '' && text.trim() === ''

function checkRule(errors: FieldErrors, rule: JsonOf<ValidationRule>, schema: Props, path: string): void {
  const [text, message, fieldPath] = [stringIn(rule, 'rule').trim(), stringIn(rule, 'message'), stringIn(rule, 'fieldPath')]
  if (text === '') errors.required(`${path}.rule`, 'rule is not specified')
  else if (isBlank(message)) errors.invalid(`${path}.message`, message, 'must be non-empty if specified')
  else if (hasLines(message.trim())) errors.invalid(`${path}.message`, message, 'must not contain line breaks')
  else if (hasLines(text) && message === '') errors.required(`${path}.message`, 'message must be specified if rule contains line breaks')
  if (isBlank(stringIn(rule, 'messageExpression'))) errors.required(`${path}.messageExpression`, 'messageExpression must be non-empty if specified')
  if (has(rule, 'reason')) errors.among(`${path}.reason`, stringIn(rule, 'reason'), ruleReasons)
  if (isBlank(fieldPath)) errors.invalid(`${path}.fieldPath`, fieldPath, 'must be non-empty if specified')
  if (hasLines(fieldPath)) errors.invalid(`${path}.fieldPath`, fieldPath, 'must not contain line breaks')
  if (fieldPath !== '' && 'problem' in followPath(readSchema(schema), fieldPath)) errors.invalid(`${path}.fieldPath`, fieldPath, 'must be a valid path')
}

/** As the reference prints it. */
const shownRule = ({ rule, message, messageExpression, fieldPath, source }: Rule): JsonObject => ({
  Rule: rule, Message: message, MessageExpression: messageExpression, Reason: source.reason ?? null, FieldPath: fieldPath, OptionalOldSelf: source.optionalOldSelf ?? null,
})

function checkExpressions(errors: FieldErrors, root: Schema, path: string): void {
  const placeOf = (found: { readonly path: string; readonly rule: Rule }, field: string): string => `${path}${found.path}.x-kubernetes-validations[${found.rule.at}].${field}`
  for (const found of ruleProblems(root)) errors.invalid(placeOf(found, found.field), shownRule(found.rule), found.problem)
  for (const found of rulesUsingOld(root)) {
    const { optionalOldSelf } = found.rule.source
    if (!found.usesOld && optionalOldSelf !== undefined) errors.invalid(placeOf(found, 'optionalOldSelf'), optionalOldSelf, 'may not be set if oldSelf is not used in rule')
    if (found.usesOld && found.lostIn !== undefined) {
      errors.invalid(placeOf(found, 'rule'), found.rule.rule, `oldSelf cannot be used on the uncorrelatable portion of the schema within ${path}${found.lostIn}`)
    }
  }
  const { rules, whole } = costProblems(root)
  for (const found of rules) errors.forbidden(placeOf(found, found.field), found.problem)
  if (whole === undefined) return
  for (const found of whole.dearest) errors.forbidden(placeOf(found, found.field), 'contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema')
  errors.forbidden(path, whole.problem)
}

function checkDefault(errors: FieldErrors, source: Props, path: string): void {
  const value: Json | undefined = source.default
  if (value === undefined) return
  const schema = readSchema(source)
  const isMetadata = path.includes('.properties[metadata]')
  if (!isMetadata && !isEqual(prunedValue(value, schema), value)) errors.invalid(`${path}.default`, value, 'must not have unknown fields')
  const found = new FieldErrors()
  validateSchema(found, { value, path: '' }, schema)
  errors.addAll(found.under(`${path}.default`))
}
