// Whoever removes a peer is warned of exactly the data that only this peer still has.
import { deepEqual, match } from 'node:assert/strict'
import { setAside } from '../../../../node/objects/volumes/set-aside.ts'
import { fillingFrom } from '../../../../node/copies/model/copies.ts'
import { lastCopiesAt } from '../../../../node/copies/model/last-copies.ts'
import { bucketHolder } from '../../../../node/copies/model/names.ts'
import type { PersistentVolume } from '../../../../node/objects/generated/core-v1.ts'
import {
  type CopiedFields,
  copiedVolume,
  makeAssignment,
  makeRepository,
  makeSnapshot,
} from '../../../support/copies/fixtures.ts'
import { makeNode } from '../../../support/volumes/volume-fixtures.ts'

const nodes = [makeNode('a', { gone: true }), makeNode('b'), makeNode('c')]
const at = (holder: string, damage?: string) => makeRepository(holder, [makeSnapshot(1)], { damage })
const volumeOf = (repositories = [at('b')], fields: CopiedFields = {}): PersistentVolume =>
  copiedVolume({ assignment: makeAssignment(), record: { repositories }, ...fields })

describe('copies / model / last copies', () => {
  it('names a claim whose other copies are damaged or out of reach, and whose volume makes no new ones', () => {
    for (const volume of [
      volumeOf([at('a'), at('b'), at('c', 'bad')]),
      volumeOf(undefined, { home: 'c', annotations: fillingFrom([]) }),
    ]) {
      deepEqual(lastCopiesAt('b', [volume], nodes), ['default/data (its last copy)'])
    }
    match(
      lastCopiesAt('b', [volumeOf(undefined, { home: 'c', annotations: { [setAside]: 'then' } })], nodes).join(),
      /set aside/,
    )
  })

  it('names no other', () => {
    const deleted = { ...volumeOf(), metadata: { ...volumeOf().metadata, deletionTimestamp: 'now' } }
    const own = volumeOf(undefined, { home: 'b', annotations: { [setAside]: 'then' } })
    const others = [
      volumeOf([at('b'), at('c')]),
      volumeOf([at('b'), at(bucketHolder)]),
      volumeOf([at('a')]),
      volumeOf(undefined, { home: 'c' }),
    ]
    deepEqual(lastCopiesAt('b', [deleted, own, ...others], nodes), [])
  })
})
