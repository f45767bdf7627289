// Some objects of a kind that has many, such as the Pods that network policies name: a few narrow watches in the place
// of one of all. What is needed changes with time. A watch ends only when those that replace it have their lists, so
// nothing that is still needed is missing for a moment. It may have more objects than were asked for.
import type { Clock, Timer } from '../base/clock.ts'
import type { ChangeListener, Informer } from '../client/informer.ts'
import type { Informers } from '../client/informers.ts'
import { keyOf, versionOf } from '../client/object-cache.ts'
import type { ResourceType } from '../client/resource-types.ts'
import type { ApiObject } from '../client/types.ts'
import { selectionWatchesMost } from './limits.ts'

/** Which objects one watch is for. What it does not say may be anything. */
export interface Narrowing {
  readonly namespace?: string | undefined
  readonly labelSelector?: string | undefined
  readonly fieldSelector?: string | undefined
}

const idOf = ({ namespace = '', labelSelector = '', fieldSelector = '' }: Narrowing): string =>
  JSON.stringify([namespace, labelSelector, fieldSelector])

/** Without those that another one takes in: the same, its whole namespace, or everything. */
function withoutCovered(narrowings: readonly Narrowing[]): readonly Narrowing[] {
  const byId = new Map(narrowings.map((one) => [idOf(one), one]))
  const isCovered = ([id, one]: readonly [string, Narrowing]): boolean =>
    [{}, { namespace: one.namespace }, { ...one, namespace: undefined }]
      .map(idOf)
      .some((wider) => wider !== id && byId.has(wider))
  return [...byId].filter((entry) => !isCovered(entry)).map(([, one]) => one)
}

/**
 * At most `most` watches that take in all that is needed: those themselves, else whole namespaces, else everything.
 * Pure.
 */
export function fewWatches(needed: readonly Narrowing[], most: number): readonly Narrowing[] {
  const wholeNamespaces = needed.map((one) => (one.namespace === undefined ? one : { namespace: one.namespace }))
  return [needed, wholeNamespaces].map(withoutCovered).find((watches) => watches.length <= most) ?? [{}]
}

export interface SelectionDeps<T> {
  readonly informers: Informers
  readonly clock: Clock
  /** Hears of each change; more than once if several watches have the object. */
  readonly changed: ChangeListener<T>
}

interface Watch<T extends ApiObject> {
  readonly informer: Informer<T>
  /** Resolves with its first list, when that has taken too long, or when it ends. */
  readonly waited: PromiseWithResolvers<void>
  /** Runs while somebody may wait. */
  timer: Timer | undefined
}

const newer = <T extends ApiObject>(one: T | undefined, other: T): T =>
  one !== undefined && versionOf(one) >= versionOf(other) ? one : other

export class Selection<T extends ApiObject> {
  readonly #deps: SelectionDeps<T>
  readonly #type: ResourceType<T>
  readonly #always: string | undefined
  readonly #watches = new Map<string, Watch<T>>()
  #needed: ReadonlySet<string> = new Set()
  #isStopped = false

  /** `always`: a field selector for all its watches. */
  constructor(deps: SelectionDeps<T>, type: ResourceType<T>, always?: string) {
    this.#deps = deps
    this.#type = type
    this.#always = always
  }

  /** An object that several watches have counts several times. */
  get size(): number {
    return this.#watches.values().reduce((sum, { informer }) => sum + informer.cache.size, 0)
  }

  get(key: string): T | undefined {
    return this.#watches
      .values()
      .flatMap(({ informer }) => [informer.cache.get(key)])
      .filter((one) => one !== undefined)
      .reduce(newer<T>, undefined)
  }

  list(): readonly T[] {
    const found = new Map<string, T>()
    for (const { informer } of this.#watches.values()) {
      for (const object of informer.cache.list()) found.set(keyOf(object), newer(found.get(keyOf(object)), object))
    }
    return [...found.values()]
  }

  /**
   * These are needed from now on. Undefined if they are known; else it resolves when they are, or after `waitMs`: a
   * machine that is cut off must go on with what it has.
   */
  need(narrowings: readonly Narrowing[], waitMs: number): Promise<unknown> | undefined {
    if (this.#isStopped) return undefined
    const needed = new Map(fewWatches(narrowings, selectionWatchesMost).map((one) => [idOf(one), one]))
    this.#needed = new Set(needed.keys())
    const waits = [...needed].flatMap(([id, narrowing]) => {
      const { timer, waited } = this.#watches.get(id) ?? this.#begin(id, narrowing, waitMs)
      return timer === undefined ? [] : [waited.promise]
    })
    this.#endNeedless()
    return waits.length === 0 ? undefined : Promise.all(waits)
  }

  /** Ends all waits for first lists. The watches go on. */
  stopWaiting(): void {
    for (const watch of this.#watches.values()) release(watch)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all([...this.#watches].map(([id, watch]) => this.#end(id, watch)))
  }

  #begin(id: string, narrowing: Narrowing, waitMs: number): Watch<T> {
    const { informers, clock, changed } = this.#deps
    const fields = [narrowing.fieldSelector, this.#always].filter((one) => one !== undefined)
    const informer = informers.apart(this.#type, {
      ...narrowing,
      fieldSelector: fields.length === 0 ? undefined : fields.join(','),
    })
    const watch: Watch<T> = {
      informer,
      waited: Promise.withResolvers(),
      timer: clock.after(waitMs, () => release(watch)),
    }
    this.#watches.set(id, watch)
    informer.onChange(changed)
    informer.start()
    void informer.whenSynced().then(() => {
      this.#endNeedless()
      release(watch)
    })
    return watch
  }

  #endNeedless(): void {
    const areListed = this.#needed.values().every((id) => this.#watches.get(id)?.informer.hasSynced() === true)
    for (const [id, watch] of this.#watches) {
      if (!this.#needed.has(id) && (areListed || !watch.informer.hasSynced())) void this.#end(id, watch)
    }
  }

  #end(id: string, watch: Watch<T>): Promise<void> {
    this.#watches.delete(id)
    release(watch)
    return watch.informer.stop()
  }
}

/** Nobody waits for its first list any more. */
function release<T extends ApiObject>(watch: Watch<T>): void {
  watch.timer?.cancel()
  watch.timer = undefined
  watch.waited.resolve()
}
