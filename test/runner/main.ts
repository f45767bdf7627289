// The test runner: `test/run.sh [--resume | --status] [PART…]` runs the jobs of these parts side by side, as far as the
// machine has cores for them. It goes on after a failure, and prints each job's output when that job ends.
import { setMaxListeners } from 'node:events'
import { mkdirSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { currentCommit } from './commits.ts'
import { passedSinceStart, readHistory, record, statusLines } from './history.ts'
import type { Job, NotRun, Outcome } from './job.ts'
import { installPackages, isRoot, missingPackages } from './machine.ts'
import { packagesOf, packagesOfRoot } from './packages.ts'
import { allJobs, jobsOf, parts } from './parts.ts'
import { jobsToStart, splitByObstacles, withPrerequisites } from './plan.ts'
import { runJob } from './process.ts'
import { summary } from './summary.ts'

const logs = join(import.meta.dirname, '../../.cache/test-logs')
const historyFile = join(logs, 'history.tsv')
const commit = currentCommit()
const flags = ['--resume', '--status']

const secondsSinceStart = (): number => performance.now() / 1000

function say(text: string): void {
  console.log(`[${secondsSinceStart().toFixed(0).padStart(4)} s] ${text}`)
}

async function runAll(jobs: readonly Job[], signal: AbortSignal): Promise<readonly Outcome[]> {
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
    if (running.size === 0) return outcomes
    const outcome = await Promise.race(running.values())
    running.delete(outcome.job)
    outcomes.push(outcome)
    if (!signal.aborted)
      record(historyFile, { commit, name: outcome.job.name, event: outcome.passed ? 'passed' : 'failed' })
    process.stdout.write(outcome.output)
    say(`${outcome.job.name} ${outcome.passed ? 'passed' : 'FAILED'} in ${outcome.seconds.toFixed(0)} s`)
  }
}

/** Each job has a session of its own, which Ctrl-C does not reach. */
function interruptSignal(): AbortSignal {
  const interrupt = new AbortController()
  setMaxListeners(0, interrupt.signal)
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => interrupt.abort())
  return interrupt.signal
}

/** As root, installs the packages that the jobs lack. Returns those that are still missing. */
function providePackages(wanted: readonly Job[]): readonly string[] {
  const { runnable } = splitByObstacles(wanted, allJobs, ({ obstacle }) => obstacle)
  const needed = withPrerequisites(runnable, allJobs).flatMap(packagesOf)
  if (!isRoot) return missingPackages(needed)
  const missing = missingPackages([...needed, ...packagesOfRoot])
  if (missing.length > 0) {
    say(`installing ${missing.join(' ')} (apt-get install)`)
    installPackages(missing)
  }
  return []
}

function obstacleOf(job: Job, missing: readonly string[]): string | undefined {
  const lacking = packagesOf(job).filter((name) => missing.includes(name))
  if (job.obstacle !== undefined || lacking.length === 0) return job.obstacle
  return `needs packages; as root: apt-get install --no-install-recommends ${lacking.join(' ')}`
}

const leftOut = (jobs: readonly Job[], reason: string): readonly NotRun[] => jobs.map(({ name }) => ({ name, reason }))

/** The jobs that nobody has asked for, with the command that runs them. */
function notAskedFor(wanted: readonly Job[]): readonly NotRun[] {
  const included = withPrerequisites(wanted, allJobs)
  const others = (jobsOf('all') ?? []).filter((job) => !included.includes(job))
  return others.map((job) => ({
    name: job.name,
    reason: jobsOf('ci')?.includes(job) ? 'left to .ci/run' : 'left to npm run test:all',
  }))
}

function printStatus(jobs: readonly Job[]): void {
  const names = jobs.map(({ name }) => name)
  console.log(statusLines(readHistory(historyFile), names).join('\n'))
}

/** Returns whether the run has succeeded. */
async function run(names: readonly string[], wanted: readonly Job[], resumes: boolean): Promise<boolean> {
  mkdirSync(logs, { recursive: true })
  const runName = names.join(' ')
  const passedBefore = resumes ? passedSinceStart(readHistory(historyFile), runName) : undefined
  if (passedBefore === undefined) record(historyFile, { commit, name: runName, event: 'started' })
  const open = wanted.filter(({ name }) => !passedBefore?.has(name))

  const missing = providePackages(open)
  const { runnable, blocked } = splitByObstacles(open, allJobs, (job) => obstacleOf(job, missing))
  const jobs = withPrerequisites(runnable, allJobs)
  const signal = interruptSignal()
  const outcomes = await runAll(jobs, signal)

  const done = wanted.filter((job) => !open.includes(job) && !jobs.includes(job))
  const unstarted = jobs.filter((job) => !outcomes.some((outcome) => outcome.job === job))
  const notRun = [
    ...notAskedFor(wanted),
    ...leftOut(done, 'passed before this run was resumed'),
    ...blocked,
    ...leftOut(unstarted, signal.aborted ? 'interrupted; continue with --resume' : 'a prerequisite failed'),
  ]
  if (resumes || names.includes('all')) printStatus(wanted)
  console.log(`\n${summary(outcomes, notRun, secondsSinceStart()).join('\n')}`)

  // A part may have jobs that cannot run here. But a name of which nothing can run must not look like a success.
  const isBlocked = (job: Job): boolean => blocked.some(({ name }) => name === job.name)
  if (names.some((name) => jobsOf(name)?.every(isBlocked))) return false
  return unstarted.length === 0 && outcomes.every(({ passed }) => passed)
}

/** Returns the exit status. */
async function main(words: readonly string[]): Promise<number> {
  const given = words.filter((word) => !flags.includes(word))
  const names = given.length === 0 ? ['default'] : given
  const unknown = names.find((name) => jobsOf(name) === undefined)
  if (unknown !== undefined) {
    console.error(`There is no part or job named ${unknown}.`)
    console.error(`Flags: ${flags.join(', ')}`)
    console.error(`Parts: ${Object.keys(parts).join(', ')}`)
    console.error(`Jobs: ${allJobs.map(({ name }) => name).join(', ')}`)
    return 2
  }
  const wanted = [...new Set(names.flatMap((name) => jobsOf(name) ?? []))]
  if (words.includes('--status')) {
    printStatus(wanted)
    return 0
  }
  return (await run(names, wanted, words.includes('--resume'))) ? 0 : 1
}

// `npm test -- 'types unit'` names two parts in one word.
process.exitCode = await main(process.argv.slice(2).flatMap((word) => word.split(' ')))
