// Bodies of custom resources: fields that the schema does not name go and are reported, defaults are filled in, and fields come in
// the order of their names, so that equal objects have equal bytes. Types are not looked at; that is validation.
// Source: Kubernetes documentation, "CustomResourceDefinitions", field pruning, defaulting and nullable.
import { decodeTyped } from '../../objects/decode.ts'
import type { Decoded } from '../../objects/decode.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { goJson } from '../field-errors.ts'
import { under } from './schema.ts'
import type { Schema } from './schema.ts'

const typeFields = ['apiVersion', 'kind', 'metadata']

/** What decoding finds besides the object. */
interface Findings {
  readonly unknown: string[]
  /** The first thing that no object can have. */
  malformed?: string
}

/** The body without unknown fields; metadata is decoded as that of any object. */
export function decodeCustom(body: JsonObject, schema: Schema): Decoded {
  const { apiVersion, kind, metadata, ...rest } = body
  const findings: Findings = { unknown: [] }
  const object = { apiVersion, kind, metadata: decodeMetadata(metadata ?? {}, '', findings), ...pruneObject(rest, schema, '', findings) }
  return findings.malformed === undefined ? { ok: true, object, unknownFields: findings.unknown } : { ok: false, message: findings.malformed }
}

/** A value without the fields that its schema does not name. */
export const prunedValue = (value: Json, schema: Schema): Json => prune(value, schema, '', { unknown: [] })

/** `path` is that of the object whose metadata it is. */
function decodeMetadata(metadata: Json, path: string, findings: Findings): Json {
  const sort = Array.isArray(metadata) ? 'array' : typeof metadata
  const decoded: Decoded = isObject(metadata)
    ? decodeTyped(metadata, 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta')
    : { ok: false, message: `json: cannot unmarshal ${sort} into Go value of type v1.ObjectMeta` }
  if (!decoded.ok) {
    findings.malformed ??= path === '' ? decoded.message : `${path}.metadata: Invalid value: ${goJson(metadata)}: ${decoded.message}`
    return metadata
  }
  findings.unknown.push(...decoded.unknownFields.map((field) => under(path, `metadata.${field}`)))
  return decoded.object
}

function prune(value: Json, schema: Schema, path: string, findings: Findings): Json {
  if (Array.isArray(value)) {
    const { items } = schema
    return items === undefined ? value : value.map((item, at) => prune(item, items, `${path}[${at}]`, findings))
  }
  return isObject(value) && schema.type !== 'array' ? pruneObject(value, schema, path, findings) : value
}

/** A field of an embedded object that every object has. */
function decodeTypeField(name: string, value: Json, path: string, findings: Findings): Json {
  if (name === 'metadata') return decodeMetadata(value ?? {}, path, findings)
  if (typeof value !== 'string') findings.malformed ??= `${under(path, name)}: Invalid value: ${goJson(value)}: must be a string`
  return value
}

function pruneObject(value: JsonObject, schema: Schema, path: string, findings: Findings): JsonObject {
  const kept: (readonly [string, Json])[] = []
  for (const name of Object.keys(value).sort()) {
    const inner = value[name]
    const at = schema.properties.get(name) ?? schema.additional
    if (inner === undefined) continue
    if (schema.isEmbedded && typeFields.includes(name)) kept.push([name, decodeTypeField(name, inner, path, findings)])
    else if (at !== undefined) kept.push([name, prune(inner, at, under(path, name), findings)])
    else if (schema.keepsUnknown) kept.push([name, inner])
    else findings.unknown.push(under(path, name))
  }
  return Object.fromEntries(kept)
}

/** The object with the defaults of its schema; one that has them all comes back as it is. */
export function withSchemaDefaults(object: JsonObject, schema: Schema): JsonObject {
  const filled = fill(object, schema)
  return isObject(filled) ? filled : object
}

const isMissing = (value: Json | undefined, schema: Schema): boolean => value === undefined || (value === null && !schema.isNullable)

function fill(value: Json, schema: Schema): Json {
  if (Array.isArray(value)) {
    const { items } = schema
    return items === undefined ? value : mapped(value, (item) => fill(isMissing(item, items) ? items.default ?? item : item, items))
  }
  if (!isObject(value)) return value
  const changes = new Map<string, Json | undefined>()
  for (const [name, property] of schema.properties) {
    const before = value[name]
    // A null that may not be one counts as absent, and goes where there is no default.
    const given = isMissing(before, property) ? property.default : before
    const after = given === undefined ? undefined : fill(given, property)
    if (after !== before) changes.set(name, after)
  }
  const { additional } = schema
  if (additional !== undefined) {
    for (const [name, before] of Object.entries(value)) {
      if (schema.properties.has(name) || before === undefined) continue
      const after = fill(isMissing(before, additional) ? additional.default ?? before : before, additional)
      if (after !== before) changes.set(name, after)
    }
  }
  return changes.size === 0 ? value : ordered({ ...value, ...Object.fromEntries(changes) })
}

function mapped(list: readonly Json[], change: (item: Json) => Json): readonly Json[] {
  const changed = list.map(change)
  return changed.every((item, at) => item === list[at]) ? list : changed
}

/** Type and metadata first, then by name, without what is undefined. */
function ordered(object: JsonObject): JsonObject {
  const rank = (name: string): string => ('metadata' in object && typeFields.includes(name) ? ` ${name}` : name)
  return Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined).sort(([a], [b]) => (rank(a) < rank(b) ? -1 : 1)))
}
