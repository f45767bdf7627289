// An informer whose objects are computed from those of another. It never lists or watches.
import { isEqual } from '../../objects/access.ts'
import { Informer, type InformerDeps } from '../informer.ts'
import type { ApiObject } from '../types.ts'

/** It is synced when its source is. */
export class DerivedInformer<T extends ApiObject> extends Informer<T> {
  readonly #source: Informer<T>

  constructor(deps: InformerDeps, source: Informer<T>) {
    super(deps, source.type)
    this.#source = source
  }

  override hasSynced(): boolean {
    return this.#source.hasSynced()
  }

  override whenSynced(signal?: AbortSignal): Promise<void> {
    return this.#source.whenSynced(signal)
  }

  /** Sets objects by key; undefined removes one. Listeners hear of the first change only after all are made. */
  show(objects: Iterable<readonly [string, T | undefined]>): void {
    const changed = [...objects].filter(([key, object]) => !isEqual(this.cache.get(key), object))
    this.tellAll(changed.map(([key, object]) => this.cache.overwrite(key, object)))
  }
}
