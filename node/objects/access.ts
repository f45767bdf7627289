// Reads of decoded objects by path. Decoding has checked the types, so a reader answers an empty value for what is not
// there and never throws: what was optional in the schema stays easy to read. Objects are never changed in place.
// Where the type of an object is known (`JsonOf<PodSpec>`), the checker refuses a name that no field has.
import { isObject } from './encoding.ts'
import type { Json, JsonObject } from './json.ts'
import type { At, End, Fields, From, Item, JsonOf, NameIn, PathIn, Schema } from './typed-json.ts'

type Names = readonly string[]

/** The value at the path, or undefined as soon as a step is missing. */
export function valueIn<T, Path extends Names>(from: From<T>, ...path: PathIn<T, Path>): Json | undefined
export function valueIn(from: Json | undefined, ...path: Names): Json | undefined {
  return valueAt(from, path)
}

/** A write reads hundreds of values, so each passes its path on as it is. */
function valueAt(from: Json | undefined, path: Names): Json | undefined {
  let value = from
  for (let at = 0; at < path.length; at++) {
    const name = path[at] ?? ''
    if (!isObject(value) || !Object.hasOwn(value, name)) return undefined
    value = value[name]
  }
  return value
}

/** Whether something other than null is there. */
export function has<T, Path extends Names>(from: From<T>, ...path: PathIn<T, Path>): boolean
export function has(from: Json | undefined, ...path: Names): boolean {
  const value = valueAt(from, path)
  return value !== undefined && value !== null
}

/** The object there; an empty one otherwise. */
export function objectIn<T, Path extends Names>(from: From<T>, ...path: PathIn<T, Path>): JsonOf<End<T, Path>>
export function objectIn(from: Json | undefined, ...path: Names): JsonObject {
  const value = valueAt(from, path)
  return isObject(value) ? value : {}
}

/** The list there; an empty one otherwise. */
export function listIn<T, Path extends Names>(from: From<T>, ...path: PathIn<T, Path>): readonly Json[]
export function listIn(from: Json | undefined, ...path: Names): readonly Json[] {
  const value = valueAt(from, path)
  return Array.isArray(value) ? value : []
}

/** The objects of the list there. */
export function objectsIn<T, Path extends Names>(from: From<T>, ...path: PathIn<T, Path>): readonly JsonOf<Item<End<T, Path>>>[]
export function objectsIn(from: Json | undefined, ...path: Names): readonly JsonObject[] {
  const value = valueAt(from, path)
  return Array.isArray(value) ? value.filter(isObject) : []
}

/** The texts of the list there. */
export function stringsIn<T, Path extends Names>(from: From<T>, ...path: PathIn<T, Path>): readonly string[]
export function stringsIn(from: Json | undefined, ...path: Names): readonly string[] {
  return listIn(from, ...path).filter((item) => typeof item === 'string')
}

/** The text there; an empty one otherwise. */
export function stringIn<T, Path extends Names>(from: From<T>, ...path: PathIn<T, Path>): string
export function stringIn(from: Json | undefined, ...path: Names): string {
  const value = valueAt(from, path)
  return typeof value === 'string' ? value : ''
}

/** The number there, or undefined. */
export function numberIn<T, Path extends Names>(from: From<T>, ...path: PathIn<T, Path>): number | undefined
export function numberIn(from: Json | undefined, ...path: Names): number | undefined {
  const value = valueAt(from, path)
  return typeof value === 'number' ? value : undefined
}

/** Whether the value there is `true`. */
export function isTrue<T, Path extends Names>(from: From<T>, ...path: PathIn<T, Path>): boolean
export function isTrue(from: Json | undefined, ...path: Names): boolean {
  return valueAt(from, path) === true
}

/** The object with `changes` made, itself if they change nothing; fields set to undefined are left out. */
export function withFields<T>(object: JsonObject & Schema<T>, changes: NoInfer<Fields<T>>): JsonOf<T>
export function withFields(object: JsonObject, changes: JsonObject): JsonObject {
  let isLess = false
  let isOther = false
  for (const name in changes) {
    const value = changes[name]
    if (value === undefined) isLess ||= Object.hasOwn(object, name)
    else isOther ||= object[name] !== value
  }
  if (!isLess && !isOther) return object
  const result = isLess ? without(object, changes) : { ...object }
  for (const name in changes) {
    const value = changes[name]
    if (value !== undefined) setField(result, name, value)
  }
  return result
}

