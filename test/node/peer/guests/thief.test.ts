// What whoever stole a guest's disk hears from a full peer if he speaks with programs of his own: that the guest
// belongs to the cluster, the table, and nothing else of the state.
import { strict as assert } from 'node:assert'
import type { PeerIdentity } from '../../../../node/peer/data-directory.ts'
import { tableQuestion } from '../../../../node/peer/guests/table-messages.ts'
import { writeQuestion } from '../../../../node/peer/guests/write-messages.ts'
import { joinCluster } from '../../../../node/peer/joining/join.ts'
import { parseObject } from '../../../../node/peer/records.ts'
import { joinFrames } from '../../../../node/peer/wire/frames.ts'
import { gossipTopic } from '../../../../node/peer/wire/gossip.ts'
import { Host } from '../../../../node/peer/wire/host.ts'
import { messageProtocol } from '../../../../node/peer/wire/lanes.ts'
import { questionProtocol } from '../../../../node/peer/wire/questions.ts'
import { Conversation } from '../../../../node/peer/wire/streams.ts'
import { Trust } from '../../../../node/peer/wire/trust.ts'
import { agreedLevel } from '../../../../node/peer/writes/feature-levels.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { guestLevel } from '../../../../protocol/base/levels.ts'
import { encodeTransaction } from '../../../../protocol/message/codec.ts'
import type { Transaction } from '../../../../protocol/message/transaction.ts'
import { eventually } from '../../../support/eventually.ts'
import { oneDay, TestCluster, type TestPeer } from '../../../support/peer/peers.ts'

const clock = systemClock()
const secret: Transaction = {
  conditions: [],
  writes: [{ kind: 'put', key: '/registry/core/secrets/default/one', value: Buffer.from('{}'), terminating: false }],
}

describe('peer / guests / a thief', function () {
  this.timeout(60_000)
  const cluster = new TestCluster()
  let ant: TestPeer
  let stolen: PeerIdentity
  let host: Host
  let topic: string
  before(async () => {
    ant = await cluster.init('ant')
    await eventually('the level', () => agreedLevel(ant.store) >= guestLevel)
    stolen = await joinCluster(
      cluster.directory('gnu'),
      await cluster.invite('ant', { ...oneDay, role: 'guest' }),
      { name: 'gnu', addresses: [], hosts: [], zone: '' },
      clock,
    )
    topic = gossipTopic(stolen.file)
    host = await Host.create(new Trust(stolen.authority, [ant.peer.peerId], []), {
      key: stolen.key.key,
      listen: ['/ip4/127.0.0.1/tcp/0'],
      topic,
    })
  })
  after(async () => {
    await host.stop()
    await cluster.end()
  })

  const ask = async (question: object | Uint8Array): Promise<Uint8Array> => {
    const conversation = new Conversation(
      await host.open(ant.peer.peerId, ant.peer.addresses(), questionProtocol),
      clock,
      64 * 1024,
    )
    await conversation.write(question instanceof Uint8Array ? question : Buffer.from(JSON.stringify(question)), 5_000)
    const answer = await conversation.read(5_000)
    await conversation.close()
    return answer
  }

  it('is a member, and hears no entry, batch or snapshot', async () => {
    const { cluster: id, incarnation } = stolen.file
    let heard = 0
    host.gossip.addEventListener('message', () => {
      heard++
    })
    host.gossip.subscribe(topic)
    const stream = await host.open(ant.peer.peerId, ant.peer.addresses(), messageProtocol)
    // He says that he is a full peer, too.
    stream.send(
      joinFrames([
        Buffer.from(
          JSON.stringify({ version: 1, cluster: id, incarnation, role: 'peer', certificate: stolen.node.certificate }),
        ),
      ]),
    )
    for (const protocol of ['/shoal/snapshot/1', '/shoal/batch/1']) {
      const refused = await host.open(ant.peer.peerId, [], protocol)
      await eventually('the stream is refused', () => refused.status !== 'open')
    }
    await ant.peer.commit(secret, 10_000)
    assert.equal(stream.status, 'open')
    assert.equal(heard, 0)
    assert.deepEqual(host.gossip.getSubscribers(topic), [])
  })

  it('gets the table, and neither keys nor objects by it', async () => {
    const answer = Buffer.from(await ask(tableQuestion([]))).toString()
    assert.ok(answer.includes('"gnu') || answer.includes('\\"gnu'))
    assert.ok(!answer.includes('boxes') && !answer.includes('/shoal/keys/data/') && !answer.includes('/registry/'))
  })

  it('has nothing signed for others, nothing written but of the guest, and orders nothing', async () => {
    for (const question of [
      { what: 'administrator', csr: '' },
      { what: 'token', keyId: '', input: '' },
      { what: 'state' },
      { kind: 'recover', incarnation: 1 },
    ]) {
      assert.match(String(parseObject(await ask(question))?.['refused']), /gnu may not ask for this/)
    }
    const index = ant.store.appliedIndex()
    assert.deepEqual(parseObject(await ask(writeQuestion(encodeTransaction(secret)))), { refused: 'overloaded' })
    assert.equal(ant.store.appliedIndex(), index)
    assert.equal(cluster.recovering.size, 0)
  })
})
