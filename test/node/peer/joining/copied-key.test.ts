// A data directory was copied: both machines show one key. The one that lives goes on, the other is told and ends, and
// may take the place once the first is gone. Real sockets and disks; in one process, so all have one IP address.
import { strict as assert } from 'node:assert'
import { cpSync, rmSync } from 'node:fs'
import { silentLogger, type Logger } from '../../../../node/base/logger.ts'
import { joinAnew } from '../../../../node/peer/joining/join-anew.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import type { Transaction } from '../../../../protocol/message/transaction.ts'
import { eventually } from '../../../support/eventually.ts'
import { TestCluster } from '../../../support/peer/peers.ts'

const put = (name: string): Transaction => ({
  conditions: [],
  writes: [
    {
      kind: 'put',
      key: `/registry/core/configmaps/default/${name}`,
      value: Buffer.from('{"metadata":{}}'),
      terminating: false,
    },
  ],
})

describe('peer / joining / a copied key', function () {
  this.timeout(60_000)
  const said: string[] = []
  const logger: Logger = {
    ...silentLogger,
    child: () => logger,
    warn: (message, fields) => {
      said.push(`${message} ${JSON.stringify(fields)}`)
    },
    error: (message, fields) => {
      said.push(`${message} ${JSON.stringify(fields)}`)
    },
  }
  const cluster = new TestCluster({ logger })
  const heard = (words: RegExp): boolean => said.some((line) => words.test(line))
  let id: string

  before(async () => {
    await cluster.init('ant')
    await cluster.join('bee', 'ant')
    await cluster.join('cat', 'ant')
    await eventually('three voters', () => cluster.get('ant').peer.status()?.configuration.voters.length === 3, 20_000)
    id = cluster.get('cat').peer.peerId
    await cluster.stop('cat')
    cpSync(cluster.directory('cat').path, cluster.directory('copy').path, { recursive: true })
    cpSync(cluster.directory('cat').path, cluster.directory('empty').path, { recursive: true })
    rmSync(cluster.directory('empty').log, { recursive: true })
    await cluster.start('cat')
    await eventually('it has a quorum', () => cluster.get('cat').peer.agreed.quorum())
  })
  after(() => cluster.end())

  const lives = async (): Promise<void> => {
    const { peer } = cluster.get('cat')
    assert.equal((await peer.agreed.commit(put(`by-cat-${Math.random()}`), 10_000)).kind, 'applied')
    assert.deepEqual(
      cluster
        .get('ant')
        .peer.peers()
        .filter(({ name }) => name === 'cat')
        .map((record) => record.peer),
      [id],
    )
    assert.equal(peer.removed(), false)
  }

  it('the second machine ends with the reason, the others name both addresses, and the first goes on', async () => {
    await cluster.start('copy')
    await eventually(
      'it ends',
      () =>
        heard(
          /^failed .*another machine, at 127\.0\.0\.1, is using this node's key, so (ant|bee) refused the connection/,
        ),
      20_000,
    )
    await cluster.abandon('copy')
    assert.ok(
      heard(
        /^a machine showed the key of a peer that lives elsewhere .*"address":"127\.0\.0\.1","kept":"127\.0\.0\.1"/,
      ),
    )
    assert.ok(['ant', 'bee'].some((name) => cluster.get(name).peer.copies.of(id)?.kept === '127.0.0.1'))
    await lives()
  })

  it('a copy without a log does not take the place of the first under a new id', async () => {
    assert.equal(
      await joinAnew(
        cluster.directory('empty'),
        { name: '', addresses: ['/ip4/192.0.2.9/tcp/7447'], hosts: [], zone: '' },
        systemClock(),
        logger,
      ),
      false,
    )
    assert.ok(heard(/could not join anew.*another machine, at 127\.0\.0\.1, is using this node's key/))
    await lives()
  })

  it('once the first is gone, the other one is let in', async () => {
    await cluster.kill('cat')
    const { peer } = await cluster.start('copy')
    await eventually('it has a quorum', () => peer.agreed.quorum(), 20_000)
    assert.equal((await peer.agreed.commit(put('by-copy'), 10_000)).kind, 'applied')
  })
})
