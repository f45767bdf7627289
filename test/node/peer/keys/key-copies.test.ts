// Whose word ends a daemon that shows the same key as another machine, and how long status tells of one that was
// refused.
import { strict as assert } from 'node:assert'
import { copyShownMs } from '../../../../node/peer/limits.ts'
import { KeyCopies } from '../../../../node/peer/keys/key-copies.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

describe('peer / keys / key copies', () => {
  it('one word ends who has not belonged to a majority yet; later it takes the leader, or most of the others', () => {
    const others = ['a', 'b', 'c']
    assert.equal(new KeyCopies(new ManualClock()).accused('b', others, 'a', false), true)
    assert.equal(new KeyCopies(new ManualClock()).accused('a', others, 'a', true), true)
    const copies = new KeyCopies(new ManualClock())
    assert.deepEqual(
      ['b', 'b', 'c'].map((by) => copies.accused(by, others, 'a', true)),
      [false, false, true],
    )
  })

  it('a refused machine is told of for a while', () => {
    const clock = new ManualClock()
    const copies = new KeyCopies(clock)
    assert.equal(copies.of('a'), undefined)
    copies.refused('a', { refused: '192.0.2.9', kept: '192.0.2.1' })
    clock.advance(copyShownMs)
    assert.equal(copies.of('a')?.refused, '192.0.2.9')
    clock.advance(1)
    assert.equal(copies.of('a'), undefined)
  })
})
