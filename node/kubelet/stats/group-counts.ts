// Reads the counters of containers from their control groups. The runtime reads the same ones, but through the shim of
// each Pod and with dozens of others, which costs many times as much. A container whose processes are in no group of
// its own, such as one in a virtual machine, is left to the runtime.
import type { Clock } from '../../base/clock.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { readCgroupCounters, readCgroupsBelow } from '../../platform/cgroup-use.ts'
import type { RuntimeContainer } from '../runtime/types.ts'
import { podUidLabel } from '../spec/configs.ts'
import { identityOf } from '../view.ts'
import type { UsageSample } from './usage.ts'

/** Who knows the groups of Pods. */
export interface GroupCountsDeps {
  readonly pods: () => readonly Pod[]
  /** The control group of a Pod; undefined where there are none. */
  readonly groupOf: (pod: Pod) => Promise<string | undefined>
  readonly clock: Pick<Clock, 'wallMs'>
  readonly machine: () => { readonly cgroups: { readonly isUnified: boolean } }
}

/** Returns the samples of those running containers that have a group, by their ids. */
export type GroupCounts = (containers: readonly RuntimeContainer[]) => Promise<ReadonlyMap<string, UsageSample>>

/** Looks for the group of each container once. `root` is where the groups are mounted. */
export function groupCounts(deps: GroupCountsDeps, root?: string): GroupCounts {
  let groups = new Map<string, string | undefined>()
  const find = async (pod: Pod, id: string, isUnified: boolean): Promise<string | undefined> => {
    const parent = await deps.groupOf(pod)
    if (parent === undefined) return undefined
    const below = await readCgroupsBelow(parent, isUnified, root)
    // Systemd puts the id into a longer name, and CRI-O has one more group with it for its monitor.
    const isOwn = (name: string): boolean => name.includes(id) && !name.includes('conmon')
    return [...below].find(([name, { process }]) => isOwn(name) && process !== undefined)?.[1].path
  }
  return async (containers) => {
    const { isUnified } = deps.machine().cgroups
    const known = groups
    const samples = new Map<string, UsageSample>()
    groups = new Map()
    const pods = new Map(deps.pods().map((pod) => [identityOf(pod).uid, pod]))
    for (const { id, labels } of containers) {
      const pod = pods.get(labels[podUidLabel] ?? '')
      if (pod === undefined) continue
      const group = known.has(id) ? known.get(id) : await find(pod, id, isUnified)
      groups.set(id, group)
      const counters = group === undefined ? undefined : readCgroupCounters(group, isUnified, root)
      if (counters !== undefined) samples.set(id, { ...counters, atMs: deps.clock.wallMs() })
    }
    return samples
  }
}
