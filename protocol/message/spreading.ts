// Messages that bring committed entries to peers that lack some: mirrors, stragglers, and askers of reads and writes.
import type { LogIndex, PeerId, Term } from '../base/ids.ts'
import type { Entry } from './entry.ts'

/** Who leads, and in which term. */
export interface Leadership {
  readonly peer: PeerId
  readonly term: Term
}

export type SpreadingMessage =
  /** Wants committed entries `from..to`, as many as fit one answer. */
  | { readonly kind: 'fetch'; readonly from: LogIndex; readonly to: LogIndex }
  /** Committed entries from `from` on; empty with `firstKept` beyond `from` when they were compacted away. */
  | { readonly kind: 'fetched'; readonly entries: readonly Entry[]; readonly commit: LogIndex; readonly firstKept: LogIndex }
  /** Every 10 s: how far the sender has applied. */
  | { readonly kind: 'digest'; readonly applied: LogIndex; readonly firstKept: LogIndex }
  /** Wants everything after `applied` as soon as it is committed, for a while. This and the rest need `sizeLevel`. */
  | { readonly kind: 'subscribe'; readonly applied: LogIndex }
  | { readonly kind: 'unsubscribe' }
  /** Committed entries for a subscriber, perhaps none. It fetches what it then lacks up to `upTo`. */
  | { readonly kind: 'pushed'; readonly entries: readonly Entry[]; readonly upTo: LogIndex; readonly leadership: Leadership | undefined }
