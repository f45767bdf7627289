// Estimates what an expression may cost at most, from what is known of its variables: how long texts, lists and maps
// may be. Definitions whose rules may cost too much are refused by these numbers, so they must be the reference's,
// oddities included.
// Source: the reference's published cost model, checked against a real server (test/compare/costs).
import type { Checked } from './check.ts'
import {
  checkCost,
  formatLength,
  formatPatternLength,
  newListCost,
  pairCost,
  perCharacter,
  perPatternCharacter,
} from './costs.ts'
import type { Overload } from './functions.ts'
import type { Call, Expression, Fold, Select } from './syntax.ts'
import { isOptionalType } from './types.ts'
import type { Type } from './types.ts'
import { lengthOf } from './values.ts'

/** At least and at most. */
export interface Range {
  readonly min: number
  readonly max: number
}

/**
 * Tells how large a value may be that lies at a path: a variable, then fields, `@items`, `@keys` and `@values`. As in
 * the reference, the path into a computed value has no variable, so its first step is taken for one.
 */
export type SizeAt = (path: readonly string[]) => Range | undefined

/** The largest number that the reference counts to. */
const most = 2 ** 64
const capped = (value: number): number => Math.min(value, most)

const exactly = (value: number): Range => ({ min: value, max: value })
const unknown: Range = { min: 0, max: most }
const add = (a: Range, b: Range): Range => ({ min: capped(a.min + b.min), max: capped(a.max + b.max) })
const times = (a: Range, b: Range): Range => ({ min: capped(a.min * b.min), max: capped(a.max * b.max) })
const scale = (a: Range, factor: number): Range => ({
  min: capped(Math.ceil(a.min * factor)),
  max: capped(Math.ceil(a.max * factor)),
})
const union = (a: Range, b: Range): Range => ({ min: Math.min(a.min, b.min), max: Math.max(a.max, b.max) })
const walk = (size: Range): Range => scale(size, perCharacter)
const sum = (ranges: readonly Range[]): Range => ranges.reduce(add, exactly(0))

/** The sizes of what a list or map holds. */
interface Held {
  readonly isList: boolean
  readonly key: Range
  readonly value: Range
}

const both = (a: Held | undefined, b: Held | undefined): Held | undefined =>
  a === undefined || b === undefined
    ? undefined
    : { isList: a.isList, key: union(a.key, b.key), value: union(a.value, b.value) }

/** What is known of a part: where its value comes from, how large it may be, and what it holds. */
interface Facts {
  readonly path?: readonly string[] | undefined
  readonly size?: Range | undefined
  readonly held?: Held | undefined
}

/** An argument of a call. */
interface Argument extends Facts {
  readonly type: Type
  /** Its value, if it is an integer that stands in the text. */
  readonly constant: number | undefined
}

interface Estimated extends Facts {
  readonly cost: Range
}

const below = ({ path = [] }: Facts, step: string): readonly string[] => [...path, step]

const scalars: readonly Type['kind'][] = ['bool', 'int', 'uint', 'double', 'timestamp', 'duration']
const isScalar = (type: Type): boolean =>
  scalars.includes(type.kind) ||
  (isOptionalType(type) && type.parameters[0] !== undefined && isScalar(type.parameters[0]))

export const estimateCost = (tree: Expression, checked: Checked, sizeAt: SizeAt): Range =>
  new Estimator(checked, sizeAt).of(tree).cost

class Estimator {
  readonly #checked: Checked
  readonly #sizeAt: SizeAt
  /** What loops and bindings name, the innermost last. */
  readonly #locals: (readonly [string, Facts])[] = []

  constructor(checked: Checked, sizeAt: SizeAt) {
    this.#checked = checked
    this.#sizeAt = sizeAt
  }

