// The tree along which entries travel in a large cluster. Its roots are the voters, which have them from the leader;
// every mirror subscribes to one parent. Each peer derives the tree from the agreed table and from who it thinks is
// well. Peers need not agree on it: a parent serves whoever subscribes, and is a voter or has a lower id than its
// child, so that there is no cycle.
import { treeFanout } from './limits.ts'
import type { PeerId } from '../base/ids.ts'

/** The peers that hold the state and are well. */
export interface Tree {
  readonly voters: readonly PeerId[]
  readonly mirrors: readonly PeerId[]
}

/**
 * The parent of `child`, by its place in a heap of the voters and then the mirrors. Undefined if nobody comes before
 * it.
 */
export function parentOf(child: PeerId, { voters, mirrors }: Tree): PeerId | undefined {
  const before = mirrors.filter((mirror) => mirror < child).sort()
  const heap = [...voters.toSorted(), ...before]
  return heap[Math.floor(before.length / treeFanout)]
}
