// The verb watch: changes from a version on, each as the stored bytes, with bookmarks and initial events when asked for.
// A selector turns an object that begins to match into ADDED and one that ceases to into DELETED. A watcher that falls
// behind, or asks for what history has forgotten, is told so by an ERROR event and never fed silence.
// Source: Kubernetes API concepts, "Efficient detection of changes" and "Watch bookmarks"; KEP-3157 (initial events).
import { messageOf } from '../../base/errors.ts'
import { ApiError } from '../../client/errors.ts'
import { exactValue } from '../../objects/selector.ts'
import type { FieldRequirement } from '../../objects/selector.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import { behind, expired as storeExpired } from '../../store/errors.ts'
import type { StateWatch, StoredValue, StoreEvent } from '../../store/types.ts'
import type { Answer, Call, WatchFrame } from '../call.ts'
import { definitionKey } from '../kinds.ts'
import { ready } from './conversions.ts'
import { watchLifeMs } from '../limits.ts'
import { readListOptions, selectsAll, storedSelector } from './list-options.ts'
import type { ListOptions } from './list-options.ts'
import { type Place, placeToRead, placeToWatch } from './narrowing.ts'
import type { Rest } from '../rest.ts'
import { badRequest, expired, internalError } from '../status.ts'
import { type Bookmarks, Wakes } from './wakes.ts'

/** Starts a watch. Mistakes in the options are thrown; what goes wrong later comes as an ERROR frame. */
export function watchObjects(deps: Rest, call: Call, definition: ResourceDefinition, namespace: string, name = ''): Answer {
  const query = new URLSearchParams(call.query)
  query.set('watch', 'true')
  const asked = readListOptions(query, definition)
  const options = name === '' ? asked : { ...asked, selection: { ...asked.selection, fields: fieldsOf(asked, name) } }
  const watcher = new Watcher(deps, definition, options, namespace, bookmarksOf(call, options))
  return { kind: 'watch', definition, frames: watcher.frames(call.signal()) }
}

/** The fields that a watch of one object selects by. Rights were asked for under its name, so its selector may name no other. */
function fieldsOf({ selection: { fields } }: ListOptions, name: string): readonly FieldRequirement[] {
  if (fields.length === 0) return [{ label: 'metadata.name', equals: true, value: name }]
  if (exactValue(fields, 'metadata.name') !== name) throw badRequest("fieldSelector metadata.name doesn't match requested name")
  return fields
}

/** A bookmark tells where to go on. The hundred watches of the daemon itself cannot be cut off, so the one before their end is enough. */
function bookmarksOf(call: Call, { bookmarks }: ListOptions): Bookmarks {
  if (!bookmarks) return 'none'
  return call.isInProcess === true ? 'last' : 'regular'
}

class Watcher {
  readonly #deps: Rest
  readonly #definition: ResourceDefinition
  readonly #options: ListOptions
  readonly #toRead: Place
  readonly #toWatch: Place
  readonly #bookmarks: Bookmarks
  readonly #matches: (stored: StoredValue) => boolean
  /** Selectors are held against objects as they are shown, which a webhook may have to say. */
  readonly #converts: boolean

  constructor(deps: Rest, definition: ResourceDefinition, options: ListOptions, namespace: string, bookmarks: Bookmarks) {
    this.#deps = deps
    this.#definition = definition
    this.#options = options
    this.#toRead = placeToRead(deps.storage, definition, namespace, options.selection)
    this.#toWatch = placeToWatch(deps.storage, definition, namespace, options.selection)
    this.#bookmarks = bookmarks
    this.#matches = storedSelector(options.selection, definition, deps.storage)
    this.#converts = !selectsAll(options.selection) && definition.storedAs?.conversion !== undefined
  }

