// The repair of files that a real containerd has written. No containers run here; e2e-runtime-repair has those.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { hash } from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readBolt } from '../../../node/containerd/bolt.ts'
import { readCheckpoint } from '../../../node/containerd/checkpoint.ts'
import { rebuildFailed } from '../../../node/containerd/errors.ts'
import { blobPath, blobsIn, type ContainerdFolders, pathIn } from '../../../node/containerd/folders.ts'
import { mustRun, withContainerd } from '../../../node/containerd/maintenance.ts'
import { reset } from '../../../node/containerd/rebuild.ts'
import { digestsIn, imagesIn, isLayer, snapshotsIn } from '../../../node/containerd/records.ts'
import { repairContainerd } from '../../../node/containerd/repair.ts'
import { mediaTypes } from '../../../node/objects/images/documents.ts'
import { ownArchitecture } from '../../../node/kubelet/images/uploaded.ts'
import { writeImageArchive } from '../../support/images/image-archive.ts'

describe('containerd / repair', function () {
  this.timeout(120_000)
  let folder: string
  let folders: ContainerdFolders
  let layer: string
  const at = (place: Parameters<typeof pathIn>[1]): string => pathIn(folders.root, place)
  const names = () => readBolt(at('database'), imagesIn).map(({ name }) => name)
  const layers = () => readBolt(at('database'), (database) => snapshotsIn(database, isLayer))
  const blobFile = (digest: string): string => join(at('content'), blobPath(digest))

  async function repair(boot = 'first'): Promise<string> {
    const lines: string[] = []
    await repairContainerd(folders, boot, (line) => lines.push(line))
    return lines.join('\n')
  }

  /** Adds an image as a pull does: its index also names platforms that are absent. Returns the layer's digest. */
  async function addImage(...imageNames: readonly string[]): Promise<string> {
    const layout = mkdtempSync(join(folder, 'layout-'))
    mkdirSync(blobsIn(layout), { recursive: true })
    const put = (mediaType: string, content: object) => {
      const bytes = Buffer.isBuffer(content) ? content : Buffer.from(JSON.stringify(content))
      const digest = `sha256:${hash('sha256', bytes)}`
      writeFileSync(join(layout, blobPath(digest)), bytes)
      return { mediaType, digest, size: bytes.length }
    }
    const document = (mediaType: string, fields: object) => put(mediaType, { schemaVersion: 2, mediaType, ...fields })
    const platform = { os: 'linux', architecture: ownArchitecture }
    const files = put(mediaTypes.layer, readFileSync(writeImageArchive(layout, { page: imageNames })))
    const config = put(mediaTypes.config, { ...platform, rootfs: { type: 'layers', diff_ids: [files.digest] } })
    const own = { ...document(mediaTypes.manifest, { config, layers: [files] }), platform }
    const absent = ['386', 'arm'].map((architecture) => ({
      ...own,
      digest: `sha256:${hash('sha256', architecture)}`,
      platform: { os: 'linux', architecture },
    }))
    const index = document(mediaTypes.index, { manifests: [...absent, own] })
    const manifests = imageNames.map((name) => ({ ...index, annotations: { 'io.containerd.image.name': name } }))
    const archive = writeImageArchive(layout, {
      'index.json': { schemaVersion: 2, manifests },
      'oci-layout': { imageLayoutVersion: '1.0.0' },
    })
    await mustRun('tar', '-C', layout, '-rf', archive, 'blobs')
    const local = (await mustRun('ctr', 'images', 'import', '--help')).includes('--local') ? ['--local'] : []
    await withContainerd(folders, async (flags) => {
      await mustRun('ctr', ...flags, 'images', 'import', ...local, '--platform', `linux/${ownArchitecture}`, archive)
    })
    return files.digest
  }

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-repair-'))
    folders = {
      root: `${folder}/root`,
      state: `${folder}/state`,
      socket: `${folder}/c.sock`,
      runcState: `${folder}/runc`,
      cniConfigurations: `${folder}/cni`,
    }
    layer = await addImage('a.test/app:1')
    // As after an upgrade from a version without checkpoints.
    equal(await repair(), '')
  })

  afterEach(() => rmSync(folder, { recursive: true }))

  it('changes nothing in a sound database of many pages', async () => {
    await addImage(...Array.from({ length: 80 }, (_, index) => `a.test/${'long'.repeat(40)}:${index}`))
    const before = readFileSync(at('database'))
    deepEqual([await repair(), await repair('second')], ['', ''])
    ok(readFileSync(at('database')).equals(before))
    equal((await readCheckpoint(folders.root))?.images.length, 81)
  })

  it('changes nothing while containerd runs', () =>
    withContainerd(folders, () => rejects(repair('second'), /containerd is running/)))

  it('after a boot, removes unsynced layers, downloads, and images that have lost a blob', async () => {
    const synced = layers()
    await addImage('a.test/whole:1')
    const lost = await addImage('a.test/torn:1')
    rmSync(blobFile(lost))
    mkdirSync(join(at('downloads'), 'partial'), { recursive: true })
    await repair('second')
    deepEqual(names(), ['a.test/app:1', 'a.test/whole:1'])
    deepEqual(layers(), synced)
    ok(!readBolt(at('database'), digestsIn).includes(lost))
    ok(!existsSync(join(at('downloads'), 'partial')))
  })

  const damages: Record<string, (file: string) => void> = {
    empty: (file) => truncateSync(file),
    truncated: (file) => truncateSync(file, 8192),
    overwritten: (file) => writeFileSync(file, readFileSync(file).fill('garbage')),
  }
  for (const database of ['database', 'snapshotDatabase'] as const) {
    for (const [name, damage] of Object.entries(damages)) {
      it(`keeps the images if ${pathIn('', database)} is ${name}`, async () => {
        damage(at(database))
        match(await repair(), /is damaged.*\nrestored a.test\/app:1$/)
        deepEqual(names(), ['a.test/app:1'])
        ok(existsSync(blobFile(layer)))
        equal(await repair('second'), '')
      })
    }
  }

  it('continues a rebuild that was interrupted, even twice', async () => {
    await reset(folders, readBolt(at('database'), imagesIn))
    await reset(folders, [])
    equal(await repair('second'), 'restored a.test/app:1')
    ok(!existsSync(at('saved')))
  })

  it('drops an image with a corrupt layer, and restores the others', async () => {
    await addImage('a.test/other:1')
    await repair()
    writeFileSync(blobFile(layer), 'garbage')
    rmSync(at('database'))
    match(await repair(), /dropped a.test\/app:1/)
    deepEqual(names(), ['a.test/other:1'])
  })

  it('keeps an image that cannot be imported until it can', async () => {
    await reset(folders, readBolt(at('database'), imagesIn))
    // Nothing can be written where a folder is, as on a full disk.
    const obstacle = join(at('saved'), 'index.json')
    mkdirSync(obstacle)
    match(await repair(), /^could not restore a.test\/app:1/)
    rmSync(obstacle, { recursive: true })
    equal(await repair(), 'restored a.test/app:1')
  })

  it('deletes nothing and forbids the start if the images cannot be saved', async () => {
    truncateSync(at('database'))
    writeFileSync(at('saved'), '')
    await rejects(repair(), rebuildFailed.is)
    ok(existsSync(blobFile(layer)))
  })

  it('keeps the blobs if their names are lost too', async () => {
    const blobs = readdirSync(blobsIn(at('content')))
    truncateSync(at('database'))
    truncateSync(at('checkpoint'))
    match(await repair(), /the image names are lost/)
    deepEqual(readdirSync(blobsIn(at('unnamed'))), blobs)
  })
})
