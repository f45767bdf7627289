// Calls that are another way to write something: questions whether a field is there, and loops. They are written out
// while the text is read.
// Source: the CEL language definition, "Macros"; the extensions for bindings, optional values and comprehensions with
// two variables.
import { accumulatorName } from './syntax.ts'
import type { Call, Constant, Expression, Fold, Identifier } from './syntax.ts'

type Fail = (at: number, message: string) => never

interface Found {
  readonly name: string
  readonly at: number
  readonly target: Expression | undefined
  readonly args: readonly Expression[]
}

/** What a macro stands for; undefined for any other call. */
export function expandMacro(call: Found, fail: Fail): Expression | undefined {
  const {
    name,
    target,
    args: [first, second, third, fourth, ...more],
    at,
  } = call
  if (first === undefined || more.length > 0) return undefined
  if (target === undefined) return name === 'has' && second === undefined ? presence(first, fail) : undefined
  if (second === undefined) return undefined
  const write = new Writer(call, target, fail)
  if (third === undefined) {
    switch (name) {
      case 'all':
      case 'exists':
      case 'exists_one':
      case 'existsOne':
        return write.question(name, [first], second)
      case 'filter':
        return write.list([first], second, first)
      case 'map':
        return write.list([first], undefined, second)
      case 'sortBy':
        return write.sorted(first, second)
      case 'optMap':
        return write.optional(first, second, true)
      case 'optFlatMap':
        return write.optional(first, second, false)
      default:
        return undefined
    }
  }
  if (name === 'bind' && target.kind === 'identifier' && target.name === 'cel' && fourth === undefined)
    return { kind: 'bind', at, name: write.nameOf(first), value: second, body: third }
  if (fourth === undefined && name === 'map') return write.list([first], second, third)
  // With two variables, a condition may stand before the last argument.
  const [condition, body] = fourth === undefined ? [undefined, third] : [third, fourth]
  switch (name) {
    case 'all':
    case 'exists':
    case 'exists_one':
    case 'existsOne':
      return fourth === undefined ? write.question(name, [first, second], third) : undefined
    case 'transformList':
      return write.list([first, second], condition, body)
    case 'transformMap':
      return write.map([first, second], condition, [first, body])
    case 'transformMapEntry':
      return write.map([first, second], condition, [body])
    default:
      return undefined
  }
}

function presence(argument: Expression, fail: Fail): Expression {
  if (argument.kind !== 'select' || argument.isTest) return fail(argument.at, 'invalid argument to has() macro')
  return { ...argument, isTest: true }
}

/** Writes what macros stand for, at the macro's place. */
class Writer {
  readonly #at: number
  readonly #range: Expression
  readonly #fail: Fail
  readonly #accumulator: Identifier

  constructor({ at }: Found, range: Expression, fail: Fail) {
    this.#at = at
    this.#range = range
    this.#fail = fail
    this.#accumulator = { kind: 'identifier', at, name: accumulatorName }
  }

  nameOf(argument: Expression): string {
    return argument.kind === 'identifier' ? argument.name : this.#fail(argument.at, 'argument is not an identifier')
  }

  #constant(value: Constant): Expression {
    return { kind: 'literal', at: this.#at, value }
  }

  #call(name: string, ...args: readonly Expression[]): Call {
    return { kind: 'call', at: this.#at, name, target: undefined, args }
  }

  #method(target: Expression, name: string): Call {
    return { kind: 'call', at: this.#at, name, target, args: [] }
  }

  #fold(
    [first, second]: readonly [Expression, Expression?],
    parts: Pick<Fold, 'initial' | 'condition' | 'step' | 'result'>,
  ): Fold {
    const one = this.nameOf(first)
    const names: Fold['names'] = second === undefined ? [one] : [one, this.nameOf(second)]
    if (names[0] === names[1]) this.#fail(second?.at ?? this.#at, `duplicate variable name: ${one}`)
    return { kind: 'fold', at: this.#at, range: this.#range, names, accumulator: accumulatorName, ...parts }
  }

  question(
    name: 'all' | 'exists' | 'exists_one' | 'existsOne',
    names: readonly [Expression, Expression?],
    predicate: Expression,
  ): Expression {
    const accumulator = this.#accumulator
    switch (name) {
      case 'all':
        return this.#fold(names, {
          initial: this.#constant(true),
          condition: this.#call('@not_strictly_false', accumulator),
          step: this.#call('_&&_', accumulator, predicate),
          result: accumulator,
        })
      case 'exists':
        return this.#fold(names, {
          initial: this.#constant(false),
          condition: this.#call('@not_strictly_false', this.#call('!_', accumulator)),
          step: this.#call('_||_', accumulator, predicate),
          result: accumulator,
        })
      case 'exists_one':
      case 'existsOne':
        return this.#fold(names, {
          initial: this.#constant(0n),
          condition: this.#constant(true),
          step: this.#call('_?_:_', predicate, this.#call('_+_', accumulator, this.#constant(1n)), accumulator),
          result: this.#call('_==_', accumulator, this.#constant(1n)),
        })
    }
  }

  #collected(
    names: readonly [Expression, Expression?],
    initial: Expression,
    condition: Expression | undefined,
    added: Expression,
  ): Fold {
    return this.#fold(names, {
      initial,
      condition: this.#constant(true),
      result: this.#accumulator,
      step: condition === undefined ? added : this.#call('_?_:_', condition, added, this.#accumulator),
    })
  }

  list(names: readonly [Expression, Expression?], condition: Expression | undefined, item: Expression): Fold {
    const made: Expression = { kind: 'list', at: this.#at, items: [{ value: item, isOptional: false }] }
    return this.#collected(
      names,
      { kind: 'list', at: this.#at, items: [] },
      condition,
      this.#call('_+_', this.#accumulator, made),
    )
  }

  map(
    names: readonly [Expression, Expression?],
    condition: Expression | undefined,
    inserted: readonly Expression[],
  ): Expression {
    return this.#collected(
      names,
      { kind: 'map', at: this.#at, entries: [] },
      condition,
      this.#call('cel.@mapInsert', this.#accumulator, ...inserted),
    )
  }

  /** The list beside the keys by which it is sorted. */
  sorted(name: Expression, key: Expression): Expression {
    const input: Identifier = { kind: 'identifier', at: this.#at, name: '@sorted' }
    const keys = { ...this.list([name], undefined, key), range: input }
    const body = { ...this.#method(input, '@sortByAssociatedKeys'), args: [keys] }
    return { kind: 'bind', at: this.#at, name: input.name, value: this.#range, body }
  }

  optional(name: Expression, body: Expression, isWrapped: boolean): Expression {
    const bound: Expression = {
      kind: 'bind',
      at: this.#at,
      name: this.nameOf(name),
      value: this.#method(this.#range, 'value'),
      body,
    }
    return this.#call(
      '_?_:_',
      this.#method(this.#range, 'hasValue'),
      isWrapped ? this.#call('optional.of', bound) : bound,
      this.#call('optional.none'),
    )
  }
}
