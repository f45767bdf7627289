// Reads and verifies a bbolt file, the format of containerd's databases. containerd has no such check: it panics when
// it reaches a damaged page, which may be long after its start. This file never writes and takes no lock.
// The format is version 2, little-endian, as in etcd-io/bbolt, internal/common.
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { failureCode } from '../platform/failures.ts'
import { databaseDamaged } from './errors.ts'

const magic = 0xed0cdaed
/** bbolt uses the page size of the kernel that created the file. */
const pageSizes = [4096, 16_384, 65_536]
/** The size of a page header, of an element and of a bucket header. */
const headerBytes = 16
const pageTypes = { branch: 1, leaf: 2, freelist: 0x10 }
/** Offsets in a meta page. */
const metaAt = { magic: 16, pageSize: 24, root: 32, freelist: 48, pages: 56, transaction: 64, checksum: 72, end: 80 }

/** A bucket's own keys. Nested buckets are read when they are opened. */
export interface Bucket {
  /** The last number that its counter has given out. */
  readonly sequence: number
  readonly values: ReadonlyMap<string, Buffer>
  readonly buckets: ReadonlyMap<string, () => Bucket>
}

const emptyBucket: Bucket = { sequence: 0, values: new Map(), buckets: new Map() }

/** The nested bucket at a path; an empty one if there is none. */
export const bucketAt = (bucket: Bucket, ...path: readonly string[]): Bucket =>
  path.reduce((parent, name) => parent.buckets.get(name)?.() ?? emptyBucket, bucket)

const uint64 = (bytes: Buffer, at: number): number => Number(bytes.readBigInt64LE(at))

const fnv1a = (bytes: Buffer): bigint =>
  bytes.reduce((hash, byte) => BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n), 0xcbf29ce484222325n)

/** Damage is a RangeError, which is also what a Buffer throws for an offset beyond its end. */
function expect(condition: boolean, reason: string): asserts condition {
  if (!condition) throw new RangeError(reason)
}

function readAt(descriptor: number, position: number, length: number): Buffer {
  const bytes = Buffer.alloc(length)
  readSync(descriptor, bytes, 0, length, position)
  return bytes
}

/** The newer of the two meta pages. A power cut may tear the one that is being written; bbolt then uses the other. */
function currentMeta(descriptor: number): Buffer {
  const isValid = (meta: Buffer): boolean =>
    meta.readUInt32LE(metaAt.magic) === magic &&
    meta.readBigUInt64LE(metaAt.checksum) === fnv1a(meta.subarray(metaAt.magic, metaAt.checksum))
  const metas = [0, ...pageSizes].map((position) => readAt(descriptor, position, metaAt.end)).filter(isValid)
  const [newest] = metas.toSorted((a, b) => uint64(b, metaAt.transaction) - uint64(a, metaAt.transaction))
  expect(newest !== undefined, 'it has no valid meta page')
  return newest
}

/** The database as of one meta page. */
class Transaction {
  readonly #descriptor: number
  readonly #meta: Buffer
  /** The element that refers to each page read so far. A second one means a cycle or a page that was overwritten. */
  readonly #parents = new Map<number, string>()

  constructor(descriptor: number, meta: Buffer) {
    this.#descriptor = descriptor
    this.#meta = meta
  }

  root(): Bucket {
    return this.#bucket(this.#meta.subarray(metaAt.root), 'root')
  }

