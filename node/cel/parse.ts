// Reads the text of an expression into its tree. Recursive descent with a step for each strength of operators; calls
// that are macros are written out at once. Source: the CEL language definition, "Syntax".
import { depthMost, textMost, treeDepthMost, treePartsMost } from './limits.ts'
import { expandMacro } from './macros.ts'
import { scan } from './scan.ts'
import type { Token } from './scan.ts'
import { CelProblem, dotted, partsOf, problemAt, reserved } from './syntax.ts'
import type { Constant, Entry, Expression, FieldValue, Item } from './syntax.ts'

/** Operators between two expressions, the weakest first. Those of a line are read from the left. */
const binary: readonly (readonly string[])[] = [
  ['||'],
  ['&&'],
  ['<', '<=', '>=', '>', '==', '!=', 'in'],
  ['+', '-'],
  ['*', '/', '%'],
]

/** What an expression can begin with, as the reference lists it. */
const expressionStarts =
  "{'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}"

const largestInt = 2n ** 63n
const largestUint = 2n ** 64n

export const operatorName = (sign: string): string => (sign === 'in' ? '@in' : `_${sign}_`)

/** Reads an expression. Throws what is wrong with it. */
export function parse(text: string): Expression {
  if (text.length > textMost) throw new CelProblem(`the expression is longer than ${textMost} characters`)
  const tree = new Parser(text).whole()
  checkSize(tree, text)
  return tree
}

function checkSize(tree: Expression, text: string): void {
  let parts = 0
  const visit = (part: Expression, depth: number): void => {
    if (depth > treeDepthMost)
      throw new CelProblem(problemAt(text, part.at, `expression recursion limit exceeded: ${treeDepthMost}`))
    if (++parts > treePartsMost)
      throw new CelProblem(`the expression has more than ${treePartsMost} parts once its macros are expanded`)
    for (const inner of partsOf(part)) visit(inner, depth + 1)
  }
  visit(tree, 1)
}

/** An operator of a chain, with the operand on its right. */
interface Link {
  readonly at: number
  readonly name: string
  readonly right: Expression
}

function joined(left: Expression, { at, name, right }: Link): Expression {
  return { kind: 'call', at, name, target: undefined, args: [left, right] }
}

/** A chain of an associative operator as a shallow tree, so that it may have any length. */
function balanced(first: Expression, links: readonly Link[]): Expression {
  const middle = Math.floor(links.length / 2)
  const link = links[middle]
  if (link === undefined) return first
  const left = balanced(first, links.slice(0, middle))
  const right = balanced(link.right, links.slice(middle + 1))
  return joined(left, { ...link, right })
}

class Parser {
  readonly #text: string
  readonly #tokens: readonly Token[]
  #next = 0
  #depth = 0

  constructor(text: string) {
    this.#text = text
    this.#tokens = scan(text)
  }

  whole(): Expression {
    const expression = this.#expression()
    const rest = this.#take()
    if (rest.kind === 'end') return expression
    return this.#unexpected(rest, '<EOF>', this.#peek().kind === 'end' ? 'extraneous' : 'mismatched')
  }

