// Who hears of which changes: each watch has a prefix and a bounded queue of whole transactions. A consumer that is too slow
// loses its watch and is told so; it is never fed silence and never holds up the others. A watch that no change concerns is never woken:
// its consumer asks how far it has seen everything when it needs a bookmark.
import { assert } from '../../protocol/base/assert.ts'
import { behind, storeClosed } from './errors.ts'
import { keyOf } from './history.ts'
import { watchesBehindCounter, watchesGauge } from './metrics.ts'
import { watchCheckMs, watchedFoldersKept, watchQueueEvents } from './limits.ts'
import { WatchGroup } from './watch-group.ts'
import type { Clock, Timer } from '../base/clock.ts'
import type { Metrics } from '../base/metrics.ts'
import type { RowEvent } from '../../protocol/state/rows.ts'
import type { Narrowing, StateWatch, WatchBatch } from './types.ts'

interface WatchHubDeps {
  readonly clock: Clock
  readonly metrics: Metrics
}

/** All watches of one store. */
export class WatchHub {
  readonly #clock: Clock
  readonly #open
  readonly #behind
  readonly #byPrefix = new Map<string, WatchGroup<Watch>>()
  readonly #all = new Set<Watch>()
  /** By folder. It may name prefixes that nobody watches any more. */
  readonly #near = new Map<string, readonly string[]>()
  #revision = 0
  /** What happened up to here, history has forgotten. */
  #forgotten = 0
  #check: Timer | undefined

  constructor(deps: WatchHubDeps) {
    this.#clock = deps.clock
    this.#open = deps.metrics.gauge(watchesGauge)
    this.#behind = deps.metrics.counter(watchesBehindCounter)
  }

  /** Opens a watch whose first batches are `missed`; it has then seen everything up to `revision`. */
  open(prefix: string, missed: readonly WatchBatch[], revision: number, only?: Narrowing): StateWatch {
    const watch = new Watch(prefix, missed, revision, { revision: () => this.#revision, remove: () => this.#remove(watch, only) })
    const group = this.#byPrefix.get(prefix) ?? new WatchGroup<Watch>()
    if (group.isEmpty) this.#near.clear()
    group.add(watch, only)
    this.#byPrefix.set(prefix, group)
    this.#open.set({}, this.#all.add(watch).size)
    return watch
  }

  /** Hands a transaction's events to whoever watches their keys. `revision` is the one after it; history reaches back to `oldest`. */
  publish(events: readonly RowEvent[], revision: number, oldest: number): void {
    this.#revision = revision
    this.#forgotten = oldest
    if (this.#all.size === 0) return
    for (const prefix of this.#concerned(events)) this.#publishUnder(prefix, events, revision)
    this.#check ??= this.#clock.after(watchCheckMs, () => this.#endForgotten())
  }

  /** Of a hundred prefixes a write concerns one or two, and the next write is mostly in the same folder. */
  #concerned(events: readonly RowEvent[]): Iterable<string> {
    const concerned = new Set<string>()
    for (const event of events) {
      const key = keyOf(event)
      for (const prefix of this.#prefixesNear(key.slice(0, key.lastIndexOf('/') + 1))) if (key.startsWith(prefix)) concerned.add(prefix)
    }
    return concerned
  }

  /** The prefixes that a key in this folder may have. */
  #prefixesNear(folder: string): readonly string[] {
    const known = this.#near.get(folder)
    if (known !== undefined) return known
    const near = [...this.#byPrefix.keys()].filter((prefix) => folder.startsWith(prefix) || prefix.startsWith(folder))
    if (this.#near.size >= watchedFoldersKept) this.#near.clear()
    this.#near.set(folder, near)
    return near
  }

  #publishUnder(prefix: string, events: readonly RowEvent[], revision: number): void {
    const seen = events.filter((event) => keyOf(event).startsWith(prefix))
    this.#byPrefix.get(prefix)?.divide(seen, (watches, own) => {
      const batch = { events: own, revision }
      for (const watch of watches) this.#hand(watch, batch)
    })
  }

  /** The state was replaced as a whole, by one at `revision`: every watch has to begin again. */
  replaced(revision: number): void {
    this.#revision = revision
    for (const watch of this.#all) watch.end(behind.make({ prefix: watch.prefix }))
  }

  close(): void {
    this.#check?.cancel()
    this.#check = undefined
    for (const watch of this.#all) watch.close()
  }

  #hand(watch: Watch, batch: WatchBatch): void {
    if (!watch.push(batch)) this.#endBehind(watch)
  }

  #endBehind(watch: Watch): void {
    this.#behind.add({})
    watch.end(behind.make({ prefix: watch.prefix }))
  }

  /** Their queues would be all that keeps old objects in memory, as many generations of them as there are slow consumers. */
  #endForgotten(): void {
    this.#check = undefined
    for (const watch of this.#all) if (watch.waitsFrom <= this.#forgotten) this.#endBehind(watch)
  }

  #remove(watch: Watch, only: Narrowing | undefined): void {
    const group = this.#byPrefix.get(watch.prefix)
    group?.delete(watch, only)
    if (group?.isEmpty === true) this.#byPrefix.delete(watch.prefix)
    this.#all.delete(watch)
    this.#open.set({}, this.#all.size)
  }
}

/** What a watch needs of its hub. */
interface Hub {
  readonly revision: () => number
  readonly remove: () => void
}

/** One consumer's queue. */
class Watch implements StateWatch {
  readonly prefix: string
  readonly #hub: Hub
  #queue: WatchBatch[]
  #queuedEvents: number
  /** The consumer has been given, or has queued, everything up to here. */
  #seen: number
  #wake: (() => void) | undefined
  #ended: unknown

