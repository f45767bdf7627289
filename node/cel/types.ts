// The types of CEL, and when a value of one may stand where another is wanted. Types with parameters are matched by
// unification, as the reference does it. Source: the CEL language definition, "Gradual Type Checking".
import { typeDepthMost, typeStepsMost } from './limits.ts'
import { CelProblem } from './syntax.ts'

export type Kind =
  | 'null'
  | 'bool'
  | 'int'
  | 'uint'
  | 'double'
  | 'string'
  | 'bytes'
  | 'timestamp'
  | 'duration'
  | 'dyn'
  | 'error'
  | 'type'
  | 'list'
  | 'map'
  | 'object'
  | 'opaque'
  | 'parameter'

export interface Type {
  readonly kind: Kind
  /** As expressions and messages write it. */
  readonly name: string
  readonly parameters: readonly Type[]
  /** Of an object, by name. Read when asked for, since a schema may be deep. */
  readonly fields?: { readonly get: (name: string) => Type | undefined }
}

const simple = (kind: Kind, name: string = kind): Type => ({ kind, name, parameters: [] })

export const nullType = simple('null')
export const boolType = simple('bool')
export const intType = simple('int')
export const uintType = simple('uint')
export const doubleType = simple('double')
export const stringType = simple('string')
export const bytesType = simple('bytes')
export const timestampType = simple('timestamp')
export const durationType = simple('duration')
export const dynType = simple('dyn')
export const errorType = simple('error', '!error!')

export const listOf = (item: Type): Type => ({ kind: 'list', name: 'list', parameters: [item] })
export const mapOf = (key: Type, value: Type): Type => ({ kind: 'map', name: 'map', parameters: [key, value] })
export const typeOf = (type: Type): Type => ({ kind: 'type', name: 'type', parameters: [type] })
export const parameter = (name: string): Type => simple('parameter', name)
export const opaqueType = (name: string, ...parameters: readonly Type[]): Type => ({ kind: 'opaque', name, parameters })
export const optionalOf = (type: Type): Type => opaqueType('optional_type', type)
export const objectType = (name: string, fields: (name: string) => Type | undefined): Type => ({
  kind: 'object',
  name,
  parameters: [],
  fields: { get: fields },
})

export const isDynamic = ({ kind }: Type): boolean => kind === 'dyn' || kind === 'error'
export const isOptionalType = (type: Type): boolean => type.kind === 'opaque' && type.name === 'optional_type'

/** What an optional value holds, or the type itself. */
export const unwrapped = (type: Type): Type => (isOptionalType(type) ? (type.parameters[0] ?? dynType) : type)

/** As messages name it: `map(string, list(int))`. */
export const showType = ({ name, parameters }: Type): string =>
  parameters.length === 0 ? name : `${name}(${parameters.map(showType).join(', ')})`

export const isSameType = (a: Type, b: Type): boolean =>
  a === b ||
  (a.kind === b.kind &&
    a.name === b.name &&
    a.parameters.length === b.parameters.length &&
    a.parameters.every((part, at) => isSameType(part, b.parameters[at] ?? errorType)))

/** Whether the first says as much as the second or less. */
function isAsGeneral(a: Type, b: Type): boolean {
  if (a.kind === 'dyn' || a.kind === 'parameter') return true
  if (b.kind === 'dyn' || b.kind === 'parameter' || a.kind !== b.kind) return false
  if (a.kind === 'type') return true
  return (
    a.name === b.name &&
    a.parameters.length === b.parameters.length &&
    a.parameters.every((part, at) => isAsGeneral(part, b.parameters[at] ?? errorType))
  )
}

export const moreGeneral = (a: Type, b: Type): Type => (isAsGeneral(a, b) ? a : b)

const nullable: readonly Kind[] = ['null', 'opaque', 'object', 'timestamp', 'duration']

