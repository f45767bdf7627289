// The messages by which a peer uses a backup folder on the machine of a command. They travel in the two bodies of one
// HTTP request, each as two lengths, a JSON header and data. The peer asks, and the command replies in any order.
import { isObject } from '../../../objects/encoding.ts'
import type { Json } from '../../../objects/json.ts'
import { clientMessageMostBytes } from '../../limits.ts'
import type { ByteRange, Kept } from '../types.ts'

/** What the peer wants. A file is saved by `write` for each part, and then `commit` or `discard`. */
export type Operation =
  | { readonly kind: 'list' | 'listBelow' | 'folders' | 'remove' | 'removeBelow'; readonly name: string }
  | { readonly kind: 'copy'; readonly name: string; readonly from: string }
  | { readonly kind: 'read'; readonly name: string; readonly range: ByteRange }
  | { readonly kind: 'write' | 'commit' | 'discard'; readonly name: string; readonly upload: number }

/** What came of it. */
export interface Outcome {
  readonly failure?: string
  readonly files?: readonly Kept[]
  readonly folders?: readonly string[]
}

/** A request or a reply. Both have the same `id`. */
export interface Message<Header> {
  readonly id: number
  readonly header: Header
  readonly data: Uint8Array
}

/** Of a message that has only a header. */
export const noData = new Uint8Array()

/** The other side broke the format. Users see it as the reason why the connection was lost. */
export class MalformedMessage extends Error {
  override readonly name = 'MalformedMessage'
}

const lengthsBytes = 8

/** The bytes of a message. */
export function encodeMessage({ data, ...rest }: Message<Operation | Outcome>): Buffer {
  const json = Buffer.from(JSON.stringify(rest))
  const lengths = Buffer.alloc(lengthsBytes)
  lengths.writeUInt32BE(json.length, 0)
  lengths.writeUInt32BE(data.length, 4)
  return Buffer.concat([lengths, json, data])
}

/** How long the first message is, as far as these bytes tell. */
function lengthOfFirst(bytes: Buffer): number {
  if (bytes.length < lengthsBytes) return lengthsBytes
  const length = lengthsBytes + bytes.readUInt32BE(0) + bytes.readUInt32BE(4)
  if (length > clientMessageMostBytes)
    throw new MalformedMessage(`a message is longer than ${clientMessageMostBytes} bytes`)
  return length
}

type Check = (value: Json | undefined) => boolean

const isText: Check = (value) => typeof value === 'string'
const isNumber: Check = (value) => typeof value === 'number'
const isFile: Check = (file) =>
  isObject(file) && isText(file['name']) && isNumber(file['sizeBytes']) && isNumber(file['savedMs'])

/** The types of the fields of a header. Later versions may send other fields. */
const fieldChecks = new Map<string, Check>([
  ['kind', isText],
  ['name', isText],
  ['from', isText],
  ['upload', isNumber],
  ['range', (range) => isObject(range) && isNumber(range['start']) && isNumber(range['end'])],
  ['failure', isText],
  ['files', (files) => Array.isArray(files) && files.every(isFile)],
  ['folders', (folders) => Array.isArray(folders) && folders.every(isText)],
])

const isHeader: Check = (header) =>
  isObject(header) && Object.entries(header).every(([name, value]) => fieldChecks.get(name)?.(value) ?? true)

function parseMessage<Header>(json: string, data: Uint8Array): Message<Header> {
  let parsed: { readonly id: number; readonly header: Header & Json } | null
  try {
    parsed = JSON.parse(json)
  } catch (error) {
    throw new MalformedMessage('a message is not valid JSON', { cause: error })
  }
  if (parsed === null || !isNumber(parsed.id) || !isHeader(parsed.header))
    throw new MalformedMessage('a message has an invalid header')
  return { id: parsed.id, header: parsed.header, data }
}

/** The complete messages of a stream. Throws MalformedMessage. */
export async function* decodeMessages<Header>(source: AsyncIterable<Uint8Array>): AsyncGenerator<Message<Header>> {
  let chunks: Uint8Array[] = []
  let missingBytes = lengthsBytes
  for await (const chunk of source) {
    chunks.push(chunk)
    missingBytes -= chunk.length
    if (missingBytes > 0) continue
    let bytes = Buffer.concat(chunks)
    for (let end = lengthOfFirst(bytes); end <= bytes.length; end = lengthOfFirst(bytes)) {
      const dataStart = lengthsBytes + bytes.readUInt32BE(0)
      yield parseMessage<Header>(bytes.toString('utf8', lengthsBytes, dataStart), bytes.subarray(dataStart, end))
      bytes = bytes.subarray(end)
    }
    chunks = [bytes]
    missingBytes = lengthOfFirst(bytes) - bytes.length
  }
}
