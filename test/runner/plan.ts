// Decides which jobs of a test run there are, and which of them start next. Pure: main.ts starts them.
import { required } from '../../protocol/base/assert.ts'
import type { Job, NotRun } from './job.ts'

/** Where a run stands. */
export interface Progress {
  /** In the order in which they are to start. */
  readonly waiting: readonly Job[]
  readonly running: readonly Job[]
  /** Names of the jobs that have passed. */
  readonly passed: ReadonlySet<string>
}

/** The wanted jobs, each once, with the jobs of `known` that they wait for ahead of them. */
export function withPrerequisites(wanted: readonly Job[], known: readonly Job[]): readonly Job[] {
  const named = (name: string): Job =>
    required(
      known.find((job) => job.name === name),
      `a job named ${name}`,
    )
  const chain = (job: Job): readonly Job[] => [...(job.after ?? []).map(named).flatMap(chain), job]
  return [...new Set(wanted.flatMap(chain))]
}

/** Splits the wanted jobs into those that can run and those that cannot, themselves or because of a prerequisite. */
export function splitByObstacles(
  wanted: readonly Job[],
  known: readonly Job[],
  obstacleOf: (job: Job) => string | undefined,
): { readonly runnable: readonly Job[]; readonly blocked: readonly NotRun[] } {
  const runnable: Job[] = []
  const blocked: NotRun[] = []
  for (const job of wanted) {
    const obstacles = withPrerequisites([job], known).map(obstacleOf)
    const reason = obstacles.findLast((obstacle) => obstacle !== undefined)
    if (reason === undefined) runnable.push(job)
    else blocked.push({ name: job.name, reason })
  }
  return { runnable, blocked }
}

/** The jobs that start now on a machine with so many cores. */
export function jobsToStart({ waiting, running, passed }: Progress, cores: number): readonly Job[] {
  const starting: Job[] = []
  let isFull = false
  for (const job of waiting) {
    const others = [...running, ...starting]
    const isReady = (job.after ?? []).every((name) => passed.has(name))
    const isLocked = job.lock !== undefined && others.some(({ lock }) => lock === job.lock)
    if (!isReady || isLocked) continue
    const busyCores = others.reduce((sum, other) => sum + other.cores, 0)
    // Small jobs do not overtake a large one that waits for room: it would never get any.
    if (job.cores > 0 && busyCores > 0 && busyCores + job.cores > cores) isFull = true
    if (job.cores === 0 || !isFull) starting.push(job)
  }
  return starting
}
