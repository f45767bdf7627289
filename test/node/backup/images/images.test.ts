// Images in a backup folder: what is written, what damage does, what is pruned, and what a restore reports.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { hash } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { mock } from 'node:test'
import { type BackupImages, imageLacksOf } from '../../../../node/backup/file/images.ts'
import { readBackup } from '../../../../node/backup/file/reader.ts'
import { type Sealing, writeBackup } from '../../../../node/backup/file/writer.ts'
import { blobKeyOf } from '../../../../node/backup/images/blobs.ts'
import { NamedImages } from '../../../../node/backup/images/named.ts'
import { restoreImages } from '../../../../node/backup/images/restoring.ts'
import { saveImages } from '../../../../node/backup/images/saving.ts'
import { FolderPlace } from '../../../../node/backup/places/folder.ts'
import { backupName } from '../../../../node/backup/places/names.ts'
import { thinOut } from '../../../../node/backup/places/thinning.ts'
import type { BlobSource, ClusterImages, ImageContent } from '../../../../node/images/model/contents.ts'
import { measureText } from '../../../../node/platform/digests.ts'
import { rememberKeys } from '../remembered-keys.ts'

const cluster = 'abcd1234'
const passphrase = 'four words that nobody says'
const head = { cluster, revision: 1, objects: 0, made: '', newest: '' }
/** Several frames long after compression. */
const base = Array.from({ length: 6_000 }, (_, at) => hash('sha256', String(at), 'base64')).join('')

const descriptorOf = (content: string) => ({ mediaType: 'test', ...measureText(content) })
const nameOf = (root: string): string => `shoal.internal/shop/web@${measureText(root).digest}`

/** Each image is a list of texts: its root, and its layers. */
class TextImages implements ClusterImages {
  readonly images: Map<string, readonly string[]>
  readonly reads: string[] = []

  constructor(...roots: readonly string[]) {
    this.images = new Map(roots.map((root) => [nameOf(root), [root, base]]))
  }

  readonly held = () => Promise.resolve(new Set(this.images.keys()))
  readonly heldHere = this.held
  read: BlobSource = ({ digest }) => {
    const content = [...this.images.values()].flat().find((each) => measureText(each).digest === digest) ?? ''
    this.reads.push(content === base ? 'base' : content)
    return Readable.from([Buffer.from(content)])
  }

  contentOf(name: string): Promise<ImageContent> {
    const [root, ...layers] = this.images.get(name)?.map(descriptorOf) ?? []
    return root === undefined
      ? Promise.reject(new Error('no peer has it'))
      : Promise.resolve({ root, documents: [root], layers })
  }

  async add(name: string, { root, layers }: ImageContent, source: BlobSource): Promise<void> {
    this.images.set(name, await Promise.all([root, ...layers].map((blob) => text(source(blob)))))
  }
}

function named(current: string, earlier = current): NamedImages {
  const images = new NamedImages()
  images.add('/registry/apps/deployments/shop/web', JSON.stringify([{ image: nameOf(current) }, { image: 'redis' }]))
  images.add('/registry/core/configmaps/shop/shoal-project', nameOf(earlier))
  return images
}

