// gRPC clients written in Go (before grpc-go 1.57 all of them) name the socket's path as the authority of their
// requests, such as /var/lib/kubelet/device-plugins/kubelet.sock. Node's HTTP/2 refuses a slash there and resets the
// stream. So what comes in over such a socket passes through here, and each slash of an authority becomes a dot. Both
// take as many bits, with and without Huffman code: no length changes, and the tables of both sides stay the same (RFC
// 9113, 4.1 and 6.2; RFC 7541, 5, 6 and appendices A and B).
import { Transform } from 'node:stream'
import type { TransformCallback } from 'node:stream'

const prefaceBytes = 24
const frameHeaderBytes = 9
const headersType = 1
const paddedFlag = 0x8
const priorityFlag = 0x20
/** Servers take no larger frame unless they say so; a larger one is theirs to refuse. */
const largestFrame = 16_384
/** Of the static table. */
const authorityIndex = 1

/** Makes the paths in the authorities of HTTP/2 requests acceptable; everything else goes through as it is. */
export class PathAuthority extends Transform {
  #held: Buffer = Buffer.alloc(0)
  /** What may go on unseen. */
  #passing = prefaceBytes

  override _transform(chunk: Buffer, _encoding: BufferEncoding, done: TransformCallback): void {
    this.#held = this.#held.length === 0 ? chunk : Buffer.concat([this.#held, chunk])
    while (this.#held.length > 0) {
      if (this.#passing === 0 && !this.#look()) break
      const part = this.#held.subarray(0, this.#passing)
      this.#passing -= part.length
      this.#held = this.#held.subarray(part.length)
      this.push(part)
    }
    done()
  }

  /** Looks at the next frame; false if more of it must come first. */
  #look(): boolean {
    const frame = this.#held
    if (frame.length < frameHeaderBytes) return false
    const size = frameHeaderBytes + frame.readUIntBE(0, 3)
    if (frame[3] === headersType && size <= frameHeaderBytes + largestFrame) {
      if (frame.length < size) return false
      const flags = frame[4] ?? 0
      const from = frameHeaderBytes + ((flags & paddedFlag) === 0 ? 0 : 1) + ((flags & priorityFlag) === 0 ? 0 : 5)
      amend(frame.subarray(from, size))
    }
    this.#passing = size
    return true
  }
}

/** Changes the authority in a block of header fields, if it has one. */
function amend(block: Buffer): void {
  let at = 0
  while (at < block.length) {
    const first = block[at] ?? 0
    const isIndexed = (first & 0x80) !== 0
    const isTableSize = (first & 0xe0) === 0x20
    const name = integer(block, at, isIndexed ? 7 : (first & 0x40) !== 0 ? 6 : isTableSize ? 5 : 4)
    at = name.end
    if (isIndexed || isTableSize) continue
    if (name.value === 0) at = text(block, at).end
    const value = text(block, at)
    if (name.value === authorityIndex) {
      if (value.isCoded) replaceCoded(block.subarray(value.start, value.end))
      else for (let each = value.start; each < value.end; each++) if (block[each] === 0x2f) block[each] = 0x2e
      return
    }
    at = value.end
  }
}

function integer(block: Buffer, start: number, prefixBits: number): { readonly value: number; readonly end: number } {
  const most = 2 ** prefixBits - 1
  let value = (block[start] ?? 0) & most
  let end = start + 1
  if (value < most) return { value, end }
  for (let scale = 1; end < block.length; scale *= 128) {
    const next = block[end++] ?? 0
    value += (next & 0x7f) * scale
    if ((next & 0x80) === 0) break
  }
  return { value, end }
}

function text(block: Buffer, at: number): { readonly isCoded: boolean; readonly start: number; readonly end: number } {
  const length = integer(block, at, 7)
  return {
    isCoded: ((block[at] ?? 0) & 0x80) !== 0,
    start: length.end,
    end: Math.min(block.length, length.end + length.value),
  }
}

/**
 * How long the code is that these eight bits begin with; undefined for the longer ones, which no path of a socket has.
 */
function codeBits(bits: number): number | undefined {
  if (bits >> 3 < 0x0a) return 5
  if (bits >> 2 < 0x2e) return 6
  if (bits >> 1 < 0x7c) return 7
  return bits < 0xfe ? 8 : undefined
}

const slash = 0x18
/** What turns the code of a slash into that of a dot. */
const slashToDot = 0x18 ^ 0x17

function replaceCoded(coded: Buffer): void {
  for (let bit = 0; bit + 5 <= coded.length * 8;) {
    const byte = bit >> 3
    const shift = 8 - (bit & 7)
    const pair = ((coded[byte] ?? 0) << 8) | (coded[byte + 1] ?? 0xff)
    const bits = (pair >> shift) & 0xff
    const length = codeBits(bits)
    if (length === undefined) return
    if (length === 6 && bits >> 2 === slash) {
      const changed = pair ^ (slashToDot << (shift + 2))
      coded[byte] = changed >> 8
      if (byte + 1 < coded.length) coded[byte + 1] = changed & 0xff
    }
    bit += length
  }
}
