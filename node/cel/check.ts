// Finds the type of every part of an expression, and which overloads of a function its calls may mean. Messages are
// worded as the reference words them, since people search for them. Source: the CEL language definition, "Gradual Type
// Checking".
import type { Functions, Overload } from './functions.ts'
import { problemsMost } from './limits.ts'
import { dotted, problemAt } from './syntax.ts'
import type { Call, Constant, Expression, Fold, Select, StructLiteral } from './syntax.ts'
import {
  Substitutions,
  boolType,
  bytesType,
  doubleType,
  durationType,
  dynType,
  errorType,
  intType,
  isDynamic,
  isOptionalType,
  listOf,
  mapOf,
  moreGeneral,
  opaqueType,
  nullType,
  optionalOf,
  isSameType,
  showType,
  stringType,
  timestampType,
  typeOf,
  uintType,
  unwrapped,
} from './types.ts'
import type { Type } from './types.ts'
import { CelError } from './values.ts'

export interface Declarations {
  readonly functions: Functions
  readonly variables: ReadonlyMap<string, Type>
  /** The types of which an expression may make values, as `Name{field: value}`. */
  readonly structs?: (name: string) => Type | undefined
  /** Lists and maps may hold values of several types as they are written down; Kubernetes refuses that. */
  readonly hasMixedLiterals?: boolean
}

export interface Checked {
  readonly typeOf: (expression: Expression) => Type
  /** The overloads that a call may mean; all of its name where nothing was checked. */
  readonly overloadsOf: (call: Call) => readonly Overload[]
  /** What a name or a chain of names with dots stands for, if it is a variable or a type. */
  readonly referenceOf: (expression: Expression) => string | undefined
  readonly problems: readonly string[]
}

/** Names that stand for types, which are values. */
export const typeNames: ReadonlyMap<string, Type> = new Map([
  ['bool', boolType],
  ['int', intType],
  ['uint', uintType],
  ['double', doubleType],
  ['string', stringType],
  ['bytes', bytesType],
  ['list', listOf(dynType)],
  ['map', mapOf(dynType, dynType)],
  ['null_type', nullType],
  ['type', typeOf(dynType)],
  ['google.protobuf.Timestamp', timestampType],
  ['google.protobuf.Duration', durationType],
  ['optional_type', optionalOf(dynType)],
  ...['net.IP', 'net.CIDR', 'kubernetes.Quantity', 'kubernetes.URL', 'kubernetes.Semver', 'kubernetes.NamedFormat'].map(
    (name) => [name, opaqueType(name)] as const,
  ),
])

function typeOfConstant(value: Constant): Type {
  switch (typeof value) {
    case 'boolean':
      return boolType
    case 'bigint':
      return intType
    case 'number':
      return doubleType
    case 'string':
      return stringType
    case 'object':
      return value === null ? nullType : value instanceof Uint8Array ? bytesType : uintType
  }
}

/** Lists the mistakes of an expression in the result. Throws a CelProblem if its types are too complex to check. */
export function check(expression: Expression, text: string, declarations: Declarations): Checked {
  const checker = new Checker(text, declarations)
  checker.check(expression)
  return checker.result()
}

class Checker {
  readonly #text: string
  readonly #declarations: Declarations
  readonly #types = new Map<Expression, Type>()
  readonly #overloads = new Map<Call, readonly Overload[]>()
  readonly #references = new Map<Expression, string>()
  readonly #known = new Substitutions()
  readonly #problems: string[] = []
  /** Names that loops and bindings give, the innermost last. */
  readonly #locals: (readonly [string, Type])[] = []
  /** Whether lists and maps may hold values of several types here. */
  #isMixed: boolean

  constructor(text: string, declarations: Declarations) {
    this.#text = text
    this.#declarations = declarations
    this.#isMixed = declarations.hasMixedLiterals === true
  }

