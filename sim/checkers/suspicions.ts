// How often peers took others for silent or dead that ran. It breaks no promise by itself, since those may be cut off;
// where nobody is, it shows whether to be late is enough.
import type { PeerId } from '../../protocol/base/ids.ts'
import type { Watcher } from '../watcher.ts'

/** What was wrongly believed of running peers, each time that somebody began to. */
export interface WrongBeliefs {
  readonly suspect: number
  readonly dead: number
}

export interface SuspicionCounter extends Watcher {
  wrong(): WrongBeliefs
}

/** `runs` tells the truth. */
export function countSuspicions(runs: (peer: PeerId) => boolean): SuspicionCounter {
  let [suspect, dead] = [0, 0]
  return {
    wrong: () => ({ suspect, dead }),
    members(_, members) {
      for (const { peer, state } of members) {
        if (state === 'suspect' && runs(peer)) suspect++
        if (state === 'dead' && runs(peer)) dead++
      }
    },
  }
}