  verify(): void {
    const visit = (bucket: Bucket): void => bucket.buckets.forEach((open) => visit(open()))
    visit(this.root())
    const id = uint64(this.#meta, metaAt.freelist)
    // Newer versions of containerd do not store the list.
    if (id === -1) return
    const page = this.#page(id, 'freelist')
    expect(page.readUInt16LE(8) === pageTypes.freelist, `page ${id} is not the list of free pages`)
    const isLong = page.readUInt16LE(10) === 0xffff
    const end = isLong ? uint64(page, headerBytes) + 1 : page.readUInt16LE(10)
    for (let index = isLong ? 1 : 0; index < end; index++) {
      const free = uint64(page, headerBytes + 8 * index)
      expect(free > 1 && !this.#parents.has(free), `page ${free} is both free and in use`)
    }
  }

  #page(id: number, parent: string): Buffer {
    const pageSize = this.#meta.readUInt32LE(metaAt.pageSize)
    const pages = Math.min(uint64(this.#meta, metaAt.pages), fstatSync(this.#descriptor).size / pageSize)
    expect(id > 1 && id < pages, `page ${id} is outside the file`)
    const first = readAt(this.#descriptor, id * pageSize, pageSize)
    const count = first.readUInt32LE(12) + 1
    expect(uint64(first, 0) === id && id + count <= pages, `page ${id} has an invalid header`)
    for (let own = id; own < id + count; own++) {
      expect((this.#parents.get(own) ?? parent) === parent, `page ${own} is used twice`)
      this.#parents.set(own, parent)
    }
    return count === 1 ? first : readAt(this.#descriptor, id * pageSize, count * pageSize)
  }

  #bucket(header: Buffer, parent: string): Bucket {
    const values = new Map<string, Buffer>()
    const buckets = new Map<string, () => Bucket>()
    const visit = (page: Buffer, id: number | string): void => {
      const type = page.readUInt16LE(8)
      expect(type === pageTypes.branch || type === pageTypes.leaf, `page ${id} has an invalid type`)
      for (let index = 1; index <= page.readUInt16LE(10); index++) {
        const element = page.subarray(index * headerBytes)
        const place = `${id}.${index}`
        if (type === pageTypes.branch) {
          const child = uint64(element, 8)
          visit(this.#page(child, place), child)
          continue
        }
        const keyAt = element.readUInt32LE(4)
        const valueAt = keyAt + element.readUInt32LE(8)
        const end = valueAt + element.readUInt32LE(12)
        expect(keyAt < valueAt && end <= element.length, `page ${id} has an invalid entry`)
        const key = element.toString('latin1', keyAt, valueAt)
        const value = element.subarray(valueAt, end)
        const isBucket = element.readUInt32LE(0) === 1
        if (isBucket) buckets.set(key, () => this.#bucket(value, place))
        else values.set(key, value)
      }
    }
    const root = uint64(header, 0)
    // A small bucket has its page inline.
    if (root === 0) visit(header.subarray(headerBytes), parent)
    else visit(this.#page(root, parent), root)
    return { sequence: uint64(header, 8), values, buckets }
  }
}

/** A writer reuses pages only after its next commit. So a result counts if the meta page has not changed meanwhile. */
function consistently<T>(descriptor: number, read: (transaction: Transaction) => T): T {
  for (;;) {
    const meta = currentMeta(descriptor)
    try {
      const result = read(new Transaction(descriptor, meta))
      if (meta.equals(currentMeta(descriptor))) return result
    } catch (error) {
      if (meta.equals(currentMeta(descriptor))) throw error
    }
  }
}

/**
 * Calls `read` with the root bucket, again if containerd commits meanwhile. As in bbolt, a missing or empty file is an
 * empty database. With `verify`, every page is checked first. Throws databaseDamaged.
 */
export function readBolt<T>(file: string, read: (root: Bucket) => T, { verify = false } = {}): T {
  let descriptor: number | undefined
  try {
    descriptor = openSync(file, 'r')
    if (fstatSync(descriptor).size === 0) return read(emptyBucket)
    return consistently(descriptor, (transaction) => {
      if (verify) transaction.verify()
      return read(transaction.root())
    })
  } catch (error) {
    if (failureCode(error) === 'ENOENT') return read(emptyBucket)
    throw error instanceof RangeError ? databaseDamaged.make({ file, reason: error.message }) : error
  } finally {
    if (descriptor !== undefined) closeSync(descriptor)
  }
}
