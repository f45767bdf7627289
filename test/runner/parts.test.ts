// No test file is forgotten: `npm run test:all` runs each one.
import { deepEqual } from 'node:assert/strict'
import { globSync } from 'node:fs'
import { join } from 'node:path'
import { inCi } from './ci.ts'
import { appliesTo, declaredPackages } from './packages.ts'
import { allJobs } from './parts.ts'
import { filesOf } from './unit-files.ts'

const root = join(import.meta.dirname, '../..')

describe('runner / parts', () => {
  it('every test file belongs to a job, and every file that a job names exists', () => {
    const patterns = allJobs.flatMap(({ command }) => command.match(/test\/[^\s']+\.test\.ts/g) ?? [])
    deepEqual(
      patterns.filter((pattern) => globSync(pattern, { cwd: root }).length === 0),
      [],
    )
    const run = new Set([...globSync(patterns, { cwd: root }), ...filesOf('unit'), ...filesOf('integration')])
    deepEqual(
      globSync('test/**/*.test.ts', { cwd: root }).filter((file) => !run.has(file)),
      [],
    )
  })

  it('no two jobs have the same name', () => {
    const names = allJobs.map(({ name }) => name)
    deepEqual(
      names.filter((name, index) => names.indexOf(name) !== index),
      [],
    )
  })

  it('packages are declared only for jobs that exist', () => {
    const unused = Object.keys(declaredPackages).filter((key) => !allJobs.some((job) => appliesTo(key, job)))
    deepEqual(unused, [])
  })

  it('a test that starts processes through other test code is no unit test', () => {
    const files = ['test/runner/plan.test.ts', 'test/runner/summary.test.ts']
    deepEqual(
      filesOf('unit').filter((file) => files.includes(file)),
      ['test/runner/plan.test.ts'],
    )
  })

  it('CI names only jobs that exist', () => {
    deepEqual(
      inCi.filter((name) => !allJobs.some((job) => job.name === name)),
      [],
    )
  })
})
