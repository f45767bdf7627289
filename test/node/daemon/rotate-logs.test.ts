// Rotation of log files that their writers keep open.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const script = join(import.meta.dirname, '../../../node/daemon/rotate-logs.sh')
const maxBytes = 8 * 2 ** 20

describe('daemon / log rotation', () => {
  it('keeps the end of a large file, and leaves a small one alone', async () => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'shoal-logs-'))
    const small = join(folder.path, 'small.log')
    const large = join(folder.path, 'large.log')
    writeFileSync(small, 'started\n')
    await using writer = await open(large, 'a')
    await writer.appendFile(`${'.'.repeat(maxBytes)}before\n`)
    execFileSync(script, [small, large])
    await writer.appendFile('after\n')

    deepEqual(readdirSync(folder.path).sort(), ['large.log', 'large.log.1', 'small.log'])
    equal(readFileSync(small, 'utf8'), 'started\n')
    equal(readFileSync(large, 'utf8'), 'after\n')
    const kept = readFileSync(`${large}.1`, 'utf8')
    equal(kept.length, maxBytes)
    ok(kept.endsWith('before\n'))
  })
})
