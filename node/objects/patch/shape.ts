// The shape of a value as patches need it: is it a struct with known fields, a map, a list, and how are its parts told
// apart. Values without a schema are deduced: maps are merged, lists are replaced whole. Shapes of the API's own kinds are made from
// the field table here; custom resources bring theirs.
import { isObject } from '../encoding.ts'
import { definitionOfType, knownDefinition } from '../fields.ts'
import type { Definition, FieldFacts, FieldType, Scalar } from '../fields.ts'
import type { Json } from '../json.ts'

export interface StructShape {
  readonly kind: 'struct'
  readonly isAtomic: boolean
  /** Of the field of that name; undefined when there is none. */
  readonly field: (name: string) => Shape | undefined
  /** Whether the field is there though the schema does not name it: it is owned like the key of a map. */
  readonly isExtra?: (name: string) => boolean
  /** What completes the key of a list's item that does not name this field. */
  readonly keyDefault: (name: string) => Json | undefined
}

export type Shape =
  | StructShape
  | { readonly kind: 'map'; readonly of: Shape; readonly isAtomic: boolean }
  | { readonly kind: 'list'; readonly of: Shape; readonly listType: 'atomic' | 'set' | 'map'; readonly keys: readonly string[] }
  | { readonly kind: 'scalar'; readonly scalar: Scalar }
  | { readonly kind: 'untyped' }

/** Of values that have no schema. */
export const untyped: Shape = { kind: 'untyped' }

const structs = new WeakMap<Definition, { readonly atomic: StructShape; readonly granular: StructShape }>()

function structOf(definition: Definition, isAtomic: boolean): StructShape {
  let known = structs.get(definition)
  if (known === undefined) {
    const fields = {
      field: (name: string): Shape | undefined => {
        const field = definition.fields.get(name)
        return field === undefined ? undefined : shapeOfField(field)
      },
      keyDefault: (name: string): Json | undefined => definition.fields.get(name)?.default,
    }
    known = { atomic: { kind: 'struct', isAtomic: true, ...fields }, granular: { kind: 'struct', isAtomic: false, ...fields } }
    structs.set(definition, known)
  }
  return isAtomic ? known.atomic : known.granular
}

/** The shape of a whole object of a definition of the field table. */
export const rootShape = (definition: string): Shape => structOf(knownDefinition(definition), false)

function shapeOfType(type: FieldType, field: FieldFacts | undefined): Shape {
  const isAtomic = field?.mapType === 'atomic'
  switch (type.kind) {
    case 'array': return { kind: 'list', of: shapeOfType(type.of, undefined), listType: field?.listType === 'set' || field?.listType === 'map' ? field.listType : 'atomic', keys: field?.listMapKeys ?? [] }
    case 'map': return { kind: 'map', of: shapeOfType(type.of, undefined), isAtomic }
    case 'scalar': return ['any', 'object'].includes(type.scalar) ? untyped : { kind: 'scalar', scalar: type.scalar }
    case 'object': {
      const definition = definitionOfType(type)
      if (definition === undefined) return untyped
      if (definition.scalar !== undefined) return { kind: 'scalar', scalar: definition.scalar }
      return definition.fields.size === 0 ? untyped : structOf(definition, (field?.mapType || definition.mapType) === 'atomic')
    }
  }
}

const shapes = new WeakMap<FieldFacts, Shape>()

function shapeOfField(field: FieldFacts): Shape {
  const known = shapes.get(field)
  if (known !== undefined) return known
  const shape = shapeOfType(field.type, field)
  shapes.set(field, shape)
  return shape
}

/** The shape of the value under a name, or undefined when a struct has no such field. */
export function shapeUnder(shape: Shape, name: string): Shape | undefined {
  switch (shape.kind) {
    case 'struct': return shape.field(name)
    case 'map': return shape.of
    default: return untyped
  }
}

/** Whether the value is owned and replaced as a whole. */
export function isLeaf(shape: Shape, value: Json | undefined): boolean {
  switch (shape.kind) {
    case 'struct': case 'map': return shape.isAtomic || !isObject(value)
    case 'list': return shape.listType === 'atomic' || !Array.isArray(value)
    case 'scalar': return true
    case 'untyped': return !isObject(value)
  }
}

/** The element of a FieldsV1 path for an item of a list, or the keys of an item that has none of them. */
export function itemElement(shape: Shape & { readonly kind: 'list' }, item: Json): { readonly element: string } | { readonly missing: readonly string[] } {
  if (shape.listType === 'set') return { element: `v:${JSON.stringify(item)}` }
  const keys: { [key: string]: Json } = {}
  for (const key of [...shape.keys].sort()) {
    const own = isObject(item) ? item[key] : undefined
    const value = own ?? (shape.of.kind === 'struct' ? shape.of.keyDefault(key) : undefined)
    if (value !== undefined && value !== null) keys[key] = value
  }
  if (Object.keys(keys).length === 0) return { missing: shape.keys }
  return { element: `k:${JSON.stringify(keys)}` }
}
