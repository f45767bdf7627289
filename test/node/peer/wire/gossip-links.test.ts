// Gossip over real hosts on loopback, where it has ended silently before: batches that are published again, duplicate
// connections of which one is closed, long answers to whoever missed much, and many peers behind one address.
import { strict as assert } from 'node:assert'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { createPeerKey, type PeerKey } from '../../../../node/identity/peer-key.ts'
import { Gossip, gossipTopic } from '../../../../node/peer/wire/gossip.ts'
import { Host } from '../../../../node/peer/wire/host.ts'
import { gossipBeatMs } from '../../../../node/peer/limits.ts'
import { Refusals } from '../../../../node/peer/wire/refusals.ts'
import { Trust } from '../../../../node/peer/wire/trust.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { chainOf } from '../../../../protocol/message/chain.ts'
import type { Entry } from '../../../../protocol/message/entry.ts'
import type { GossipBatch } from '../../../../protocol/message/message.ts'
import { eventually } from '../../../support/eventually.ts'

const cluster = { cluster: 'c0ffee', incarnation: 1 }
const topic = gossipTopic(cluster)
const clock = systemClock()
const greeting = '/test/greeting'

interface Member {
  readonly key: PeerKey
  readonly host: Host
  readonly gossip: Gossip
  /** First index of every batch that came. */
  readonly got: number[]
}