  #peek(): Token {
    return this.#tokens[this.#next] ?? { kind: 'end', at: this.#text.length }
  }

  #take(): Token {
    const token = this.#peek()
    this.#next++
    return token
  }

  #isNext(sign: string): boolean {
    const token = this.#peek()
    return token.kind === 'sign' && token.text === sign
  }

  #skip(sign: string): boolean {
    const is = this.#isNext(sign)
    if (is) this.#next++
    return is
  }

  #expect(sign: string): number {
    const token = this.#take()
    return token.kind === 'sign' && token.text === sign ? token.at : this.#unexpected(token, `'${sign}'`)
  }

  #fail(at: number, message: string): never {
    throw new CelProblem(problemAt(this.#text, at, message))
  }

  #unexpected(token: Token, wanted = expressionStarts, sort = 'mismatched'): never {
    const shown =
      token.kind === 'end'
        ? '<EOF>'
        : token.kind === 'constant'
          ? this.#text.slice(token.at).split(/\s/)[0]
          : token.text
    return this.#fail(token.at, `Syntax error: ${sort} input '${shown}' expecting ${wanted}`)
  }

  #expression(): Expression {
    if (++this.#depth > depthMost) this.#fail(this.#peek().at, `expression recursion limit exceeded: ${depthMost}`)
    const condition = this.#binary(0)
    const { at } = this.#peek()
    if (!this.#skip('?')) {
      this.#depth--
      return condition
    }
    const yes = this.#binary(0)
    this.#expect(':')
    const no = this.#expression()
    this.#depth--
    return { kind: 'call', at, name: '_?_:_', target: undefined, args: [condition, yes, no] }
  }

  #binary(level: number): Expression {
    const signs = binary[level]
    if (signs === undefined) return this.#unary()
    const first = this.#binary(level + 1)
    const links: Link[] = []
    for (let token = this.#peek(); token.kind === 'sign' && signs.includes(token.text); token = this.#peek()) {
      this.#next++
      links.push({ at: token.at, name: operatorName(token.text), right: this.#binary(level + 1) })
    }
    const isLogical = signs.includes('||') || signs.includes('&&')
    return isLogical ? balanced(first, links) : links.reduce(joined, first)
  }

  #unary(): Expression {
    const { at } = this.#peek()
    const sign = this.#isNext('!') ? '!' : this.#isNext('-') ? '-' : undefined
    if (sign === undefined) return this.#member(this.#primary())
    let count = 0
    while (this.#skip(sign)) count++
    // A minus belongs to a number that follows it, so that the least integer can be written.
    const number = this.#peek()
    if (
      sign === '-' &&
      number.kind === 'constant' &&
      (typeof number.value === 'bigint' || typeof number.value === 'number')
    ) {
      this.#next++
      count--
      return this.#times(
        count,
        sign,
        at,
        this.#member({ kind: 'literal', at, value: this.#inRange(-number.value, at) }),
      )
    }
    return this.#times(count, sign, at, this.#member(this.#primary()))
  }

  /** Signs that stand twice cancel each other. */
  #times(count: number, sign: '!' | '-', at: number, operand: Expression): Expression {
    return count % 2 === 0
      ? operand
      : { kind: 'call', at, name: sign === '!' ? '!_' : '-_', target: undefined, args: [operand] }
  }

  #inRange(value: Constant, at: number): Constant {
    if (typeof value === 'bigint' && (value >= largestInt || value < -largestInt))
      this.#fail(at, 'Syntax error: invalid int literal')
    if (typeof value === 'object' && value !== null && 'uint' in value && value.uint >= largestUint)
      this.#fail(at, 'Syntax error: invalid uint literal')
    return value
  }

  #member(start: Expression): Expression {
    let operand = start
    for (;;) {
      const { at } = this.#peek()
      if (this.#skip('.')) {
        const isOptional = this.#skip('?')
        const name = this.#take()
        if (name.kind !== 'name' && name.kind !== 'quotedName') return this.#unexpected(name, 'IDENTIFIER')
        const open = this.#peek().at
        if (name.kind === 'name' && !isOptional && this.#skip('('))
          operand = this.#called(name.text, open, operand, this.#expressions(')'))
        else operand = { kind: 'select', at, operand, field: name.text, isTest: false, isOptional }
      } else if (this.#skip('[')) {
        const name = this.#skip('?') ? '_[?_]' : '_[_]'
        const index = this.#expression()
        this.#expect(']')
        operand = { kind: 'call', at, name, target: undefined, args: [operand, index] }
      } else {
        const name = this.#isNext('{') ? dotted(operand) : undefined
        if (name === undefined) return operand
        this.#next++
        operand = { kind: 'struct', at, name, fields: this.#fields() }
      }
    }
  }

  #called(name: string, at: number, target: Expression | undefined, args: readonly Expression[]): Expression {
    const written = expandMacro({ name, at, target, args }, (place, message) => this.#fail(place, message))
    return written ?? { kind: 'call', at, name, target, args }
  }

  #primary(): Expression {
    const token = this.#take()
    switch (token.kind) {
      case 'constant':
        return { kind: 'literal', at: token.at, value: this.#inRange(token.value, token.at) }
      case 'name':
        return this.#named(token.text, token.at)
      case 'sign': {
        if (token.text === '(') {
          const inner = this.#expression()
          this.#expect(')')
          return inner
        }
        if (token.text === '[') return { kind: 'list', at: token.at, items: this.#items() }
        if (token.text === '{') return { kind: 'map', at: token.at, entries: this.#entries() }
        // A leading dot names what the expression itself did not.
        const name = this.#peek()
        if (token.text === '.' && name.kind === 'name') {
          this.#next++
          return this.#named(name.text, token.at)
        }
        return this.#unexpected(token)
      }
      case 'quotedName':
      case 'end':
        return this.#unexpected(token)
    }
  }

  #named(name: string, at: number): Expression {
    if (reserved.includes(name)) this.#fail(at, `reserved identifier: ${name}`)
    const open = this.#peek().at
    return this.#skip('(')
      ? this.#called(name, open, undefined, this.#expressions(')'))
      : { kind: 'identifier', at, name }
  }

  #expressions(end: string): readonly Expression[] {
    const expressions: Expression[] = []
    if (this.#peek().kind === 'end')
      this.#unexpected(this.#peek(), expressionStarts.replace("'(', ", `'(', '${end}', `))
    while (!this.#skip(end)) {
      if (expressions.length > 0) this.#expect(',')
      expressions.push(this.#expression())
    }
    return expressions
  }

  #items(): readonly Item[] {
    const items: Item[] = []
    while (!this.#skip(']')) {
      const isOptional = this.#skip('?')
      items.push({ isOptional, value: this.#expression() })
      if (!this.#isNext(']')) this.#expect(',')
    }
    return items
  }

  #fields(): readonly FieldValue[] {
    const fields: FieldValue[] = []
    while (!this.#skip('}')) {
      const isOptional = this.#skip('?')
      const name = this.#take()
      if (name.kind !== 'name' && name.kind !== 'quotedName') return this.#unexpected(name, 'IDENTIFIER')
      const at = this.#expect(':')
      fields.push({ at, isOptional, name: name.text, value: this.#expression() })
      if (!this.#isNext('}')) this.#expect(',')
    }
    return fields
  }

  #entries(): readonly Entry[] {
    const entries: Entry[] = []
    while (!this.#skip('}')) {
      const isOptional = this.#skip('?')
      const key = this.#expression()
      this.#expect(':')
      entries.push({ isOptional, key, value: this.#expression() })
      if (!this.#isNext('}')) this.#expect(',')
    }
    return entries
  }
}
