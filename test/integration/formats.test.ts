// What users stored opens whole in every later release. `formats/N.tar.gz` is the data directory of a lone peer that
// the first release with format N wrote, and beside it, as `objects.json`, what that release read from it. Nothing may
// ever be changed there; a new format adds an archive (formats/README.md).
import { deepEqual, equal, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { revealing } from '../../node/peer/keys/secrets-at-rest.ts'
import type { TransactionResult } from '../../protocol/message/transaction.ts'
import { TestCluster, type TestPeer } from '../support/peer/peers.ts'

const folder = join(import.meta.dirname, 'formats')
const registry = '/registry/'

/** What users stored, by key: Secrets in plain words, and without what a cluster writes by itself while it runs. */
function objects({ store, peer }: TestPeer, keys: readonly string[]): { readonly [key: string]: unknown } {
  const reader = revealing(store, () => peer.keys.dataKey())
  return Object.fromEntries(
    keys.map((key) => {
      const stored = reader.get(key)
      return [key, stored === undefined ? undefined : JSON.parse(Buffer.from(stored.value).toString())]
    }),
  )
}

const write = ({ peer }: TestPeer): Promise<TransactionResult> =>
  peer.agreed.commit(
    {
      conditions: [],
      writes: [
        { kind: 'put', key: `${registry}core/configmaps/default/new`, value: Buffer.from('{}'), terminating: false },
      ],
    },
    10_000,
  )

for (const archive of readdirSync(folder).filter((name) => name.endsWith('.tar.gz'))) {
  describe(`integration / a data directory of format ${archive.split('.')[0]}`, () => {
    let cluster: TestCluster
    let expected: { readonly [key: string]: unknown }
    beforeEach(() => {
      cluster = new TestCluster()
      execFileSync('tar', ['-xzf', join(folder, archive), '-C', cluster.root])
      execFileSync('mv', [join(cluster.root, 'data'), join(cluster.root, 'peer-1')])
      expected = JSON.parse(readFileSync(join(cluster.root, 'objects.json'), 'utf8'))
    })
    afterEach(() => cluster.end())

    it('opens with every object and key, takes writes, and opens again', async () => {
      const opened = await cluster.start('peer-1')
      await cluster.leader()
      deepEqual(objects(opened, Object.keys(expected)), expected)
      ok(opened.store.count(registry) >= Object.keys(expected).length)
      const written = await write(opened)
      equal(written.kind, 'applied')
      await cluster.stop('peer-1')
      const again = await cluster.start('peer-1')
      await cluster.leader()
      // Peers write of themselves, too.
      ok(again.store.revision() >= written.revision)
      ok(again.store.get(`${registry}core/configmaps/default/new`) !== undefined)
      deepEqual(objects(again, Object.keys(expected)), expected)
    })

    it('has its peer as a full peer, which leads, signs and lets others in', async () => {
      const { peer, directory } = await cluster.start('peer-1')
      await cluster.leader()
      deepEqual(
        peer.peers().map(({ name, role }) => [name, role]),
        [['peer-1', 'peer']],
      )
      deepEqual(
        [directory.read().file.role, peer.status()?.role, peer.keys.authority() === undefined],
        ['peer', 'leader', false],
      )
      await cluster.join('peer-2', 'peer-1')
      deepEqual(
        peer.peers().map(({ role }) => role),
        ['peer', 'peer'],
      )
    })

    it('opens years later, when its certificates have ended', async () => {
      cluster.passTime(3 * 365 * 86_400_000)
      const opened = await cluster.start('peer-1')
      await cluster.leader()
      deepEqual(objects(opened, Object.keys(expected)), expected)
      equal((await write(opened)).kind, 'applied')
    })
  })
}
