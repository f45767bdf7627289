// How much memory this process may use, and the size of caches that follows from it.
// Source: cgroups(7), on /proc/pid/cgroup.
import { totalmem } from 'node:os'
import { dirname } from 'node:path'
import { GroupFiles, kernelFiles } from '../kernel/headroom.ts'

/** With this much memory, caches have their full size. */
const ampleBytes = 4 * 2 ** 30
/** Smaller caches would save little, and cause more relists and snapshots. */
const minShare = 0.25
/** Between the usual sizes of 1 and 2 GiB, of which the kernel keeps a part. */
const smallBytes = 1.5 * 2 ** 30

/**
 * The machine's memory, or the lowest limit of this process's cgroup and its ancestors. `process.constrainedMemory`
 * ignores the ancestors, where a container or a systemd slice has its limit.
 */
export function memoryCapacityBytes(machineBytes = totalmem(), read = kernelFiles): number {
  const memberships = read('/proc/self/cgroup')
  const groupOfV1 = /^\d+:memory:(\/.*)$/m.exec(memberships)?.[1]
  const groupOfV2 = /^0::(\/.*)$/m.exec(memberships)?.[1]
  const files = new GroupFiles(() => groupOfV1 === undefined, read)
  let bytes = machineBytes
  for (let group = groupOfV1 ?? groupOfV2 ?? '/'; ; group = dirname(group)) {
    bytes = Math.min(bytes, files.limit(group, 'memory') ?? Infinity)
    if (group === '/') return bytes
  }
}

/** Whether memory is so short that it is worth spending CPU time to avoid peaks. */
export const isSmallNode = (capacityBytes = memoryCapacityBytes()): boolean => capacityBytes < smallBytes

/** Reduces the limit of a cache on a small machine. Not for limits beyond which something is refused. */
export function scaledToMemory(fullLimit: number, capacityBytes = memoryCapacityBytes()): number {
  const share = Math.min(1, Math.max(minShare, capacityBytes / ampleBytes))
  return Math.round(fullLimit * share)
}
