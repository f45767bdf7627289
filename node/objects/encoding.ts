// The stored form of an object: JSON without apiVersion, kind and metadata.resourceVersion, with `{"metadata":{` first.
// What is left out follows from the key and the revision, so one stored value serves every version of the API and a
// list is made by splicing bytes, without parsing. It neither validates nor fills in anything.
import { assert } from '../../protocol/base/assert.ts'
import type { ObjectMeta } from './generated/meta-v1.ts'
import type { Json, JsonObject } from './json.ts'
import type { JsonOf } from './typed-json.ts'

/** The type that a stored object is shown as. */
export interface TypeMeta {
  readonly apiVersion: string
  readonly kind: string
}

const encoder = new TextEncoder()
const decoder = new TextDecoder()
const prefix = encoder.encode('{"metadata":{')
const closingBrace = '}'.charCodeAt(0)

/** Whether the value is a JSON object: not null, not a list, not a scalar. */
export function isObject(value: Json | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** The object's metadata; an empty one when it is missing. */
export function metadataOf(object: JsonObject): JsonOf<ObjectMeta> {
  return isObject(object.metadata) ? object.metadata : {}
}

/** Canonical bytes of an object, to be stored. */
export function encodeObject(object: JsonObject): Uint8Array {
  const { resourceVersion: _version, ...metadata } = metadataOf(object)
  const { apiVersion: _apiVersion, kind: _kind, metadata: _metadata, ...rest } = object
  return encoder.encode(JSON.stringify({ metadata, ...rest }))
}

/** The object of stored bytes, at its revision, with its type unless `type` is undefined (items of typed lists). */
export function decodeObject(bytes: Uint8Array, type: TypeMeta | undefined, revision: number): JsonObject {
  return shownObject(parseStored(decoder.decode(bytes)), type, revision)
}

/** The same of what is parsed already. */
export function shownObject(stored: JsonObject, type: TypeMeta | undefined, revision: number): JsonObject {
  const { metadata } = stored
  assert(isObject(metadata), 'a stored object has metadata')
  const shown: { [name: string]: Json | undefined } = type === undefined ? { ...stored } : { kind: type.kind, apiVersion: type.apiVersion, ...stored }
  shown.metadata = { ...metadata, resourceVersion: String(revision) }
  return shown
}

/** What the text of stored bytes says. */
export function parseStored(text: string): JsonObject {
  const value: Json = JSON.parse(text)
  assert(isObject(value), 'stored bytes are a JSON object')
  return value
}

/** The same as encoding what decodeObject answers, without parsing: type and revision are put in front of the bytes. */
export function spliceObject(bytes: Uint8Array, type: TypeMeta | undefined, revision: number): Uint8Array {
  const [text, rest] = splicedParts(bytes, type, revision)
  const head = encoder.encode(text)
  const spliced = new Uint8Array(head.length + rest.length)
  spliced.set(head, 0)
  spliced.set(rest, head.length)
  return spliced
}

/** The same in two parts, a text and a view of the stored bytes: for answers, whose bytes are joined once. */
export function splicedParts(bytes: Uint8Array, type: TypeMeta | undefined, revision: number): readonly [string, Uint8Array] {
  assert(startsWithPrefix(bytes), 'stored bytes begin with the metadata')
  const typeText = type === undefined ? '' : `"kind":${JSON.stringify(type.kind)},"apiVersion":${JSON.stringify(type.apiVersion)},`
  const isEmpty = bytes[prefix.length] === closingBrace
  return [`{${typeText}"metadata":{"resourceVersion":"${revision}"${isEmpty ? '' : ','}`, bytes.subarray(prefix.length)]
}

function startsWithPrefix(bytes: Uint8Array): boolean {
  for (let at = 0; at < prefix.length; at++) if (bytes[at] !== prefix[at]) return false
  return bytes.length > prefix.length
}

/** Whether the object waits for its finalizers or its grace period: it has a deletion time. */
export function isTerminating(object: JsonObject): boolean {
  return typeof metadataOf(object).deletionTimestamp === 'string'
}