/** What is left of an object whose fields are deleted is slow to read and to write ever after, so a new one is made without them. */
function without(object: JsonObject, changes: JsonObject): { [name: string]: Json | undefined } {
  const result: { [name: string]: Json | undefined } = {}
  for (const name in object) if (changes[name] !== undefined || !Object.hasOwn(changes, name)) setField(result, name, object[name])
  return result
}

/** Sets a field of an object that is being made. Clients may call a field `__proto__`, which a plain assignment would take for something else. */
export function setField(object: { [name: string]: Json | undefined }, name: string, value: Json | undefined): void {
  if (name === '__proto__') Object.defineProperty(object, name, { value, enumerable: true, configurable: true, writable: true })
  else object[name] = value
}

/** The object with those of `defaults` that it lacks. */
export function withDefaults<T>(object: JsonObject & Schema<T>, defaults: NoInfer<Fields<T>>): JsonOf<T>
export function withDefaults(object: JsonObject, defaults: JsonObject): JsonObject {
  return withThose(object, defaults, isMissing)
}

/** The same for numbers of which zero means that none was given. */
export function withNumbers<T>(object: JsonObject & Schema<T>, defaults: NoInfer<Fields<T>>): JsonOf<T>
export function withNumbers(object: JsonObject, defaults: JsonObject): JsonObject {
  return withThose(object, defaults, isNoNumber)
}

/** The same for texts of which an empty one means that none was given. */
export function withTexts<T>(object: JsonObject & Schema<T>, defaults: NoInfer<Fields<T>>): JsonOf<T>
export function withTexts(object: JsonObject, defaults: JsonObject): JsonObject {
  return withThose(object, defaults, isNoText)
}

const isMissing = (value: Json | undefined): boolean => value === undefined || value === null
const isNoNumber = (value: Json | undefined): boolean => typeof value !== 'number' || value === 0
const isNoText = (value: Json | undefined): boolean => typeof value !== 'string' || value === ''

/** The object with `values` where its own are unset; the object itself if none is. */
function withThose(object: JsonObject, values: JsonObject, isUnset: (own: Json | undefined) => boolean): JsonObject {
  let result: { [name: string]: Json | undefined } | undefined
  for (const name in values) {
    const value = values[name]
    if (value === undefined || !isUnset(Object.hasOwn(object, name) ? object[name] : undefined)) continue
    result ??= { ...object }
    setField(result, name, value)
  }
  return result ?? object
}

/** The object with one of its fields replaced by what `change` makes of it; untouched when the field is not there. */
export function mapField<T, Name extends NameIn<T>>(object: JsonObject & Schema<T>, name: Name, change: (value: JsonOf<At<T, Name>>) => JsonObject): JsonOf<T>
export function mapField(object: JsonObject, name: string, change: (value: JsonObject) => JsonObject): JsonObject {
  const value = object[name]
  if (!isObject(value)) return object
  const changed = change(value)
  return changed === value ? object : withField(object, name, changed)
}

function withField(object: JsonObject, name: string, value: Json): JsonObject {
  const result = { ...object }
  setField(result, name, value)
  return result
}

/** The object with the items of one of its lists changed; untouched when the list is not there. */
export function mapItems<T, Name extends NameIn<T>>(object: JsonObject & Schema<T>, name: Name, change: (item: JsonOf<Item<At<T, Name>>>) => JsonObject): JsonOf<T>
export function mapItems(object: JsonObject, name: string, change: (item: JsonObject) => JsonObject): JsonObject {
  const value = object[name]
  if (!Array.isArray(value)) return object
  const changed = value.map((item) => (isObject(item) ? change(item) : item))
  return changed.every((item, at) => item === value[at]) ? object : withField(object, name, changed)
}

/** Whether two values are the same JSON; the order of fields does not matter, absent and undefined are the same. */
export function isEqual(left: unknown, right: unknown): boolean {
  if (left === right) return true
  if (Array.isArray(left)) return Array.isArray(right) && areItemsEqual(left, right)
  if (!hasFields(left) || !hasFields(right)) return false
  for (const name in left) {
    if (!isEqual(left[name], Object.hasOwn(right, name) ? right[name] : undefined)) return false
  }
  for (const name in right) if (right[name] !== undefined && !Object.hasOwn(left, name)) return false
  return true
}

const areItemsEqual = (left: readonly unknown[], right: readonly unknown[]): boolean => left.length === right.length && left.every((item, at) => isEqual(item, right[at]))

const hasFields = (value: unknown): value is { readonly [name: string]: unknown } => typeof value === 'object' && value !== null && !Array.isArray(value)
