// Keeps connections on their machine after a daemon has started without a quorum. It does not know yet which other
// machines are off, and those that return have Pods that count as ready until their kubelet reports.
import type { Timer } from '../../base/clock.ts'
import type { Startable } from '../../base/lifecycle.ts'
import type { LeaseView } from '../../base/views.ts'
import { ownPreferredAfterQuorumMs } from '../limits.ts'
import type { LocalInformers } from './local-informers.ts'

/** Prefers own endpoints from its start until a while after the machine's first lease. */
export function loneStart(informers: LocalInformers, lease: LeaseView): Startable {
  const { clock } = informers.deps
  let timer: Timer | undefined
  let unsubscribe: (() => void) | undefined
  const leaseChanged = (): void => {
    if (lease.untilMs() <= clock.bootMs()) return
    timer ??= clock.after(ownPreferredAfterQuorumMs, () => informers.preferOwn(false))
  }
  return {
    start: async () => {
      informers.preferOwn(true)
      unsubscribe = lease.onChange(leaseChanged)
    },
    stop: async () => {
      unsubscribe?.()
      timer?.cancel()
    },
  }
}
