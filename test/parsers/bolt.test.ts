// Properties of the reader of bbolt files. test/node/containerd/repair.test.ts reads those of a real containerd.
import { deepEqual, throws } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { type Bucket, readBolt } from '../../node/containerd/bolt.ts'
import { databaseDamaged } from '../../node/containerd/errors.ts'
import { type BoltTree, boltFile, pageBytes } from '../support/bolt-files.ts'
import { someBytes, unlessRefused } from './inputs.ts'
import { forAll, itHolds } from './properties.ts'

const keys = fc.stringMatching(/^[a-z]{1,4}$/)
const values = fc.oneof({ arbitrary: someBytes, weight: 9 }, fc.constant(Buffer.alloc(pageBytes + 9, 'long')))
const treesOf = (depth: number): fc.Arbitrary<BoltTree> =>
  fc.dictionary(keys, depth === 0 ? values : fc.oneof(values, treesOf(depth - 1)), {
    maxKeys: 5,
    noNullPrototype: true,
  })
const trees = treesOf(2)

/** The numbers that steer the reader lie at the start of a page. Small ones lead to other pages. */
const word = fc.record({
  page: fc.nat(),
  at: fc.nat(24).map((number) => 4 * number),
  value: fc.oneof(fc.nat(24), fc.constantFrom(0xffff, 0x1_00_01, 0xffff_0002, 0x7fff_ffff, 0xffff_ffff)),
})

const treeIn = ({ values: own, buckets }: Bucket): BoltTree =>
  Object.fromEntries([...own, ...[...buckets].map(([key, open]) => [key, treeIn(open())] as const)])

describe('parsers / bolt', () => {
  let folder: string
  before(() => (folder = mkdtempSync(join(tmpdir(), 'shoal-bolt-'))))
  after(() => rmSync(folder, { recursive: true }))

  function read(bytes: Buffer, verify = true): BoltTree {
    writeFileSync(join(folder, 'meta.db'), bytes)
    return readBolt(join(folder, 'meta.db'), treeIn, { verify })
  }
  const pagesOf = (file: Buffer): number => file.length / pageBytes

  itHolds({
    'reads back a tree, also if one meta page is torn': forAll(fc.tuple(trees, fc.nat(2)), ([tree, torn]) => {
      const file = boltFile(tree)
      if (torn < 2) file.fill(0xff, torn * pageBytes + 32, torn * pageBytes + 40)
      deepEqual(read(file), tree)
    }),
    'ends with a tree or a typed error for any numbers in its pages': forAll(
      fc.tuple(trees, fc.array(word, { minLength: 1, maxLength: 3 })),
      ([tree, changes]) => {
        const file = boltFile(tree)
        for (const { page, at, value } of changes) file.writeUInt32LE(value, (page % pagesOf(file)) * pageBytes + at)
        const verified = unlessRefused(databaseDamaged, () => read(file))
        const plain = unlessRefused(databaseDamaged, () => read(file, false))
        if (verified !== undefined) deepEqual(plain, verified)
      },
    ),
    'refuses a file that is cut short': forAll(fc.tuple(trees, fc.nat()), ([tree, length]) => {
      const file = boltFile(tree)
      throws(() => read(file.subarray(0, 1 + (length % (file.length - 1)))), databaseDamaged.is)
    }),
    'notices a page that was lost or written to the wrong place': forAll(
      fc.tuple(trees, fc.nat(), fc.option(fc.nat())),
      ([tree, lost, other]) => {
        const file = boltFile(tree)
        const startOf = (number: number): number => (2 + (number % (pagesOf(file) - 2))) * pageBytes
        const at = startOf(lost)
        // The later pages of a long value have no header, and bbolt has no checksums.
        fc.pre(file.readUInt32LE(at) === at / pageBytes)
        if (other === null) file.fill(0, at, at + pageBytes)
        else file.copy(file, at, startOf(other), startOf(other) + pageBytes)
        deepEqual(unlessRefused(databaseDamaged, () => read(file)) ?? tree, tree)
      },
    ),
  })

  it('refuses a branch that leads to the same page twice, and a bucket that contains itself', () => {
    const value = Buffer.from('value')
    const branched = boltFile({ a: value, b: value, c: value, d: value })
    branched.writeUInt32LE(2, 6 * pageBytes + 16 + 16 + 8)
    throws(() => read(branched), /page 2 is used twice/)
    const nested = boltFile({ a: { b: value, c: value } })
    nested.writeUInt32LE(3, 3 * pageBytes + 16 + 16 + 1)
    throws(() => read(nested), /page 3 is used twice/)
  })

  it('refuses a page that is both free and in use', () => {
    const file = boltFile({ long: Buffer.alloc(pageBytes) })
    for (const page of [1, 2, 3]) {
      file.writeUInt32LE(page, file.length - pageBytes + 16)
      throws(() => read(file), /both free and in use/, `page ${page}`)
    }
  })
})
