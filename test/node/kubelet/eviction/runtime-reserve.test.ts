// The room that lets the runtime end a Pod on a full disk.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { RuntimeReserve } from '../../../../node/kubelet/eviction/runtime-reserve.ts'
import type { Reading } from '../../../../node/kubelet/eviction/signals.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const mebi = 1024 ** 2
const disk = (mebibytes: number): readonly Reading[] => [
  { signal: 'nodefs.available', capacity: 1000 * mebi, available: mebibytes * mebi, threshold: 100 * mebi },
]

describe('kubelet / eviction / runtime reserve', () => {
  const parent = mkdtempSync(join(tmpdir(), 'shoal-reserve-'))
  after(() => rmSync(parent, { recursive: true }))

  it('is made while there is room, goes piece by piece while a Pod ends on a full disk, and comes back', async () => {
    const [clock, folder] = [new ManualClock(), join(parent, 'reserve')]
    const reserve = new RuntimeReserve(clock, folder)
    const piecesAfter = async (seconds: number, mebibytes: number, isPodEnding: boolean): Promise<number> => {
      for (let second = 0; second < seconds; second++) {
        await reserve.release(disk(mebibytes), isPodEnding)
        clock.advance(1_000)
      }
      return readdirSync(folder).length
    }
    await reserve.fill(disk(99))
    equal(existsSync(folder), false)
    await reserve.fill(disk(500))
    ok(statSync(join(folder, 'piece-1/0')).blocks * 512 >= 4 * mebi)
    deepEqual(
      [await piecesAfter(9, 0, false), await piecesAfter(9, 50, true), await piecesAfter(4, 0, true)],
      [4, 4, 4],
    )
    deepEqual([await piecesAfter(8, 0, true), await piecesAfter(1, 0, true)], [3, 2])
    await reserve.fill(disk(500))
    equal(readdirSync(folder).length, 4)
  })
})
