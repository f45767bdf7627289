// This peer's own history: it identifies the entries of the log, and compares them with what another peer has. Beyond
// the retained log it goes by the first entry of each term. It does not know who the others are.
import type { LogIndex } from '../base/ids.ts'
import type { RollbackControl } from '../consensus/rollback.ts'
import { encodeEntry } from '../message/codec.ts'
import type { Entry } from '../message/entry.ts'
import type { EntryId, Position } from '../message/history.ts'
import { digestOf } from '../state/set-hash.ts'
import { maxRememberedTerms } from './limits.ts'
import type { TermStart } from './types.ts'

/** The position of a peer of which nothing is known. */
export const noPosition: Position = { term: 0, commit: { index: 0, term: 0, digest: 0, termDigest: 0 } }

/** Two digests differ only if both are known. */
const differ = (one: number, other: number): boolean => one !== 0 && other !== 0 && one !== other

/** The entries of one peer, as far as it can still tell them from others. */
export class OwnHistory {
  readonly #log: RollbackControl
  readonly #digests = new WeakMap<Entry, number>()
  #terms: readonly TermStart[]

  constructor(log: RollbackControl, terms: readonly TermStart[]) {
    this.#log = log
    this.#terms = terms
  }

  /** The first entries of the latest committed terms, oldest first. */
  get terms(): readonly TermStart[] {
    return this.#terms
  }

  /** Notes the terms that begin in newly committed entries. Returns whether there was one. */
  committed(entries: readonly Entry[]): boolean {
    const before = this.#terms
    for (const entry of entries) {
      if (entry.body.kind !== 'noop' || entry.term <= (this.#terms.at(-1)?.term ?? 0)) continue
      const start = { term: entry.term, index: entry.index, digest: this.#digest(entry) }
      this.#terms = [...this.#terms, start].slice(-maxRememberedTerms)
    }
    return this.#terms !== before
  }

  position(): Position {
    return { term: this.#log.savedTerm, commit: this.#idAt(this.#log.savedCommit) }
  }

  last(): EntryId {
    return this.#idAt(this.#log.lastIndex)
  }

  /** The last entry that Raft could take for one of a log that ends with `last`. */
  closestTo(last: EntryId): EntryId {
    let index = Math.min(last.index, this.#log.lastIndex)
    while ((this.#log.termAt(index) ?? 0) > last.term) index--
    return this.#idAt(index)
  }

  /** Whether the log has this very entry, or had it before it was compacted. */
  has(id: EntryId): boolean {
    return id.index <= this.#log.lastIndex && !this.contradicts(id)
  }

  /** Whether this peer has that position on its own disk. */
  hasReached({ term, commit }: Position): boolean {
    return term <= this.#log.savedTerm && commit.index <= this.#log.savedCommit && this.has(commit)
  }

  /** Whether this history is known to have another entry at that index. */
  contradicts(id: EntryId): boolean {
    if (id.index > this.#log.lastIndex) return false
    const term = this.#log.termAt(id.index)
    if (term !== undefined) return term !== id.term || this.isTermReused(id)
    if (id.term > this.#log.compactedTerm) return true
    return this.#terms.some((start) => {
      if (start.term === id.term) return start.index > id.index || differ(start.digest, id.termDigest)
      return start.term > id.term ? start.index <= id.index : start.index > id.index
    })
  }

  /** Whether the log has another entry of the same index and term, which Raft would take for the same. */
  isTermReused(id: EntryId): boolean {
    if (this.#log.termAt(id.index) !== id.term) return false
    const own = this.#idAt(id.index)
    return differ(own.digest, id.digest) || differ(own.termDigest, id.termDigest)
  }

  #idAt(index: LogIndex): EntryId {
    const term = this.#log.termAt(index) ?? 0
    const entry = this.#log.entryAt(index)
    const termDigest = this.#terms.findLast((start) => start.term === term)?.digest ?? 0
    return { index, term, digest: entry === undefined ? 0 : this.#digest(entry), termDigest }
  }

  #digest(entry: Entry): number {
    return this.#digests.getOrInsertComputed(entry, () => digestOf(encodeEntry(entry)))
  }
}
