// A guest that leaves: what it asks of full peers, on a real peer of a cluster of one and the fake API.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import type { DrainRequest } from '../../../node/control/routes.ts'
import type { PeerId } from '../../../protocol/base/ids.ts'
import { createClient } from '../../../node/client/client.ts'
import { nodes, pods } from '../../../node/client/resource-types.ts'
import { noFullPeer, peerHoldsVolumes } from '../../../node/control/errors.ts'
import { drainGuest, guestFarewells, leaveAsGuest } from '../../../node/guests/guest-leaving.ts'
import { createPeerKey } from '../../../node/identity/peer-key.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { type RemovalDeps, removePeer } from '../../../node/peer/joining/removal.ts'
import { nameKeyOf, peerKeyOf, putJson, readPeers } from '../../../node/peer/records.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { FakeApi } from '../../support/api/fake-api.ts'
import { TestCluster } from '../../support/peer/peers.ts'

const newId = async (): Promise<PeerId> => (await createPeerKey()).peerId

const podPath = '/api/v1/namespaces/default/pods/a'

describe('guests / guest leaving', () => {
  const cluster = new TestCluster()
  const clock = systemClock()
  let manage: RemovalDeps
  let api: FakeApi
  let answer: ReturnType<typeof guestFarewells>
  let events: string[]
  let guest: PeerId
  before(async () => {
    const { store, peer } = await cluster.init('ant')
    await cluster.leader()
    manage = { store, clock, commit: peer.agreed.commit.bind(peer.agreed), voters: () => peer.voters() }
  })
  after(() => cluster.end())
  afterEach(async () => {
    if (names().includes('dog')) await removePeer(manage, 'dog')
  })
  beforeEach(async () => {
    guest = await newId()
    const record = { peer: guest, name: 'dog', role: 'guest', zone: '', addresses: [] }
    await manage.commit(
      { conditions: [], writes: [putJson(peerKeyOf(guest), record), putJson(nameKeyOf('dog'), guest)] },
      5_000,
    )
    events = []
    api = new FakeApi()
    api.put('/api/v1/nodes', { metadata: { name: 'dog' }, spec: {} } as never)
    api.put('/api/v1/namespaces/default/pods', {
      metadata: { name: 'a', namespace: 'default' },
      spec: { nodeName: 'dog', containers: [] },
      status: {},
    } as never)
    answer = guestFarewells(createClient(api), manage)
  })

  /** A guest whose questions reach the full peer, until none does. */
  const leave = (
    isForced = false,
    from: PeerId = guest,
    reaches = (): boolean => true,
    removed = (): boolean => false,
  ): Promise<void> =>
    leaveAsGuest(
      {
        peer: {
          identity: { file: { name: 'dog' } } as never,
          removed,
          askFullPeer: async (frame) => {
            const reply = reaches() ? await answer(from, frame) : undefined
            // As the guest's kubelet ends it.
            if (api.get<Pod>(podPath)?.metadata.deletionTimestamp !== undefined) api.remove(podPath)
            return reply === undefined ? { why: 'nobody' } : { frame: reply }
          },
        },
        kubelet: {
          dismiss: () => Promise.resolve(void events.push('dismissed')),
          stop: () => Promise.resolve(void events.push('stopped')),
        },
        clock,
      },
      isForced,
    )
  const names = (): readonly string[] => readPeers(manage.store).map(({ name }) => name)

  it('its Pods end first, then its kubelet, then Node and record go', async () => {
    await leave()
    deepEqual(events, ['dismissed', 'stopped'])
    deepEqual((await createClient(api).resource(pods).list()).items, [])
    deepEqual((await createClient(api).resource(nodes).list()).items, [])
    deepEqual(names(), ['ant'])
  })
  it('stays with volumes that nobody else has, unless it is forced', async () => {
    const volume = {
      metadata: { name: 'v' },
      spec: {
        claimRef: { namespace: 'default', name: 'data' },
        local: { path: '/x' },
        nodeAffinity: {
          required: {
            nodeSelectorTerms: [
              { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['dog'] }] },
            ],
          },
        },
      },
    }
    api.put('/api/v1/persistentvolumes', volume as never)
    await rejects(leave(), peerHoldsVolumes.is)
    deepEqual(events, [])
    equal((await createClient(api).resource(nodes).get('dog')).spec?.unschedulable, undefined)
    await leave(true)
    deepEqual(names(), ['ant'])
  })
  it('says that nobody answers, and changes nothing', async () => {
    await rejects(
      leave(false, guest, () => false),
      noFullPeer.is,
    )
    deepEqual([events, names()], [[], ['ant', 'dog']])
  })
  it('goes on where it was when a full peer died in between', async () => {
    let asked = 0
    await rejects(
      leave(false, guest, () => ++asked === 1),
      noFullPeer.is,
    )
    await leave()
    deepEqual(names(), ['ant'])
  })
  it('has left also if the last answer never came', async () => {
    let asked = 0
    await leave(
      false,
      guest,
      () => names().includes('dog'),
      () => !names().includes('dog') && ++asked > 2,
    )
    deepEqual(names(), ['ant'])
  })
  it('has a full peer drain it, and does not take the answer of an older one for a complete drain', async () => {
    const asking = (reply: (frame: Uint8Array) => Promise<Uint8Array | undefined>, step: DrainRequest['step']) =>
      drainGuest(
        { askFullPeer: async (frame) => ({ frame: (await reply(frame)) ?? Buffer.from('unknown') }) },
        { step },
      )
    await asking((frame) => answer(guest, frame), 'proceed')
    const { waits } = await asking((frame) => answer(guest, frame), 'proceed')
    equal(waits?.[0]?.what, 'Pod default/a to stop')
    const older = () => Promise.resolve(undefined)
    deepEqual(await asking(older, 'check'), {})
    await rejects(asking(older, 'proceed'), noFullPeer.is)
  })
  it('takes nobody out but who asks, and only guests', async () => {
    const { peer = '' } = readPeers(manage.store).find(({ name }) => name === 'ant') ?? {}
    for (const from of [peer, await newId()]) await leave(false, from)
    deepEqual(names(), ['ant', 'dog'])
    equal(await answer(guest, Buffer.from('{"what":"look"}')), undefined)
  })
})