  of(expression: Expression): Estimated {
    const found = this.#estimate(expression)
    return { ...found, size: found.size ?? this.#sizeOf(expression, found.path) }
  }

  #sizeOf(expression: Expression, path: Facts['path']): Range | undefined {
    const size = path === undefined ? undefined : this.#sizeAt(path)
    return size ?? (isScalar(this.#checked.typeOf(expression)) ? exactly(1) : undefined)
  }

  #estimate(expression: Expression): Estimated {
    const name = this.#checked.referenceOf(expression)
    if (name !== undefined) return { cost: exactly(1), path: [name] }
    switch (expression.kind) {
      case 'literal': {
        const { value } = expression
        return {
          cost: exactly(0),
          size: exactly(typeof value === 'string' ? lengthOf(value) : value instanceof Uint8Array ? value.length : 1),
        }
      }
      case 'identifier': {
        const local = this.#locals.findLast(([known]) => known === expression.name)?.[1]
        // The path counts before what is known of the value itself.
        return { ...local, size: this.#sizeOf(expression, local?.path) ?? local?.size, cost: exactly(1) }
      }
      case 'select':
        return this.#select(expression)
      case 'call':
        return this.#call(expression)
      case 'list': {
        const items = expression.items.map(({ value }) => this.of(value))
        return {
          cost: add(sum(items.map(({ cost }) => cost)), exactly(10)),
          size: exactly(items.length),
          held: { isList: true, key: exactly(1), value: sizes(items) },
        }
      }
      case 'map': {
        const [keys, values] = [
          expression.entries.map(({ key }) => this.of(key)),
          expression.entries.map(({ value }) => this.of(value)),
        ]
        return {
          cost: add(sum([...keys, ...values].map(({ cost }) => cost)), exactly(30)),
          size: exactly(keys.length),
          held: { isList: false, key: sizes(keys), value: sizes(values) },
        }
      }
      case 'struct':
        return { cost: add(sum(expression.fields.map(({ value }) => this.of(value).cost)), exactly(40)) }
      case 'fold':
        return this.#fold(expression)
      case 'bind': {
        const value = this.of(expression.value)
        const body = this.#within([[expression.name, value]], () => this.of(expression.body))
        // The reference writes a binding as a loop over an empty list, and counts that.
        return { size: body.size, held: body.held, cost: add(add(value.cost, body.cost), exactly(10)) }
      }
    }
  }

  #within<Result>(names: readonly (readonly [string, Facts])[], act: () => Result): Result {
    this.#locals.push(...names)
    const result = act()
    this.#locals.splice(this.#locals.length - names.length)
    return result
  }

  #select({ operand, field, isTest, isOptional }: Select): Estimated {
    const target = this.of(operand)
    if (isTest) return { cost: target.cost }
    // To the reference, `?.` is a call like any other.
    if (isOptional) return { cost: add(target.cost, exactly(1)) }
    const { kind } = this.#checked.typeOf(operand)
    const path = below(target, field)
    return { cost: kind === 'map' || kind === 'object' ? add(target.cost, exactly(1)) : target.cost, path }
  }

