// What the control socket of a member answers, on a real peer of a cluster of one.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { createReadStream, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { mock } from 'node:test'
import { Storage } from '../../../node/apiserver/storage.ts'
import { CredentialRecords } from '../../../node/apiserver/team/credential-records.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import type { ClusterStatus } from '../../../node/base/control.ts'
import { createClient } from '../../../node/client/client.ts'
import { Informers } from '../../../node/client/informers.ts'
import { nodes, services } from '../../../node/client/resource-types.ts'
import { ClusterAccess } from '../../../node/control/cluster-access.ts'
import { type MemberParts, memberRoutes } from '../../../node/control/control-routes.ts'
import type { ControlRoutes } from '../../../node/control/control-server.ts'
import { alreadyMember, peerLives, removesItself } from '../../../node/control/errors.ts'
import { invitationUnknown } from '../../../node/identity/errors.ts'
import { putJson, readPeers } from '../../../node/peer/records.ts'
import { agreedLevel } from '../../../node/peer/writes/feature-levels.ts'
import { lastPeer, peerUnknown } from '../../../node/peer/errors.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { ask } from '../../support/cli/control-call.ts'
import { copiedVolume, makeAssignment, makeRepository, makeSnapshot } from '../../support/copies/fixtures.ts'
import { dockerManifest, writeImageArchive } from '../../support/images/image-archive.ts'
import { eventually } from '../../support/eventually.ts'
import { FakeApi } from '../../support/api/fake-api.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { TestCluster } from '../../support/peer/peers.ts'

