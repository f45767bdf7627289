// The options of a router, a service or a middleware of Traefik while they are read. It keeps account, so that none is
// dropped in silence. Names are compared in lower case, as Traefik does. Pure.
import { count, flag, type Format, listOf } from '../../../ingress/model/ingress/values.ts'
import { nearestName } from '../../../why/near-labels.ts'
import type { Texts } from './types.ts'

/** The labels below a prefix such as `traefik.http.routers.`, by the name that follows it, without both. */
export function sectionsOf(labels: Texts, prefix: string): ReadonlyMap<string, Texts> {
  const sections = new Map<string, Texts>()
  for (const [key, value] of Object.entries(labels)) {
    if (!key.toLowerCase().startsWith(prefix)) continue
    const [name = '', ...rest] = key.slice(prefix.length).split('.')
    sections.set(name, { ...sections.get(name), [rest.join('.')]: value })
  }
  return sections
}

/** Follows a message about an unknown name. Empty if no known name, in lower case, is near. */
export function suggestion(written: string, known: Iterable<string>): string {
  const nearest = nearestName(written.toLowerCase(), known)
  return nearest === undefined ? '' : ` (did you mean ${nearest}?)`
}

/** See the head of this file. */
export class Options {
  /** Each goes on from the name of what has the options. */
  readonly faults: string[] = []
  readonly #all: ReadonlyMap<string, readonly [written: string, value: string]>
  readonly #read = new Set<string>()

  constructor(options: Texts) {
    this.#all = new Map(Object.entries(options).map(([key, value]) => [key.toLowerCase(), [key, value]]))
  }

  /** An empty text counts as none. */
  text(key: string): string | undefined {
    this.#read.add(key)
    return this.#all.get(key)?.[1].trim() || undefined
  }

  /** An invalid value is a fault. */
  value<T>(key: string, format: Format<T>): T | undefined {
    const text = this.text(key)
    const value = text === undefined ? undefined : format.read(text)
    if (text !== undefined && value === undefined) this.faults.push(`has a ${key} that must be ${format.expected}`)
    return value
  }

  /** So is a missing one. */
  needed<T>(key: string, format: Format<T>): T | undefined {
    if (this.text(key) === undefined) this.faults.push(`has no ${key}`)
    return this.value(key, format)
  }

  flag(key: string): boolean {
    return this.value(key, flag) ?? false
  }

  count(key: string): number {
    return this.value(key, count) ?? 0
  }

  list(key: string): readonly string[] {
    return listOf(this.text(key) ?? '')
  }

  /** The options that begin with the prefix, by the rest of their names as it is written. */
  below(prefix: string): Texts {
    const found = [...this.#all].filter(([key]) => key.startsWith(prefix))
    for (const [key] of found) this.#read.add(key)
    return Object.fromEntries(found.map(([, [written, value]]) => [written.slice(prefix.length), value]))
  }

  /** For options that say what Shoal does anyway, or that tune Traefik itself. */
  ignore(...keys: readonly string[]): void {
    for (const key of keys) this.#read.add(key)
  }

  /** The options that nobody has asked for, as they are written. */
  unread(): readonly string[] {
    return [...this.#all].filter(([key]) => !this.#read.has(key)).map(([, [written]]) => written)
  }

  /** A fault for each of those, with the nearest option that was asked for. */
  unsupported(): readonly string[] {
    return this.unread().map((key) => `has the option ${key}, which is not supported${suggestion(key, this.#read)}`)
  }
}
