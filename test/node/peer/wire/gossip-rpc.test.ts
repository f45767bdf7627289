// Parts of a long message of gossipsub say together what it said, in its order, and none is longer than it must be.
import { strict as assert } from 'node:assert'
import * as fc from 'fast-check'
import { splitRpc } from '../../../../node/peer/wire/gossip-rpc.ts'

const varint = (value: number): number[] =>
  value < 128 ? [value] : [(value % 128) + 128, ...varint(Math.floor(value / 128))]
const field = ([number, sizeBytes]: readonly [number, number]): Buffer =>
  Buffer.from([...varint(number * 8 + 2), ...varint(sizeBytes), ...Buffer.alloc(sizeBytes, number)])
const prefixed = (body: Buffer): Buffer => Buffer.concat([Buffer.from(varint(body.length)), body])

/** What follows the length, which must be the right one. */
function bodyOf(part: Uint8Array): Buffer {
  const digits = part.findIndex((byte) => byte < 128) + 1
  const body = Buffer.from(part.subarray(digits))
  assert.deepEqual([...part.subarray(0, digits)], varint(body.length))
  return body
}

describe('peer / long messages of gossip', () => {
  it('are cut between fields', async () => {
    const fields = fc.array(fc.tuple(fc.integer({ min: 1, max: 40 }), fc.integer({ min: 0, max: 700 })), {
      minLength: 1,
      maxLength: 20,
    })
    await fc.assert(
      fc.property(fields, fc.integer({ min: 1, max: 2_000 }), (list, mostBytes) => {
        const encoded = list.map(field)
        const whole = prefixed(Buffer.concat(encoded))
        const parts = splitRpc(whole, mostBytes).map(bodyOf)
        assert.deepEqual(Buffer.concat(parts), Buffer.concat(encoded))
        for (const part of parts) assert.ok(part.length <= mostBytes || encoded.some((one) => one.equals(part)))
        for (const [at, part] of parts.entries()) {
          const next = encoded.find((one) => parts[at + 1]?.subarray(0, one.length).equals(one))
          assert.ok(next === undefined || part.length + next.length > mostBytes, 'the next field would have fitted')
        }
      }),
      { seed: 5, numRuns: 300 },
    )
  })

  it('stay as they are while they are short', () => {
    const short = prefixed(field([2, 500]))
    assert.equal(splitRpc(short)[0], short)
  })
})
