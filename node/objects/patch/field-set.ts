// Sets of fields, as managedFields keep them: a tree whose nodes are members or only on the way to members. The JSON form
// is FieldsV1 of the Kubernetes API reference: `f:` a field, `k:` an item by its keys, `v:` an item of a set, `.` the node itself.
import { setField } from '../access.ts'
import { isObject } from '../encoding.ts'
import type { Json, JsonObject } from '../json.ts'

const noChildren: ReadonlyMap<string, FieldSet> = new Map()

/** A node of the tree. Nodes are never changed once they are shared: every operation answers a new tree, or parts of those that it got. */
export class FieldSet {
  isMember = false
  /** Most nodes are leaves, and a write makes hundreds: only those with children have a map. */
  #children: Map<string, FieldSet> | undefined

  get children(): ReadonlyMap<string, FieldSet> {
    return this.#children ?? noChildren
  }

  isEmpty(): boolean {
    return !this.isMember && this.#children === undefined
  }

  child(element: string): FieldSet | undefined {
    return this.#children?.get(element)
  }

  /** Puts a tree at the element. */
  put(element: string, node: FieldSet): void {
    this.#children ??= new Map()
    this.#children.set(element, node)
  }

  /** The node at the element, made when it is missing. */
  grow(element: string): FieldSet {
    let node = this.child(element)
    if (node === undefined) {
      node = new FieldSet()
      this.put(element, node)
    }
    return node
  }
}

/** Whether the left set has all that is in the right one. */
function includes(left: FieldSet, right: FieldSet): boolean {
  if (left === right) return true
  if (right.isMember && !left.isMember) return false
  for (const [element, node] of right.children) {
    const other = left.child(element)
    if (other === undefined || !includes(other, node)) return false
  }
  return true
}

/** What is in either set. */
export function union(left: FieldSet, right: FieldSet): FieldSet {
  // Most writers set the same fields again and again.
  if (includes(left, right)) return left
  if (left.isEmpty()) return right
  const result = new FieldSet()
  result.isMember = left.isMember || right.isMember
  for (const [element, node] of left.children) {
    const other = right.child(element)
    result.put(element, other === undefined ? node : union(node, other))
  }
  for (const [element, node] of right.children) if (left.child(element) === undefined) result.put(element, node)
  return result
}

/** Whether there is anything that both sets have. */
function overlaps(left: FieldSet, right: FieldSet): boolean {
  if (left.isMember && right.isMember) return true
  for (const [element, node] of right.children) {
    const other = left.child(element)
    if (other !== undefined && overlaps(other, node)) return true
  }
  return false
}

/** What is in the left set alone. */
export function difference(left: FieldSet, right: FieldSet): FieldSet {
  if (!overlaps(left, right)) return left
  const result = new FieldSet()
  result.isMember = left.isMember && !right.isMember
  for (const [element, node] of left.children) {
    const other = right.child(element)
    const kept = other === undefined ? node : difference(node, other)
    if (!kept.isEmpty()) result.put(element, kept)
  }
  return result
}

/** What is in both sets. */
export function intersection(left: FieldSet, right: FieldSet): FieldSet {
  const result = new FieldSet()
  result.isMember = left.isMember && right.isMember
  for (const [element, node] of left.children) {
    const other = right.child(element)
    const both = other === undefined ? undefined : intersection(node, other)
    if (both?.isEmpty() === false) result.put(element, both)
  }
  return result
}

/** The set without the members and everything below them. */
export function withoutTrees(set: FieldSet, roots: FieldSet): FieldSet {
  if (roots.isMember) return new FieldSet()
  const result = new FieldSet()
  result.isMember = set.isMember
  for (const [element, node] of set.children) {
    const root = roots.child(element)
    const kept = root === undefined ? node : withoutTrees(node, root)
    if (!kept.isEmpty()) result.put(element, kept)
  }
  return result
}

const parsed = new WeakMap<JsonObject, FieldSet>()
const formatted = new WeakMap<FieldSet, JsonObject>()

/** The tree of a FieldsV1 value. Many objects share one value, see shared-owners.ts, and it is read once. */
export function parseFields(fields: Json | undefined): FieldSet {
  if (!isObject(fields)) return new FieldSet()
  let set = parsed.get(fields)
  if (set === undefined) {
    set = parse(fields)
    parsed.set(fields, set)
  }
  return set
}

function parse(fields: JsonObject): FieldSet {
  const set = new FieldSet()
  for (const [element, inner] of Object.entries(fields)) {
    if (element === '.') {
      set.isMember = true
      continue
    }
    const node = isObject(inner) ? parse(inner) : new FieldSet()
    if (node.isEmpty()) node.isMember = true
    set.put(canonical(element), node)
  }
  return set
}

/** One key with a plain value, as most are, has only one text. */
const plainKey = /^k:\{"[^"\\]*":(?:"[^"\\]*"|[1-9]\d{0,8})\}$/

/** Keys and values are compared as JSON, whatever the spacing and the order of the text. */
function canonical(element: string): string {
  if (!element.startsWith('k:') || plainKey.test(element)) return element
  const keys: Json = JSON.parse(element.slice(2))
  return isObject(keys) ? `k:${JSON.stringify(Object.fromEntries(Object.entries(keys).sort(([a], [b]) => (a < b ? -1 : 1))))}` : element
}

/** The FieldsV1 value of a tree; a member without children is an empty object. Written once for each tree. */
export function formatFields(set: FieldSet): JsonObject {
  let fields = formatted.get(set)
  if (fields === undefined) {
    fields = format(set, false)
    formatted.set(set, fields)
  }
  return fields
}

function format(set: FieldSet, isInside: boolean): JsonObject {
  const result: { [element: string]: Json } = {}
  const { children } = set
  if (children.size === 0) return result
  if (isInside && set.isMember) result['.'] = {}
  for (const element of inOrder([...children.keys()])) setField(result, element, format(set.child(element) ?? empty, true))
  return result
}

const empty = new FieldSet()

/** Most are in order already: those of an object come as its schema names them. */
function inOrder(elements: string[]): readonly string[] {
  return elements.every((element, at) => at === 0 || (elements[at - 1] ?? '') < element) ? elements : elements.sort()
}

/** The members as paths of messages: `.spec.ports[port=80,protocol="TCP"].name`. Those of one level come before what lies deeper. */
export function pathsOf(set: FieldSet, prefix = ''): readonly string[] {
  const children = [...set.children].sort(([a], [b]) => (a < b ? -1 : 1)).map(([element, node]) => ({ path: prefix + elementText(element), node }))
  return [...children.filter(({ node }) => node.isMember).map(({ path }) => path), ...children.flatMap(({ path, node }) => pathsOf(node, path))]
}

/** One element of a path, as messages print it. */
export function elementText(element: string): string {
  const text = element.slice(2)
  switch (element.slice(0, 2)) {
    case 'f:': return `.${text}`
    case 'v:': return `[=${text}]`
    case 'k:': {
      const keys: Json = JSON.parse(text)
      return `[${Object.entries(isObject(keys) ? keys : {}).map(([key, value]) => `${key}=${JSON.stringify(value)}`).join(',')}]`
    }
    default: return `[${text}]`
  }
}
