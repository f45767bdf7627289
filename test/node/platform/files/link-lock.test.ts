// The lock for systems without flock: one holder at a time, and none after its holder has failed or was killed.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { fileLockFailed } from '../../../../node/platform/errors.ts'
import { withLinkLock } from '../../../../node/platform/files/link-lock.ts'

describe('platform / files / link lock', () => {
  let folder: string
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'shoal-lock-'))))
  afterEach(() => rmSync(folder, { recursive: true }))
  const locked = <T>(work: () => Promise<T>, signal = new AbortController().signal): Promise<T> =>
    withLinkLock(join(folder, 'lock'), signal, work)

  it('has one holder at a time', async () => {
    const events: string[] = []
    const work = async (): Promise<void> => {
      events.push('in')
      events.push(await nextTurn('out'))
    }
    await Promise.all([locked(work), locked(work)])
    deepEqual(events, ['in', 'out', 'in', 'out'])
  })

  it('gives up at the signal, and is released after a failure', async () => {
    await rejects(
      locked(() => locked(() => nextTurn(), AbortSignal.abort())),
      fileLockFailed.is,
    )
    deepEqual(readdirSync(folder), [])
  })

  it('takes over from a process that has ended', async () => {
    symlinkSync(String(spawnSync('true').pid), join(folder, 'lock'))
    equal(await locked(() => nextTurn('held'), AbortSignal.abort()), 'held')
  })
})
