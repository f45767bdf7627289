// Whether a schema is structural: every field says its type once, and what a value must be besides is said without
// types. Only such a schema tells which fields to keep, what to fill in and how to merge.
// Source: Kubernetes documentation, "CustomResourceDefinitions", specifying a structural schema.
import { has, isEqual, isTrue, objectIn, objectsIn, stringIn, withFields } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import type { JSONSchemaProps } from '../../objects/generated/apiextensions-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import { patternError } from './formats.ts'

type Props = JsonOf<JSONSchemaProps>

/** Where a schema stands, in the words for a type that is missing there. */
type Level = 'at the root' | 'for specified object fields' | 'for specified array items'

const [embedded, keepsUnknown, intOrString] = [
  'x-kubernetes-embedded-resource',
  'x-kubernetes-preserve-unknown-fields',
  'x-kubernetes-int-or-string',
] as const

/** The schemas of an object's fields by their names. */
export const propertiesOf = (schema: Props): readonly (readonly [string, Props])[] =>
  Object.entries(objectIn(schema, 'properties')).flatMap(([name, property]) =>
    isObject(property) ? [[name, property] as const] : [],
  )

/** The schemas in not, allOf, oneOf and anyOf, each with its step in a path. */
export const junctionsOf = (schema: Props): readonly (readonly [string, Props])[] => [
  ...(isObject(schema.not) ? [['not', schema.not] as const] : []),
  ...(['allOf', 'oneOf', 'anyOf'] as const).flatMap((junction) =>
    objectsIn(schema, junction).map((inner, at) => [`${junction}[${at}]`, inner] as const),
  ),
]

/** The schema must have this type because of something else that it says. */
export function requireType(errors: FieldErrors, schema: Props, path: string, wanted: string, because: string): void {
  const type = stringIn(schema, 'type')
  if (type === '') errors.required(`${path}.type`, `must be ${wanted} if ${because}`)
  else if (type !== wanted) errors.invalid(`${path}.type`, type, `must be ${wanted} if ${because}`)
}

/** Adds what keeps a whole schema from being structural. */
export function checkStructure(errors: FieldErrors, schema: Props, path: string): void {
  checkNode(errors, schema, path, 'at the root')
  for (const [step, inner] of junctionsOf(schema)) checkDeclared(errors, inner, `${path}.${step}`, schema, path)
}

function checkNode(errors: FieldErrors, schema: Props, path: string, level: Level): void {
  const { items, additionalProperties } = schema
  const isRoot = level === 'at the root'
  if (stringIn(schema, 'type') === 'array' && !isObject(items)) errors.required(`${path}.items`, 'must be specified')
  if (isObject(items)) checkNode(errors, items, `${path}.items`, 'for specified array items')
  for (const [name, property] of propertiesOf(schema))
    checkNode(errors, property, `${path}.properties[${name}]`, 'for specified object fields')
  if (
    additionalProperties !== undefined &&
    typeof additionalProperties !== 'boolean' &&
    !isObject(additionalProperties)
  ) {
    errors.invalid(`${path}.additionalProperties`, additionalProperties, 'boolean or JSON schema expected')
  }
  if (additionalProperties !== undefined && isRoot)
    errors.forbidden(`${path}.additionalProperties`, 'must not be used at the root')
  if (isObject(additionalProperties))
    checkNode(errors, additionalProperties, `${path}.additionalProperties`, 'for specified object fields')
  for (const other of [keepsUnknown, embedded]) {
    if (isTrue(schema, intOrString) && isTrue(schema, other))
      errors.invalid(`${path}.${other}`, true, `must be false if ${intOrString} is true`)
  }
  checkConditions(errors, schema, path)
  checkType(errors, schema, path, level)
  if (isRoot || isTrue(schema, embedded)) checkOwnFields(errors, schema, path, isRoot)
}

function checkType(errors: FieldErrors, schema: Props, path: string, level: Level): void {
  const type = stringIn(schema, 'type')
  if (isTrue(schema, embedded)) {
    requireType(errors, schema, path, 'object', `${embedded} is true`)
    if (has(schema, 'additionalProperties'))
      errors.forbidden(`${path}.additionalProperties`, `must not be used if ${embedded} is set`)
    if (!isTrue(schema, keepsUnknown) && propertiesOf(schema).length === 0)
      errors.required(`${path}.properties`, `must not be empty if ${embedded} is true without ${keepsUnknown}`)
  } else if (type === '' && !isTrue(schema, intOrString) && !isTrue(schema, keepsUnknown)) {
    errors.required(`${path}.type`, `must not be empty ${level}`)
  }
  if (level === 'at the root' && type !== '' && type !== 'object')
    errors.invalid(`${path}.type`, type, 'must be object at the root')
}

