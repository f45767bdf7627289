// Writers pass their memory on to each other, and what one has finished stays as it was.
import { deepEqual, equal, throws } from 'node:assert/strict'
import { ByteWriter } from '../../../node/store/bytes.ts'
import { journalFrameBytes } from '../../../node/store/limits.ts'

describe('store / bytes', () => {
  it('a writer of a whole frame of the journal leaves its memory to the next', () => {
    // Whatever size it has grown from.
    const first = new ByteWriter().raw(new Uint8Array(600_000))
    while (first.length < journalFrameBytes) first.raw(new Uint8Array(3_000))
    const memory = first.written().buffer
    first.release()
    throws(() => first.u8(1))
    const next = new ByteWriter().u8(7)
    equal(next.written().buffer, memory)
    deepEqual(next.finish(), Uint8Array.of(7))
  })

  it('what is finished does not change with the next writer', () => {
    const finished = new ByteWriter().u8(1).finish()
    new ByteWriter().u8(2).finish()
    deepEqual(finished, Uint8Array.of(1))
  })
})
