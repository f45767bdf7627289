// Backups in a folder that the real `rclone serve s3` offers as a bucket. It differs from Amazon's S3: it answers range
// requests with the status 200, and names one of its XML documents differently.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { partBytes } from '../../../node/backup/limits.ts'
import { marksAt, snapshotsAt } from '../../../node/backup/places/marks.ts'
import { backupPrefix } from '../../../node/backup/places/names.ts'
import { openPlace } from '../../../node/backup/places/place.ts'
import { placeFiles } from '../../../node/backup/restic/place-files.ts'
import { keyField, keyOfRepository, keySecretName } from '../../../node/copies/model/names.ts'
import { Restic } from '../../../node/copies/restic/restic.ts'
import type { Secret } from '../../../node/objects/generated/core-v1.ts'
import { inKeeper, printed, shoalWith, startKeeper } from '../../support/buckets/keepers.ts'
import { Rclone } from '../../support/buckets/rclone.ts'
import { bytesOf } from '../../support/buckets/suite.ts'
import { trialSuite } from '../../support/buckets/trial-suite.ts'
import { openWithin } from '../../support/buckets/within-machines.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { seedingSuite } from '../../support/copies/seeding-suite.ts'

describe('e2e / backups in `rclone serve s3`', function () {
  this.timeout(400_000)
  const rclone = new Rclone()
  const open = (prefix: string) => openPlace(`s3://backups/${prefix}`, rclone.environment)
  before(() => rclone.start())
  after(() => rclone.stop())

  describe('the bucket', () => {
    it('lists nothing under a new prefix, and has no versioning', async () => {
      const place = await open('new')
      deepEqual([await place.list(''), await place.listBelow('volumes'), await place.folders('volumes')], [[], [], []])
      equal(await place.keepsDeleted?.(), false)
    })

    it('takes a file in parts, and serves ranges of it', async () => {
      const place = await open('parts')
      const long = randomBytes(partBytes + 3)
      equal(await place.save('long', bytesOf(long)), long.length)
      for (const start of [0, 7, long.length - 5])
        deepEqual(await buffer(await place.open('long', { start, end: start + 9 })), long.subarray(start, start + 10))
    })

    it('lists more files than fit on a page, and removes them', async () => {
      const place = await open('many')
      const names = Array.from({ length: 1_010 }, (_, at) => `below/${at % 7}/${at}`).sort()
      const listed = async () => (await place.listBelow('below')).map(({ name }) => name)
      for (const name of names) await place.save(name, bytesOf(''))
      deepEqual(await listed(), names)
      await place.removeBelow('below')
      deepEqual([await listed(), await place.folders('below')], [[], []])
    })

    describe('trial restores', () => trialSuite(() => open('trial')))
    describe('seeding', () => seedingSuite(() => open("anna's seeds (1+1)")))
  })

  describe('with a cluster', () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-backups-'))
    const words = join(folder, 'words')
    let destroy = async (): Promise<void> => undefined

    async function replaceCluster(): Promise<TestCluster> {
      await destroy()
      const cluster = await TestCluster.up('--peers', '1')
      const close = await openWithin(cluster, rclone.endpoint)
      destroy = async () => {
        close()
        await cluster.purge()
      }
      return cluster
    }
    const shoal = async (cluster: TestCluster, verb: string, ...flags: readonly string[]): Promise<string> =>
      printed(
        await shoalWith(cluster, rclone.environment, verb, 's3://backups/home', ...flags, '--passphrase-file', words),
      )
    after(async () => {
      await destroy()
      rmSync(folder, { recursive: true })
    })

    it('frees the space of expired backups, and restores the newest into a new cluster', async () => {
      writeFileSync(words, 'four words that nobody says')
      const old = await replaceCluster()
      await startKeeper(old, 'peer-1', 'orders')
      const look = 'cat /data/starts; sha256sum /data/file'
      let written = ''
      for (const sizeBytes of [4_000_000, 300_000]) {
        written = await inKeeper(old, 'orders', `head -c ${sizeBytes} /dev/urandom > /data/file; ${look}`)
        match(await shoal(old, 'backup', '--every', '6h', '--keep', '1', '--volumes'), /with the data of 1 volume/)
      }
      const place = await open('home')
      const marks = await marksAt(place)
      deepEqual([(await place.list(backupPrefix)).length, marks.length], [1, 1])

      // As the volume's node does once a day.
      const { repository = '', snapshot = '' } = marks[0] ?? {}
      const { data } = await old.get<Secret>('secret', '-n', 'kube-system', keySecretName(keyOfRepository(repository)))
      const restic = new Restic({
        files: placeFiles(place),
        repository,
        password: atob(data?.[keyField] ?? ''),
        cacheDirectory: join(folder, 'cache'),
        signal: new AbortController().signal,
      })
      const expired = (await snapshotsAt(place, repository)).filter(({ id }) => !id.startsWith(snapshot))
      await restic.run(['forget', ...expired.map(({ id }) => id)])
      await restic.prune(false)
      const leftBytes = (await place.listBelow('volumes')).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
      ok(leftBytes < 1_000_000, `${leftBytes} bytes are left`)

      const fresh = await replaceCluster()
      match(await shoal(fresh, 'restore', '--yes'), /shop\/orders has its data/)
      equal(await inKeeper(fresh, 'orders', look), written)
    })
  })
})
