// Typed reading of a tree. A field remembers which of its keys were asked for, so that none is dropped in silence:
// `unread` gives the others. Pure.
import { join, resolve } from 'node:path'
import { mistake } from './errors.ts'
import { entryOf, type Located, type Tree } from './tree.ts'
import type { Origin, Written } from './types.ts'
import { parseDuration, parseSize } from './values.ts'

/** The API counts in 32 bits. */
const mostCount = 2 ** 31 - 1

const isPresent = (tree: Tree | undefined): tree is Tree => tree !== undefined && tree.tag !== 'reset'
const dotted = (parent: string, key: string): string => (parent === '' ? key : `${parent}.${key}`)

export class Field {
  /** Undefined if it is not written. */
  readonly tree: Tree | undefined
  /** Its own place, else that of its nearest parent. */
  readonly place: Located
  readonly key: string
  /** As `key`, with `*` for names that the author chose. */
  readonly pattern: string
  readonly #asked = new Map<string, Field>()
  #items: readonly Field[] | undefined

  constructor(tree: Tree | undefined, parent: Located, key = '', pattern = '') {
    this.tree = isPresent(tree) ? tree : undefined
    this.place = this.tree ?? parent
    this.key = key
    this.pattern = pattern
  }

  get isSet(): boolean {
    return this.tree !== undefined && this.tree.kind !== 'null'
  }

  get origin(): Origin {
    return { file: this.place.file, line: this.place.line, key: this.key }
  }

  /** For the model, which names places long after the reading. Looking does not count as asking. */
  readonly at: Written['at'] = (...path) => {
    let tree = this.tree
    let { place } = this
    for (const key of path) {
      tree = entryOf(tree, key)
      place = tree ?? place
    }
    return { file: place.file, line: place.line, key: path.reduce(dotted, this.key) }
  }

  /** The error for a value that is written wrongly. */
  mistake(text: string): Error {
    return mistake(this.place, text, this.key)
  }

  get(key: string): Field {
    return this.#child(key, key)
  }

  /** The entries of a mapping whose keys the author chose. */
  entries(): readonly (readonly [string, Field])[] {
    return [...this.#mapping()].filter(([, tree]) => isPresent(tree)).map(([key]) => [key, this.#child(key, '*')])
  }

  items(): readonly Field[] {
    if (this.isSet && this.tree?.kind !== 'list') throw this.mistake('must be a list')
    const trees = this.tree?.kind === 'list' ? this.tree.items.filter(isPresent) : []
    return (this.#items ??= trees.map((tree) => new Field(tree, this.place, this.key, this.pattern)))
  }

  /** Keys of the mappings that were looked into, for which nobody asked. */
  unread(): readonly Field[] {
    const below = [...this.#asked.values(), ...(this.#items ?? [])].flatMap((field) => field.unread())
    if (this.#asked.size === 0) return below
    const others = [...this.#mapping().keys()].filter((key) => !this.#asked.has(key))
    return [...others.map((key) => this.get(key)), ...below]
  }

  /** Also an empty one. */
  rawText(): string | undefined {
    if (this.isSet && this.tree?.kind !== 'scalar') throw this.mistake('must be a single value')
    return this.tree?.kind === 'scalar' ? this.tree.text : undefined
  }

  /** An empty text counts as none: variables that are not set leave such. */
  text(): string | undefined {
    return this.rawText() || undefined
  }

  requiredText(): string {
    const text = this.text()
    if (text === undefined) throw this.mistake('needs a value')
    return text
  }

  /** A list of texts, or one. */
  texts(): readonly string[] {
    const fields = this.tree?.kind === 'scalar' ? [this] : this.items()
    return fields.flatMap((field) => field.text() ?? [])
  }

  /** A mapping of texts; a key without a value has an empty one. */
  record(): Readonly<Record<string, string>> {
    return Object.fromEntries(this.entries().map(([key, field]) => [key, field.rawText() ?? '']))
  }

  oneOf<const Word extends string>(...words: readonly Word[]): Word | undefined {
    return this.#parsed(`one of ${words.join(', ')}`, (text) => words.find((word) => word === text))
  }

  flag(): boolean | undefined {
    return this.#parsed('true or false', (text) => {
      if (/^(true|yes|y|on)$/i.test(text)) return true
      return /^(false|no|n|off)$/i.test(text) ? false : undefined
    })
  }

  count(): number | undefined {
    return this.#parsed('a whole number', (text) =>
      /^\d+$/.test(text) && Number(text) <= mostCount ? Number(text) : undefined,
    )
  }

  fraction(): number | undefined {
    return this.#parsed('a number', (text) => (/^(\d{1,6}(\.\d*)?|\.\d+)$/.test(text) ? Number(text) : undefined))
  }

  port(): number | undefined {
    return this.#parsed('a port, from 1 to 65535', (text) =>
      /^\d+$/.test(text) && Number(text) >= 1 && Number(text) <= 65_535 ? Number(text) : undefined,
    )
  }

  seconds(): number | undefined {
    return this.#parsed('a duration, such as 30s or 1m30s', parseDuration)
  }

  bytes(): number | undefined {
    return this.#parsed('a size, such as 512m or 2g', parseSize)
  }

  /** As an absolute path. */
  path(): string | undefined {
    const text = this.text()
    if (text === undefined) return undefined
    const { folder, variables } = this.place.scope
    if (text !== '~' && !text.startsWith('~/')) return resolve(folder, text)
    const home = variables.get('HOME')
    if (home === undefined) throw this.mistake('begins with ~, but HOME is not set')
    return resolve(join(home, text.slice(1)))
  }

  #parsed<T>(expected: string, parse: (text: string) => T | undefined): T | undefined {
    const text = this.text()
    if (text === undefined) return undefined
    const value = parse(text)
    if (value === undefined) throw this.mistake(`must be ${expected}, not "${text}"`)
    return value
  }

  #mapping(): ReadonlyMap<string, Tree> {
    if (this.isSet && this.tree?.kind !== 'mapping') throw this.mistake('must be a mapping')
    return this.tree?.kind === 'mapping' ? this.tree.entries : new Map()
  }

  #child(key: string, pattern: string): Field {
    const field =
      this.#asked.get(key) ??
      new Field(this.#mapping().get(key), this.place, dotted(this.key, key), dotted(this.pattern, pattern))
    this.#asked.set(key, field)
    return field
  }
}