describe('backup / images', () => {
  rememberKeys()
  let place: FolderPlace
  beforeEach(() => {
    place = new FolderPlace(mkdtempSync(join(tmpdir(), 'shoal-backup-images-')))
  })
  afterEach(() => rmSync(place.address, { recursive: true }))

  const backupOf = (hour: number): string => backupName(cluster, hour * 3_600_000)
  const save = (images: ClusterImages, wanted: NamedImages, hour = 1): Promise<BackupImages> =>
    saveImages(images, wanted, { place, cluster, backup: backupOf(hour), passphrase })
  const restore = (into: ClusterImages, wanted: NamedImages, images: BackupImages | undefined, acts = true) =>
    restoreImages(into, wanted, { backup: { head, images }, places: [{ to: place.address }], acts })
  const largestFirst = async (): Promise<readonly string[]> =>
    (await place.listBelow('images'))
      .toSorted((a, b) => b.sizeBytes - a.sizeBytes)
      .map(({ name }) => join(place.address, name))

  it("says what to do if a registry has deleted a project's digest", async () => {
    const labels = { 'app.kubernetes.io/managed-by': 'shoal', 'app.kubernetes.io/part-of': 'shop' }
    const spec = { template: { spec: { containers: [{ image: `redis:7@${measureText('redis').digest}` }] } } }
    const workload = { metadata: { namespace: 'shop', labels }, spec }
    const wanted = new NamedImages()
    wanted.addPinned('/registry/apps/deployments/shop/queue', workload)
    match((await restore(new TextImages(), wanted, undefined)).notes.join(), /^shop pulls .* by digest.*--pull/)
  })

  it('writes each layer once and encrypted, and prunes what no kept or unfinished backup needs', async () => {
    const source = new TextImages('first', 'second', 'third')
    const first = await save(source, named('first'), 1)
    const second = await save(source, named('second'), 2)
    const unfinished = await save(source, named('third'), 3)
    deepEqual(source.reads, ['first', 'base', 'second', 'third'])
    for (const file of await largestFirst())
      ok(!readFileSync(file).includes('second') && !file.includes(hash('sha256', base)))
    for (const hour of [1, 2]) writeFileSync(join(place.address, backupOf(hour)), '')
    await thinOut(place, { cluster, count: 1, newest: backupOf(2) })
    const target = new TextImages()
    match((await restore(target, named('first'), first)).failed.join(), /its files are not in images\//)
    match((await restore(target, named('second'), second, false)).notes.join(), /would come back/)
    equal(target.images.size, 0)
    await restore(target, named('second'), second)
    await restore(target, named('third'), unfinished)
    deepEqual(target.images, new TextImages('second', 'third').images)
  })

  describe('the key on a small node', () => {
    const cheaply = { passphrase, cost: 2 }
    const recorded = Buffer.alloc(32, 1).toString('base64')
    const record = (hour: number, sealing?: Sealing, about = head) =>
      place.save(backupOf(hour), writeBackup(about, [], sealing, undefined, { key: recorded, list: [] }))
    const usesRecorded = async (memoryBytes = 2 ** 30): Promise<boolean> => {
      const order = { place, cluster, passphrase, backup: backupOf(9), memoryBytes }
      return (await saveImages(new TextImages('first'), named('first'), order)).key === recorded
    }

    it('comes from the newest backup, which a larger node does not read', async () => {
      await record(1)
      await record(2, cheaply)
      writeFileSync(join(place.address, `${backupOf(3)}.txt`), '')
      deepEqual([await usesRecorded(), await usesRecorded(2 ** 31)], [true, false])
    })

    for (const [title, prepare] of Object.entries({
      'is missing': () => Promise.resolve(),
      'is not sealed': () => record(1),
      'is of another cluster': () => record(1, cheaply, { ...head, cluster: 'another' }),
      'has another passphrase': () => record(1, { passphrase: 'some other words', cost: 2 }),
      'has no images': () => place.save(backupOf(1), writeBackup(head, [], cheaply)),
    })) {
      it(`is derived if that backup ${title}`, async () => {
        await prepare()
        equal(await usesRecorded(), false)
      })
    }

    it('is derived with little memory for the first backup, and as in 0.2.0 on a larger node', async () => {
      for (const [memoryBytes, cost] of [
        [2 ** 30, 14],
        [2 ** 31, 17],
      ] as const) {
        const order = { place, cluster, passphrase, backup: backupOf(9), memoryBytes }
        const saved = await saveImages(new TextImages('first'), named('first'), order)
        equal(saved.key, (await blobKeyOf(cluster, passphrase, cost)).toString('base64'))
        deepEqual((await restore(new TextImages(), named('first'), saved)).failed, [])
      }
    })

    it('is not derived to hide a bug', async () => {
      await record(1)
      mock.method(place, 'open', () => Promise.reject(new TypeError('a bug')), { times: 1 })
      await rejects(usesRecorded(), TypeError)
    })
  })

  it('restores nothing from a damaged file, and writes one again that was cut off', async () => {
    const saved = await save(new TextImages('first'), named('first'))
    const [file = ''] = await largestFirst()
    const failure = async (): Promise<string> => (await restore(new TextImages(), named('first'), saved)).failed.join()
    truncateSync(file, 100_000)
    match(await failure(), /changed or truncated/)
    await save(new TextImages('first'), named('first'), 2)
    equal(await failure(), '')
    writeFileSync(file, readFileSync(file).fill(0, 70_000, 70_100))
    match(await failure(), /changed or truncated/)
  })

  it('lacks an image that is damaged or lost in the cluster, which counts only if a workload needs it', async () => {
    const source = new TextImages('first')
    source.read = () => Readable.from([Buffer.from('something else')])
    const saved = await save(source, named('first', 'lost'))
    equal(imageLacksOf(saved).length, 1)
    match(imageLacksOf(saved).join(), /does not match its digest/)
    match((await restore(new TextImages(), named('first', 'lost'), saved)).notes.join(), /no rollback.*no peer has it/)
  })

  it('names what a backup of an earlier release lacks, unless the cluster has it', async () => {
    match((await restore(new TextImages(), named('first'), undefined)).failed.join(), /without images.*shoal deploy/)
    deepEqual(await restore(new TextImages('first'), named('first'), undefined), { notes: [], failed: [] })
  })

  it('opens the files that version 1 wrote', async () => {
    const files: Record<string, string> = JSON.parse(readFileSync(join(import.meta.dirname, 'version-1.json'), 'utf8'))
    for (const [name, content] of Object.entries(files))
      await place.save(name, Readable.from([Buffer.from(content, 'base64')]))
    const { images } = await readBackup(await place.open(backupOf(1)), passphrase)
    await thinOut(place, { cluster, count: 1, newest: backupOf(1) })
    const target = new TextImages()
    await restore(target, named('first'), images)
    deepEqual([...target.images.values()], [['first', 'layer']])
  })

  it('writes nothing without images, and no layer for a cancelled backup', async () => {
    const source = new TextImages('first')
    deepEqual([await save(source, new NamedImages()), await largestFirst()], [{ list: [] }, []])
    const check = () => AbortSignal.abort().throwIfAborted()
    await rejects(saveImages(source, named('first'), { place, cluster, backup: backupOf(1), passphrase, check }), {
      name: 'AbortError',
    })
    deepEqual(source.reads, [])
  })

  it('fails for a loaded image whose files are gone, but not for one that was never saved', async () => {
    const name = 'docker.io/library/redis:latest'
    const source = new TextImages('first')
    source.images.set(name, ['redis'])
    const saved = await save(source, named('first'))
    match((await restore(new TextImages('first'), named('first'), saved)).notes.join(), /redis.* came back/)
    for (const file of await largestFirst()) rmSync(file)
    match((await restore(new TextImages('first'), named('first'), saved)).failed.join(), /shoal image load/)
    const unsaved = { list: [{ name, isNeeded: true }] }
    match((await restore(new TextImages('first'), named('first'), unsaved)).notes.join(), /shoal image load/)
  })
})