/** What is known of type parameters so far. Its methods throw a CelProblem beyond the limits on types. */
export class Substitutions {
  readonly #known = new Map<string, Type>()
  /** What the current call of `accept` has learnt. */
  readonly #tentative = new Map<string, Type>()
  #fresh = 0
  #steps = 0

  /** A parameter that nothing is known of. */
  fresh(): Type {
    return parameter(`_var${this.#fresh++}`)
  }

  /** Whether values of each type may stand where the other list wants them. What is learnt is kept only if all may. */
  accept(given: readonly Type[], wanted: readonly Type[]): boolean {
    if (given.length !== wanted.length) return false
    const isAccepted = given.every((type, at) => this.#isAssignable(type, wanted[at] ?? errorType, 0))
    if (isAccepted) for (const [name, type] of this.#tentative) this.#known.set(name, type)
    this.#tentative.clear()
    return isAccepted
  }

  /** Counts the parts of a type towards the limits, before anything else walks through it. */
  charge(type: Type, depth = 0): void {
    this.#step(depth)
    for (const part of type.parameters) this.charge(part, depth + 1)
  }

  /** The type with what is known put in; the rest is `dyn` if asked for. */
  resolve(type: Type, isFinal = false, depth = 0): Type {
    this.#step(depth)
    if (type.kind === 'parameter') {
      const known = this.#lookUp(type.name)
      return known === undefined ? (isFinal ? dynType : type) : this.resolve(known, isFinal, depth + 1)
    }
    if (type.parameters.length === 0) return type
    return { ...type, parameters: type.parameters.map((part) => this.resolve(part, isFinal, depth + 1)) }
  }

  #lookUp(name: string): Type | undefined {
    return this.#tentative.get(name) ?? this.#known.get(name)
  }

  #step(depth: number): void {
    if (++this.#steps > typeStepsMost || depth > typeDepthMost)
      throw new CelProblem('the types of the expression are too complex')
  }

  #isAssignable(given: Type, wanted: Type, depth: number): boolean {
    this.#step(depth)
    if (wanted.kind === 'parameter') {
      const { isPossible, isKnown } = this.#substitute(given, wanted, depth)
      if (isPossible || isKnown) return isPossible
    }
    if (given.kind === 'parameter') return this.#substitute(wanted, given, depth).isPossible
    if (isDynamic(given) || isDynamic(wanted)) return true
    if (given.kind === 'null') return nullable.includes(wanted.kind)
    if (wanted.kind === 'null') return nullable.includes(given.kind)
    if (given.kind !== wanted.kind) return false
    if (given.kind === 'type') return true
    return (
      given.name === wanted.name &&
      given.parameters.length === wanted.parameters.length &&
      given.parameters.every((part, at) => this.#isAssignable(part, wanted.parameters[at] ?? errorType, depth + 1))
    )
  }

  #substitute(type: Type, open: Type, depth: number): { readonly isPossible: boolean; readonly isKnown: boolean } {
    if (isSameType(type, open)) return { isPossible: true, isKnown: true }
    const known = this.#lookUp(open.name)
    if (known !== undefined) {
      if (isSameType(type, known)) return { isPossible: true, isKnown: true }
      if (!this.#isAssignable(type, known, depth + 1)) return { isPossible: false, isKnown: true }
      const general = moreGeneral(type, known)
      if (!this.#occurs(open, general, depth)) this.#tentative.set(open.name, general)
      return { isPossible: true, isKnown: true }
    }
    if (this.#occurs(open, type, depth)) return { isPossible: false, isKnown: false }
    this.#tentative.set(open.name, type)
    return { isPossible: true, isKnown: false }
  }

  #occurs(open: Type, within: Type, depth: number): boolean {
    this.#step(depth)
    if (isSameType(open, within)) return true
    if (within.kind !== 'parameter') return within.parameters.some((part) => this.#occurs(open, part, depth + 1))
    const known = this.#lookUp(within.name)
    return known !== undefined && this.#occurs(open, known, depth + 1)
  }
}
