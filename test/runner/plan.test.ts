// Which jobs of a test run start: by room on the machine, prerequisites and locks.
import { deepEqual, throws } from 'node:assert/strict'
import type { Job } from './job.ts'
import { jobsToStart, splitByObstacles, withPrerequisites } from './plan.ts'

const job = (name: string, cores: number, more: Partial<Job> = {}): Job => ({ name, command: 'true', cores, ...more })
const names = (jobs: readonly Job[]) => jobs.map(({ name }) => name)
const starting = (waiting: Job[], running: Job[] = [], passed: string[] = []) =>
  names(jobsToStart({ waiting, running, passed: new Set(passed) }, 2))

describe('runner / plan', () => {
  it('starts jobs in their order while they fit', () => {
    deepEqual(starting([job('a', 0.6), job('b', 0.6), job('c', 0.6), job('d', 0.6)]), ['a', 'b', 'c'])
  })
  it('lets no small job overtake a large one that waits for room, but one that takes none', () => {
    deepEqual(starting([job('large', 2), job('small', 0.5), job('idle', 0)], [job('runs', 1)]), ['idle'])
  })
  it('starts a job that is larger than the machine alone', () => {
    deepEqual(starting([job('huge', 8), job('small', 0.5)], [job('idle', 0)]), ['huge'])
  })
  it('passes over a job whose prerequisite has not passed, or whose lock is held', () => {
    const waiting = [
      job('later', 0.5, { after: ['first'] }),
      job('a', 0.5, { lock: 'l' }),
      job('b', 0.5, { lock: 'l' }),
      job('c', 0.5),
    ]
    deepEqual(starting(waiting), ['a', 'c'])
    deepEqual(starting(waiting, [job('holder', 0.5, { lock: 'l' })], ['first']), ['later', 'c'])
  })
  it('leaves out a job that has an obstacle, or whose prerequisite has one', () => {
    const download = job('download', 1, { obstacle: 'needs micromamba' })
    const wanted = [job('a', 1), job('b', 1, { after: ['download'] }), job('c', 1, { obstacle: 'needs root' })]
    const { runnable, blocked } = splitByObstacles(wanted, [download], ({ obstacle }) => obstacle)
    deepEqual(names(runnable), ['a'])
    deepEqual(blocked, [
      { name: 'b', reason: 'needs micromamba' },
      { name: 'c', reason: 'needs root' },
    ])
  })
  it('adds prerequisites once, ahead of who needs them', () => {
    const [first, second] = [job('first', 1), job('second', 1, { after: ['first'] })]
    const third = job('third', 1, { after: ['second'] })
    deepEqual(names(withPrerequisites([third, second], [first, second, third])), ['first', 'second', 'third'])
    throws(() => withPrerequisites([third], []), /a job named second/)
  })
})
