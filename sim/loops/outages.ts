// Runs of control loops in which one machine is away for long enough that its volumes are given up, and reboots
// meanwhile. Drawn faults are mostly over before that.
import { seededRandom } from '../../protocol/base/random.ts'
import type { Fault } from '../faults/fault.ts'
import { drawnLoops, type RunOptions } from '../options.ts'

const peers = 3
const faultyMs = 60_000
const awayUs = 40_000_000

/** The run of this seed. */
export function outageLoops(seed: number): RunOptions {
  const random = seededRandom(seed).fork()
  const victim = { leader: false, peer: random.integer(peers) }
  const atUs = random.integer(faultyMs * 1000 - awayUs)
  const schedule: readonly Fault[] = [
    { kind: 'partition', victim, side: undefined, atUs, forUs: awayUs },
    { kind: 'crash', victim, atUs: atUs + random.pick([0, awayUs / 2]), downUs: 1_000_000 },
  ]
  return { ...drawnLoops(seed, peers, faultyMs), schedule }
}
