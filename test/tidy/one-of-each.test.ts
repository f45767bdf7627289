// What exists once is not written a second time. Each rule looks for a typical line, and names the file to use.
import { deepEqual, equal } from 'node:assert/strict'
import { highestLevel } from '../../node/peer/limits.ts'
import * as levels from '../../protocol/base/levels.ts'
import { sources } from './sources.ts'

const product = sources(['protocol', 'node', 'sim'])

const rules = [
  { what: 'units of durations', file: 'node/base/durations.ts', pattern: /\bm: (60|minute)[^}]*\bh: |\bh: 3_?600/ },
  { what: 'private ranges', file: 'protocol/base/address-ranges.ts', pattern: /'(172\.16\.0\.0|100\.64\.0\.0|fc00::)/ },
  { what: 'tar headers', file: 'node_modules/tar', pattern: /'ustar|\b124, (136|12)\b/ },
  { what: 'feature levels', file: 'protocol/base/levels.ts', pattern: /export const (?!highest)\w+Level = \d/ },
  {
    what: 'atomic writes',
    file: 'node/platform/files/atomic-write.ts',
    pattern: /\bwriteFile(?:Sync)?\(([^,]+),(?:.*\n){1,3}.*\brename(?:Sync)?\(\1,/,
  },
]

describe('tidy / one of each', () => {
  for (const { what, file, pattern } of rules) {
    it(`${what} come from ${file}`, () => {
      const others = product.filter(({ path, text }) => path !== file && pattern.test(text)).map(({ path }) => path)
      deepEqual(others, [])
    })
  }

  it('the highest feature level is that of the newest feature, and stands where released daemons read it', () => {
    const text = product.find(({ path }) => path === 'node/peer/limits.ts')?.text ?? ''
    equal(/highestLevel = (\d+)/.exec(text)?.[1], String(highestLevel))
    equal(Math.max(...Object.values(levels)), highestLevel)
  })
})
