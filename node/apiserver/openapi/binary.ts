// A document of OpenAPI 2 in its binary form, the only one that Go's clients ask for. It has what they read of it: all
// definitions, and of each path the patch, whose parameters tell them what the server can do.
// Source: the field numbers of gnostic's OpenAPIv2.proto; Protocol Buffers encoding.
import { listIn, objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'

function varint(value: number): number[] {
  const bytes: number[] = []
  let left = value
  while (left > 127) {
    bytes.push((left % 128) | 128)
    left = Math.floor(left / 128)
  }
  return [...bytes, left]
}

/** A field with a length: a text, or a message of these fields. */
function field(number: number, ...parts: readonly (string | Uint8Array)[]): Uint8Array {
  const bytes = Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : part)))
  return Buffer.concat([Uint8Array.from([...varint(number * 8 + 2), ...varint(bytes.length)]), bytes])
}

const text = (number: number, value: string): readonly Uint8Array[] => (value === '' ? [] : [field(number, value)])

/** Any: yaml 2, which JSON is. */
const anyValue = (value: Json | undefined): Uint8Array => field(2, JSON.stringify(value))

/** NamedAny: name 1, value 2. */
function extensions(number: number, object: JsonObject): readonly Uint8Array[] {
  return Object.keys(object)
    .filter((key) => key.startsWith('x-'))
    .map((key) => field(number, field(1, key), field(2, anyValue(object[key]))))
}

/** Definitions and Properties: NamedSchema 1, with name 1 and value 2. */
function namedSchemas(schemas: JsonObject): Uint8Array {
  return Buffer.concat(
    Object.keys(schemas).map((name) => field(1, field(1, name), field(2, schemaBytes(objectIn(schemas, name))))),
  )
}

/**
 * Schema: $ref 1, format 2, description 4, required 19, enum 20, additionalProperties 21, type 22, items 23, properties
 * 25, extensions 31.
 */
function schemaBytes(schema: JsonObject): Uint8Array {
  const inner = (number: number, value: Json | undefined): readonly Uint8Array[] =>
    isObject(value) ? [field(number, field(1, schemaBytes(value)))] : []
  return Buffer.concat([
    ...text(1, stringIn(schema, '$ref')),
    ...text(2, stringIn(schema, 'format')),
    ...text(4, stringIn(schema, 'description')),
    ...stringsIn(schema, 'required').map((name) => field(19, name)),
    ...listIn(schema, 'enum').map((value) => field(20, anyValue(value))),
    ...inner(21, schema['additionalProperties']),
    ...text(1, stringIn(schema, 'type')).map((type) => field(22, type)),
    ...inner(23, schema['items']),
    ...(schema['properties'] === undefined ? [] : [field(25, namedSchemas(objectIn(schema, 'properties')))]),
    ...extensions(31, schema),
  ])
}

/** Operation: parameters 8, extensions 13. */
function patchBytes(patch: JsonObject): Uint8Array {
  const parameters = objectsIn(patch, 'parameters')
    .filter((parameter) => parameter['in'] === 'query')
    .map((parameter) => {
      // QueryParameterSubSchema: in 2, name 4, inside NonBodyParameter 3, Parameter 2, ParametersItem 1.
      const query = field(3, field(2, 'query'), field(4, stringIn(parameter, 'name')))
      return field(8, field(1, field(2, query)))
    })
  return Buffer.concat([...parameters, ...extensions(13, patch)])
}

/** Document: swagger 1, info 2, paths 8, definitions 9. */
export function binaryOf(document: JsonObject): Uint8Array {
  const paths = Object.entries(objectIn(document, 'paths')).flatMap(([path, item]) => {
    const patch = isObject(item) ? item['patch'] : undefined
    // NamedPathItem: name 1, value 2; PathItem: patch 8.
    return isObject(patch) ? [field(2, field(1, path), field(2, field(8, patchBytes(patch))))] : []
  })
  const info = field(2, field(1, stringIn(document, 'info', 'title')), field(2, stringIn(document, 'info', 'version')))
  return Buffer.concat([
    field(1, '2.0'),
    info,
    field(8, Buffer.concat(paths)),
    field(9, namedSchemas(objectIn(document, 'definitions'))),
  ])
}
