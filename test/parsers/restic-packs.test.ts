// Properties of the reader of restic's packs and indexes: a damaged repository gives an error, never another tree.
// test/node/copies/rounds has repositories that restic has written.
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import * as fc from 'fast-check'
import { copyDamaged } from '../../node/copies/errors.ts'
import { decrypt, encrypt, idOf, type Key } from '../../node/copies/restic/merging/encryption.ts'
import { type PackFiles, TreePacks } from '../../node/copies/restic/merging/packs.ts'
import { required } from '../../protocol/base/assert.ts'
import { someBytes } from './inputs.ts'
import { forAll, itHolds } from './properties.ts'

const bytes = (length: number, fill: string): string => Buffer.alloc(length, fill).toString('base64')
const key: Key = { encrypt: bytes(32, 'e'), mac: { k: bytes(16, 'k'), r: bytes(16, 'r') } }

/** A repository of one pack and its index. */
type Stored = Record<'data' | 'index', Buffer>

const contents = fc.record({ trees: fc.array(someBytes, { minLength: 1, maxLength: 4 }), isCompressed: fc.boolean() })

function filesOf(stored: Stored): PackFiles {
  const kindOf = (kind: string): keyof Stored => (kind === 'index' ? 'index' : 'data')
  return {
    read: async (kind, _name, range) => {
      const { start = 0, end = stored[kindOf(kind)].length } = range ?? {}
      ok([start, end].every(Number.isSafeInteger) && start >= 0 && end >= start, 'a holder would refuse this range')
      return stored[kindOf(kind)].subarray(start, end + 1)
    },
    save: async (kind, content) => void (stored[kindOf(kind)] = content),
  }
}

async function saved({ trees, isCompressed }: { trees: readonly Buffer[]; isCompressed: boolean }): Promise<Stored> {
  const stored = { data: Buffer.alloc(0), index: Buffer.alloc(0) }
  const packs = new TreePacks(filesOf(stored), key, isCompressed)
  for (const tree of trees) await packs.saveTree(tree)
  await packs.flush()
  return stored
}

async function loaded(stored: Stored, trees: readonly Buffer[]): Promise<readonly Buffer[]> {
  const packs = new TreePacks(filesOf(stored), key, false)
  await packs.readIndex('index')
  return Promise.all(trees.map((tree) => packs.loadTree(idOf(tree))))
}

async function checkRightOrRefused(stored: Stored, trees: readonly Buffer[]): Promise<void> {
  const found = await loaded(stored, trees).catch((error: unknown) => {
    if (!copyDamaged.is(error)) throw error
    return trees
  })
  deepEqual(found, trees)
}

const damages = fc.record({ at: fc.nat(), bit: fc.nat(7), isCut: fc.boolean() })

function damaged(file: Buffer, { at, bit, isCut }: { at: number; bit: number; isCut: boolean }): Buffer {
  const place = at % file.length
  if (isCut) return file.subarray(0, place)
  return Buffer.from(file).fill(file.readUInt8(place) ^ (1 << bit), place, place + 1)
}

const fields = fc.constantFrom('packs', 'blobs', 'id', 'offset', 'length', 'uncompressed_length')
const oddValues = fc.oneof(fc.integer({ min: -9, max: 300 }), fc.jsonValue({ maxDepth: 1 }), fc.constant(undefined))

describe('parsers / restic packs', () => {
  itHolds({
    'reads back trees': forAll(contents, async (content) => {
      deepEqual(await loaded(await saved(content), content.trees), content.trees)
    }),
    'refuses an index with any damage': forAll(fc.tuple(contents, damages), async ([content, damage]) => {
      const stored = await saved(content)
      await rejects(loaded({ ...stored, index: damaged(stored.index, damage) }, content.trees), copyDamaged.is)
    }),
    'gives no other tree from a damaged pack': forAll(fc.tuple(contents, damages), async ([content, damage]) => {
      const stored = await saved(content)
      await checkRightOrRefused({ ...stored, data: damaged(stored.data, damage) }, content.trees)
    }),
    // Bad memory damages a file before it is encrypted.
    'nor from an index that was damaged before it was sealed': forAll(
      fc.tuple(contents, damages, fields, oddValues),
      async ([content, damage, field, value]) => {
        const stored = await saved(content)
        const text = required(decrypt(key, stored.index), 'the index')
        const odd = JSON.stringify(JSON.parse(text.toString()), (name, own: unknown) => (name === field ? value : own))
        for (const index of [damaged(text, damage), Buffer.from(odd), Buffer.concat([Buffer.of(2), text])])
          await checkRightOrRefused({ ...stored, index: encrypt(key, index) }, content.trees)
      },
    ),
  })

  it('refuses a blob that is sound, but another tree than the index says', async () => {
    const [one, two] = [Buffer.from('one'), Buffer.from('two')]
    const { index } = await saved({ trees: [one], isCompressed: false })
    const { data } = await saved({ trees: [two], isCompressed: false })
    await rejects(loaded({ index, data }, [one]), /wrong checksum/)
  })

  it('stores a tree once, and writes no index if its pack was not saved', async () => {
    const tree = Buffer.from('tree')
    const sizeOf = async (...trees: readonly Buffer[]) => (await saved({ trees, isCompressed: false })).data.length
    equal(await sizeOf(tree, tree), await sizeOf(tree))
    const save: PackFiles['save'] = async (kind) => ok(kind === 'index', 'the disk is full')
    const packs = new TreePacks({ read: async () => tree, save }, key, false)
    await packs.saveTree(tree)
    await rejects(packs.flush(), /the disk is full/)
  })
})
