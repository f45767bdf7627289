// What a peer does not take anybody's word for: that its cluster was recovered, that it was removed, and that it should
// recover the cluster itself. The one who says so is a witness, a member that holds no state, played by whoever has its
// key.
import { strict as assert } from 'node:assert'
import type { Stream } from '@libp2p/interface'
import { silentLogger, type Logger } from '../../../../node/base/logger.ts'
import type { PeerKey } from '../../../../node/identity/peer-key.ts'
import { joinFrames } from '../../../../node/peer/wire/frames.ts'
import { gossipTopic } from '../../../../node/peer/wire/gossip.ts'
import { Host } from '../../../../node/peer/wire/host.ts'
import { messageProtocol } from '../../../../node/peer/wire/lanes.ts'
import { questionProtocol } from '../../../../node/peer/wire/questions.ts'
import { Trust } from '../../../../node/peer/wire/trust.ts'
import { initCluster } from '../../../../node/peer/joining/new-cluster.ts'
import { joinCluster } from '../../../../node/peer/joining/join.ts'
import { highestLevel } from '../../../../node/peer/limits.ts'
import { encodeQuestion } from '../../../../node/peer/recovery/sight.ts'
import { agreedLevel } from '../../../../node/peer/writes/feature-levels.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { createMetrics } from '../../../../node/telemetry/metrics.ts'
import { provenLevel } from '../../../../protocol/base/levels.ts'
import { eventually } from '../../../support/eventually.ts'
import { TestCluster, type TestPeer } from '../../../support/peer/peers.ts'

describe('peer / recovery / hearsay', function () {
  this.timeout(60_000)
  const metrics = createMetrics()
  const said: string[] = []
  const logger: Logger = {
    ...silentLogger,
    child: () => logger,
    warn: (message) => {
      said.push(message)
    },
  }
  const cluster = new TestCluster({ metrics, logger })
  let liar: Host
  const heard: Stream[] = []
  let wit: { readonly key: PeerKey; readonly certificate: string }
  let ant: TestPeer

  before(async () => {
    ant = await cluster.init('ant')
    await cluster.join('bee', 'ant')
    const { peer } = await cluster.join('wit', 'ant', 'witness')
    wit = { key: peer.identity.key, certificate: peer.identity.node.certificate }
    await eventually('three voters', () => ant.peer.status()?.configuration.voters.length === 3)
    await eventually('the level', () => agreedLevel(ant.store) === highestLevel)
    await cluster.stop('wit')
    const { authority, file } = ant.peer.identity
    liar = await Host.create(new Trust(authority, [ant.peer.peerId], []), {
      key: wit.key.key,
      listen: ['/ip4/127.0.0.1/tcp/0'],
      topic: gossipTopic(file),
    })
    await liar.handle(messageProtocol, (_from, stream) => {
      heard.push(stream)
    })
  })
  after(async () => {
    await liar.stop()
    await cluster.end()
  })

  const refused = async (reason: string): Promise<number> =>
    Number(new RegExp(`shoal_peer_refused_total\\{reason="${reason}"\\} (\\d+)`).exec(await metrics.text())?.[1] ?? 0)
  const open = (protocol: string): Promise<Stream> => liar.open(ant.peer.peerId, ant.peer.addresses(), protocol)
  const goesOn = async (): Promise<void> => {
    assert.ok(cluster.peers.has('ant'))
    assert.equal(ant.peer.identity.file.incarnation, 1)
    assert.equal(ant.peer.removed(), false)
    const write = {
      kind: 'put',
      key: `/registry/core/configmaps/default/${Math.random()}`,
      value: Buffer.from('{"metadata":{}}'),
      terminating: false,
    } as const
    assert.equal((await ant.peer.agreed.commit({ conditions: [], writes: [write] }, 10_000)).kind, 'applied')
  }

  it('a newer incarnation that nobody proves is not taken, nor offered', async () => {
    const before = await refused('otherIncarnation')
    const { cluster: name } = ant.peer.identity.file
    const left = [{ incarnation: 1, leftMs: Date.now() + 86_400_000 }]
    await eventually('it was heard', async () => {
      const stream = await open(messageProtocol)
      stream.send(
        joinFrames([
          Buffer.from(
            JSON.stringify({ version: 1, cluster: name, incarnation: 2 ** 20 + 7, left, certificate: wit.certificate }),
          ),
        ]),
      )
      await eventually('the stream is refused', () => stream.status !== 'open')
      return (await refused('otherIncarnation')) > before
    })
    await goesOn()
    assert.equal(ant.peer.survivors.sight().refused, undefined)
  })

  it('a witness that says "you were removed" ends nothing', async () => {
    await open(messageProtocol)
    await eventually('the peer speaks to it', () => heard.length > 0)
    for (const stream of heard)
      if (stream.status === 'open') stream.send(joinFrames([Buffer.from('{"refused":"removed"}')]))
    await eventually('it was heard', () => said.some((line) => line.includes('says that this peer was removed')))
    await goesOn()
  })

  it('a witness cannot order a recovery, also when there is no majority', async () => {
    await cluster.stop('bee')
    await eventually('the loss is noticed', () => !ant.peer.agreed.quorum())
    const stream = await open(questionProtocol)
    const answers: Uint8Array[] = []
    stream.addEventListener('message', (event) => {
      answers.push(event.data.subarray())
    })
    stream.send(joinFrames([encodeQuestion({ kind: 'recover', incarnation: 1 })]))
    await eventually('an answer', () => answers.length > 0)
    assert.match(Buffer.concat(answers).toString(), /witness/)
    assert.equal(cluster.recovering.size, 0)
  })
})

describe('peer / recovery / before the proofs', function () {
  this.timeout(60_000)
  const cluster = new TestCluster()
  after(() => cluster.end())

  it('a recovery by a build that signed none is followed by those who knew no other builds', async () => {
    const about = { addresses: [], hosts: [], zone: '' }
    const before = provenLevel - 1
    await initCluster(cluster.directory('ant'), { ...about, name: 'ant' }, systemClock())
    await cluster.start('ant', before)
    await joinCluster(
      cluster.directory('bee'),
      await cluster.invite('ant'),
      { ...about, name: 'bee', featureLevel: before },
      systemClock(),
    )
    const bee = await cluster.start('bee', before)
    await bee.peer.agreed.barrier(10_000)
    await eventually('the level before', () => agreedLevel(bee.store) === before)
    await cluster.kill('bee')
    await cluster.recover('ant')
    await cluster.stop('ant')
    const { file } = cluster.directory('ant').read()
    assert.ok(file.left[0]?.proof !== undefined)
    cluster
      .directory('ant')
      .writeClusterFile({ ...file, left: file.left.map(({ incarnation, leftMs }) => ({ incarnation, leftMs })) })
    await cluster.start('ant')
    await cluster.start('bee')
    await eventually(
      'it follows',
      () => cluster.peers.get('bee')?.peer.identity.file.incarnation === file.incarnation,
      20_000,
    )
    await Promise.all(cluster.restarts)
  })
})
