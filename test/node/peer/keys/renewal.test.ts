// Certificates in the course of time: looked at while a peer runs, renewed by whoever holds the authority's key, and a peer
// that slept beyond the end of its own is let in by its key and has new ones at once. Time goes by on the wall clock only.
import { strict as assert } from 'node:assert'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { issueNode, type NodeRequest, validity } from '../../../../node/identity/certificates.ts'
import { certificateLifeDays } from '../../../../node/identity/limits.ts'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noSigner } from '../../../../node/peer/errors.ts'
import { guestNamesMs, renewRetryMs } from '../../../../node/peer/limits.ts'
import { namesOf, sharedApiKey } from '../../../../node/peer/keys/signing-rules.ts'
import { parseObject, peerKeyOf, putJson, readPeers } from '../../../../node/peer/records.ts'
import { Renewal, renewalReason, renewCertificates, servesUnder } from '../../../../node/peer/keys/renewal.ts'
import { encodeTransaction } from '../../../../protocol/message/codec.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { memoryStore } from '../../../support/peer/memory-store.ts'
import { AgreedTable } from '../../../support/peer/agreed-table.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { eventually } from '../../../support/eventually.ts'
import { TestCluster, type TestPeer } from '../../../support/peer/peers.ts'

const dayMs = 86_400_000
const endOf = ({ peer }: TestPeer): number => Math.min(...[peer.identity.node, peer.identity.serving].map((pair) => validity(pair.certificate).toMs))

