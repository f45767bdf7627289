// Whether a cluster is large. A small one is simplest and quickest if the leader speaks to everybody; in a large one
// that would saturate the leader, so entries travel along a tree (tree.ts) and leases are renewed in bulk
// (lease-relay.ts).
import { sizeLevel } from '../base/levels.ts'
import { isFollower } from '../base/roles.ts'
import type { SystemState } from './types.ts'

/** The most machines of a small cluster. */
export const smallMachines = 24

/** Whether the ways of large clusters are in use. All members must know them, so it takes their feature level. */
export function isLarge({ peers, level = 0 }: SystemState, smallUpTo = smallMachines): boolean {
  return level >= sizeLevel && (peers.length > smallUpTo || peers.some(isFollower))
}
