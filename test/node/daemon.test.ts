// A daemon that cannot start ends and says why. All that one does once it runs is held by the clusters of test/e2e.
import { deepEqual, match } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { noAddress } from '../../node/network/address/errors.ts'

const main = join(import.meta.dirname, '../../node/main.ts')

describe('daemon', function () {
  this.timeout(60_000)

  for (const verb of ['daemon', 'init']) {
    it(`shoal ${verb} on a machine without an address ends`, () => {
      const directory = mkdtempSync(join(tmpdir(), 'shoal-daemon-'))
      const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
      try {
        const { status, signal, stderr } = spawnSync(
          'unshare', [...user, '--net', process.execPath, '--disable-warning=ExperimentalWarning', main, verb, '--data-dir', directory],
          { encoding: 'utf8', timeout: 50_000, killSignal: 'SIGKILL' },
        )
        deepEqual([status, signal], [1, null])
        match(stderr, new RegExp(noAddress.spec.code))
      } finally {
        rmSync(directory, { recursive: true })
      }
    })
  }
})
