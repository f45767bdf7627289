// Changes one part of an object to absent, null, empty or a likely value. The schemas are the API's own, which it
// makes from the field table and from the definitions of custom resources. Pure.
import { withFields } from '../../../node/objects/access.ts'
import { isObject } from '../../../node/objects/encoding.ts'
import type { Json } from '../../../node/objects/json.ts'
import type { Random } from '../../../protocol/base/random.ts'
import type { Schema, Sort } from '../../compare/schema.ts'
import { sampleKey, sampleOf } from '../../compare/values.ts'

const empties: { readonly [sort in Sort]?: Json } = { struct: {}, map: {}, list: [], integer: 0, boolean: false }

/** Loops look only at conditions whose type they know. */
const conditionTypes = ['Ready', 'PodScheduled', 'Progressing', 'Complete', 'Failed', 'Accepted', 'DisruptionTarget']

function oddValue(schema: Schema, name: string, random: Random): Json | undefined {
  const choices = schema.choices.length === 0 && name === 'type' ? conditionTypes : schema.choices
  const likely = choices.length > 0 ? random.pick(choices) : sampleOf(schema, name)
  return [undefined, null, empties[schema.sort] ?? '', likely, likely][random.integer(5)]
}

/** The value of the field `name` with one random part changed. What is missing on the way there is filled in. */
export function varied(value: Json | undefined, schema: Schema, name: string, random: Random): Json | undefined {
  if (random.integer(8) === 0) return oddValue(schema, name, random)
  const present = value ?? sampleOf(schema, name)
  if (schema.sort === 'list' && Array.isArray(present)) {
    const at = random.integer(Math.max(1, present.length))
    return present.toSpliced(at, 1, varied(present[at], schema.item, name, random) ?? null)
  }
  if (!isObject(present) || (schema.sort !== 'map' && schema.fieldNames.length === 0)) {
    return oddValue(schema, name, random)
  }
  const isMap = schema.sort === 'map'
  const field = random.pick([...Object.keys(present), ...(isMap ? [sampleKey(schema)] : schema.fieldNames)])
  const inner = isMap ? schema.item : schema.field(field)
  return withFields(present, { [field]: varied(present[field], inner, field, random) })
}

/** The value without a field, once for each field at any depth that `isWanted` by its definition and name. */
export function* omissions(
  value: Json | undefined,
  schema: Schema,
  isWanted: (definition: string, field: string) => boolean,
): Generator<Json> {
  // The schemas of custom resources contain themselves.
  if ((schema.sort !== 'list' && schema.sort !== 'struct') || schema.name.endsWith('JSONSchemaProps')) return
  const present = value ?? sampleOf(schema, '')
  if (Array.isArray(present)) {
    for (const first of omissions(present[0], schema.item, isWanted)) yield present.toSpliced(0, 1, first)
  } else if (isObject(present)) {
    for (const field of schema.fieldNames) {
      if (isWanted(schema.name, field)) yield withFields(present, { [field]: undefined })
      for (const inner of omissions(present[field], schema.field(field), isWanted)) yield { ...present, [field]: inner }
    }
  }
}
