// When the leader tells guests of the table.
import { equal } from 'node:assert/strict'
import { TableNews } from '../../../../node/peer/guests/table-news.ts'
import { tableNewsMs } from '../../../../node/peer/limits.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

describe('peer / guests / table news', () => {
  it('tells of a change that was undone at once, and not of a table that stayed the same', () => {
    const clock = new ManualClock()
    let [hash, told] = ['', 0]
    const ask = (): Promise<never> => {
      told++
      return new Promise(() => undefined)
    }
    const news = new TableNews({ clock, ask, guests: () => ['gnu'], table: () => [{ hash, rows: [] }] })
    const toldAfter = (...hashes: readonly string[]): number => {
      for (hash of hashes) news.changed()
      clock.advance(tableNewsMs)
      return told
    }
    equal(toldAfter('a'), 1)
    equal(toldAfter('a'), 1)
    equal(toldAfter('a', 'b', 'a'), 2)
  })
})