  #fold({ range, names: [first, second], accumulator, initial, condition, step, result }: Fold): Estimated {
    const over = this.of(range)
    const start = this.of(initial)
    const isList = over.held?.isList ?? this.#checked.typeOf(range).kind === 'list'
    const inside = (part: string, size: Range | undefined): Facts => ({ size, path: below(over, part) })
    const key = inside(isList ? '@indices' : '@keys', over.held?.key)
    const value = inside(isList ? '@items' : '@values', over.held?.value)
    const names: readonly (readonly [string, Facts])[] =
      second === undefined
        ? [[first, isList ? value : key]]
        : [
            [first, key],
            [second, value],
          ]
    return this.#within([[accumulator, start]], () => {
      const [loop, held] = this.#within(names, () => {
        const turn = this.of(step)
        return [add(this.of(condition).cost, turn.cost), turn.held] as const
      })
      const count = over.size ?? unknown
      const cost = sum([over.cost, start.cost, this.of(result).cost, times(count, loop)])
      return initial.kind === 'literal' ? { cost, size: start.size } : { cost, size: count, held }
    })
  }

  #call(call: Call): Estimated {
    const overloads = this.#checked.overloadsOf(call)
    const isMethod = overloads[0]?.isMethod === true
    const args = isMethod && call.target !== undefined ? [call.target, ...call.args] : call.args
    const given = args.map((arg) => ({
      ...this.of(arg),
      type: this.#checked.typeOf(arg),
      constant: arg.kind === 'literal' && typeof arg.value === 'bigint' ? Number(arg.value) : undefined,
    }))
    const [first, second, third] = given
    const before = sum(given.map(({ cost }) => cost))
    if (first === undefined) return { cost: exactly(1) }
    if (second !== undefined) {
      if (call.name === '_&&_' || call.name === '_||_') return { cost: { min: first.cost.min, max: before.max } }
      if (call.name === '_?_:_' && third !== undefined) {
        return {
          cost: add(first.cost, union(second.cost, third.cost)),
          size: union(second.size ?? unknown, third.size ?? unknown),
          held: both(second.held, third.held),
        }
      }
    }
    if (call.name === 'dyn') return { ...first, path: undefined, cost: add(before, exactly(1)) }
    const estimates = overloads.map((overload) => this.#overload(overload, given))
    const cost = estimates.map((estimate) => estimate.cost).reduce(union, { min: most, max: 0 })
    const known = estimates.flatMap(({ size }) => size ?? [])
    const found: Estimated = {
      cost: add(before, cost),
      size: known.length === 0 ? undefined : known.reduce(union),
      held: estimates.find(({ held }) => held !== undefined)?.held,
    }
    if (call.name !== '_[_]' || isOptionalType(first.type)) return found
    return { ...found, size: first.held?.value, path: below(first, first.type.kind === 'list' ? '@items' : '@values') }
  }

  /** The reference does not look at lists that stand in the text. */
  #itemSize({ path }: Facts = {}): Range {
    return (path === undefined ? undefined : this.#sizeAt([...path, '@items'])) ?? unknown
  }

  #overload(overload: Overload, given: readonly Argument[]): Estimated {
    const { name, cost, args } = overload
    const [first = unknown, second = unknown, third = unknown] = given.map(({ size }) => size ?? unknown)
    switch (cost) {
      case 'one': {
        if (name !== '_+_' || args[0]?.kind !== 'list') return { cost: exactly(1) }
        return { cost: exactly(1), size: add(first, second), held: both(given[0]?.held, given[1]?.held) }
      }
      case 'walk':
        return { cost: walk(first), size: resultSize(name, first) }
      case 'prefix':
        return { cost: walk(second) }
      case 'walkTwice': {
        const twice = scale(first, 2 * perCharacter)
        if (name === 'replace') return { cost: twice, size: replaced(first, second, third) }
        if (name !== 'split') return { cost: twice }
        return { cost: twice, size: { min: 0, max: unsigned(given[2]?.constant ?? first.max) } }
      }
      case 'walkBoth':
        return { cost: walk(add(first, second)), size: add(first, second) }
      case 'walkSmaller': {
        const compared = (name === '_==_' ? comparedLength(given) : undefined) ?? Math.min(first.max, second.max)
        return { cost: walk({ min: compared > 0 ? 1 : 0, max: compared }) }
      }
      case 'search':
        return { cost: times(walk(first), walk(second)) }
      case 'pattern':
        return {
          cost: times(walk(add(first, exactly(1))), scale(second, perPatternCharacter)),
          size: name === 'matches' ? undefined : { min: 0, max: first.max },
        }
      case 'format':
        return { cost: scale(walk(second), formatPatternLength * perPatternCharacter) }
      case 'items': {
        if (given[0]?.type.kind !== 'list') return { cost: walk(first) }
        const characters = holdsText(given[0].type) ? this.#itemSize(given[0]) : exactly(0)
        return { cost: times(first, add(exactly(1), walk(characters))) }
      }
      case 'contains':
        return { cost: second }
      case 'joined': {
        const item = given[0]?.type.kind === 'list' ? this.#itemSize(given[0]) : exactly(0)
        const separators =
          args.length === 1
            ? exactly(0)
            : times(second, { min: Math.max(0, first.min - 1), max: Math.max(0, first.max - 1) })
        const size = add(times(first, item), separators)
        return { cost: walk(size), size }
      }
      case 'product':
        return { cost: add(times(first, second), exactly(1)) }
      case 'productTwice':
        return { cost: add(scale(times(first, second), 2), exactly(1)) }
      case 'result':
      case 'levels':
      case 'pairs':
        return newList(overload, given)
      case 'check':
        return { cost: exactly(checkCost) }
      case 'selector':
        return { cost: sum([exactly(10), walk(second), scale(scale(second, 0.5), 50)]) }
      case 'containsIp':
      case 'containsCidr': {
        const text = args[1]?.kind === 'string' ? walk(second) : exactly(0)
        const compared = add(walk({ min: 8, max: 32 }), text)
        return { cost: cost === 'containsIp' ? compared : sum([compared, walk({ min: 4, max: 16 }), exactly(1)]) }
      }
    }
  }
}

