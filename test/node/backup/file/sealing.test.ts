// The parameters of scrypt are part of the file format.
import { deepEqual } from 'node:assert/strict'
import { scryptSync } from 'node:crypto'
import { affordableCost, keyOf, newSeal } from '../../../../node/backup/file/sealing.ts'

const passphrase = 'four words that nobody says'

describe('backup / file / sealing', () => {
  for (const [gibibytes, N, p] of [
    [1, 2 ** 14, 5],
    [2, 2 ** 17, 1],
  ] as const) {
    it(`derives the key with N = ${N} and p = ${p} on a node of ${gibibytes} GiB`, async () => {
      const seal = newSeal(passphrase, affordableCost(gibibytes * 2 ** 30))
      const expected = scryptSync(passphrase, Buffer.from(seal.salt, 'base64'), 32, { N, r: 8, p, maxmem: 2 ** 28 })
      deepEqual(await keyOf(seal, passphrase), expected)
    })
  }
})
