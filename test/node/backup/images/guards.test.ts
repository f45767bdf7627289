// The files of images in a backup are whole or refused, and stay while a backup lists them. The key is given, which
// makes these tests quicker than those of images.test.ts.
import { hash } from 'node:crypto'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { SealedBlobs } from '../../../../node/backup/images/blobs.ts'
import { NamedImages } from '../../../../node/backup/images/named.ts'
import { imagesFolder, saveImageList } from '../../../../node/backup/places/image-lists.ts'
import { backupName } from '../../../../node/backup/places/names.ts'
import { thinOut } from '../../../../node/backup/places/thinning.ts'
import { BackupSite } from '../state/backup-site.ts'
import { dayMs } from '../../../support/copies/fixtures.ts'

/** Two frames, also after compression. */
const content = hash('shake128', 'layer', { outputEncoding: 'buffer', outputLength: 100_000 })
const blob = { mediaType: 'test', digest: `sha256:${hash('sha256', content)}`, size: content.length }

describe('backup / images / guards', () => {
  let site: BackupSite
  beforeEach(() => void (site = new BackupSite()))
  afterEach(() => site.remove())

  it('saves only the content of a digest, and takes no shorter file for it', async () => {
    const blobs = new SealedBlobs(site.place, 'c', Buffer.alloc(32))
    await rejects(blobs.save(blob, Readable.from([Buffer.from('other')])), /does not match its digest/)
    await blobs.save(blob, Readable.from([content]))
    const [size = 0] = (await blobs.sizes()).values()
    ok(await blobs.isComplete(blob, size))
    ok(content.equals(await buffer(blobs.read(blob, size))))
    const headBytes = 'shoal-blob 1\n'.length + 32
    for (const shorter of [0, headBytes, size - 1]) {
      equal(await blobs.isComplete(blob, shorter), false)
      await rejects(buffer(blobs.read(blob, shorter)), /changed or truncated/)
    }
  })

  it('notes the projects whose current workloads name a digest', () => {
    const labels = { 'app.kubernetes.io/managed-by': 'shoal', 'app.kubernetes.io/part-of': 'app' }
    const spec = { template: { spec: { containers: [{ image: `redis@${blob.digest}` }] } } }
    const named = new NamedImages()
    for (const [namespace, kind] of Object.entries({ shop: 'deployments', blog: 'replicasets' }))
      named.addPinned(`/registry/apps/${kind}/${namespace}/db`, { metadata: { namespace, labels }, spec })
    deepEqual([...named.pinningProjects], ['shop'])
  })

  it('removes only the files that no remaining backup lists', async () => {
    const { place } = site
    const folder = imagesFolder('c')
    const [old, newest] = [backupName('c', dayMs), backupName('c', 9 * dayMs)]
    const [unused, shared, notes] = [folder + 'a'.repeat(64), folder + 'b'.repeat(64), `${folder}notes.txt`]
    for (const name of [old, newest, unused, shared, notes]) await place.save(name, Readable.from([]))
    await saveImageList(place, 'c', old, [unused, shared])
    await saveImageList(place, 'c', newest, [shared])
    await thinOut(place, { cluster: 'c', count: 1, newest })
    deepEqual(
      (await place.list(folder)).map(({ name }) => name),
      [shared, notes, `${folder}${newest}.list`],
    )
  })

  it('needs the images that no registry has and that a workload names', () => {
    const uploaded = `shoal.internal/shop/web@${blob.digest}`
    const named = new NamedImages()
    for (const [resource, image, phase] of [
      ['apps/deployments', uploaded],
      ['apps/replicasets', uploaded],
      ['apps/replicasets', 'a.test/old:1'],
      ['core/pods', 'a.test/done:1', 'Succeeded'],
      ['core/pods', 'a.test/public:1'],
      ['core/events', 'a.test/old:1'],
    ]) {
      named.add(`/registry/${resource}/shop/web`, JSON.stringify({ image, phase }))
    }
    deepEqual(
      named.own(new Set(['a.test/old:1', 'a.test/done:1'])).map(({ name, isNeeded }) => [name, isNeeded]),
      [
        [uploaded, true],
        ['a.test/old:1', false],
        ['a.test/done:1', false],
      ],
    )
  })
})
