// Followers of real peers over real connections, in one process: they attach, hold leases, know the time, learn of
// deaths, and outlive their holder. Then many join at once.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { joinCluster } from '../../../../node/peer/joining/join.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { eventually } from '../../../support/eventually.ts'
import { oneDay, TestCluster } from '../../../support/peer/peers.ts'

const holders = ['ant', 'bee', 'cat']
const patienceMs = 60_000
const crowd = 200

describe('peer / guests / attachment', function () {
  this.timeout(900_000)
  let cluster = new TestCluster({ holders: holders.length })
  after(() => cluster.end())

  const stateAt = (observer: string, name: string): string | undefined =>
    cluster
      .get(observer)
      .peer.members.members()
      .find((member) => member.name === name)?.state
  const holderOf = (name: string): string | undefined => {
    const { peer } = cluster.get(name)
    return peer.peers().find((record) => record.peer === peer.status()?.attachment?.holders[0])?.name
  }
  const isServed = (name: string): boolean => {
    const { peer } = cluster.get(name)
    const holder = cluster.peers.get(holderOf(name) ?? '')
    return (
      peer.lease.valid() &&
      peer.time.isKnown &&
      holder?.peer.status()?.attachment?.machines.includes(peer.peerId) === true
    )
  }

  it('a guest attaches when the cluster becomes large, and so do followers', async () => {
    await cluster.init('ant')
    for (const name of holders.slice(1)) await cluster.join(name, 'ant')
    const guest = await cluster.join('gnu', 'ant', 'guest')
    await eventually('the guest has its lease', () => guest.peer.lease.valid(), patienceMs)
    equal(guest.peer.status()?.attachment, undefined)
    for (const name of ['eel', 'fox']) await cluster.join(name, 'ant')
    await eventually('all three are served', () => ['gnu', 'eel', 'fox'].every(isServed), patienceMs)
    await eventually('the guest knows the followers', () => guest.peer.peers().length === 6, patienceMs)
  })

  it('holders and guests learn that a follower is dead, and that it is back', async () => {
    const observers = [...holders, 'gnu']
    await cluster.kill('fox')
    await eventually(
      'all know it',
      () => observers.every((observer) => stateAt(observer, 'fox') === 'dead'),
      patienceMs,
    )
    await cluster.start('fox')
    await eventually(
      'it is back',
      () => isServed('fox') && observers.every((observer) => stateAt(observer, 'fox') === 'alive'),
      patienceMs,
    )
  })

  it('a follower whose holder is killed moves to another, and is never dead', async () => {
    const holder = holderOf('eel') ?? ''
    const other = holders.find((name) => name !== holder) ?? ''
    const seen = new Set<string | undefined>()
    const stop = cluster.get(other).peer.members.onChange(() => seen.add(stateAt(other, 'eel')))
    await cluster.kill(holder)
    await eventually(
      'it knows of the death, and is served',
      () => stateAt('eel', holder) === 'dead' && isServed('eel'),
      patienceMs,
    )
    const leaseUntilMs = cluster.get('eel').peer.lease.untilMs()
    await eventually('its lease is renewed', () => cluster.get('eel').peer.lease.untilMs() > leaseUntilMs, patienceMs)
    stop()
    ok(!seen.has('dead'))
    await cluster.start(holder)
    await eventually('it has returned', () => holderOf('eel') === holder, patienceMs)
  })

  it('a follower that was off while all holders got new addresses finds them on its network', async () => {
    for (const name of ['eel', 'fox', 'gnu', ...holders]) await cluster.kill(name)
    for (const name of holders) cluster.moves(name)
    await Promise.all(holders.map((name) => cluster.start(name)))
    await eventually('a majority', () => holders.every((name) => cluster.get(name).peer.agreed.quorum()), patienceMs)
    await Promise.all(['eel', 'fox', 'gnu'].map((name) => cluster.start(name)))
    await eventually('all three are served', () => ['gnu', 'eel', 'fox'].every(isServed), patienceMs)
  })

  it('followers find the holder that has gone on alone, and follow it', async () => {
    const { incarnation } = cluster.get('eel').peer.identity.file
    for (const name of holders.slice(1)) await cluster.kill(name)
    await cluster.recover('ant')
    const follows = (name: string): boolean =>
      (cluster.peers.get(name)?.peer.identity.file.incarnation ?? incarnation) !== incarnation && isServed(name)
    await eventually('all three follow', () => ['gnu', 'eel', 'fox'].every(follows), patienceMs)
  })

  it(`${crowd} join at once, and start at once`, async () => {
    const names = Array.from({ length: crowd }, (_, at) => `crowd-${at}`)
    await cluster.end()
    cluster = new TestCluster({ holders: holders.length })
    await cluster.init('ant')
    for (const name of holders.slice(1)) await cluster.join(name, 'ant')
    await cluster.join('gnu', 'ant', 'guest')
    const invitation = await cluster.invite('ant', { ...oneDay, uses: crowd })
    await Promise.all(
      names.map((name) =>
        joinCluster(cluster.directory(name), invitation, { name, addresses: [], hosts: [], zone: '' }, systemClock()),
      ),
    )
    await Promise.all(names.map((name) => cluster.start(name)))
    await eventually('all are served', () => names.every(isServed), 5 * patienceMs)
    await eventually(
      'the guest has all as alive',
      () => names.every((name) => stateAt('gnu', name) === 'alive'),
      patienceMs,
    )
    deepEqual(new Set(names.map(holderOf)), new Set(holders))
  })
})
