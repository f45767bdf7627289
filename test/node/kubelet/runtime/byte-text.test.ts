// Any bytes survive as text, also joined with others.
import { deepEqual, equal } from 'node:assert/strict'
import * as fc from 'fast-check'
import { bytesOfText, textOfBytes } from '../../../../node/kubelet/runtime/byte-text.ts'

describe('kubelet / runtime / bytes as text', () => {
  it('come back as they were', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) =>
        deepEqual([...bytesOfText(textOfBytes(bytes))], [...bytes]),
      ),
    )
  })
  it('are plain text where they are UTF-8, with a mark at the beginning', () => {
    equal(textOfBytes(Buffer.from('\ufeffgrün 🐟')), '\ufeffgrün 🐟')
  })
  it('keep what is text between bytes that are not', () => {
    const key = Buffer.from([0xff, 0xc3, 0xbc, 0xe2, 0x82, 0x41])
    deepEqual([...bytesOfText(`a${textOfBytes(key)}ü`)], [0x61, ...key, 0xc3, 0xbc])
  })
})
