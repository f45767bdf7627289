// A compose file as a tree in which every value knows its file and line. Anchors and `<<` are resolved; `!reset` and
// `!override` stay as marks for the merge. Pure.
import {
  type Event,
  EVENT_ID,
  getScalarValue,
  parseEvents,
  SCALAR_STYLE,
  type ScalarEvent,
  YAMLException,
} from 'js-yaml'
import { required } from '../../../protocol/base/assert.ts'
import { mistake } from './errors.ts'
import { charactersPerValue, maxDepth, maxReparsedLength, maxValues } from './limits.ts'
import type { Place } from './types.ts'

/** The surroundings of a file. An included file has others than the one that includes it. */
export interface Scope {
  /** Relative paths begin here. */
  readonly folder: string
  readonly variables: ReadonlyMap<string, string>
}

/** What every value has. The line of a mapping's value is that of its key. */
export interface Located extends Place {
  readonly scope: Scope
  readonly tag?: 'reset' | 'override' | undefined
}

export interface Scalar extends Located {
  readonly kind: 'scalar'
  readonly text: string
  /** Written as a number, without quotes; `text` then has it in decimal. */
  readonly isNumber?: boolean
  readonly hasVariables?: boolean
}

export interface List extends Located {
  readonly kind: 'list'
  readonly items: readonly Tree[]
}

export interface Mapping extends Located {
  readonly kind: 'mapping'
  readonly entries: ReadonlyMap<string, Tree>
}

export type Tree = Scalar | List | Mapping | (Located & { readonly kind: 'null' })

/** The value under a key, if this is a mapping that has it. */
export const entryOf = (tree: Tree | undefined, key: string): Tree | undefined =>
  tree?.kind === 'mapping' ? tree.entries.get(key) : undefined

/** The text under a key, if it is one. */
export function textOf(tree: Tree | undefined, key: string): string | undefined {
  const entry = entryOf(tree, key)
  return entry?.kind === 'scalar' ? entry.text : undefined
}

/** The mapping with each value changed. */
export function mapEntries(mapping: Mapping, change: (value: Tree, key: string) => Tree): Mapping {
  return { ...mapping, entries: new Map([...mapping.entries].map(([key, value]) => [key, change(value, key)])) }
}

