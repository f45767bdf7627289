// Runs one job of a test run as a process, and keeps what it prints until it has ended, so that jobs do not print into
// each other.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expecting } from '../../node/platform/failures.ts'
import type { Job, Outcome } from './job.ts'

const root = join(import.meta.dirname, '../..')

/** A job that hangs is ended after this time, and fails. */
const jobTimeoutMs = 60 * 60_000
/** A job of the lowest priority may have to wait for most others of `test:all`. */
const backgroundTimeoutMs = 12 * jobTimeoutMs

/** Where Linux schedules by session (autogroup), the session's priority counts and not that of its processes. */
const lowestPriority =
  '[ ! -e /proc/self/autogroup ] || until echo 19 2> /dev/null > /proc/self/autogroup; do sleep 0.1; done; exec nice -n 19 sh -c "$0"'

/**
 * The output goes to `logFile`, where people can follow it. `signal` ends the job with all that it has started in its
 * process group.
 */
export async function runJob(job: Job, logFile: string, signal: AbortSignal): Promise<Outcome> {
  const startMs = performance.now()
  const log = openSync(logFile, 'w')
  const words = job.cores === 0 ? [lowestPriority, job.command] : [job.command]
  const child = spawn('sh', ['-c', ...words], {
    cwd: root,
    detached: true,
    stdio: ['ignore', log, log],
    // A top-level bash whose input is a socket, as Node's pipes are, would read the user's .bashrc.
    // Many suites count the requests that reach a Pod, to which site checks would add at any moment.
    env: { SHOAL_SITE_CHECK_SECONDS: '0', ...process.env, NO_COLOR: '1', SHLVL: '2' },
  })
  closeSync(log)

  const end = (): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGTERM')
    } catch (error) {
      expecting(['ESRCH'], undefined)(error)
    }
  }
  const timer = setTimeout(end, job.cores === 0 ? backgroundTimeoutMs : (job.timeoutMs ?? jobTimeoutMs))
  signal.addEventListener('abort', end)
  await once(child, 'exit')
  signal.removeEventListener('abort', end)
  clearTimeout(timer)

  const ending = child.signalCode === null ? '' : `ended by ${child.signalCode}\n`
  const output = readFileSync(logFile, 'utf8') + ending
  return { job, passed: child.exitCode === 0, seconds: (performance.now() - startMs) / 1000, output }
}
