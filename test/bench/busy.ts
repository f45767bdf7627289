// Programs that do nothing but take processor time: what a build, a test run or a stranger's mistake is to a cluster
// beside it. Each ends by itself in time, so that a benchmark that is killed leaves none behind.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { constants, getPriority, setPriority } from 'node:os'

/** Busy programs, until `end` resolves. */
export interface Busy {
  readonly end: () => Promise<void>
}

/**
 * Starts `count` programs, each with one thread that never waits; they live no longer than `longestMs`. Each has a
 * session of its own, or Linux would give all of them together no more than one other session (sched(7), autogroups).
 * Only root gets a `nice` below 0.
 */
export function startBusy(count: number, longestMs: number, nice = 0): Busy {
  const seconds = String(Math.ceil(longestMs / 1000))
  // Whatever the priority of who starts them.
  const rank = `echo ${nice} > /proc/self/autogroup; renice -n ${nice} $$`
  const script = `${rank}; exec timeout --foreground "$0" sh -c "while :; do :; done"`
  const children = Array.from({ length: count }, () =>
    spawn('sh', ['-c', script, seconds], { stdio: 'ignore', detached: true }),
  )
  return {
    end: async () => {
      await Promise.all(children.map(endOne))
    },
  }
}

/**
 * Puts this process, with its session, before them: its own waits are not what is measured. Only root may. Answers what
 * undoes it.
 */
export function measureFirst(): () => void {
  if (process.getuid?.() !== 0) return () => undefined
  const session = '/proc/self/autogroup'
  const before = existsSync(session) ? /nice (-?\d+)/.exec(readFileSync(session, 'utf8'))?.[1] : undefined
  const rank = (own: number, all: string): void => {
    setPriority(own)
    if (before !== undefined) writeFileSync(session, all)
  }
  const own = getPriority()
  rank(constants.priority.PRIORITY_HIGHEST, String(constants.priority.PRIORITY_HIGHEST))
  return () => rank(own, before ?? '0')
}

async function endOne(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return
  const ended = once(child, 'exit')
  // timeout(1) hands the signal on to its program.
  child.kill()
  await ended
}
