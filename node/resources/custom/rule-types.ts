// What a schema's values are in the language of rules: their types, and how large they may be, by which the cost of
// rules is estimated. The numbers must be the reference's: definitions are taken or refused by them.
// Source: Kubernetes documentation, "CustomResourceDefinitions", validation rules, "Resource use by validation
// functions".
import { listIn, numberIn } from '../../objects/access.ts'
import { requestBytesMost } from '../../cel/limits.ts'
import type { SizeAt } from '../../cel/estimate.ts'
import { keywords } from '../../cel/syntax.ts'
import {
  boolType,
  bytesType,
  doubleType,
  durationType,
  dynType,
  intType,
  listOf,
  mapOf,
  objectType,
  stringType,
  timestampType,
} from '../../cel/types.ts'
import type { Type } from '../../cel/types.ts'
import { readSchema, required } from './schema.ts'
import type { Schema } from './schema.ts'

export interface Declared {
  readonly type: Type
  /** The most characters, items or entries; 0 where nothing is counted. */
  readonly most: number
  /** The fewest bytes that a value takes in a request. */
  readonly bytesLeast: number
  /** Of the items of a list, and of the values of a map. */
  readonly inner?: Declared
  readonly fields?: ReadonlyMap<string, Declared>
}

/** A field's name as rules write it. */
export function escapeName(name: string): string {
  if (keywords.has(name)) return `__${name}__`
  return name
    .replace(/__/g, '__underscores__')
    .replace(/\./g, '__dot__')
    .replace(/-/g, '__dash__')
    .replace(/\//g, '__slash__')
}

/** Names are no longer than this, whatever the schema says. Kubernetes counts on that since 1.37. */
const namesMost = { name: 253, generateName: 252 }

const withMetadata = (schema: Schema): Schema => {
  const text = readSchema({ type: 'string' })
  const stated = schema.properties.get('metadata')?.properties ?? new Map<string, Schema>()
  const names = Object.entries(namesMost).map(([field, most]) => {
    const maxLength = Math.min(most, countMost(stated.get(field) ?? text, 'maxLength') ?? most)
    return [field, readSchema({ type: 'string', maxLength })] as const
  })
  const metadata = { ...readSchema({ type: 'object' }), properties: new Map([...stated, ...names]) }
  // The reference takes the bounds of these two only from a schema that states all four.
  const typeFields = ['apiVersion', 'kind']
  const isStated = typeFields.every((one) => schema.properties.has(one)) && names.every(([one]) => stated.has(one))
  const type = isStated ? [] : typeFields.map((field) => [field, text] as const)
  return { ...schema, properties: new Map([...schema.properties, ...type, ['metadata', metadata]]) }
}

const known = new WeakMap<Schema, Declared | null>()

/**
 * The declaration of a schema's values; undefined for those that rules do not see. An object of the API has a type and
 * metadata.
 */
export function declare(schema: Schema, isResource = schema.isEmbedded): Declared | undefined {
  const before = known.get(schema)
  if (before !== undefined) return before ?? undefined
  const made = make(isResource ? withMetadata(schema) : schema)
  known.set(schema, made ?? null)
  return made
}

/** Stands for whatever a request can hold. */
const textMost = requestBytesMost - 2

function make(schema: Schema): Declared | undefined {
  if (schema.isIntOrString) return { type: dynType, most: lengthMost(schema) ?? textMost, bytesLeast: 1 }
  switch (schema.type) {
    case 'array': {
      const inner = schema.items === undefined ? undefined : declare(schema.items)
      if (inner === undefined) return undefined
      const most = countMost(schema, 'maxItems') ?? Math.floor((requestBytesMost - 2) / (inner.bytesLeast + 1))
      return { type: listOf(inner.type), most, bytesLeast: 2, inner }
    }
    case 'object':
      return schema.additional === undefined ? makeObject(schema) : makeMap(schema, declare(schema.additional))
    case 'string':
      return makeText(schema)
    case 'boolean':
      return { type: boolType, most: 0, bytesLeast: 4 }
    case 'number':
      return { type: doubleType, most: 0, bytesLeast: 1 }
    case 'integer':
      return { type: intType, most: 0, bytesLeast: 1 }
    case undefined:
      return undefined
  }
}

const countMost = ({ source }: Schema, field: 'maxItems' | 'maxLength' | 'maxProperties'): number | undefined => {
  const stated = numberIn(source, field)
  return stated === undefined ? undefined : Math.max(0, stated)
}

/** Lengths are stated in characters and counted in bytes, of which a character may have four. */
const lengthMost = (schema: Schema): number | undefined => {
  const stated = countMost(schema, 'maxLength')
  return stated === undefined ? undefined : Math.floor(stated * 4)
}

function makeMap(schema: Schema, inner: Declared | undefined): Declared | undefined {
  if (inner === undefined) return undefined
  const most = countMost(schema, 'maxProperties') ?? Math.floor((requestBytesMost - 2) / (inner.bytesLeast + 6))
  return { type: mapOf(stringType, inner.type), most, bytesLeast: 2, inner }
}

function makeObject(schema: Schema): Declared {
  const fields = new Map<string, Declared>()
  let bytesLeast = 2
  const needed = required(schema)
  for (const [name, property] of schema.properties) {
    const declared = declare(property)
    if (declared === undefined) continue
    fields.set(escapeName(name), declared)
    if (needed.includes(name) && property.default === undefined) bytesLeast += name.length + declared.bytesLeast + 4
  }
  // Words of the language may also stand plainly behind a dot.
  return {
    type: objectType('object', (name) => (fields.get(name) ?? fields.get(escapeName(name)))?.type),
    most: 0,
    bytesLeast,
    fields,
  }
}

function makeText(schema: Schema): Declared {
  switch (schema.source.format) {
    case 'byte':
      return { type: bytesType, most: countMost(schema, 'maxLength') ?? textMost, bytesLeast: 2 }
    case 'duration':
      return { type: durationType, most: 32, bytesLeast: 3 }
    case 'date':
      return { type: timestampType, most: 12, bytesLeast: 12 }
    case 'date-time':
      return { type: timestampType, most: 32, bytesLeast: 21 }
    default: {
      const choices = listIn(schema.source, 'enum').filter((choice) => typeof choice === 'string')
      const most =
        lengthMost(schema) ??
        (choices.length === 0 ? textMost : Math.max(...choices.map((choice) => Buffer.byteLength(choice))))
      return { type: stringType, most, bytesLeast: 2 }
    }
  }
}

/** The sizes of what lies below a declared value, for estimates. */
export const sizesOf =
  (declared: Declared): SizeAt =>
  ([, ...path]) => {
    let at: Declared | undefined = declared
    for (const [index, step] of path.entries()) {
      // Keys are not bounded one by one.
      if (step === '@keys')
        return at?.inner !== undefined && at.type.kind === 'map' && index === path.length - 1
          ? { min: 0, max: 0 }
          : undefined
      at = step === '@items' || step === '@values' ? at?.inner : at?.fields?.get(step)
      if (at === undefined) return undefined
    }
    return at === undefined ? undefined : { min: 0, max: at.most }
  }
