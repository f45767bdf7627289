// Full peers in one process that keep uploaded images: the real uploads, copies and keepers, on runtimes in memory and
// without a network.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { hash } from 'node:crypto'
import type { Call } from '../../../node/apiserver/call.ts'
import { requestInfo } from '../../../node/apiserver/request-info.ts'
import type { Clock } from '../../../node/base/clock.ts'
import { messageOf } from '../../../node/base/errors.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import type { ApiRequest, Transport } from '../../../node/client/types.ts'
import { otherPeerFailed } from '../../../node/kubelet/remote/errors.ts'
import type { Holders } from '../../../node/images/peers.ts'
import { keeperOrder } from '../../../node/images/plan.ts'
import { Uploads } from '../../../node/images/uploads.ts'
import { type PackedImage, packImage, type SavedImage } from '../../../node/deploy/images/packing.ts'
import { kubeletRefused } from '../../../node/kubelet/errors.ts'
import type { ImageStore } from '../../../node/kubelet/images/types.ts'
import { ownArchitecture, type UploadedDeps, UploadedImages } from '../../../node/kubelet/images/uploaded.ts'
import { objectsIn, stringIn } from '../../../node/objects/access.ts'
import type { StoredValue } from '../../../node/store/types.ts'

/** An image whose layers have these contents, in files of the folder. */
export function savedImage(
  folder: string,
  contents: readonly (string | Buffer)[],
  architecture: string = ownArchitecture,
): SavedImage {
  const layers = contents.map((content) => {
    const digest = `sha256:${hash('sha256', content)}`
    const file = join(folder, digest)
    writeFileSync(file, content)
    return { file, digest, size: Buffer.byteLength(content), fingerprint: digest }
  })
  return { config: { architecture, os: 'linux' }, layers }
}

/** One full peer. */
export class ImagePeer {
  readonly name: string
  readonly blobs = new Map<string, Buffer>()
  readonly names = new Set<string>()
  readonly uploaded: UploadedImages
  readonly store: ImageStore
  readonly peers: Holders
  readonly uploads: Uploads
  /** Its API, as an administrator. */
  readonly transport: Transport
  readonly directory: string
  isAlive = true
  /** It runs a version that knows nothing of this. */
  isOld = false
  roomBytes = Number.POSITIVE_INFINITY

  constructor(cluster: ImageCluster, name: string) {
    const { clock } = cluster
    this.name = name
    this.directory = mkdtempSync(join(cluster.folder, `${name}-`))
    this.peers = holdersFor(cluster, name)
    const archives = this.#archives(cluster.folder)
    const uploaded = new UploadedImages({ archives, clock, logger: silentLogger, imageSources: this.peers })
    this.uploaded = uploaded
    this.store = {
      holdings: async () => ({ architecture: ownArchitecture, images: await uploaded.list() }),
      blobs: archives.blobs,
      checkRoom: archives.checkRoom,
      take: (image, from) => uploaded.take(image, from),
      add: (reference, image, supply) => uploaded.add(reference, image, supply),
      collect: (named, unusedMs) => uploaded.collect(named, unusedMs),
    }
    const nodes = () =>
      cluster.architectures.map((architecture, at) => ({
        metadata: {},
        status: { nodeInfo: { ...noInfo, architecture }, declaredFeatures: cluster.declaredFeatures[at] },
      }))
    const state = {
      range: (prefix: string) => ({
        items: cluster.rows.filter(({ key }) => key.startsWith(prefix)),
        remaining: 0,
        revision: 1,
      }),
    }
    this.uploads = new Uploads({
      images: this.store,
      peers: this.peers,
      state,
      nodes,
      clock,
      logger: silentLogger,
      directory: this.directory,
    })
    this.transport = { send: (request) => this.#send(request), watch: () => Readable.from([]) }
  }

  async #send({ method, path, query: given, body }: ApiRequest): Promise<unknown> {
    const query = new URLSearchParams(given)
    const info = requestInfo(method, path, query)
    if (info.kind !== 'resource') throw new TypeError(`${path} is no resource`)
    const bytes = (): Promise<Uint8Array> =>
      Promise.resolve(body instanceof Uint8Array ? body : Buffer.from(JSON.stringify(body)))
    const call: Call = {
      method,
      path,
      query,
      user: { name: 'admin', groups: [] },
      body: { contentType: '', bytes },
      userAgent: '',
      signal: () => AbortSignal.any([]),
    }
    const answer = await this.uploads.answer(call, info)
    return answer.kind === 'value' ? answer.value : undefined
  }

