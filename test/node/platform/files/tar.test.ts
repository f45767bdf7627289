// Headers of tar archives, against the system's tar program.
import { deepEqual, equal } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { statSync } from 'node:fs'
import { basename } from 'node:path'
import { readTarHeader, tarBlockBytes, tarEntry, tarTypes } from '../../../../node/platform/files/tar.ts'

describe('platform / tar', () => {
  it('reads what tar writes', () => {
    const name = basename(import.meta.filename)
    const sizeBytes = statSync(import.meta.filename).size
    for (const format of ['ustar', 'gnu']) {
      const archive = execFileSync('tar', [`--format=${format}`, '--owner=0', '--group=0', '-cf', '-', name], {
        cwd: import.meta.dirname,
      })
      deepEqual(readTarHeader(archive), { name, type: tarTypes.file, sizeBytes, isPlain: format === 'ustar' })
      equal(readTarHeader(archive.subarray(0, tarBlockBytes - 1)), undefined)
    }
  })

  it('writes what tar reads', () => {
    const texts = ['', 'café', 'x'.repeat(tarBlockBytes), 'last']
    const entries = texts.map((text, index) => tarEntry(`file-${index}`, Buffer.from(text)))
    const input = Buffer.concat([...entries, Buffer.alloc(2 * tarBlockBytes)])
    equal(execFileSync('tar', ['-xOf', '-'], { input, encoding: 'utf8' }), texts.join(''))
  })
})
