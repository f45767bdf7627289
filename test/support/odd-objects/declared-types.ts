// Compares objects with what the generated TypeScript types promise: no null and no gap where the type has none.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isObject } from '../../../node/objects/encoding.ts'
import type { Json } from '../../../node/objects/json.ts'
import type { Schema } from '../../compare/schema.ts'

const folder = join(import.meta.dirname, '../../../node/objects/generated')

/** What follows the name in each field's declaration, by `core.v1.Pod.spec`. */
const declarations = new Map(
  readdirSync(folder).flatMap((file) => {
    const interfaces = readFileSync(join(folder, file), 'utf8').matchAll(/^export interface (\w+) \{([^]*?)^\}/gm)
    const prefix = file.replace('-', '.').replace('.ts', '')
    return [...interfaces].flatMap(([, name, body = '']) =>
      [...body.matchAll(/^ {2}readonly (\w+)(.*)/gm)].map(([, field, rest = '']) => [
        `${prefix}.${name}.${field}`,
        rest,
      ]),
    )
  }),
)

const keyOf = (definition: string, field: string): string => [...definition.split('.').slice(-3), field].join('.')

/** Whether the type says that the field is always there. */
export const isPromised = (definition: string, field: string): boolean =>
  declarations.get(keyOf(definition, field))?.startsWith(':') === true

/** The fields at any depth whose value their type does not allow. */
export function typeViolations(value: Json | undefined, schema: Schema): readonly string[] {
  if (Array.isArray(value)) return value.flatMap((item) => typeViolations(item, schema.item))
  if (!isObject(value)) return []
  if (schema.sort === 'map') return Object.values(value).flatMap((item) => typeViolations(item, schema.item))
  return schema.fieldNames.flatMap((field) => {
    const key = keyOf(schema.name, field)
    const own = value[field]
    if (own === undefined) return isPromised(schema.name, field) ? [`${key} is absent`] : []
    const inner = schema.field(field)
    const hasNull = own === null || (['list', 'map'].includes(inner.sort) && Object.values(own).includes(null))
    const allowsNull = /null|unknown/.test(declarations.get(key) ?? '')
    return hasNull && !allowsNull ? [`${key} is null`] : typeViolations(own, inner)
  })
}
