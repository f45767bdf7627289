// The reserve on a small real file system, in a mount namespace of its own (reserve-main.ts).
import { deepEqual, equal } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { lackOf, Reserve } from '../../../node/store/reserve.ts'

describe('store / reserve', function () {
  this.timeout(60_000)

  it('a file system that tells no size, as /proc, ramfs and some of FUSE, is not full', () => {
    equal(lackOf(new Reserve('/proc').room(), false), undefined)
  })

  it('the log goes on in it while something takes all room that comes free, and it is made again once there is room', () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-reserve-'))
    const script = 'mount -t tmpfs -o size=128m tmpfs "$0" && exec "$1" "$2" "$0"'
    try {
      const said = execFileSync(
        'unshare',
        ['--mount', 'sh', '-c', script, folder, process.execPath, join(import.meta.dirname, 'reserve-main.ts')],
        { encoding: 'utf8' },
      )
      deepEqual(JSON.parse(said), {
        made: 4,
        lack: 'bytes',
        afterStart: 3,
        whileFull: 3,
        entriesOnFullDisk: 45,
        refusal: 'SHOAL_DISK_FULL',
        again: 2,
        recovered: 46,
      })
    } finally {
      rmSync(folder, { recursive: true })
    }
  })
})
