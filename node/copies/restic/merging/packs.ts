// Reads and adds the tree blobs of a restic repository in format 1 or 2. It only ever adds files. Source: restic's design
// document, "Pack Format", "Unpacked Data Format" and "Indexing".
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { copyDamaged } from '../../errors.ts'
import type { ByteRange, FileKind } from '../../repository/files.ts'
import { decrypt, encrypt, idOf, type Key } from './encryption.ts'
import type { TreeStore } from './trees.ts'

/** The files of one repository. */
export interface PackFiles {
  read(kind: FileKind, name: string, range?: ByteRange): Promise<Buffer>
  save(kind: FileKind, content: Buffer): Promise<void>
}

/** A blob as an index lists it. */
interface IndexedBlob {
  readonly id: string
  readonly type: string
  readonly offset: number
  readonly length: number
  readonly uncompressed_length?: number
}

interface IndexedPack {
  readonly id: string
  readonly blobs: readonly IndexedBlob[]
}

/** The types of blobs in a pack's header. */
const [plainTree, compressedTree] = [1, 3]
/** The first byte of a compressed index or snapshot. */
const compressedMark = 2
/** A pack is closed at this size, as restic's are. */
const packBytes = 16 * 2 ** 20

function opened(key: Key, stored: Buffer): Buffer {
  const plaintext = decrypt(key, stored)
  if (plaintext === undefined) throw copyDamaged.make({ reason: 'ciphertext verification failed' })
  return plaintext
}

/** What was damaged before it was encrypted has a valid MAC, and shows only when it is decoded. */
function decoded<T>(what: string, decode: () => T): T {
  try {
    return decode()
  } catch (error) {
    throw copyDamaged.make({ reason: `${what} cannot be decoded` }, error)
  }
}

const decompressed = (bytes: Buffer): Buffer => decoded('compressed data', () => zstdDecompressSync(bytes))

/** The JSON in a config, an index or a snapshot. Throws copyDamaged. */
export function documentIn(key: Key, stored: Buffer): string {
  const plaintext = opened(key, stored)
  return (plaintext[0] === compressedMark ? decompressed(plaintext.subarray(1)) : plaintext).toString()
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32LE(value)
  return bytes
}

function headerEntry({ id, length, uncompressed_length: plainLength }: IndexedBlob): readonly Buffer[] {
  return plainLength === undefined
    ? [Buffer.of(plainTree), uint32(length), Buffer.from(id, 'hex')]
    : [Buffer.of(compressedTree), uint32(length), uint32(plainLength), Buffer.from(id, 'hex')]
}

/** Saved trees are in the repository after `flush`. */
export class TreePacks implements TreeStore {
  readonly #files: PackFiles
  readonly #key: Key
  readonly #isCompressed: boolean
  readonly #indexed = new Map<string, { readonly pack: string; readonly blob: IndexedBlob }>()
  readonly #pending = new Map<string, { readonly stored: Buffer; readonly blob: IndexedBlob }>()
  #pendingBytes = 0

  constructor(files: PackFiles, key: Key, isCompressed: boolean) {
    this.#files = files
    this.#key = key
    this.#isCompressed = isCompressed
  }

  /** Learns where the trees of one index file are. */
  async readIndex(name: string): Promise<void> {
    const document = documentIn(this.#key, await this.#files.read('index', name))
    // Most of a large repository's index is about the contents of files.
    if (!document.includes('"tree"')) return
    decoded(`the index ${name}`, () => {
      const index: { readonly packs: readonly IndexedPack[] } = JSON.parse(document)
      for (const pack of index.packs) this.#learn(pack)
    })
  }

  async loadTree(id: string): Promise<Buffer> {
    const found = this.#indexed.get(id)
    if (found === undefined) throw copyDamaged.make({ reason: `the tree ${id} is not in the index` })
    const { offset, length, uncompressed_length: plainLength } = found.blob
    if (!Number.isSafeInteger(offset) || !Number.isSafeInteger(length) || offset < 0 || length < 1)
      throw copyDamaged.make({ reason: `the tree ${id} has no place in its pack` })
    const stored = await this.#files.read('data', found.pack, { start: offset, end: offset + length - 1 })
    const plaintext = opened(this.#key, stored)
    const tree = plainLength === undefined ? plaintext : decompressed(plaintext)
    if (idOf(tree) !== id) throw copyDamaged.make({ reason: `the tree ${id} has a wrong checksum` })
    return tree
  }

  async saveTree(tree: Buffer): Promise<string> {
    const id = idOf(tree)
    if (this.#indexed.has(id) || this.#pending.has(id)) return id
    const stored = encrypt(this.#key, this.#isCompressed ? zstdCompressSync(tree) : tree)
    const plainLength = this.#isCompressed ? { uncompressed_length: tree.length } : {}
    const blob = { id, type: 'tree', offset: this.#pendingBytes, length: stored.length, ...plainLength }
    this.#pending.set(id, { stored, blob })
    this.#pendingBytes += stored.length
    if (this.#pendingBytes >= packBytes) await this.flush()
    return id
  }

  /** Writes a pack, and then its index. */
  async flush(): Promise<void> {
    const pending = [...this.#pending.values()]
    if (pending.length === 0) return
    const blobs = pending.map(({ blob }) => blob)
    const header = encrypt(this.#key, Buffer.concat(blobs.flatMap(headerEntry)))
    const content = Buffer.concat([...pending.map(({ stored }) => stored), header, uint32(header.length)])
    const pack = { id: idOf(content), blobs }
    await this.#files.save('data', content)
    await this.#files.save('index', encrypt(this.#key, Buffer.from(JSON.stringify({ packs: [pack] }))))
    this.#learn(pack)
    this.#pending.clear()
    this.#pendingBytes = 0
  }

  #learn({ id: pack, blobs }: IndexedPack): void {
    for (const blob of blobs) if (blob.type === 'tree') this.#indexed.set(blob.id, { pack, blob })
  }
}
