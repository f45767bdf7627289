// Where the processor time of a local cluster goes: to daemons, to the container runtime, and to the programs that they
// run. The kernel adds what a program has used to whoever waited for its end, so that programs that live for a moment
// are counted too.
import { readFileSync } from 'node:fs'
import { yardPid } from '../../../node/cli/machines/yard-process.ts'
import { isDaemon } from '../../../node/cli/machines/pids.ts'
import { childrenOf } from '../../../node/platform/process-table.ts'

/** What one process and those that it has waited for have used. */
export interface TimeUsed {
  readonly name: string
  readonly ownTicks: number
  readonly childrenTicks: number
}

/** Reads /proc/PID/stat (proc_pid_stat(5): fields 2 and 14 to 17). */
export function timeUsed(stat: string): TimeUsed {
  const end = stat.lastIndexOf(')')
  const fields = stat
    .slice(end + 2)
    .split(' ')
    .map(Number)
  const sum = (first: number): number => (fields[first] ?? 0) + (fields[first + 1] ?? 0)
  return { name: stat.slice(stat.indexOf('(') + 1, end), ownTicks: sum(11), childrenTicks: sum(13) }
}

/**
 * Who spends the time of a process, and that of everything below it. What runs in a container has been `runc` until a
 * moment ago.
 */
function partsOf(name: string, isOfDaemon: boolean, above: string): readonly [string, string] {
  if (isOfDaemon) return ['daemons', 'their programs']
  if (name === 'containerd') return ['containerd', 'network plugins']
  return name.startsWith('containerd-shim') ? ['shims', 'runc'] : [above, above]
}

function read(pid: number): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'utf8')
  } catch {
    // It has ended since, and its parent has its time.
    return undefined
  }
}

/** Whether a container runs in the cluster in this folder: each Pod has a shim. */
export function hasContainers(home: string): boolean {
  const below = (pid: number): boolean =>
    childrenOf(pid).some((child) => timeUsed(read(child) ?? '').name.startsWith('containerd-shim') || below(child))
  return below(yardPid(home) ?? 0)
}

/** Ticks of processor time that the cluster in this folder has used so far, by who used them. */
export function ticksByPart(home: string): ReadonlyMap<string, number> {
  const ticks = new Map<string, number>()
  const add = (part: string, more: number): void => void ticks.set(part, (ticks.get(part) ?? 0) + more)
  const walk = (pid: number, above: string): void => {
    const stat = read(pid)
    if (stat === undefined) return
    const used = timeUsed(stat)
    const [own, children] = partsOf(used.name, isDaemon(pid), above)
    add(own, used.ownTicks)
    add(children, used.childrenTicks)
    for (const child of childrenOf(pid)) walk(child, children)
  }
  for (const pid of childrenOf(yardPid(home) ?? 0)) walk(pid, 'others')
  return ticks
}
