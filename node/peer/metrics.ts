// Metrics of the peer zone, declared once. docs/metrics.md is generated from these.
import { counter, gauge, histogram } from '../base/metrics.ts'

export const proposalSeconds = histogram(
  'shoal_peer_proposal_seconds', 'Time from proposing a transaction here to its being applied here.',
  [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10], ['outcome'],
)

export const leaseLeft = gauge(
  'shoal_peer_lease_left_seconds', 'How long the lease of this peer was still valid at the last look. Without a lease a Pod that must be unique runs here only if it is tied to this machine.',
)

export const clockAheadGauge = gauge(
  'shoal_peer_clock_ahead_seconds', "How far this machine's clock is ahead of the cluster's time; negative if it is behind.",
)

export const diskFullGauge = gauge('shoal_peer_disk_full', '1 while the disk under the log is full, also while this peer goes on from its reserve; 0 otherwise.')

export const refusedCounter = counter('shoal_peer_refused_total', 'Connections, streams and messages of others that this peer refused.', ['reason'])

export const quorumGauge = gauge('shoal_peer_quorum', '1 while this peer is in contact with a majority of the voters, 0 otherwise.')
