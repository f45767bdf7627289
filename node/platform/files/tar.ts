// Reads and writes the headers of tar archives. Its callers need the raw bytes and their offsets, to hash a layer or to
// cut an archive in place, which streaming tar libraries do not give. Source: POSIX, pax interchange format.

/** The size of a header, and the unit to which content is padded. */
export const tarBlockBytes = 512

/** Where the fields of a header begin and end. */
const fields = {
  name: [0, 100],
  mode: [100, 108],
  uid: [108, 116],
  gid: [116, 124],
  size: [124, 136],
  time: [136, 148],
  checksum: [148, 156],
  type: [156, 157],
  magicAndVersion: [257, 265],
  prefix: [345, 500],
} as const
type Field = keyof typeof fields

const ustar = 'ustar\x0000'

/** Types of entries. The content of an extended header describes the entry that follows it. */
export const tarTypes = { file: '0', folder: '5', extendedHeader: 'x' } as const

/** What a header says. */
export interface TarHeader {
  /** The name field without its padding, one character for each byte. */
  readonly name: string
  readonly type: string
  readonly sizeBytes: number
  /** Whether it is ustar as Go writes it, with no prefix to the name. All tar programs read such a header alike. */
  readonly isPlain: boolean
}

/** Whether a block, read where a header is due, ends the archive. */
export const isTarEnd = (block: Buffer): boolean => block.every((byte) => byte === 0)

/** The bytes that content of this size takes in an archive. */
export const paddedSize = (sizeBytes: number): number => Math.ceil(sizeBytes / tarBlockBytes) * tarBlockBytes

/** Undefined if the block is cut short or its size is not in octal, as with GNU tar from 8 GiB on. */
export function readTarHeader(block: Buffer): TarHeader | undefined {
  const text = (field: Field): string => block.toString('latin1', fields[field][0], fields[field][1])
  const [, octalSize, terminator] = /^([0-7]{11})([\0 ])$/.exec(text('size')) ?? []
  if (octalSize === undefined || block.length < tarBlockBytes) return undefined
  return {
    name: text('name').replace(/\0+$/, ''),
    type: text('type'),
    sizeBytes: Number.parseInt(octalSize, 8),
    isPlain: terminator === '\0' && text('magicAndVersion') === ustar && /^\0*$/.test(text('prefix')),
  }
}

/** Zeroes, in place, a header's time and the checksum that depends on it. */
export const eraseTarTime = (header: Buffer): Buffer => header.fill(0, ...fields.time).fill(0, ...fields.checksum)

const octal = (value: number, digits: number): string => value.toString(8).padStart(digits, '0')

/** Header and padded content of a file that root owns and all may read. The name is ASCII of up to 100 characters. */
export function tarEntry(name: string, content: Buffer): Buffer {
  const header = Buffer.alloc(tarBlockBytes)
  const put = (field: Field, text: string): number => header.write(text, fields[field][0], 'latin1')
  put('name', name)
  put('mode', octal(0o644, 7))
  put('uid', octal(0, 7))
  put('gid', octal(0, 7))
  put('size', octal(content.length, 11))
  put('time', octal(0, 11))
  put('type', tarTypes.file)
  put('magicAndVersion', ustar)
  // The checksum counts its own field as spaces.
  header.fill(' ', ...fields.checksum)
  const checksum = header.reduce((sum, byte) => sum + byte, 0)
  put('checksum', `${octal(checksum, 6)}\0`)
  return Buffer.concat([header, content], tarBlockBytes + paddedSize(content.length))
}
