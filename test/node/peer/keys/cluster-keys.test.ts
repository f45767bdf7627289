// The cluster's keys lie sealed from the first moment, are sealed anew when the voters change, and a peer that cannot open
// them has others sign. What is signed is checked with the public half alone.
import { strict as assert } from 'node:assert'
import { X509Certificate } from 'node:crypto'
import type { Write } from '../../../../protocol/message/transaction.ts'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { createCsr } from '../../../../node/identity/certificates.ts'
import { createAuthority, createPrivateKeyPem, createTokenKey } from '../../../../node/identity/ca.ts'
import { tokenIssuer, Tokens } from '../../../../node/identity/tokens.ts'
import { ClusterKeys, sealingDue, openersOf } from '../../../../node/peer/keys/cluster-keys.ts'
import { keysNotReplaced, noSigner } from '../../../../node/peer/errors.ts'
import { initCluster } from '../../../../node/peer/joining/new-cluster.ts'
import { authorityKey, parseObject, tokenKeyKey } from '../../../../node/peer/records.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { memoryStore } from '../../../support/peer/memory-store.ts'
import { eventually } from '../../../support/eventually.ts'
import { TestCluster, type TestPeer } from '../../../support/peer/peers.ts'

const boxesOf = ({ store }: TestPeer, key: string): readonly string[] => Object.keys(Object(parseObject(store.get(key)?.value)?.['boxes'])).sort()
const tokensOf = ({ peer }: TestPeer): Tokens => new Tokens({
  clock: systemClock(), keys: () => peer.keys.tokenVerifiers(), sign: (keyId, input) => peer.signing.token(keyId, input),
  random: { uid: () => 'id' }, uidOf: () => 'u1',
})

