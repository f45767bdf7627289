// Makes a function of a checked expression. Each part becomes a closure, which counts what it costs while it runs, in
// the reference's units. Where types are not known before, the first overload that fits the values is taken.
import type { Checked } from './check.ts'
import { costOf, costOfResult } from './costs.ts'
import type { Overload } from './functions.ts'
import { callCostMost } from './limits.ts'
import { found } from './standard.ts'
import type { Call, Constant, Expression, Fold, ListLiteral, MapLiteral, Select, StructLiteral } from './syntax.ts'
import type { Type } from './types.ts'
import {
  CelError,
  CelMap,
  MapValue,
  Optional,
  StructValue,
  TypeValue,
  Uint,
  fits,
  isList,
  noOverload,
  nothing,
} from './values.ts'
import type { Value } from './values.ts'
import { countItems, metered, stepsPerCost } from './work.ts'

export type Variables = (name: string) => Value | undefined

/** One evaluation: names with their values, and what it has cost. */
class Run {
  readonly variables: Variables
  readonly costMost: number
  #paid = 0
  #steps = 0
  /** What loops and bindings name, the innermost last. */
  readonly locals: (() => Value)[] = []

  constructor(variables: Variables, costMost: number) {
    this.variables = variables
    this.costMost = costMost
  }

  /** The reference's cost, unless the work was far more than that accounts for. */
  get cost(): number {
    return Math.max(this.#paid, Math.floor(this.#steps / stepsPerCost))
  }

  pay(cost: number): void {
    this.#paid += cost
    this.#checkLimit()
  }

  count(steps: number): void {
    this.#steps += steps
    this.#checkLimit()
  }

  #checkLimit(): void {
    if (this.cost > this.costMost) throw new CostExceeded('operation cancelled: actual cost limit exceeded')
  }
}

/** No `||` may hide that an evaluation was ended. */
export class CostExceeded extends CelError {}

type Step = (run: Run) => Value

export interface Result {
  readonly value: Value
  readonly cost: number
}

/**
 * Throws a CelError if the expression cannot be evaluated with these variables. `spent` is told what it has cost, in
 * that case too.
 */
export type Program = (variables: Variables, costMost?: number, spent?: (cost: number) => void) => Result

export function compile(expression: Expression, checked: Checked, typeNames: ReadonlyMap<string, Type>): Program {
  const step = new Compiler(checked, typeNames).step(expression)
  return (variables, costMost = callCostMost, spent = () => undefined) => {
    const run = new Run(variables, costMost)
    try {
      const value = metered(
        (steps) => run.count(steps),
        () => step(run),
      )
      return { value, cost: run.cost }
    } finally {
      spent(run.cost)
    }
  }
}

const truth = (value: Value): boolean => {
  if (typeof value !== 'boolean') throw noOverload()
  return value
}

const constantValue = (value: Constant): Value =>
  typeof value === 'object' && value !== null && 'uint' in value ? new Uint(value.uint) : value

class Compiler {
  readonly #checked: Checked
  readonly #typeNames: ReadonlyMap<string, Type>
  readonly #locals: string[] = []

  constructor(checked: Checked, typeNames: ReadonlyMap<string, Type>) {
    this.#checked = checked
    this.#typeNames = typeNames
  }