  constructor(prefix: string, missed: readonly WatchBatch[], revision: number, hub: Hub) {
    this.prefix = prefix
    this.#hub = hub
    this.#queue = [...missed]
    // What was missed is bounded by history; only what comes on top of it counts against the consumer.
    this.#queuedEvents = 0
    this.#seen = revision
  }

  next(): Promise<WatchBatch> {
    assert(this.#wake === undefined, 'a watch has one consumer')
    return new Promise((resolve, reject) => {
      const look = (): void => {
        const batch = this.#ended === undefined ? this.take() : undefined
        if (batch !== undefined) resolve(batch)
        else if (this.#ended === undefined) this.whenMore(look)
        else reject(this.#ended)
      }
      look()
    })
  }

  take(): WatchBatch | undefined {
    if (this.#ended !== undefined) throw this.#ended
    const batch = this.#queue.shift()
    if (batch !== undefined) this.#queuedEvents = Math.max(0, this.#queuedEvents - batch.events.length)
    return batch
  }

  whenMore(wake: () => void): void {
    this.#wake = wake
  }

  /** The revision of the oldest change that its consumer has not taken yet. */
  get waitsFrom(): number {
    return this.#queue[0]?.revision ?? Number.POSITIVE_INFINITY
  }

  close(): void {
    this.end(storeClosed.make({ what: 'watch' }))
  }

  /** False when the queue is full. */
  push(batch: WatchBatch): boolean {
    // A watch from a revision that this peer has yet to reach: its consumer has seen these already, elsewhere.
    if (batch.revision < this.#seen) return true
    if (this.#queuedEvents + batch.events.length > watchQueueEvents && this.#wake === undefined) return false
    this.#seen = batch.revision
    this.#queue.push(batch)
    this.#queuedEvents += batch.events.length
    this.#tell()
    return true
  }

  idleAt(): number | undefined {
    return this.#queue.length > 0 || this.#ended !== undefined ? undefined : Math.max(this.#seen, this.#hub.revision())
  }

  /** Ends the watch; what was queued is dropped, since the consumer has to begin again or is gone. */
  end(reason: unknown): void {
    if (this.#ended !== undefined) return
    this.#ended = reason
    this.#queue = []
    this.#hub.remove()
    this.#tell()
  }

  #tell(): void {
    const wake = this.#wake
    this.#wake = undefined
    wake?.()
  }
}
