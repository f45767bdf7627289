// No test file is forgotten: `npm run test:all` runs each one.
import { deepEqual } from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { allJobs, inCi } from './parts.ts'

const root = join(import.meta.dirname, '../..')

describe('runner / parts', () => {
  it('every test file belongs to a job, and every file that a job names exists', () => {
    const commands = [...allJobs.map(({ command }) => command), readFileSync(join(root, 'test/runner/unit.sh'), 'utf8')]
    const patterns = commands.flatMap((command) => command.match(/test\/[^\s']+\.test\.ts/g) ?? [])
    deepEqual(
      patterns.filter((pattern) => globSync(pattern, { cwd: root }).length === 0),
      [],
    )
    const run = new Set(globSync(patterns, { cwd: root }))
    deepEqual(
      globSync('test/**/*.test.ts', { cwd: root }).filter((file) => !run.has(file)),
      [],
    )
  })

  it('CI names only jobs that exist', () => {
    deepEqual(
      inCi.filter((name) => !allJobs.some((job) => job.name === name)),
      [],
    )
  })
})
