// Whether a node has room for the trial of a project, by what its kubelet measures. Pure.
import { numberIn, objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'

const mebibyte = 2 ** 20
/** Left to production: a tenth of a disk within these bounds, and so much memory. Both are above the eviction defaults. */
const diskReserve = { share: 0.1, leastBytes: 2048 * mebibyte, mostBytes: 20_480 * mebibyte }
const memoryReserveBytes = 256 * mebibyte

/** What the trial is still going to take on the node. */
export interface Demand {
  readonly project: string
  /** The project's claims on this node. They show the disk of volumes, which may not be that of the kubelet. */
  readonly claims: readonly string[]
  readonly diskBytes: number
  /** Whether its Pods are yet to start. They are expected to use as much memory as those of production. */
  readonly needsMemory: boolean
}

const shortage = (what: string, neededBytes: number, availableBytes: number): string | undefined =>
  neededBytes <= availableBytes
    ? undefined
    : `it lacks ${Math.ceil((neededBytes - availableBytes) / mebibyte)} MiB of ${what} beyond the reserve for production`

/** Why there is no room, if there is none. `summary` is the kubelet's /stats/summary. */
export function whyNoRoom(summary: JsonObject | undefined, demand: Demand): string | undefined {
  const production = objectsIn(summary, 'pods').filter((pod) => stringIn(pod, 'podRef', 'namespace') === demand.project)
  const volume = production
    .flatMap((pod) => objectsIn(pod, 'volume'))
    .find((one) => demand.claims.includes(stringIn(one, 'pvcRef', 'name')))
  const disk = volume ?? objectIn(summary, 'node', 'fs')
  const freeDisk = numberIn(disk, 'availableBytes')
  const freeMemory = numberIn(summary, 'node', 'memory', 'availableBytes')
  if (freeDisk === undefined || freeMemory === undefined) return 'it does not report its free memory and disk space'
  const share = (numberIn(disk, 'capacityBytes') ?? 0) * diskReserve.share
  const reserveBytes = Math.min(Math.max(share, diskReserve.leastBytes), diskReserve.mostBytes)
  const usedMemory = production.reduce((sum, pod) => sum + (numberIn(pod, 'memory', 'workingSetBytes') ?? 0), 0)
  return (
    shortage('disk space', demand.diskBytes + reserveBytes, freeDisk) ??
    shortage('memory', (demand.needsMemory ? usedMemory : 0) + memoryReserveBytes, freeMemory)
  )
}