describe('peer / gossip between hosts', function () {
  this.timeout(60_000)
  const members: Member[] = []
  afterEach(async () => {
    await Promise.all(members.splice(0).map(({ host }) => host.stop()))
  })

  async function start(count: number): Promise<readonly Member[]> {
    const keys = await Promise.all(Array.from({ length: count }, () => createPeerKey()))
    const started = await Promise.all(
      keys.map(async (key): Promise<Member> => {
        const trust = new Trust(
          '',
          keys.map(({ peerId }) => peerId),
          [],
        )
        const host = await Host.create(trust, { key: key.key, listen: ['/ip4/127.0.0.1/tcp/0'], topic })
        const got: number[] = []
        const refusals = new Refusals({ clock, logger: silentLogger, metrics: noMetrics })
        const gossip = new Gossip(
          { host, trust, clock, logger: silentLogger, refusals, key, cluster, isPresent: () => true },
          (batch) => {
            got.push(batch.first)
          },
        )
        await gossip.start()
        await host.handle(greeting, (_from, stream) => {
          void stream.close()
        })
        return { key, host, gossip, got }
      }),
    )
    members.push(...started)
    return started
  }

  /** Dials until it succeeds, as peers do: a busy machine may be too slow for a dial. */
  const greet = (from: Member, to: Member): Promise<unknown> =>
    eventually(
      'they are connected',
      async () => {
        try {
          await (await from.host.open(to.key.peerId, to.host.addresses(), greeting)).close()
          return true
        } catch {
          return false
        }
      },
      30_000,
    )
  /** Every two of them. When `twice`, both dial at once, which makes two connections. */
  const connect = async (among: readonly Member[], twice = false): Promise<void> => {
    for (const [at, from] of among.entries()) {
      for (const to of among.slice(at + 1)) await Promise.all([greet(from, to), ...(twice ? [greet(to, from)] : [])])
    }
  }
  const hears = (from: Member, to: Member): boolean =>
    from.host.gossip.getSubscribers(topic).some((peer) => peer.toString() === to.key.peerId)
  const linked = (among: readonly Member[]): Promise<boolean> =>
    eventually('all know who listens', () => among.every((from) => among.every((to) => from === to || hears(from, to))))

  const batchOf = ({ key }: Member, first: number, sizeBytes = 10): GossipBatch => {
    const command = new Uint8Array(sizeBytes).fill(first)
    const entries: readonly Entry[] = [
      {
        term: 1,
        index: first,
        timeMs: 9,
        body: { kind: 'command', proposal: { peer: key.peerId, counter: first }, command },
      },
    ]
    return { cluster, leader: key.peerId, term: 1, first, last: first, chain: chainOf(entries), entries }
  }
  /** Nobody tells anybody what he has: only what is published travels. */
  const withoutOffers = (among: readonly Member[]): void => {
    for (const { host } of among)
      Object.assign(Reflect.get(host.gossip, 'opts') as object, { Dlazy: 0, gossipFactor: 0 })
  }

  for (const [size, sizeBytes] of [
    ['small', 10],
    ['large', 200_000],
  ] as const) {
    it(`a ${size} batch that is published again - reaches who missed it, and nobody else takes it twice`, async () => {
      const all = await start(7)
      withoutOffers(all)
      const [leader, late, ...others] = all
      assert.ok(leader !== undefined && late !== undefined)
      await connect([leader, ...others])
      await linked([leader, ...others])
      const batch = batchOf(leader, 5, sizeBytes)
      leader.gossip.publish(batch)
      await eventually('the others have it', () => others.every(({ got }) => got.length === 1))
      await connect(all)
      await linked(all)
      assert.deepEqual(late.got, [])
      leader.gossip.publish(batch)
      await eventually('the late one has it', () => late.got.length === 1)
      leader.gossip.publish(batchOf(leader, 6))
      await eventually('all have the next', () => [late, ...others].every(({ got }) => got.at(-1) === 6))
      for (const { got } of [late, ...others]) assert.deepEqual(got, [5, 6])
    })
  }

  it('who gets a batch says nothing of it to the others', async () => {
    const all = await start(3)
    withoutOffers(all)
    const [leader, ...others] = all
    assert.ok(leader !== undefined)
    await connect(all)
    await eventually('there is a mesh', () =>
      others.every(
        ({ host }) => (Reflect.get(host.gossip, 'mesh') as Map<string, ReadonlySet<string>>).get(topic)?.size === 2,
      ),
    )
    let said = 0
    for (const { host } of others) Reflect.set(host.gossip, 'sendIDontWants', () => said++)
    assert.equal(typeof Reflect.get(leader.host.gossip, 'sendIDontWants'), 'function')
    leader.gossip.publish(batchOf(leader, 5, 2_000))
    await eventually('all have it', () => others.every(({ got }) => got.length === 1))
    assert.equal(said, 0)
  })

  it('who has it from its publisher passes it on only when it is said again, to whom no link leads from there', async () => {
    const all = await start(3)
    withoutOffers(all)
    const [leader, between, far] = all
    assert.ok(leader !== undefined && between !== undefined && far !== undefined)
    await connect([leader, between])
    await connect([between, far])
    await eventually('both ends are heard', () =>
      [leader, far].every((end) => hears(between, end) && hears(end, between)),
    )
    // What is passed on goes to the mesh, which is made with the next beat.
    await eventually(
      'there is a mesh',
      () => (Reflect.get(between.host.gossip, 'mesh') as Map<string, ReadonlySet<string>>).get(topic)?.size === 2,
    )
    const batch = batchOf(leader, 5)
    leader.gossip.publish(batch)
    await eventually('the next one has it', () => between.got.length === 1)
    await new Promise((resolve) => setTimeout(resolve, 300))
    assert.deepEqual(far.got, [])
    leader.gossip.publish(batch)
    await eventually('the far one has it', () => far.got.length === 1)
    assert.deepEqual(between.got, [5])
  })

  it('one of two connections is closed - every two go on hearing each other', async () => {
    const all = await start(6)
    withoutOffers(all)
    await connect(all, true)
    await linked(all)
    for (const from of all) for (const to of all) if (from.key.peerId < to.key.peerId) from.host.keepOne(to.key.peerId)
    await new Promise((resolve) => setTimeout(resolve, 500))
    // One link after the other, so that no third peer passes anything on.
    for (const [at, from] of all.entries()) {
      await eventually(
        `peer ${at} has a stream to everybody`,
        () => (Reflect.get(from.host.gossip, 'streamsOutbound') as Map<string, unknown>).size === 5,
      )
    }
    await linked(all)
    for (const [at, from] of all.entries()) from.gossip.publish(batchOf(from, 10 + at))
    await eventually('everybody has heard everybody', () => all.every(({ got }) => got.length === 5))
  })

  it('a peer that missed much - gets it, and hears what comes after', async () => {
    const all = await start(6)
    const [leader, late, ...others] = all
    assert.ok(leader !== undefined && late !== undefined)
    await connect([leader, ...others])
    await linked([leader, ...others])
    // Offers end after three seconds, in which a busy machine may not connect anybody.
    Object.assign(Reflect.get(leader.host.gossip, 'mcache') as object, { shift: () => undefined })
    // They are made to those only to whom not everything is sent anyway, which the late one would ask for at a moment
    // of its own.
    Object.assign(Reflect.get(late.host.gossip, 'opts') as object, { D: 0, Dlo: 0, Dout: 0 })
    for (let first = 1; first <= 20; first++) leader.gossip.publish(batchOf(leader, first, 40_000))
    await eventually('the others have it', () => others.every(({ got }) => got.length === 20))
    await connect([leader, late])
    await eventually('the late one has all of it', () => late.got.length === 20)
    leader.gossip.publish(batchOf(leader, 21))
    await eventually('it hears the next', () => late.got.includes(21))
  })

  it('sixteen peers behind one address - all go on being heard', async () => {
    const [hub, ...others] = await start(16)
    assert.ok(hub !== undefined)
    for (const other of others) await connect([hub, other])
    await eventually('the hub knows who listens', () => others.every((other) => hears(hub, other) && hears(other, hub)))
    // Points are given with each heartbeat.
    await new Promise((resolve) => setTimeout(resolve, gossipBeatMs + 500))
    hub.gossip.publish(batchOf(hub, 1))
    await eventually('everybody hears the hub', () => others.every(({ got }) => got.includes(1)))
    for (const [at, other] of others.entries()) other.gossip.publish(batchOf(other, 10 + at))
    await eventually('the hub hears everybody', () => hub.got.length === 15)
  })
})