  result(): Checked {
    for (const [expression, type] of this.#types) this.#types.set(expression, this.#known.resolve(type, true))
    return {
      typeOf: (expression) => this.#types.get(expression) ?? dynType,
      overloadsOf: (call) => this.#overloads.get(call) ?? [],
      referenceOf: (expression) => this.#references.get(expression),
      problems: this.#problems,
    }
  }

  check(expression: Expression): Type {
    const type = this.#infer(expression)
    this.#known.charge(type)
    this.#types.set(expression, type)
    return type
  }

  #infer(expression: Expression): Type {
    switch (expression.kind) {
      case 'literal':
        return typeOfConstant(expression.value)
      case 'identifier':
        return this.#named(expression, expression.name) ?? this.#undeclared(expression.at, expression.name)
      case 'select':
        return this.#select(expression)
      case 'call':
        return this.#call(expression)
      case 'list':
        return listOf(this.#joined(expression.items.map(({ value, isOptional }) => [value, isOptional])))
      case 'map': {
        const keys = this.#joined(expression.entries.map(({ key }) => [key, false]))
        return mapOf(keys, this.#joined(expression.entries.map(({ value, isOptional }) => [value, isOptional])))
      }
      case 'struct':
        return this.#struct(expression)
      case 'fold':
        return this.#fold(expression)
      case 'bind':
        return this.#within([[expression.name, this.check(expression.value)]], () => this.check(expression.body))
    }
  }

  #say(at: number, message: string): Type {
    if (this.#problems.length < problemsMost) this.#problems.push(problemAt(this.#text, at, message))
    return errorType
  }

  #undeclared(at: number, name: string): Type {
    return this.#say(at, `undeclared reference to '${name}' (in container '')`)
  }

  #mismatch(at: number, wanted: Type, found: Type): Type {
    return this.#say(
      at,
      `expected type '${showType(this.#known.resolve(wanted, true))}' but found '${showType(this.#known.resolve(found, true))}'`,
    )
  }

  #within<Result>(names: readonly (readonly [string, Type])[], act: () => Result): Result {
    this.#locals.push(...names)
    const result = act()
    this.#locals.splice(this.#locals.length - names.length)
    return result
  }

  /** The type of a variable or of a type's name; undefined if it is neither. */
  #named(expression: Expression, name: string): Type | undefined {
    const local = this.#locals.findLast(([known]) => known === name)
    if (local !== undefined) return local[1]
    const type = typeNames.get(name)
    const declared = this.#declarations.variables.get(name) ?? (type === undefined ? undefined : typeOf(type))
    if (declared !== undefined) this.#references.set(expression, name)
    return declared
  }

  #select(expression: Select): Type {
    const name = dotted(expression)
    // A loop's variable is meant before a longer name.
    const isLocal = name !== undefined && this.#locals.some(([known]) => name.startsWith(`${known}.`))
    const declared = name === undefined || isLocal ? undefined : this.#named(expression, name)
    if (declared !== undefined) return declared
    const field = this.#fieldOf(expression.operand, expression.field, expression.at, expression.isOptional)
    return expression.isTest ? boolType : this.#known.resolve(field)
  }

  #fieldOf(operand: Expression, field: string, at: number, isOptional: boolean): Type {
    const found = this.#known.resolve(this.check(operand))
    const target = unwrapped(found)
    const type = this.#fieldType(target, field, at)
    return isOptional || isOptionalType(found) ? optionalOf(type) : type
  }

  #fieldType(target: Type, field: string, at: number): Type {
    switch (target.kind) {
      case 'map':
        return target.parameters[1] ?? dynType
      case 'object':
        return target.fields?.get(field) ?? this.#say(at, `undefined field '${field}'`)
      case 'parameter':
        this.#known.accept([dynType], [target])
        return dynType
      case 'dyn':
      case 'error':
        return dynType
      default:
        return this.#say(at, `type '${showType(target)}' does not support field selection`)
    }
  }

  #joined(parts: readonly (readonly [Expression, boolean])[]): Type {
    let joined: Type | undefined
    for (const [expression, isOptional] of parts) {
      const found = this.check(expression)
      if (isOptional && !isOptionalType(found) && !isDynamic(found))
        this.#mismatch(expression.at, optionalOf(found), found)
      const type = isOptional ? unwrapped(found) : found
      if (joined === undefined) joined = type
      else if (this.#known.accept([joined], [type])) joined = moreGeneral(joined, type)
      else joined = this.#isMixed ? dynType : this.#mismatch(expression.at, joined, type)
    }
    return joined ?? this.#known.fresh()
  }

  #struct({ at, name, fields }: StructLiteral): Type {
    const type = this.#declarations.structs?.(name)
    if (type === undefined) return this.#undeclared(at, name)
    for (const field of fields) {
      const found = this.check(field.value)
      const wanted = this.#fieldType(type, field.name, field.at)
      if (field.isOptional && !isOptionalType(found) && !isDynamic(found))
        this.#mismatch(field.value.at, optionalOf(found), found)
      const given = field.isOptional ? unwrapped(found) : found
      if (this.#known.accept([wanted], [given])) continue
      this.#say(
        field.at,
        `expected type of field '${field.name}' is '${showType(wanted)}' but provided type is '${showType(given)}'`,
      )
    }
    return type
  }

  #fold(expression: Fold): Type {
    const {
      range,
      names: [first, second],
      accumulator,
      initial,
      condition,
      step,
      result,
    } = expression
    const rangeType = this.#known.resolve(this.check(range))
    const initialType = this.check(initial)
    const [key, value] = this.#entryTypes(rangeType, range.at)
    const names: (readonly [string, Type])[] =
      second === undefined
        ? [[first, rangeType.kind === 'list' ? value : key]]
        : [
            [first, key],
            [second, value],
          ]
    return this.#within([[accumulator, initialType]], () => {
      this.#within(names, () => {
        this.#expect(condition, boolType)
        this.#expect(step, initialType)
      })
      return this.#known.resolve(this.check(result))
    })
  }

  #expect(expression: Expression, wanted: Type): void {
    const found = this.check(expression)
    if (!this.#known.accept([wanted], [found])) this.#mismatch(expression.at, wanted, found)
  }

  #entryTypes(range: Type, at: number): readonly [Type, Type] {
    const [first = dynType, second = dynType] = range.parameters
    switch (range.kind) {
      case 'list':
        return [intType, first]
      case 'map':
        return [first, second]
      case 'parameter':
        this.#known.accept([dynType], [range])
        return [dynType, dynType]
      case 'dyn':
      case 'error':
        return [dynType, dynType]
      default: {
        const type = this.#say(
          at,
          `expression of type '${showType(range)}' cannot be range of a comprehension (must be list, map, or dynamic)`,
        )
        return [type, type]
      }
    }
  }

  #call(call: Call): Type {
    const { target, name, args } = call
    // `a.b.c()` may be a function with dots in its name.
    const prefix = target === undefined ? undefined : dotted(target)
    const qualified = prefix === undefined ? undefined : this.#declarations.functions.get(`${prefix}.${name}`)
    const given = this.#checkArguments(name, args)
    if (qualified !== undefined) return this.#resolve(call, qualified, given, false)
    const functions = this.#declarations.functions.get(name)
    const all = target === undefined ? given : [this.check(target), ...given]
    return functions === undefined
      ? this.#undeclared(call.at, name)
      : this.#resolve(call, functions, all, target !== undefined)
  }

  /** What a text is made of may be of any types. */
  #checkArguments(name: string, args: readonly Expression[]): readonly Type[] {
    const before = this.#isMixed
    this.#isMixed ||= name === 'format'
    const types = args.map((arg) => this.check(arg))
    this.#isMixed = before
    return types
  }

  #resolve(call: Call, functions: readonly Overload[], given: readonly Type[], isMethod: boolean): Type {
    if (call.name === '_&&_' || call.name === '_||_') {
      this.#overloads.set(call, functions)
      const wrong = call.args.filter(
        (arg, at) =>
          !this.#known.accept([given[at] ?? errorType], [boolType]) &&
          this.#mismatch(arg.at, boolType, given[at] ?? errorType),
      )
      return wrong.length === 0 ? boolType : errorType
    }
    let result: Type | undefined
    const possible = functions.filter((overload) => {
      if (overload.isMethod !== isMethod) return false
      const { args, result: declared } = this.#instance(overload)
      if (!this.#known.accept(given, args)) return false
      const type = this.#known.resolve(declared)
      result = result === undefined || isSameType(result, type) ? type : dynType
      return true
    })
    this.#overloads.set(call, possible)
    if (result !== undefined) {
      this.#readLiteral(call, possible)
      return result
    }
    const [target, ...rest] = given.map((type) => showType(this.#known.resolve(type, true)))
    const shown = isMethod
      ? `${target}.(${rest.join(', ')})`
      : `(${[target, ...rest].filter((type) => type !== undefined).join(', ')})`
    return this.#say(
      call.at,
      `found no matching overload for '${functions[0]?.name ?? call.name}' applied to '${shown}'`,
    )
  }

  /** Patterns, times and durations that stand in the text are read at once, so that their author hears of mistakes. */
  #readLiteral(call: Call, overloads: readonly Overload[]): void {
    const literal = call.args.at(-1)
    if (
      literal?.kind !== 'literal' ||
      typeof literal.value !== 'string' ||
      !['matches', 'duration', 'timestamp'].includes(call.name)
    )
      return
    try {
      overloads[0]?.call(...(call.name === 'matches' ? ['', literal.value] : [literal.value]))
    } catch (error) {
      if (!(error instanceof CelError)) throw error
      this.#say(literal.at, `invalid ${call.name} argument`)
    }
  }

  /** The overload with parameters that nothing is known of yet. */
  #instance({ args, result }: Overload): { readonly args: readonly Type[]; readonly result: Type } {
    const fresh = new Map<string, Type>()
    const renew = (type: Type): Type => {
      if (type.kind === 'parameter') {
        return fresh.getOrInsertComputed(type.name, () => this.#known.fresh())
      }
      return type.parameters.length === 0 ? type : { ...type, parameters: type.parameters.map(renew) }
    }
    return { args: args.map(renew), result: renew(result) }
  }
}
