// One copy in memory of what several informers of a process hold. Each work reads as a user of its own, with informers
// of its own, so a peer that holds the works would keep every Pod three times. Objects are told apart by uid and
// version; nothing is copied or changed.
import { type ObjectCache, keyOf } from './object-cache.ts'
import type { ApiObject } from './types.ts'

type Cache = Pick<ObjectCache<ApiObject>, 'get'>

/** What the informers of one process share. */
export class SharedObjects {
  /** By kind, which names the version of the API as well. */
  readonly #caches = new Map<string, Set<Cache>>()

  /** From now on the others find what this cache holds. The answer ends it. */
  join(kind: string, cache: Cache): () => void {
    const caches = this.#caches.get(kind) ?? new Set()
    this.#caches.set(kind, caches.add(cache))
    return () => caches.delete(cache)
  }

  /** The object of this key, if some cache holds it in this very version. */
  find(kind: string, key: string, resourceVersion: string): ApiObject | undefined {
    for (const cache of this.#caches.get(kind) ?? []) {
      const known = cache.get(key)
      if (known?.metadata.resourceVersion === resourceVersion) return known
    }
    return undefined
  }

  /** The object as some cache holds it in this very version, or the object itself. */
  same<T extends ApiObject>(kind: string, object: T): T {
    const { uid, resourceVersion } = object.metadata
    if (uid === undefined || resourceVersion === undefined) return object
    for (const cache of this.#caches.get(kind) ?? []) {
      const known = cache.get(keyOf(object))
      // One kind has one type: what is the same version of the same object is of it.
      if (known?.metadata.uid === uid && known.metadata.resourceVersion === resourceVersion) return known as T
    }
    return object
  }
}
