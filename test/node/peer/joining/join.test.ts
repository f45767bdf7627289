// Joining over real sockets: who is let in, who is not, and that each refusal names its cause. Strangers get nothing else.
import { strict as assert } from 'node:assert'
import { existsSync } from 'node:fs'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import type { Clock } from '../../../../node/base/clock.ts'
import { invitationDamaged, invitationExpired, invitationUnknown, invitationUsedUp } from '../../../../node/identity/errors.ts'
import { formatInvitation, parseInvitation } from '../../../../node/identity/invitation.ts'
import { createPeerKey } from '../../../../node/identity/peer-key.ts'
import { dataDirectoryTaken, joinClockWrong, joinNameTaken, joinNoTurn, joinRefused, joinUnreachable, joinWrongCluster, noAgreement } from '../../../../node/peer/errors.ts'
import { gossipTopic } from '../../../../node/peer/wire/gossip.ts'
import { Host } from '../../../../node/peer/wire/host.ts'
import { deleteInvitation, listInvitations } from '../../../../node/peer/joining/invitations.ts'
import { removePeer } from '../../../../node/peer/joining/removal.ts'
import { joinCluster } from '../../../../node/peer/joining/join.ts'
import { joinProtocol } from '../../../../node/peer/joining/join-door.ts'
import type { JoinOptions } from '../../../../node/peer/joining/join-talk.ts'
import { joinAtOnce, joinPatienceMs } from '../../../../node/peer/limits.ts'
import { joinFrames } from '../../../../node/peer/wire/frames.ts'
import { messageProtocol } from '../../../../node/peer/wire/lanes.ts'
import { Trust } from '../../../../node/peer/wire/trust.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { timeLevel } from '../../../../protocol/base/levels.ts'
import { eventually } from '../../../support/eventually.ts'
import { oneDay, TestCluster } from '../../../support/peer/peers.ts'
import { reservePort } from '../../../support/network/ports.ts'

const clock = systemClock()
const shifted = (byMs: number): Clock => ({ ...clock, wallMs: () => clock.wallMs() + byMs })

