// Uploads from the user's side to the peers: what is sent and what is not, broken connections, and what is refused.
import { deepEqual, equal, match, notEqual, rejects } from 'node:assert/strict'
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { createClient } from '../../../node/client/client.ts'
import { ApiError, unreachableServers } from '../../../node/client/errors.ts'
import type { Transport } from '../../../node/client/types.ts'
import { awaitedLayers, offerAnswerMs, uploadIdleMs } from '../../../node/images/limits.ts'
import { uploadFailed } from '../../../node/deploy/images/errors.ts'
import { hasOlderNodes } from '../../../node/deploy/registries/postponing.ts'
import { required } from '../../../protocol/base/assert.ts'
import { fileOf, type PackedImage, packImage } from '../../../node/deploy/images/packing.ts'
import { clusterArchitectures, Upload, type Uploaded } from '../../../node/deploy/images/upload.ts'
import { layerPieceBytes } from '../../../node/objects/images/limits.ts'
import { imagesPath } from '../../../node/images/model/upload.ts'
import { eventually } from '../../support/eventually.ts'
import { ImageCluster, savedImage } from '../../support/images/image-peers.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const hasCode =
  (code: number, text: RegExp) =>
  (error: unknown): boolean =>
    error instanceof ApiError && error.code === code && text.test(error.message)

