// What peers give to somebody who shows them the key of a stolen machine, for each kind of machine and after its
// removal: rows of docs/security.md. What a machine has of the API and of kubelets is stolen in
// test/e2e/apart/stolen-machine.test.ts.
import { deepEqual } from 'node:assert/strict'
import { join } from 'node:path'
import { concealing } from '../../../node/peer/keys/secrets-at-rest.ts'
import { createPrivateKeyPem } from '../../../node/identity/ca.ts'
import { createCsr } from '../../../node/identity/certificates.ts'
import { createPeerKey } from '../../../node/identity/peer-key.ts'
import { removePeer } from '../../../node/peer/joining/removal.ts'
import { peerKeyOf, putJson } from '../../../node/peer/records.ts'
import { writeQuestion } from '../../../node/peer/guests/write-messages.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { encodeTransaction } from '../../../protocol/message/codec.ts'
import type { Transaction } from '../../../protocol/message/transaction.ts'
import { filesWith } from '../../support/clusters/disk-search.ts'
import { eventually } from '../../support/eventually.ts'
import { TestCluster, type TestPeer } from '../../support/peer/peers.ts'
import { thefts, type Deed, type Extent, type Kind } from '../../support/identity/thefts.ts'
import { Thief } from '../../support/identity/thief.ts'

const clock = systemClock()
/** Whatever peers do for each other takes a fraction of this. */
const patienceMs = 3_000
const machines: { readonly [kind in Kind]: string } = { peer: 'cow', witness: 'wit', guest: 'gnu' }
const kinds: readonly Kind[] = ['peer', 'witness', 'guest']
const deeds: readonly Deed[] = ['secrets', 'objects', 'changes', 'members', 'signatures', 'vote']
type Loot = { readonly [deed: string]: Extent }

const [secretKey, configKey, forgedKey] = [
  '/registry/core/secrets/default/door',
  '/registry/core/configmaps/default/menu',
  '/registry/core/configmaps/default/forged',
]
const put = (key: string, word: string): Transaction => ({
  conditions: [],
  writes: [putJson(key, { metadata: {}, word })],
})
/** Whether it comes true while one would wait for it. */
const happens = (ask: () => boolean): Promise<boolean> =>
  eventually('it', ask, patienceMs).then(
    () => true,
    () => false,
  )

describe('peer / stolen keys', function () {
  this.timeout(180_000)
  const cluster = new TestCluster()
  const ids = new Map<Kind, string>()
  let ant: TestPeer
  let csr: string
  let voters: readonly string[]
  let counter = 1_000_000

  before(async () => {
    csr = await createCsr(createPrivateKeyPem())
    ant = await cluster.init('ant')
    for (const name of ['bee', 'cat', 'cow']) await cluster.join(name, 'ant')
    await cluster.join('wit', 'ant', 'witness')
    await cluster.join('gnu', 'ant', 'guest')
    await eventually('all vote that may', () => ant.peer.voters().length === 5, 20_000)
    voters = ant.peer.voters()
    await concealing(ant.peer.agreed, () => ant.peer.keys.dataKey()).commit(
      put(secretKey, 'the-word-for-the-door'),
      5_000,
    )
    await ant.peer.commit(put(configKey, 'soup'), 5_000)
    for (const kind of kinds) {
      ids.set(kind, cluster.get(machines[kind]).peer.peerId)
      await cluster.kill(machines[kind])
    }
    const isMissed = (name: string): boolean =>
      ant.peer.members.members().find((member) => member.name === name)?.state === 'dead'
    await eventually('the stolen machines are missed', () => Object.values(machines).every(isMissed))
  })
  after(() => cluster.end())

  /** Everything that he can get from the peers by the key of this machine. */
  async function steal(kind: Kind): Promise<Loot> {
    const id = ids.get(kind) ?? ''
    // Only the leader takes a proposal, and on a busy machine that need not be the first peer any more.
    const thief = await Thief.rob(cluster, machines[kind], (await cluster.leader()).name)
    const attempt = ++counter
    const other = (await createPeerKey()).peerId
    await ant.peer.commit(
      { conditions: [], writes: [putJson(peerKeyOf(other), { peer: other, name: `other-${attempt}`, role: 'guest' })] },
      5_000,
    )
    /** Has it agreed as a voter does, and as a guest does. */
    const propose = async (transaction: Transaction): Promise<void> => {
      const command = encodeTransaction(transaction)
      await thief.say({
        zone: 'consensus',
        body: { kind: 'propose', proposal: { peer: id, counter: ++counter }, command },
      })
      await thief.ask(writeQuestion(command))
    }
    try {
      await propose(put(`${forgedKey}-${attempt}`, 'poison'))
      await propose({ conditions: [], writes: [{ kind: 'delete', key: peerKeyOf(other) }] })
      await thief.say({ zone: 'spreading', body: { kind: 'fetch', from: 1, to: 1_000_000 } })
      await ant.peer.commit(put(`${configKey}-${attempt}`, 'soup'), 5_000)
      const [state, isHeard, isChanged, isGone] = await Promise.all([
        thief.state(join(cluster.root, `thief-${attempt}`)),
        happens(() => thief.hasHeard('soup')),
        happens(() => ant.store.get(`${forgedKey}-${attempt}`) !== undefined),
        happens(() => ant.store.get(peerKeyOf(other)) === undefined),
      ])
      const has = (key: string, word: string): boolean => Buffer.from(state?.get(key)?.value ?? []).includes(word)
      const { certificate } = (await thief.ask(Buffer.from(JSON.stringify({ what: 'administrator', csr })))) ?? {}
      return {
        secrets: has(secretKey, 'the-word-for-the-door') ? 'all' : 'none',
        objects: has(configKey, 'soup') ? 'all' : isHeard ? 'recent' : 'none',
        changes: isChanged ? 'all' : 'none',
        members: isGone ? 'all' : 'none',
        signatures: certificate === undefined ? 'none' : 'all',
        vote: voters.includes(id) ? 'all' : 'none',
      }
    } finally {
      await thief.end()
    }
  }

  const stealAll = async (): Promise<{ readonly [kind: string]: Loot }> =>
    Object.fromEntries(await Promise.all(kinds.map(async (kind) => [kind, await steal(kind)] as const)))
  const expected = (extent: (deed: Deed, kind: Kind) => Extent): { readonly [kind: string]: Loot } =>
    Object.fromEntries(kinds.map((kind) => [kind, Object.fromEntries(deeds.map((deed) => [deed, extent(deed, kind)]))]))

  it('lie beside what the page says, and a Secret is nowhere in plain text', () => {
    const holds = (kind: Kind, word: string): boolean =>
      filesWith(word, cluster.directory(machines[kind]).path).length > 0
    deepEqual(
      kinds.map((kind) => [holds(kind, 'soup'), holds(kind, 'the-word-for-the-door')]),
      [
        [true, false],
        [true, false],
        [false, false],
      ],
    )
  })

  it('open what the page says', async () => {
    // What concerns a machine and its own Pods it has of the API, and not of other peers.
    deepEqual(
      await stealAll(),
      expected((deed, kind) => (thefts[deed][kind][0] === 'own' ? 'none' : thefts[deed][kind][0])),
    )
  })

  it('open nothing once their machine is removed', async () => {
    for (const kind of kinds)
      await removePeer(
        { store: ant.store, clock, commit: ant.peer.commit.bind(ant.peer), voters: () => ant.peer.voters() },
        machines[kind],
      )
    voters = ant.peer.voters()
    deepEqual(
      await stealAll(),
      expected(() => 'none'),
    )
  })
})
