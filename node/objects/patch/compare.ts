// Which fields an object has, and which of them differ between two objects: the two questions that field management asks.
import { isEqual } from '../access.ts'
import { isObject } from '../encoding.ts'
import { FieldSet } from './field-set.ts'
import { isLeaf, itemElement, shapeUnder } from './shape.ts'
import type { Json, JsonObject } from '../json.ts'
import type { Shape } from './shape.ts'

/** The fields of an applied configuration. */
export function fieldsOf(value: Json | undefined, shape: Shape): FieldSet {
  const set = new FieldSet()
  collect(value, shape, set)
  return set
}

function collect(value: Json | undefined, shape: Shape, set: FieldSet): void {
  if (isLeaf(shape, value)) {
    set.isMember = true
  } else if (isObject(value)) {
    for (const [name, inner] of Object.entries(value)) {
      const under = shapeUnder(shape, name)
      if (inner === undefined || under === undefined) continue
      const node = new FieldSet()
      collect(inner, under, node)
      const isEmpty = inner === null || (isObject(inner) && Object.keys(inner).length === 0)
      if (isEmpty || shape.kind !== 'struct' || shape.isExtra?.(name) === true) node.isMember = true
      // Of an empty list nothing is owned.
      if (!node.isEmpty()) set.put(`f:${name}`, node)
    }
  } else if (Array.isArray(value) && shape.kind === 'list') {
    for (const item of value) {
      const key = itemElement(shape, item)
      if ('missing' in key) continue
      const node = set.grow(key.element)
      collect(item, shape.of, node)
      node.isMember = true
    }
  }
}

/** What became of the fields between two states of an object. */
export interface Comparison {
  readonly added: FieldSet
  readonly modified: FieldSet
  readonly removed: FieldSet
}

/** Compares two states. */
export function compare(before: Json, after: Json, shape: Shape): Comparison {
  const result: Comparison = { added: new FieldSet(), modified: new FieldSet(), removed: new FieldSet() }
  if (!isEqual(before, after)) descend(before, after, shape, result)
  return result
}

/** Two values that differ. */
function descend(before: Json, after: Json, shape: Shape, at: Comparison): void {
  const bothDescend = !isLeaf(shape, after ?? before) && (before === null || !isLeaf(shape, before)) && (after === null || !isLeaf(shape, after))
  if (!bothDescend) {
    at.modified.isMember = true
    return
  }
  if (Array.isArray(before ?? after)) compareItems(before, after, shape, at)
  else compareFields(isObject(before) ? before : {}, isObject(after) ? after : {}, shape, at)
}

function compareItems(before: Json, after: Json, shape: Shape, at: Comparison): void {
  const left = parts(before, shape)
  const right = parts(after, shape)
  for (const [element, part] of right) {
    const old = left.get(element)
    if (old === undefined) all(part.value, part.shape, at.added.grow(element))
    else if ((old.shape === repeated) !== (part.shape === repeated)) {
      all(old.value, old.shape, at.removed.grow(element))
      all(part.value, part.shape, at.added.grow(element))
    } else if (!isEqual(old.value, part.value)) compareUnder(element, old.value, part, at)
  }
  for (const [element, part] of left) if (!right.has(element)) all(part.value, part.shape, at.removed.grow(element))
}

function compareFields(before: JsonObject, after: JsonObject, shape: Shape, at: Comparison): void {
  for (const name of Object.keys(after)) {
    const value = after[name]
    const old = ownField(before, name)
    const under = value === undefined || value === old ? undefined : shapeUnder(shape, name)
    if (value === undefined || under === undefined) continue
    if (old === undefined) all(value, under, at.added.grow(`f:${name}`))
    else if (!isEqual(old, value)) compareUnder(`f:${name}`, old, { value, shape: under }, at)
  }
  for (const name of Object.keys(before)) {
    const value = before[name]
    const under = value === undefined || ownField(after, name) !== undefined ? undefined : shapeUnder(shape, name)
    if (value !== undefined && under !== undefined) all(value, under, at.removed.grow(`f:${name}`))
  }
}

const ownField = (object: JsonObject, name: string): Json | undefined => (Object.hasOwn(object, name) ? object[name] : undefined)

function compareUnder(element: string, before: Json, { value, shape }: Part, at: Comparison): void {
  const inner: Comparison = { added: new FieldSet(), modified: new FieldSet(), removed: new FieldSet() }
  descend(before, value, shape, inner)
  for (const kind of ['added', 'modified', 'removed'] as const) if (!inner[kind].isEmpty()) at[kind].put(element, inner[kind])
}

/** Everything of a value that is on one side alone, as all of a new object is. */
function all(value: Json, shape: Shape, set: FieldSet): void {
  set.isMember = true
  if (isLeaf(shape, value)) return
  if (!isObject(value)) {
    for (const [element, part] of parts(value, shape)) all(part.value, part.shape, set.grow(element))
    return
  }
  for (const name of Object.keys(value)) {
    const inner = value[name]
    const under = shapeUnder(shape, name)
    if (inner !== undefined && under !== undefined) all(inner, under, set.grow(`f:${name}`))
  }
}

/** Items of a list that have the same key are owned together, as one value that changes with the list. */
const repeated: Shape = { kind: 'scalar', scalar: 'any' }

interface Part {
  readonly value: Json
  readonly shape: Shape
}

/** The parts of a struct, map or list by their path elements. */
export function parts(value: Json | undefined, shape: Shape): ReadonlyMap<string, Part> {
  const found = new Map<string, Part>()
  if (isObject(value)) {
    for (const [name, inner] of Object.entries(value)) {
      const under = shapeUnder(shape, name)
      if (inner !== undefined && under !== undefined) found.set(`f:${name}`, { value: inner, shape: under })
    }
  } else if (Array.isArray(value) && shape.kind === 'list') {
    for (const item of value) {
      const key = itemElement(shape, item)
      if (!('element' in key)) continue
      found.set(key.element, found.has(key.element) ? { value, shape: repeated } : { value: item, shape: shape.of })
    }
  }
  return found
}
