// Cuts the text of an expression into words. Source: the CEL language definition, "Syntax".
import { CelProblem, problemAt } from './syntax.ts'
import type { Constant } from './syntax.ts'

export type Token =
  | { readonly kind: 'constant'; readonly at: number; readonly value: Constant }
  /** A name; one in backquotes may only follow a dot. */
  | { readonly kind: 'name' | 'quotedName'; readonly at: number; readonly text: string }
  | { readonly kind: 'sign'; readonly at: number; readonly text: string }
  | { readonly kind: 'end'; readonly at: number }

const space = /(?:[\t\n\f\r ]|\/\/[^\n]*)+/y
const numbers =
  /(0x[0-9a-fA-F]+|\d+)([uU])|(\d+\.\d+(?:[eE][+-]?\d+)?|\d+[eE][+-]?\d+|\.\d+(?:[eE][+-]?\d+)?)|(0x[0-9a-fA-F]+|\d+)/y
const strings = /([bB]?[rR]?|[rR][bB])("""|'''|"|')/y
const names = /[A-Za-z_][A-Za-z0-9_]*/y
const quotedNames = /`([A-Za-z0-9_./\- ]+)`/y
const signs = /==|!=|<=|>=|&&|\|\||[[\]{}().,\-!?:+*/%<>]/y
const escapes =
  /\\(?:([abfnrtv"'\\?`])|([0-3][0-7]{2})|[xX]([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|([^]?))/g

const escapeCodes: { readonly [letter: string]: string } = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
}

/** The words of a text. A minus before a number is a sign of its own. */
export function scan(text: string): readonly Token[] {
  const tokens: Token[] = []
  let at = 0
  const next = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = at
    const found = pattern.exec(text)
    if (found !== null) at = pattern.lastIndex
    return found
  }
  for (;;) {
    next(space)
    const start = at
    if (start >= text.length) return [...tokens, { kind: 'end', at: start }]
    const number = next(numbers)
    if (number !== null) {
      tokens.push({ kind: 'constant', at: start, value: numberOf(number) })
      continue
    }
    const quote = next(strings)
    if (quote !== null) {
      const { value, end } = readString(text, at, quote)
      tokens.push({ kind: 'constant', at: start, value })
      at = end
      continue
    }
    const name = next(names)
    const quoted = name === null ? next(quotedNames) : null
    const sign = name === null && quoted === null ? next(signs) : null
    if (name !== null) tokens.push(word(name[0], start))
    else if (quoted !== null) tokens.push({ kind: 'quotedName', at: start, text: quoted[1] ?? '' })
    else if (sign !== null) tokens.push({ kind: 'sign', at: start, text: sign[0] })
    else
      throw new CelProblem(
        problemAt(
          text,
          start,
          `Syntax error: token recognition error at: '${String.fromCodePoint(text.codePointAt(start) ?? 0)}'`,
        ),
      )
  }
}

const constants = new Map<string, Constant>([
  ['true', true],
  ['false', false],
  ['null', null],
])

function word(text: string, at: number): Token {
  const constant = constants.get(text)
  if (constant !== undefined) return { kind: 'constant', at, value: constant }
  return text === 'in' ? { kind: 'sign', at, text } : { kind: 'name', at, text }
}

function numberOf([, uint, , double, int]: RegExpExecArray): Constant {
  if (uint !== undefined) return { uint: BigInt(uint) }
  return double === undefined ? BigInt(int ?? '0') : Number(double)
}

function readString(
  text: string,
  from: number,
  [, prefix = '', quote = '"']: RegExpExecArray,
): { readonly value: Constant; readonly end: number } {
  const isRaw = /r/i.test(prefix)
  const isBytes = /b/i.test(prefix)
  let end = from
  while (!text.startsWith(quote, end)) {
    if (end >= text.length || (quote.length === 1 && /[\n\r]/.test(text[end] ?? '')))
      throw new CelProblem(
        problemAt(text, from - quote.length - prefix.length, 'Syntax error: the string does not end'),
      )
    end += !isRaw && text[end] === '\\' ? 2 : 1
  }
  // Line ends count as one character however the text was saved.
  const inner = text.slice(from, end).replace(/\r\n?/g, '\n')
  const refuse = (sequence: string): never => {
    throw new CelProblem(problemAt(text, from, `Syntax error: invalid escape sequence '${sequence}'`))
  }
  return {
    value: isBytes ? bytesOf(inner, isRaw, refuse) : isRaw ? inner : stringOf(inner, refuse),
    end: end + quote.length,
  }
}

function stringOf(text: string, refuse: (sequence: string) => never): string {
  return text.replace(escapes, (all, letter?: string, octal?: string, hex?: string, short?: string, long?: string) => {
    if (letter !== undefined) return escapeCodes[letter] ?? letter
    const code = octal === undefined ? Number.parseInt(hex ?? short ?? long ?? '', 16) : Number.parseInt(octal, 8)
    return Number.isNaN(code) || code > 0x10ffff || (code >= 0xd800 && code < 0xe000)
      ? refuse(all)
      : String.fromCodePoint(code)
  })
}

/** Octal and hexadecimal sequences are single bytes here, everything else is UTF-8. */
function bytesOf(text: string, isRaw: boolean, refuse: (sequence: string) => never): Uint8Array {
  if (isRaw) return new TextEncoder().encode(text)
  const parts: Uint8Array[] = []
  let from = 0
  for (const found of text.matchAll(escapes)) {
    const [all, , octal, hex] = found
    parts.push(new TextEncoder().encode(text.slice(from, found.index)))
    const code =
      octal === undefined ? (hex === undefined ? undefined : Number.parseInt(hex, 16)) : Number.parseInt(octal, 8)
    parts.push(code === undefined ? new TextEncoder().encode(stringOf(all, refuse)) : Uint8Array.of(code))
    from = found.index + all.length
  }
  parts.push(new TextEncoder().encode(text.slice(from)))
  const joined = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0))
  parts.reduce((offset, part) => {
    joined.set(part, offset)
    return offset + part.length
  }, 0)
  return joined
}
