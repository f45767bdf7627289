// Wrong variants of Pods that run without a lease. Each stops one that must keep running, or lets one run twice.
import type { Hunt, Mutant } from './mutant.ts'

const tie = 'node/objects/pods/tie.ts'
const fencing = 'node/copies/fencing/plan.ts'
const outages: readonly Hunt[] = [{ kind: 'outages', seeds: 200 }]

/** The wrong variants of ties. */
export const tieMutants: readonly Mutant[] = [
  {
    name: 'a tied Pod stops with the lease',
    file: tie,
    find: 'return !hasEnded && !(tie.isRevoked && isLeased)',
    replace: 'return !hasEnded && !tie.isRevoked && isLeased',
    hunts: outages,
  },
  {
    name: 'a tied Pod is evicted from an unreachable node',
    file: 'node/controllers/node-lifecycle/plan.ts',
    find: 'taint.key !== taintUnreachable || hasOwnLimit(taint)',
    replace: 'true',
    hunts: outages,
  },
  {
    name: 'a tied Pod counts as fenced before its kubelet has confirmed that',
    file: fencing,
    find: 'value: revokedTie(tie)',
    replace: 'value: null',
    also: { file: fencing, find: '!isReachable(node) || fencedPods(node).length > 0', replace: 'false' },
    hunts: outages,
  },
  {
    name: 'a tied Pod that was deleted on an unreachable node counts as stopped',
    file: 'node/copies/replacing/loss.ts',
    find: 'isUnfenced(volume) || users',
    replace: 'users',
    hunts: outages,
  },
]
