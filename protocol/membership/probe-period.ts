// How often a peer probes. Each member is to be probed equally often among three peers as among a hundred, so the
// period depends on how many there are to probe. Whose turn it is, is not decided here.
import { assert } from '../base/assert.ts'
import { neighbourTurnMs, probePeriodMaxMs, probePeriodMinMs, probePeriodShareMs, ringFrom } from './limits.ts'

/** How long after one probe the next one starts, with so many peers to probe among so many. */
export function probePeriodMs(targets: number, among = targets): number {
  assert(targets >= 0, 'a count is not negative')
  if (among >= ringFrom) return Math.max(probePeriodMinMs, neighbourTurnMs / Math.max(1, targets))
  return Math.max(probePeriodMinMs, Math.min(probePeriodMaxMs, probePeriodShareMs / Math.max(1, targets)))
}
