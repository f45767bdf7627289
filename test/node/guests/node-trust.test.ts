// Whom the API takes for a guest or a follower.
import { deepEqual } from 'node:assert/strict'
import { nodeTrust } from '../../../node/guests/node-trust.ts'
import { nameKeyOf, peerKeyOf, putJson, readPeers } from '../../../node/peer/records.ts'
import type { Write } from '../../../protocol/message/transaction.ts'
import { AgreedTable } from '../../support/peer/agreed-table.ts'

describe('guests / trust in Nodes', () => {
  it('a guest stays one without the row of its name, and beside a follower that has got that name since', () => {
    const table = new AgreedTable()
    let peers = readPeers(table.store)
    const trust = nodeTrust(() => peers)
    const after = (...writes: readonly Write[]): readonly boolean[] => {
      table.write(...writes)
      peers = readPeers(table.store)
      return [trust.isGuest('shop'), trust.isFollower('shop')]
    }
    const joins = (peer: string, role: string): readonly Write[] => [
      putJson(peerKeyOf(peer), { peer, name: 'shop', role }),
      putJson(nameKeyOf('shop'), peer),
    ]
    deepEqual(after(putJson(nameKeyOf('shop'), 'nobody')), [false, false])
    deepEqual(after(...joins('one', 'guest')), [true, false])
    deepEqual(after({ kind: 'delete', key: nameKeyOf('shop') }), [true, false])
    deepEqual(after(...joins('two', 'follower')), [true, false])
    deepEqual(after({ kind: 'delete', key: peerKeyOf('one') }), [true, true])
    deepEqual(after(...joins('two', 'peer')), [false, false])
  })
})
