// What the kernel says in /proc of processes that are not ours to wait for: their children, their command lines, whether they
// have ended. Such a process may end between any two lines: it then has no children and no command line, and has ended.
import { readdirSync, readFileSync } from 'node:fs'

function read(file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    // The process ended while we looked.
    return ''
  }
}

function threadsOf(pid: number): readonly string[] {
  try {
    return readdirSync(`/proc/${pid}/task`)
  } catch {
    // The process ended while we looked.
    return []
  }
}

/** Numbers of the processes that this one started and that still live, whichever of its threads did. */
export const childrenOf = (pid: number): readonly number[] =>
  threadsOf(pid).flatMap((thread) => read(`/proc/${pid}/task/${thread}/children`).split(' ').filter((word) => word !== '').map(Number))

/** Its words; a process that ends has none, long before it has ended. */
export const commandLine = (pid: number): readonly string[] => read(`/proc/${pid}/cmdline`).split('\0')

/**
 * True once a process has wholly ended: it is gone, or waits for nothing but its parent. The first process of a PID namespace
 * has not ended until the kernel has killed and reaped all others inside, see pid_namespaces(7); that is the work of the last of
 * its threads to end, and the process shows as a zombie from the moment its first thread ends.
 */
export function hasEnded(pid: number): boolean {
  const stat = read(`/proc/${pid}/stat`)
  if (stat === '') return true
  // Its name, the second field, stands in brackets and may hold anything. Field 3 is the state, field 20 the number of threads.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return 'ZX'.includes(fields[0] ?? '') && Number(fields[17]) <= 1
}

/** Sends SIGKILL; that the process has ended by itself meanwhile is no failure. */
export const killProcess = (pid: number): void => signalProcess(pid, 'SIGKILL')

/** The same with any signal. */
export function signalProcess(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ESRCH')) throw error
  }
}

/** How long the main thread of a process has waited for a CPU in all its life; 0 if the kernel does not count that. */
export const processorWaitMs = (pid: number): number => Number(read(`/proc/${pid}/schedstat`).split(' ')[1] ?? 0) / 1e6

/** Behind the process's name, which may have spaces (proc_pid_stat(5), field 22). */
const startTimeField = 19

/**
 * Stands for one life of the machine, at the end of which nothing is mounted any more. Machines that share a kernel, as containers do, end
 * and start without it: so the start of the first process counts as well.
 */
export function machineLife(): string {
  const fields = read('/proc/1/stat').split(') ').at(-1)?.split(' ') ?? []
  return `${read('/proc/sys/kernel/random/boot_id').trim()} ${fields[startTimeField] ?? ''}`
}
