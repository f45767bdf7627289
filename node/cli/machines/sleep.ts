// Lets all processes of a machine stand still and go on, as those of a laptop whose lid is closed and opened. The
// clocks go on.
import { failureCode } from '../../platform/failures.ts'
import { childrenOf } from '../../platform/process-table.ts'

const withDescendants = (pid: number): readonly number[] => [pid, ...childrenOf(pid).flatMap(withDescendants)]

function signal(pid: number, name: 'SIGSTOP' | 'SIGCONT'): void {
  try {
    process.kill(pid, name)
  } catch (error) {
    // It has ended meanwhile.
    if (failureCode(error) !== 'ESRCH') throw error
  }
}

/** Stops a machine's first process and all below it, containers too. */
export function stopProcesses(init: number): void {
  const stopped = new Set<number>()
  // One may have started another before the signal reached it.
  for (
    let found = withDescendants(init);
    found.length > 0;
    found = withDescendants(init).filter((pid) => !stopped.has(pid))
  ) {
    for (const pid of found) {
      signal(pid, 'SIGSTOP')
      stopped.add(pid)
    }
  }
}

/** Lets them go on. */
export function continueProcesses(init: number): void {
  for (const pid of withDescendants(init)) signal(pid, 'SIGCONT')
}
