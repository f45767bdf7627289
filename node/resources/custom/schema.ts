// The structural schema of a custom resource, read once from its definition: what fields there are and how they behave. Checks of
// values are left as they are written, for validate.ts. Whether the schema itself is in order is decided before, by definition-checks.ts.
// Source: Kubernetes documentation, "Extend the Kubernetes API with CustomResourceDefinitions", structural schemas.
import { isTrue, listIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { JSONSchemaProps, ValidationRule } from '../../objects/generated/apiextensions-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

export type SchemaType = 'array' | 'boolean' | 'integer' | 'number' | 'object' | 'string'

export const schemaTypes: readonly SchemaType[] = ['array', 'boolean', 'integer', 'number', 'object', 'string']

/** A rule that an expression states (x-kubernetes-validations). */
export interface Rule {
  readonly rule: string
  readonly message: string
  readonly messageExpression: string
  readonly reason: string
  readonly fieldPath: string
  /** The rule is evaluated at a creation as well, with an optional old value. */
  readonly hasOptionalOldSelf: boolean
  /** Its index among the rules of its schema. */
  readonly at: number
  readonly source: JsonOf<ValidationRule>
}

export interface Schema {
  /** Undefined where any type is good, or a number and a text both are. */
  readonly type: SchemaType | undefined
  readonly properties: ReadonlyMap<string, Schema>
  /** Of values under names that are no property. */
  readonly additional: Schema | undefined
  readonly items: Schema | undefined
  readonly isNullable: boolean
  readonly default: Json | undefined
  /** Fields that it does not name are kept. */
  readonly keepsUnknown: boolean
  /** The value is an object of the API with a type and metadata of its own. */
  readonly isEmbedded: boolean
  readonly isIntOrString: boolean
  readonly listType: 'atomic' | 'set' | 'map'
  readonly listMapKeys: readonly string[]
  /** Server-side apply replaces the object as a whole. */
  readonly isAtomic: boolean
  readonly rules: readonly Rule[]
  /** As written: minimum, pattern, required and the like. */
  readonly source: JsonOf<JSONSchemaProps>
}

/** Most schemas are of texts and numbers, and an empty map takes more than all else of one. */
const noProperties: Schema['properties'] = new Map()

/** Reads a schema as the definition has it. */
export function readSchema(source: JsonOf<JSONSchemaProps>): Schema {
  const listType = stringIn(source, 'x-kubernetes-list-type')
  const inner = (name: 'additionalProperties' | 'items'): Schema | undefined => {
    const value = source[name]
    return value === true ? anything : isObject(value) ? readSchema(value) : undefined
  }
  return {
    type: schemaTypes.find((type) => type === source.type),
    properties: isObject(source.properties) ? readProperties(source.properties) : noProperties,
    additional: inner('additionalProperties'),
    items: inner('items'),
    isNullable: isTrue(source, 'nullable'),
    default: source.default,
    keepsUnknown: isTrue(source, 'x-kubernetes-preserve-unknown-fields'),
    isEmbedded: isTrue(source, 'x-kubernetes-embedded-resource'),
    isIntOrString: isTrue(source, 'x-kubernetes-int-or-string'),
    listType: listType === 'set' || listType === 'map' ? listType : 'atomic',
    listMapKeys: stringsIn(source, 'x-kubernetes-list-map-keys'),
    isAtomic: stringIn(source, 'x-kubernetes-map-type') === 'atomic',
    rules: objectsIn(source, 'x-kubernetes-validations').map(readRule),
    source,
  }
}

function readProperties(properties: JsonObject): Schema['properties'] {
  return new Map(Object.entries(properties).flatMap(([name, value]) => (isObject(value) ? [[name, readSchema(value)]] : [])))
}

function readRule(source: JsonOf<ValidationRule>, at: number): Rule {
  return {
    rule: stringIn(source, 'rule'), message: stringIn(source, 'message'), messageExpression: stringIn(source, 'messageExpression'), reason: stringIn(source, 'reason'),
    fieldPath: stringIn(source, 'fieldPath'), hasOptionalOldSelf: isTrue(source, 'optionalOldSelf'), at, source,
  }
}

/** What `additionalProperties: true` allows. */
const anything: Schema = readSchema({ 'x-kubernetes-preserve-unknown-fields': true })

/** Names of the fields that an object must have. */
export const required = (schema: Schema): readonly string[] => listIn(schema.source, 'required').filter((name) => typeof name === 'string')

/** `spec.size`, `size` at the root. */
export const under = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`)
