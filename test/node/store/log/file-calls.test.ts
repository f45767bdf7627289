// Reading a file whose end was only prepared: everything that was written, wherever it lies, and not the zeros behind
// it.
import { equal, ok } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { realFileCalls } from '../../../../node/store/log/file-calls.ts'

describe('store / log / file calls', () => {
  const megabyte = 1024 * 1024
  let directory: string
  before(() => {
    directory = mkdtempSync(join(tmpdir(), 'shoal-files-'))
  })
  after(() => rmSync(directory, { recursive: true }))

  it('read all that was written, and little more', () => {
    const path = join(directory, 'segment')
    for (const written of [
      [],
      [0],
      [7],
      [0, megabyte],
      [3 * megabyte, 4 * megabyte - 1],
      [262_143, 262_144, 2 * megabyte],
      [5 * megabyte - 1],
    ]) {
      const whole = Buffer.alloc(5 * megabyte)
      for (const at of written) whole[at] = 1 + (at % 250)
      writeFileSync(path, whole)
      const read = realFileCalls.read(path)
      ok(read.equals(whole.subarray(0, read.length)), `bytes at ${written.join()}`)
      const last = Math.max(0, ...written)
      ok(read.length > last && read.length <= last + megabyte / 2, `${read.length} bytes were read`)
      equal(realFileCalls.size(path), whole.length)
    }
  })

  it('read a short file and an empty one as they are', () => {
    const path = join(directory, 'short')
    for (const bytes of [Buffer.alloc(1024), Buffer.from('said'), Buffer.alloc(0)]) {
      writeFileSync(path, bytes)
      ok(realFileCalls.read(path).equals(bytes))
    }
  })
})
