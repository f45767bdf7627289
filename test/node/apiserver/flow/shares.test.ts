// Shares of what is limited: one alone gets what was promised to one, and nobody can take all.
import { deepEqual, ok } from 'node:assert/strict'
import { Shares } from '../../../../node/apiserver/flow/shares.ts'

const takeAll = (shares: Shares, holder: string): number => {
  let count = 0
  while (shares.take(holder)) count++
  return count
}

describe('apiserver / flow / shares', () => {
  it('one alone gets all that one may have, and the next ones always find some', () => {
    const shares = new Shares(200)
    const taken = ['a', 'b', 'c', 'd'].map((holder) => takeAll(shares, holder))
    deepEqual([taken, shares.taken], [[200, 66, 22, 8], 296])
    for (const [at, holder] of ['a', 'b', 'c', 'd'].entries()) shares.give(holder, taken[at])
    deepEqual([shares.taken, takeAll(shares, 'e')], [0, 200])
  })

  it('amounts count whole', () => {
    const shares = new Shares(100)
    deepEqual(
      [shares.take('a', 101), shares.take('a', 100), shares.take('b', 40), shares.take('b', 30)],
      [false, true, false, true],
    )
    ok(shares.taken <= 150)
  })
})
