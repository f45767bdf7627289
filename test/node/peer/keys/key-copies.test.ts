// Whose word ends a daemon that shows the same key as another machine, and how long status tells of one that was
// refused.
import { strict as assert } from 'node:assert'
import { copyRefusedByAllMs, copyShownMs } from '../../../../node/peer/limits.ts'
import { KeyCopies } from '../../../../node/peer/keys/key-copies.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

describe('peer / keys / key copies', () => {
  const others = ['a', 'b', 'c']

  it('one word ends who has not belonged to a majority, once the others have had time to refuse it too', () => {
    const clock = new ManualClock()
    const copies = new KeyCopies(clock)
    assert.equal(copies.accused('b', others, undefined, false), false)
    clock.advance(copyRefusedByAllMs)
    assert.equal(copies.accused('b', others, undefined, true), false)
    assert.equal(copies.accused('b', others, undefined, false), true)
  })

  it('the leader ends a daemon at once, and so do most of the others', () => {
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
