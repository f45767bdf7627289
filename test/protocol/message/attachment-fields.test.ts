// The messages of attachment come back from the wire as they were sent, and broken ones are refused.
import { strict as assert } from 'node:assert'
import { packAttachment, readAttachment } from '../../../protocol/message/attachment-fields.ts'
import type { AttachmentMessage } from '../../../protocol/message/attachment.ts'
import { decodeMessage, encodeMessage } from '../../../protocol/message/codec.ts'
import { MessageError } from '../../../protocol/message/errors.ts'

const cluster = { cluster: 'c0ffee', incarnation: 1 }
const version = 2 ** 45
const bodies: readonly AttachmentMessage[] = [
  { kind: 'heartbeat', sequence: 7, seen: version, roundTripMs: 300, leaves: true },
  {
    kind: 'memberStates',
    sequence: 0,
    isCutOff: true,
    from: 3,
    to: version,
    states: [
      { peer: 'a', state: 'dead' },
      { peer: 'b', state: 'alive' },
    ],
  },
  { kind: 'listVersions', versions: [{ holder: 'a', version }], isStarting: true },
  {
    kind: 'heardLists',
    lists: [{ holder: 'a', version, heard: Array.from({ length: 2_000 }, (_, at) => `m${at}`), left: ['c'] }],
    isComplete: false,
  },
]

describe('protocol / message / attachment', () => {
  it('each kind comes back equal', () => {
    for (const body of bodies)
      assert.deepEqual(decodeMessage(cluster, encodeMessage(cluster, { zone: 'membership', body })), {
        zone: 'membership',
        body,
      })
  })

  it('a pace follows the fields that older versions read', () => {
    const answer = { kind: 'memberStates', sequence: 1, isCutOff: false, from: 0, to: 1, states: [] } as const
    const lists = [{ holder: 'a', version, heard: [], left: [], pace: 2 }]
    const paced: AttachmentMessage[] = [
      { ...answer, pace: 3 },
      { kind: 'heardLists', lists, isComplete: true },
    ]
    for (const body of paced) assert.deepEqual(readAttachment(packAttachment(body)), body)
    assert.deepEqual(packAttachment({ ...answer, pace: 3 }), [...packAttachment(answer), 3])
    assert.throws(() => readAttachment([...packAttachment(answer), 'text']), MessageError)
  })

  it('no field may be missing or of another type', () => {
    for (const fields of bodies.map(packAttachment)) {
      for (const at of fields.keys())
        for (const wrong of [undefined, 'text', -1])
          assert.throws(() => readAttachment(fields.with(at, wrong)), MessageError)
    }
  })
})
