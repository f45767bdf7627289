// Values of objects as expressions see them. Objects are looked into as far as an expression asks, since rules read
// little of much.
// Source: Kubernetes documentation, "CustomResourceDefinitions", validation rules.
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { durationOf, timestampOf } from '../../cel/times.ts'
import { CelError, CelMap, isEqualValue, keyed } from '../../cel/values.ts'
import type { Key, Keyed, List, Value } from '../../cel/values.ts'
import { escapeName } from './rule-types.ts'
import type { Schema } from './schema.ts'
import { countItems, countSteps } from '../../cel/work.ts'

/** Undoes escapeName. */
const unescapeName = (name: string): string =>
  name
    .replace(
      /__(underscores|dot|dash|slash)__/g,
      (_, word: string) => ({ underscores: '__', dot: '.', dash: '-', slash: '/' })[word] ?? '',
    )
    .replace(/^__([a-z]+)__$/, (whole, word: string) => (escapeName(word) === whole ? word : whole))

/** An object or a map of the API. */
class ObjectView extends CelMap {
  readonly #object: JsonObject
  readonly #schema: Schema | undefined
  readonly #known = new Map<string, Value>()
  #present: readonly string[] | undefined
  /**
   * An object with fields, of which those that are null count as absent. Without a schema nobody knows whether names
   * are fields or keys.
   */
  readonly #hasFields: boolean

  constructor(object: JsonObject, schema: Schema | undefined) {
    super()
    this.#object = object
    this.#schema = schema
    this.#hasFields = schema !== undefined && schema.additional === undefined
  }

  get size(): number {
    return this.#names().length
  }

  #names(): readonly string[] {
    this.#present ??= Object.entries(this.#object)
      .filter(([, value]) => value !== undefined && (value !== null || !this.#hasFields))
      .map(([name]) => name)
    return this.#present
  }

  get(key: Key): Value | undefined {
    if (typeof key !== 'string') return undefined
    countSteps(key.length)
    const value = this.#named(this.#hasFields ? unescapeName(key) : key)
    return value === undefined && this.#schema === undefined ? this.#named(unescapeName(key)) : value
  }

  #named(name: string): Value | undefined {
    const known = this.#known.get(name)
    const json = Object.hasOwn(this.#object, name) ? this.#object[name] : undefined
    if (known !== undefined || json === undefined || (json === null && this.#hasFields)) return known
    const value = celValue(json, this.#schema?.properties.get(name) ?? this.#schema?.additional)
    this.#known.set(name, value)
    return value
  }

  *entries(): Iterable<readonly [Value, Value]> {
    for (const name of this.#names()) {
      const value = this.#named(name)
      if (value !== undefined) yield [name, value]
    }
  }
}

/**
 * A value as expressions see it: whole numbers are integers there, and times are times. Without a schema the values
 * alone tell.
 */
export function celValue(value: Json, schema?: Schema): Value {
  if (typeof value === 'number') return schema?.type === 'number' || !Number.isInteger(value) ? value : BigInt(value)
  if (typeof value === 'string') return schema?.isIntOrString === true ? value : textValue(value, schema?.source.format)
  if (value === null || typeof value === 'boolean') return value
  return isObject(value) ? new ObjectView(value, schema) : listValue(value, schema)
}

function textValue(text: string, format: Json | undefined): Value {
  switch (format) {
    case 'byte':
      return Uint8Array.from(atob(text), (character) => character.charCodeAt(0))
    case 'duration':
      return durationOf(text)
    case 'date':
      return timestampOf(`${text}T00:00:00Z`)
    case 'date-time':
      return timestampOf(text)
    default:
      return text
  }
}

function listValue(items: readonly Json[], schema: Schema | undefined): List {
  const list = items.map((item) => celValue(item, schema?.items))
  if (schema?.listType === 'set') keyed.set(list, asSet(list))
  if (schema?.listType === 'map') keyed.set(list, asMap(list, schema.listMapKeys))
  return list
}

/** Strings and integers are found at once, so that large sets stay within the cost limit. */
function memberOf(list: List): (item: Value) => boolean {
  countItems(list.length)
  const same = new Set(list)
  return (item) => {
    if (typeof item === 'string') return same.has(item)
    return (typeof item === 'bigint' && same.has(item)) || list.some((other) => isEqualValue(other, item))
  }
}

/** Lists that are sets are equal in any order, and joined without doubles. */
const asSet = (list: List): Keyed => ({
  equals: (other) => other.length === list.length && list.every(memberOf(other)),
  join: (other) => {
    const has = memberOf(list)
    return [...list, ...other.filter((item) => !has(item))]
  },
})

/** Lists that are maps have their items known by keys: a joined item takes the place of the one with the same keys. */
function asMap(list: List, names: readonly string[]): Keyed {
  const keyOf = (item: Value): string => {
    if (!(item instanceof CelMap)) throw new CelError('no such overload')
    const key = names.map((name) => String(item.get(escapeName(name)))).join('\0')
    countSteps(key.length)
    return key
  }
  const byKey = (items: List): ReadonlyMap<string, Value> => new Map(items.map((item) => [keyOf(item), item]))
  return {
    equals: (other) => {
      const others = byKey(other)
      return other.length === list.length && list.every((item) => isEqualValue(item, others.get(keyOf(item)) ?? null))
    },
    join: (other) => {
      const [mine, others] = [byKey(list), byKey(other)]
      return [...list.map((item) => others.get(keyOf(item)) ?? item), ...other.filter((item) => !mine.has(keyOf(item)))]
    },
  }
}
