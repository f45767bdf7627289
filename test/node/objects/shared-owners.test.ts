// What objects share of the owners of their fields: one copy of equal sets, and never more of them than the limit.
import { deepEqual, equal, notEqual } from 'node:assert/strict'
import * as fc from 'fast-check'
import { valueIn } from '../../../node/objects/access.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { sharedFieldSets } from '../../../node/objects/limits.ts'
import { parseWithKnownOwners, withSharedOwners } from '../../../node/objects/shared-owners.ts'
import { isCollected } from '../../support/collected.ts'
import { eventually } from '../../support/eventually.ts'

const ownedBy = (manager: string, field: string): JsonObject => ({
  metadata: { name: manager, managedFields: [{ manager, fieldsV1: { 'f:data': { [`f:${field}`]: {} } } }] },
  data: {},
})
const fieldsOf = (object: JsonObject): unknown => {
  const entries = valueIn(object, 'metadata', 'managedFields')
  return Array.isArray(entries) ? valueIn(entries[0], 'fieldsV1') : undefined
}

describe('objects / shared owners', () => {
  const share = (object: JsonObject): JsonObject => withSharedOwners(object, (fields) => Object.freeze(fields))

  it('keeps one copy of what is the same, and changes nothing', () => {
    const [one, other] = [share(ownedBy('one', 'a')), share(ownedBy('other', 'a'))]
    deepEqual([one, other], [ownedBy('one', 'a'), ownedBy('other', 'a')])
    equal(fieldsOf(one), fieldsOf(other))
    notEqual(fieldsOf(one), fieldsOf(share(ownedBy('one', 'b'))))
    deepEqual(share({ metadata: { name: 'nobody' } }), { metadata: { name: 'nobody' } })
  })

  it('forgets them when there are too many', () => {
    const before = fieldsOf(share(ownedBy('one', 'a')))
    for (let at = 0; at <= sharedFieldSets; at++) share(ownedBy('one', `many-${at}`))
    notEqual(fieldsOf(share(ownedBy('one', 'a'))), before)
  })

  it('forgets a set that no object has any more', async () => {
    const set = new WeakRef(Object(fieldsOf(share(ownedBy('one', 'gone')))))
    await eventually('the collection of the set', () => isCollected(set))
    equal(fieldsOf(share(ownedBy('one', 'gone'))), fieldsOf(share(ownedBy('other', 'gone'))))
  })

  it('takes a known set as it is when it parses', () => {
    const known = fieldsOf(share(ownedBy('one', 'a')))
    equal(fieldsOf(parseWithKnownOwners(Buffer.from(JSON.stringify(ownedBy('other', 'a'))))), known)
  })

  it('parses what JSON.parse does, wherever something looks like a set', async () => {
    const sets = [
      {},
      { 'f:a': {} },
      { 'f:b': { 'k:{"name":"}},{"}': {} } },
      { fieldsV1: {} },
      { 'f:ä': {}, subresource: {} },
    ]
    const entry = fc.record(
      {
        manager: fc.constantFrom('one', '"fieldsV1":{}}]'),
        fieldsV1: fc.constantFrom(...sets, 0, null),
        subresource: fc.constant('status'),
        'x"fieldsV1': fc.constant({}),
      },
      { requiredKeys: [] },
    )
    const usual = fc.constantFrom(...sets).map((fieldsV1) => ({ manager: 'one', fieldsV1 }))
    const entries = fc.array(fc.oneof(entry, usual, usual), { maxLength: 3 })
    const metadata = fc.record({ before: entries, managedFields: entries }, { requiredKeys: [] })
    await fc.assert(
      fc.property(fc.record({ metadata, template: fc.oneof(fc.constant({}), metadata) }), (object) => {
        const text = JSON.stringify(object)
        share(JSON.parse(text))
        equal(JSON.stringify(parseWithKnownOwners(Buffer.from(text))), text)
      }),
      { seed: 21, numRuns: 3_000 },
    )
  })
})
