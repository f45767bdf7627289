// Whether the daemon came back well after it was started anew in another version: as what it was, and to stay. The
// judgement is pure; the wait asks the daemon and systemd until there is one. What follows from it is for install.ts.
import type { DaemonState } from '../../base/control.ts'
import { poll } from '../polling.ts'

/** One look at the daemon. */
export interface Look {
  /** Undefined while it does not answer. */
  readonly daemon: DaemonState | undefined
  /** How often systemd has started it again since. */
  readonly restarts: number
}

export interface Observed extends Look {
  readonly waitedMs: number
  /** Since when the same process has answered as it should. */
  readonly steadyMs: number
}

/** A machine without processor time to spare may need minutes for a start. */
const waitMostMs = 300_000
/** One that ends so often does not start at all. */
const restartsMost = 5
/** Half of `levelSettleMs` of node/peer: from then on there may be no way back. */
export const steadyEnoughMs = 5_000
const lookEveryMs = 500

/** What a daemon that stood so has to be again: one that was on its way into its cluster, a member. */
const aim = (before: DaemonState['state']): DaemonState['state'] => (before === 'joining' ? 'member' : before)

export const isAsBefore = (before: DaemonState['state'], now: DaemonState | undefined): boolean =>
  now?.state === aim(before) && now.awaitsEdge !== true

/** Whether it is back for good, will not be, or may still come. */
export function judge(before: DaemonState['state'], seen: Observed): 'back' | 'failed' | 'wait' {
  if (seen.restarts >= restartsMost) return 'failed'
  if (isAsBefore(before, seen.daemon) && seen.steadyMs >= steadyEnoughMs) return 'back'
  return seen.waitedMs >= waitMostMs ? 'failed' : 'wait'
}

/** Looks until the judgement is made; true when the daemon is back. `nowMs` is a clock that never goes back. */
export async function comesBack(
  before: DaemonState['state'],
  look: () => Promise<Look>,
  nowMs: () => number,
  everyMs = lookEveryMs,
): Promise<boolean> {
  const beganMs = nowMs()
  let steady: { readonly pid: number; readonly sinceMs: number } | undefined
  const verdict = await poll(
    async () => {
      const seen = await look()
      const pid = isAsBefore(before, seen.daemon) ? seen.daemon?.pid : undefined
      if (pid === undefined) steady = undefined
      else if (steady?.pid !== pid) steady = { pid, sinceMs: nowMs() }
      const judged = judge(before, {
        ...seen,
        waitedMs: nowMs() - beganMs,
        steadyMs: steady === undefined ? 0 : nowMs() - steady.sinceMs,
      })
      return judged === 'wait' ? undefined : judged
    },
    { everyMs, timeoutMs: Number.POSITIVE_INFINITY },
  )
  return verdict === 'back'
}
