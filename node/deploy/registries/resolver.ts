// Resolves the name of an image to a digest and a configuration. It asks the cluster first, because a loaded image
// takes precedence over a registry's. Then it asks the registry, and last it has a peer pull the image, which may have
// a mirror, a route or a login that this machine lacks.
import { ApiError } from '../../client/errors.ts'
import type { Transport } from '../../client/types.ts'
import type { ImageConfig } from '../../images/model/config.ts'
import { type Lookup, type LookupAnswer, lookupName } from '../../images/model/lookup.ts'
import { registryOf } from '../../objects/images/names.ts'
import { imagesPath } from '../../images/model/upload.ts'
import { isEqual } from '../../objects/access.ts'
import { sendImageRequest } from '../images/upload.ts'
import { registryFailed } from './errors.ts'
import type { Login } from './local-logins.ts'
import type { Logins } from './logins.ts'
import { readFromRegistry, type RegistryImage, type RegistryQuery } from './registry.ts'

/** What a container runs. */
export interface ResolvedImage {
  readonly reference: string
  readonly config?: ImageConfig | undefined
  readonly pullSecret?: string | undefined
}

/** With `failure`, the image is what was known before. */
export type Resolution = ResolvedImage & { readonly failure?: string }

/** An image to resolve. */
export interface ImageQuery {
  /** As the project writes it. */
  readonly name: string
  /** What the project runs under this name, with a digest. */
  readonly pinned?: ResolvedImage | undefined
  readonly policy: 'always' | 'missing' | 'never'
  /** Whether a login may be stored, and a peer may pull. */
  readonly mayChange: boolean
}

/** What a resolver uses of the command. */
export interface ResolverDeps {
  readonly transport: Transport
  readonly namespace: string
  readonly logins: Logins
  /** Whether the logins of this machine are to replace the stored ones. */
  readonly renewsLogins: boolean
  readonly say: (line: string) => void
  readonly warn: (line: string) => void
  readonly signal: AbortSignal
}

type Failure = { readonly failure: string; readonly isRefusal: boolean }
type Found = RegistryImage & Pick<ResolvedImage, 'pullSecret'>

/** The failure of every lookup in a cluster that has none. */
export const noLookups = 'this cluster runs an older Shoal or another Kubernetes; see `shoal upgrade`'

const needsLogin = /unauthorized|authorization failed|denied|too ?many ?requests|\b40[13]\b/i

/** The name with a digest. The tag stays, for people to read. */
export const withDigest = (name: string, digest: string): string => (name.includes('@') ? name : `${name}@${digest}`)

/** What a question to the cluster needs. */
export type LookupDeps = Pick<ResolverDeps, 'transport' | 'namespace' | 'signal'>

/** What a peer knows about an image, or why none can be asked. */
export async function askCluster(deps: LookupDeps, lookup: Lookup): Promise<LookupAnswer | Failure> {
  const path = `${imagesPath(deps.namespace)}/${lookupName}`
  try {
    for (;;) {
      deps.signal.throwIfAborted()
      const answer = await sendImageRequest<LookupAnswer>(deps, { method: 'POST', path, body: lookup })
      if (answer.state !== 'working') return answer
    }
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return { failure: [404, 405].includes(error.code) ? noLookups : error.message, isRefusal: false }
  }
}

function tryRegistry(query: RegistryQuery): Promise<RegistryImage | Failure> {
  return readFromRegistry(query).catch((error: unknown) => {
    if (!registryFailed.is(error)) throw error
    return { failure: error.message, isRefusal: error.details.isRefusal }
  })
}

/** Stores this machine's login even if the image is public, because registries limit anonymous pulls by address. */
async function renewLogin({ logins, signal, warn }: ResolverDeps, image: string, peer: LookupAnswer): Promise<void> {
  const registry = registryOf(image)
  const [login, stored] = await Promise.all([logins.local(registry), logins.stored(registry)])
  if (login === undefined || isEqual(login, stored)) return
  const result = await tryRegistry({ image, architecture: peer.architecture, login, signal })
  // A login that could not be checked does not replace one that may work.
  if ('failure' in result && (result.isRefusal || stored !== undefined))
    warn(`cannot verify your login with ${image}: ${result.failure}`)
  else await logins.offer(registry)
}

