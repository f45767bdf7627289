// Freezing a real control group of version 1, whose freezer can get stuck halfway.
import { equal } from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { Freezer } from '../../../../../../node/kubelet/volumes/instant/freezing/freezer.ts'
import { systemClock } from '../../../../../../node/platform/clock.ts'
import { skipBecause } from '../../../../../runner/skip.ts'
import { eventually } from '../../../../../support/eventually.ts'

const hierarchy = '/sys/fs/cgroup/freezer'

/** Has several threads, and becomes another program when it reads a line, as runc does for each healthcheck. */
const execOnInput = `
  process.stdin.once('data', () => process.execve('/bin/sleep', ['sleep', '1000']))
  console.log('ready')`

const isWritable = (path: string): boolean => spawnSync('test', ['-w', path]).status === 0

describe('kubelet / volumes / instant / freezing / cgroup-freezer', () => {
  it('freezes a group in which execve waits for threads that are frozen already', async function () {
    if (!isWritable(hierarchy)) skipBecause(this, 'needs root and cgroup v1')
    const notes = mkdtempSync(join(tmpdir(), 'shoal-freezer-'))
    const group = mkdtempSync(join(hierarchy, 'shoal-test-'))
    const state = (): string => readFileSync(join(group, 'freezer.state'), 'utf8').trim()
    const child = spawn(process.execPath, ['-e', execOnInput], { stdio: ['pipe', 'pipe', 'ignore'] })
    const ended = once(child, 'exit')
    try {
      await once(child.stdout, 'data')
      const main = String(child.pid)
      const others = readdirSync(`/proc/${main}/task`).filter((thread) => thread !== main)
      for (const thread of others) writeFileSync(join(group, 'tasks'), thread)
      writeFileSync(join(group, 'freezer.state'), 'FROZEN')
      await eventually('the other threads to freeze', () => state() === 'FROZEN')
      child.stdin.write('\n')
      const isKilled = (): boolean => /^SigPnd:\t0*100$/m.test(readFileSync(`/proc/${others[0]}/status`, 'utf8'))
      await eventually('execve to kill the other threads', isKilled)
      writeFileSync(join(group, 'tasks'), main)
      equal(state(), 'FREEZING')

      let stateDuringWork = ''
      await new Freezer(systemClock(), notes).whileFrozen({
        volume: 'v',
        signal: new AbortController().signal,
        pods: async () => [{ uid: 'pod', group: basename(group), containers: [] }],
        run: async () => void (stateDuringWork = state()),
      })
      equal(stateDuringWork, 'FROZEN')
      equal(state(), 'THAWED')
    } finally {
      writeFileSync(join(group, 'freezer.state'), 'THAWED')
      child.kill('SIGKILL')
      await ended
      rmdirSync(group)
      rmSync(notes, { recursive: true })
    }
  })
})
