// Two who change one of the cluster's own records at once: the second finds it changed, also if nobody wrote an object
// in between.
import { deepStrictEqual, equal } from 'node:assert/strict'
import { putJson, unchanged } from '../../../../node/peer/records.ts'
import { withOwnRevision } from '../../../../node/peer/writes/own-revision.ts'
import type { Transaction } from '../../../../protocol/message/transaction.ts'
import { AgreedTable } from '../../../support/peer/agreed-table.ts'
import { TestCluster } from '../../../support/peer/peers.ts'

const key = '/shoal/keys/rotation'

describe('peer / writes / own revision', function () {
  this.timeout(30_000)

  it('a peer refuses the second of two changes that were made from one record', async () => {
    const cluster = new TestCluster()
    try {
      const { peer, store } = await cluster.init('ant')
      await peer.commit({ conditions: [], writes: [putJson(key, 0)] }, 10_000)
      const read = unchanged(store, key)
      const results = await Promise.all(
        [1, 2].map((value) => peer.commit({ conditions: [read], writes: [putJson(key, value)] }, 10_000)),
      )
      deepStrictEqual(
        results.map(({ kind }) => kind),
        ['applied', 'refused'],
      )
      equal(Buffer.from(store.get(key)?.value ?? []).toString(), '1')
    } finally {
      await cluster.end()
    }
  })

  it('leaves transactions alone that write objects, or nothing, and changes no object', async () => {
    const object: Transaction = {
      conditions: [],
      writes: [
        putJson(key, 1),
        { kind: 'put', key: '/registry/core/configmaps/default/x', value: Buffer.from('{}'), terminating: false },
      ],
    }
    for (const transaction of [object, { conditions: [], writes: [] }]) equal(withOwnRevision(transaction), transaction)
    const table = new AgreedTable()
    await table.commit(object)
    const revision = table.store.revision()
    await table.commit(withOwnRevision({ conditions: [], writes: [putJson(key, 2)] }))
    equal(table.store.revision(), revision + 1)
    deepStrictEqual(
      table.store.range('/registry/').items.map((row) => row.key),
      ['/registry/core/configmaps/default/x'],
    )
  })
})
