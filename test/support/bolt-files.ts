// Writes bbolt files for tests of their reader: version 2, little-endian, as in etcd-io/bbolt, internal/common.

/** Values and nested buckets by their keys. */
export interface BoltTree {
  readonly [key: string]: Buffer | BoltTree
}

/** The size of the pages. */
export const pageBytes = 4096
const [branch, leaf, meta, freelist] = [1, 2, 4, 0x10]
const leafEntriesMost = 3

function words(bytes: 2 | 4 | 8, ...values: readonly (number | bigint)[]): Buffer {
  return Buffer.concat(values.map((value) => Buffer.from(BigUint64Array.of(BigInt(value)).buffer, 0, bytes)))
}

const header = (id: number, type: number, count: number, overflow = 0): Buffer =>
  Buffer.concat([words(8, id), words(2, type, count), words(4, overflow)])

/** The elements, and behind them the data to which each has its distance. */
function contentOf<Item>(
  items: readonly Item[],
  element: (item: Item, distance: number) => Buffer,
  data: (item: Item) => Buffer,
): Buffer {
  const distance = (at: number): number => 16 * (items.length - at) + Buffer.concat(items.slice(0, at).map(data)).length
  return Buffer.concat([...items.map((item, at) => element(item, distance(at))), ...items.map(data)])
}

function metaPage(id: number, root: Buffer, free: number, pages: number): Buffer {
  const fields = Buffer.concat([words(4, 0xed0cdaed, 2, pageBytes, 0), root, words(8, free, pages, id)])
  const fnv1a = fields.reduce(
    (sum, byte) => BigInt.asUintN(64, (sum ^ BigInt(byte)) * 0x100000001b3n),
    0xcbf29ce484222325n,
  )
  return Buffer.concat([header(id, meta, 0), fields, words(8, fnv1a)], pageBytes)
}

/** A file with branch, leaf and overflow pages, inline buckets and one free page. Both meta pages lead to the tree. */
export function boltFile(tree: BoltTree): Buffer {
  const pages: Buffer[] = []
  let nextId = 2
  function addPage(type: number, count: number, content: Buffer): number {
    const [id, length] = [nextId, Math.ceil((16 + content.length) / pageBytes)]
    pages.push(Buffer.concat([header(id, type, count, length - 1), content], length * pageBytes))
    nextId += length
    return id
  }
  function addBucket(bucket: BoltTree, mayBeInline: boolean): Buffer {
    const entries = Object.entries(bucket).map(([key, value]) => ({
      key: Buffer.from(key, 'latin1'),
      isBucket: !Buffer.isBuffer(value),
      value: Buffer.isBuffer(value) ? value : addBucket(value, true),
    }))
    entries.sort((a, b) => a.key.compare(b.key))
    const leafOf = (some: typeof entries): Buffer =>
      contentOf(
        some,
        ({ key, value, isBucket }, distance) => words(4, Number(isBucket), distance, key.length, value.length),
        ({ key, value }) => Buffer.concat([key, value]),
      )
    if (mayBeInline && entries.length < 2 && !entries.some(({ isBucket }) => isBucket))
      return Buffer.concat([words(8, 0, 0), header(0, leaf, entries.length), leafOf(entries)])
    if (entries.length <= leafEntriesMost) return words(8, addPage(leaf, entries.length, leafOf(entries)), 0)
    const children = entries.map((entry) => ({ key: entry.key, id: addPage(leaf, 1, leafOf([entry])) }))
    const element = ({ key, id }: (typeof children)[number], distance: number): Buffer =>
      Buffer.concat([words(4, distance, key.length), words(8, id)])
    const content = contentOf(children, element, ({ key }) => key)
    return words(8, addPage(branch, children.length, content), 0)
  }
  const root = addBucket(tree, false)
  const free = addPage(freelist, 1, words(8, addPage(leaf, 0, Buffer.alloc(0))))
  return Buffer.concat([metaPage(0, root, free, nextId), metaPage(1, root, free, nextId), ...pages])
}