describe('peer / renewal', function () {
  this.timeout(60_000)
  const cluster = new TestCluster({ maxVoters: 1 })
  before(async () => {
    await cluster.init('ant')
    await cluster.join('bee', 'ant')
    for (const { peer } of cluster.peers.values()) await peer.agreed.barrier(10_000)
  })
  after(() => cluster.end())

  it('is due late in the life of a certificate, and then gives new ones for new keys', async () => {
    for (const { store, peer } of cluster.peers.values()) {
      const renew = (days: number) => renewCertificates((request) => peer.signing.node(request), store, peer.identity, Date.now() + days * dayMs)
      assert.equal(await renew(certificateLifeDays * 0.4), undefined)
      const renewed = await renew(certificateLifeDays * 0.9)
      assert.ok(renewed !== undefined && renewed.node.privateKey !== peer.identity.node.privateKey)
      const authority = new X509Certificate(peer.identity.authority)
      for (const pair of [renewed.node, renewed.serving]) assert.ok(new X509Certificate(pair.certificate).verify(authority.publicKey))
      assert.match(new X509Certificate(renewed.node.certificate).subjectAltName ?? '', new RegExp(peer.peerId))
    }
  })

  const share = (...addresses: readonly string[]): Promise<unknown> => {
    const service = { metadata: {}, status: { loadBalancer: { ingress: addresses.map((ip) => ({ ip })) } } }
    return cluster.get('bee').peer.agreed.commit({ conditions: [], writes: [putJson(sharedApiKey, service)] }, 10_000)
  }

  it('is due at once when clients come under another address, for the same keys, and by the peer that holds the authority', async () => {
    const { peer } = cluster.get('bee')
    const before = peer.identity
    assert.equal(servesUnder(before.serving.certificate, ['192.0.2.200']), false)
    await share('192.0.2.200', '192.0.2.200')
    await peer.renewal.look()
    const { node, serving } = peer.identity
    assert.ok(servesUnder(serving.certificate, ['127.0.0.1', '192.0.2.200']))
    assert.deepEqual([node.privateKey, serving.privateKey], [before.node.privateKey, before.serving.privateKey])
    assert.ok(new X509Certificate(serving.certificate).checkPrivateKey(createPrivateKey(serving.privateKey)))
    assert.equal(cluster.directory('bee').read().serving.certificate, serving.certificate)
    await peer.renewal.look()
    assert.equal(peer.identity.serving.certificate, serving.certificate, 'nothing is due any more')
  })

  it('names guests that joined one after another in one renewal, also if one of them moved', async () => {
    const clock = new ManualClock(Date.now())
    const { peer, store } = cluster.get('bee')
    const table = new AgreedTable()
    for (const record of readPeers(store)) table.write(putJson(peerKeyOf(record.peer), record))
    let { identity } = peer
    const asked: NodeRequest[] = []
    const renewal = new Renewal({
      store: table.store, clock, logger: silentLogger, identity: () => identity, renewed: (certificates) => { identity = { ...identity, ...certificates } },
      sign: async (request) => {
        asked.push(request)
        const authority = cluster.get('ant').peer.keys.authority()
        assert.ok(authority !== undefined)
        const { hosts, guests } = namesOf(table.store, request.peer)
        return issueNode(authority, { ...request, hosts: [...hosts, ...guests] }, Date.now())
      },
    })
    for (let count = 1; count <= 50; count++) {
      table.member(`guest-${count}`, 'guest', `198.51.100.${count}`)
      await renewal.look()
    }
    table.member('guest-1', 'guest', '198.51.100.201')
    await renewal.look()
    assert.equal(asked.length, 0)
    clock.advance(guestNamesMs)
    await renewal.look()
    assert.equal(asked.length, 1)
    assert.ok(servesUnder(identity.serving.certificate, ['127.0.0.1', '198.51.100.50', '198.51.100.201']))
    clock.advance(10 * guestNamesMs)
    await renewal.look()
    assert.equal(asked.length, 1, 'nothing is due any more')
  })

  it('is due at once when a peer becomes a guest, which may not be taken for the API any more', async () => {
    const { peer, store } = cluster.get('bee')
    const table = new AgreedTable()
    for (const record of readPeers(store)) table.write(putJson(peerKeyOf(record.peer), record.name === 'bee' ? { ...record, role: 'guest' } : record))
    assert.equal(renewalReason(table.store, peer.identity, Date.now()), 'names')
  })

  it('of a machine that moved waits until its new address is agreed, and then is due at once', async () => {
    const { peer, store } = cluster.get('bee')
    const asked: (readonly string[])[] = []
    const sign = ({ hosts }: NodeRequest): Promise<never> => {
      asked.push(hosts)
      return Promise.reject(noSigner.make({ asked: 1 }))
    }
    assert.equal(await renewCertificates(sign, store, peer.identity, Date.now()), undefined)
    const record = { ...parseObject(store.get(peerKeyOf(peer.peerId))?.value), addresses: ['/ip4/192.0.2.7/tcp/7447'] }
    const moved = memoryStore({ clock: systemClock(), metrics: noMetrics })
    const command = encodeTransaction({ conditions: [], writes: [putJson(peerKeyOf(peer.peerId), record)] })
    moved.apply([{ term: 1, index: 1, timeMs: 1, body: { kind: 'command', proposal: { peer: 'one', counter: 1 }, command } }])
    await assert.rejects(renewCertificates(sign, moved, peer.identity, Date.now()), noSigner.is)
    assert.deepEqual(asked, [['192.0.2.7']])
  })

  it('reaches whoever follows the peer, also who began to when it was done', async () => {
    const { peer } = cluster.get('bee')
    const told: string[] = []
    peer.follow({ renewed: ({ serving }) => told.push(serving.certificate), removed: () => told.push('removed') })
    const before = peer.identity.serving.certificate
    assert.deepEqual(told, [before])
    await share('192.0.2.202')
    await peer.renewal.look()
    assert.notEqual(peer.identity.serving.certificate, before)
    assert.deepEqual(told, [before, peer.identity.serving.certificate])
  })

  it('is tried again soon when nobody could sign, and not before', async () => {
    const clock = new ManualClock()
    const { store, peer } = cluster.get('bee')
    let asked = 0
    const renewal = new Renewal({
      store, clock, logger: silentLogger, identity: () => peer.identity, renewed: () => undefined,
      sign: () => (++asked < 3 ? Promise.reject(noSigner.make({ asked: 1 })) : Promise.resolve({ node: '', serving: '' })),
    })
    await share('192.0.2.201')
    void renewal.look()
    await eventually('the first question', () => asked === 1)
    renewal.untilDone()
    await eventually('the second', () => asked === 2)
    renewal.untilDone()
    assert.equal(asked, 2)
    clock.advance(renewRetryMs)
    renewal.untilDone()
    await eventually('the third', () => asked === 3)
    clock.advance(renewRetryMs)
    renewal.untilDone()
    assert.equal(asked, 3)
  })

  it('a mirror that slept for a year, beyond its certificates, takes part by its key, and has new ones from the voter', async () => {
    await cluster.stop('bee')
    await cluster.stop('ant')
    const yearMs = 365 * dayMs
    assert.ok(yearMs > 2 * certificateLifeDays * dayMs)
    cluster.passTime(yearMs)
    const nowMs = Date.now() + yearMs
    const ant = await cluster.start('ant')
    const bee = await cluster.start('bee')
    await bee.peer.agreed.barrier(10_000)
    await eventually('both have new certificates', () => endOf(ant) > nowMs && endOf(bee) > nowMs)
    assert.ok(validity(cluster.directory('bee').read().node.certificate).toMs > nowMs)
    // A newcomer, who knows the authority alone, believes the renewed ones.
    const cat = await cluster.join('cat', 'bee')
    await cat.peer.agreed.barrier(10_000)
  })
})
