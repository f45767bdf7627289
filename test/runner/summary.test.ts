// The end of a test run, from jobs that really ran: what passed, what failed in or outside of a test, and what was
// slow.
import { deepEqual, equal, match } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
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
    deepEqual(summary(outcomes, [{ name: 'later', reason: 'needs root' }], 21), [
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
      'NOT RUN: 1 job (later): needs root',
      '3 jobs in 21 s, 1 not run',
      '3 passed, 4 failed, 0 skipped',
    ])
  })

  it('counts the tests that mocha has skipped, by their reasons', async () => {
    const file = join(folder, 'skipping.test.mjs')
    const lines = [
      `import { skipBecause } from '${join(import.meta.dirname, 'skip.ts')}'`,
      `for (const title of ['one', 'two']) it(title, function () { skipBecause(this, 'IPv6 is off') })`,
      `it('has no body')`,
      `it('passes', () => {})`,
    ]
    writeFileSync(file, lines.join('\n'))
    const outcome = await run('some', `${process.execPath} node_modules/.bin/mocha --parallel --jobs 2 ${file}`)
    deepEqual(summary([outcome], [], 1).slice(-4), [
      'SKIPPED: 2 tests (some): IPv6 is off',
      'SKIPPED: 1 test (some): no reason given',
      '1 job in 1 s, 0 not run',
      '1 passed, 0 failed, 3 skipped',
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
