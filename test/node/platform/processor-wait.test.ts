// How long the main thread waited for a processor: grows while others run on the only one that it may use, and not
// while it sleeps.
import { ok } from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { mainThreadWait } from '../../../node/platform/processor-wait.ts'

const wait = pathToFileURL(join(import.meta.dirname, '../../../node/platform/processor-wait.ts')).href

describe('platform / processor wait', function () {
  this.timeout(20_000)

  it('does not grow while the thread sleeps', async () => {
    const waitedMs = mainThreadWait()
    const before = waitedMs()
    await delay(500)
    ok(waitedMs() - before < 450, `${waitedMs() - before}`)
  })

  it("is each thread's own: a worker waits for its busy rivals while the main thread sleeps", async () => {
    const worker = `import { mainThreadWait, ownThreadWait } from '${wait}'
      const waits = [ownThreadWait(), mainThreadWait()], first = waits.map((waited) => waited()), end = Date.now() + 1500
      while (Date.now() < end); console.log(JSON.stringify(waits.map((waited, at) => waited() - first[at])))`
    const main = `import { Worker } from 'node:worker_threads'
      for (const _ of 'abc') new Worker(new URL('data:text/javascript,' + encodeURIComponent(${JSON.stringify(worker)})))`
    const child = spawn('taskset', ['-c', '0', process.execPath, '--input-type=module', '-e', main], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const [said] = await Promise.all([text(child.stdout), once(child, 'exit')])
    const [ownMs = 0, mainMs = 0]: number[] = JSON.parse(said.split('\n')[0] ?? '')
    ok(ownMs > 500 && mainMs < ownMs / 2, said)
  })

  it('is half of the time for one of two busy threads on one processor, whichever thread asks', async () => {
    // The worker is pinned with the process: it runs and asks, and the main thread waits meanwhile.
    const worker = `import { pathToFileURL } from 'node:url'
import { mainThreadWait } from '${wait}'; const waited = mainThreadWait(), first = waited(), end = Date.now() + 2000
      while (Date.now() < end); process.stdout.write(String(waited() - first))`
    const main = `import { Worker } from 'node:worker_threads'
      new Worker(new URL('data:text/javascript,' + encodeURIComponent(${JSON.stringify(worker)})))
      setTimeout(() => { const end = Date.now() + 4000; while (Date.now() < end); }, 100)`
    const child = spawn('taskset', ['-c', '0', process.execPath, '--input-type=module', '-e', main], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const [said] = await Promise.all([text(child.stdout), once(child, 'exit')])
    ok(Number(said) > 500, said)
  })
})
