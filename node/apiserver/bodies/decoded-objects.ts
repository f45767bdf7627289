// The objects that were decoded from stored bytes. Each is forgotten with its bytes, or soon after it was replaced:
// history keeps the bytes of tens of thousands of old versions, which hardly anybody reads again.
import { BoundedQueue } from '../../../protocol/base/bounded-queue.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import { replacedObjectsKept } from '../limits.ts'

interface Decoded {
  readonly definition: ResourceDefinition
  readonly object: JsonObject
  isReplaced: boolean
}

/** Decoded objects by their bytes. */
export class DecodedObjects {
  readonly #byBytes = new WeakMap<Uint8Array, Decoded>()
  /** Weak, for history may forget large objects sooner. */
  readonly #replaced = new BoundedQueue<WeakRef<Uint8Array>>(replacedObjectsKept)

  /**
   * Another definition may show the same bytes otherwise: another version, or a custom resource whose schema has
   * changed.
   */
  get(definition: ResourceDefinition, bytes: Uint8Array): JsonObject | undefined {
    const known = this.#byBytes.get(bytes)
    return known?.definition === definition ? known.object : undefined
  }

  /** Notes what the bytes are by this definition. */
  keep(definition: ResourceDefinition, bytes: Uint8Array, object: JsonObject): void {
    this.#byBytes.set(bytes, { definition, object, isReplaced: false })
  }

  /** The object has a newer version than these bytes. Every watch may say so. */
  replaced(bytes: Uint8Array): void {
    const known = this.#byBytes.get(bytes)
    if (known === undefined || known.isReplaced) return
    known.isReplaced = true
    const oldest = this.#replaced.length === replacedObjectsKept ? this.#replaced.shift()?.deref() : undefined
    if (oldest !== undefined) this.#byBytes.delete(oldest)
    this.#replaced.push(new WeakRef(bytes))
  }
}
