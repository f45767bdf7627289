// The pause before a restart: none for the first ones, longer for each that follows soon, and none again after a while.
import { equal, ok } from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runCommand } from '../../../node/platform/processes.ts'

const script = join(import.meta.dirname, '../../../node/daemon/restart-pause.sh')
const uptime = (): number => Math.floor(Number(readFileSync('/proc/uptime', 'utf8').split(' ')[0]))

describe('daemon / restart pause', function () {
  this.timeout(20_000)
  const folder = mkdtempSync(join(tmpdir(), 'shoal-pause-'))
  const file = join(folder, 'starts/daemon')
  after(() => rmSync(folder, { recursive: true }))

  // In the place of sleep is a program that says for how long it was asked to.
  writeFileSync(join(folder, 'sleep'), '#!/bin/sh\necho "$1"\n', { mode: 0o755 })

  /** Answers the seconds of the pause. */
  const run = async (): Promise<number> => {
    const { status, stdout, stderr } = await runCommand('env', [`PATH=${folder}:/usr/bin:/bin`, script, file])
    equal(status, 0, stderr)
    return Number(stdout)
  }

  it('lets three starts in a row go at once, and then counts', async () => {
    // A machine that has just been switched on counts its first start as one that follows soon.
    for (let start = 0; start < 3; start++) await run()
    ok(Number(readFileSync(file, 'utf8').split(' ')[1]) <= 3)
    writeFileSync(file, `${uptime()} 3\n`)
    equal(await run(), 2)
    equal(readFileSync(file, 'utf8').split(' ')[1], '4\n')
  })

  it('begins anew when the last one ran for a while', async () => {
    writeFileSync(file, `${uptime() - 31} 9\n`)
    equal(await run(), 0)
    equal(readFileSync(file, 'utf8').split(' ')[1], '0\n')
  })
})
