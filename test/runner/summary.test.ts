// The end of a test run, from jobs that really ran: what passed, what failed in or outside of a test, and what was slow.
import { deepEqual, equal, match } from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runJob } from './process.ts'
import { summary } from './summary.ts'

describe('runner / summary', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-runner-'))
  after(() => rmSync(folder, { recursive: true }))
  const run = (name: string, command: string, cores = 1, signal = new AbortController().signal) =>
    runJob({ name, command, cores }, join(folder, name), signal)

  it('counts tests, and a job that fails outside of one as a failed test', async () => {
    const good = await run('good', 'echo "    ✔ quick (50ms)"; echo "    ✔ slow (7000ms)"; echo "  2 passing (7s)"')
    const bad = await run(
      'bad',
      'echo "  1 passing"; echo "  3 failing"; echo "  1) sums:"; echo "   Error: 4 is not 5"; echo "     at here"; exit 3',
    )
    const broken = await run('broken', 'echo no such file; exit 1')
    const outcomes = [
      { ...good, seconds: 8 },
      { ...bad, seconds: 20 },
      { ...broken, seconds: 1 },
    ]
    deepEqual(summary(outcomes, [{ name: 'later', command: '', cores: 1 }], 21), [
      'The slowest jobs:',
      '    20 s  bad',
      '     8 s  good',
      '     1 s  broken',
      'The slowest tests:',
      '     7 s  good: slow',
      '     0 s  good: quick',
      'FAILED: bad',
      '    1) sums:',
      '    Error: 4 is not 5',
      'FAILED: broken',
      '    no such file',
      'NOT RUN: later',
      '3 jobs in 21 s',
      '3 passed, 4 failed',
    ])
  })

  it('a job without cores has the lowest priority', async () => {
    equal((await run('idle', 'nice', 0)).output, '19\n')
  })

  it('a job that is interrupted has failed', async () => {
    const interrupt = new AbortController()
    const running = run('endless', 'sleep 1000', 1, interrupt.signal)
    interrupt.abort()
    const { passed, output } = await running
    equal(passed, false)
    match(output, /ended by SIGTERM/)
  })
})