  step(expression: Expression): Step {
    const reference = this.#checked.referenceOf(expression)
    if (reference !== undefined) return this.#variable(reference)
    switch (expression.kind) {
      case 'literal': {
        const value = constantValue(expression.value)
        return () => {
          countItems(1)
          return value
        }
      }
      case 'identifier':
        return this.#named(expression.name)
      case 'select':
        return this.#select(expression)
      case 'call':
        return this.#call(expression)
      case 'list':
        return this.#list(expression)
      case 'map':
        return this.#map(expression)
      case 'struct':
        return this.#struct(expression)
      case 'fold':
        return this.#fold(expression)
      case 'bind': {
        const value = inScope(this.step(expression.value), this.#locals.length)
        return this.#within([expression.name], () => {
          const body = this.step(expression.body)
          return (run) => {
            let known: Value | undefined
            run.locals.push(() => (known ??= value(run)))
            try {
              return body(run)
            } finally {
              run.locals.pop()
            }
          }
        })
      }
    }
  }

  #within<Made>(names: readonly string[], make: () => Made): Made {
    this.#locals.push(...names)
    const made = make()
    this.#locals.splice(this.#locals.length - names.length)
    return made
  }

  #variable(name: string): Step {
    const type = this.#typeNames.get(name)
    const constant = type === undefined ? undefined : new TypeValue(type)
    return (run) => {
      run.pay(1)
      const given = run.variables(name)
      const value = given === undefined ? constant : given
      if (value === undefined) throw new CelError(`no such attribute(s): ${name}`)
      return value
    }
  }

  #named(name: string): Step {
    const at = this.#locals.lastIndexOf(name)
    if (at === -1) return this.#variable(name)
    return (run) => {
      run.pay(1)
      const read = run.locals[at]
      if (read === undefined) throw noOverload()
      return read()
    }
  }

  #select({ operand, field, isTest, isOptional }: Select): Step {
    const target = this.step(operand)
    return (run) => {
      const given = target(run)
      if (!isTest) run.pay(1)
      const isWrapped = given instanceof Optional
      const inner = isWrapped ? given.value : given
      if (inner === undefined) return isTest ? false : nothing
      if (!(inner instanceof CelMap)) throw noOverload()
      const value = inner.get(field)
      if (isTest) return value !== undefined
      if (isOptional || isWrapped) return value === undefined ? nothing : new Optional(value)
      if (value === undefined) throw new CelError(`no such key: ${field}`)
      return value
    }
  }

  #list({ items }: ListLiteral): Step {
    const steps = items.map(({ value, isOptional }) => ({ step: this.step(value), isOptional }))
    return (run) => {
      run.pay(10)
      const list: Value[] = []
      for (const { step, isOptional } of steps) {
        const value = isOptional ? present(step(run)) : step(run)
        if (value !== undefined) list.push(value)
      }
      return list
    }
  }

  #map({ entries }: MapLiteral): Step {
    const steps = entries.map(({ key, value, isOptional }) => ({
      key: this.step(key),
      value: this.step(value),
      isOptional,
    }))
    return (run) => {
      run.pay(30)
      const map = new MapValue()
      for (const { key, value: step, isOptional } of steps) {
        const at = key(run)
        const value = isOptional ? present(step(run)) : step(run)
        if (value !== undefined) map.insert(at, value)
      }
      return map
    }
  }

  #struct({ name, fields }: StructLiteral): Step {
    // Of a field that is named twice the last value holds.
    const steps = new Map(
      fields.map((field) => [field.name, { step: this.step(field.value), isOptional: field.isOptional }]),
    )
    return (run) => {
      run.pay(40)
      const struct = new StructValue(name)
      for (const [field, { step, isOptional }] of steps) {
        const value = isOptional ? present(step(run)) : step(run)
        if (value !== undefined) struct.insert(field, value)
      }
      return struct
    }
  }

  #call(call: Call): Step {
    const [first, second, third] = call.args
    if (call.target === undefined && first !== undefined) {
      if (call.name === '@not_strictly_false') return notStrictlyFalse(this.step(first))
      if (second !== undefined) {
        if (call.name === '_&&_') return either(this.step(first), this.step(second), false)
        if (call.name === '_||_') return either(this.step(first), this.step(second), true)
        if (call.name === '_?_:_' && third !== undefined) {
          const [condition, yes, no] = [this.step(first), this.step(second), this.step(third)]
          return (run) => (truth(condition(run)) ? yes : no)(run)
        }
      }
    }
    const overloads = this.#checked.overloadsOf(call)
    // A name with dots is no value that a method is called on.
    const isMethod = overloads[0]?.isMethod === true
    const args = (isMethod && call.target !== undefined ? [call.target, ...call.args] : call.args).map((arg) =>
      this.step(arg),
    )
    return (run) => {
      const values = args.map((arg) => arg(run))
      // An index of any type of number will do if its type was not known before.
      if (call.name === '_[_]' && !(values[0] instanceof Optional)) {
        run.pay(1)
        return found(values[0] ?? null, values[1] ?? null)
      }
      const overload = choose(overloads, values)
      // Paid first, so that a call beyond the limit never starts, and one that fails is not free.
      run.pay(costOf(overload.cost, values))
      const result = overload.call(...values)
      run.pay(costOfResult(overload.cost, result))
      return result
    }
  }

  #fold(fold: Fold): Step {
    const { names, accumulator, condition, step } = fold
    const range = this.step(fold.range)
    const initial = this.step(fold.initial)
    const added = addedBy(step, accumulator)
    return this.#within([accumulator], () => {
      const inner = this.#within(names, () => ({
        condition: condition.kind === 'literal' ? undefined : this.step(condition),
        step: this.step(added?.value ?? step),
        filter: added?.filter === undefined ? undefined : this.step(added.filter),
      }))
      const result = this.step(fold.result)
      const run: Step = (state) => {
        const over = range(state)
        const start = initial(state)
        // What a loop collects is its own, so it is added to in place.
        const collected: Value[] | undefined = added === undefined ? undefined : []
        let held: () => Value = () => collected ?? start
        state.locals.push(() => held())
        try {
          for (const [first, second] of stepsThrough(over, names.length)) {
            countItems(1)
            state.locals.push(() => first)
            if (names.length === 2) state.locals.push(() => second)
            try {
              if (inner.condition !== undefined && inner.condition(state) === false) break
              if (collected === undefined) held = settle(inner.step, state, inner.condition !== undefined)
              else if (inner.filter === undefined || truth(inner.filter(state))) {
                state.pay(collectCost)
                collected.push(inner.step(state))
              }
            } finally {
              state.locals.splice(state.locals.length - names.length)
            }
          }
          return result(state)
        } finally {
          state.locals.pop()
        }
      }
      return run
    })
  }
}