describe('peer / join', function () {
  this.timeout(60_000)
  const cluster = new TestCluster()
  const other = new TestCluster()
  let attempts = 0
  const knock = async (text: string, name = `new-${++attempts}`, at: Clock = clock): Promise<void> => {
    await joinCluster(cluster.directory(`${name}-${++attempts}`), text, { name, addresses: [], hosts: [], zone: '' }, at)
  }
  before(async () => {
    await cluster.init('ant')
    await other.init('ox')
  })
  after(async () => {
    await cluster.end()
    await other.end()
  })

  it('lets in as many as the invitation says, and counts', async () => {
    const text = await cluster.invite('ant', { ...oneDay, uses: 2 })
    await knock(text, 'first')
    await knock(text, 'second')
    await assert.rejects(knock(text, 'third'), (error: unknown) => invitationUsedUp.is(error) && /2 nodes/.test(error.message))
    assert.equal(listInvitations(cluster.get('ant').store)[0]?.usesLeft, 0)
    assert.deepEqual(cluster.get('ant').peer.peers().map(({ name }) => name), ['ant', 'first', 'second'])
  })

  it('refuses an expired, a deleted, a damaged and a forged invitation', async () => {
    const { store, peer } = cluster.get('ant')
    await assert.rejects(knock(await cluster.invite('ant', { ...oneDay, lifeMs: -1 })), invitationExpired.is)
    const text = await cluster.invite('ant')
    const parsed = parseInvitation(text)
    await assert.rejects(knock(formatInvitation({ ...parsed, seed: Buffer.alloc(32, 7) })), (error: unknown) => joinRefused.is(error) && /could not be verified/.test(error.message))
    await assert.rejects(knock(text.slice(0, -3)), invitationDamaged.is)
    await deleteInvitation({ store, clock, commit: peer.agreed.commit.bind(peer.agreed) }, parsed.id)
    await assert.rejects(knock(text), invitationUnknown.is)
  })

  it('refuses a second peer of the same name, and a directory in which one lives', async () => {
    const text = await cluster.invite('ant')
    await assert.rejects(knock(text, 'ant'), (error: unknown) => joinNameTaken.is(error) && /ant/.test(error.message))
    await assert.rejects(joinCluster(cluster.directory('ant'), text, { name: 'x', addresses: [], hosts: [], zone: '' }, clock), dataDirectoryTaken.is)
    assert.equal(existsSync(join(cluster.directory('ant-0').path, 'cluster.json')), false)
  })

  it('refuses a clock that is wrong by an hour, naming both times, while the cluster has no time of its own', async () => {
    const older = new TestCluster()
    try {
      await older.init('yak', timeLevel - 1)
      await older.leader()
      await assert.rejects(knock(await older.invite('yak'), 'late', shifted(-3_600_000)), (error: unknown) =>
        joinClockWrong.is(error) && error.details.ownTime !== error.details.theirTime && error.message.includes(error.details.theirTime))
    } finally {
      await older.end()
    }
  })

  it('believes only the authority that the invitation pins, and says whom it could not reach', async () => {
    const good = parseInvitation(await cluster.invite('ant'))
    const elsewhere = parseInvitation(await other.invite('ox'))
    await assert.rejects(knock(formatInvitation({ ...good, addresses: elsewhere.addresses })), joinWrongCluster.is)
    const nobody = good.addresses.map((address) => address.replace(/tcp\/\d+/, 'tcp/1'))
    await assert.rejects(knock(formatInvitation({ ...good, addresses: nobody })), (error: unknown) => joinUnreachable.is(error) && error.message.includes('/tcp/1'))
  })

  it('asks the next address when one does not answer', async () => {
    const good = parseInvitation(await cluster.invite('ant'))
    const nobody = good.addresses.map((address) => address.replace(/tcp\/\d+/, 'tcp/1'))
    await knock(formatInvitation({ ...good, addresses: [...nobody, ...good.addresses] }), 'persistent')
    assert.ok(cluster.get('ant').peer.peers().some(({ name }) => name === 'persistent'))
  })

  it('gives a stranger no messages and no gossip (P16)', async () => {
    const { peer } = cluster.get('ant')
    const { cluster: id } = peer.identity.file
    const trust = new Trust(peer.identity.authority, [peer.peerId], [])
    const stranger = await createPeerKey()
    const host = await Host.create(trust, { key: stranger.key, listen: ['/ip4/127.0.0.1/tcp/0'], topic: gossipTopic({ cluster: id, incarnation: 1 }) })
    try {
      host.gossip.subscribe(gossipTopic({ cluster: id, incarnation: 1 }))
      const stream = await host.open(peer.peerId, peer.addresses(), messageProtocol)
      stream.send(joinFrames([Buffer.from(JSON.stringify({ version: 1, cluster: id, incarnation: 1, certificate: peer.identity.serving.certificate }))]))
      await eventually('the message stream is refused', () => stream.status !== 'open')
      let heard = 0
      host.gossip.addEventListener('message', () => { heard++ })
      const snapshot = await host.open(peer.peerId, [], '/shoal/snapshot/1')
      await eventually('the snapshot stream is refused', () => snapshot.status !== 'open')
      await cluster.invite('ant')
      assert.equal(heard, 0)
      assert.deepEqual(host.gossip.getSubscribers(gossipTopic({ cluster: id, incarnation: 1 })), [])
    } finally {
      await host.stop()
    }
  })
})

describe('peer / join, asked again', function () {
  this.timeout(60_000)
  // A cluster of its own: a peer lets a few in each second, and no more.
  const cluster = new TestCluster()
  before(() => cluster.init('ant'))
  after(() => cluster.end())

  it('lets in once who asks again because the answer was lost, and under another id who was removed meanwhile', async () => {
    const options = { name: 'eel', addresses: [], hosts: [], zone: '' }
    const directory = cluster.directory('eel')
    const lose = directory.found.bind(directory)
    const text = await cluster.invite('ant', { lifeMs: 60_000, uses: 1, role: 'peer' })
    directory.found = () => { throw new Error('lost') }
    await assert.rejects(joinCluster(directory, text, options, clock), /lost/)
    directory.found = lose
    const { peer, store } = cluster.get('ant')
    const ids = (): readonly string[] => peer.peers().filter(({ name }) => name === 'eel').map((record) => record.peer)
    const [first] = ids()
    assert.equal((await joinCluster(directory, text, options, clock)).key.peerId, first)
    assert.equal(ids().length, 1)
    directory.forget()
    directory.found = () => { throw new Error('lost') }
    await removePeer({ store, clock, commit: peer.agreed.commit.bind(peer.agreed), voters: () => peer.voters() }, 'eel')
    await assert.rejects(joinCluster(directory, await cluster.invite('ant'), options, clock), /lost/)
    directory.found = lose
    const [second] = ids()
    await removePeer({ store, clock, commit: peer.agreed.commit.bind(peer.agreed), voters: () => peer.voters() }, 'eel')
    assert.notEqual((await joinCluster(directory, await cluster.invite('ant'), options, clock)).key.peerId, second)
    await removePeer({ store, clock, commit: peer.agreed.commit.bind(peer.agreed), voters: () => peer.voters() }, 'eel')
  })
})

