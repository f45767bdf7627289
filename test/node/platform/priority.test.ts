// Ranks of threads and programs, read back from the kernel.
import { equal } from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { getPriority } from 'node:os'
import { Worker } from 'node:worker_threads'
import { pathToFileURL } from 'node:url'
import { join } from 'node:path'
import { once } from 'node:events'
import { putBehind } from '../../../node/platform/priority.ts'
import { isRoot } from '../../support/kubelet/containerd.ts'

const priority = pathToFileURL(join(import.meta.dirname, '../../../node/platform/priority.ts')).href

describe('platform / priority', () => {
  it('puts a program behind this process, and takes one that is gone for no failure', async () => {
    const child = spawn('sleep', ['60'])
    const ended = once(child, 'exit')
    putBehind(child.pid)
    equal(getPriority(child.pid), Math.min(19, getPriority() + 5))
    child.kill('SIGKILL')
    await ended
    putBehind(child.pid)
    putBehind(undefined)
  })

  it('puts one thread before the others: as root, and an ordinary user is refused without a word', async () => {
    const before = getPriority()
    const worker = new Worker(
      `
      import('${priority}').then(({ comeFirst }) => { comeFirst(); require('node:worker_threads').parentPort.postMessage(require('node:os').getPriority()) })`,
      { eval: true },
    )
    const [own] = await once(worker, 'message')
    equal(own, isRoot() ? Math.max(-20, before - 5) : before)
    equal(getPriority(), before)
    await worker.terminate()
  })
})
