// Real peers, of which three hold the state: further ones join as followers, and take the place of one that is lost.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { silentLogger } from '../../../../node/base/logger.ts'
import { createPrivateKeyPem } from '../../../../node/identity/ca.ts'
import { askedBy, createCsr } from '../../../../node/identity/certificates.ts'
import { formerHolders, placeOfTrusted } from '../../../../node/peer/holders/places.ts'
import { Succession } from '../../../../node/peer/holders/succession.ts'
import { joinCluster } from '../../../../node/peer/joining/join.ts'
import { dataKeyKeyOf, readPeers } from '../../../../node/peer/records.ts'
import { agreedLevel } from '../../../../node/peer/writes/feature-levels.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { sizeLevel } from '../../../../protocol/base/levels.ts'
import { storedRole, type StoredRole } from '../../../../protocol/base/roles.ts'
import { eventually } from '../../../support/eventually.ts'
import { TestCluster } from '../../../support/peer/peers.ts'

const clock = systemClock()
const holders = 3

describe('peer / holders / succession', function () {
  this.timeout(90_000)
  const cluster = new TestCluster({ holders, maxVoters: 1 })
  const newcomers = ['bee', 'cat', 'dog']
  after(() => cluster.end())

  const record = (name: string) =>
    required(
      readPeers(cluster.get('ant').store).find((one) => one.name === name),
      name,
    )
  const named = (role: StoredRole): readonly string[] => newcomers.filter((name) => storedRole(record(name)) === role)
  const hasKey = (name: string): boolean => cluster.get('ant').store.get(dataKeyKeyOf(record(name).peer)) !== undefined

  async function runsAs(name: string, role: StoredRole): Promise<void> {
    await eventually(
      `${name} to run as a ${role}`,
      () => cluster.peers.get(name)?.peer.role.confirmed === role && cluster.restarts.length > 0,
      60_000,
    )
    await Promise.all(cluster.restarts.splice(0))
    equal(storedRole(cluster.get(name).peer.identity.file), role)
  }

  it('of those that join at once, as many hold the state as there are places, and only these get its key', async () => {
    const { store } = await cluster.init('ant')
    await eventually('the level', () => agreedLevel(store) >= sizeLevel)
    const text = await cluster.invite('ant')
    const joined = await Promise.all(
      newcomers.map((name) =>
        joinCluster(cluster.directory(name), text, { name, addresses: [], hosts: [], zone: '' }, clock),
      ),
    )
    deepEqual(
      joined.map(({ file }) => storedRole(file)),
      newcomers.map((name) => storedRole(record(name))),
    )
    equal(named('follower').length, 1)
    deepEqual(newcomers.filter(hasKey), named('peer'))
  })

  it('a follower has a kubeconfig signed in its own name', async () => {
    const { peer } = await cluster.start(required(named('follower')[0], 'a follower'))
    await eventually('its table', () => peer.peers().length > 0)
    const certificate = await peer.signing.administrator(await createCsr(createPrivateKeyPem()))
    equal(askedBy(new X509Certificate(certificate).subjectAltName), peer.peerId)
  })

  it('its trust can be revoked and given again while it runs', async () => {
    const name = required(named('follower')[0], 'a follower')
    await cluster.trust(name, false, 'ant')
    await runsAs(name, 'guest')
    await cluster.trust(name, true, 'ant')
    await runsAs(name, 'follower')
    equal(hasKey(name), false)
    deepEqual(formerHolders(cluster.get('ant').store), [])
  })

  it('it takes the place of a lost holder, which comes back as a follower', async () => {
    const [lost = '', successor = ''] = [named('peer')[0], named('follower')[0]]
    const { store, peer } = cluster.get('ant')
    for (const name of named('peer')) await cluster.start(name)
    await eventually('all to have the state', () =>
      named('peer').every((name) => cluster.get(name).peer.keys.dataKey() !== undefined),
    )
    await cluster.kill(lost)
    const fitness = () => ({ isWell: true, memoryBytes: 1 })
    const succession = new Succession(
      { store, peer, clock, logger: silentLogger, fitness },
      { holders, holderLostSeconds: 0 },
    )
    await eventually(
      'the step',
      async () => {
        await succession.look()
        return record(successor).role === 'peer'
      },
      60_000,
    )
    deepEqual([named('follower'), formerHolders(store), hasKey(lost)], [[lost], [lost], false])
    await runsAs(successor, 'peer')
    await eventually('the key of Secrets', () => cluster.get(successor).peer.keys.dataKey() !== undefined, 30_000)
    await cluster.start(lost)
    await runsAs(lost, 'follower')
    equal(cluster.get(lost).peer.keys.dataKey(), undefined)
  })

  it('nobody follows while a member may run a build that knows no followers', async () => {
    const old = new TestCluster()
    try {
      const { store } = await old.init('ant', sizeLevel - 1)
      await eventually('the level', () => agreedLevel(store) === sizeLevel - 1)
      ok(placeOfTrusted(store, 1).role === 'peer')
    } finally {
      await old.end()
    }
  })
})
