// What expressions of mutating policies make: `Object{…}` for an apply configuration and `JSONPatch{…}`, and these
// values as JSON.
// Source: Kubernetes documentation, "Mutating Admission Policy".
import type { Json } from '../../objects/json.ts'
import { global } from '../functions.ts'
import type { Overload } from '../functions.ts'
import { requestBytesMost } from '../limits.ts'
import { showDuration, showTimestamp } from '../times.ts'
import { dynType, objectType, stringType } from '../types.ts'
import type { Type } from '../types.ts'
import { CelError, CelMap, Duration, StructValue, Timestamp, Uint, isList, typeOfValue } from '../values.ts'
import type { Value } from '../values.ts'

const patchFields = new Map([
  ['op', stringType],
  ['path', stringType],
  ['from', stringType],
  ['value', dynType],
])

/** One operation of a JSON patch. */
export const jsonPatchType = objectType('JSONPatch', (field) => patchFields.get(field))

/** An apply configuration. Its fields are checked against the kind when it is applied. */
export const configurationType = objectType('Object', () => dynType)

/** The type of that name: `JSONPatch`, `Object`, or a part of one such as `Object.spec.containers`. */
export function patchType(name: string): Type | undefined {
  if (name === jsonPatchType.name) return jsonPatchType
  return name === 'Object' || name.startsWith('Object.') ? objectType(name, () => dynType) : undefined
}

/** Makes a key such as that of a label a step of a path (RFC 6901, section 3). */
export const patchFunctions: readonly Overload[] = [
  global('jsonpatch.escapeKey', ['string'], 'string', (key) => key.replaceAll('~', '~0').replaceAll('/', '~1'), 'walk'),
]

/** Says of each part whose type is not named after the place where it stands. */
export function misnamedParts(value: Value, place: string): readonly string[] {
  if (isList(value)) return value.flatMap((item) => misnamedParts(item, place))
  if (!(value instanceof StructValue)) return []
  const inner = [...value.entries()].flatMap(([field, part]) => misnamedParts(part, `${place}.${keyText(field)}`))
  if (value.name === place) return inner
  return [
    `unexpected type name "${value.name}", expected "${place}", which matches field name path from root Object type`,
    ...inner,
  ]
}

function keyText(key: Value | Json): string {
  if (typeof key !== 'string') throw new CelError('a key of a map is no string')
  return key
}

/** What a value counts besides its characters. */
const valueBytes = 16

/**
 * The value as JSON. Throws a CelError if it has no such form, or is larger than a request may be: a value can hold
 * another many times at no cost, and JSON cannot.
 */
export function jsonOf(value: Value, room = { bytes: requestBytesMost }): Json {
  room.bytes -= valueBytes + (typeof value === 'string' || value instanceof Uint8Array ? value.length : 0)
  if (room.bytes < 0) throw new CelError(`the result is larger than ${requestBytesMost} bytes`)
  if (value === null || typeof value === 'boolean' || typeof value === 'string') return value
  if (typeof value === 'bigint') return Number(value)
  if (typeof value === 'number' && Number.isFinite(value)) return value
  if (value instanceof Uint) return Number(value.value)
  if (value instanceof Uint8Array) return btoa(Array.from(value, (byte) => String.fromCharCode(byte)).join(''))
  if (value instanceof Timestamp) return showTimestamp(value)
  if (value instanceof Duration) return showDuration(value)
  if (isList(value)) return value.map((item) => jsonOf(item, room))
  if (value instanceof CelMap) {
    return Object.fromEntries(
      [...value.entries()].map(([key, part]) => [keyText(jsonOf(key, room)), jsonOf(part, room)]),
    )
  }
  throw new CelError(`a value of type ${typeOfValue(value).name} cannot be written as JSON`)
}
