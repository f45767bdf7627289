// Cuts a long message of gossipsub into several that say the same. Such a message is a list of fields in protobuf, each
// with its length before it, and what several messages say is what one would have said. Pure; it knows no field by its
// meaning.
import { assert } from '../../../protocol/base/assert.ts'
import { gossipRpcBytes } from '../limits.ts'

/** A whole number, seven bits a byte, and where it ends. */
function readVarint(bytes: Uint8Array, from: number): { readonly value: number; readonly end: number } {
  let value = 0
  let factor = 1
  for (let at = from; ; at++) {
    const byte = bytes[at]
    assert(byte !== undefined && factor < 2 ** 49, 'gossipsub writes whole numbers')
    value += (byte & 0x7f) * factor
    if (byte < 0x80) return { value, end: at + 1 }
    factor *= 128
  }
}

function varint(value: number): Uint8Array {
  const bytes: number[] = []
  for (let left = value; ; left = Math.floor(left / 128)) {
    if (left < 128) return Uint8Array.from([...bytes, left])
    bytes.push((left % 128) + 128)
  }
}

/** Where the fields of a message end that begins at `start`. All of gossipsub's have their length before them. */
function fieldEnds(bytes: Uint8Array, start: number): readonly number[] {
  const ends: number[] = []
  for (let at = start; at < bytes.length;) {
    const tag = readVarint(bytes, at)
    assert((tag.value & 7) === 2, 'a field of gossipsub has a length')
    const length = readVarint(bytes, tag.end)
    at = length.end + length.value
    ends.push(at)
  }
  return ends
}

/**
 * A message with its length before it, as one or several of at most `mostBytes`. A field that is longer alone stays
 * whole.
 */
export function splitRpc(prefixed: Uint8Array, mostBytes = gossipRpcBytes): readonly Uint8Array[] {
  const start = readVarint(prefixed, 0).end
  if (prefixed.length - start <= mostBytes) return [prefixed]
  const parts: Uint8Array[] = []
  let from = start
  let to = start
  const cut = (): void => {
    if (to > from) parts.push(Buffer.concat([varint(to - from), prefixed.subarray(from, to)]))
    from = to
  }
  for (const end of fieldEnds(prefixed, start)) {
    if (end - from > mostBytes) cut()
    to = end
  }
  cut()
  return parts
}
