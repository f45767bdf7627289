// Who comes first where processors are short: the thread that speaks with other peers, then the rest of the daemon,
// then the programs that it starts. By nice values (sched(7)), which on Linux each thread has of its own. And who goes
// last where memory is.
import { writeFileSync } from 'node:fs'
import { getPriority, setPriority } from 'node:os'
import { expecting } from './failures.ts'

/** Between two ranks: three times the processor time. */
const stepNice = 5
/** How Node reports that the system refuses: an ordinary user may only step back, and a process may have ended. */
const refused = 'ERR_SYSTEM_ERROR'
const worstNice = 19

function rank(pid: number, nice: number): void {
  try {
    setPriority(pid, nice)
  } catch (error) {
    expecting([refused], undefined)(error)
  }
}

/** Puts the calling thread, and those that it starts from now on, before the others of this process; as root only. */
export function comeFirst(): void {
  rank(0, getPriority() - stepNice)
}

/**
 * As Kubernetes' kubelet and its container runtimes have it: only what may never be killed, such as sshd, is further
 * out of the way.
 */
const daemonOomScore = -999

/** Nothing if the process may not have so low a score, or has ended. */
function setOomScore(pid: number | 'self', score: number): void {
  if (process.platform !== 'linux') return
  try {
    writeFileSync(`/proc/${pid}/oom_score_adj`, String(score))
  } catch (error) {
    expecting(['EACCES', 'EPERM', 'EROFS', 'ENOENT', 'ESRCH', 'EMFILE', 'ENFILE'], undefined)(error)
  }
}

/**
 * Has the kernel end Pods and other programs before this process when memory runs out. Neither an ordinary user nor a
 * container may ask for that.
 */
export function avoidOomKiller(): void {
  setOomScore('self', daemonOomScore)
}

/** Puts a program that was just started behind this process. Nothing when it was not. */
export function putBehind(pid: number | undefined): void {
  if (pid === undefined) return
  rank(pid, Math.min(worstNice, getPriority() + stepNice))
  // It would inherit the daemon's protection, and may need much memory.
  setOomScore(pid, 0)
}
