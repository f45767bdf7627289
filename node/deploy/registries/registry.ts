// Reads an image's digest and configuration from its registry. It downloads no layer.
// Sources: OCI distribution specification, "Pull"; the distribution project's "Token Authentication Specification".
import { hash } from 'node:crypto'
import type { IncomingHttpHeaders } from 'node:http'
import { isIP } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { messageOf } from '../../base/errors.ts'
import { type ImageConfig, imageConfigOf } from '../../images/model/config.ts'
import { mediaTypes } from '../../objects/images/documents.ts'
import { completeImageName, registryOf, repositoryOf } from '../../objects/images/names.ts'
import { isDigest } from '../../objects/images/reference.ts'
import { objectsIn, stringIn } from '../../objects/access.ts'
import type { Json } from '../../objects/json.ts'
import { upTo } from '../../platform/disk-room.ts'
import { failureCode } from '../../platform/failures.ts'
import { askOutside, routeTo } from '../../platform/outside/requests.ts'
import { registryFailed } from './errors.ts'
import { documentMaxBytes, firstAnswerMs, laterAnswerMs, maxRedirects } from './limits.ts'
import type { Login } from './local-logins.ts'

/** What a name stands for. */
export interface RegistryImage {
  /** That of the index if the image has one, so that it holds for nodes of every architecture. */
  readonly digest: string
  readonly config: ImageConfig
}

/** Which image is read, and as whom. */
export interface RegistryQuery {
  readonly image: string
  /** The architecture whose configuration is preferred. */
  readonly architecture: string
  readonly login?: Login | undefined
  readonly signal: AbortSignal
}

interface Reply {
  /** After redirects. */
  readonly url: URL
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly body: Buffer
}

const accept = [
  mediaTypes.index,
  mediaTypes.manifest,
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.docker.distribution.manifest.v2+json',
  '*/*',
].join(', ')

/** Some registries answer 404 for what a user may not see, and limit anonymous users sooner. */
const refusals = new Map([
  [401, 'access denied'],
  [403, 'access denied'],
  [404, 'no such image'],
  [429, 'too many requests'],
])

const isLoopback = ({ hostname }: URL): boolean => /^(localhost|127(\.\d+){3}|\[::1\])$/.test(hostname)

/**
 * Whether a registry's login may go to the token service that the registry names: only over TLS, and only within the
 * registry's domain, as from registry.gitlab.com to gitlab.com. Pure.
 */
export function mayGetLogin(service: URL, registry: URL): boolean {
  if (service.protocol !== 'https:' && !isLoopback(service)) return false
  if (service.hostname === registry.hostname) return true
  const parent = registry.hostname.split('.').slice(1)
  const domain = parent.length >= 2 ? parent.join('.') : registry.hostname
  return isIP(registry.hostname) === 0 && `.${service.hostname}`.endsWith(`.${domain}`)
}

class Repository {
  readonly #query: RegistryQuery
  readonly #registry: string
  readonly #path: string
  readonly #base: URL
  #authorization: string | undefined
  #hasAnswered = false

  constructor(query: RegistryQuery) {
    this.#query = query
    this.#registry = registryOf(query.image)
    this.#path = repositoryOf(completeImageName(query.image)).slice(this.#registry.length + 1)
    const host = this.#registry === 'docker.io' ? 'registry-1.docker.io' : this.#registry
    this.#base = new URL(`https://${host}/v2/${this.#path}/`)
  }

  async read(): Promise<RegistryImage> {
    const name = completeImageName(this.#query.image)
    const root = await this.#document('manifests', name.split('@')[1] ?? name.slice(name.lastIndexOf(':') + 1))
    const variants = objectsIn(root.value, 'manifests').filter((entry) => stringIn(entry, 'platform', 'os') === 'linux')
    const variant =
      variants.find((entry) => stringIn(entry, 'platform', 'architecture') === this.#query.architecture) ?? variants[0]
    const manifest = variant === undefined ? root : await this.#document('manifests', this.#digestIn(variant, 'digest'))
    const config = await this.#document('blobs', this.#digestIn(manifest.value, 'config', 'digest'))
    return { digest: root.digest, config: imageConfigOf(config.value) }
  }

  #digestIn(document: Json, ...path: readonly string[]): string {
    const digest = stringIn(document, ...path)
    if (!isDigest(digest)) throw this.#failure('it is not an image for Linux')
    return digest
  }

  async #document(kind: string, reference: string): Promise<{ readonly digest: string; readonly value: Json }> {
    const path = `${kind}/${reference}`
    let reply = await this.#get(path)
    if (reply.status === 401) {
      this.#authorization = await this.#authorize(reply)
      if (this.#authorization !== undefined) reply = await this.#get(path)
    }
    const value = this.#jsonOf(reply)
    const digest = `sha256:${hash('sha256', reply.body)}`
    if (isDigest(reference) && digest !== reference)
      throw this.#failure(`it returned the wrong content for ${reference}`)
    return { digest, value }
  }

  #jsonOf({ status, body }: Reply): Json {
    if (status !== 200) throw this.#failure(`${refusals.get(status) ?? 'error'} (${status})`, refusals.has(status))
    const value: Json = JSON.parse(body.toString())
    return value
  }