/** The type and metadata of objects are those of all objects; a schema may only narrow the name. */
function checkOwnFields(errors: FieldErrors, schema: Props, path: string, isRoot: boolean): void {
  const properties = new Map(propertiesOf(schema))
  for (const [name, wanted] of [
    ['kind', 'string'],
    ['apiVersion', 'string'],
    ['metadata', 'object'],
  ] as const) {
    const type = stringIn(properties.get(name), 'type')
    if (properties.has(name) && type !== wanted)
      errors.invalid(`${path}.properties[${name}].type`, type, `must be ${wanted}`)
  }
  const metadata = properties.get('metadata')
  if (!isRoot || metadata === undefined) return
  const hasOtherFields = propertiesOf(metadata).some(([name]) => name !== 'name' && name !== 'generateName')
  const rest = withFields(metadata, { type: undefined, default: undefined, properties: undefined })
  if (hasOtherFields || Object.keys(rest).length > 0) {
    errors.forbidden(
      `${path}.properties[metadata]`,
      'must not specify anything other than name and generateName, but metadata is implicitly specified',
    )
  }
}

/** The one way in which types may be named inside a junction. */
const isNumberOrText = (schema: Props): boolean => isEqual(schema.anyOf, [{ type: 'integer' }, { type: 'string' }])

function checkConditions(errors: FieldErrors, schema: Props, path: string): void {
  for (const [step, inner] of junctionsOf(schema)) {
    if (step.startsWith('anyOf') && isNumberOrText(schema)) continue
    checkPlain(
      errors,
      step === 'allOf[0]' && isNumberOrText(inner) ? withFields(inner, { anyOf: undefined }) : inner,
      `${path}.${step}`,
    )
  }
  const pattern = stringIn(schema, 'pattern')
  const wrong = pattern === '' ? undefined : patternError(pattern)
  if (wrong !== undefined)
    errors.invalid(`${path}.pattern`, pattern, `must be a valid regular expression, but isn't: ${wrong}`)
}

/** What may not stand inside a junction, by what it must be there. */
const notInJunctions = [
  ['empty', ['type', 'title', 'description', 'x-kubernetes-list-map-keys', 'x-kubernetes-validations']],
  ['undefined', ['additionalProperties', 'default', 'x-kubernetes-list-type', 'x-kubernetes-map-type']],
  ['false', ['nullable', keepsUnknown, embedded, intOrString]],
] as const

/** Inside allOf and the like there are checks only; types and defaults belong to the field itself. */
function checkPlain(errors: FieldErrors, schema: Props, path: string): void {
  checkConditions(errors, schema, path)
  if (isObject(schema.items)) checkPlain(errors, schema.items, `${path}.items`)
  for (const [name, property] of propertiesOf(schema)) {
    checkPlain(errors, property, `${path}.properties[${name}]`)
    if (name === 'metadata')
      errors.forbidden(`${path}.properties[metadata]`, 'must not be specified in a nested context')
  }
  for (const [wanted, fields] of notInJunctions) {
    for (const field of fields)
      if (has(schema, field) && schema[field] !== false)
        errors.forbidden(`${path}.${field}`, `must be ${wanted} to be structural`)
  }
}

/** A field that a junction speaks of must be declared outside of it. */
function checkDeclared(
  errors: FieldErrors,
  inner: Props,
  innerPath: string,
  declared: Props | undefined,
  path: string,
): void {
  if (declared === undefined) {
    errors.required(path, `because it is defined in ${innerPath}`)
    return
  }
  for (const [step, deeper] of junctionsOf(inner)) checkDeclared(errors, deeper, `${innerPath}.${step}`, declared, path)
  if (isObject(inner.items))
    checkDeclared(
      errors,
      inner.items,
      `${innerPath}.items`,
      isObject(declared.items) ? declared.items : undefined,
      `${path}.items`,
    )
  const properties = new Map(propertiesOf(declared))
  for (const [name, property] of propertiesOf(inner)) {
    checkDeclared(
      errors,
      property,
      `${innerPath}.properties[${name}]`,
      properties.get(name),
      `${path}.properties[${name}]`,
    )
  }
}
