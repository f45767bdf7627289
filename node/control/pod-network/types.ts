// The questions of the Pod network check, and what it needs of the daemon.
import type { Clock } from '../../base/clock.ts'
import type { Network } from '../../network/network.ts'
import type { Node } from '../../objects/generated/core-v1.ts'
import type { Peer } from '../../peer/peer.ts'

/** What one machine asks another to do with a probe, in this order. */
export const steps = ['probe-start', 'probe-run', 'probe-stop'] as const

/** One of them. */
export type Step = (typeof steps)[number]

/** What the check needs of the daemon. */
export interface CheckDeps {
  readonly clock: Clock
  readonly peer: Pick<Peer, 'peerId' | 'peers' | 'ask' | 'members' | 'survivors'>
  readonly nodes: () => readonly Node[]
  readonly network: Pick<Network, 'startProbe' | 'served'>
}
