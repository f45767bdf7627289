// Gives the Pods of a local cluster the share of the CPU that they have on installed nodes. There, all Pods together
// weigh as much as all system services. Here each daemon, and the yard with the runtimes, has a session of ten times
// the usual weight, which would leave the Pods of all machines a fortieth of a busy CPU.
import { ok } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { setCpuShares } from '../../../node/platform/cgroups.ts'
import { isRoot } from '../../runner/machine.ts'
import type { BenchCluster } from '../cluster.ts'

/** The kernel's weight for a nice value of -10, where 0 has 1,024. */
const sessionShares = 9_548

/** Sessions have a weight of their own only in the root group (sched(7), autogroups). */
function areSessionsWeighed(): boolean {
  const memberships = readFileSync('/proc/self/cgroup', 'utf8')
  const groupOfV1 = /^\d+:(?:\w+,)*cpu(?:,\w+)*:(.*)$/m.exec(memberships)?.[1]
  const groupOfV2 = /^0::(.*)$/m.exec(memberships)?.[1]
  return isRoot && (groupOfV1 ?? groupOfV2) === '/'
}

/** Call when a Pod runs. The weight ends with the cluster. */
export async function weighPodsAsInstalled(cluster: BenchCluster): Promise<void> {
  if (!areSessionsWeighed()) return
  const sessions = cluster.names.length + 1
  ok(await setCpuShares(`/shoal-${cluster.local.config.id}`, sessions * sessionShares), 'the Pods have no cgroup')
}