describe('peer / cluster keys', function () {
  this.timeout(60_000)
  const cluster = new TestCluster({ maxVoters: 1 })
  before(async () => {
    await cluster.init('ant')
    await cluster.join('bee', 'ant')
    await cluster.join('cat', 'bee')
    for (const { peer } of cluster.peers.values()) await peer.agreed.barrier(10_000)
  })
  after(() => cluster.end())

  it('are for voters and learners, but not for witnesses', () => {
    assert.deepEqual(openersOf({ voters: ['a', 'b', 'w'], learners: ['c'], witnesses: ['w'] }), ['a', 'b', 'c'])
    assert.equal(sealingDue({ a: '', b: '' }, ['b', 'a']), false)
    assert.equal(sealingDue({ a: '', b: '' }, ['a']), true)
    assert.equal(sealingDue({ a: '', b: '' }, ['a', 'c']), true)
    // A state that is not here yet names nobody: nothing is sealed to nobody.
    assert.equal(sealingDue({ a: '' }, []), false)
  })

  it('lie nowhere as they are, on no peer and not in the first transaction', async () => {
    const ox = new TestCluster()
    await initCluster(ox.directory('ox'), { name: 'ox', addresses: [], hosts: [], zone: '' }, systemClock())
    assert.doesNotMatch(ox.directory('ox').firstTransaction() ?? '', /PRIVATE/)
    await ox.end()
    for (const { store } of cluster.peers.values()) {
      for (const item of store.range('/shoal/').items) assert.doesNotMatch(Buffer.from(item.value).toString(), /PRIVATE/, item.key)
    }
  })

  it('only the voter opens what signs; every full peer has the data key', async () => {
    const [ant, bee, cat] = ['ant', 'bee', 'cat'].map((name) => cluster.get(name))
    assert.ok(ant !== undefined && bee !== undefined && cat !== undefined)
    await eventually('one opener', () => boxesOf(bee, authorityKey).join() === ant.peer.peerId && boxesOf(bee, tokenKeyKey).join() === ant.peer.peerId)
    assert.notEqual(ant.peer.keys.authority(), undefined)
    for (const mirror of [bee, cat]) {
      assert.equal(mirror.peer.keys.authority(), undefined)
      assert.equal(mirror.peer.keys.authorityCertificate(), mirror.peer.identity.authority)
      assert.deepEqual(mirror.peer.keys.dataKey(), ant.peer.keys.dataKey())
    }
    assert.equal(ant.peer.keys.dataKey()?.length, 32)
  })

  it('a mirror has the voter sign: tokens that all verify, an administrator, and certificates of members alone', async () => {
    const bee = cluster.get('bee')
    const account: Write = { kind: 'put', key: '/registry/core/serviceaccounts/team/robot', value: Buffer.from('{"metadata":{"uid":"u1"}}'), terminating: false }
    await bee.peer.agreed.commit({ conditions: [], writes: [account] }, 10_000)
    const issued = await tokensOf(bee).issue({ namespace: 'team', name: 'robot', uid: 'u1' }, [tokenIssuer], 600)
    for (const each of cluster.peers.values()) {
      assert.equal((await tokensOf(each).verify(issued?.token ?? '', [tokenIssuer]))?.user.name, 'system:serviceaccount:team:robot')
    }
    const csr = await createCsr(createPrivateKeyPem())
    const admin = new X509Certificate(await bee.peer.signing.administrator(csr))
    assert.match(admin.subject, /O=system:masters/)
    assert.ok(admin.verify(new X509Certificate(bee.peer.identity.authority).publicKey))
    const own = { peer: bee.peer.peerId, hosts: [], nodeCsr: csr, servingCsr: csr }
    assert.match((await bee.peer.signing.node({ ...own, name: 'bee' })).node, /BEGIN CERTIFICATE/)
    await assert.rejects(bee.peer.signing.node({ ...own, name: 'ant' }), noSigner.is)
    const [keyId] = bee.peer.keys.tokenVerifiers().map((verifier) => verifier.keyId)
    assert.equal(await bee.peer.signing.token(keyId ?? '', 'e30.e30'), undefined)
  })

  it('are not replaced by who does not know them, as a witness', async () => {
    const { peer, store } = cluster.get('ant')
    const commit = peer.agreed.commit.bind(peer.agreed)
    const stranger = new ClusterKeys({ store: memoryStore({ clock: systemClock(), metrics: noMetrics }), logger: silentLogger, commit }, peer.identity.key, peer.identity.file.cluster)
    await assert.rejects(stranger.replace(Date.now()), keysNotReplaced.is)
    assert.equal(parseObject(store.get(authorityKey)?.value)?.['certificate'], peer.identity.authority)
  })

  it('can be those of a cluster that is gone, and the ones before go on to count', async () => {
    const { peer } = cluster.get('ant')
    const before = { authority: peer.keys.authorityCertificate() ?? '', token: peer.keys.tokenVerifiers()[0] }
    const lost = { authority: await createAuthority('gone', Date.now()), token: createTokenKey() }
    await peer.keys.replace(Date.now(), lost)
    assert.deepEqual(peer.keys.authority(), lost.authority)
    assert.ok(peer.keys.authorities()?.includes(before.authority))
    assert.deepEqual(peer.keys.tokenVerifiers(), [{ keyId: lost.token.keyId, publicKey: lost.token.publicKey }, before.token])
    assert.equal(peer.keys.tokenPrivateKey(lost.token.keyId), lost.token.privateKey)
    // Nobody noted here what they have signed for people.
    assert.equal(peer.keys.notesIssued(), false)
  })

  it('without the voter nobody signs, and that is said', async () => {
    await cluster.kill('ant')
    const { peer } = cluster.get('cat')
    await assert.rejects(peer.signing.administrator(await createCsr(createPrivateKeyPem())), noSigner.is)
    assert.equal(await tokensOf(cluster.get('cat')).issue({ namespace: 'team', name: 'robot', uid: 'u1' }, [tokenIssuer], 600), undefined)
  })
})

describe('peer / cluster keys / voters change', function () {
  this.timeout(60_000)
  const cluster = new TestCluster()
  after(() => cluster.end())

  it('are sealed to each new voter, and survive the first', async () => {
    await cluster.init('ant')
    await cluster.join('bee', 'ant')
    const bee = cluster.get('bee')
    await eventually('the standby can open them', () => bee.peer.keys.authority() !== undefined)
    await cluster.join('cat', 'bee')
    await eventually('three openers', () => boxesOf(bee, authorityKey).length === 3 && boxesOf(bee, tokenKeyKey).length === 3)
    await eventually('three voters', () => bee.peer.status()?.configuration.voters.length === 3)
    const before = bee.peer.keys.authority()?.privateKey
    await cluster.kill('ant')
    await bee.peer.agreed.barrier(10_000)
    await cluster.join('dog', 'cat')
    assert.equal(bee.peer.keys.authority()?.privateKey, before)
    await cluster.get('dog').peer.agreed.barrier(10_000)
    assert.deepEqual(cluster.get('dog').peer.keys.dataKey(), bee.peer.keys.dataKey())
  })
})
