// A name is written once in an answer; where it comes again, two bytes say where it stands (RFC 1035, 4.1.4). Many
// resolvers take 512 bytes and no more, and so there is room in them for three times as many Pods. Pure.

const headerBytes = 12
/** Type, class, time to live and length, between the name of a record and its data. */
const recordBytes = 10
const pointerBytes = 2
const pointerMark = 0xc000
/** A pointer leads no farther. */
const farthest = 0x3fff

/** Where in the data of a record a name stands that later records may be called by, by type: CNAME and SRV. */
const nameInData: { readonly [type: number]: number } = { 5: 0, 33: 6 }

/** Where a name ends that is written in full. */
function endOfName(message: Buffer, start: number): number {
  let at = start
  for (let length = message[at] ?? 0; length > 0; length = message[at] ?? 0) at += length + 1
  return at + 1
}

/** The same message with pointers for the names of its records; `message` has none. */
export function shortened(message: Buffer): Buffer {
  const parts: Buffer[] = []
  const places = new Map<string, number>()
  let written = 0
  const put = (part: Buffer): void => {
    parts.push(part)
    written += part.length
  }
  const note = (name: Buffer, place: number): void => {
    const key = name.toString('latin1')
    if (name.length > pointerBytes && place <= farthest && !places.has(key)) places.set(key, place)
  }
  let at = headerBytes
  for (let questions = message.readUInt16BE(4); questions > 0; questions--) {
    const end = endOfName(message, at)
    note(message.subarray(at, end), at)
    at = end + 4
  }
  put(message.subarray(0, at))
  while (at < message.length) {
    const name = message.subarray(at, endOfName(message, at))
    at += name.length
    const place = places.get(name.toString('latin1'))
    note(name, written)
    put(place === undefined ? name : Buffer.from([(pointerMark | place) >> 8, place & 0xff]))
    const data = at + recordBytes
    const end = data + message.readUInt16BE(data - 2)
    const inner = nameInData[message.readUInt16BE(at)]
    if (inner !== undefined) note(message.subarray(data + inner, end), written + recordBytes + inner)
    put(message.subarray(at, end))
    at = end
  }
  return Buffer.concat(parts)
}
