// A state as somebody sees it who sees some objects otherwise than they are stored, or not at all: decrypted, or only
// in outline. Keys and revisions are those of the state. What an object looks like is its callers' matter.
import type {
  RangeOptions,
  RangeResult,
  StateReader,
  StateWatch,
  StoredValue,
  StoreEvent,
  WatchBatch,
} from './types.ts'

/** How somebody sees a state. */
export interface Sight {
  /** Whether there may be something under a prefix that does not look as it is. */
  readonly touches: (prefix: string) => boolean
  /** Undefined for what is not to be seen. */
  readonly see: (stored: StoredValue) => StoredValue | undefined
  /** Some objects, or changes of them, are not to be seen. */
  readonly hides: boolean
}

/** The state by this sight. */
export function shownState(store: StateReader, sight: Sight): StateReader {
  const { touches, see, hides } = sight
  const range = (prefix: string, options: RangeOptions, read: (options: RangeOptions) => RangeResult): RangeResult => {
    if (!touches(prefix)) return read(options)
    const { limit, ...all } = options
    // How many there are is known when each was looked at.
    const whole = read(hides ? all : options)
    const seen = whole.items.flatMap((stored) => see(stored) ?? [])
    if (!hides) return { ...whole, items: seen }
    const items = limit === undefined ? seen : seen.slice(0, limit)
    return { ...whole, items, remaining: seen.length - items.length }
  }
  return {
    revision: () => store.revision(),
    oldestRevision: () => store.oldestRevision(),
    appliedIndex: () => store.appliedIndex(),
    appliedTimeMs: () => store.appliedTimeMs(),
    get: (key) => {
      const stored = store.get(key)
      return stored === undefined ? undefined : see(stored)
    },
    range: (prefix, options = {}) => range(prefix, options, (wanted) => store.range(prefix, wanted)),
    rangeAt: (revision, prefix, options = {}) =>
      range(prefix, options, (wanted) => store.rangeAt(revision, prefix, wanted)),
    count: (prefix) =>
      hides && touches(prefix) ? range(prefix, {}, () => store.range(prefix)).items.length : store.count(prefix),
    watch: (prefix, from, only) => {
      const watch = store.watch(prefix, from, only)
      return touches(prefix) ? watchShown(watch, sight) : watch
    },
    changes: (prefix, from) =>
      touches(prefix) ? eventsShown(store.changes(prefix, from), sight) : store.changes(prefix, from),
    waitForRevision: (revision, timeoutMs, signal) => store.waitForRevision(revision, timeoutMs, signal),
    waitForIndex: (index, timeoutMs, signal) => store.waitForIndex(index, timeoutMs, signal),
  }
}

function eventsShown(events: readonly StoreEvent[], { see, hides }: Sight): readonly StoreEvent[] {
  return events.flatMap((event): readonly StoreEvent[] => {
    const { revision } = event
    const previous = event.previous === undefined ? undefined : see(event.previous)
    const value = event.kind === 'put' ? see(event.value) : undefined
    if (value === undefined) return previous === undefined ? [] : [{ kind: 'delete', revision, previous }]
    const isHidden = hides && previous !== undefined && Buffer.compare(value.value, previous.value) === 0
    return isHidden ? [] : [{ kind: 'put', revision, value, previous }]
  })
}

function watchShown(watch: StateWatch, sight: Sight): StateWatch {
  const shown = ({ events, revision }: WatchBatch): WatchBatch => ({ events: eventsShown(events, sight), revision })
  return {
    next: async () => shown(await watch.next()),
    take: () => {
      const batch = watch.take()
      return batch === undefined ? undefined : shown(batch)
    },
    whenMore: (wake) => watch.whenMore(wake),
    idleAt: () => watch.idleAt(),
    close: () => watch.close(),
  }
}
