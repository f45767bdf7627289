// Groups and versions of the API that other servers answer, as API services of the cluster say. Requests are passed on with the name of the
// user, who is known and allowed already; the server believes it because of the certificate. What this server has itself stays its own.
// Source: Kubernetes documentation, "Configure the Aggregation Layer"; API reference, APIService v1.
import type { OutgoingHttpHeaders } from 'node:http'
import type { Clock } from '../base/clock.ts'
import type { KeyedCertificate } from '../identity/ca.ts'
import { frontProxy, mastersGroup } from '../identity/users.ts'
import type { User } from '../identity/users.ts'
import { isTrue, numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../objects/access.ts'
import type { JsonObject } from '../objects/json.ts'
import { clusterAddress } from '../objects/services/cluster-address.ts'
import type { Answer, Call } from './call.ts'
import { groupsOf } from './documents/discovery.ts'
import type { Entry, RemoteVersion } from './documents/discovery.ts'
import { openApiIndex } from './documents/server-paths.ts'
import { allowedMs } from './http/time-limit.ts'
import { discoveryFreshMs, discoveryWaitMs } from './limits.ts'
import { answeredObject, raiseConnection, repeatRequest } from './repeating.ts'
import type { Raised, Upstream } from './repeating.ts'
import { allObjects, findObject } from './rest.ts'
import type { Rest } from './rest.ts'
import { serviceUnavailable } from './status.ts'
import { isMeasured } from './usage/kinds.ts'

export interface AggregationDeps {
  readonly rest: Rest
  readonly clock: Clock
  /** By what the other servers know this one (certificate of `front-proxy-client`). */
  readonly certificate: () => Promise<KeyedCertificate>
}

interface Told {
  readonly atMs: number
  readonly answer: JsonObject
}

const self: User = { name: 'system:kube-aggregator', groups: [mastersGroup] }

export class Aggregation {
  readonly #deps: AggregationDeps
  /** What other servers said of themselves, by the API service and the path. */
  readonly #told = new Map<string, Told>()

  constructor(deps: AggregationDeps) {
    this.#deps = deps
  }

  /** The API service whose server answers for a group and version; undefined when that is this one, or nobody. */
  serviceOf(group: string, version: string, user: User): JsonObject | undefined {
    // What another API server passes on ends here, or two that name each other would never come to an end.
    if (group === '' || version === '' || user.name === frontProxy) return undefined
    const service = findObject(this.#deps.rest, 'apiregistration.k8s.io', 'apiservices', '', `${version}.${group}`)
    return service !== undefined && isRemote(service) && !this.#isOwn(group, version) ? service : undefined
  }

  /** Passes a request on. Throws ServiceUnavailable when the server cannot be reached. */
  async forward(service: JsonObject, call: Call, accept: string): Promise<Answer> {
    // A request by HTTP has a time limit already. A controller that waited for ever would never finish its key.
    const needsLimit = call.isInProcess === true && call.query.get('watch') !== 'true'
    const upstream = { ...(await this.#upstream(service, call)), maxSilenceMs: needsLimit ? allowedMs(call.query) : 0 }
    return repeatRequest(call, upstream, { ...remoteUser(call.user), ...(accept === '' ? {} : { accept }) })
  }

  /** Has the other server upgrade a connection: consoles of virtual machines, for example. */
  async raise(service: JsonObject, call: Pick<Call, 'path' | 'query' | 'user'>, headers: OutgoingHttpHeaders): Promise<Raised> {
    return raiseConnection(await this.#upstream(service, call), { ...headers, ...remoteUser(call.user) })
  }

  async #upstream(service: JsonObject, call: Pick<Call, 'path' | 'query'>): Promise<Upstream> {
    const { rest, certificate } = this.#deps
    const spec = objectIn(service, 'spec')
    const [name, namespace] = [stringIn(spec, 'service', 'name'), stringIn(spec, 'service', 'namespace')]
    const host = clusterAddress(findObject(rest, '', 'services', namespace, name))
    if (host === undefined) throw serviceUnavailable(`service "${namespace}/${name}" is not there`, 0)
    const own = await certificate()
    const bundle = stringIn(spec, 'caBundle')
    return { scheme: 'https', options: {
      host, port: numberIn(spec, 'service', 'port') ?? 443, path: `${call.path}${call.query.size === 0 ? '' : `?${call.query}`}`, servername: `${name}.${namespace}.svc`,
      cert: own.certificate, key: own.privateKey, rejectUnauthorized: !isTrue(spec, 'insecureSkipTLSVerify'), ...(bundle === '' ? {} : { ca: Buffer.from(bundle, 'base64').toString() }),
    } }
  }

  /** All groups and versions of others, with what is in them: for discovery. */
  versions(): Promise<readonly RemoteVersion[]> {
    return Promise.all(this.#services().map(async (service) => {
      const [group, version] = [stringIn(service, 'spec', 'group'), stringIn(service, 'spec', 'version')]
      return { group, version, priority: numberIn(service, 'spec', 'groupPriorityMinimum') ?? 0, entries: await this.#entriesOf(service, group, version) }
    }))
  }

  /** The API services of others. */
  #services(): readonly JsonObject[] {
    return [...allObjects(this.#deps.rest, 'apiregistration.k8s.io', 'apiservices')].filter((service) => isRemote(service) && !this.#isOwn(stringIn(service, 'spec', 'group'), stringIn(service, 'spec', 'version')))
  }

  /** What is measured is a server's own by default only: users install others for it, as the reference has none. */
  #isOwn(group: string, version: string): boolean {
    return !isMeasured(group, version) && groupsOf({ kinds: this.#deps.rest.kinds, remotes: [] }).get(group)?.includes(version) === true
  }

  async #entriesOf(service: JsonObject, group: string, version: string): Promise<readonly Entry[] | undefined> {
    const list = await this.#ask(service, `/apis/${group}/${version}`)
    return list === undefined ? undefined : objectsIn(list, 'resources').map((resource) => entryOf(resource, group, version))
  }

  /** Where the OpenAPI documents of others are, in the form in which their index names them: for `kubectl explain`. */
  async openApiPaths(): Promise<JsonObject> {
    const found = await Promise.all(this.#services().map(async (service) => {
      const root = rootOf(service)
      const document = objectIn(await this.#ask(service, openApiIndex), 'paths', root)
      return stringIn(document, 'serverRelativeURL') === '' ? [] : [[root, document] as const]
    }))
    return Object.fromEntries(found.flat())
  }

  /** The OpenAPI document of another server; undefined when the path names none. */
  async openApi(call: Call): Promise<Answer | undefined> {
    const service = this.#services().find((one) => call.path === `${openApiIndex}/${rootOf(one)}`)
    return service === undefined ? undefined : await this.forward(service, { ...call, user: self }, 'application/json')
  }

  async #ask(service: JsonObject, path: string): Promise<JsonObject | undefined> {
    const nowMs = this.#deps.clock.bootMs()
    const key = `${stringIn(service, 'metadata', 'uid')}/${stringIn(service, 'metadata', 'resourceVersion')}${path}`
    const known = this.#told.get(key)
    if (known !== undefined && nowMs - known.atMs < discoveryFreshMs) return known.answer
    const body = { contentType: '', bytes: () => Promise.resolve(new Uint8Array()) }
    const signal = AbortSignal.timeout(discoveryWaitMs)
    const call: Call = { method: 'GET', path, query: new URLSearchParams(), user: self, body, userAgent: 'shoal', signal: () => signal }
    try {
      const answer = await answeredObject(await this.forward(service, call, 'application/json'))
      this.#told.set(key, { atMs: nowMs, answer })
      return answer
    } catch {
      // Whoever asks for its objects is told why; a list of what there is says that this part is not known.
      this.#told.delete(key)
      return undefined
    }
  }
}

const rootOf = (service: JsonObject): string => `apis/${stringIn(service, 'spec', 'group')}/${stringIn(service, 'spec', 'version')}`

const isRemote = (service: JsonObject): boolean => stringIn(service, 'spec', 'service', 'name') !== ''

function entryOf(resource: JsonObject, group: string, version: string): Entry {
  const exchanged = { group: stringIn(resource, 'group') || group, version: stringIn(resource, 'version') || version }
  return {
    name: stringIn(resource, 'name'), singular: stringIn(resource, 'singularName'), kind: stringIn(resource, 'kind'), group, version,
    ...(exchanged.group === group && exchanged.version === version ? {} : { exchanged }), namespaced: isTrue(resource, 'namespaced'),
    verbs: stringsIn(resource, 'verbs'), shortNames: stringsIn(resource, 'shortNames'), categories: stringsIn(resource, 'categories'),
  }
}

/** The user in the headers that the config map `extension-apiserver-authentication` names. */
function remoteUser({ name, uid, groups, extra }: User): { readonly [header: string]: string | string[] } {
  const more = Object.entries(extra ?? {}).map(([key, values]) => [`x-remote-extra-${encodeURIComponent(key.toLowerCase())}`, [...values]])
  return { 'x-remote-user': name, 'x-remote-group': [...groups], ...(uid === undefined ? {} : { 'x-remote-uid': uid }), ...Object.fromEntries(more) }
}