async function fromRegistry(
  { logins, renewsLogins, signal }: ResolverDeps,
  image: string,
  architecture: string,
  mayChange: boolean,
): Promise<Found | Failure> {
  const read = (login?: Login): Promise<RegistryImage | Failure> => tryRegistry({ image, architecture, login, signal })
  const registry = registryOf(image)
  let result = await read()
  if (!('failure' in result) || !result.isRefusal) return result
  for (const source of renewsLogins ? (['local', 'stored'] as const) : (['stored', 'local'] as const)) {
    const login = await logins[source](registry)
    if (login === undefined) continue
    result = await read(login)
    if ('failure' in result) continue
    if (source === 'local' && mayChange) await logins.offer(registry)
    return { ...result, pullSecret: await logins.secretName(registry) }
  }
  return result
}

async function throughCluster(deps: ResolverDeps, image: string, mayOfferLogin: boolean): Promise<Found | Failure> {
  const registry = registryOf(image)
  const answer = await askCluster(deps, { image, pull: true })
  if ('failure' in answer) return answer
  if (answer.state === 'pulled') return { ...answer, pullSecret: await deps.logins.secretName(registry) }
  const failure = answer.state === 'absent' ? answer.reason : 'it was replaced meanwhile'
  const isRefusal = needsLogin.test(failure)
  if (isRefusal && mayOfferLogin && (await deps.logins.offer(registry))) return throughCluster(deps, image, false)
  return { failure, isRefusal }
}

async function fetchImage(deps: ResolverDeps, query: ImageQuery, peer: LookupAnswer): Promise<Found | Failure> {
  const { name, pinned, policy, mayChange } = query
  if (policy === 'never') return { failure: 'its pull_policy is never', isRefusal: false }
  const image = policy === 'always' ? name : (pinned?.reference ?? name)
  // A mirror may have other digests than the registry that this machine sees.
  const direct = peer.hasRegistrySettings
    ? { failure: 'only a deployment can ask the nodes to pull it', isRefusal: false }
    : await fromRegistry(deps, image, peer.architecture, mayChange)
  if (!('failure' in direct) || !mayChange) return direct
  deps.say(`${name}: asking a node to pull it`)
  // A login that the registry has just refused is not worth storing.
  const pulled = await throughCluster(deps, image, !direct.isRefusal)
  return 'failure' in pulled && direct.isRefusal ? direct : pulled
}

/** Resolves one name. An image that cannot be found is no error here: the node of its Pod may still have it. */
export async function resolveImage(deps: ResolverDeps, query: ImageQuery): Promise<Resolution> {
  const { name, pinned, policy, mayChange } = query
  const { logins, renewsLogins } = deps
  const registry = registryOf(name)
  const peer = await askCluster(deps, { image: name, pull: false })
  if ('state' in peer && peer.state === 'loaded') return { reference: name, config: peer.config }
  const mustAsk = policy === 'always' || (renewsLogins && policy !== 'never')
  if (!mustAsk && pinned?.config !== undefined) return pinned
  if (!mustAsk && 'state' in peer && peer.state === 'pulled') {
    const reference = withDigest(name, peer.digest)
    if (pinned === undefined || pinned.reference === reference)
      return { reference, config: peer.config, pullSecret: await logins.secretName(registry) }
  }
  if ('failure' in peer && renewsLogins && mayChange) await logins.offer(registry)
  if ('state' in peer && renewsLogins && mayChange && policy !== 'never') await renewLogin(deps, name, peer)
  const found = 'failure' in peer ? peer : await fetchImage(deps, query, peer)
  const storedSecret = await logins.secretName(registry)
  // A service that keeps its image is restarted for a login only if the user asks for that.
  const keptSecret = (renewsLogins ? storedSecret : undefined) ?? pinned?.pullSecret
  if ('failure' in found) {
    const lacksLogin = found.isRefusal && (!renewsLogins || (await logins.local(registry)) === undefined)
    const advice = `; if it is private or pulls are limited, run \`docker login ${registry}\` and \`shoal deploy --with-registry-auth\``
    // An image that was never read stays with its tag, which the nodes go on resolving as before.
    const known =
      pinned?.config !== undefined
        ? { ...pinned, pullSecret: keptSecret }
        : { reference: name, pullSecret: storedSecret }
    return { ...known, failure: found.failure + (lacksLogin ? advice : '') }
  }
  const reference = withDigest(name, found.digest)
  const isSame = reference === pinned?.reference
  return { reference, config: found.config, pullSecret: found.pullSecret ?? (isSame ? keptSecret : storedSecret) }
}
