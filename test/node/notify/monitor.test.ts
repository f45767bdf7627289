// Which messages a cluster sends, and what it remembers, while peers, networks and receivers fail.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import { fromDoctor } from '../../../node/notify/model/node-problems.ts'
import { diskProblems, type Sighting } from '../../../node/notify/model/problem.ts'
import { crashOf, receiverWith } from '../../support/notify/fixtures.ts'
import { droppedPackets } from './faults.ts'
import { SimulatedPeers } from './simulated-peers.ts'

const broken = (name: string): Sighting => ({ problem: crashOf(name), level: 'broken' })
const web = broken('web')

describe('notify / monitor', () => {
  let peers: SimulatedPeers
  beforeEach(async () => {
    peers = await SimulatedPeers.of('a', 'b', 'c')
  })

  function during(minutes: number, ...sightings: readonly Sighting[]): Promise<void> {
    peers.sightings = sightings
    return peers.pass(minutes)
  }

  it('tells of a problem that lasts, with cause and remedy, and of its end', async () => {
    await during(3, web)
    deepEqual(peers.titles, [])
    await during(0.5, web)
    match(peers.sent[0]?.text ?? '', /^Deployment shop\/web, since 2026-01-01 00:01 UTC\n {2}It crashes\n {2}Mend it/)
    await during(60, web)
    await during(3.5)
    deepEqual(peers.titles, ['Problem: Deployment shop/web: It crashes', 'Resolved: Deployment shop/web: It crashes'])
  })

  it('tells of an unhealthy node within seconds, though the reporter changes, and of its recovery', async () => {
    peers.names = ['b', 'a', 'c']
    peers.judge({ name: 'a', peer: 'a', cause: 'runtime', sinceMs: 0, isExcluded: true })
    await peers.pass(1 / 3)
    match(peers.titles.join(), /^Problem: Node a: It is unhealthy: its container runtime does not respond/)
    match(peers.sent[0]?.text ?? '', /systemctl restart shoal-containerd/)
    await peers.pass(30)
    peers.judge()
    await peers.pass(4)
    deepEqual(peers.statuses, ['problem', 'resolved'])
  })

  it('remembers a short problem without a message, and ignores Pods that start', async () => {
    await during(2, web)
    await during(30, { ...broken('slow'), level: 'starting' })
    deepEqual(peers.titles, [])
    equal((await peers.history('c')).incidents.length, 1)
  })

  it('counts the time for which a Pod was starting once it is broken', async () => {
    await during(2, { ...web, level: 'starting' })
    await during(1.5, web)
    deepEqual(peers.statuses, ['problem'])
  })

  const ofSite = (topic: string): Sighting => ({
    level: 'broken',
    problem: { ...crashOf('web', topic), kind: 'Ingress', key: `Ingress/shop/web/${topic}` },
  })

  it('goes on counting when a site that hangs begins to crash', async () => {
    await during(2.5, ofSite('hangs'))
    await during(1, ofSite('crashes'))
    deepEqual(peers.titles, ['Problem: Ingress shop/web: crashes'])
    await during(10, ofSite('crashes'))
    await during(10)
    deepEqual(peers.statuses, ['problem', 'resolved'])
  })

  it('does not count the time for which a site worked between two problems', async () => {
    await during(1, ofSite('hangs'))
    await during(2)
    await during(1, ofSite('crashes'))
    await during(10)
    deepEqual(peers.titles, [])
  })

  it('tells of what waits for minutes', async () => {
    await during(3.5, { ...web, level: 'waiting' })
    deepEqual(peers.statuses, ['problem'])
  })

  it('neither writes nor asks while nothing changes, and pings once a minute', async () => {
    peers.receivers = [receiverWith({ type: 'ping' })]
    await during(5, web)
    const before = { ...peers.costs }
    await peers.pass(60)
    deepEqual(peers.costs, before)
    equal(peers.sent.length, 65)
  })

  it('sends one message for many problems that begin and end at about the same time', async () => {
    const many = Array.from({ length: 150 }, (_, index) => broken(`other-${index}`))
    await during(1, web)
    await during(5, web, ...many)
    await during(1, web)
    await during(10)
    deepEqual(peers.statuses, ['problem', 'resolved'])
    match(peers.titles[0] ?? '', /more than 100 problems \(and 100 more\)/)
  })

  for (const [down, up, messages] of [
    [1, 1, 2],
    [4, 2, 2],
    [5, 10, 4],
  ] as const) {
    it(`sends ${messages} messages for what fails for ${down} and works for ${up} minutes, 20 times`, async () => {
      for (let turn = 0; turn < 20; turn++) {
        await during(down, web)
        await during(up)
      }
      await peers.pass(31)
      equal(peers.sent.length, messages)
      equal(peers.statuses.at(-1), 'resolved')
    })
  }

  it('repeats nothing, whenever peers restart or the controllers move', async () => {
    const step = fc.record({ name: fc.constantFrom('a', 'b', 'c'), restarts: fc.boolean(), tens: fc.nat(9) })
    const steps = fc.array(step, { maxLength: 12 })
    const property = fc.property(steps, steps, async (first, second) => {
      const phases = [first, second]
      peers = await SimulatedPeers.of('a', 'b', 'c')
      for (const [index, phase] of phases.entries()) {
        peers.sightings = index === 0 ? [web] : []
        for (const { name, restarts, tens } of phase) {
          if (restarts) await peers.start(name)
          else peers.names = [...new Set([name, ...peers.names])]
          await peers.pass(tens / 6)
        }
        await peers.pass(5)
      }
      deepEqual(peers.statuses, ['problem', 'resolved'])
    })
    await fc.assert(property, { seed: 59, numRuns: 20 })
  })

  it('several peers without a quorum send one message, and resolve nothing', async () => {
    peers = await SimulatedPeers.of('a', 'b', 'c', 'd', 'e')
    await during(4, web)
    for (const name of ['a', 'b', 'c']) peers.kill(name)
    await during(10)
    peers.kill('d')
    await peers.pass(10)
    deepEqual(peers.titles.slice(1), ['Problem: Cluster: No quorum on d: it does not reach a, b and c'])
  })

  for (const offline of [['a'], ['b', 'c']]) {
    it(`a dropped line is one problem and one end, if it cuts off ${offline.join(' and ')}`, async () => {
      Object.assign(peers, { apart: offline, offline })
      await peers.pass(30)
      Object.assign(peers, { apart: [], offline: [] })
      await peers.pass(30)
      deepEqual(peers.statuses, ['problem', 'resolved'])
    })
  }

  it('remembers a night without a quorum and without receivers, across restarts', async () => {
    peers = await SimulatedPeers.of('a', 'b')
    peers.receivers = []
    peers.kill('b')
    await peers.pass(30)
    await peers.start('a')
    await peers.pass(30)
    await peers.start('b')
    await peers.pass(1)
    peers.kill('a')
    const { incidents } = await peers.history('b')
    const minutes = incidents.map(({ problem, fromMs, toMs = 0 }) => [
      problem.key,
      Math.round((toMs - fromMs) / 60_000),
    ])
    deepEqual(minutes, [
      ['Node//b/', 60],
      ['Cluster///quorum', 60],
    ])
  })

  it('a peer that was cut off and then down does not claim that the quorum stayed lost', async () => {
    peers.apart = ['c']
    await peers.pass(1)
    peers.kill('c')
    await peers.pass(60)
    peers.apart = []
    await peers.start('c')
    await peers.pass(10)
    deepEqual(peers.titles.slice(1), ['Resolved: Node c: It cannot be reached from a'])
  })

  it('another peer pings if the reporter cannot', async () => {
    peers.receivers = [receiverWith({ type: 'ping' })]
    peers.offline = ['a', 'c']
    await peers.pass(20)
    ok(peers.sent.length >= 12, `${peers.sent.length} pings`)
  })

  it('a single peer tells afterwards that it was down', async () => {
    peers = await SimulatedPeers.of('a')
    peers.kill('a')
    await peers.pass(60)
    await peers.start('a')
    await peers.pass(4)
    deepEqual(peers.titles, ['Resolved: Node a: Shoal did not run on it'])
  })

  it('a receiver that hangs delays no other, and is told within three minutes of its return', async () => {
    peers.receivers = [receiverWith({ name: 'away' }), receiverWith({})]
    peers.offline = ['away']
    await during(3.5, web)
    equal(peers.sent.length, 1)
    await during(60)
    ok((await peers.history('b')).deliveries.some(({ failure }) => failure === 'no answer in time'))
    peers.offline = []
    await peers.pass(3)
    deepEqual(
      peers.sent.map(({ to, status }) => `${to} ${status}`),
      ['hook problem', 'hook resolved', 'away resolved'],
    )
  })

  it('another peer sends what the reporter cannot', async () => {
    peers.offline = ['a', 'c']
    await during(20, web)
    deepEqual(
      peers.sent.map(({ sender }) => sender),
      ['b'],
    )
  })

  it('after a silence, and to a new receiver, tells only what still lasts', async () => {
    const endMs = peers.clock.wallMs() + 30 * 60_000
    peers.receivers = [receiverWith({ silentUntilMs: endMs })]
    await during(10, web, broken('passing'))
    await during(19.5, web)
    deepEqual(peers.titles, [])
    peers.receivers = [...peers.receivers, receiverWith({ name: 'new', createdMs: endMs })]
    await peers.pass(10)
    deepEqual(peers.titles, Array(2).fill('Problem: Deployment shop/web: It crashes'))
  })

  it("tells of another peer's disk, also if nothing can be saved", async () => {
    peers.isDiskFull = true
    peers.ownProblems.set('c', diskProblems('c', 2 * 2 ** 30, 40 * 2 ** 30))
    await peers.pass(20)
    deepEqual(peers.titles, ['Problem: Node c: Its disk is filling: 2.0 of 40.0 GiB are free'])
    peers.kill('c')
    await peers.pass(20)
    deepEqual(peers.titles.slice(1), ['Problem: Node c: It cannot be reached from a'])
  })

  it('does not resolve a problem that another one hides', async () => {
    await during(4, web)
    await during(10, { level: 'broken', problem: { ...crashOf('db'), affects: ['Deployment shop/web'] } })
    deepEqual(peers.statuses, ['problem', 'problem'])
  })

  it('leaves out what doctor says of a dead machine', async () => {
    peers.ownProblems.set('b', droppedPackets('c').map(fromDoctor))
    peers.kill('c')
    await peers.pass(4)
    deepEqual(peers.titles, ['Problem: Node c: It cannot be reached from a'])
  })
})
