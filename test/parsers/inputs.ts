// Builds inputs for parsers: texts from the parts of a grammar, and mutations of such texts. Binary formats use one
// character for each byte.
import * as fc from 'fast-check'
import { forAll, type Property } from './properties.ts'

/** A fixed text or a generated one. */
type Part = string | fc.Arbitrary<string>

const generated = (part: Part): fc.Arbitrary<string> => (typeof part === 'string' ? fc.constant(part) : part)

/** One of the parts. */
export const choice = (...parts: readonly Part[]): fc.Arbitrary<string> => fc.oneof(...parts.map(generated))

/** All parts in their order. */
export const sequence = (...parts: readonly Part[]): fc.Arbitrary<string> =>
  fc.tuple(...parts.map(generated)).map((texts) => texts.join(''))

/** A part, one to five times. */
export const several = (part: Part, separator = ''): fc.Arbitrary<string> =>
  fc.array(generated(part), { minLength: 1, maxLength: 5 }).map((texts) => texts.join(separator))

/** Names that every JavaScript object inherits. */
export const prototypeKey = choice('__proto__', 'constructor', 'toString', 'valueOf', 'hasOwnProperty')

/** The name of a variable. There are few, so that they meet again. */
export const variableName = choice('A', 'B', 'long_name1', prototypeKey)

/** A whole number. */
export const digits = fc.nat().map(String)

const character = choice(
  fc.constantFrom(...' \t\r\n\0\\\'"`$#=:{}()\u00ff\u2028'.split(''), '🐟'),
  fc.nat(255).map((code) => String.fromCharCode(code)),
)

/** A short text with many characters that need quoting. */
export const awkwardText = fc.string({ unit: character })

/** A few bytes. */
export const someBytes = fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes))

/** The bytes of a text that has one character for each. */
export const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1')

/** Places for `cutAt`. */
export const cuts = fc.array(fc.nat())

/** The bytes in chunks, as a connection may deliver them. */
export function cutAt(bytes: Buffer, places: readonly number[]): readonly Buffer[] {
  const starts = [0, ...places.map((place) => place % (bytes.length + 1))].toSorted((a, b) => a - b)
  return starts.map((start, index) => bytes.subarray(start, starts[index + 1]))
}

/** The chunks as the body of a request or response. */
export async function* streamOf(chunks: readonly Buffer[]): AsyncGenerator<Buffer> {
  yield* chunks
}

/** Everything that a parser of streams yields. */
export async function allOf<Item>(items: AsyncIterable<Item>): Promise<readonly Item[]> {
  const all: Item[] = []
  for await (const item of items) all.push(item)
  return all
}

/** What mutations need to know of a language. */
export interface Grammar {
  readonly valid: fc.Arbitrary<string>
  /** Texts that mean something in it. */
  readonly tokens: readonly string[]
  /** Pairs that can be nested. */
  readonly brackets?: readonly (readonly [open: string, close: string])[]
}

interface Mutation {
  readonly kind: 'insert' | 'replace' | 'overwrite' | 'delete' | 'truncate' | 'repeat' | 'nest'
  readonly place: number
  readonly span: number
  readonly token: string
  readonly bracket: readonly [open: string, close: string]
  /** What is added is repeated until it has this length. */
  readonly length: number
}

function mutate(text: string, { kind, place, span, token, bracket: [open, close], length }: Mutation): string {
  const start = place % (text.length + 1)
  const before = text.slice(0, start)
  const inside = text.slice(start, start + span)
  const after = text.slice(start + span)
  const times = (unit: string): number => Math.ceil(length / Math.max(1, unit.length))
  switch (kind) {
    case 'insert':
      return before + token.repeat(times(token)) + inside + after
    case 'replace':
      return before + token + after
    case 'overwrite':
      return before + token + text.slice(start + token.length)
    case 'delete':
      return before + after
    case 'truncate':
      return before
    case 'repeat':
      return before + inside.repeat(1 + times(inside)) + after
    case 'nest':
      return before + open.repeat(times(open + close)) + inside + close.repeat(times(open + close)) + after
  }
}

/** The property that `check` passes quickly for valid texts with up to three mutations. */
export function forMutations(grammar: Grammar, check: (text: string) => unknown): Property {
  const token = choice(fc.constantFrom(...grammar.tokens), choice(character, character, prototypeKey))
  const mutation = fc.record<Mutation>({
    kind: fc.constantFrom('insert', 'replace', 'overwrite', 'delete', 'truncate', 'repeat', 'nest'),
    place: fc.oneof({ arbitrary: fc.nat(), weight: 4 }, fc.constant(0)),
    span: fc.oneof({ arbitrary: fc.nat(12), weight: 2 }, fc.constant(10_000)),
    token,
    bracket: grammar.brackets === undefined ? fc.tuple(token, token) : fc.constantFrom(...grammar.brackets),
    length: fc.oneof(
      { arbitrary: fc.constant(1), weight: 10 },
      { arbitrary: fc.nat(2_000), weight: 5 },
      fc.constantFrom(20_000, 90_000, 250_000),
    ),
  })
  // A failure prints the text and its mutations, which are much shorter than their result.
  const cases = fc.tuple(grammar.valid, fc.array(mutation, { maxLength: 3 }))
  return forAll(cases, ([valid, mutations]) => check(mutations.reduce(mutate, valid)))
}

/** What `parse` returns; undefined if it throws an error of the expected kind. Any other error fails the test. */
export function unlessRefused<Value>(kind: { is(error: unknown): boolean }, parse: () => Value): Value | undefined {
  try {
    return parse()
  } catch (error) {
    if (!kind.is(error)) throw error
    return undefined
  }
}
