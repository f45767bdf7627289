// Reads how much memory the processes of Shoal and of nginx use, from what the kernel reports in /proc.
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { childrenOf, commandLine, hasEnded } from '../../../../node/platform/process-table.ts'
import { edgePids } from '../../../support/clusters/edge-processes.ts'

/** The sum of a field of smaps_rollup. `Pss_Anon` leaves out code, whose share depends on what else runs. */
export function memoryMiB(pids: readonly number[], field: 'Rss' | 'Pss' | 'Pss_Anon' | 'Private_Clean'): number {
  const line = new RegExp(`^${field}:\\s+(\\d+) kB`, 'm')
  const rollups = pids.filter((pid) => !hasEnded(pid)).map((pid) => readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))
  return rollups.reduce((sum, rollup) => sum + Number(line.exec(rollup)?.[1]), 0) / 1_024
}

/** All processes below one, without containerd, its shims and the Pods. */
export function ownDescendants(pid: number): readonly number[] {
  const own = childrenOf(pid).filter((child) => !basename(commandLine(child)[0] ?? '').startsWith('containerd'))
  return [...own, ...own.flatMap(ownDescendants)]
}

/**
 * The PSS of Shoal's processes on a machine, in MiB, as a server of their own would report it. Here they share Node's
 * code with the benchmark, which would hide most of it. So that code counts in full for the daemon.
 */
export function machineMemory(machinePid: number, daemonPid: number) {
  const edges = edgePids(machinePid)
  const helperPids = ownDescendants(machinePid).filter((pid) => pid !== daemonPid && !edges.includes(pid))
  const daemon = memoryMiB([daemonPid], 'Rss')
  const edge = memoryMiB(edges, 'Pss_Anon') + memoryMiB(edges, 'Private_Clean')
  const helpers = memoryMiB(helperPids, 'Pss')
  return { daemon, edge, helpers, total: daemon + edge + helpers }
}
