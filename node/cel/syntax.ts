// The tree of an expression in CEL, as the parser makes it once macros are written out: a loop is a fold over its
// range.
// Source: the CEL language definition, "Syntax" and "Macros".
import { quotedLineMost } from './limits.ts'

/** Words without a meaning that may not be identifiers. */
export const reserved: readonly string[] = [
  'as',
  'break',
  'const',
  'continue',
  'else',
  'for',
  'function',
  'if',
  'import',
  'let',
  'loop',
  'package',
  'namespace',
  'return',
  'var',
  'void',
  'while',
]

/** All words that may not be identifiers. */
export const keywords: ReadonlySet<string> = new Set(['true', 'false', 'null', 'in', ...reserved])

/** A value that stands in the text. */
export type Constant = null | boolean | bigint | number | string | Uint8Array | { readonly uint: bigint }

interface Place {
  /** Offset in the text, where messages about this part point. */
  readonly at: number
}

export interface Literal extends Place {
  readonly kind: 'literal'
  readonly value: Constant
}
export interface Identifier extends Place {
  readonly kind: 'identifier'
  readonly name: string
}
/** `operand.field`; with `isTest` the question whether it is there, with `isOptional` an optional value. */
export interface Select extends Place {
  readonly kind: 'select'
  readonly operand: Expression
  readonly field: string
  readonly isTest: boolean
  readonly isOptional: boolean
}
/** Operators are calls too; their names are those of the language definition (`_+_`). */
export interface Call extends Place {
  readonly kind: 'call'
  readonly name: string
  readonly target: Expression | undefined
  readonly args: readonly Expression[]
}
export interface Item {
  readonly value: Expression
  readonly isOptional: boolean
}
export interface ListLiteral extends Place {
  readonly kind: 'list'
  readonly items: readonly Item[]
}
export interface Entry extends Item {
  readonly key: Expression
}
export interface MapLiteral extends Place {
  readonly kind: 'map'
  readonly entries: readonly Entry[]
}
export interface FieldValue extends Item, Place {
  readonly name: string
}
/** `Type{field: value}`. */
export interface StructLiteral extends Place {
  readonly kind: 'struct'
  readonly name: string
  readonly fields: readonly FieldValue[]
}
/** Walks through a range and computes `accumulator` anew at each step, as long as the condition holds. */
export interface Fold extends Place {
  readonly kind: 'fold'
  readonly range: Expression
  /** One name is each item or key; of two the first is the index or key, the second the value. */
  readonly names: readonly [string] | readonly [string, string]
  readonly accumulator: string
  readonly initial: Expression
  readonly condition: Expression
  readonly step: Expression
  readonly result: Expression
}
/** Gives a value a name; computed when it is first used. */
export interface Bind extends Place {
  readonly kind: 'bind'
  readonly name: string
  readonly value: Expression
  readonly body: Expression
}

export type Expression = Literal | Identifier | Select | Call | ListLiteral | MapLiteral | StructLiteral | Fold | Bind

/** The parts of an expression, in the order in which they are written. */
export function partsOf(expression: Expression): readonly Expression[] {
  switch (expression.kind) {
    case 'literal':
    case 'identifier':
      return []
    case 'select':
      return [expression.operand]
    case 'call':
      return expression.target === undefined ? expression.args : [expression.target, ...expression.args]
    case 'list':
      return expression.items.map(({ value }) => value)
    case 'map':
      return expression.entries.flatMap(({ key, value }) => [key, value])
    case 'struct':
      return expression.fields.map(({ value }) => value)
    case 'fold':
      return [expression.range, expression.initial, expression.condition, expression.step, expression.result]
    case 'bind':
      return [expression.value, expression.body]
  }
}

/** The names of `a.b.c`, if the expression is nothing else. */
export function dotted(expression: Expression): string | undefined {
  let fields = ''
  let part = expression
  while (part.kind === 'select' && !part.isTest && !part.isOptional) {
    fields = `.${part.field}${fields}`
    part = part.operand
  }
  return part.kind === 'identifier' ? part.name + fields : undefined
}

/** Names that a text cannot contain. */
export const accumulatorName = '@result'

/** Something is wrong with the text of an expression. */
export class CelProblem extends Error {
  override readonly name = 'CelProblem'
}

/** A message about a place, as the reference words it: the line, and a mark below. */
export function problemAt(text: string, at: number, message: string): string {
  if (text === '') return `ERROR: <input>:1:0: ${message}`
  const before = text.slice(0, at).split('\n')
  const column = [...(before.at(-1) ?? '')].length
  const line = text.split('\n')[before.length - 1] ?? ''
  const problem = `ERROR: <input>:${before.length}:${column + 1}: ${message}`
  return line.length > quotedLineMost ? problem : `${problem}\n | ${line}\n | ${'.'.repeat(column)}^`
}