/** A bound value is computed at its first use, where more names may exist than the `count` that it was compiled for. */
function inScope(step: Step, count: number): Step {
  return (run) => {
    const inner = run.locals.splice(count)
    try {
      return step(run)
    } finally {
      run.locals.push(...inner)
    }
  }
}

/** A list of one that is made and joined. */
const collectCost = 12

/** `accumulator + [value]`, with or without a condition before it. */
function addedBy(
  step: Expression,
  accumulator: string,
): { readonly filter: Expression | undefined; readonly value: Expression } | undefined {
  if (step.kind !== 'call') return undefined
  const [first, second, third] = step.args
  if (
    step.name === '_?_:_' &&
    first !== undefined &&
    second !== undefined &&
    third?.kind === 'identifier' &&
    third.name === accumulator
  ) {
    const added = addedBy(second, accumulator)
    return added === undefined ? undefined : { filter: first, value: added.value }
  }
  if (step.name !== '_+_' || first?.kind !== 'identifier' || first.name !== accumulator || second?.kind !== 'list')
    return undefined
  const [item] = second.items
  return item === undefined ? undefined : { filter: undefined, value: item.value }
}

/** The new value; in `all` and `exists` an error is kept until a later item decides without it. */
function settle(step: Step, run: Run, mayFail: boolean): () => Value {
  try {
    const value = step(run)
    return () => value
  } catch (error) {
    if (!mayFail || !(error instanceof CelError) || error instanceof CostExceeded) throw error
    return () => {
      throw error
    }
  }
}

function* stepsThrough(range: Value, names: number): Iterable<readonly [Value, Value]> {
  if (isList(range)) for (const [at, item] of range.entries()) yield names === 1 ? [item, item] : [BigInt(at), item]
  else if (range instanceof CelMap) yield* range.entries()
  else throw noOverload()
}

function present(value: Value): Value | undefined {
  if (!(value instanceof Optional)) throw noOverload()
  return value.value
}

function choose(overloads: readonly Overload[], values: readonly Value[]): Overload {
  for (const overload of overloads)
    if (overload.args.length === values.length && overload.args.every((type, at) => fits(values[at] ?? null, type)))
      return overload
  throw noOverload()
}

/** An error beside a value that decides does not matter, whichever comes first. */
function either(left: Step, right: Step, decisive: boolean): Step {
  return (run) => {
    let failure: unknown
    try {
      if (truth(left(run)) === decisive) return decisive
    } catch (error) {
      if (!(error instanceof CelError) || error instanceof CostExceeded) throw error
      failure = error
    }
    const value = truth(right(run))
    if (value === decisive || failure === undefined) return value
    throw failure
  }
}

const notStrictlyFalse =
  (step: Step): Step =>
  (run) => {
    run.pay(1)
    try {
      return step(run) !== false
    } catch (error) {
      if (!(error instanceof CelError) || error instanceof CostExceeded) throw error
      return true
    }
  }
