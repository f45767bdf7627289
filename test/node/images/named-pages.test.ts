// An image that the search overlooks is removed, so it must see all objects, each time.
import { deepEqual } from 'node:assert/strict'
import { namingObjectsAtOnce } from '../../../node/images/limits.ts'
import { namedImages } from '../../../node/images/named.ts'
import { putJson } from '../../../node/peer/records.ts'
import { SingleAgreed } from '../../support/api/single-agreed.ts'
import { ManualClock } from '../../support/manual-clock.ts'

describe('images / named, in a large cluster', () => {
  it('finds an image beyond the first page of objects, also the second time', async () => {
    const agreed = new SingleAgreed(new ManualClock())
    const others = Array.from({ length: namingObjectsAtOnce }, (_, index) =>
      putJson(`/registry/core/configmaps/shop/${index}`, {}),
    )
    for (const write of [...others, putJson('/registry/core/pods/shop/web', { image: 'a.test/web:1' })])
      await agreed.commit({ conditions: [], writes: [write] })
    for (const time of ['first', 'second']) deepEqual([...(await namedImages(agreed.store))], ['a.test/web:1'], time)
  })
})
