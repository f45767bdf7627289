// Some versions of Node, such as 24.21, never free the certificate chain of the other end once its certificate was read.
// The pinned version must not be one of them.
import { equal, ok } from 'node:assert/strict'
import { join } from 'node:path'
import { runCommand } from '../../../node/platform/processes.ts'

/** The chain of one end takes about 90 kB. */
const maxBytesPerConnection = 40_000

describe('platform / memory of TLS connections', () => {
  it('certificate chains are freed with their connection', async () => {
    // Compilers in other threads would allocate at any moment.
    const args = ['--expose-gc', '--single-threaded', join(import.meta.dirname, 'tls-memory.child.ts')]
    const { status, stdout, stderr } = await runCommand(process.execPath, args, { timeoutMs: 110_000 })
    equal(status, 0, stderr)
    ok(Number.parseFloat(stdout) < maxBytesPerConnection, `each connection has left ${stdout} bytes`)
  }).timeout(120_000)
})
