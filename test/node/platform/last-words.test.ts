// The last words of a process whose main thread hangs, read by whoever started it; and its end where nobody reads.
import { equal, ok, throws } from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, constants, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { pathToFileURL } from 'node:url'

const words = pathToFileURL(join(import.meta.dirname, '../../../node/platform/last-words.ts')).href

/**
 * A process whose main thread does not turn for longer than any test lasts, and one of whose other threads ends it
 * after `first`.
 */
const hanging = (first: string): readonly string[] => {
  const worker = `import { endWithWords } from '${words}'; ${first}; endWithWords('it hangs')`
  return [
    '--input-type=module',
    '-e',
    `import { Worker } from 'node:worker_threads'
    new Worker(new URL('data:text/javascript,' + encodeURIComponent(${JSON.stringify(worker)})))
    setTimeout(() => { const end = Date.now() + 30_000; while (Date.now() < end); }, 1_000)`,
  ]
}

describe('platform / last words', function () {
  this.timeout(20_000)

  it('are read although the main thread hangs, and the process ends', async () => {
    const child = spawn(process.execPath, hanging('await new Promise((resolve) => setTimeout(resolve, 2_000))'), {
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    const [said, [, signal]] = await Promise.all([text(child.stderr), once(child, 'exit')])
    equal(signal, 'SIGKILL')
    ok(said.endsWith('it hangs\n'), said)
  })

  it('keep no process that nobody listens to', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-last-words-'))
    const pipe = join(folder, 'pipe')
    execFileSync('mkfifo', [pipe])
    const [filler, full] = [openSync(pipe, constants.O_RDWR | constants.O_NONBLOCK), openSync(pipe, constants.O_RDWR)]
    throws(
      () => {
        for (;;) writeSync(filler, 'x'.repeat(4096))
      },
      { code: 'EAGAIN' },
    )
    const child = spawn(process.execPath, hanging(''), { stdio: ['ignore', 'ignore', full] })
    const [, signal] = await once(child, 'exit')
    equal(signal, 'SIGKILL')
    for (const one of [filler, full]) closeSync(one)
    rmSync(folder, { recursive: true })
  })
})
