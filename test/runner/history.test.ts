// What `--resume` leaves out and what `--status` prints, from a history file.
import { deepEqual, equal } from 'node:assert/strict'
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { passedSinceStart, readHistory, record, statusLines } from './history.ts'

describe('runner / history', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-history-'))
  const file = join(folder, 'history.tsv')
  after(() => rmSync(folder, { recursive: true }))

  before(() => {
    record(file, { commit: 'a1', name: 'all', event: 'started' })
    record(file, { commit: 'a1', name: 'old', event: 'passed' })
    record(file, { commit: 'b2', name: 'all', event: 'started' })
    record(file, { commit: 'b2', name: 'good', event: 'passed' })
    record(file, { commit: 'b2', name: 'broken', event: 'passed' })
    record(file, { commit: 'b2', name: 'fixed', event: 'failed' })
    record(file, { commit: 'c3', name: 'fixed broken', event: 'started' })
    record(file, { commit: 'c3', name: 'fixed', event: 'passed' })
    record(file, { commit: 'c3', name: 'broken', event: 'failed' })
    appendFileSync(file, '2026-01-02\tc3\tcut\tpas')
  })

  it('resumes without the jobs that have passed since the start, also in other runs', () => {
    deepEqual(passedSinceStart(readHistory(file), 'all'), new Set(['good', 'fixed']))
  })

  it('has nothing to resume if the run was never started', () => {
    equal(passedSinceStart(readHistory(file), 'ci'), undefined)
    equal(passedSinceStart(readHistory(join(folder, 'none')), 'all'), undefined)
  })

  it('says on which commit each job last passed', () => {
    const history = readHistory(file).map((entry) => ({ ...entry, time: '2026-01-02T03:04:05.000Z' }))
    deepEqual(statusLines(history, ['old', 'fixed', 'broken', 'cut']), [
      'old     last passed on a1 (2026-01-02)',
      'fixed   last passed on c3 (2026-01-02)',
      'broken  last passed on b2 (2026-01-02), failed on c3',
      'cut     never passed',
    ])
  })
})
