// When a machine renews its Node's Lease and repeats its status. Nothing in Shoal waits for either, and each is a write
// that all who hold the state apply. So a large cluster has them less often and evenly spread: at most five a second,
// whatever its size. Pure.
import { fnv32a } from '../../objects/pods/fnv.ts'
import { leaseAgainMs, leaseDurationSeconds, leaseRenewMs, nodeStatusReportMs } from '../limits.ts'

/** So many machines renew their Leases at one moment: the writes travel together, and wake every peer once. */
const machinesTogether = 50
/** For each further so many machines, the times between heartbeats grow by those of a small cluster. */
const machinesPerStretch = 250
/**
 * Machines of a large cluster repeat their status later by up to this share, so that those that started together drift
 * apart.
 */
const reportSpread = 0.5
const shares = 1_000

const stretchOf = (machines: number): number => Math.max(1, Math.ceil(machines / machinesPerStretch))

/** A number from 0 to below 1 that is the machine's own. */
const shareOf = (name: string): number => (fnv32a(name) % shares) / shares

/** The duration that a Lease states in a cluster of this size. */
export const leaseSecondsAmong = (machines: number): number => leaseDurationSeconds * stretchOf(machines)

/**
 * How long a machine waits from one renewal to the next. Those of a small cluster all renew at whole minutes of their
 * wall clocks.
 */
export function untilRenewalMs(name: string, machines: number, wallMs: number): number {
  const periodMs = leaseRenewMs * stretchOf(machines)
  const moments = Math.max(1, Math.ceil(machines / machinesTogether))
  const offsetMs = Math.round((periodMs * Math.floor(shareOf(name) * moments)) / moments)
  return leaseAgainMs + periodMs - ((wallMs + leaseAgainMs + periodMs - offsetMs) % periodMs)
}

/** After what time a machine writes its status though nothing has changed. */
export function reportEveryMs(name: string, machines: number): number {
  if (machines <= machinesTogether) return nodeStatusReportMs
  return nodeStatusReportMs * stretchOf(machines) * (1 + reportSpread * shareOf(name))
}
