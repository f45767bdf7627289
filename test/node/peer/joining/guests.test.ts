// A machine is let in as a guest: only once every peer knows what that is, and with nothing on its disk that others
// would have to hide.
import { deepStrictEqual, equal, notEqual, ok, rejects } from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { rmSync } from 'node:fs'
import { silentLogger } from '../../../../node/base/logger.ts'
import { parseInvitation } from '../../../../node/identity/invitation.ts'
import { guestsNotYet, joinRefused } from '../../../../node/peer/errors.ts'
import { joinAnew } from '../../../../node/peer/joining/join-anew.ts'
import { joinCluster } from '../../../../node/peer/joining/join.ts'
import { initCluster } from '../../../../node/peer/joining/new-cluster.ts'
import { changeTrust } from '../../../../node/peer/joining/trust-change.ts'
import { dataKeyKeyOf, readPeers } from '../../../../node/peer/records.ts'
import { agreedLevel } from '../../../../node/peer/writes/feature-levels.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { guestLevel } from '../../../../protocol/base/levels.ts'
import { eventually } from '../../../support/eventually.ts'
import { oneDay, TestCluster } from '../../../support/peer/peers.ts'

const clock = systemClock()
const about = { addresses: [], hosts: [], zone: '' }

describe('peer / joining / guests', function () {
  this.timeout(60_000)
  const cluster = new TestCluster()
  after(() => cluster.end())

  it('cannot be invited while a peer may run a version that would take them for full peers', async () => {
    const old = new TestCluster()
    try {
      await initCluster(old.directory('ant'), { ...about, name: 'ant' }, clock)
      const { store } = await old.start('ant', guestLevel - 1)
      await eventually('the level', () => agreedLevel(store) === guestLevel - 1)
      await rejects(old.invite('ant', { ...oneDay, role: 'guest' }), guestsNotYet.is)
    } finally {
      await old.end()
    }
  })

  it('get no key, hear of full peers only, and cannot be taken for the API', async () => {
    const ant = await cluster.init('ant')
    await cluster.join('bee', 'ant')
    await cluster.join('wit', 'ant', 'witness')
    await eventually('the level', () => agreedLevel(ant.store) >= guestLevel)
    // A peer has its addresses agreed some time after its start, and no invitation names it before that.
    await eventually('all addresses', () => readPeers(ant.store).every(({ addresses }) => addresses.length > 0))
    const text = await cluster.invite('ant', { ...oneDay, role: 'guest' })
    deepStrictEqual(
      parseInvitation(text)
        .addresses.map((address) => address.split('/p2p/')[1])
        .sort(),
      [ant.peer.peerId, cluster.get('bee').peer.peerId].sort(),
    )
    await rejects(
      joinCluster(cluster.directory('kubernetes'), text, { ...about, name: 'kubernetes' }, clock),
      (error: unknown) => joinRefused.is(error) && /a guest cannot be named kubernetes/.test(error.message),
    )

    const { key, file, serving } = await joinCluster(
      cluster.directory('gnu'),
      text,
      { ...about, name: 'gnu', addresses: ['/ip4/127.0.0.1/tcp/7447'] },
      clock,
    )
    equal(file.role, 'guest')
    deepStrictEqual(
      file.peers.map(({ name }) => name),
      ['ant', 'bee', 'gnu'],
    )
    equal(new X509Certificate(serving.certificate).subjectAltName, 'DNS:gnu')
    equal(ant.store.get(dataKeyKeyOf(key.peerId)), undefined)
    ok(ant.store.get(dataKeyKeyOf(ant.peer.peerId)) !== undefined)
  })

  it('a machine that lost its log while it was switched off joins anew as what it has become meanwhile', async () => {
    const { store, peer } = cluster.get('ant')
    await cluster.join('cat', 'ant')
    await cluster.kill('cat')
    const directory = cluster.directory('cat')
    const old = directory.read().key.peerId
    await changeTrust(
      { store, clock, commit: peer.commit.bind(peer), voters: () => peer.voters(), keys: peer.keys },
      'cat',
      false,
    )
    equal(store.get(dataKeyKeyOf(old)), undefined)
    rmSync(directory.log, { recursive: true })
    equal(await joinAnew(directory, { ...about, name: '' }, clock, silentLogger), true)
    const { key, file } = directory.read()
    equal(file.role, 'guest')
    notEqual(key.peerId, old)
    equal(store.get(dataKeyKeyOf(key.peerId)), undefined)
    const cat = await cluster.start('cat')
    await eventually('it has a lease', () => cat.peer.lease.valid())
  })
})
