// Properties of the reader of SPDY frames.
import { deepEqual, ok } from 'node:assert/strict'
import { Duplex } from 'node:stream'
import * as fc from 'fast-check'
import { SpdyClient } from '../../node/platform/streams/spdy-client.ts'
import { bytesOf, cutAt, cuts, forMutations, several, someBytes } from './inputs.ts'
import { endsQuickly, forAll, itHolds } from './properties.ts'

type Data = readonly [stream: number, bytes: Buffer, fin: boolean]

/** A client that has received these chunks, the first of them with the upgrade. */
function clientAfter([head = Buffer.alloc(0), ...chunks]: readonly Buffer[]) {
  const events: (Data | 'end')[] = []
  const sent: Buffer[] = []
  const socket = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _, done) => {
      sent.push(chunk)
      done()
    },
  })
  const client = new SpdyClient(socket, head, {
    onData: (...data) => events.push(data),
    onEnd: () => events.push('end'),
  })
  client.begin()
  for (const chunk of chunks) socket.emit('data', chunk)
  return { client, events, sent }
}

function encoded(frames: readonly Data[]): Buffer {
  const { client, sent } = clientAfter([])
  for (const frame of frames) client.send(...frame)
  return Buffer.concat(sent)
}

const dataFrames = fc.array(fc.tuple(fc.nat(), someBytes, fc.boolean()), { maxLength: 4 })
const controlFrame = fc
  .tuple(fc.nat(9), someBytes)
  .map(([type, payload]) => Buffer.of(0x80, 3, 0, type, 0, 0, 0, payload.length, ...payload))
const grammar = {
  valid: several(fc.oneof(dataFrames.map(encoded), controlFrame).map((bytes) => bytes.toString('latin1'))),
  tokens: ['\0', '\x80\x03', '\xff\xff\xff'],
}

describe('parsers / SPDY', () => {
  itHolds({
    'reads back data frames, however they are cut': forAll(fc.tuple(dataFrames, cuts), ([frames, places]) => {
      deepEqual(clientAfter(cutAt(encoded(frames), places)).events, frames)
    }),
    'reads any bytes alike in chunks, and nothing after the end': forMutations(grammar, (text) => {
      const { events, sent } = clientAfter([bytesOf(text)])
      const inChunks = clientAfter(cutAt(bytesOf(text), [3, 8, 1_009, 70_001]))
      deepEqual([inChunks.events, inChunks.sent], [events, sent])
      ok(!events.slice(0, -1).includes('end'))
    }),
  })

  it('reads the largest frame from small chunks in linear time', () => {
    const frame: Data = [1, Buffer.alloc(2 ** 24 - 1), true]
    const places = Array.from({ length: 2 ** 14 }, (_, index) => index * 1_024)
    return endsQuickly(() => deepEqual(clientAfter(cutAt(encoded([frame]), places)).events, [frame]))
  })
})
