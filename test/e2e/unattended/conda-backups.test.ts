// Backups against a real server of S3, SeaweedFS: what a bucket must bear, and a cluster that is destroyed with all its
// machines. A new one has only the bucket and the passphrase, and goes on with objects and data.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { openPlace } from '../../../node/backup/places/place.ts'
import { runCli } from '../../../node/cli/program.ts'
import { NodeBench } from '../../integration/guards/benches/node.ts'
import { withSchedule } from '../../integration/guards/benches/schedule.ts'
import { inKeeper, printed, shoalWith, startKeeper } from '../../support/buckets/keepers.ts'
import { BucketProxy, refusal } from '../../support/buckets/proxy.ts'
import { Seaweed } from '../../support/buckets/seaweed.ts'
import { bucketSuite, bytesOf } from '../../support/buckets/suite.ts'
import { trialSuite } from '../../support/buckets/trial-suite.ts'
import { openWithin } from '../../support/buckets/within-machines.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { seedingSuite } from '../../support/copies/seeding-suite.ts'
import { eventually } from '../../support/eventually.ts'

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
    afterEach(destroy)
    after(() => rmSync(folder, { recursive: true }))

    it('shows a trial restore in status, and damage, a recovery and a failed backup in why and the metrics', async () => {
      writeFileSync(words, 'four words that nobody says')
      const address = 's3://backups/watched'
      const one = await up('--peers', '1')
      const schedule = (to: string) =>
        shoalWith(one, seaweed.environment, 'backup', to, '--every', '6h', '--volumes', '--passphrase-file', words)
      const says = (verb: string, pattern: RegExp) =>
        eventually(`${verb} to say ${pattern}`, async () => pattern.test((await one.shoal(verb)).stdout), 120_000)
      const metrics = (): Promise<string> => one.kubectl.ok(['get', '--raw', '/metrics'])
      await startKeeper(one, 'peer-1', 'photos')
      await inKeeper(one, 'photos', 'head -c 300000 /dev/urandom > /data/file')
      printed(await schedule(address))
      await says('status', /trial restore: last passed at/)

      const bucket = await openPlace(address, seaweed.environment)
      const { name = '' } = (await bucket.listBelow('volumes')).find(({ sizeBytes }) => sizeBytes > 300_000) ?? {}
      const pack = await buffer(await bucket.open(name))
      await bucket.save(name, bytesOf(pack.with(150_000, pack.readUInt8(150_000) ^ 1)))
      printed(await schedule(address))
      await says('why', /The trial restore of a backup failed: the volume shop\/photos/)
      match(await metrics(), /^shoal_backup_trial_failed 1$/m)
      // The remedy that `why` gives.
      printed(await schedule(`${address}-2`))
      await says('status', /trial restore: last passed at/)

      printed(await one.shoal('volume', 'recover', 'shop/photos', '--yes'))
      await says('why', /It was recovered from a copy onto peer-1/)
      match(await metrics(), /^shoal_volume_recovered\{.*"photos".* 1$/m)

      await one.kubectl.ok(['patch', 'secret/shoal-backup', '-n', 'kube-system', '-p', '{"stringData":{"to":"/gone"}}'])
      await says('why', /The scheduled backup failed .*\/gone/)
      match(await metrics(), /^shoal_backup_failed 1$/m)
      printed(await one.shoal('backup', '--every', 'never'))
      await eventually('the report to go', async () => !(await metrics()).includes('shoal_backup_failed'), 60_000)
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

  describe('trial restores', () => trialSuite(() => openPlace('s3://backups/trial', seaweed.environment)))

  describe('seeding', () => seedingSuite(() => openPlace("s3://backups/anna's seeds (1+1)", seaweed.environment)))

  describe('versioning', () => {
    const enabled = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
    const keeps = async (address: string) => (await openPlace(address, seaweed.environment)).keepsDeleted?.()
    async function makeVersioned(bucket: string): Promise<void> {
      ok((await seaweed.ask('PUT', `/${bucket}`)).ok)
      ok((await seaweed.ask('PUT', `/${bucket}?versioning`, { body: enabled })).ok)
    }

    it('is noticed, unless a lifecycle rule removes the old versions of the backups', async () => {
      await makeVersioned('versioned')
      deepEqual([await keeps('s3://backups/home'), await keeps('s3://versioned/home')], [false, true])
      const expiry = '<NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays></NoncurrentVersionExpiration>'
      const rule = (prefix: string, status: string, action: string): string =>
        `<Rule><ID>${prefix}</ID><Filter><Prefix>${prefix}/</Prefix></Filter><Status>${status}</Status>${action}</Rule>`
      const uploads =
        '<AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation></AbortIncompleteMultipartUpload>'
      const rules = rule('home', 'Enabled', expiry) + rule('off', 'Disabled', expiry) + rule('up', 'Enabled', uploads)
      const body = `<LifecycleConfiguration>${rules}</LifecycleConfiguration>`
      ok((await seaweed.ask('PUT', '/versioned?lifecycle', { body })).ok)
      const found = await Promise.all(['home', 'other', 'off', 'up'].map((prefix) => keeps(`s3://versioned/${prefix}`)))
      deepEqual(found, [false, true, true, true])
    })

    it('is said once for a location, by the command and by an event', async () => {
      await makeVersioned('told')
      const node = new NodeBench()
      await node.start()
      try {
        const context = { ...node.users.command.context, environment: seaweed.environment }
        const reasons: string[] = []
        async function warns(...args: readonly string[]): Promise<boolean> {
          const said: string[] = []
          const line = [...args, '--data-dir', node.users.command.directory]
          const run = () => runCli(line, { ...context, err: (text) => void said.push(text) })
          equal(await withSchedule(node, run, reasons), 0, said.join('\n'))
          return /has versioning.*lifecycle rule/.test(said.join())
        }
        equal(await warns('backup', 's3://backups/plain', '--every', '1d'), false)
        equal(await warns('backup', 's3://told/home', '--every', '1d'), true)
        deepEqual([await warns('backup', '--now'), await warns('backups', 'policy', '--keep', '2')], [false, false])
        match(await node.users.shoal('backups policy'), /Versioning: +on/)
        deepEqual(reasons, ['BucketKeepsDeletedFiles'])
      } finally {
        await node.stop()
      }
    })

    it("is noticed at the first deletion if the keys may not read the bucket's settings", async () => {
      await makeVersioned('guarded')
      const proxy = new BucketProxy()
      await proxy.start(seaweed.endpoint)
      proxy.fault = async ({ url }, pass) => (url.search === '' ? pass() : refusal(403, 'AccessDenied'))
      try {
        const place = await openPlace('s3://guarded/home', { ...seaweed.environment, AWS_ENDPOINT_URL: proxy.endpoint })
        await place.save('file', bytesOf('x'))
        equal(await place.keepsDeleted?.(), false)
        await place.remove('file')
        equal(await place.keepsDeleted?.(), true)
      } finally {
        await proxy.stop()
      }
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
