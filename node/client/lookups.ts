// Lookups in a cache that remember their keys, found or not. Whoever computes one result from a few of many objects
// learns by them which changes concern it.
import type { ObjectCache } from './object-cache.ts'
import type { ApiObject } from './types.ts'

/** The lookups of one computation in one cache. */
export class Lookups<T extends ApiObject> {
  readonly #cache: Pick<ObjectCache<T>, 'get'>
  readonly #asked = new Set<string>()

  constructor(cache: Pick<ObjectCache<T>, 'get'>) {
    this.#cache = cache
  }

  readonly get = (key: string): T | undefined => {
    this.#asked.add(key)
    return this.#cache.get(key)
  }

  /** Whether the key was asked for since the computation began. */
  concern(key: string): boolean {
    return this.#asked.has(key)
  }

  /** All that were asked for. */
  keys(): Iterable<string> {
    return this.#asked
  }

  /** The computation begins anew. */
  forget(): void {
    this.#asked.clear()
  }
}
