// Estimates what an expression may cost at most, from what is known of its variables: how long texts, lists and maps
// may be. Definitions whose rules may cost too much are refused by these numbers, so they must be the reference's,
// oddities included.
// Source: the reference's published cost model, checked against its own figures.
import type { Checked } from './check.ts'
import { checkCost, formatPatternLength, perCharacter, perPatternCharacter } from './costs.ts'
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

/** Tells how large a value may be that lies at a path: a variable, then fields, `@items`, `@keys` and `@values`. */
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

interface Estimated extends Facts {
  readonly cost: Range
}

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
    const type = this.#checked.typeOf(expression)
    const size = found.size ?? this.#sizeOfPath(found.path) ?? (isScalar(type) ? exactly(1) : undefined)
    return { ...found, size }
  }

  #sizeOfPath(path: readonly string[] | undefined): Range | undefined {
    return path === undefined || path.length === 0 ? undefined : this.#sizeAt(path)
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
      case 'identifier':
        return { ...this.#locals.findLast(([local]) => local === expression.name)?.[1], cost: exactly(1) }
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
        // What is bound counts as large as the variable that it is taken for by its name alone.
        const body = this.#within([[expression.name, { path: [expression.name] }]], () => this.of(expression.body))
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

  #select({ operand, field, isTest }: Select): Estimated {
    const target = this.of(operand)
    if (isTest) return { cost: target.cost }
    const { kind } = this.#checked.typeOf(operand)
    const path = target.path === undefined || target.path.length === 0 ? undefined : [...target.path, field]
    return { cost: kind === 'map' || kind === 'object' ? add(target.cost, exactly(1)) : target.cost, path }
  }

  #fold({ range, names: [first, second], accumulator, initial, condition, step, result }: Fold): Estimated {
    const over = this.of(range)
    const start = this.of(initial)
    const isList = over.held?.isList ?? this.#checked.typeOf(range).kind === 'list'
    const inside = (part: string, size: Range | undefined): Facts => ({ size, path: [...(over.path ?? []), part] })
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
    const given = args.map((arg) => this.of(arg))
    const types = args.map((arg) => this.#checked.typeOf(arg))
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
    const estimates = overloads.map((overload) => this.#overload(overload, given, types))
    const cost = estimates.map((estimate) => estimate.cost).reduce(union, { min: most, max: 0 })
    const known = estimates.flatMap(({ size }) => size ?? [])
    const found: Estimated = {
      cost: add(before, cost),
      size: known.length === 0 ? undefined : known.reduce(union),
      held: estimates[0]?.held,
    }
    if (call.name !== '_[_]') return found
    const { path } = first
    return {
      ...found,
      size: first.held?.value,
      path:
        path === undefined || path.length === 0
          ? undefined
          : [...path, types[0]?.kind === 'map' ? '@values' : '@items'],
    }
  }

  /** The reference does not look at lists that stand in the text. */
  #itemSize({ path }: Facts = {}): Range {
    return this.#sizeOfPath(path === undefined || path.length === 0 ? undefined : [...path, '@items']) ?? unknown
  }

  #overload({ name, cost, isMethod, args }: Overload, given: readonly Facts[], types: readonly Type[]): Estimated {
    const [first = unknown, second = unknown, third = unknown] = given.map(({ size }) => size ?? unknown)
    const walk = (size: Range): Range => scale(size, perCharacter)
    switch (cost) {
      case 'one': {
        if (name !== '_+_' || types[0]?.kind !== 'list') return { cost: exactly(1) }
        return { cost: exactly(1), size: add(first, second), held: both(given[0]?.held, given[1]?.held) }
      }
      case 'walk':
        return { cost: walk(first), size: resultSize(name, first) }
      case 'prefix':
        return { cost: walk(second) }
      case 'walkTwice':
        return {
          cost: scale(first, 2 * perCharacter),
          size:
            name === 'replace'
              ? replaced(first, second, third)
              : name === 'split'
                ? { min: 0, max: first.max }
                : undefined,
        }
      case 'walkBoth':
        return { cost: walk(add(first, second)), size: add(first, second) }
      case 'walkSmaller': {
        if (types[0]?.kind === 'opaque' && !isOptionalType(types[0])) return { cost: exactly(1) }
        const smaller = Math.min(first.max, second.max)
        return { cost: walk({ min: smaller > 0 ? 1 : 0, max: smaller }) }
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
        if (types[0]?.kind === 'string') return { cost: walk(first) }
        const item = types[0]?.parameters[0]?.kind
        const itemSize = this.#itemSize(given[0])
        return {
          cost: times(first, item === 'string' || item === 'bytes' ? add(exactly(1), walk(itemSize)) : exactly(1)),
        }
      }
      case 'contains':
        return { cost: second }
      case 'joined': {
        const item = this.#itemSize(given[0])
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
        return { cost: add(unknown, exactly(1)), size: unknown }
      case 'check':
        return { cost: exactly(checkCost) }
      case 'selector':
        return { cost: sum([exactly(10), walk(second), scale(scale(second, 0.5), 50)]) }
      case 'containsIp':
      case 'containsCidr': {
        const text = isMethod && types[1]?.kind === 'string' ? walk(second) : exactly(0)
        const compared = add(walk({ min: 8, max: 32 }), text)
        return { cost: cost === 'containsIp' ? compared : sum([compared, walk({ min: 4, max: 16 }), exactly(1)]) }
      }
    }
  }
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
