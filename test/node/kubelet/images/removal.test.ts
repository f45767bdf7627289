// Room on a full disk, on the fake runtime: which unused images go, and which stay.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { silentLogger } from '../../../../node/base/logger.ts'
import { runtimeError } from '../../../../node/kubelet/errors.ts'
import { ImageRemoval } from '../../../../node/kubelet/images/removal.ts'
import { FakeRuntime } from '../../../support/kubelet/fake-runtime.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { makeContainer } from '../../../support/kubelet/pod-fixtures.ts'

describe('kubelet / images / removal', () => {
  let clock: ManualClock
  let runtime: FakeRuntime
  let removal: ImageRemoval
  let availableBytes: number
  let short: string[]
  let isHeard: boolean
  beforeEach(() => {
    clock = new ManualClock()
    runtime = new FakeRuntime(clock)
    availableBytes = 1_000
    short = []
    isHeard = true
    removal = new ImageRemoval({
      runtime, clock, logger: silentLogger, isPinned: (name) => name.endsWith(':pinned'),
      disk: (folder) => Promise.resolve({ diskBytes: 10_000, diskAvailableBytes: folder === '/roomy' ? 10_000 : availableBytes }),
      onShort: (message) => {
        if (isHeard) short.push(message)
        return isHeard
      },
    })
    for (const name of ['old', 'used', 'young', 'loaded']) runtime.addImage(`a.b/${name}:1`, name === 'loaded' ? [] : [`a.b/${name}@sha256:${name}`])
    runtime.addImage('registry.k8s.io/pause:3.6', ['registry.k8s.io/pause@sha256:p'])
    runtime.containers.set('c', makeContainer({ imageRef: 'sha256:a.b/used:1' }))
  })
  const left = (): readonly string[] => [...runtime.images.keys()].map((name) => name.replace(/^.*\/(.*):.*$/, '$1'))
  // The fake knows images by their tags, the runtime by their ids too.
  const removed = (): readonly string[] => runtime.calls.filter((call) => call.startsWith('removeImage')).map((call) => call.replace(/^.*\/(.*):.*$/, '$1'))

  it('leaves everything while there is room', async () => {
    availableBytes = 1_600
    await removal.look()
    clock.advance(3_600_000)
    await removal.look()
    deepEqual([removed(), left().length], [[], 5])
  })
  it('leaves an uploaded image on a full disk, and tells that it is full', async () => {
    runtime.addImage('a.b/uploaded:1', [`shoal.internal/shop/web@sha256:${'a'.repeat(64)}`])
    availableBytes = 0
    await removal.look()
    clock.advance(3_600_000)
    await removal.look()
    deepEqual([removed(), removal.isShort], [['old', 'young'], true])
  })
  it('removes the image of a deployed project only to avoid evictions, and last', async () => {
    runtime.addImage('a.b/old:1', ['a.b/old@sha256:old', 'a.b/old@sha256:pinned'])
    availableBytes = 0
    await removal.look()
    clock.advance(3_600_000)
    runtime.addImage('a.b/new:1', ['a.b/new@sha256:new'])
    await removal.look()
    deepEqual(removed(), ['young'])
    clock.advance(3_600_000)
    await removal.makeRoom()
    deepEqual(removed(), ['young', 'new', 'old'])
  })
  it('looks at the disk on which images lie', async () => {
    availableBytes = 1_600
    await removal.look()
    availableBytes = 0
    clock.advance(3_600_000)
    runtime.imageFilesystem = () => Promise.resolve({ mountpoint: '/roomy', usedBytes: 0 })
    await removal.look()
    deepEqual([removed(), short], [[], []])
  })
  it('removes what nobody uses, the longest unused first, and no more than it must', async () => {
    runtime.containers.set('y', makeContainer({ imageRef: 'sha256:a.b/young:1' }))
    availableBytes = 1_600
    await removal.look()
    clock.advance(200_000)
    availableBytes = 1_000
    // 80 % may be in use: there is 1,000 to free, and an image has 1,000.
    runtime.containers.delete('y')
    await removal.look()
    deepEqual([removed(), short], [['old'], []])
  })
  it('says that there is too little to remove, and keeps what is used, loaded by hand, young or for sandboxes', async () => {
    availableBytes = 0
    await removal.look()
    deepEqual(removed(), [])
    clock.advance(200_000)
    await removal.look()
    deepEqual(removed(), ['old', 'young'])
    match(short.join(), /^Failed to garbage collect required amount of images\. Attempted to free 2000 bytes, but only found 0 bytes eligible to free\.$/)
  })
  it('keeps an image that was pulled again right after its removal', async () => {
    await removal.look()
    clock.advance(200_000)
    await removal.look()
    deepEqual(removed(), ['old'])
    runtime.addImage('a.b/old:1', ['a.b/old@sha256:old'])
    availableBytes = 0
    await removal.makeRoom()
    deepEqual(removed(), ['old', 'young'])
  })
  it('says it once, as soon as somebody can hear it, and again only after there was room', async () => {
    for (const name of ['old', 'young']) runtime.images.delete(`a.b/${name}:1`)
    const told: number[] = []
    for (const bytes of [900, 800, 700, 1_600, 800, 2_000, 800]) {
      isHeard = bytes !== 900
      availableBytes = bytes
      await removal.look()
      clock.advance(60_000)
      told.push(short.length)
    }
    deepEqual(told, [0, 1, 1, 1, 1, 1, 2])
  })
  it('looks now and then only', async () => {
    await removal.look()
    clock.advance(1_000)
    runtime.listImages = () => Promise.reject(new RangeError('not now'))
    equal(await removal.look(), undefined)
  })

  it('goes on after an image that the runtime refuses to remove, but hides no other error', async () => {
    let failure: Error = runtimeError.make({ call: 'RemoveImage', notFound: false, reason: 'busy' })
    let tries = 0
    runtime.removeImage = () => {
      tries++
      return Promise.reject(failure)
    }
    await removal.look()
    clock.advance(200_000)
    await removal.look()
    equal(tries, 2)
    failure = new TypeError('a bug')
    clock.advance(200_000)
    await rejects(removal.look(), failure)
  })
})
