// Words for schemas of custom resources, so that a definition reads like the list of fields that it is; and the texts
// that all kinds of Gateway API share. Source: Gateway API reference v1 (limits and forms of names).
import type { JsonObject } from '../../objects/json.ts'

export interface Fields {
  /** A name that ends with `!` is required. */
  readonly [name: string]: JsonObject
}

/** An object with these fields. `more` is added to its schema. */
export function object(fields: Fields, more: JsonObject = {}): JsonObject {
  const entries = Object.entries(fields)
  const required = entries.flatMap(([name]) => (name.endsWith('!') ? [name.slice(0, -1)] : []))
  return {
    type: 'object',
    properties: Object.fromEntries(entries.map(([name, schema]) => [name.replace('!', ''), schema])),
    ...(required.length === 0 ? {} : { required }),
    ...more,
  }
}

export const text = (maxLength: number, more: JsonObject = {}): JsonObject => ({
  type: 'string',
  minLength: 1,
  maxLength,
  ...more,
})
export const choice = (...values: readonly (string | number)[]): JsonObject => ({
  type: typeof values[0] === 'number' ? 'integer' : 'string',
  enum: [...values],
})
export const whole = (minimum: number, maximum?: number): JsonObject => ({
  type: 'integer',
  format: 'int32',
  minimum,
  ...(maximum === undefined ? {} : { maximum }),
})

export const withDefault = (schema: JsonObject, value: string | number): JsonObject => ({ ...schema, default: value })

/** A list that is replaced as a whole. */
export const list = (items: JsonObject, maxItems: number, more: JsonObject = {}): JsonObject => ({
  type: 'array',
  'x-kubernetes-list-type': 'atomic',
  maxItems,
  items,
  ...more,
})
/** A list that is merged by a field of its items. */
export const listBy = (key: string, items: JsonObject, maxItems: number, more: JsonObject = {}): JsonObject => ({
  type: 'array',
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': [key],
  maxItems,
  items,
  ...more,
})

/** What must hold, in CEL, and what is said if it does not. */
export const rules = (...all: readonly (readonly [rule: string, message: string])[]): JsonObject => ({
  'x-kubernetes-validations': all.map(([rule, message]) => ({ rule, message })),
})

const label = '[a-z0-9]([-a-z0-9]*[a-z0-9])?'
/** The pattern of a DNS name. It has no backslash, so that rules can quote it. */
export const subdomain = `${label}([.]${label})*`
/** The pattern of a label's value, and of its key after the prefix. */
export const labelWord = '[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?'
/** The pattern of a name that a vendor defines, such as `example.com/name`. */
export const vendorName = `${subdomain}/[A-Za-z0-9/._~%!$&'()*+,;=:-]+`

/** The rule of a list of references. `isSame` says in CEL whether `a` and `b` name the same object. */
export function distinctSections(what: string, isSame: string): JsonObject {
  const overlap = '!has(a.sectionName) || !has(b.sectionName) || a.sectionName == b.sectionName'
  return rules([
    `self.all(a, self.exists_one(b, ${isSame} && (${overlap})))`,
    `a ${what} that is named twice needs another sectionName each time`,
  ])
}
/** For `distinctSections`, within one namespace. */
export const sameObject = 'a.group == b.group && a.kind == b.kind && a.name == b.name'

export const name = text(253)
export const section = text(253, { pattern: `^${subdomain}$` })
export const namespace = text(63, { pattern: `^${label}$` })
export const kind = text(63, { pattern: '^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$' })
export const group: JsonObject = { type: 'string', maxLength: 253, pattern: `^$|^${subdomain}$` }
export const port = whole(1, 65_535)
/** A host, which may begin with `*.`. */
export const hostname = text(253, { pattern: `^(\\*\\.)?${subdomain}$` })
/** A host without a wildcard. */
export const preciseHostname = text(253, { pattern: `^${subdomain}$` })
export const controllerName = text(253, { pattern: `^${vendorName}$` })
export const headerName = text(256, { pattern: "^[A-Za-z0-9!#$%&'*+\\-.^_\\x60|~]+$" })
export const flag: JsonObject = { type: 'boolean' }
export const words: JsonObject = {
  type: 'object',
  additionalProperties: { type: 'string', maxLength: 4096 },
  maxProperties: 16,
}

/** A selector of labels, as everywhere in Kubernetes. */
export const selector = object(
  {
    matchLabels: { type: 'object', additionalProperties: { type: 'string' } },
    matchExpressions: {
      type: 'array',
      'x-kubernetes-list-type': 'atomic',
      items: object({
        'key!': { type: 'string' },
        'operator!': { type: 'string' },
        values: { type: 'array', 'x-kubernetes-list-type': 'atomic', items: { type: 'string' } },
      }),
    },
  },
  { 'x-kubernetes-map-type': 'atomic' },
)

export const conditions = listBy(
  'type',
  object({
    'type!': text(316, { pattern: `^(${subdomain}/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$` }),
    'status!': choice('True', 'False', 'Unknown'),
    'reason!': text(1024, { pattern: '^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$' }),
    'message!': { type: 'string', maxLength: 32_768 },
    'lastTransitionTime!': { type: 'string', format: 'date-time' },
    observedGeneration: { type: 'integer', format: 'int64', minimum: 0 },
  }),
  8,
)
