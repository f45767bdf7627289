// The field table: what every schema definition says about its fields. One table serves decoding, strategic
// merge, server-side apply, defaults of the schema, explain and OpenAPI. It is data; what to do with it belongs elsewhere.
import { assert, required } from '../../protocol/base/assert.ts'
import { fieldTable } from './generated/field-table.ts'
import type { Json } from './json.ts'
import { ownFieldTable } from './own-fields.ts'

/** Types without fields of their own. `bytes` is base64 text in JSON. */
export type Scalar =
  | 'string' | 'int32' | 'int64' | 'bool' | 'double' | 'bytes' | 'object' | 'any'
  | 'Quantity' | 'IntOrString' | 'Time' | 'MicroTime' | 'RawExtension' | 'FieldsV1'

export type FieldType =
  | { readonly kind: 'scalar'; readonly scalar: Scalar }
  | { readonly kind: 'array'; readonly of: FieldType }
  | { readonly kind: 'map'; readonly of: FieldType }
  | { readonly kind: 'object'; readonly definition: string }

/**
 * What Kubernetes makes of a field that is unset or zero (an empty text or list, 0, false). It follows from the field's type in Go:
 *
 * - `omitted`: zero means unset, and neither is written, as with `paused: false`.
 * - `kept`: zero is a value, as with `replicas: 0`. Unset is not written.
 * - `null`: zero is a value, and unset is written as null.
 * - `written`: unset is written as zero; for a list, a map or a time that is null.
 */
export type ZeroRule = 'omitted' | 'kept' | 'null' | 'written'

export interface FieldFacts {
  readonly name: string
  readonly type: FieldType
  /** The schema lists it as required. */
  readonly isMandatory: boolean
  readonly zero: ZeroRule
  /** The schema's default: a zero value of fields that are always written, or what completes the keys of map lists. */
  readonly default: Json | undefined
  readonly enum: readonly string[]
  /** How server-side apply merges a list; lists without it are atomic. */
  readonly listType: 'atomic' | 'set' | 'map' | ''
  readonly listMapKeys: readonly string[]
  readonly mapType: 'atomic' | 'granular' | ''
  /** Key and strategies of a strategic merge patch. */
  readonly mergeKey: string
  readonly strategies: readonly string[]
  /** Its part in a union of fields: `discriminator`, `member:` and a name, or empty. */
  readonly union: string
  /** What messages call its type, if Go has a name of its own for that: `[]v1.Capability`. Otherwise empty. */
  readonly goType: string
}

export interface Definition {
  readonly name: string
  /** Set when the whole definition is one scalar. */
  readonly scalar: Scalar | undefined
  /** group/version/kind of the kinds that it describes. */
  readonly kinds: readonly string[]
  /** Apply replaces an atomic struct as a whole. */
  readonly mapType: 'atomic' | 'granular' | ''
  readonly fields: ReadonlyMap<string, FieldFacts>
}

const scalars: readonly string[] = [
  'string', 'int32', 'int64', 'bool', 'double', 'bytes', 'object', 'any',
  'Quantity', 'IntOrString', 'Time', 'MicroTime', 'RawExtension', 'FieldsV1',
] satisfies Scalar[]
const isScalar = (text: string): text is Scalar => scalars.includes(text)
const long = (text: string): string => text.replace('~', 'io.k8s.api.').replace('^', 'io.k8s.apimachinery.pkg.apis.meta.')
const none: readonly string[] = []
const list = (text: string): readonly string[] => (text === '' ? none : text.split(','))

const types = new Map<string, FieldType>()

function typeOf(text: string): FieldType {
  const known = types.get(text)
  if (known !== undefined) return known
  const type = parseType(text)
  types.set(text, type)
  return type
}

function parseType(text: string): FieldType {
  if (text.startsWith('array-of ')) return { kind: 'array', of: typeOf(text.slice('array-of '.length)) }
  if (text.startsWith('map-of ')) return { kind: 'map', of: typeOf(text.slice('map-of '.length)) }
  if (isScalar(text)) return { kind: 'scalar', scalar: text }
  return { kind: 'object', definition: long(text) }
}

function oneOf<T extends string>(text: string, ...values: readonly T[]): T | '' {
  const value = values.find((candidate) => candidate === text)
  assert(value !== undefined || text === '', `the field table knows no ${text}`)
  return value ?? ''
}

const zeroRules: { readonly [letter: string]: ZeroRule } = { o: 'omitted', k: 'kept', n: 'null', w: 'written' }

function fieldOf(line: string): FieldFacts {
  const [name = '', type = '', mandatory = '', letter = '', initial = '', values = '', ...merging] = line.split('\t')
  const [listType = '', keys = '', mapType = '', mergeKey = '', strategies = '', union = '', goType = ''] = merging
  const initialValue: Json | undefined = initial === '' ? undefined : JSON.parse(initial)
  const isMandatory = mandatory === '1'
  // The table of our own kinds names no rule.
  const zero = zeroRules[letter] ?? (isMandatory || initial === '{}' ? 'written' : 'kept')
  return {
    name, type: typeOf(type), isMandatory, zero, default: initialValue, enum: list(values),
    listType: oneOf(listType, 'atomic', 'set', 'map'), listMapKeys: list(keys), mapType: oneOf(mapType, 'atomic', 'granular'),
    mergeKey, strategies: list(strategies), union, goType,
  }
}

function parseDefinition(text: string): Definition {
  const [head = '', ...lines] = text.split('\n ')
  const [name = '', scalar = '', kinds = '', mapType = ''] = head.split('\t')
  return {
    name: long(name),
    scalar: isScalar(scalar) ? scalar : undefined,
    kinds: list(kinds),
    mapType: oneOf(mapType, 'atomic', 'granular'),
    fields: new Map(lines.map(fieldOf).map((field) => [field.name, field])),
  }
}

/** By name. A cluster uses few of them, so each stays a piece of the table's text until it is asked for. */
const definitions = new Map<string, Definition | string>(
  [fieldTable, ownFieldTable].flatMap((table) => table.split(/\n(?! )/)).map((text) => [long(/^\S+/.exec(text)?.[0] ?? ''), text]),
)

/** The definition of that full name (`io.k8s.api.core.v1.Pod`), or undefined. */
export function definitionOf(name: string): Definition | undefined {
  const found = definitions.get(name)
  if (typeof found !== 'string') return found
  const definition = parseDefinition(found)
  definitions.set(name, definition)
  return definition
}

/** The definition that must be there: a name from the table or from a kind's file. */
export function knownDefinition(name: string): Definition {
  return required(definitionOf(name), `the definition ${name}`)
}

/** All definitions of the table. */
export function allDefinitions(): Iterable<Definition> {
  return [...definitions.keys()].map(knownDefinition)
}

/** A field's type as the definition that describes it, or undefined for scalars, lists and maps. */
export function definitionOfType(type: FieldType): Definition | undefined {
  return type.kind === 'object' ? knownDefinition(type.definition) : undefined
}