describe('images / uploads', () => {
  let clock: ManualClock
  let cluster: ImageCluster
  let lines: string[]
  beforeEach(() => {
    clock = new ManualClock()
    cluster = new ImageCluster(clock, ['ant', 'bee', 'cat'])
    lines = []
  })
  afterEach(() => cluster.stop())

  const ant = (): Transport => cluster.peer('ant').transport
  const upload = (image: PackedImage, transport = ant(), namespace = 'shop'): Promise<Uploaded> =>
    new Upload({ transport, progress: (line) => lines.push(line) }, namespace, 'web', image).run()
  const offer = ({ documents }: PackedImage, namespace = 'shop', name = 'web'): Promise<unknown> =>
    ant().send({ method: 'POST', path: imagesPath(namespace), body: { name, documents } })
  const put = (digest: string, offset: number | string, body: Uint8Array, namespace = 'shop'): Promise<unknown> =>
    ant().send({ method: 'PUT', path: `${imagesPath(namespace)}/${digest}`, query: { offset: String(offset) }, body })
  const firstLayer = (image: PackedImage): string => [...image.layers.keys()][0] ?? ''
  const arriving = (): readonly string[] => readdirSync(join(cluster.peer('ant').directory, 'uploads'))

  it('keeps an image on two peers, and nothing of its way there', async () => {
    const { reference, holders, sentLayers } = await upload(cluster.image('base', 'app'))
    deepEqual([holders.length, sentLayers], [2, 2])
    deepEqual(cluster.holders(reference), holders)
    deepEqual(lines, ['web: sending 2 of 2 layers, 0.1 MB before compression'])
    deepEqual(arriving(), [])
  })

  it('asks for no layer that any live peer has, and peers pass on only what the other lacks', async () => {
    const { holders } = await upload(cluster.image('base', 'app'))
    const without = cluster.peers.find(({ name }) => !holders.includes(name))
    cluster.layersPassed = 0
    equal((await upload(cluster.image('base', 'app 2'), without?.transport)).sentLayers, 1)
    // The base to the peer that was spoken to, and the new layer from there to a holder of the base.
    equal(cluster.layersPassed, 2)
  })

  it('asks again for what only dead peers have', async () => {
    const { holders } = await upload(cluster.image('base'))
    for (const name of holders) cluster.kill(name)
    const again = await upload(cluster.image('base'), cluster.peers.find(({ isAlive }) => isAlive)?.transport)
    deepEqual([again.sentLayers, again.holders.length], [1, 1])
  })

  it('goes on where a connection was lost', async () => {
    const offsets: string[] = []
    const flaky: Transport = {
      ...ant(),
      send: (request) => {
        const isLost = request.method === 'PUT' && offsets.push(request.query?.['offset'] ?? '') === 2
        return isLost ? Promise.reject(unreachableServers.make({ servers: ['ant'] })) : ant().send(request)
      },
    }
    await upload(cluster.image(Buffer.alloc(2 * layerPieceBytes + 5, 'x')), flaky)
    deepEqual(offsets.map(Number), [0, layerPieceBytes, layerPieceBytes, 2 * layerPieceBytes])
  })

  it('goes on with another peer that answers at the same address', async () => {
    let requests = 0
    const moving: Transport = {
      ...ant(),
      send: (request) => cluster.peer(++requests <= 2 ? 'ant' : 'bee').transport.send(request),
    }
    const { holders } = await upload(cluster.image('base', 'app'), moving)
    equal(holders[0], 'bee')
  })

  it('refuses a layer whose content is not that of its digest, and takes the right one afterwards', async () => {
    const image = cluster.image('true')
    writeFileSync(await fileOf(required(image.layers.get(firstLayer(image)), 'the layer')), 'fake')
    await rejects(
      upload(image),
      (error) => uploadFailed.is(error) && /what was sent as the layer sha256:\w+ has the digest/.test(error.message),
    )
    equal(cluster.peer('ant').names.size, 0)
    equal((await upload(cluster.image('true'))).sentLayers, 1)
  })

  it('lets no other namespace spoil an upload', async () => {
    const image = cluster.image('true')
    await offer(image, 'other')
    await put(firstLayer(image), 0, gzipSync('fake'), 'other')
    equal((await upload(image)).holders.length, 2)
  })

  it('answers with the image of a workload that differs in time stamps only, and with none that no workload there names', async () => {
    const stamped = (content: string): PackedImage => {
      const { config, layers } = savedImage(cluster.folder, [content])
      return packImage([{ config, layers: layers.map((layer) => ({ ...layer, fingerprint: 'same' })) }])
    }
    const { reference } = await upload(stamped('monday'))
    cluster.name('core/configmaps/shop/notes', reference)
    cluster.name('apps/deployments/other/web', reference)
    notEqual((await upload(stamped('tuesday'))).reference, reference)
    cluster.name('apps/deployments/shop/web', reference)
    const again = await upload(stamped('wednesday'))
    deepEqual([again.reference, again.sentBytes], [reference, 0])
  })

  it('takes only pieces that an offer has announced, in their order and of their size', async () => {
    const image = cluster.image('content')
    const digest = firstLayer(image)
    await rejects(put(digest, 0, gzipSync('con')), hasCode(409, /must be offered again/))
    await offer(image)
    await rejects(put(digest, 3, gzipSync('tent')), hasCode(409, /byte 3/))
    await rejects(put(digest, 0, gzipSync('content and more')), hasCode(400, /offered with 7 bytes/))
    await rejects(put(digest, 0, Buffer.from('content')), hasCode(400, /gzip/))
    await rejects(put(digest, 0, gzipSync(Buffer.alloc(layerPieceBytes + 1))), hasCode(400, /at most 2097152 bytes/))
    await rejects(put(digest, '-1', gzipSync('c')), hasCode(400, /offset/))
    await rejects(put('..%2Fstate', 0, gzipSync('c')), hasCode(405, /not allow/))
    await rejects(put(digest, 0, gzipSync('c'), '../up'), hasCode(400, /namespace of an image is invalid/))
    await rejects(offer(image, 'shop', 'Web/x'), hasCode(400, /name of an image is invalid/))
    await rejects(offer({ ...image, documents: ['[]'] }), hasCode(400, /not a JSON object/))
  })

  it('forgets an upload that was given up', async () => {
    const image = cluster.image('content')
    await offer(image)
    await put(firstLayer(image), 0, gzipSync('con'))
    deepEqual(await offer(image), { state: 'missing', layers: [{ digest: firstLayer(image), offset: 3 }] })
    clock.advance(uploadIdleMs)
    await eventually('its removal', () => arriving().length === 0)
  })

  it('limits the layers that one namespace has on their way', async () => {
    const imageOf = (number: number): PackedImage => {
      const layers = Array.from({ length: 103 }, (_, at) => ({
        file: '',
        size: 1,
        fingerprint: '',
        digest: `sha256:${String(number * 1000 + at).padStart(64, '0')}`,
      }))
      return packImage([{ config: { architecture: 'amd64', os: 'linux' }, layers }])
    }
    for (let number = 1; number * 103 <= awaitedLayers; number++) await offer(imageOf(number))
    await rejects(offer(imageOf(0)), hasCode(429, /on their way already/))
    await offer(imageOf(0), 'other')
  })

  it('refuses an image for which the disk has no room before anything is sent', async () => {
    cluster.peer('ant').roomBytes = 3
    await rejects(upload(cluster.image('content')), /on ant the disk has no room/)
    equal(existsSync(join(cluster.peer('ant').directory, 'uploads')), false)
  })

  it('gives the second copy to a peer that can take it, and says why none could', async () => {
    cluster.peer('bee').roomBytes = 0
    deepEqual((await upload(cluster.image('one'))).holders, ['ant', 'cat'])
    cluster.peer('cat').isOld = true
    const { holders, warnings } = await upload(cluster.image('two'))
    deepEqual(holders, ['ant'])
    match(warnings.join('\n'), /cat .* older version\n.*bee.*no room/)
  })

  it('says how far a slow offer is', async () => {
    const { promise, resolve } = Promise.withResolvers<void>()
    const reached = Promise.withResolvers<void>()
    const image = cluster.image('one')
    await upload(image)
    cluster.peer('ant').peers.keep = () => {
      reached.resolve()
      return promise
    }
    const answer = offer(image)
    await reached.promise
    clock.advance(offerAnswerMs)
    deepEqual(await answer, { state: 'working', step: 'copying it to a second machine' })
    resolve()
  })

  it('names the processors of the machines, and none that Shoal does not run on', async () => {
    cluster.architectures = ['arm64', 's390x', 'amd64', 'arm64']
    deepEqual(await clusterArchitectures({ transport: ant(), progress: () => undefined }, 'shop', 'web'), [
      'amd64',
      'arm64',
    ])
  })

  describe('a user who may not list the nodes', () => {
    const status = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure' } as const
    const forbid = () => Promise.reject(new ApiError({ ...status, reason: 'Forbidden', code: 403, message: 'no' }))

    function isMissing(feature: string, sendOthers: Transport['send']): Promise<boolean> {
      const send: Transport['send'] = (request) => (request.path === '/api/v1/nodes' ? forbid() : sendOthers(request))
      return hasOlderNodes({ client: createClient({ ...ant(), send }), namespace: 'shop' }, feature)
    }

    it('learns whether all of them declare a feature', async () => {
      cluster.architectures = ['amd64', 'amd64']
      cluster.declaredFeatures = [['Old', 'New'], ['Old']]
      equal(await isMissing('Old', (request) => ant().send(request)), false)
      equal(await isMissing('New', (request) => ant().send(request)), true)
    })

    it('does not count on the feature after the answer of 0.3.0, or a refusal', async () => {
      equal(await isMissing('New', () => Promise.resolve({ architectures: ['amd64'] })), true)
      equal(await isMissing('New', forbid), true)
    })
  })
})