  /** One generator for all changes: each further one would add promises to every frame of every watch. */
  async *frames(signal: AbortSignal): AsyncGenerator<WatchFrame> {
    let wakes: Wakes | undefined
    let definitions: StateWatch | undefined
    try {
      await this.#begin(signal)
      let reached = this.#startRevision()
      if (this.#givesInitial()) yield* this.#initial(reached)
      const watch = this.#deps.storage.store.watch(this.#toWatch.prefix, reached, this.#toWatch.only)
      wakes = new Wakes(this.#deps.clock, watch, { lifeMs: this.#lifeMs(), bookmarks: this.#bookmarks, signal })
      definitions = this.#untilUnserved(wakes.end)
      for (let wake = await wakes.next(); wake !== 'end'; wake = await wakes.next()) {
        if (wake === 'bookmark') {
          reached = Math.max(reached, watch.idleAt() ?? reached)
          yield { kind: 'bookmark', revision: reached, initialEnd: false }
          continue
        }
        for (const event of wake.events) {
          if (this.#converts) await ready(this.#deps, this.#definition, [...event.previous === undefined ? [] : [event.previous], ...event.kind === 'put' ? [event.value] : []])
          const frame = this.#frame(event)
          if (frame !== undefined) yield frame
        }
        reached = Math.max(reached, wake.revision)
      }
    } catch (error) {
      wakes?.end()
      if (!signal.aborted) yield { kind: 'error', status: this.#explain(error).status }
    } finally {
      wakes?.end()
      definitions?.close()
    }
  }

  /** Waits until the watch can start. */
  async #begin(signal: AbortSignal): Promise<void> {
    const { storage } = this.#deps
    const wanted = this.#options.resourceVersion
    if (wanted === undefined) await storage.fresh()
    else if (this.#options.sendInitialEvents === true) await storage.reach(wanted, signal)
    // A version that only another peer has shown: its changes come when this peer gets there.
    else await storage.reach(wanted, signal, this.#lifeMs())
  }

  /** The revision from which changes are followed. */
  #startRevision(): number {
    const wanted = this.#options.resourceVersion
    const fromNow = wanted === undefined || wanted === 0 || this.#options.sendInitialEvents === true
    return fromNow ? this.#deps.storage.store.revision() : Number(wanted)
  }

  #givesInitial(): boolean {
    const { sendInitialEvents, resourceVersion } = this.#options
    if (sendInitialEvents !== undefined) return sendInitialEvents
    return resourceVersion === undefined || resourceVersion === 0
  }

  async *#initial(revision: number): AsyncGenerator<WatchFrame> {
    const { storage } = this.#deps
    // The range is read before anything is awaited, so it shows `revision`; what changes while a slow client takes it in
    // comes from history, when the watch is opened at that revision.
    const { items } = storage.store.range(this.#toRead.prefix, { only: this.#toRead.only })
    if (this.#converts) await ready(this.#deps, this.#definition, items)
    for (const stored of items) {
      if (!this.#matches(stored)) continue
      yield { kind: 'object', type: 'ADDED', bytes: stored.value, revision: stored.revision }
    }
    const isEndMarked = this.#options.sendInitialEvents === true ? this.#options.bookmarks : this.#bookmarks === 'regular'
    if (isEndMarked) yield { kind: 'bookmark', revision, initialEnd: true }
  }

  /** A watch of a custom resource ends with its definition, so that its client learns that there is nothing more to come. */
  #untilUnserved(end: () => void): StateWatch | undefined {
    const { group, version, resource, form } = this.#definition
    if (form === undefined) return undefined
    const { kinds, storage } = this.#deps
    const watch = storage.store.watch(definitionKey(group, resource), storage.store.revision())
    const next = (): void => {
      watch.next().then(() => (kinds.byResource(group, version, resource) === undefined ? end() : next()), () => {
        // It was closed, or fell behind: then nobody can tell, and clients begin anew.
        end()
      })
    }
    next()
    return watch
  }

  #frame(event: StoreEvent): WatchFrame | undefined {
    const { previous } = event
    const before = previous !== undefined && this.#matches(previous)
    if (event.kind === 'put') {
      if (this.#matches(event.value)) {
        return { kind: 'object', type: before ? 'MODIFIED' : 'ADDED', bytes: event.value.value, revision: event.revision, previous: previous?.value }
      }
    }
    if (!before) return undefined
    return { kind: 'object', type: 'DELETED', bytes: previous.value, revision: event.revision }
  }

  #lifeMs(): number {
    const { timeoutSeconds } = this.#options
    if (timeoutSeconds !== undefined && timeoutSeconds > 0) return timeoutSeconds * 1000
    return watchLifeMs * (1 + this.#deps.random.float())
  }

  #explain(error: unknown): ApiError {
    if (error instanceof ApiError) return error
    if (storeExpired.is(error)) return expired(`too old resource version: ${this.#options.resourceVersion ?? 0} (${error.details.oldest})`)
    if (behind.is(error)) return expired(`too old resource version: ${this.#options.resourceVersion ?? 0} (${this.#deps.storage.store.oldestRevision()})`)
    return internalError(messageOf(error))
  }
}
