// Uploaded images in a real containerd: for several processors, from layers that are there already, and removed without
// a rest.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { copyFileSync, createWriteStream, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { isDeepStrictEqual } from 'node:util'
import { silentLogger } from '../../node/base/logger.ts'
import { required } from '../../protocol/base/assert.ts'
import { fileOf, packImage, type SavedImage } from '../../node/deploy/images/packing.ts'
import { imageLoadFailed } from '../../node/kubelet/errors.ts'
import { Archives } from '../../node/kubelet/images/archives.ts'
import { type ImageResult, Images } from '../../node/kubelet/images/images.ts'
import { ownArchitecture } from '../../node/kubelet/images/uploaded.ts'
import { criRuntime } from '../../node/kubelet/runtime/cri.ts'
import type { Runtime } from '../../node/kubelet/runtime/types.ts'
import { describeImage } from '../../node/objects/images/documents.ts'
import { referenceOf } from '../../node/objects/images/reference.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { measureText } from '../../node/platform/digests.ts'
import { startContainerd, type TestContainerd } from '../support/kubelet/containerd.ts'
import { eventually } from '../support/eventually.ts'
import { savedImage } from '../support/images/image-peers.ts'

const otherArchitecture = ownArchitecture === 'amd64' ? 'arm64' : 'amd64'

describe('integration / uploaded images', function () {
  this.timeout(60_000)
  const clock = systemClock()
  let containerd: TestContainerd
  let runtime: Runtime
  let images: Images
  let archives: Archives
  let atFirst: unknown
  let supplied: number
  before(async () => {
    containerd = await startContainerd([])
    runtime = criRuntime(containerd.endpoint)
    const options = {
      ctrPath: 'ctr',
      endpoint: containerd.endpoint,
      archivesDirectory: join(containerd.folder, 'archives'),
      dataDirectory: containerd.folder,
    }
    images = new Images({ runtime, clock, logger: silentLogger }, options)
    archives = new Archives({ runtime, clock }, options)
    await archives.whenKnown('registry.k8s.io/pause:3.6')
    // Has the runtime collect what is left of its own first import.
    ctr('images', 'tag', 'registry.k8s.io/pause:3.6', 'example.org/passing:1')
    await archives.remove(['example.org/passing:1'])
    atFirst = await contents()
  })
  after(async () => {
    runtime.close()
    await containerd.stop()
  })
  afterEach(async () => {
    await images.collect(new Set(), 0)
    const isAsBefore = async (): Promise<boolean> => isDeepStrictEqual(await contents(), atFirst)
    await eventually('a runtime without a rest', isAsBefore).catch(async () => deepEqual(await contents(), atFirst))
  })

  const ctr = (...args: readonly string[]): string =>
    containerd.exec('ctr', '-a', containerd.endpoint, '-n', 'k8s.io', ...args)
  const snapshots = (): number => ctr('snapshots', 'list').trim().split('\n').length
  const contents = async (): Promise<unknown> => [
    await archives.names(),
    [...(await archives.blobs())].toSorted(),
    snapshots(),
  ]
  const ensure = (image: string): Promise<ImageResult> =>
    images.ensure('uid', { image, imagePullPolicy: 'Always' }, [], () => undefined)

  function layer(name: string): Buffer {
    const root = mkdtempSync(join(containerd.folder, 'layer-'))
    writeFileSync(join(root, name), name)
    return execFileSync('tar', ['-C', root, '--mtime=@0', '-c', name])
  }

  const variant = (architecture: string, ...files: readonly string[]): SavedImage =>
    savedImage(containerd.folder, files.map(layer), architecture)

  async function add(...variants: readonly SavedImage[]): Promise<string> {
    const packed = packImage(variants)
    const image = describeImage(packed.documents, measureText)
    const reference = referenceOf('shop', 'web', image.index.digest)
    supplied = 0
    await images.add(reference, image, async ({ digest }, file) => {
      supplied++
      copyFileSync(await fileOf(required(packed.layers.get(digest), 'the layer')), file)
    })
    return reference
  }

  async function partOf(reference: string, digest: string | undefined): Promise<Buffer> {
    const part: string | Readable | undefined = await images.partOf(reference, digest)
    return typeof part === 'object' ? buffer(part) : Buffer.from(part ?? '')
  }

  it('imports only the layers that are new, and keeps those that a named image shares with a removed one', async () => {
    const old = await add(variant(ownArchitecture, 'base', 'one'))
    const next = variant(ownArchitecture, 'base', 'two')
    const reference = await add(next)
    equal(supplied, 1)
    await images.collect(new Set([reference]), 0)
    const result = await ensure(reference)
    deepEqual([result.ok && result.pulled, await images.partOf(old, undefined)], [false, undefined])
    ok(result.ok)
    for (const layer of next.layers) deepEqual(await partOf(reference, layer.digest), readFileSync(await fileOf(layer)))
  })

  it('keeps the layers of all processors, and unpacks its own', async () => {
    const before = snapshots()
    const foreign = variant(otherArchitecture, 'theirs')
    const reference = await add(foreign, variant(ownArchitecture, 'base', 'ours'))
    await add(variant(ownArchitecture, 'removed'))
    await images.collect(new Set([reference]), 0)
    await eventually('two snapshots more', () => snapshots() === before + 2)
    ok((await ensure(reference)).ok)
    deepEqual(await partOf(reference, foreign.layers[0]?.digest), layer('theirs'))
    deepEqual(
      (await images.holdings()).images.map(({ name }) => name),
      ['registry.k8s.io/pause:3.6', reference],
    )
  })

  it('keeps an image for another processor, and tells its Pod so', async () => {
    const result = await ensure(await add(variant(otherArchitecture, 'theirs')))
    match(
      result.ok ? '' : result.message,
      new RegExp(`built for ${otherArchitecture}, and this machine has ${ownArchitecture}`),
    )
  })

  it('tells a Pod that no peer has its image, and asks no registry', async () => {
    const result = await ensure(referenceOf('shop', 'web', measureText('').digest))
    equal(result.ok ? '' : result.message, 'no live node has it; `shoal deploy` sends it again')
  })

  it('keeps nothing of an image that cannot be unpacked', async () => {
    await rejects(add(savedImage(containerd.folder, ['x'.repeat(2_000)])), imageLoadFailed.is)
    await add(variant(ownArchitecture, 'removed'))
  })

  it('gives it as an archive to a peer of an older version', async () => {
    const reference = await add(variant(otherArchitecture, 'theirs'), variant(ownArchitecture, 'ours'))
    const file = join(containerd.folder, 'for-an-old-peer.tar')
    const archive = await images.archiveOf(reference)
    ok(archive !== undefined)
    await pipeline(await archive(), createWriteStream(file))
    await images.collect(new Set(), 0)
    await eventually('its end', async () => (await runtime.imageStatus(reference)) === undefined)
    await archives.loadOne(file, reference)
    await archives.whenKnown(reference)
    ok((await ensure(reference)).ok)
  })
})
