// A lost wakeup cannot be caused from JavaScript. What ends one is another task, so the test looks for that.
import { equal } from 'node:assert/strict'
import { runCommand } from '../../../node/platform/processes.ts'

const source = new URL('../../../node/platform/thread-pool.ts', import.meta.url).href

/** It waits until two tasks of the pool have been submitted, and then has nothing left to do. */
const waitingProgram = `
  import { createHook } from 'node:async_hooks'
  import { keepThreadPoolAwake } from ${JSON.stringify(source)}
  const waiting = setInterval(() => {}, 60_000)
  let tasks = 0
  const init = (_id, type) => {
    if (type === 'FSREQCALLBACK' && ++tasks === 2) clearInterval(waiting)
  }
  createHook({ init }).enable()
  keepThreadPoolAwake()
`

describe('platform / thread pool', () => {
  it('gets tasks again and again while a process waits, and they do not keep the process alive', async () => {
    const args = ['--input-type=module', '--eval', waitingProgram]
    const { status, stderr } = await runCommand(process.execPath, args, { timeoutMs: 30_000 })
    equal(status, 0, stderr)
  }).timeout(40_000)
})
