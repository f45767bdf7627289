// Images by policy, on the fake runtime: present, pulled, backed off, cut off.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../node/base/logger.ts'
import { imageExportFailed } from '../../../../node/kubelet/errors.ts'
import { Images } from '../../../../node/kubelet/images/images.ts'
import type { ImageResult } from '../../../../node/kubelet/images/images.ts'
import type { ImageCredentials, Runtime } from '../../../../node/kubelet/runtime/types.ts'
import { eventually } from '../../../support/eventually.ts'
import { settle } from '../../../support/api/fake-api.ts'
import { FakeRuntime } from '../../../support/kubelet/fake-runtime.ts'
import { writePeerArchive } from '../../../support/images/image-archive.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const archivesDirectory = join(tmpdir(), `shoal-archives-${process.pid}`)

describe('kubelet / images', () => {
  after(() => rmSync(archivesDirectory, { recursive: true, force: true }))
  let clock: ManualClock
  let runtime: FakeRuntime
  let images: Images
  beforeEach(() => {
    clock = new ManualClock()
    runtime = new FakeRuntime(clock)
    images = new Images({ runtime, clock, logger: silentLogger }, { ctrPath: 'false', endpoint: '', archivesDirectory, dataDirectory: archivesDirectory })
  })
  const ensure = (image: string, imagePullPolicy?: string, podUid = 'uid-1', credentials: readonly ImageCredentials[] = []): Promise<ImageResult> =>
    images.ensure(podUid, { image, imagePullPolicy }, credentials, () => undefined)
  const pulls = (): number => runtime.calls.filter((each) => each.startsWith('pullImage')).length

  it('takes what is there', async () => {
    runtime.addImage('docker.io/library/nginx:1', ['nginx@sha256:1'])
    const result = await ensure('nginx:1', 'IfNotPresent')
    deepEqual([result.ok, pulls()], [true, 0])
  })
  it('pulls what is missing, and always what must be fresh', async () => {
    equal((await ensure('nginx:1', 'IfNotPresent')).ok, true)
    await ensure('nginx:1', 'Always')
    equal(pulls(), 2)
  })
  it('never pulls where that is forbidden', async () => {
    const result = await ensure('nginx:1', 'Never')
    deepEqual([!result.ok && result.reason, pulls()], ['ErrImageNeverPull', 0])
  })
  it('takes an image that was loaded by hand as it is, whatever the policy', async () => {
    runtime.addImage('docker.io/library/nginx:latest')
    deepEqual([(await ensure('nginx', 'Always')).ok, pulls()], [true, 0])
  })
  it('starts from the present image when the registry is away, but not when it refuses', async () => {
    runtime.addImage('docker.io/library/nginx:latest', ['nginx@sha256:1'])
    runtime.failures.set('pullImage', 'dial tcp: connection refused')
    equal((await ensure('nginx', 'Always')).ok, true)
    runtime.failures.set('pullImage', 'pull access denied')
    clock.advance(400_000)
    equal((await ensure('nginx', 'Always')).ok, false)
    clock.advance(1_000)
    equal((await ensure('nginx', 'Always')).ok, false)
  })
  it('lets a pull take hours as long as something arrives, and ends it when nothing does', async () => {
    const hang: Runtime['pullImage'] = (_image, _credentials, signal) => new Promise((_, reject) => signal?.addEventListener('abort', () => reject(new Error('cancelled'))))
    runtime.pullImage = hang
    runtime.arrived = 1
    const results: ImageResult[] = []
    void ensure('large:1').then((found) => results.push(found))
    const pass = async (minutes: number, arriving: number): Promise<void> => {
      for (let minute = 0; minute < minutes; minute++) {
        runtime.arrived = (runtime.arrived ?? 0) + arriving
        clock.advance(60_000)
        await settle(2)
      }
    }
    await settle(2)
    await pass(300, 5)
    await pass(29, 0)
    equal(results.length, 0)
    await pass(2, 0)
    deepEqual(results.map((result) => !result.ok && result.message), ['the pull has made no progress for 30 minutes'])
  })
  it('backs off after failures, twice as long each time', async () => {
    runtime.failures.set('pullImage', 'no route')
    const first = await ensure('app:1')
    const second = await ensure('app:1')
    deepEqual([!first.ok && first.reason, !second.ok && second.reason, pulls()], ['ErrImagePull', 'ImagePullBackOff', 1])
    clock.advance(10_000)
    await ensure('app:1')
    clock.advance(10_000)
    await ensure('app:1')
    equal(pulls(), 2)
    clock.advance(10_000)
    await ensure('app:1')
    equal(pulls(), 3)
  })
  it('lets a Pod that was made anew try at once', async () => {
    runtime.failures.set('pullImage', 'pull access denied')
    await ensure('app:1')
    runtime.failures.clear()
    equal((await ensure('app:1', 'Always', 'uid-2')).ok, true)
  })
  it('pulls a name once for all who wait with the same credentials', async () => {
    await Promise.all([ensure('app:1'), ensure('app:1', undefined, 'uid-2')])
    equal(pulls(), 1)
    await Promise.all([ensure('app:2'), ensure('app:2', undefined, 'uid-2', [{ username: 'jo', password: 'secret' }])])
    equal(pulls(), 3)
  })

  describe('of other peers', () => {
    let wanted: string[]
    /** What they have. */
    let offered: Record<string, string>
    beforeEach(() => {
      wanted = []
      offered = { 'docker.io/library/app:1': 'a' }
      // The program that imports, in place of ctr: the runtime has the image then.
      images = new Images({ runtime, clock, logger: silentLogger, imageFromPeers: (image, file) => {
        wanted.push(image)
        writePeerArchive(file, offered)
        if (offered[image] !== undefined) runtime.addImage(image)
        return Promise.resolve(true)
      } }, { ctrPath: 'true', endpoint: '', archivesDirectory, dataDirectory: archivesDirectory })
    })
    const why = (result: ImageResult): string | undefined => (result.ok ? result.fromPeer : result.message)

    it('one is taken where pulling is forbidden, and then used as if it had been loaded here', async () => {
      deepEqual([why(await ensure('app:1', 'Never')), why(await ensure('app:1', 'Always')), wanted, pulls()], ['the pull policy is Never', undefined, ['docker.io/library/app:1'], 0])
    })
    it('none is asked for that a registry has', async () => {
      for (const policy of ['IfNotPresent', 'Always']) deepEqual([(await ensure('app:1', policy)).ok, wanted], [true, []])
      equal(pulls(), 2)
    })
    it('one is taken that no registry has, once for all who want it', async () => {
      runtime.failures.set('pullImage', 'pull access denied')
      const results = await Promise.all([ensure('app:1'), ensure('app:1', 'Always', 'uid-2')])
      deepEqual([results.map(why), wanted.length], [['pull access denied', 'pull access denied'], 1])
    })
    it('one is taken while the registry is silent, unless something arrives', async () => {
      runtime.pullImage = () => new Promise(() => undefined)
      const results: ImageResult[] = []
      const seconds = async (count: number): Promise<void> => {
        for (let half = 0; half < count * 2; half++) {
          clock.advance(500)
          await settle(3)
        }
      }
      runtime.arrived = 1
      void ensure('large:1').then((result) => results.push(result))
      await settle(3)
      runtime.arrived = undefined
      void ensure('app:1').then((result) => results.push(result))
      await seconds(4)
      deepEqual([results, wanted], [[], []])
      await seconds(2)
      await eventually('the image', () => results.length === 1)
      deepEqual([results.map(why), wanted], [['nothing has arrived from the registry yet'], ['docker.io/library/app:1']])
    })
    it('an archive without the image is of no use, and the Pod says so', async () => {
      offered = { 'docker.io/library/other:1': 'b' }
      runtime.failures.set('pullImage', 'pull access denied')
      equal(why(await ensure('app:1')), 'pull access denied; could not fetch the image docker.io/library/app:1 from another node: its archive does not have this image')
    })
  })
  it('asks other peers again only after a while', async () => {
    let asked = 0
    images = new Images({ runtime, clock, logger: silentLogger, imageFromPeers: () => Promise.resolve(++asked < 0) }, { ctrPath: 'false', endpoint: '', archivesDirectory, dataDirectory: archivesDirectory })
    runtime.failures.set('pullImage', 'no route')
    await ensure('app:1')
    await ensure('app:1', 'Never')
    deepEqual([asked, pulls()], [1, 1])
    clock.advance(10_000)
    await ensure('app:1')
    deepEqual([asked, pulls()], [2, 2])
  })
  it('is not held back by a digest that reads like a refusal', async () => {
    runtime.addImage('docker.io/library/nginx:latest', ['nginx@sha256:1'])
    runtime.failures.set('pullImage', 'sha256:a4030404: connection refused')
    equal((await ensure('nginx', 'Always')).ok, true)
  })
  it('hands on what was loaded by hand and nothing else; a failure names the image', async () => {
    runtime.addImage('docker.io/library/pulled:1', ['pulled@sha256:1'])
    runtime.addImage('docker.io/library/loaded:1')
    equal(await images.archiveOf('docker.io/library/pulled:1'), undefined)
    equal(await images.archiveOf('docker.io/library/other:1'), undefined)
    const archive = await images.archiveOf('docker.io/library/loaded:1')
    await rejects(async () => archive?.(), (error) => imageExportFailed.is(error))
  })
})