  #archives(folder: string): UploadedDeps['archives'] {
    return {
      names: () => Promise.resolve([...this.names]),
      status: () => Promise.resolve(undefined),
      blobs: () => Promise.resolve(new Set(this.blobs.keys())),
      text: (digest) => Promise.resolve(this.blobs.get(digest)?.toString()),
      blob: (digest) => Readable.from([this.blobs.get(digest)]),
      within: (use) => use(join(mkdtempSync(join(folder, 'layout-')), 'image.tar')),
      checkRoom: (bytes) =>
        bytes <= this.roomBytes
          ? Promise.resolve()
          : Promise.reject(kubeletRefused.make({ httpStatus: 413, reason: 'the disk has no room' })),
      importLayout: (layout) => {
        for (const name of readdirSync(join(layout, 'blobs/sha256')))
          this.blobs.set(`sha256:${name}`, readFileSync(join(layout, 'blobs/sha256', name)))
        const [entry] = objectsIn(JSON.parse(readFileSync(join(layout, 'index.json'), 'utf8')), 'manifests')
        this.names.add(stringIn(entry, 'annotations', 'io.containerd.image.name'))
        return Promise.resolve()
      },
      remove: (names) => Promise.resolve(names.forEach((name) => this.names.delete(name))),
      whenKnown: () => Promise.resolve(),
    }
  }
}

/** The required fields of a Node's `nodeInfo`, apart from its architecture. */
export const noInfo = {
  bootID: '',
  containerRuntimeVersion: '',
  kernelVersion: '',
  kubeProxyVersion: '',
  kubeletVersion: '',
  machineID: '',
  operatingSystem: '',
  osImage: '',
  systemUUID: '',
}

function holdersFor(cluster: ImageCluster, self: string): Holders {
  const alive = (): readonly string[] =>
    cluster.peers.filter(({ name, isAlive }) => isAlive && name !== self).map(({ name }) => name)
  const failed = (peer: string, reason: string): Error => otherPeerFailed.make({ peer, reason })
  return {
    self,
    alive,
    onChange: (listener) => {
      cluster.listeners.add(listener)
      return () => cluster.listeners.delete(listener)
    },
    candidates: (image) => keeperOrder(image, alive()),
    read: async (peer, image, layer) => {
      const part = await cluster.peer(peer).uploaded.part(image, layer)
      if (part === undefined) throw failed(peer, 'it is not here')
      if (layer !== undefined) cluster.layersPassed++
      return typeof part === 'string' ? Readable.from([Buffer.from(part)]) : part
    },
    holdings: (peer) => (cluster.peer(peer).isOld ? Promise.resolve(undefined) : cluster.peer(peer).store.holdings()),
    keep: (peer, image) =>
      cluster
        .peer(peer)
        .store.take(image, self)
        .catch((error: unknown) => Promise.reject(failed(peer, messageOf(error)))),
  }
}

/** The peers, and the objects that they all see. */
export class ImageCluster {
  readonly folder = mkdtempSync(join(tmpdir(), 'shoal-image-peers-'))
  readonly clock: Clock
  readonly peers: ImagePeer[] = []
  readonly listeners = new Set<() => void>()
  readonly rows: StoredValue[] = []
  architectures: readonly string[] = [ownArchitecture]
  /** Of the nodes with those architectures. */
  declaredFeatures: readonly (readonly string[])[] = []
  /** From one peer to another. */
  layersPassed = 0

  constructor(clock: Clock, names: readonly string[]) {
    this.clock = clock
    for (const name of names) this.join(name)
  }

  join(name: string): ImagePeer {
    this.peers.push(new ImagePeer(this, name))
    for (const listener of this.listeners) listener()
    return this.peer(name)
  }

  kill(name: string): void {
    this.peer(name).isAlive = false
    for (const listener of this.listeners) listener()
  }

  peer(name: string): ImagePeer {
    const found = this.peers.find((peer) => peer.name === name)
    if (found === undefined) throw new TypeError(`there is no peer ${name}`)
    return found
  }

  /** The live peers that have an image. */
  holders(image: string): readonly string[] {
    return this.peers.filter(({ isAlive, names }) => isAlive && names.has(image)).map(({ name }) => name)
  }

  /** Stores an object, such as `apps/deployments/shop/web`, that names an image. */
  name(key: string, image: string): void {
    this.rows.push({
      key: `/registry/${key}`,
      value: Buffer.from(JSON.stringify({ image })),
      revision: 1,
      createRevision: 1,
      terminating: false,
    })
  }

  /** An image of layers with these contents. */
  image(...contents: readonly (string | Buffer)[]): PackedImage {
    return packImage([savedImage(this.folder, contents)])
  }

  stop(): void {
    for (const { uploads } of this.peers) uploads.stop()
    rmSync(this.folder, { recursive: true, force: true })
  }
}
