// Reads the values of ingress-nginx's annotations, and keeps account: which were read, and which could not be. Pure.
import { type AddressRange, addressRange } from '../../../objects/address-ranges.ts'
import { asAscii } from './paths.ts'
import type { Objection } from './settings.ts'
import { unknownVariable } from './variables.ts'

/** What the keys of ingress-nginx begin with. */
export const nginxPrefix = 'nginx.ingress.kubernetes.io/'

/** The annotations of an object. */
export type Annotations = { readonly [key: string]: string }

/** A kind of value. */
export interface Format<T> {
  /** For people: `a whole number`. */
  readonly expected: string
  /** Undefined if the text is none. */
  read(text: string): T | undefined
}

/** The parts between commas; line ends of a folded YAML text do not count. */
export const listOf = (text: string): readonly string[] =>
  text
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '')

/** Text of this shape, as it is. */
export const matching = (shape: RegExp, expected: string): Format<string> => ({
  expected,
  read: (text) => (shape.test(text) ? text : undefined),
})

/** One of these words, in whatever case. */
export function oneOf<const T extends string>(...words: readonly T[]): Format<T> {
  return {
    expected: `one of ${words.join(', ')}`,
    read: (text) => words.find((word) => word.toLowerCase() === text.toLowerCase()),
  }
}

export const flag: Format<boolean> = {
  expected: '"true" or "false"',
  read: (text) => (/^(true|t|1|on)$/i.test(text) ? true : /^(false|f|0|off)$/i.test(text) ? false : undefined),
}

export const count: Format<number> = {
  expected: 'a whole number',
  read: (text) => (/^\d{1,12}$/.test(text) ? Number(text) : undefined),
}

export const seconds: Format<number> = {
  expected: 'a number of seconds',
  read: (text) => count.read(text.replace(/s$/, '')),
}

export const bytes: Format<number> = {
  expected: 'a size such as 512k, 8m or 1g',
  read: (text) => {
    const [, number, unit = ''] = /^(\d{1,15})([kmg]?)$/i.exec(text) ?? []
    return number === undefined ? undefined : Number(number) * 1024 ** ['', 'k', 'm', 'g'].indexOf(unit.toLowerCase())
  },
}

export const addresses: Format<readonly AddressRange[]> = {
  expected: 'a list of addresses and networks such as 192.0.2.0/24, with commas between',
  read: (text) => {
    const parts = listOf(text)
    const ranges = parts.flatMap((part) => addressRange(part) ?? [])
    return parts.length > 0 && ranges.length === parts.length ? ranges : undefined
  },
}

/** The name of a header or a cookie. RFC 9110, section 5.6.2. */
export const token = matching(/^[\w!#$%&'*+.^`|~-]+$/, 'a name without spaces')

/** Names with commas between, as a header has them. */
export const tokens: Format<string> = {
  expected: 'a list of names with commas between',
  read: (text) => (listOf(text).every((name) => token.read(name) !== undefined) ? listOf(text).join(', ') : undefined),
}

/** Text of this shape whose variables are known. */
export function template(shape: RegExp, expected: string): Format<string> {
  return {
    expected: `${expected}, with no other variables than those of docs/ingress.md`,
    read: (text) => (shape.test(text) && unknownVariable(text) === undefined ? asAscii(text) : undefined),
  }
}

/** The annotations of one Ingress while they are read. Names are keys without the prefix of ingress-nginx. */
export class Values {
  readonly objections: Objection[] = []
  readonly #annotations: Annotations
  readonly #unread: Set<string>

  constructor(annotations: Annotations) {
    this.#annotations = annotations
    this.#unread = new Set(Object.keys(annotations))
  }

  has(name: string): boolean {
    return this.#annotations[nginxPrefix + name] !== undefined
  }

  /** A value that the route can do without: if it cannot be read, it has no effect. */
  optional<T>(name: string, format: Format<T>): T | undefined {
    return this.#read(nginxPrefix + name, format, 'nothing')
  }

  /** A value that protects: if it cannot be read, the route is closed. */
  guarding<T>(name: string, format: Format<T>): T | undefined {
    return this.#read(nginxPrefix + name, format, 'paths')
  }

  /** The same of another proxy's annotation, by its whole key. */
  foreign<T>(key: string, format: Format<T>): T | undefined {
    return this.#read(key, format, 'paths')
  }

  /** Closes the route for an annotation that cannot be honoured. */
  refuse(name: string, why: string): void {
    this.#unread.delete(nginxPrefix + name)
    this.objections.push({ annotation: nginxPrefix + name, why, closes: 'paths' })
  }

  /** The annotations that nobody has asked for, sorted. */
  unread(): readonly (readonly [key: string, value: string])[] {
    return [...this.#unread].sort().map((key) => [key, (this.#annotations[key] ?? '').trim()])
  }

  #read<T>(key: string, format: Format<T>, closes: Objection['closes']): T | undefined {
    const text = this.#annotations[key]
    if (text === undefined) return undefined
    this.#unread.delete(key)
    const value = format.read(text.trim())
    if (value === undefined) this.objections.push({ annotation: key, why: `must be ${format.expected}`, closes })
    return value
  }
}
