// The cluster's time: one machine's clock never puts the agreed time ahead and never sets it back, and once most clocks
// are right, every peer goes by the right time, whatever the clocks showed before.
import type { WallMs } from '../../protocol/base/ids.ts'
import { askMs, patienceMs, togetherMs } from '../../protocol/time/limits.ts'
import type { Cluster } from '../cluster.ts'
import type { Times } from '../times.ts'
import { demand } from '../violation.ts'
import type { Watcher } from '../watcher.ts'
import type { SimUs } from '../world/world.ts'

const invariant = "the cluster's time"
const budgetUs: SimUs = (patienceMs + 2 * askMs) * 1_000
const lookUs: SimUs = 1_000_000

const inDays = (spanMs: number): string => `${(spanMs / 86_400_000).toFixed(3)} days`

/** Looks at each entry that is applied, in runs that have times. */
export function noTimeByOneClock(timesOf: () => Times | undefined): Watcher {
  let newest = { index: 0, timeMs: 0 }
  return {
    applied(peer, _entry, { index, timeMs }) {
      const times = timesOf()
      if (times === undefined || times.wereAllWrong || index <= newest.index) return
      demand(
        timeMs <= times.trueMs + togetherMs,
        invariant,
        () => `at ${index}, the agreed time of ${peer} is ${inDays(timeMs - times.trueMs)} ahead`,
      )
      demand(
        timeMs >= newest.timeMs - togetherMs,
        invariant,
        () => `at ${index}, the agreed time of ${peer} went back by ${inDays(newest.timeMs - timeMs)}`,
      )
      newest = { index, timeMs }
    },
  }
}

/** After the faults, with at most one clock still wrong. */
export function timeComesRight(cluster: Cluster, times: Times): void {
  const { world } = cluster
  const isRight = (timeMs: WallMs | undefined): boolean =>
    timeMs !== undefined && Math.abs(timeMs - times.trueMs) <= togetherMs
  const wrong = (): readonly string[] =>
    cluster
      .running()
      .filter((peer) => !isRight(times.nowMs(peer)) || !isRight(peer.machine.timeMs))
      .map(({ id }) => id)
  const untilUs = world.nowUs + budgetUs
  while (world.nowUs < untilUs && wrong().length > 0) {
    // The agreed time moves with writes only.
    cluster.leader()?.write({ conditions: [], writes: [] }, () => {})
    world.run(world.nowUs + lookUs)
  }
  demand(wrong().length === 0, invariant, () => `${wrong().join(', ')} have not come to the right time`)
}
