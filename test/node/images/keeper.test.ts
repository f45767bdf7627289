// Keepers on peers in one process, in virtual time: second copies, collection, and peers that leave.
import { deepEqual, doesNotReject, equal, rejects } from 'node:assert/strict'
import { silentLogger } from '../../../node/base/logger.ts'
import { peerHoldsImages } from '../../../node/images/errors.ts'
import { ImageKeeper, type NamedImages } from '../../../node/images/keeper.ts'
import { imageLookAfterChangeMs, imageLookMs } from '../../../node/images/limits.ts'
import { Upload } from '../../../node/deploy/images/upload.ts'
import { peerImageRefused } from '../../../node/kubelet/errors.ts'
import { eventually } from '../../support/eventually.ts'
import { ImageCluster } from '../../support/images/image-peers.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const unusedMs = 4 * imageLookMs

describe('images / keeper', () => {
  let clock: ManualClock
  let cluster: ImageCluster
  let keepers: Map<string, ImageKeeper>
  let named: Set<string>
  let isCurrent: boolean
  let searches: number
  beforeEach(() => {
    clock = new ManualClock()
    cluster = new ImageCluster(clock, ['ant', 'bee', 'cat'])
    keepers = new Map()
    named = new Set()
    isCurrent = true
    searches = 0
  })
  afterEach(async () => {
    for (const keeper of keepers.values()) await keeper.stop()
    cluster.stop()
  })

  async function keep(name: string, makesCopies = true): Promise<ImageKeeper> {
    const { store, peers } = cluster.peer(name)
    const search = (): Promise<NamedImages> => {
      searches++
      return Promise.resolve({ images: named, isCurrent })
    }
    const keeper = new ImageKeeper(
      { store, peers, clock, logger: silentLogger, named: search },
      { makesCopies, unusedMs },
    )
    keepers.set(name, keeper)
    await keeper.start()
    return keeper
  }

  async function upload(content: string): Promise<string> {
    const deps = { transport: cluster.peer('ant').transport, progress: () => undefined }
    return (await new Upload(deps, 'shop', 'web', cluster.image(content)).run()).reference
  }

  /** Lets the time pass, and waits for the look that it brings: that ends by setting its timer. */
  async function pass(ms: number): Promise<void> {
    clock.advance(ms + 500)
    await eventually('the end of the look', () => clock.pending > 0)
  }

  const secondHolder = (image: string): string => cluster.holders(image)[1] ?? ''

  it('makes a second copy soon after a holder dies, and no third', async () => {
    cluster.join('dog')
    const image = await upload('one')
    named.add(image)
    await keep('ant')
    await pass(imageLookAfterChangeMs)
    equal(cluster.holders(image).length, 2)
    cluster.kill(secondHolder(image))
    await pass(imageLookAfterChangeMs)
    equal(cluster.holders(image).length, 2)
  })

  it('gives the first peer that joins a copy, also if it is not ready at first', async () => {
    for (const name of ['bee', 'cat']) cluster.kill(name)
    const image = await upload('one')
    named.add(image)
    await keep('ant')
    await pass(imageLookAfterChangeMs)
    cluster.join('dog').isOld = true
    await pass(imageLookAfterChangeMs)
    deepEqual(cluster.holders(image), ['ant'])
    cluster.peer('dog').isOld = false
    await pass(imageLookAfterChangeMs)
    deepEqual(cluster.holders(image), ['ant', 'dog'])
  })

  it('copies nothing that nothing names, and nothing from a guest', async () => {
    const image = await upload('one')
    cluster.kill(secondHolder(image))
    const keeper = await keep('ant')
    await pass(imageLookMs)
    await keeper.stop()
    named.add(image)
    await keep('ant', false)
    await pass(imageLookMs)
    deepEqual(cluster.holders(image), ['ant'])
  })

  it('removes an image some time after the last object that named it', async () => {
    const [kept, unused] = [await upload('one'), await upload('two')]
    named = new Set([kept, unused])
    await keep('ant')
    await pass(2 * unusedMs)
    named.delete(unused)
    await pass(imageLookMs)
    await pass(unusedMs - imageLookMs)
    equal(cluster.peer('ant').names.size, 2)
    await pass(imageLookMs)
    deepEqual([...cluster.peer('ant').names], [kept])
  })

  it('gives an image that is offered again its whole time anew, on both holders', async () => {
    const image = await upload('one')
    clock.advance(unusedMs - 1)
    await upload('one')
    clock.advance(unusedMs - 1)
    for (const { store } of cluster.peers) await store.collect(named, unusedMs)
    equal(cluster.holders(image).length, 2)
  })

  it('removes nothing while it may have missed objects', async () => {
    await upload('one')
    isCurrent = false
    await keep('ant')
    await pass(2 * unusedMs)
    equal(cluster.peer('ant').names.size, 1)
  })

  it('gives an image its whole time that lost its name while this machine was cut off', async () => {
    named.add(await upload('one'))
    await keep('ant')
    await pass(imageLookMs)
    isCurrent = false
    await pass(2 * unusedMs)
    named.clear()
    isCurrent = true
    await pass(imageLookMs)
    equal(cluster.peer('ant').names.size, 1)
  })

  it('makes a second copy though the runtime removes nothing', async () => {
    const image = await upload('one')
    named.add(image)
    cluster.kill(secondHolder(image))
    cluster.peer('ant').store.collect = () => Promise.reject(new Error('the runtime refuses'))
    await keep('ant')
    await pass(imageLookAfterChangeMs)
    equal(cluster.holders(image).length, 2)
  })

  it('searches no objects on a machine without such images', async () => {
    await keep('ant')
    await pass(imageLookMs)
    equal(searches, 0)
  })

  it('hands over before its peer leaves, and refuses to lose an image', async () => {
    const image = await upload('one')
    named.add(image)
    const keeper = await keep('ant')
    await keeper.handOver()
    deepEqual(cluster.holders(image), ['ant', 'bee', 'cat'])
    for (const name of ['bee', 'cat']) cluster.peer(name).roomBytes = 0
    const only = await upload('two')
    named.add(only)
    await rejects(
      keeper.handOver(),
      (error) =>
        peerHoldsImages.is(error) &&
        error.message.includes(`only ant has ${only},`) &&
        error.message.includes('no room'),
    )
  })

  it('takes nothing from a peer whose copy is damaged, and asks the next', async () => {
    const image = await upload('one')
    const [layer = ''] = cluster.image('one').layers.keys()
    const late = cluster.join('dog')
    const [first = '', second = ''] = late.peers
      .candidates(image)
      .filter((name) => cluster.holders(image).includes(name))
    cluster.peer(first).blobs.set(layer, Buffer.from('two'))
    await rejects(
      late.store.take(image, first),
      (error) => peerImageRefused.is(error) && error.message.includes('does not match the layer'),
    )
    await late.store.take(image)
    deepEqual(late.blobs.get(layer), cluster.peer(second).blobs.get(layer))
  })

  it('gives no layer of one image under the name of another', async () => {
    const [image] = [await upload('one'), await upload('two')]
    const [other] = cluster.image('two').layers.keys()
    equal(await cluster.peer('ant').uploaded.part(image, other), undefined)
  })

  it('lets a peer leave that has only loaded images, or a broken runtime', async () => {
    await upload('one')
    const keeper = await keep('ant')
    const { store } = cluster.peer('ant')
    const own = await store.holdings()
    const name = 'docker.io/library/loaded:1'
    named.add(name)
    for (const other of ['bee', 'cat']) cluster.kill(other)
    store.holdings = async () => ({ ...own, images: own.images.map((image) => ({ ...image, name })) })
    await doesNotReject(keeper.handOver())
    store.holdings = () => Promise.reject(new Error('no runtime'))
    await doesNotReject(keeper.handOver())
  })
})
