// Functions on texts, and texts made by a pattern. Positions are those of characters, not of JavaScript's units.
// Source: the CEL extension for strings (version 2, as Kubernetes 1.29 has it; `reverse` came later).
import { method, global } from '../functions.ts'
import type { Overload } from '../functions.ts'
import { CelError, type List, lengthOf, noOverload } from '../values.ts'
import { formatText } from './format-text.ts'
import { countItems, countSearch } from '../work.ts'

function charactersOf(text: string): readonly string[] {
  countItems(text.length)
  return [...text]
}

function within(at: bigint, length: number): number {
  if (at < 0n || at > BigInt(length)) throw new CelError(`index out of range: ${at}`)
  return Number(at)
}

/** A position in characters as one in JavaScript's units, and back. */
const unitsBefore = (text: string, at: number): number => charactersOf(text).slice(0, at).join('').length
const charactersBefore = (text: string, units: number): bigint =>
  units < 0 ? -1n : BigInt(lengthOf(text.slice(0, units)))

function indexOf(text: string, part: string, from?: bigint): bigint {
  countSearch(text, part)
  return charactersBefore(text, text.indexOf(part, startOf(text, from)))
}

function lastIndexOf(text: string, part: string, from?: bigint): bigint {
  countSearch(text, part)
  return charactersBefore(text, text.lastIndexOf(part, startOf(text, from)))
}

const startOf = (text: string, from: bigint | undefined): number | undefined =>
  from === undefined ? undefined : unitsBefore(text, within(from, lengthOf(text)))

function replace(text: string, from: string, to: string, most: bigint): string {
  countSearch(text, from)
  const parts = text.split(from)
  const found = from === '' ? parts.length + 1 : parts.length - 1
  const replaced = most < 0n ? found : Math.min(Number(most), found)
  countItems(replaced * to.length)
  if (most < 0n) return text.replaceAll(from, () => to)
  if (from === '')
    return (
      charactersOf(text)
        .map((character, at) => (BigInt(at) < most ? to + character : character))
        .join('') + (BigInt(lengthOf(text)) < most ? to : '')
    )
  return [...parts.slice(0, replaced).map((part) => part + to), parts.slice(replaced).join(from)].join('')
}

function split(text: string, separator: string, most: bigint): readonly string[] {
  countSearch(text, separator)
  const parts = separator === '' ? charactersOf(text) : text.split(separator)
  if (most === 0n) return []
  return most < 0n || BigInt(parts.length) <= most
    ? parts
    : [...parts.slice(0, Number(most) - 1), parts.slice(Number(most) - 1).join(separator)]
}

function substring(text: string, start: bigint, end?: bigint): string {
  const characters = charactersOf(text)
  const [from, to] = [
    within(start, characters.length),
    end === undefined ? characters.length : within(end, characters.length),
  ]
  if (from > to) throw new CelError(`invalid substring range. start: ${from}, end: ${to}`)
  return characters.slice(from, to).join('')
}

/** White space as Unicode has it. The lookbehind tries each run of it once, which keeps the time linear. */
const trim = (text: string): string => text.replace(/^\p{White_Space}+|(?<!\p{White_Space})\p{White_Space}+$/gu, '')

const ascii = (text: string, pattern: RegExp, change: (letter: string) => string): string =>
  text.replace(pattern, change)

const quoted: { readonly [character: string]: string } = {
  '\x07': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
  '\\': '\\\\',
  '"': '\\"',
}

function join(list: List, separator: string): string {
  const texts = list.map((item) => {
    if (typeof item !== 'string') throw noOverload()
    countItems(1 + item.length + separator.length)
    return item
  })
  return texts.join(separator)
}

export const stringFunctions: readonly Overload[] = [
  method('charAt', ['string', 'int'], 'string', (text, at) => {
    const characters = charactersOf(text)
    return characters[within(at, characters.length)] ?? ''
  }),
  method('indexOf', ['string', 'string'], 'int', indexOf, 'items'),
  method('indexOf', ['string', 'string', 'int'], 'int', indexOf, 'items'),
  method('lastIndexOf', ['string', 'string'], 'int', lastIndexOf, 'items'),
  method('lastIndexOf', ['string', 'string', 'int'], 'int', lastIndexOf, 'items'),
  method(
    'lowerAscii',
    ['string'],
    'string',
    (text) => ascii(text, /[A-Z]+/g, (letters) => letters.toLowerCase()),
    'walk',
  ),
  method(
    'upperAscii',
    ['string'],
    'string',
    (text) => ascii(text, /[a-z]+/g, (letters) => letters.toUpperCase()),
    'walk',
  ),
  method(
    'replace',
    ['string', 'string', 'string'],
    'string',
    (text, from, to) => replace(text, from, to, -1n),
    'walkTwice',
  ),
  method('replace', ['string', 'string', 'string', 'int'], 'string', replace, 'walkTwice'),
  method('split', ['string', 'string'], 'list(string)', (text, separator) => split(text, separator, -1n), 'walkTwice'),
  method('split', ['string', 'string', 'int'], 'list(string)', split, 'walkTwice'),
  method('join', ['list(string)'], 'string', (list) => join(list, ''), 'joined'),
  method('join', ['list(string)', 'string'], 'string', join, 'joined'),
  method('substring', ['string', 'int'], 'string', (text, start) => substring(text, start), 'walk'),
  method('substring', ['string', 'int', 'int'], 'string', substring, 'walk'),
  method('trim', ['string'], 'string', trim, 'walk'),
  method('reverse', ['string'], 'string', (text) => charactersOf(text).toReversed().join(''), 'walk'),
  method('format', ['string', 'list(dyn)'], 'string', formatText, 'walk'),
  global(
    'strings.quote',
    ['string'],
    'string',
    (text) =>
      `"${charactersOf(text.toWellFormed())
        .map((character) => quoted[character] ?? character)
        .join('')}"`,
    'walk',
  ),
]
