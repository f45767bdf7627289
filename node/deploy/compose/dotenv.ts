// Reads `.env` and the files of `env_file` (Compose Specification, "env_file", "Env_file format"). Pure.
// Messages name the line and never show it: these files hold passwords.
import { mistake } from './errors.ts'
import { interpolate, type Substitution } from './interpolation.ts'

/** An env file and its surroundings. */
export interface EnvFile {
  readonly file: string
  readonly text: string
  /** Variables that are known already. They win where a value names one. */
  readonly lookUp: (name: string) => string | undefined
  readonly onUnset: (name: string, line: number) => void
}

const blank = /(?:\s+|#[^\n]*)*/y
const head = /(?:export[ \t]+)?([\p{L}\p{N}_.[\]-]+)[^\S\n]*(?:([=:])[^\S\n]*|(?=\n|$))/uy
const singleQuoted = /'((?:\\.|[^\\'])*)'/sy
const doubleQuoted = /"((?:\\.|[^\\"])*)"/sy
const restOfLine = /[^\n]*/y

const escapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '"': '"',
  '\\': '\\',
  $: '$$',
}

/** A position in a text that moves on with what it matches. */
class Scanner {
  readonly #text: string
  #at = 0
  line = 1

  constructor(text: string) {
    this.#text = text
  }

  get next(): string | undefined {
    return this.#text[this.#at]
  }

  take(pattern: RegExp): RegExpExecArray | undefined {
    pattern.lastIndex = this.#at
    const found = pattern.exec(this.#text) ?? undefined
    const taken = found?.[0] ?? ''
    this.#at += taken.length
    this.line += taken.split('\n').length - 1
    return found
  }
}

function valueAt(scanner: Scanner, how: Substitution): string {
  const quote = scanner.next
  if (quote !== '"' && quote !== "'") {
    const [withoutComment = ''] = (scanner.take(restOfLine)?.[0] ?? '').split(' #')
    return interpolate(withoutComment.trimEnd(), how)
  }
  const inside = scanner.take(quote === '"' ? doubleQuoted : singleQuoted)?.[1]
  if (inside === undefined) throw how.mistake(`the quote ${quote} is never closed`)
  if (quote === "'") return inside.replaceAll(/\\./gs, (pair) => (pair === "\\'" ? "'" : pair))
  return interpolate(
    inside.replaceAll(/\\(.)/gs, (pair, letter: string) => escapes[letter] ?? pair),
    how,
  )
}

/** The variables of an env file. A name alone takes its value from `lookUp`. */
export function parseEnvFile({ file, text, lookUp, onUnset }: EnvFile): Map<string, string> {
  const variables = new Map<string, string>()
  const scanner = new Scanner(text.replaceAll(/\r\n?/g, '\n'))
  for (scanner.take(blank); scanner.next !== undefined; scanner.take(blank)) {
    const { line } = scanner
    const how: Substitution = {
      lookUp: (name) => lookUp(name) ?? variables.get(name),
      onUnset: (name) => onUnset(name, line),
      mistake: (words) => mistake({ file, line }, words),
    }
    const [, name, sign] = scanner.take(head) ?? []
    if (name === undefined) throw how.mistake('is not of the form NAME=value')
    const value = sign === undefined ? lookUp(name) : valueAt(scanner, how)
    if (value !== undefined) variables.set(name, value)
  }
  return variables
}

/** The variables of an env file with `format: raw`, in which quotes and dollar signs mean nothing. */
export function parseRawEnvFile({ text, lookUp }: EnvFile): Map<string, string> {
  const variables = new Map<string, string>()
  for (const line of text.split(/\r?\n/)) {
    const [, name, written] = /^\s*([^#=\s][^=]*)(?:=(.*))?$/s.exec(line) ?? []
    const value = name === undefined ? undefined : (written ?? lookUp(name))
    if (name !== undefined && value !== undefined) variables.set(name, value)
  }
  return variables
}
