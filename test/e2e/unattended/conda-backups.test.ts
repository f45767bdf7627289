// Backups against a real server of S3, SeaweedFS: what a bucket must bear, and a cluster that is destroyed with all its
// machines. A new one has only the bucket and the passphrase, and goes on with objects and data.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openPlace } from '../../../node/backup/places/place.ts'
import { inKeeper, printed, shoalWith, startKeeper } from '../../support/buckets/keepers.ts'
import { Seaweed } from '../../support/buckets/seaweed.ts'
import { bucketSuite, bytesOf } from '../../support/buckets/suite.ts'
import { openWithin } from '../../support/buckets/within-machines.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'

describe('e2e / backups in SeaweedFS', function () {
  this.timeout(400_000)
  const seaweed = new Seaweed()
  before(() => seaweed.start())
  after(() => seaweed.stop())

  // First, since SeaweedFS lets writes wait for some seconds after its start, in which the cluster comes up.
  describe('with volumes', () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-backups-'))
    const words = join(folder, 'words')
    const place = "s3://backups/anna's home (new)"
    let cluster: TestCluster | undefined
    let close = (): void => undefined

    async function destroy(): Promise<void> {
      close()
      await cluster?.purge()
      cluster = undefined
    }
    async function up(...args: readonly string[]): Promise<TestCluster> {
      cluster = await TestCluster.up(...args)
      close = await openWithin(cluster, seaweed.endpoint)
      return cluster
    }
    after(async () => {
      await destroy()
      rmSync(folder, { recursive: true })
    })

    it('brings objects and data into a new cluster, and no Pod starts on an empty folder', async () => {
      writeFileSync(words, 'four words that nobody says')
      const look = 'cat /data/starts; sha256sum /data/file; stat -c %u:%g:%a /data/file'
      const old = await up('--peers', '1', '--guests', '1')
      // The new cluster has no machine of the second name, and one of the first with a new disk.
      const keepers = { photos: 'peer-1', orders: 'peer-2' }
      for (const [name, machine] of Object.entries(keepers)) await startKeeper(old, machine, name)
      const fill = `head -c 3000000 /dev/urandom > /data/file; chown 70:71 /data/file; chmod 640 /data/file; ${look}`
      const before = await Promise.all(Object.keys(keepers).map((name) => inKeeper(old, name, fill)))
      const scheduled = await shoalWith(
        old,
        seaweed.environment,
        'backup',
        place,
        '--every',
        '6h',
        '--volumes',
        '--passphrase-file',
        words,
      )
      match(printed(scheduled), /is there \(.*\), with the data of 2 volumes/)
      await destroy()

      const fresh = await up('--peers', '1')
      const restore = async (...more: readonly string[]): Promise<string> =>
        printed(await shoalWith(fresh, seaweed.environment, 'restore', place, '--passphrase-file', words, ...more))
      match(
        await restore('--dry-run'),
        /shop\/orders would get its data as of .*\nshop\/photos would get its data as of/,
      )
      equal((await fresh.kubectl.run(['get', 'namespace', 'shop'])).status, 1)
      const said = await restore('--yes')
      for (const name of Object.keys(keepers)) match(said, new RegExp(`shop/${name} has its data`))
      deepEqual(await Promise.all(Object.keys(keepers).map((name) => inKeeper(fresh, name, look))), before)
    })
  })

  describe('the bucket', () => {
    bucketSuite({ environment: () => seaweed.environment, partBytes: 5 * 2 ** 20 })

    it('opens by temporary keys, and only with their session token', async () => {
      const session = await seaweed.session()
      equal(await (await openPlace('s3://backups/session', session)).save('file', bytesOf('x')), 1)
      await rejects(
        (await openPlace('s3://backups/session', { ...session, AWS_SESSION_TOKEN: '' })).list(''),
        /session token is missing/,
      )
    })
  })
})
