// The API in the words of OpenAPI 2, in which references stand alone and a type is one word: some tools read the types
// of manifests there and nowhere else (Helm, Terraform's provider). Pure.
// Source: OpenAPI 2.0; Kubernetes documentation, "The Kubernetes API: OpenAPI V2", "Publish Validation Schema in
// OpenAPI".
import { isTrue, objectIn, objectsIn, stringIn, stringsIn, withFields } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { Operation } from './operations.ts'
import { type Dialect, pathsOf } from './paths.ts'
import { kindKey, referencePrefix } from './schemas.ts'
import type { Schemas } from './schemas.ts'

const keepsUnknown = 'x-kubernetes-preserve-unknown-fields'

/**
 * Readers of this version take what a schema names for all that there may be. So one that keeps unknown fields or may
 * be null names no fields and no type, and a field that may be null is not required.
 */
function withoutHalves(schema: JsonObject): JsonObject {
  const isNullable = (...path: readonly string[]): boolean => isTrue(schema, ...path, 'nullable')
  const isOpen = isTrue(schema, keepsUnknown) || isNullable()
  const losesType = isNullable() || (isOpen && ['object', 'array'].includes(stringIn(schema, 'type')))
  const required = stringsIn(schema, 'required').filter(
    (name) => !isNullable('properties', name) && !isNullable('additionalProperties'),
  )
  return withFields(schema, {
    nullable: undefined,
    required:
      required.length === 0 || (isOpen && isTrue(schema, 'x-kubernetes-embedded-resource')) ? undefined : required,
    ...(isOpen ? { properties: undefined, items: undefined } : {}),
    ...(losesType ? { type: undefined } : {}),
  })
}

function converted(given: JsonObject): JsonObject {
  const schema = withoutHalves(given)
  const inner = (value: Json | undefined): Json | undefined => (isObject(value) ? converted(value) : value)
  const reference = stringIn(schema, '$ref') || stringIn(objectsIn(schema, 'allOf')[0], '$ref')
  // Either a number or a text: a text says both.
  const isNumberOrText =
    schema['type'] === undefined && objectsIn(schema, 'oneOf').some(({ type }) => type === 'string')
  return withFields(schema, {
    allOf: undefined,
    oneOf: undefined,
    anyOf: undefined,
    not: undefined,
    default: undefined,
    $ref: reference === '' ? undefined : reference.replace(referencePrefix, '#/definitions/'),
    type: isNumberOrText ? 'string' : schema['type'],
    properties: schema['properties'] === undefined ? undefined : mapSchemas(objectIn(schema, 'properties'), converted),
    items: inner(schema['items']),
    additionalProperties: inner(schema['additionalProperties']),
  })
}

function mapSchemas(schemas: JsonObject, convert: (schema: JsonObject) => JsonObject): JsonObject {
  return Object.fromEntries(Object.keys(schemas).map((name) => [name, convert(objectIn(schemas, name))]))
}

/**
 * A kind that keeps unknown fields at its root is any object: were its own fields named, all others would be refused.
 */
function definitionOf(schema: JsonObject): JsonObject {
  if (!isTrue(schema, keepsUnknown)) return converted(schema)
  const selectable = 'x-kubernetes-selectable-fields'
  return withFields({ type: 'object' }, { [kindKey]: schema[kindKey], [selectable]: schema[selectable] })
}

/** Schemas of version 3, by name, as definitions of version 2. */
export const definitionsOf = (schemas: JsonObject): JsonObject => mapSchemas(schemas, definitionOf)

/** The one document of all groups. */
export function version2(operations: readonly Operation[], schemas: Schemas, info: JsonObject): JsonObject {
  const refer = (definition: string): JsonObject => converted(schemas.refer(definition))
  const dialect: Dialect = {
    typed: (type) => type,
    answer: ({ answer }) => ({ schema: answer === undefined ? { type: 'string' } : refer(answer) }),
    request: ({ action, body, answerTypes }, own) => {
      const sent =
        body === undefined
          ? []
          : [
              {
                name: 'body',
                in: 'body',
                ...(body.isRequired ? { required: true } : {}),
                schema: refer(body.definition),
              },
            ]
      const parameters = [...sent, ...own]
      const consumes = body?.types ?? (action === undefined ? answerTypes : ['*/*'])
      return {
        consumes,
        produces: answerTypes,
        schemes: ['https'],
        parameters: parameters.length === 0 ? undefined : parameters,
      }
    },
  }
  const paths = pathsOf(operations, dialect)
  return { swagger: '2.0', info, paths, definitions: definitionsOf(schemas.all()) }
}