describe('peer / join, many at once', function () {
  this.timeout(120_000)
  const cluster = new TestCluster()
  before(() => cluster.init('ant'))
  after(() => cluster.end())

  const optionsOf = (name: string, waited: string[]): JoinOptions => ({ name, addresses: [], hosts: [], zone: '', waits: (why) => { waited.push(why) } })

  /** Takes all places for joiners, and says nothing. */
  async function crowd(): Promise<Host> {
    const { peer } = cluster.get('ant')
    const stranger = await createPeerKey()
    const host = await Host.create(new Trust('', [], []), { key: stranger.key, listen: ['/ip4/127.0.0.1/tcp/0'], topic: 'none' })
    for (let place = 0; place < joinAtOnce; place++) await host.open(peer.peerId, peer.addresses(), joinProtocol)
    return host
  }

  it('who finds no place - is told so, says so, and is let in when it is its turn', async () => {
    const host = await crowd()
    const waited: string[] = []
    await joinCluster(cluster.directory('bee'), await cluster.invite('ant'), optionsOf('bee', waited), clock)
    await host.stop()
    assert.ok(waited.length > 0)
    assert.match(waited[0] ?? '', /other machines are joining/)
  })

  it('who finds no place for too long - gives up with the reason', async () => {
    const host = await crowd()
    let turns = 0
    const impatient: Clock = { ...clock, bootMs: () => clock.bootMs() + joinPatienceMs * turns++ }
    await assert.rejects(joinCluster(cluster.directory('cat'), await cluster.invite('ant'), optionsOf('cat', []), impatient), (error: unknown) => joinNoTurn.is(error) && /after \d+ s waiting to join: other machines are joining/.test(error.message))
    await host.stop()
    assert.ok(!cluster.get('ant').peer.peers().some(({ name }) => name === 'cat'))
  })

  it('a peer that accepts the connection and has no time to speak - is asked again', async () => {
    const connections = new Set<Socket>()
    const silent = createServer((socket) => { connections.add(socket) })
    await new Promise<void>((resolve) => { silent.listen(0, '127.0.0.1', resolve) })
    const { port } = silent.address() as AddressInfo
    const good = parseInvitation(await cluster.invite('ant'))
    const waited: string[] = []
    const text = formatInvitation({ ...good, addresses: good.addresses.map((address) => address.replace(/tcp\/\d+/, `tcp/${port}`)) })
    const ending = new AbortController()
    const options = { ...optionsOf('fox', waited), waits: (why: string) => { waited.push(why); ending.abort() }, signal: ending.signal }
    await assert.rejects(joinCluster(cluster.directory('fox'), text, options, clock), noAgreement.is)
    assert.match(waited[0] ?? '', /does not respond as a Shoal node/)
    for (const socket of connections) socket.destroy()
    silent.close()
  })

  it('a peer that was there, and then takes no connection - is asked again', async () => {
    const port = await reservePort()
    const overrun = createServer((socket) => socket.destroy())
    await new Promise<void>((resolve) => { overrun.listen(port, '127.0.0.1', resolve) })
    const good = parseInvitation(await cluster.invite('ant'))
    const text = formatInvitation({ ...good, addresses: good.addresses.map((address) => address.replace(/tcp\/\d+/, `tcp/${port}`)) })
    const waited: string[] = []
    const ending = new AbortController()
    const waits = (why: string): void => {
      if (waited.push(why) === 1) overrun.close()
      else ending.abort()
    }
    await assert.rejects(joinCluster(cluster.directory('gnu'), text, { ...optionsOf('gnu', waited), waits, signal: ending.signal }, clock), noAgreement.is)
    assert.equal(waited[1], 'no node answers any more')
  })

  it('twenty through one member - all become members', async () => {
    const text = await cluster.invite('ant')
    const names = Array.from({ length: 20 }, (_, at) => `dog-${at}`)
    await Promise.all(names.map((name) => joinCluster(cluster.directory(name), text, optionsOf(name, []), clock)))
    const members = new Set(cluster.get('ant').peer.peers().map(({ name }) => name))
    assert.deepEqual(names.filter((name) => !members.has(name)), [])
  })
})
