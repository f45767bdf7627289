// A guest cannot pass a connection off as that of another client, as a real kernel shows.
import { deepEqual } from 'node:assert/strict'
import { clientNodeOf, clientsFeature } from '../../../../node/network/clients/rules.ts'
import { guestLabel } from '../../../../node/objects/guest-nodes.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { skipBecause } from '../../../runner/skip.ts'
import { atEntry, atHome, entry, home, outputOf } from '../../../support/network/two-nodes.ts'

function entryWith(labels: Record<string, string>) {
  const status = { declaredFeatures: [clientsFeature] }
  return required(clientNodeOf({ metadata: { labels }, spec: { podCIDR: entry.podCidr }, status }), 'a node')
}

describe('network / clients / guests', () => {
  it("takes a client's address from a trusted node, and none from a guest", function () {
    this.timeout(60_000)
    if (process.getuid?.() !== 0) skipBecause(this, 'only root may rewrite packets')
    const guest = entryWith({ [guestLabel]: 'true' })
    const visit = 'seen 192.0.2.2 192.0.2.1:80'
    // The guest first acts as if it were trusted, and then as it should.
    const seen = outputOf(atHome(entryWith({})), visit, atHome(guest), visit, atEntry(guest, home), visit)
    deepEqual(seen, ['192.0.2.2', 'closed', '192.88.99.99'])
  })
})
