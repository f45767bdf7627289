// A guest while its cluster changes under it: the keys are replaced, or most full peers are lost and one goes on alone.
import { deepStrictEqual, equal, notEqual } from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { dataKeyKeyOf } from '../../../../node/peer/records.ts'
import { agreedLevel } from '../../../../node/peer/writes/feature-levels.ts'
import { guestLevel } from '../../../../protocol/base/levels.ts'
import { eventually } from '../../../support/eventually.ts'
import { TestCluster, type TestPeer } from '../../../support/peer/peers.ts'

const isSignedBy = (certificate: string, authority: string): boolean =>
  new X509Certificate(certificate).verify(new X509Certificate(authority).publicKey)

describe('peer / guests / changes', function () {
  this.timeout(60_000)
  const cluster = new TestCluster()
  let ant: TestPeer
  before(async () => {
    ant = await cluster.init('ant')
    await cluster.join('bee', 'ant')
    await cluster.join('cat', 'ant')
    await eventually('the level', () => agreedLevel(ant.store) >= guestLevel)
    await cluster.join('gnu', 'ant', 'guest')
    await eventually(
      'three voters',
      () => ant.peer.status()?.configuration.voters.length === 3 && ant.peer.keys.signers().length === 3,
    )
  })
  after(() => cluster.end())

  it('has its certificates from the new authority after a rotation of the keys, and no data key', async () => {
    const { peer } = cluster.get('gnu')
    const { authority } = peer.identity
    await ant.peer.rotation.wish()
    await eventually(
      'the new authority',
      () => peer.identity.authority !== authority && ant.peer.rotation.record()?.begunMs !== undefined,
      20_000,
    )
    await eventually(
      'its new certificates',
      () =>
        [peer.identity.node, peer.identity.serving].every(({ certificate }) =>
          isSignedBy(certificate, peer.identity.authority),
        ),
      30_000,
    )
    notEqual(ant.peer.keys.dataKeys()?.earlier, undefined)
    equal(ant.store.get(dataKeyKeyOf(peer.peerId)), undefined)
    equal(new X509Certificate(peer.identity.serving.certificate).subjectAltName, 'DNS:gnu')
  })

  it('follows a full peer that recovered the cluster alone', async () => {
    await cluster.kill('bee')
    await cluster.kill('cat')
    await eventually('the loss is noticed', () => !ant.peer.agreed.quorum())
    deepStrictEqual(
      (await ant.peer.survivors.plan()).survivors.map(({ name }) => name),
      ['ant'],
    )
    await cluster.recover('ant')
    const { incarnation } = cluster.get('ant').peer.identity.file
    notEqual(incarnation, 1)
    await eventually(
      'it takes the new incarnation',
      () => cluster.peers.get('gnu')?.peer.identity.file.incarnation === incarnation,
      30_000,
    )
    await Promise.all(cluster.restarts)
    await eventually('it has a lease there', () => cluster.get('gnu').peer.lease.valid(), 20_000)
  })
})
