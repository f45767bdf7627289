// How often entries are brought to the peers, and how many of them had to be fetched. A tree that is whole brings each
// entry once; one that does not mend itself shows in the fetches, which repair whatever it fails to bring.
import type { LogIndex, PeerId } from '../../protocol/base/ids.ts'
import type { Watcher } from '../watcher.ts'

/** Of the peer that is worst off, for each entry that was applied. */
export interface Copies {
  readonly brought: number
  readonly fetched: number
}

export interface CopyCounter extends Watcher {
  /** Forgets what was counted so far. */
  begin(): void
  copies(): Copies
}

interface Counts {
  applied: number
  brought: number
  fetched: number
  /** The newest entry that a leader has sent it. */
  appended: LogIndex
}

/**
 * A batch of gossip counts once for everybody: the daemon sends its entries once, also if it publishes it twice. What
 * Raft repeats counts once.
 */
export function countCopies(): CopyCounter {
  const counts = new Map<PeerId, Counts>()
  const batches = new WeakSet<object>()
  let gossiped = 0
  const countsOf = (peer: PeerId): Counts => {
    const own = counts.get(peer) ?? { applied: 0, brought: 0, fetched: 0, appended: 0 }
    counts.set(peer, own)
    return own
  }
  const most = (amount: (own: Counts) => number): number => {
    const all = [...counts.values()]
    return Math.max(...all.map(amount)) / Math.max(...all.map(({ applied }) => applied))
  }
  return {
    carried(_from, to, { body }) {
      if (!('entries' in body)) return
      const own = countsOf(to)
      const entries = body.kind === 'append' ? body.entries.filter(({ index }) => index > own.appended) : body.entries
      own.brought += entries.length
      if (body.kind === 'append') own.appended = entries.at(-1)?.index ?? own.appended
      if (body.kind === 'fetched') own.fetched += entries.length
    },
    published(_peer, batch) {
      if (!batches.has(batch)) gossiped += batch.entries.length
      batches.add(batch)
    },
    applied(peer) {
      countsOf(peer).applied++
    },
    begin() {
      counts.clear()
      gossiped = 0
    },
    copies: () => ({ brought: most(({ brought }) => brought + gossiped), fetched: most(({ fetched }) => fetched) }),
  }
}
