// How many connections the kernel may track, and for how long: raised to the reference's values, never lowered.
import { deepEqual, equal } from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { conntrackSettings, raise } from '../../../node/network/conntrack.ts'

describe('network / conntrack', () => {
  it('small machines have 131,072 entries, large ones 32,768 a core', () => {
    deepEqual(
      [1, 4, 16].map((cores) => conntrackSettings(cores)[0]?.least),
      [131_072, 131_072, 524_288],
    )
  })

  it('raises what is lower, leaves what is higher, and passes over what is not there', () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-conntrack-'))
    try {
      const [low, high, missing] = ['low', 'high', 'missing'].map((name) => ({
        file: join(folder, name),
        least: 3_600,
      }))
      if (low === undefined || high === undefined || missing === undefined) throw new Error('three files')
      writeFileSync(low.file, '60\n')
      writeFileSync(high.file, '432000\n')
      raise([missing, low, high])
      equal(readFileSync(low.file, 'utf8'), '3600')
      equal(readFileSync(high.file, 'utf8'), '432000\n')
    } finally {
      rmSync(folder, { recursive: true })
    }
  })
})
