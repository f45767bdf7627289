// Answers what the name of an image stands for in this cluster: the peer's side of model/lookup.ts.
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Answer, Call } from '../apiserver/call.ts'
import { badRequest, failure, tooManyRequests } from '../apiserver/status.ts'
import type { Clock } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import type { Images } from '../kubelet/images/images.ts'
import { imageNameError, isLoaded } from '../kubelet/images/names.ts'
import type { PullCredentials } from '../kubelet/images/pull-rights.ts'
import { ownArchitecture } from '../kubelet/images/uploaded.ts'
import { isTrue, stringIn } from '../objects/access.ts'
import { lookupsAtOnce, offerAnswerMs } from './limits.ts'
import { imageConfigOf } from './model/config.ts'
import type { LookupAnswer, LookupResult } from './model/lookup.ts'
import { completeImageName, registryOf } from '../objects/images/names.ts'
import { isUploaded } from '../objects/images/reference.ts'
import type { Holders } from './peers.ts'
import { holds } from './plan.ts'
import { type CredentialSources, projectCredentials } from './project-credentials.ts'
import { answerWithin, parseRequest } from './requests.ts'

/** What lookups use of the daemon. */
export interface LookupsDeps extends CredentialSources {
  readonly images: Pick<Images, 'archives' | 'presentFor' | 'pullNow' | 'take'>
  readonly peers: Holders
  readonly clock: Clock
}

/** Where containerd reads mirrors and certificates, in one folder for each registry. */
const registrySettingsFolder = '/etc/containerd/certs.d'

function hasRegistrySettings(image: string): boolean {
  const registry = registryOf(image)
  const folders = [registry, registry.replace(/:(\d+)$/, '_$1_'), '_default']
  return folders.some((folder) => existsSync(join(registrySettingsFolder, folder)))
}

/** The lookups of one peer. */
export class Lookups {
  readonly #deps: LookupsDeps
  readonly #running = new Map<string, Promise<LookupResult>>()

  constructor(deps: LookupsDeps) {
    this.#deps = deps
  }

  /** Answers an authorized request. Throws ApiError. */
  async answer(call: Call, namespace: string): Promise<Answer> {
    const request = parseRequest(await call.body.bytes(), 'a lookup')
    const image = completeImageName(stringIn(request, 'image'))
    const mistake = imageNameError(image)
    if (mistake !== undefined) throw badRequest(mistake)
    const running = this.#start(namespace, image, isTrue(request, 'pull'))
    const working = (): LookupResult => ({ state: 'working' })
    const result = await answerWithin(this.#deps.clock, offerAnswerMs, running, working).catch((error: unknown) => {
      throw failure(500, 'InternalError', `${this.#deps.peers.self} cannot look up the image: ${messageOf(error)}`)
    })
    const value: LookupAnswer = {
      ...result,
      architecture: ownArchitecture,
      hasRegistrySettings: hasRegistrySettings(image),
    }
    return { kind: 'value', code: 200, value }
  }

  #start(namespace: string, image: string, pull: boolean): Promise<LookupResult> {
    const key = JSON.stringify([namespace, image, pull])
    const running = this.#running.get(key)
    if (running !== undefined) return running
    if (this.#running.size >= lookupsAtOnce) throw tooManyRequests(`this node is looking up ${lookupsAtOnce} images`)
    const started = this.#lookUp(namespace, image, pull).finally(() => this.#running.delete(key))
    this.#running.set(key, started)
    return started
  }

  async #lookUp(namespace: string, image: string, pull: boolean): Promise<LookupResult> {
    const { images } = this.#deps
    const credentials = await projectCredentials(this.#deps, namespace, image)
    if (pull && !isUploaded(image)) {
      const reason = await images.pullNow(randomUUID(), image, credentials)
      if (reason !== undefined) return { state: 'absent', reason }
    }
    const found = (await this.#here(image, credentials)) ?? (await this.#elsewhere(image))
    return found ?? { state: 'absent', reason: 'the cluster does not have it' }
  }

  async #here(image: string, credentials: readonly PullCredentials[]): Promise<LookupResult | undefined> {
    const { images } = this.#deps
    const present = await images.presentFor(image, credentials)
    // The runtime's id of an image is the digest of its configuration.
    const document = present === undefined ? undefined : await images.archives.text(present.id)
    if (present === undefined || document === undefined) return undefined
    const config = imageConfigOf(JSON.parse(document))
    const digest = image.split('@')[1] ?? (await images.archives.rootOf(image))?.digest
    if (digest === undefined) return undefined
    const isPulled = !isLoaded(present) && !isUploaded(image) && present.digests.some((name) => name.endsWith(digest))
    return isPulled ? { state: 'pulled', digest, config } : { state: 'loaded', config }
  }

  /** This peer may have joined after the image was loaded. */
  async #elsewhere(image: string): Promise<LookupResult | undefined> {
    const { images, peers } = this.#deps
    const all = await Promise.all(peers.alive().map(async (peer) => ({ peer, holdings: await peers.holdings(peer) })))
    const holders = all.filter(({ holdings }) => holdings !== undefined && holds(holdings, image))
    if (holders.length === 0) return undefined
    const alike = holders.find(({ holdings }) => holdings?.architecture === ownArchitecture)
    if (alike !== undefined) await images.take(image, alike.peer)
    return (await this.#here(image, [])) ?? { state: 'loaded' }
  }
}
