// Decoding: a JSON body becomes an object of a definition, as the reference server's typed decoding would leave it: wrong
// types are refused with its messages, unknown fields are pruned and reported, zero values are written or left out as it
// does, quantities and times get their canonical form. Kubernetes' defaults are not filled in here; each kind does that.
import { setField } from './access.ts'
import { knownDefinition } from './fields.ts'
import { keysOf } from './duplicates.ts'
import { isObject } from './encoding.ts'
import { formatQuantity, parseQuantity } from './quantity.ts'
import { parseTime } from './times.ts'
import type { Definition, FieldFacts, FieldType, Scalar } from './fields.ts'
import type { Json, JsonObject } from './json.ts'

/** A decoded object and the paths of what was pruned, or the message of the first wrong value. */
export type Decoded =
  | { readonly ok: true; readonly object: JsonObject; readonly unknownFields: readonly string[] }
  | { readonly ok: false; readonly message: string }

/** Where we are while descending. Few bodies are wrong, so texts are made of it only for a message. */
interface Place {
  readonly above: Place | undefined
  /** Of a field or a key; the index of an item. */
  readonly name: string | number
  /** Whose field it is; undefined for items and keys. */
  readonly struct: Definition | undefined
  /** Once somebody has asked: a deep place may have many unknown fields. */
  path?: string
}

/** With indexes and keys. */
function pathOf(place: Place | undefined): string {
  if (place === undefined) return ''
  place.path ??= typeof place.name === 'number' ? `${pathOf(place.above)}[${place.name}]` : join(pathOf(place.above), place.name)
  return place.path
}

/** The fields on the way, without indexes and keys. */
function fieldsOf(place: Place | undefined): string {
  if (place === undefined) return ''
  return place.struct === undefined ? fieldsOf(place.above) : join(fieldsOf(place.above), String(place.name))
}

/** `Pod` of `io.k8s.api.core.v1.Pod`. */
const shortName = ({ name }: Definition): string => name.slice(name.lastIndexOf('.') + 1)

/** As the reference's messages name it: the innermost struct, and all fields on the way. */
function goFieldOf(place: Place | undefined): string {
  if (place === undefined) return '.'
  return place.struct === undefined ? goFieldOf(place.above) : `${shortName(place.struct)}.${fieldsOf(place)}`
}

interface Findings {
  /** The first value of a wrong type; decoding goes on, because a malformed value further on would be named instead. */
  mismatch: string | undefined
  /** The first malformed value: a quantity or a time that is none. */
  malformed: string | undefined
  readonly unknown: string[]
}

/**
 * Decodes a body as the named definition (`io.k8s.api.core.v1.Pod`). `known` is an object that was decoded before: the values that the body
 * shares with it, as a patched object does with the one that it was made from, are taken as they are.
 */
export function decodeTyped(body: JsonObject, definition: string, known?: JsonObject): Decoded {
  const findings: Findings = { mismatch: undefined, malformed: undefined, unknown: [] }
  const object = decodeStruct(body, known, knownDefinition(definition), undefined, findings)
  const message = findings.malformed ?? findings.mismatch
  return message === undefined ? { ok: true, object, unknownFields: findings.unknown } : { ok: false, message }
}

/** How the answer to a body that is refused begins: `Pod in version "v1" cannot be handled as a Pod: `. */
export const cannotBeHandled = (kind: string, version: string, wanted = kind): string => `${kind} in version "${version}" cannot be handled as a ${wanted}: `

/** One text for each unknown and duplicate field; also the texts of the warnings. They come in the order of `text`, where that is known. */
export function strictDecodingProblems(duplicates: readonly string[], unknown: readonly string[], text?: string): readonly string[] {
  const [repeated, strange] = [(path: string): string => `duplicate field ${JSON.stringify(path)}`, (path: string): string => `unknown field ${JSON.stringify(path)}`]
  if (text === undefined || duplicates.length === 0 || unknown.length === 0) return [...duplicates.map(repeated), ...unknown.map(strange)]
  const [isDuplicate, isUnknown] = [new Set(duplicates), new Set(unknown)]
  const problems = new Set<string>()
  for (const { path, isRepeated } of keysOf(text)) {
    if (isUnknown.has(path)) problems.add(strange(path))
    else if (isRepeated && isDuplicate.has(path)) problems.add(repeated(path))
  }
  return [...problems]
}

