// Ranges of objects that were read whole, kept until an object of their kind changes. Each request reads some that
// hardly ever do: bindings of roles, webhooks, quotas. As long as a range is kept it is the same list, so its readers
// can keep what they have made of it.
import { objectPrefix, type Row } from '../../protocol/state/rows.ts'
import { keptRangesBytes } from './limits.ts'

/** `/registry/<group>/<resource>/` of a key or prefix; undefined if it is not within one kind of objects. */
function kindOf(key: string): string | undefined {
  if (!key.startsWith(objectPrefix)) return undefined
  const groupEnd = key.indexOf('/', objectPrefix.length)
  const end = groupEnd === -1 ? -1 : key.indexOf('/', groupEnd + 1)
  return end === -1 ? undefined : key.slice(0, end + 1)
}

/** The rows themselves are the state's. */
const bytesOf = (prefix: string, rows: readonly Row[]): number => 128 + 2 * prefix.length + 8 * rows.length

/** The kept ranges of one state. */
export class KeptRanges {
  readonly #byPrefix = new Map<string, readonly Row[]>()
  readonly #prefixesByKind = new Map<string, string[]>()
  #sizeBytes = 0

  /** All rows under the prefix, if they are kept. */
  get(prefix: string): readonly Row[] | undefined {
    return this.#byPrefix.get(prefix)
  }

  /** Keeps all rows that there are under a prefix, if it is one of objects of a kind and they are not too many. */
  keep(prefix: string, rows: readonly Row[]): void {
    const kind = kindOf(prefix)
    const sizeBytes = bytesOf(prefix, rows)
    if (kind === undefined || sizeBytes > keptRangesBytes / 8) return
    if (this.#sizeBytes + sizeBytes > keptRangesBytes) this.clear()
    this.#sizeBytes += sizeBytes
    this.#byPrefix.set(prefix, rows)
    const prefixes = this.#prefixesByKind.get(kind)
    if (prefixes === undefined) this.#prefixesByKind.set(kind, [prefix])
    else prefixes.push(prefix)
  }

  /** A row was written or deleted. */
  changed(key: string): void {
    const kind = kindOf(key)
    const prefixes = kind === undefined ? undefined : this.#prefixesByKind.get(kind)
    if (kind === undefined || prefixes === undefined) return
    this.#prefixesByKind.delete(kind)
    for (const prefix of prefixes) {
      this.#sizeBytes -= bytesOf(prefix, this.#byPrefix.get(prefix) ?? [])
      this.#byPrefix.delete(prefix)
    }
  }

  clear(): void {
    this.#byPrefix.clear()
    this.#prefixesByKind.clear()
    this.#sizeBytes = 0
  }
}
