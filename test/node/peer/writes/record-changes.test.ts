// The table of members is read again for the protocol's own records, and not for what belongs to objects.
import { deepEqual } from 'node:assert/strict'
import { mayChangeRecords } from '../../../../node/peer/writes/record-changes.ts'

describe('peer / writes / record changes', () => {
  it('tells them by their keys', () => {
    const ofObjects = '/registry/core/pods/a/b /shoal/quotas/a /shoal/allocations/ips/10.96.0.1'
    const texts = [ofObjects, `${ofObjects} /shoal/peers/p`, '/shoal/allocations/peer-names/n', '/shoal/feature-level']
    deepEqual(
      texts.map((text) => mayChangeRecords(Buffer.from(text))),
      [false, true, true, true],
    )
  })
})
