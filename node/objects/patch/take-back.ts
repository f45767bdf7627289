// Takes one change of an object back after others have changed it as well. Three states decide it, field by field:
// before the change, after it, and now. What the change did not touch stays as it is now; where somebody has changed
// the same field since, that is a conflict. Pure.
import { isEqual } from '../access.ts'
import { isObject } from '../encoding.ts'
import type { Json } from '../json.ts'
import { parts } from './compare.ts'
import { elementText } from './field-set.ts'
import { mergedOrder } from './list-order.ts'
import { isLeaf, itemElement } from './shape.ts'
import type { Shape } from './shape.ts'

/** One field that differs; undefined where it is not there. */
export interface FieldDifference {
  /** `.spec.ports[port=80].name`. */
  readonly path: string
  readonly before: Json | undefined
  readonly after: Json | undefined
}

/** Items without a name of their own, or with the name of another, are only told apart as a whole list. */
function isNamed(shape: Shape, value: Json | undefined): boolean {
  if (!Array.isArray(value) || shape.kind !== 'list') return true
  return parts(value, shape).size === value.length
}

const isDeep = (shape: Shape, value: Json | undefined): boolean =>
  value === undefined || (!isLeaf(shape, value) && isNamed(shape, value))

/** The fields that differ between two states, as deep as the schema tells parts apart. */
export function differences(
  before: Json | undefined,
  after: Json | undefined,
  shape: Shape,
  path = '',
): readonly FieldDifference[] {
  if (before === after || (before !== undefined && after !== undefined && isEqual(before, after))) return []
  if (before === undefined || after === undefined || !isDeep(shape, before) || !isDeep(shape, after))
    return [{ path, before, after }]
  const [left, right] = [parts(before, shape), parts(after, shape)]
  return [...new Map([...left, ...right])].flatMap(([element, part]) =>
    differences(left.get(element)?.value, right.get(element)?.value, part.shape, path + elementText(element)),
  )
}

export interface TakenBack {
  readonly value: Json | undefined
  /** `before` is what the change had made of the field, `after` what it is now. */
  readonly conflicts: readonly FieldDifference[]
}

const isSame = (left: Json | undefined, right: Json | undefined): boolean =>
  left === right || (left !== undefined && right !== undefined && isEqual(left, right))

/**
 * The value as it is now without the change from `before` to `after`. Conflicts stay as they are now, unless
 * `isForced`.
 */
export function takeBack(
  before: Json | undefined,
  after: Json | undefined,
  now: Json | undefined,
  shape: Shape,
  isForced = false,
  path = '',
): TakenBack {
  if (isSame(before, after) || isSame(now, before)) return { value: now, conflicts: [] }
  if (isSame(now, after)) return { value: before, conflicts: [] }
  if (![before, after, now].every((value) => isDeep(shape, value)))
    return { value: isForced ? before : now, conflicts: [{ path, before: after, after: now }] }
  const [old, made, present] = [parts(before, shape), parts(after, shape), parts(now, shape)]
  const merged = new Map([...present].map(([element, { value }]) => [element, value]))
  const conflicts: FieldDifference[] = []
  for (const [element, part] of new Map([...old, ...made])) {
    const inner = takeBack(
      old.get(element)?.value,
      made.get(element)?.value,
      merged.get(element),
      part.shape,
      isForced,
      path + elementText(element),
    )
    conflicts.push(...inner.conflicts)
    if (inner.value === undefined) merged.delete(element)
    else merged.set(element, inner.value)
  }
  return {
    value: merged.size === 0 && before === undefined ? undefined : rebuilt(merged, before, now, shape),
    conflicts,
  }
}

function rebuilt(
  merged: ReadonlyMap<string, Json>,
  before: Json | undefined,
  now: Json | undefined,
  shape: Shape,
): Json {
  if (shape.kind === 'list') {
    const list = (value: Json | undefined): readonly Json[] => (Array.isArray(value) ? value : [])
    const identify = (item: Json): string | undefined => {
      const key = itemElement(shape, item)
      return 'element' in key ? key.element : undefined
    }
    return mergedOrder([...merged.values()], list(before), list(now), identify)
  }
  // Fields that the schema does not know stay: they are in no part.
  const unknown = isObject(now) ? Object.entries(now).filter(([name]) => !parts(now, shape).has(`f:${name}`)) : []
  return Object.fromEntries([
    ...unknown,
    ...[...merged].map(([element, value]): [string, Json] => [element.slice('f:'.length), value]),
  ])
}