  /** The Authorization header that answers a challenge of the registry itself. */
  async #authorize({ url, headers }: Reply): Promise<string | undefined> {
    if (url.origin !== this.#base.origin) throw this.#failure(`it redirects to ${url.host}, which asks for a login`)
    const { login } = this.#query
    const basic = login && `Basic ${Buffer.from(`${login.username}:${login.password}`).toString('base64')}`
    const challenge = headers['www-authenticate'] ?? ''
    if (!/^Bearer /i.test(challenge)) return basic
    const parameter = (name: string): string => new RegExp(`\\b${name}="?([^",]*)`, 'i').exec(challenge)?.[1] ?? ''
    const service = new URL(parameter('realm'))
    if (login !== undefined && !mayGetLogin(service, this.#base))
      throw this.#failure(
        `it wants your login sent to another host, ${service.origin}; to allow that, give the service account "default" imagePullSecrets`,
        true,
      )
    service.searchParams.set('service', parameter('service'))
    service.searchParams.set('scope', `repository:${this.#path}:pull`)
    const answer = this.#jsonOf(await this.#follow(service, basic))
    return `Bearer ${stringIn(answer, 'token') || stringIn(answer, 'access_token')}`
  }

  /** As with Docker and containerd, only a registry on this machine may lack TLS. */
  async #get(path: string): Promise<Reply> {
    try {
      return await this.#follow(new URL(path, this.#base), this.#authorization)
    } catch (error) {
      const lacksTls = /^(EPROTO|ERR_SSL_)/.test(failureCode(error) ?? '')
      if (!lacksTls || !isLoopback(this.#base) || this.#base.protocol === 'http:') throw error
      this.#base.protocol = 'http:'
      return this.#get(path)
    }
  }

  /** Follows redirects. The authorization goes only to the origin for which it was meant. */
  async #follow(first: URL, authorization: string | undefined): Promise<Reply> {
    let url = first
    for (let redirects = 0; redirects <= maxRedirects; redirects++) {
      const reply = await this.#request(url, url.origin === first.origin ? authorization : undefined)
      const { location } = reply.headers
      if (reply.status < 300 || reply.status >= 400 || location === undefined) return reply
      url = new URL(location, url)
    }
    throw this.#failure('too many redirects')
  }

  async #request(url: URL, authorization: string | undefined): Promise<Reply> {
    // The time that this machine needs to load its certificate authorities does not count against the registry.
    await routeTo(url)
    const waitMs = this.#hasAnswered ? laterAnswerMs : firstAnswerMs
    const timeout = AbortSignal.timeout(waitMs)
    const headers = { accept, 'user-agent': 'shoal', ...(authorization === undefined ? {} : { authorization }) }
    try {
      const answer = await askOutside(url, { headers, signal: AbortSignal.any([timeout, this.#query.signal]) })
      this.#hasAnswered = true
      const body = await buffer(upTo(documentMaxBytes, () => this.#failure('its response is too long'))(answer))
      return { url, status: answer.statusCode ?? 0, headers: answer.headers, body }
    } catch (error) {
      throw timeout.aborted ? this.#failure(`no response within ${waitMs / 1000} s`) : error
    }
  }

  #failure(reason: string, isRefusal = false): Error {
    return registryFailed.make({ registry: this.#registry, reason, isRefusal })
  }
}

/** Throws registryFailed, or the reason of the signal. */
export async function readFromRegistry(query: RegistryQuery): Promise<RegistryImage> {
  try {
    return await new Repository(query).read()
  } catch (error) {
    query.signal.throwIfAborted()
    if (registryFailed.is(error)) throw error
    const reason = messageOf(error instanceof AggregateError ? error.errors[0] : error)
    throw registryFailed.make({ registry: registryOf(query.image), reason, isRefusal: false }, error)
  }
}
