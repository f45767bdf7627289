// The container runtime stamps what happens by the machine's clock, and the kubelet goes by the cluster's time. If the
// two differ, a container would seem to have started in 1970, or wait for 100 days before it is started again. Here
// stamps are translated, each once, so that a Pod's status does not change with every look.
import { isAhead } from '../../base/ahead.ts'
import type { ClusterClock } from '../../base/cluster-clock.ts'
import type { Runtime } from './types.ts'

/** More than the containers of a machine have; beyond it the oldest are translated anew. */
const rememberedMost = 4_096

/** The runtime's clock is read after ours, and the cluster's time is known to about this. */
const slackMs = 2_000

/** Answers the cluster's time for a stamp of the runtime; 0, which stands for none, stays. */
export function runtimeTimes(clock: Pick<ClusterClock, 'wallMs' | 'machine'>): (stampMs: number) => number {
  const remembered = new Map<number, number>()
  return (stampMs) => {
    if (stampMs === 0) return 0
    const nowMs = clock.wallMs()
    const known = remembered.get(stampMs)
    if (known !== undefined && !isAhead(known, nowMs)) return known
    const behindMs = nowMs - clock.machine.wallMs()
    // The stamp may be from before the machine's clock went wrong, or from before it was set right.
    const readings = Math.abs(behindMs) < slackMs ? [stampMs] : [stampMs, stampMs + behindMs]
    const past = readings.filter((readingMs) => readingMs <= nowMs + slackMs)
    const timeMs = past.length === 0 ? nowMs : Math.max(...past)
    remembered.set(stampMs, timeMs)
    const [oldest] = remembered.keys()
    if (remembered.size > rememberedMost && oldest !== undefined) remembered.delete(oldest)
    return timeMs
  }
}

/** The same runtime, whose sandboxes and containers have the cluster's times. */
export function atClusterTime<Calls extends Pick<Runtime, 'listSandboxes' | 'listContainers' | 'containerStatus'>>(
  runtime: Calls,
  clock: Pick<ClusterClock, 'wallMs' | 'machine'>,
): Calls {
  const timeOf = runtimeTimes(clock)
  const made = <Made extends { readonly createdMs: number }>(one: Made): Made => ({
    ...one,
    createdMs: timeOf(one.createdMs),
  })
  const translated: Pick<Runtime, 'listSandboxes' | 'listContainers' | 'containerStatus'> = {
    listSandboxes: async (podUid) => (await runtime.listSandboxes(podUid)).map(made),
    listContainers: async (podUid) => (await runtime.listContainers(podUid)).map(made),
    containerStatus: async (id) => {
      const status = made(await runtime.containerStatus(id))
      return { ...status, startedMs: timeOf(status.startedMs), finishedMs: timeOf(status.finishedMs) }
    },
  }
  return { ...runtime, ...translated }
}
