// The supervisor of benchmarks, with a script that starts processes in the ways in which benchmarks do.
import { deepEqual, equal } from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { constants, tmpdir } from 'node:os'
import { join } from 'node:path'
import { endingSignals } from '../../../node/cli/child.ts'
import { hasEnded } from '../../../node/platform/process-table.ts'
import { eventually } from '../../support/eventually.ts'

const startsProcesses = `
const { execSync, spawn } = require('node:child_process')
const orphan = Number(execSync('setsid sleep 300 > /dev/null 2>&1 & echo $!'))
const withoutEnvironment = spawn('/bin/sleep', ['300'], { env: {}, detached: true }).pid
execSync('mktemp')
console.log([process.pid, orphan, withoutEnvironment].join(' '))`

describe('bench / supervisor', () => {
  let folder: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-supervisor-'))
  })
  afterEach(() => rmSync(folder, { recursive: true }))

  const supervise = (script: string) =>
    spawn(process.execPath, [join(import.meta.dirname, 'supervisor.ts'), '-e', script], {
      env: { ...process.env, TMPDIR: folder },
      stdio: ['ignore', 'pipe', 'inherit'],
    })

  for (const signal of endingSignals) {
    it(`leaves no process and no file after ${signal}`, async () => {
      const supervisor = supervise(startsProcesses)
      const [line] = await once(supervisor.stdout, 'data')
      const pids = String(line).split(' ').map(Number)
      deepEqual(pids.map(hasEnded), [false, false, false])
      supervisor.kill(signal)
      deepEqual(await once(supervisor, 'exit'), [128 + constants.signals[signal], null])
      await eventually('the processes to end', () => pids.every(hasEnded))
      deepEqual(readdirSync(folder), [])
    })
  }

  it('passes on the status of a benchmark that fails, and keeps its files', async () => {
    const supervisor = supervise(`require('node:child_process').execSync('mktemp'); process.exit(3)`)
    deepEqual(await once(supervisor, 'exit'), [3, null])
    equal(readdirSync(folder, { recursive: true }).length, 2)
  })
})
