// Writes Kubernetes objects and watch events as protobuf, from their JSON. It is loaded for the first client that needs
// it; protobuf.ts reads the same form.
// Source: Kubernetes API concepts, "Kubernetes Protobuf encoding".
import protobuf from 'protobufjs'
import { required } from '../../../protocol/base/assert.ts'
import { objectIn, stringIn } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { goJson } from '../../objects/patch/go-json.ts'
import { type Field, magic, messageOf, ProtobufError, table } from './protobuf.ts'

const wireTypes = { varint: 0, fixed64: 1, delimited: 2 }
const tag = (number: number, wireType = wireTypes.delimited): number => number * 8 + wireType
/** JSON numbers round this up to 2^63, which would turn negative. */
const largestInt64 = { low: -1, high: 0x7fffffff, unsigned: false }

const mismatch = (type: string): ProtobufError => new ProtobufError(`a value is not of the type ${type}`)

/** The message for an object. Only the discovery document of the core group has no apiVersion. */
const messageFor = (object: JsonObject): string | undefined =>
  messageOf(stringIn(object, 'apiVersion') || 'v1', stringIn(object, 'kind'))

/** Whether the object's kind has a protobuf form. */
export const hasMessage = (object: JsonObject): boolean => messageFor(object) !== undefined

/** The object in its envelope. Throws ProtobufError for an unknown kind or a field of the wrong type. */
export function encodeProtobuf(object: JsonObject): Uint8Array {
  const type = messageFor(object)
  if (type === undefined) throw new ProtobufError(`the kind "${stringIn(object, 'kind')}" has no protobuf form`)
  const envelope = protobuf.Writer.create()
  envelope.uint32(tag(1)).bytes(messageBytes('k8s.io.apimachinery.pkg.runtime.TypeMeta', object))
  envelope.uint32(tag(2)).bytes(messageBytes(type, object))
  return Buffer.concat([Uint8Array.from(magic), envelope.finish()])
}

/** A line of a JSON watch as a frame: four bytes of length, then a WatchEvent, whose object alone has an envelope. */
export function encodeWatchFrame(line: Uint8Array): Uint8Array {
  const event: JsonObject = JSON.parse(new TextDecoder().decode(line))
  const object = encodeProtobuf(objectIn(event, 'object'))
  const writer = protobuf.Writer.create()
  writer.uint32(tag(1)).string(stringIn(event, 'type'))
  writer.uint32(tag(2)).fork().uint32(tag(1)).bytes(object).ldelim()
  const bytes = writer.finish()
  const length = Buffer.alloc(4)
  length.writeUInt32BE(bytes.length)
  return Buffer.concat([length, bytes])
}

function messageBytes(type: string, value: Json): Uint8Array {
  const fields = value === null ? {} : fieldsOf(type, value)
  if (!isObject(fields)) throw mismatch(type)
  const writer = protobuf.Writer.create()
  for (const [number, field] of required(table().get(type), type)) {
    const inner = field.name === '' ? fields : fields[field.name]
    if (inner !== undefined && inner !== null) writeField(writer, number, field, inner)
  }
  return writer.finish()
}

/** The fields of a message. Some messages are a single value in JSON. */
function fieldsOf(type: string, value: Json): Json {
  switch (type.slice(type.lastIndexOf('.') + 1)) {
    case 'Quantity':
      return { string: typeof value === 'number' ? String(value) : value }
    case 'Time':
    case 'MicroTime':
      return timeFields(value)
    case 'IntOrString':
      return typeof value === 'string' ? { type: 1, strVal: value } : { type: 0, intVal: value }
    case 'FieldsV1':
      return { Raw: embedded(value) }
    case 'RawExtension':
    case 'JSON':
      return { raw: embedded(value) }
    case 'JSONSchemaPropsOrArray':
      return Array.isArray(value) ? { jSONSchemas: value } : { schema: value }
    case 'JSONSchemaPropsOrBool':
      return isObject(value) ? { allows: true, schema: value } : { allows: value }
    case 'JSONSchemaPropsOrStringArray':
      return Array.isArray(value) ? { property: value } : { schema: value }
    case 'ExtraValue':
    case 'Verbs':
      return { items: value }
    default:
      return value
  }
}

const embedded = (value: Json): string => Buffer.from(goJson(value)).toString('base64')

function timeFields(time: Json): JsonObject {
  if (typeof time !== 'string') throw mismatch('Time')
  const fraction = /\.(\d{1,9})/.exec(time)?.[1] ?? ''
  return { seconds: Math.floor(Date.parse(time) / 1000), nanos: Number(fraction.padEnd(9, '0')) }
}

function writeField(writer: protobuf.Writer, number: number, { label, type }: Field, value: Json): void {
  if (label === 'optional') {
    writeValue(writer, number, type, value)
  } else if (label === 'repeated' && Array.isArray(value)) {
    for (const item of value) writeValue(writer, number, type, item)
  } else if (label === 'map' && isObject(value)) {
    const valueType = type.slice(type.indexOf(',') + 1)
    for (const [key, item] of Object.entries(value)) {
      if (item === undefined) continue
      writer.uint32(tag(number)).fork().uint32(tag(1)).string(key)
      if (item !== null) writeValue(writer, 2, valueType, item)
      writer.ldelim()
    }
  } else {
    throw mismatch(`${label} ${type}`)
  }
}

function writeValue(writer: protobuf.Writer, number: number, type: string, value: Json): void {
  if (type === 'string' && typeof value === 'string') {
    writer.uint32(tag(number)).string(value.toWellFormed())
  } else if (type === 'bytes' && typeof value === 'string') {
    writer.uint32(tag(number)).bytes(Buffer.from(value, 'base64'))
  } else if (type === 'bool' && typeof value === 'boolean') {
    writer.uint32(tag(number, wireTypes.varint)).bool(value)
  } else if (type === 'double' && typeof value === 'number') {
    writer.uint32(tag(number, wireTypes.fixed64)).double(value)
  } else if (type.startsWith('int') && typeof value === 'number' && Number.isInteger(value)) {
    writer.uint32(tag(number, wireTypes.varint)).int64(value < 2 ** 63 ? value : largestInt64)
  } else if (table().has(type)) {
    writer.uint32(tag(number)).bytes(messageBytes(type, value))
  } else {
    throw mismatch(type)
  }
}
