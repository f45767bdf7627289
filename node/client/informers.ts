// Informers shared by everything in one process half: one copy of a kind, however many loops read it.
// It starts what is asked for, also later than the others, and stops everything together.
import type { Informer, InformerDeps, InformerOptions } from './informer.ts'
import { Informer as InformerOfKind } from './informer.ts'
import { groupVersion, type ResourceType } from './resource-types.ts'
import type { ApiObject } from './types.ts'

/** What all informers are, whatever their kind. */
type Running = Pick<Informer<ApiObject>, 'start' | 'whenSynced' | 'stop'> & {
  readonly type: { readonly kind: string }
  readonly cache: { get(key: string): ApiObject | undefined }
}

/** The shared informers; see the head of this file. */
export class Informers {
  readonly deps: InformerDeps
  readonly options: Pick<InformerOptions, 'freeze' | 'fromLocalCopy'>
  readonly #informers = new Map<string, Running>()
  /** Those that run until all are stopped. */
  readonly #permanent = new Set<object>()
  #started = false

  constructor(deps: InformerDeps, options: Pick<InformerOptions, 'freeze' | 'fromLocalCopy'> = {}) {
    this.deps = deps
    this.options = options
  }

  /** The informer of a kind, or of those of it with certain fields; made at the first call, started when the others are. */
  of<T extends ApiObject>(type: ResourceType<T>, fieldSelector?: string): Informer<T> {
    const informer = this.discardable(type, fieldSelector)
    this.#permanent.add(informer)
    return informer
  }

  /** As `of`, for the one caller that follows every kind and calls `discard` for those that are no longer served. */
  discardable<T extends ApiObject>(type: ResourceType<T>, fieldSelector?: string): Informer<T> {
    const key = `${groupVersion(type)}/${type.resource}?${fieldSelector ?? ''}`
    const known = this.#informers.get(key)
    // One kind has one type: the map is keyed by what names the kind.
    if (known !== undefined) return known as Informer<T>
    const informer = new InformerOfKind<T>(this.deps, type, fieldSelector === undefined ? this.options : { ...this.options, narrow: { fieldSelector } })
    this.#informers.set(key, informer)
    if (this.#started) informer.start()
    return informer
  }

  /** Stops and forgets an informer, unless somebody has got it from `of`. */
  async discard(informer: Running): Promise<void> {
    if (this.#permanent.has(informer)) return
    for (const [key, known] of this.#informers) {
      if (known === informer) this.#informers.delete(key)
    }
    await informer.stop()
  }

  /** An informer of some objects that is not shared, for as long as its caller needs them: the caller starts and stops it. */
  apart<T extends ApiObject>(type: ResourceType<T>, narrow: NonNullable<InformerOptions['narrow']>): Informer<T> {
    return new InformerOfKind<T>(this.deps, type, { ...this.options, narrow })
  }

  /** An object that some informer holds, by its key and the name of its kind in lower case. */
  find(kind: string, key: string): ApiObject | undefined {
    const ofKind = [...this.#informers.values()].filter(({ type }) => type.kind.toLowerCase() === kind)
    return ofKind.flatMap(({ cache }) => cache.get(key) ?? [])[0]
  }

  start(): void {
    this.#started = true
    for (const informer of this.#informers.values()) informer.start()
  }

  /** Resolves when every informer asked for so far has its first list. */
  async whenSynced(signal?: AbortSignal): Promise<void> {
    await Promise.all([...this.#informers.values()].map((informer) => informer.whenSynced(signal)))
  }

  async stop(): Promise<void> {
    this.#started = false
    await Promise.all([...this.#informers.values()].map((informer) => informer.stop()))
  }
}
