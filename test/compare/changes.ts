// Walks a shape along its schema and says which changes of one field are tried. Every field of every kind is reached: a
// field that no shape has is put in, with what must be around it. So that a run stays short, the whole list of values
// goes to a field only where it is met first, and a few go to it in its other places. Pure.
import { isEqual } from '../../node/objects/access.ts'
import { isObject } from '../../node/objects/encoding.ts'
import type { Json, JsonObject } from '../../node/objects/json.ts'
import type { Schema } from './schema.ts'
import { fewValues, moreValues, sampleKey, sampleOf } from './values.ts'
import type { Values } from './values.ts'

/** Names of fields, keys of maps and indexes of lists. */
export type Path = readonly (string | number)[]

/** One field with another value. */
export interface Change {
  readonly path: Path
  readonly label: string
  readonly value: Json | undefined
  /** What the shape lacks on the way to the field. */
  readonly graft?: { readonly path: Path; readonly value: Json } | undefined
  /** Whether it is among the few that are tried with every verb. */
  readonly isBasic: boolean
}

/** `spec.containers[0].name`. */
export const pathText = (path: Path): string =>
  path
    .map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`))
    .join('')
    .slice(1)

/** What lies at a path. */
export function valueAt(from: Json | undefined, [step, ...rest]: Path): Json | undefined {
  if (step === undefined) return from
  if (typeof step === 'number') return valueAt(Array.isArray(from) ? from[step] : undefined, rest)
  return valueAt(isObject(from) ? from[step] : undefined, rest)
}

function withValue(from: Json | undefined, [step, ...rest]: Path, value: Json | undefined): Json | undefined {
  if (step === undefined) return value
  const inner = withValue(valueAt(from, [step]), rest, value)
  if (typeof step === 'string') return { ...(isObject(from) ? from : {}), [step]: inner }
  const list: readonly Json[] = Array.isArray(from) ? from : []
  return list.toSpliced(step, 1, ...(inner === undefined ? [] : [inner]))
}

/** The object with the change made. */
export function changed(object: JsonObject, { path, value, graft }: Change): JsonObject {
  if (path.length === 0) return object
  const isLacking = graft !== undefined && valueAt(object, graft.path) === undefined
  const result = withValue(isLacking ? withValue(object, graft.path, graft.value) : object, path, value)
  return isObject(result) ? result : object
}

/** The shape as it is. */
export const noChange: Change = { path: [], label: 'unchanged', value: undefined, isBasic: true }

/** A field as the walk meets it. */
interface Place {
  readonly path: Path
  readonly schema: Schema
  /** The field wherever it occurs: `io.k8s.api.core.v1.Container.name`. */
  readonly field: string
  /** What the shape has here, or else what the graft has. */
  readonly value: Json | undefined
  readonly isInShape: boolean
  readonly graft: Change['graft']
  /** The definitions on the way here, since some contain themselves. */
  readonly above: readonly string[]
}

const nameOf = (path: Path): string => path.findLast((step) => typeof step === 'string') ?? ''

/** The server writes these, or the path of the request says them. */
const skipped = /^(apiVersion|kind|metadata\.(managedFields|resourceVersion|selfLink))$|\.metadata\.managedFields$/

function* placesBelow(place: Place): Generator<Place> {
  const { schema, path, above } = place
  if (!place.isInShape && above.includes(schema.name)) return
  const value = place.value ?? sampleOf(schema, nameOf(path))
  const graft = place.value === undefined ? graftAt(place, value) : place.graft
  const child = (step: string | number, inner: Schema, field: string): Place => ({
    path: [...path, step],
    schema: inner,
    field,
    value: valueAt(value, [step]),
    graft,
    isInShape: place.isInShape && valueAt(value, [step]) !== undefined,
    above: schema.name === '' ? above : [...above, schema.name],
  })
  const children = (): readonly Place[] => {
    if (schema.sort === 'struct')
      return schema.fieldNames.map((name) => child(name, schema.field(name), `${schema.name || place.field}.${name}`))
    if (schema.sort === 'list' && Array.isArray(value))
      return value.map((_, at) => child(at, schema.item, `${place.field}[]`))
    if (schema.sort !== 'map' || !isObject(value)) return []
    const keys = Object.keys(value)
    return (keys.length === 0 ? [sampleKey(schema)] : keys).map((key) => child(key, schema.item, `${place.field}{}`))
  }
  for (const inner of children().filter((one) => !skipped.test(pathText(one.path)))) {
    yield inner
    yield* placesBelow(inner)
  }
}

/** The graft of a place, grown by a value for the place itself. */
function graftAt({ path, graft }: Place, value: Json): Change['graft'] {
  if (graft === undefined) return { path, value }
  return { path: graft.path, value: withValue(graft.value, path.slice(graft.path.length), value) ?? null }
}

/** A shape with its schema. */
export interface Walked {
  /** With group and version. */
  readonly kind: string
  readonly schema: Schema
  readonly object: JsonObject
}

const placesOf = ({ schema, object }: Walked): readonly Place[] => [
  ...placesBelow({ path: [], schema, field: '', value: object, isInShape: true, graft: undefined, above: [] }),
]

/** The same field of any item of its lists. */
const generalPath = (kind: string, { path }: Place): string => `${kind} ${pathText(path).replaceAll(/\[\d+\]/g, '[]')}`

/** Names are checked by each kind in its own way; other fields mean the same wherever their definition is used. */
const identityOf = (kind: string, { field, path }: Place): string =>
  /^metadata\.(name|generateName)$/.test(pathText(path)) ? `${kind} ${field}` : field

function changesAt({ path, schema, value, graft }: Place, amount: 'one' | 'few' | 'all'): readonly Change[] {
  const sample = sampleOf(schema, nameOf(path))
  const listed = (values: Values, isBasic: boolean): readonly Change[] =>
    Object.entries(values)
      .filter(([, other]) => !isEqual(other, value))
      .map(([label, other]) => ({ path, label, value: other, graft, isBasic }))
  if (amount === 'one') return listed({ sample }, graft === undefined)
  const few = listed(fewValues(schema, nameOf(path), value), graft === undefined)
  return amount === 'few' ? few : [...few, ...listed(moreValues(schema, value ?? sample), false)]
}

/** The changes of each shape, in the order of the shapes. */
export function planChanges(shapes: readonly Walked[]): readonly (readonly Change[])[] {
  const walks = shapes.map((shape) => ({ kind: shape.kind, places: placesOf(shape) }))
  const inShapes = walks.flatMap(({ kind, places }) =>
    places.filter((place) => place.isInShape).map((place) => ({ kind, place })),
  )
  const fieldsInShapes = new Set(inShapes.map(({ kind, place }) => identityOf(kind, place)))
  const reached = new Set(inShapes.map(({ kind, place }) => generalPath(kind, place)))
  const exhausted = new Set<string>()
  const amountAt = (kind: string, place: Place): 'one' | 'few' | 'all' | undefined => {
    const identity = identityOf(kind, place)
    const isFirstPlace = !reached.has(generalPath(kind, place))
    reached.add(generalPath(kind, place))
    if (!exhausted.has(identity) && (place.isInShape || !fieldsInShapes.has(identity))) {
      exhausted.add(identity)
      return 'all'
    }
    if (place.isInShape) return 'few'
    // What may stand beside the shape's own fields depends on them.
    const isBeside = place.graft === undefined && !place.field.includes('.ObjectMeta.')
    if (isFirstPlace) return isBeside ? 'few' : 'one'
    return isBeside && place.path.length <= 2 ? 'one' : undefined
  }
  return walks.map(({ kind, places }) => [
    noChange,
    ...places.flatMap((place) => {
      const amount = amountAt(kind, place)
      return amount === undefined ? [] : changesAt(place, amount)
    }),
  ])
}