describe('control / control routes / member', () => {
  const cluster = new TestCluster()
  const timers = new ManualClock()
  const api = new FakeApi()
  let routes: ControlRoutes
  let informers: Informers
  let left = 0
  let parts: MemberParts
  before(async () => {
    const { store, peer } = await cluster.init('ant')
    await cluster.leader()
    await peer.agreed.barrier(5_000)
    const real = systemClock()
    const clock = { wallMs: () => real.wallMs(), bootMs: () => real.bootMs(), after: timers.after.bind(timers) }
    const client = createClient(api)
    informers = new Informers({ client, clock: api.clock, logger: silentLogger })
    const access = new ClusterAccess({ peer, clock, kubeletPort: 10250 })
    access.follow(informers.of(nodes), informers.of(services))
    api.put('/api/v1/nodes', { metadata: { name: 'ant' }, status: { conditions: [{ type: 'Ready', status: 'True' }] } } as never)
    api.put('/api/v1/nodes', { metadata: { name: 'bee' }, status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } } as never)
    informers.start()
    await informers.whenSynced()
    const credentials = new CredentialRecords(new Storage({ store, agreed: peer.agreed, clock }), clock)
    parts = {
      store, peer, access, api: { credentials, transport: () => api }, client, clock,
      manage: { store, clock, commit: peer.agreed.commit.bind(peer.agreed), voters: () => peer.voters() },
      handOverImages: () => Promise.resolve(),
      name: 'ant', host: () => '192.0.2.1', apiPort: 6443,
      archivesDirectory: join(tmpdir(), `shoal-routes-${process.pid}`), leave: () => Promise.resolve(void left++),
    }
    routes = memberRoutes(parts)
  })
  after(async () => {
    rmSync(parts.archivesDirectory, { recursive: true, force: true })
    await informers.stop()
    await cluster.end()
  })

  it('refuses to become a member again', async () => {
    deepEqual(await ask(routes, 'GET /state'), { state: 'member', name: 'ant', pid: process.pid })
    await rejects(ask(routes, 'POST /init'), alreadyMember.is)
    await rejects(ask(routes, 'POST /join'), alreadyMember.is)
  })

  it('tells the status and which Nodes are Ready', async () => {
    const status = (await ask(routes, 'GET /status')) as ClusterStatus
    deepEqual(status.peers.map((peer) => [peer.name, peer.role]), [['ant', 'leader']])
    equal(status.leader, 'ant')
    equal(status.featureLevel, agreedLevel(cluster.get('ant').store))
    deepEqual(await ask(routes, 'GET /ready-nodes'), { ready: ['ant'] })
  })

  it('makes, lists and deletes invitations', async () => {
    const { invitation } = (await ask(routes, 'POST /tokens', { body: { uses: 2, ttlSeconds: 60, role: 'witness' } })) as { readonly invitation: string }
    match(invitation, /^shoal/)
    const [listed, ...more] = (await ask(routes, 'GET /tokens')) as readonly { readonly id: string; readonly usesLeft: number; readonly role: string }[]
    deepEqual([listed?.usesLeft, listed?.role, more.length], [2, 'witness', 0])
    await ask(routes, 'DELETE /tokens/*', { argument: listed?.id ?? '' })
    deepEqual(await ask(routes, 'GET /tokens'), [])
    await rejects(ask(routes, 'DELETE /tokens/*', { argument: 'none' }), invitationUnknown.is)
  })

  it('gives a kubeconfig for the named server, or for this peer', async () => {
    match(String(await ask(routes, 'GET /kubeconfig', { query: 'server=https%3A%2F%2Frelay%3A1' })), /server: https:\/\/relay:1\n/)
    match(String(await ask(routes, 'GET /kubeconfig')), /server: https:\/\/192\.0\.2\.1:6443\n/)
  })

  it('removes no unknown peer, and lets the last one not leave', async () => {
    await rejects(ask(routes, 'DELETE /peers/*', { argument: 'dog' }), peerUnknown.is)
    await rejects(ask(routes, 'DELETE /peers/*', { argument: 'ant', query: 'force=true' }), lastPeer.is)
    await rejects(ask(routes, 'POST /leave'), lastPeer.is)
    timers.advance(60_000)
    equal(left, 0)
  })

  it('removes a live peer only when forced, and never itself; that one may leave then, with nothing to hand over', async () => {
    const { store, peer } = await cluster.join('bee', 'ant')
    await eventually('ant knows bee', () => parts.peer.peers().length === 2)
    await rejects(ask(routes, 'DELETE /peers/*', { argument: 'bee' }), peerLives.is)
    await rejects(ask(routes, 'DELETE /peers/*', { argument: 'ant', query: 'force=true' }), removesItself.is)
    const { authority } = parts.peer.identity
    await ask(routes, 'DELETE /peers/*', { argument: 'bee', query: 'force=true' })
    // They end the invitations that were made before, also those of the next test.
    await eventually('new keys', () => parts.peer.identity.authority !== authority)
    await eventually('bee knows', () => peer.removed())
    await ask(memberRoutes({ ...parts, store, peer, name: 'bee' }), 'POST /leave')
    equal(left, 1)
  })

  it('removes a peer that is gone with the last copy of a lost volume only when forced', async () => {
    await cluster.join('cat', 'ant', 'guest')
    await eventually('ant knows cat', () => parts.peer.members.members().some(({ name }) => name === 'cat'))
    const dead = parts.peer.members.members().map((member) => (member.name === 'cat' ? { ...member, state: 'dead' as const } : member))
    const seen = mock.method(parts.peer.members, 'members', () => dead)
    const volume = copiedVolume({ home: 'lost', assignment: makeAssignment(), record: { repositories: [makeRepository('cat', [makeSnapshot(1)])] } })
    await parts.manage.commit({ conditions: [], writes: [putJson('/registry/core/persistentvolumes/v', volume)] }, 5_000)
    await rejects(ask(routes, 'DELETE /peers/*', { argument: 'cat' }), /cat has data that no other node has: default\/data \(its last copy\)/)
    seen.mock.restore()
    await ask(routes, 'DELETE /peers/*', { argument: 'cat', query: 'force=true' })
    deepEqual(readPeers(parts.store).map(({ name }) => name), ['ant'])
  })

  it('says which peers did not take an image, and why', async () => {
    await rejects(ask(routes, 'POST /images'), /the image archive that was sent could not be loaded: it has neither/)
    const folder = mkdtempSync(join(tmpdir(), 'shoal-sent-'))
    const stream = createReadStream(writeImageArchive(folder, dockerManifest('app:1')))
    deepEqual(await ask(routes, 'POST /images', { stream }), { loaded: [], failed: [{ peer: 'ant', error: 'ant did not respond: its address is not known' }] })
    rmSync(folder, { recursive: true })
  })
})
