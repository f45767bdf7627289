// The test runner: `test/run.sh [PART…]` runs the jobs of these parts side by side, as far as the machine has cores for them.
// It goes on after a failure, prints each job's output when that job ends, and closes with the slowest and the failed ones.
import { setMaxListeners } from 'node:events'
import { mkdirSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import type { Job, Outcome } from './job.ts'
import { allJobs, jobsOf, parts } from './parts.ts'
import { jobsToStart, withPrerequisites } from './plan.ts'
import { runJob } from './process.ts'
import { summary } from './summary.ts'

const logs = join(import.meta.dirname, '../../.cache/test-logs')

const secondsSinceStart = (): number => performance.now() / 1000

function say(text: string): void {
  console.log(`[${secondsSinceStart().toFixed(0).padStart(4)} s] ${text}`)
}

/** Answers the exit status. */
async function runAll(jobs: readonly Job[], signal: AbortSignal): Promise<number> {
  const waiting = new Set(jobs)
  const running = new Map<Job, Promise<Outcome>>()
  const outcomes: Outcome[] = []
  for (;;) {
    const passed = new Set(outcomes.filter((outcome) => outcome.passed).map(({ job }) => job.name))
    const progress = { waiting: [...waiting], running: [...running.keys()], passed }
    for (const job of signal.aborted ? [] : jobsToStart(progress, availableParallelism())) {
      say(`${job.name} starts`)
      waiting.delete(job)
      running.set(job, runJob(job, join(logs, `${job.name}.log`), signal))
    }
    if (running.size === 0) break
    const outcome = await Promise.race(running.values())
    running.delete(outcome.job)
    outcomes.push(outcome)
    process.stdout.write(outcome.output)
    say(`${outcome.job.name} ${outcome.passed ? 'passed' : 'FAILED'} in ${outcome.seconds.toFixed(0)} s`)
  }
  console.log(`\n${summary(outcomes, [...waiting], secondsSinceStart()).join('\n')}`)
  return waiting.size === 0 && outcomes.every(({ passed }) => passed) ? 0 : 1
}

async function main(names: readonly string[]): Promise<number> {
  const unknown = names.find((name) => jobsOf(name) === undefined)
  if (unknown !== undefined) {
    console.error(`There is no part or job named ${unknown}.`)
    console.error(`Parts: ${Object.keys(parts).join(', ')}`)
    console.error(`Jobs: ${allJobs.map(({ name }) => name).join(', ')}`)
    return 2
  }
  mkdirSync(logs, { recursive: true })
  // Each job has a session of its own, which Ctrl-C does not reach.
  const interrupt = new AbortController()
  setMaxListeners(0, interrupt.signal)
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => interrupt.abort())
  const wanted = names.flatMap((name) => jobsOf(name) ?? [])
  return runAll(withPrerequisites(wanted, allJobs), interrupt.signal)
}

// `npm test -- 'types unit'` names two parts in one word.
const names = process.argv.slice(2).flatMap((word) => word.split(' '))
process.exitCode = await main(names.length === 0 ? ['default'] : names)
