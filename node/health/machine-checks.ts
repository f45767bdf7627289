// The checks of a machine that runs Pods, by calls that it makes anyway. The kubelet lists containers every second
// while it has Pods, and asks for the runtime's status every ten seconds; the proxy lists the chains of nftables as
// often. A pull or a stop may take any time, and is not watched.
import { WorkWatch } from '../base/progress/work-watch.ts'
import type { Runtime } from '../kubelet/runtime/types.ts'
import { nftWork } from '../network/nft.ts'
import { nftAllowedMs, runtimeAllowedMs, runtimeStartAllowedMs, slowStartMs } from './limits.ts'
import { checkOf, overdue } from './monitor.ts'
import type { NodeChecks } from './node-checks.ts'

/** Adds the checks. Returns the runtime to use instead. */
export function watchMachine({ monitor, disk }: NodeChecks, runtime: Runtime): Runtime {
  const reads = new WorkWatch()
  const starts = new WorkWatch()
  monitor.add(...Object.values(nftWork).map((watch) => checkOf('firewall', watch, nftAllowedMs)), (elapsedMs) => {
    if (starts.advance(elapsedMs) > slowStartMs) disk.suspect()
    return overdue('runtime', reads.advance(elapsedMs), reads.hasCompleted ? runtimeAllowedMs : runtimeStartAllowedMs)
  })
  return {
    ...runtime,
    status: () => reads.track(runtime.status()),
    listSandboxes: (podUid) => reads.track(runtime.listSandboxes(podUid)),
    listContainers: (podUid) => reads.track(runtime.listContainers(podUid)),
    runSandbox: (config, handler) => starts.track(runtime.runSandbox(config, handler)),
  }
}