/** A number as Docker Compose reads it, which is YAML 1.2 with the octals and underscores of 1.1. */
function decimal(plain: string): string | undefined {
  if (!/^[-+.\d]/.test(plain)) return undefined
  const [, sign = '', digits = ''] = /^([-+]?)(.*)$/s.exec(plain.replaceAll('_', '')) ?? []
  const whole = digits.replace(/^0(?=[0-7]+$)/, '0o')
  if (/^(0|[1-9]\d*|0x[\da-f]+|0o[0-7]+|0b[01]+)$/i.test(whole))
    return String(sign === '-' ? -BigInt(whole) : BigInt(whole))
  const isFraction = /^(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?$/i.test(digits)
  const fraction = Number(`${sign}${digits}`)
  return isFraction && Number.isFinite(fraction) ? String(fraction) : undefined
}

function plainScalar(text: string, located: Located): Tree {
  if (/^(|~|null|Null|NULL)$/.test(text)) return { ...located, kind: 'null' }
  if (/^(true|True|TRUE|false|False|FALSE)$/.test(text)) return { ...located, kind: 'scalar', text: text.toLowerCase() }
  const number = decimal(text)
  return { ...located, kind: 'scalar', text: number ?? text, isNumber: number !== undefined }
}

/** Events, and the text into which they point. */
interface Parsed {
  readonly text: string
  readonly events: readonly Event[]
}

/**
 * Docker Compose lets the lines within brackets and quotes begin anywhere, and many files close a `[` at the column of
 * its key. YAML forbids that. Blanks at the start of such a line mean nothing, so each line that the parser stops at
 * gets some.
 */
function parseLeniently(written: string): Parsed {
  const lines = written.split(/\r\n?|\n/)
  const moved = new Set<number>()
  let firstError: YAMLException | undefined
  for (;;) {
    const text = lines.join('\n')
    try {
      return { text, events: parseEvents(text, { maxDepth }) }
    } catch (error) {
      if (!(error instanceof YAMLException)) throw error
      const line = error.mark?.line ?? 0
      const mayGoOn = !moved.has(line) && moved.size * text.length < maxReparsedLength
      // A bracket that is never closed swallows the lines after it: the first of them is nearest to the mistake.
      if (error.reason !== 'deficient indentation' || !mayGoOn)
        throw moved.has(line) || moved.has(line - 1) ? firstError : error
      if (!moved.has(line - 1)) firstError = error
      moved.add(line)
      lines[line] = ' '.repeat(maxDepth * 4) + (lines[line] ?? '').trimStart()
    }
  }
}

/** Builds trees from the parser's events. */
class Builder {
  readonly #text: string
  readonly #file: string
  readonly #scope: Scope
  readonly #events: readonly Event[]
  readonly #anchors = new Map<string, { readonly tree: Tree; readonly values: number }>()
  #next = 0
  #values = 0
  #offset = 0
  #line = 1

  constructor({ text, events }: Parsed, file: string, scope: Scope) {
    this.#text = text
    this.#file = file
    this.#scope = scope
    this.#events = events
  }

  documents(): readonly Tree[] {
    const trees: Tree[] = []
    while (this.#events[this.#next++]?.type === EVENT_ID.DOCUMENT) trees.push(...this.#children())
    return trees
  }

  #children(): readonly Tree[] {
    const trees: Tree[] = []
    while (this.#events[this.#next]?.type !== EVENT_ID.POP) trees.push(this.#tree())
    this.#next++
    return trees
  }

  /** Events come in the order of the text; an empty value has no offset, and stays on the line before. */
  #place(offset: number): Place {
    for (; this.#offset < offset; this.#offset++) if (this.#text[this.#offset] === '\n') this.#line++
    return { file: this.#file, line: this.#line }
  }

  #count(values: number, place: Place): void {
    this.#values += values
    if (this.#values > maxValues)
      throw mistake(place, `the file has more than ${maxValues} values, with all that its aliases repeat`)
  }

  #tree(): Tree {
    const event = required(this.#events[this.#next++], 'an event for each value')
    if (event.type === EVENT_ID.DOCUMENT || event.type === EVENT_ID.POP)
      throw new TypeError('the parser ended a value that it had not begun')
    const anchor = this.#text.slice(event.anchorStart, event.anchorEnd)
    if (event.type === EVENT_ID.ALIAS) return this.#alias(anchor, this.#place(event.anchorStart))
    const place = this.#place(event.type === EVENT_ID.SCALAR ? event.valueStart : event.start)
    const tag = this.#text.slice(event.tagStart, event.tagEnd)
    if (!/^(|!reset|!override|!!\w+)$/.test(tag))
      throw mistake(place, `the tag ${tag} is not known; put a value that begins with "!" into quotes`)
    const located: Located = {
      ...place,
      scope: this.#scope,
      tag: tag === '!reset' ? 'reset' : tag === '!override' ? 'override' : undefined,
    }
    const before = this.#values
    this.#count(1, place)
    let tree: Tree
    if (event.type === EVENT_ID.SCALAR) tree = this.#scalar(event, tag, located)
    else if (event.type === EVENT_ID.SEQUENCE) tree = { ...located, kind: 'list', items: this.#children() }
    else tree = { ...located, kind: 'mapping', entries: entriesOf(this.#children()) }
    if (anchor !== '') this.#anchors.set(anchor, { tree, values: this.#values - before })
    return tree
  }

  #scalar(event: ScalarEvent, tag: string, located: Located): Tree {
    const text = getScalarValue(this.#text, event)
    this.#count(Math.floor(text.length / charactersPerValue), located)
    return event.style === SCALAR_STYLE.PLAIN && tag !== '!!str'
      ? plainScalar(text, located)
      : { ...located, kind: 'scalar', text }
  }

  #alias(anchor: string, place: Place): Tree {
    const known = this.#anchors.get(anchor)
    if (known === undefined) throw mistake(place, `no anchor &${anchor} is complete before this line`)
    this.#count(known.values, place)
    return known.tree
  }
}

/** Keys and values in turn, as entries. Those of `<<` yield to the mapping's own, and later ones to earlier ones. */
function entriesOf(children: readonly Tree[]): ReadonlyMap<string, Tree> {
  const entries = new Map<string, Tree>()
  const merged: Tree[] = []
  for (let at = 0; at < children.length; at += 2) {
    const key = required(children[at], 'a key')
    const value = required(children[at + 1], 'a value for each key')
    if (key.kind !== 'scalar') throw mistake(key, 'a key must be text; put a value that begins with "{" into quotes')
    const earlier = entries.get(key.text)
    if (earlier !== undefined) throw mistake(key, `"${key.text}" is already on line ${earlier.line}`)
    if (key.text === '<<') merged.push(...(value.kind === 'list' ? value.items : [value]))
    else entries.set(key.text, { ...value, line: key.line })
  }
  for (const other of merged) {
    if (other.kind !== 'mapping') throw mistake(other, '"<<" takes a mapping, or a list of them')
    for (const [key, value] of other.entries) if (!entries.has(key)) entries.set(key, value)
  }
  return entries
}

/** What copying from a web page leaves in a file, and the parser does not name. */
function hintFor(text: string): string {
  const lines = text.split(/\r\n?|\n/)
  const fenced = lines.findIndex((line) => line.startsWith('```'))
  if (fenced >= 0) return `; remove the backticks on line ${fenced + 1}`
  const spaced = lines.findIndex((line) => /(^ *|:|-)\u00A0/.test(line))
  return spaced < 0 ? '' : `; line ${spaced + 1} has a no-break space where a blank belongs`
}

/** The documents of a YAML text that are not empty. Throws invalidProject. */
export function parseTrees(text: string, file: string, scope: Scope): readonly Tree[] {
  try {
    return new Builder(parseLeniently(text), file, scope).documents().filter(({ kind }) => kind !== 'null')
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error
    const line = (error.mark?.line ?? -1) + 1
    throw mistake({ file, line }, `is not valid YAML: ${error.reason}${hintFor(text)}`)
  }
}
