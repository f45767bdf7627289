// The memory of histories comes back from its file as it was written, or not at all.
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { silentLogger } from '../../../../node/base/logger.ts'
import { HistoryFile } from '../../../../node/store/log/history-file.ts'

const commit = { index: 90, term: 3, digest: 2 ** 52, termDigest: 7 }
const memory = {
  seen: [{ peer: 'bee', position: { term: 4, commit } }],
  terms: [{ term: 3, index: 80, digest: 7 }],
  rollback: { noticedBy: 'bee', noticedMs: 1_800_000_000_000, index: 50, timeMs: 0, hasCaughtUp: false },
}
/** What format 1 wrote for `memory`. */
const format1 =
  '4339b3269b2713e294019192a36265659204945a03cb433000000000000007919303500795a3626565cb427a3185c5000000' + '3200c2'

describe('store / log / history file', () => {
  let directory = ''
  const read = () => new HistoryFile(directory, silentLogger).read()
  beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'shoal-history-'))))
  afterEach(() => rmSync(directory, { recursive: true, force: true }))

  it('keeps the last of several writes', async () => {
    assert.equal(read(), undefined)
    const file = new HistoryFile(directory, silentLogger)
    file.write({ seen: [], terms: [], rollback: undefined })
    file.write(memory)
    await file.settled()
    assert.deepEqual(read(), memory)
  })

  it('reads format 1', () => {
    writeFileSync(join(directory, 'history'), Buffer.from(format1, 'hex'))
    assert.deepEqual(read(), memory)
  })

  it('takes a file that is cut short or has a flipped bit for none', async () => {
    const whole = Buffer.from(format1, 'hex')
    const damages = fc.tuple(fc.nat(whole.length - 1), fc.option(fc.nat(7)))
    const property = fc.property(damages, ([at, bit]) => {
      const flipped = whole.map((byte, place) => (place === at ? byte ^ (1 << (bit ?? 0)) : byte))
      writeFileSync(join(directory, 'history'), bit === null ? whole.subarray(0, at) : flipped)
      assert.equal(read(), undefined)
    })
    await fc.assert(property, { seed: 1, numRuns: 200 })
  })

  it('warns once if it cannot be written', async () => {
    const warnings: string[] = []
    const file = new HistoryFile(join(directory, 'gone'), { ...silentLogger, warn: (text) => void warnings.push(text) })
    file.write(memory)
    file.write(memory)
    await file.settled()
    assert.equal(warnings.length, 1)
  })
})
