// Puts the entries of the journal together as people did them: one call of kubectl is one change, and what the cluster
// deleted because of it belongs to it. Only names are kept, since the past of a large cluster does not fit into memory;
// states.ts reads the objects. Pure.
import { objectsIn, stringIn } from '../objects/access.ts'
import type { JsonObject } from '../objects/json.ts'
import { serviceAccountOf } from '../identity/users.ts'
import { keyOf } from '../store/history.ts'
import type { Author } from '../store/journal/author.ts'
import type { JournalEntry } from '../store/journal/entry.ts'
import type { StoreEvent, StoredValue } from '../store/types.ts'
import { changedObjectsMost, sameCallMs } from './limits.ts'

/** What became of one object. */
export interface ObjectChange {
  readonly key: string
  /** `passing`: made and deleted by the same change. */
  readonly verb: 'created' | 'changed' | 'deleted' | 'passing'
  /** It was deleted by the cluster, because of what somebody did. */
  readonly follows: boolean
}

/** Tells one transaction from all others. */
export const markOf = ({ index, timeMs }: Pick<JournalEntry, 'index' | 'timeMs'>): string => `${timeMs}/${index}`

/** What somebody did in one go. */
export class Change {
  /** The revision of its first write: the same on every peer. */
  readonly id: string
  readonly by: Author | undefined
  readonly firstMs: number
  lastMs: number
  readonly #objects = new Map<string, { wasThere: boolean; isThere: boolean; follows: boolean }>()
  readonly #marks = new Set<string>()

  constructor({ by, timeMs }: JournalEntry, revision: number) {
    this.id = String(revision)
    this.by = by
    this.firstMs = timeMs
    this.lastMs = timeMs
  }

  get size(): number {
    return this.#objects.size
  }

  get objects(): readonly ObjectChange[] {
    return [...this.#objects].map(([key, { wasThere, isThere, follows }]) => ({
      key,
      follows,
      verb: wasThere ? (isThere ? 'changed' : 'deleted') : isThere ? 'created' : 'passing',
    }))
  }

  touches(key: string): boolean {
    return this.#objects.has(key)
  }

  /** Of the transactions that are part of it. */
  get marks(): ReadonlySet<string> {
    return this.#marks
  }

  add(entry: JournalEntry, event: StoreEvent): void {
    const { timeMs, by } = entry
    const key = keyOf(event)
    const known = this.#objects.get(key)
    const isThere = event.kind === 'put' && !event.value.terminating
    if (known === undefined)
      this.#objects.set(key, { wasThere: event.previous !== undefined, isThere, follows: by === undefined })
    else known.isThere = isThere
    this.lastMs = timeMs
    this.#marks.add(markOf(entry))
  }
}

/** People use kubectl, the dashboard and `shoal undo`; other service accounts are programs. */
export const isPerson = ({ by }: Pick<Change, 'by'>): boolean =>
  by !== undefined &&
  (serviceAccountOf(by.user) === undefined || by.user === 'system:serviceaccount:kube-system:shoal-dashboard')

const namespacesPrefix = '/registry/core/namespaces/'
const definitionsPrefix = '/registry/apiextensions.k8s.io/customresourcedefinitions/'

/** Words for what goes with an object, and for what it goes with itself. */
interface Bonds {
  readonly own: readonly string[]
  readonly follows: readonly string[]
}

function bondsOf(key: string, object: JsonObject | undefined): Bonds {
  const [group = '', resource = '', ...rest] = key.split('/').slice(2)
  // Names come again, uids do not; of what cannot be read there is only the name.
  const self = stringIn(object, 'metadata', 'uid') || key
  const within = key.startsWith(namespacesPrefix)
    ? [`in ${rest[0]}`]
    : key.startsWith(definitionsPrefix)
      ? [`of ${decodeURIComponent(rest[0] ?? '')}`]
      : []
  const owners = objectsIn(object, 'metadata', 'ownerReferences').map((owner) => stringIn(owner, 'uid'))
  const follows = [
    self,
    ...owners,
    stringIn(object, 'spec', 'claimRef', 'uid'),
    ...(rest.length > 1 ? [`in ${rest[0]}`] : []),
    `of ${resource}.${group}`,
  ]
  return { own: [self, ...within], follows: follows.filter((word) => word !== '') }
}

/** All changes, from the entries of the journal. */
export class Changes {
  readonly #read: (row: StoredValue) => JsonObject | undefined
  #changes: Change[] = []
  #size = 0
  /** The last change of each caller. */
  readonly #open = new Map<string, Change>()
  /** Which change something went with. */
  readonly #gone = new Map<string, Change>()
  /** Spans that the journal lacks. */
  readonly missed: { readonly fromMs: number; readonly toMs: number }[] = []

  /** `read` has the object of a stored form, undefined for one that cannot be read. */
  constructor(read: (row: StoredValue) => JsonObject | undefined) {
    this.#read = read
  }

  /** Oldest first. */
  get all(): readonly Change[] {
    return this.#changes
  }

  /** Entries come oldest first. */
  add(entry: JournalEntry): void {
    if (entry.missedSinceMs !== undefined) this.missed.push({ fromMs: entry.missedSinceMs, toMs: entry.timeMs })
    for (const event of entry.events) this.#take(entry, event)
    this.#forget()
  }

  #take(entry: JournalEntry, event: StoreEvent): void {
    const { previous } = event
    const key = keyOf(event)
    const goes = event.kind === 'delete' || event.value.terminating
    const { own, follows } = bondsOf(key, goes && previous !== undefined ? this.#read(previous) : undefined)
    // Whoever lets go of an object that was going already did not delete it.
    const isLate = entry.by === undefined || previous?.terminating === true
    const cause = goes && isLate ? this.#causeOf(follows) : undefined
    const change = cause ?? (entry.by === undefined ? this.#begin(entry, event) : this.#callOf(entry, entry.by, event))
    change.add(entry, event)
    if (goes) for (const word of own) this.#gone.set(word, change)
    else if (previous === undefined) this.#revive(event.value)
  }

  /** The next deletion of a created object has another cause, even if a restore gave it its former uid. */
  #revive(row: StoredValue): void {
    const { own } = bondsOf(row.key, this.#read(row))
    for (const word of [row.key, ...own]) this.#gone.delete(word)
  }

  #causeOf(follows: readonly string[]): Change | undefined {
    for (const word of follows) {
      const change = this.#gone.get(word)
      if (change !== undefined) return change
    }
    return undefined
  }

  #callOf(entry: JournalEntry, by: Author, event: StoreEvent): Change {
    const caller = JSON.stringify([by.user, by.session ?? by.agent])
    const known = this.#open.get(caller)
    if (known !== undefined && (by.session !== undefined || Math.abs(entry.timeMs - known.lastMs) <= sameCallMs))
      return known
    const change = this.#begin(entry, event)
    this.#open.set(caller, change)
    return change
  }

  #begin(entry: JournalEntry, event: StoreEvent): Change {
    const change = new Change(entry, event.revision)
    this.#changes.push(change)
    return change
  }

  #forget(): void {
    this.#size++
    if (this.#size < changedObjectsMost) return
    // Half of it at once: to look again after each entry would take long.
    this.#changes = this.#changes.slice(this.#changes.length >> 1)
    this.#size = this.#changes.reduce((sum, change) => sum + change.size, 0)
    const kept = new Set(this.#changes)
    for (const known of [this.#gone, this.#open])
      for (const [word, change] of known) if (!kept.has(change)) known.delete(word)
  }
}
