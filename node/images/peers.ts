// The other full peers as holders of images: what each holds, parts of its images, and the request to keep a copy. A
// request ends when its peer seems dead, so that nobody waits for a machine that fell silent.
import type { Readable } from 'node:stream'
import type { KubeletConnections, KubeletEndpoint } from '../apiserver/kubelets/kubelet-connection.ts'
import type { MembershipView } from '../base/views.ts'
import type { Holdings, ImageSources } from '../kubelet/images/types.ts'
import { otherPeerFailed } from '../kubelet/remote/errors.ts'
import { imagePartTimeoutMs } from './limits.ts'
import { imageSendTimeoutMs } from '../kubelet/remote/limits.ts'
import { callKubelet, readKubelet } from '../kubelet/remote/other-kubelets.ts'
import { keeperOrder } from './plan.ts'

export interface ImagePeersDeps {
  /** Of full peers only. */
  readonly membership: MembershipView
  readonly find: KubeletConnections['endpoint']
  readonly self: string
}

/** What keeping and uploading ask of other peers. */
export interface Holders extends ImageSources {
  /** This machine's name. */
  readonly self: string
  /** The names of those that seem alive. */
  alive(): readonly string[]
  onChange(listener: () => void): () => void
  /** Undefined if the peer does not say it, as those of older versions. */
  holdings(peer: string): Promise<Holdings | undefined>
  /** Has the peer take a copy from this one, unless it has one. Throws SHOAL_OTHER_PEER_FAILED. */
  keep(peer: string, image: string): Promise<void>
}

export class ImagePeers implements Holders {
  readonly self: string
  readonly #deps: ImagePeersDeps

  constructor(deps: ImagePeersDeps) {
    this.#deps = deps
    this.self = deps.self
  }

  alive(): readonly string[] {
    return this.#deps.membership
      .members()
      .filter(({ name, state }) => state === 'alive' && name !== this.self)
      .map(({ name }) => name)
  }

  onChange(listener: () => void): () => void {
    return this.#deps.membership.onChange(listener)
  }

  candidates(image: string): readonly string[] {
    return keeperOrder(image, this.alive())
  }

  async read(peer: string, image: string, layer?: string): Promise<Readable> {
    const query = new URLSearchParams({ name: image, ...(layer === undefined ? {} : { layer }) })
    return readKubelet(peer, this.#endpoint(peer), {
      method: 'GET',
      path: `/shoal/image-part?${query.toString()}`,
      timeoutMs: imagePartTimeoutMs,
    })
  }

  async holdings(peer: string): Promise<Holdings | undefined> {
    try {
      const holdings: Holdings = JSON.parse(await this.#call(peer, 'GET', '/shoal/held-images', imagePartTimeoutMs))
      return holdings
    } catch (error) {
      if (!otherPeerFailed.is(error)) throw error
      return undefined
    }
  }

  async keep(peer: string, image: string): Promise<void> {
    const query = new URLSearchParams({ name: image, from: this.self })
    await this.#call(peer, 'POST', `/shoal/image-copy?${query.toString()}`, imageSendTimeoutMs)
  }

  async #call(peer: string, method: 'GET' | 'POST', path: string, timeoutMs: number): Promise<string> {
    const { membership } = this.#deps
    const gone = new AbortController()
    const unfollow = membership.onChange(() => {
      const state = membership.members().find(({ name }) => name === peer)?.state
      if (state !== 'alive' && state !== 'suspect') gone.abort()
    })
    try {
      return await callKubelet(peer, this.#endpoint(peer), { method, path, timeoutMs, signal: gone.signal })
    } finally {
      unfollow()
    }
  }

  #endpoint(peer: string): KubeletEndpoint {
    const endpoint = this.#deps.find(peer)
    if (endpoint === undefined) throw otherPeerFailed.make({ peer, reason: 'its address is not known' })
    return endpoint
  }
}
