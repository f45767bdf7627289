// Calls of peers at new addresses: read back as written, believed only when signed for this cluster, and answered by members
// that miss the caller. Real datagrams are the multicast's tests, real peers the cluster's.
import { strict as assert } from 'node:assert'
import * as fc from 'fast-check'
import { silentLogger } from '../../../../node/base/logger.ts'
import { createPeerKey } from '../../../../node/identity/peer-key.ts'
import { encodeCall, Finding, isGenuine, readCall, type Call } from '../../../../node/peer/wire/multicast-call.ts'
import { callBytes, callsHeard } from '../../../../node/peer/limits.ts'

const cluster = { cluster: 'c', incarnation: 1 }
const addresses = ['/ip4/192.0.2.7/tcp/7447']

describe('peer / finding', () => {
  it('a call is of the peer that it names, for one cluster, and as it was signed', async () => {
    const [key, other] = [await createPeerKey(), await createPeerKey()]
    const call = readCall(encodeCall(key, cluster, addresses) ?? new Uint8Array())
    assert.ok(call !== undefined)
    assert.deepEqual([call.peer, call.addresses], [key.peerId, addresses])
    assert.equal(isGenuine(call, cluster), true)
    // Whoever recovered meanwhile is found, too.
    assert.equal(isGenuine(call, { ...cluster, incarnation: 2 }), true)
    for (const wrong of [{ ...call, peer: other.peerId }, { ...call, addresses: [] }, { ...call, signature: '' }, { ...call, peer: 'nobody' }]) assert.equal(isGenuine(wrong, cluster), false)
    assert.equal(isGenuine(call, { cluster: 'd', incarnation: 1 }), false)
    assert.equal(encodeCall(key, cluster, Array.from({ length: 60 }, () => addresses[0] ?? '')), undefined)
  })

  it('any bytes are read, or not, without harm', async () => {
    await fc.assert(fc.property(
      fc.oneof(fc.uint8Array({ maxLength: callBytes + 1 }), fc.json().map((text) => Buffer.from(text))),
      (bytes) => {
      const call = readCall(bytes)
      if (call !== undefined) isGenuine(call, cluster)
    }))
  })

  it('calls while it is lonely, and hears members that it misses, but no flood', async () => {
    const sent: Uint8Array[] = []
    const found: Call[] = []
    let hear = (_bytes: Uint8Array): void => undefined
    const caller = await createPeerKey()
    let missed = true
    const finding = new Finding({
      logger: silentLogger, key: await createPeerKey(), cluster, listens: () => addresses, addresses: () => addresses, isMissed: () => missed, found: (call) => found.push(call),
      multicast: (_options, heard) => {
        hear = heard
        return { send: (bytes) => void sent.push(bytes), renew: () => undefined, close: () => undefined }
      },
    })
    finding.turn(false)
    assert.equal(sent.length, 0)
    finding.turn(true)
    assert.equal(sent.length, 1)
    hear(sent[0] ?? new Uint8Array())
    assert.deepEqual(found, [], 'its own call')
    const call = encodeCall(caller, cluster, addresses) ?? new Uint8Array()
    missed = false
    hear(call)
    assert.deepEqual(found, [])
    missed = true
    hear(call)
    assert.deepEqual(found, [{ peer: caller.peerId, addresses }])
    for (let i = 0; i < 2 * callsHeard; i++) hear(call)
    assert.equal(found.length, callsHeard)
  })
})