const join = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`)

function decodeStruct(body: JsonObject, known: Json | undefined, definition: Definition, place: Place | undefined, findings: Findings): JsonObject {
  const { inOrder, byName, absents } = layoutOf(definition)
  const values = absents.slice()
  const before = isObject(known) ? known : undefined
  for (const name in body) {
    const found = byName.get(name)
    if (found === undefined) {
      // `null` of an unknown name is an unknown field as well.
      findings.unknown.push(join(pathOf(place), name))
      continue
    }
    const value = body[name]
    const old = before?.[name]
    const own = value === undefined || (value !== null && value === old) ? value : decodeValue(value, old, found.field.type, { above: place, name, struct: definition }, findings)
    if (own !== undefined) values[found.at] = isOmitted(own, found.field, definition) ? found.absent : own
  }
  const object: { [name: string]: Json } = {}
  for (let at = 0; at < values.length; at++) {
    const value = values[at]
    if (value !== undefined) object[inOrder[at]?.field.name ?? ''] = value
  }
  return object
}

interface OrderedField {
  readonly field: FieldFacts
  readonly at: number
  /** What stands there if nothing was given. All objects share it, and most fields of most objects are absent. */
  readonly absent: Json | undefined
}

interface Layout {
  readonly inOrder: readonly OrderedField[]
  readonly byName: ReadonlyMap<string, OrderedField>
  /** The values of an object of which nothing was given, in that order. */
  readonly absents: readonly (Json | undefined)[]
}

const layouts = new WeakMap<Definition, Layout>()
const first = ['kind', 'apiVersion', 'metadata']

/** Type and metadata first, then by name: equal objects have equal bytes. */
function layoutOf(definition: Definition): Layout {
  const known = layouts.get(definition)
  if (known !== undefined) return known
  const rank = (field: FieldFacts): number => (definition.fields.has('metadata') && first.includes(field.name) ? first.indexOf(field.name) : first.length)
  const inOrder = [...definition.fields.values()].sort((a, b) => rank(a) - rank(b) || (a.name < b.name ? -1 : 1))
    .map((field, at): OrderedField => ({ field, at, absent: unsetValue(field) }))
  const layout = { inOrder, byName: new Map(inOrder.map((one) => [one.field.name, one])), absents: inOrder.map(({ absent }) => absent) }
  layouts.set(definition, layout)
  return layout
}

/** What is written for a field that is not set, by its ZeroRule. */
function unsetValue({ zero, type }: FieldFacts): Json | undefined {
  if (zero === 'kept' || zero === 'omitted') return undefined
  const isBytes = type.kind === 'scalar' && type.scalar === 'bytes'
  return zero === 'null' || isBytes ? null : zeroOf(type)
}

/** Lists and maps that are invalid if they are empty, and valid if they are not set. They stay, so that validation sees them. */
const refusedEmpty = new Set([
  'HPAScalingRules.policies', 'EphemeralContainer.ports', 'EphemeralContainer.resizePolicy', 'EphemeralContainer.restartPolicyRules',
  'JSONSchemaProps.dependencies',
])

const isRefusedEmpty = (definition: Definition, field: FieldFacts): boolean => refusedEmpty.has(`${shortName(definition)}.${field.name}`)

/** Whether a value that was given means that the field is not set. */
function isOmitted(value: Json, field: FieldFacts, definition: Definition): boolean {
  // An empty list of managers is a request to forget them.
  if (field.name === 'managedFields') return false
  if (Array.isArray(value)) return value.length === 0 && field.type.kind === 'array' && !isRefusedEmpty(definition, field)
  if (field.zero === 'written') return false
  if (field.type.kind === 'map') return isObject(value) && Object.keys(value).length === 0 && !isRefusedEmpty(definition, field)
  return field.zero === 'omitted' && (value === '' || value === 0 || value === false)
}

const zeros = new WeakMap<Definition, JsonObject>()

function zeroStruct(definition: Definition): JsonObject {
  const known = zeros.get(definition)
  if (known !== undefined) return known
  const zero: JsonObject = Object.fromEntries(layoutOf(definition).inOrder.flatMap(({ field, absent }) => (absent === undefined ? [] : [[field.name, absent]])))
  zeros.set(definition, zero)
  return zero
}

function decodeValue(value: Json, known: Json | undefined, type: FieldType, place: Place, findings: Findings): Json | undefined {
  if (value === null && !(type.kind === 'scalar' && type.scalar === 'Quantity')) return undefined
  switch (type.kind) {
    case 'scalar': return decodeScalar(value, type.scalar, place, findings)
    case 'array': return decodeArray(value, known, type, place, findings)
    case 'map': return decodeMap(value, known, type, place, findings)
    case 'object': {
      const definition = knownDefinition(type.definition)
      if (definition.scalar !== undefined) return decodeScalar(value, definition.scalar, place, findings)
      if (definition.fields.size === 0) return value
      return isObject(value) ? decodeStruct(value, known, definition, place, findings) : mismatch(value, type, place, findings)
    }
  }
}

function decodeArray(value: Json, known: Json | undefined, type: FieldType & { readonly kind: 'array' }, place: Place, findings: Findings): Json | undefined {
  if (!Array.isArray(value)) return mismatch(value, type, place, findings)
  const before = Array.isArray(known) ? known : []
  const items: Json[] = []
  for (const [at, item] of value.entries()) {
    const decoded = item !== null && item === before[at] ? item : decodeValue(item, before[at], type.of, { above: place, name: at, struct: undefined }, findings)
    // A null among the items stands for a zero value, as in the reference.
    items.push(decoded ?? zeroOf(type.of))
  }
  return items
}

function decodeMap(value: Json, known: Json | undefined, type: FieldType & { readonly kind: 'map' }, place: Place, findings: Findings): Json | undefined {
  if (!isObject(value)) return mismatch(value, type, place, findings)
  const before = isObject(known) ? known : undefined
  const map: { [key: string]: Json } = {}
  for (const key of Object.keys(value).sort()) {
    const item = value[key]
    const decoded = item === undefined ? undefined : decodeValue(item, before?.[key], type.of, { above: place, name: key, struct: undefined }, findings)
    setField(map, key, decoded ?? zeroOf(type.of))
  }
  return map
}

function zeroOf(type: FieldType): Json {
  if (type.kind === 'object') return zeroStruct(knownDefinition(type.definition))
  if (type.kind !== 'scalar') return null
  switch (type.scalar) {
    case 'bool': return false
    case 'int32': case 'int64': case 'double': case 'IntOrString': return 0
    case 'string': case 'bytes': return ''
    case 'Quantity': return '0'
    default: return null
  }
}

const jsonKind = (value: Json): string => (Array.isArray(value) ? 'array' : typeof value === 'boolean' ? 'bool' : typeof value)

function mismatch(value: Json, type: FieldType | string, place: Place, findings: Findings): undefined {
  const wanted = namedType(place) || (typeof type === 'string' ? type : goType(type))
  const isNumber = typeof value === 'number' && (wanted.startsWith('int') || wanted === 'float64')
  findings.mismatch ??= `json: cannot unmarshal ${isNumber ? `number ${value}` : jsonKind(value)} into Go struct field ${goFieldOf(place)} of type ${wanted}`
  return undefined
}

/** Go's own name for the type at a place; empty if it has none. */
function namedType(place: Place | undefined): string {
  if (place === undefined) return ''
  if (place.struct !== undefined) return place.struct.fields.get(String(place.name))?.goType ?? ''
  return /^(?:map)?\[.*?\](.*)$/.exec(namedType(place.above))?.[1] ?? ''
}

function goType(type: FieldType): string {
  switch (type.kind) {
    case 'array': return `[]${goType(type.of)}`
    case 'map': return `map[string]${goType(type.of)}`
    case 'object': return type.definition.split('.').slice(-2).join('.')
    case 'scalar': return goScalars[type.scalar]
  }
}

const goScalars: { readonly [scalar in Scalar]: string } = {
  string: 'string', int32: 'int32', int64: 'int64', bool: 'bool', double: 'float64', bytes: '[]uint8', object: 'map[string]interface {}', any: 'interface {}',
  Quantity: 'resource.Quantity', IntOrString: 'int32', Time: 'v1.Time', MicroTime: 'v1.MicroTime', RawExtension: 'runtime.RawExtension', FieldsV1: 'v1.FieldsV1',
}

const int32Most = 2 ** 31 - 1

function decodeScalar(value: Json, scalar: Scalar, place: Place, findings: Findings): Json | undefined {
  switch (scalar) {
    case 'string': return typeof value === 'string' ? value : mismatch(value, 'string', place, findings)
    case 'bool': return typeof value === 'boolean' ? value : mismatch(value, 'bool', place, findings)
    case 'double': return typeof value === 'number' ? value : mismatch(value, 'float64', place, findings)
    case 'int64': return isInt64(value) ? Math.max(-int64Most, Math.min(value, int64Most)) : mismatch(value, scalar, place, findings)
    case 'int32': return isInt32(value) ? value : mismatch(value, scalar, place, findings)
    case 'IntOrString': return typeof value === 'string' || isInt32(value) ? value : mismatch(value, 'int32', place, findings)
    case 'bytes': return decodeBytes(value, place, findings)
    case 'Quantity': return decodeQuantity(value, findings)
    case 'Time': case 'MicroTime': return decodeTime(value, scalar, place, findings)
    default: return value
  }
}

/** The largest number here that 64 bits hold. The very largest that they hold is read as one beyond them, which no client could read back. */
const int64Most = 2 ** 63 - 1024

const isInt64 = (value: Json): value is number => typeof value === 'number' && Number.isInteger(value) && Math.abs(value) <= 2 ** 63

const isInt32 = (value: Json): boolean => typeof value === 'number' && Number.isInteger(value) && value >= -int32Most - 1 && value <= int32Most

function decodeBytes(value: Json, place: Place, findings: Findings): Json | undefined {
  if (typeof value !== 'string') return mismatch(value, '[]uint8', place, findings)
  const text = value.replace(/[\r\n]/g, '')
  const bad = /[^A-Za-z0-9+/]/.exec(text.replace(/={1,2}$/, ''))
  if (bad === null && text.length % 4 === 0) return text
  // The reference names the byte at which its decoder stopped.
  const at = bad?.index ?? (text.replace(/=+$/, '').length % 4 === 0 ? text.indexOf('=') : text.length - (text.length % 4))
  findings.malformed ??= `illegal base64 data at input byte ${at}`
  return undefined
}

function decodeQuantity(value: Json, findings: Findings): Json | undefined {
  if (value === null) return '0'
  const parsed = parseQuantity(typeof value === 'string' ? value.trim() : typeof value === 'number' ? String(value) : '')
  if (typeof parsed !== 'string') return formatQuantity(parsed)
  findings.malformed ??= parsed
  return undefined
}

function decodeTime(value: Json, scalar: 'Time' | 'MicroTime', place: Place, findings: Findings): Json | undefined {
  if (typeof value !== 'string') {
    findings.malformed ??= `json: cannot unmarshal ${jsonKind(value)} into Go struct field ${goFieldOf(place)} of type string`
    return undefined
  }
  const parsed = parseTime(value, scalar)
  if (parsed.ok) return parsed.text
  findings.malformed ??= parsed.message
  return undefined
}