/** The reference counts without a sign, so what would be negative is huge. */
const unsigned = (value: number): number => (value < 0 ? most : value)

const holdsText = (list: Type | undefined): boolean => ['string', 'bytes'].includes(list?.parameters[0]?.kind ?? '')

/** What counts as the length when two values of a library's type are compared; undefined for other values. */
function comparedLength([left, right]: readonly Argument[]): number | undefined {
  if (left?.type.kind !== 'opaque' || isOptionalType(left.type) || left.type.name !== right?.type.name) return undefined
  if (left.type.name === 'kubernetes.URL') return right.size?.max ?? 1
  return left.type.name === 'kubernetes.NamedFormat' ? formatLength : 1
}

/** A function that makes a list. The reference takes the number of its steps for the size of that list. */
function newList({ name, cost, args }: Overload, given: readonly Argument[]): Estimated {
  const made = (size: Range, each = 1): Estimated => ({ cost: add(scale(size, each), exactly(newListCost)), size })
  const numberAt = (at: number, otherwise: number): number => Math.max(0, given[at]?.constant ?? otherwise)
  const items = given[0]?.size ?? unknown
  if (cost === 'levels') return made(items, given.length === 1 ? 1 : numberAt(1, most))
  if (cost === 'pairs') {
    const keys = given.at(-1)?.size ?? unknown
    return made(times(keys, keys), pairCost(holdsText(args.at(-1))))
  }
  if (name === 'slice') return made(exactly(unsigned(numberAt(2, items.max) - numberAt(1, 0))))
  return made(name === 'lists.range' ? exactly(numberAt(0, most)) : items)
}

/** The sizes of several parts together; none at all is nothing. */
const sizes = (parts: readonly Facts[]): Range =>
  parts.length === 0 ? exactly(0) : parts.map(({ size }) => size ?? unknown).reduce(union)

function resultSize(name: string, size: Range): Range | undefined {
  switch (name) {
    case 'url':
    case 'lowerAscii':
    case 'upperAscii':
    case 'substring':
    case 'trim':
    case 'reverse':
      return size
    // A character has up to four bytes.
    case 'bytes':
      return { min: size.min, max: capped(size.max * 4) }
    case 'string':
      return { min: Math.floor(size.min / 4), max: size.max }
    // Each character may need a backslash.
    case 'strings.quote':
      return { min: size.min + 2, max: capped(size.max * 2 + 2) }
    default:
      return undefined
  }
}

/**
 * How long a text may be after a replacement: as many of the shortest parts as fit become the longest text, and the
 * other way round.
 */
function replaced(text: Range, from: Range, to: Range): Range {
  const longest =
    from.min === 0
      ? (text.max + 1) * to.max + text.max
      : to.max <= from.min
        ? text.max
        : Math.ceil(text.max / from.min) * to.max
  const shortest =
    from.max === 0
      ? (text.min + 1) * to.min + text.min
      : from.max <= to.min
        ? text.min
        : Math.ceil(text.min / from.max) * to.min
  return { min: capped(shortest), max: capped(longest) }
}
