// gRPC requests whose authority is a path, as clients in Go write it, with and without Huffman code and however they
// are cut.
import { deepEqual, equal } from 'node:assert/strict'
import { buffer } from 'node:stream/consumers'
import { Readable } from 'node:stream'
import { PathAuthority } from '../../../node/platform/path-authority.ts'

const path = '/var/lib/kubelet/device-plugins/kubelet.sock'
const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')

const frame = (type: number, flags: number, payload: Buffer): Buffer => {
  const head = Buffer.from([0, 0, 0, type, flags, 0, 0, 0, 1])
  head.writeUIntBE(payload.length, 0, 3)
  return Buffer.concat([head, payload])
}
const plain = (text: string): Buffer => Buffer.concat([Buffer.from([text.length]), Buffer.from(text)])
/** `path` and its acceptable form as grpc-js encodes them. */
const coded = Buffer.from('a063b8ec628346c75b632d054b1217b98855aba2d98d5218eb6c65a0a95d07275f', 'hex')

async function through(bytes: Buffer, size = bytes.length): Promise<Buffer> {
  const parts = Array.from({ length: Math.ceil(bytes.length / size) }, (_, index) =>
    bytes.subarray(index * size, (index + 1) * size),
  )
  return buffer(Readable.from(parts.map((part) => Buffer.from(part))).pipe(new PathAuthority()))
}

describe('platform / path authority', () => {
  // POST, a field by name, then the authority: literal, with its name from the static table.
  const before = Buffer.from([0x83, 0x40, ...plain('te'), ...plain('a/b')])

  it('changes the slashes of a plain authority, and nothing else', async () => {
    const request = (authority: string): Buffer =>
      Buffer.concat([
        preface,
        frame(4, 0, Buffer.alloc(6)),
        frame(1, 4, Buffer.concat([before, Buffer.from([0x41]), plain(authority), Buffer.from([0x04]), plain('/x/y')])),
        frame(0, 1, Buffer.from('\x01/\x41/')),
      ])
    deepEqual(await through(request(path)), request(path.replaceAll('/', '.')))
    deepEqual(await through(request('localhost')), request('localhost'))
  })

  it('finds it behind padding and a priority, in a request that comes byte by byte', async () => {
    const request = (authority: string): Buffer =>
      Buffer.concat([
        preface,
        frame(
          1,
          0x2c,
          Buffer.concat([Buffer.from([2, 0, 0, 0, 0, 16, 0x3f, 0xe1, 0x1f, 0x41]), plain(authority), Buffer.alloc(2)]),
        ),
      ])
    deepEqual(await through(request(path), 1), request(path.replaceAll('/', '.')))
  })

  it('changes them in Huffman code as well', async () => {
    const sent = Buffer.concat([preface, frame(1, 4, Buffer.concat([Buffer.from([0x83, 0x41]), coded]))])
    const got = await through(sent, 7)
    equal(got.length, sent.length)
    equal(decode(got.subarray(preface.length + 12)), path.replaceAll('/', '.'))
  })
})

/** Huffman codes of the characters here, read off RFC 7541, appendix B. */
const codes: { readonly [bits: string]: string } = {
  '00011': 'a',
  '00100': 'c',
  '00101': 'e',
  '00110': 'i',
  '00111': 'o',
  '01000': 's',
  '01001': 't',
  '010110': '-',
  '010111': '.',
  '011000': '/',
  '100011': 'b',
  '100100': 'd',
  '100110': 'g',
  '101000': 'l',
  '101010': 'n',
  '101011': 'p',
  '101100': 'r',
  '101101': 'u',
  '1110101': 'k',
  '1110111': 'v',
}

function decode(bytes: Buffer): string {
  let text = ''
  let code = ''
  for (const bit of [...bytes].map((byte) => byte.toString(2).padStart(8, '0')).join('')) {
    code += bit
    const letter = codes[code]
    if (letter === undefined) continue
    text += letter
    code = ''
  }
  return text
}
