// Backups with volumes over time, with restic and SeaweedFS: thinning, a machine that is gone, a deleted namespace, a
// folder on one machine, a bucket with Object Lock, and a new cluster that finds copies which are newer than the
// backup.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { marksAt, repositoriesFolder, snapshotsAt } from '../../../node/backup/places/marks.ts'
import { backupPrefix } from '../../../node/backup/places/names.ts'
import { openPlace } from '../../../node/backup/places/place.ts'
import type { Place } from '../../../node/backup/places/types.ts'
import { placeFiles } from '../../../node/backup/restic/place-files.ts'
import { Restic } from '../../../node/copies/restic/restic.ts'
import type { PersistentVolume, Secret } from '../../../node/objects/generated/core-v1.ts'
import { ownCopiesOf } from '../../../node/copies/model/copies.ts'
import { keyField, keyOfRepository, keySecretName } from '../../../node/copies/model/names.ts'
import { inKeeper, printed, shoalWith, startKeeper } from '../../support/buckets/keepers.ts'
import { Seaweed } from '../../support/buckets/seaweed.ts'
import { openWithin } from '../../support/buckets/within-machines.ts'
import { type CommandResult, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const lockedForADay = `<ObjectLockConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><ObjectLockEnabled>Enabled</ObjectLockEnabled>
<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>`

describe('e2e / backups with volumes over time', function () {
  this.timeout(900_000)
  const seaweed = new Seaweed()
  const folder = mkdtempSync(join(tmpdir(), 'shoal-backups-'))
  const words = join(folder, 'words')
  const address = 's3://locked/home'
  let cluster: TestCluster
  let place: Place
  let destroy = async (): Promise<void> => undefined

  async function up(...args: readonly string[]): Promise<void> {
    cluster = await TestCluster.up(...args)
    const close = await openWithin(cluster, seaweed.endpoint)
    destroy = async () => {
      destroy = async () => undefined
      close()
      await cluster.purge()
    }
  }
  const shoal = (...args: readonly string[]): Promise<CommandResult> =>
    shoalWith(cluster, seaweed.environment, ...args, '--passphrase-file', words)
  /** Setting the schedule makes a backup at once. */
  const backUp = (): Promise<CommandResult> => shoal('backup', address, '--every', '6h', '--keep', '2', '--volumes')
  const backups = async (): Promise<readonly string[]> => (await place.list(backupPrefix)).map(({ name }) => name)
  const write = (name: string, text: string): Promise<string> => inKeeper(cluster, name, `echo ${text} > /data/file`)
  const read = (name: string): Promise<string> => inKeeper(cluster, name, 'cat /data/file /data/starts | xargs')
  const bytesThere = async (): Promise<number> =>
    (await place.listBelow(repositoriesFolder)).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)

  before(async () => {
    writeFileSync(words, 'four words that nobody says')
    await seaweed.start()
    ok((await seaweed.ask('PUT', '/locked', { headers: { 'x-amz-bucket-object-lock-enabled': 'true' } })).ok)
    ok((await seaweed.ask('PUT', '/locked?object-lock', { body: lockedForADay })).ok)
    place = await openPlace(address, seaweed.environment)
    await up('--peers', '1', '--guests', '1')
    await startKeeper(cluster, 'peer-2', 'orders')
  })
  after(async () => {
    await destroy()
    await seaweed.stop()
    rmSync(folder, { recursive: true })
  })

  it('sends only what has changed, and keeps the copies of the backups that are kept', async () => {
    await inKeeper(cluster, 'orders', 'head -c 8000000 /dev/urandom > /data/large')
    for (const text of ['one', 'two', 'three']) {
      await write('orders', text)
      printed(await backUp())
    }
    ok((await bytesThere()) < 9_000_000)
    const marks = await marksAt(place)
    deepEqual([(await backups()).length, marks.map(({ backup }) => backup)], [2, await backups()])

    // As the volume's peer does once a day: it forgets all but the newest copy.
    const repository = marks[0]?.repository ?? ''
    const { data } = await cluster.get<Secret>(
      'secret',
      '-n',
      'kube-system',
      keySecretName(keyOfRepository(repository)),
    )
    const restic = new Restic({
      files: placeFiles(place),
      repository,
      password: atob(data?.[keyField] ?? ''),
      cacheDirectory: join(folder, 'cache'),
      signal: new AbortController().signal,
    })
    const older = (await snapshotsAt(place, repository))
      .map(({ id }) => id)
      .filter((id) => !id.startsWith(marks.at(-1)?.snapshot ?? ''))
    await restic.run(['forget', ...older])
    await restic.prune(false)
    equal((await snapshotsAt(place, repository)).length, 2)
  })

  it('leaves living data alone, and brings a deleted namespace back as an older backup has it', async () => {
    const older = `${address}/${(await backups())[0]}`
    match(
      printed(await shoal('restore', older, '--namespace', 'shop', '--yes')),
      /shop\/orders is there, and keeps its data/,
    )
    equal(await read('orders'), 'three empty')
    await cluster.kubectl.ok(['delete', 'namespace', 'shop', '--timeout=120s'])
    await cluster.kubectl.ok(['cordon', 'peer-1'])
    match(printed(await shoal('restore', older, '--namespace', 'shop', '--yes')), /shop\/orders has its data/)
    equal(await read('orders'), 'two empty')
    await cluster.kubectl.ok(['uncordon', 'peer-1'])
    await eventually(
      'the placeholder to go',
      async () => !(await cluster.kubectl.ok(['get', 'persistentvolumes', '-o', 'name'])).includes('/restore-'),
      120_000,
    )
  })

  it('saves once into a folder', async () => {
    await write('orders', 'four')
    match(printed(await shoal('backup', folder, '--volumes', '--keys')), /with the data of shop\/orders as of/)
  })

  it('is not whole without a machine, and does not thin out its last copy', async () => {
    await write('orders', 'five')
    printed(await backUp())
    await cluster.local.killMachine('peer-2')
    for (let turn = 0; turn < 2; turn++) {
      const { status, stderr } = await backUp()
      equal(status, 1)
      match(stderr, /lacks the data of shop\/orders \(its node peer-2 is gone; it has the copy of /)
    }
    match((await cluster.shoal('status')).stdout, /FAILED at .* lacks the data of shop\/orders/)
  })

  it('gives a new cluster that last copy, and the copy of a claim that is newer than the backup', async () => {
    await startKeeper(cluster, 'peer-1', 'photos', {
      'shoal.dev/copy-to-bucket': 'true',
      'shoal.dev/copy-every': '10s',
    })
    await write('photos', 'early')
    equal((await backUp()).status, 1)
    await write('photos', 'late')
    const writtenMs = Date.now()
    await eventually(
      'a copy of that',
      async () => {
        const { items } = await cluster.get<{ readonly items: readonly PersistentVolume[] }>('persistentvolumes')
        return items.flatMap(ownCopiesOf).some(({ at }) => Date.parse(at) > writtenMs)
      },
      240_000,
    )
    await destroy()
    await up('--peers', '1')
    match(
      printed(await shoal('restore', address, '--yes')),
      /shop\/orders gets its data as of .*; the backup has nothing newer: its node peer-2 is gone/,
    )
    deepEqual([await read('orders'), await read('photos')], ['five empty', 'late empty'])
  })

  it('restores from the folder of the cluster that is gone', async () => {
    await cluster.kubectl.ok(['delete', 'namespace', 'shop', '--timeout=120s'])
    printed(await shoal('restore', folder, '--namespace', 'shop', '--yes', '--keys'))
    equal(await read('orders'), 'four empty')
  })
})
