// Freezes a Pod that has no control group, as in the clusters of an ordinary user: each of its processes gets SIGSTOP.
import { readdirSync, readFileSync } from 'node:fs'
import { expecting } from '../../../../platform/failures.ts'
import { childrenOf, commandLine } from '../../../../platform/process-table.ts'
import type { FreezeStep } from './cgroup-freezer.ts'
import type { FreezeNote } from './freeze-note.ts'

/** States of proc_pid_stat(5) in which a thread does nothing: stopped, traced, ended. */
const stillStates = ['T', 't', 'Z', 'X']

function unlessEnded<T>(act: () => T): T | undefined {
  try {
    return act()
  } catch (error) {
    return expecting(['ENOENT', 'ESRCH'], undefined)(error)
  }
}

/** The fields after the name, which may hold anything: the state, the parent, and so on. */
function statOf(folder: string): readonly string[] {
  const text = unlessEnded(() => readFileSync(`${folder}/stat`, 'utf8'))
  return text === undefined ? ['X'] : text.slice(text.lastIndexOf(')') + 2).split(' ')
}

function isStill(pid: number): boolean {
  const threads = unlessEnded(() => readdirSync(`/proc/${pid}/task`)) ?? []
  return threads.every((thread) => stillStates.includes(statOf(`/proc/${pid}/task/${thread}`)[0] ?? ''))
}

/** What `kubectl exec` and probes start descends from the Pod's shim, and not from a container's first process. */
function shimOf(pid: number): number | undefined {
  const parent = Number(statOf(`/proc/${pid}`)[1])
  return commandLine(parent)[0]?.includes('containerd-shim') === true ? parent : undefined
}

/** All processes of the Pods whose containers began with these. */
export function processesOf(firstProcesses: readonly number[]): readonly number[] {
  const shims = firstProcesses.flatMap((pid) => shimOf(pid) ?? [])
  const found = new Set([...firstProcesses, ...shims.flatMap(childrenOf)])
  for (const pid of found) for (const child of childrenOf(pid)) found.add(child)
  return [...found]
}

/**
 * What freezes the Pod whose containers began with these processes. One that was stopped before stays so afterwards.
 */
export function signalFreezer(firstProcesses: readonly number[], note: FreezeNote): FreezeStep {
  const shims = new Set(firstProcesses.flatMap((pid) => shimOf(pid) ?? []))
  const seen = new Set<number>()
  /**
   * Whether it and all below it were known and still. Its children wait for that: a parent in vfork(2) stops only when
   * its child goes on.
   */
  const stop = (pid: number): boolean => {
    // It could not go on to thaw anything.
    if (pid === process.pid) return true
    const isKnown = seen.has(pid)
    seen.add(pid)
    if (isStill(pid)) return childrenOf(pid).map(stop).every(Boolean) && isKnown
    if (!isKnown) note.addProcess(pid)
    unlessEnded(() => process.kill(pid, 'SIGSTOP'))
    return false
  }
  return () => [...firstProcesses, ...[...shims].flatMap(childrenOf)].map(stop).every(Boolean)
}
