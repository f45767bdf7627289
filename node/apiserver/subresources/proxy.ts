// The subresources pods/proxy, services/proxy and nodes/proxy: a request of a user who may, repeated towards what the object
// stands for, and the answer passed on, with its links made to lead back here. Source: API reference, "connect" operations of Pod, Service and Node.
import { stringIn } from '../../objects/access.ts'
import { serviceNameLabel } from '../../objects/services/endpoints.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { Call } from '../call.ts'
import { requestTo } from '../kubelets/kubelet-connection.ts'
import { repeatRequest } from '../repeating.ts'
import type { Upstream } from '../repeating.ts'
import { allObjects, findObject } from '../rest.ts'
import { badRequest, failure, notFound } from '../status.ts'
import { admitConnection } from './admitting.ts'
import { podAddress, proxyName, serviceAddress } from './proxy-address.ts'
import type { ProxyName } from './proxy-address.ts'
import { shownBelow } from './proxied-page.ts'
import type { Subresource, SubresourceDeps, SubresourceTarget } from './types.ts'

type ProxyDeps = Pick<SubresourceDeps, 'rest' | 'kubelets'>
type Find = (deps: ProxyDeps, target: Pick<SubresourceTarget, 'namespace' | 'name'>, asked: ProxyName, path: string) => Promise<Upstream>

async function objectOf({ rest }: Pick<ProxyDeps, 'rest'>, resource: string, namespace: string, name: string): Promise<JsonObject> {
  const known = findObject(rest, '', resource, namespace, name)
  if (known !== undefined) return known
  await rest.storage.fresh()
  const found = findObject(rest, '', resource, namespace, name)
  if (found === undefined) throw notFound({ group: '', resource }, name)
  return found
}

// Certificates of Pods and Services are their own matter, as in the reference; a kubelet's is checked.
const toPod: Find = async (deps, { namespace }, asked) => {
  const { scheme, ...options } = podAddress(asked, await objectOf(deps, 'pods', namespace, asked.name))
  return { scheme, options: { ...options, rejectUnauthorized: false } }
}

const toService: Find = async (deps, { namespace }, asked) => {
  const service = await objectOf(deps, 'services', namespace, asked.name)
  const slices = [...allObjects(deps.rest, 'discovery.k8s.io', 'endpointslices', namespace)].filter((slice) => stringIn(slice, 'metadata', 'labels', serviceNameLabel) === asked.name)
  const { scheme, ...options } = serviceAddress(asked, service, slices, deps.rest.random.float())
  return { scheme, options: { ...options, rejectUnauthorized: false } }
}

const toNode: Find = async ({ kubelets, ...deps }, _target, asked, path) => {
  await objectOf(deps, 'nodes', '', asked.name)
  const endpoint = kubelets.endpoint(asked.name)
  if (endpoint === undefined) throw failure(500, '', 'no preferred addresses found; known addresses: []')
  if (asked.port !== '' && Number(asked.port) !== endpoint.port) throw badRequest('of a node only the port of its kubelet can be reached')
  // What peers ask of each other is not for users, whatever they may do with nodes.
  if (path.startsWith('/shoal/')) throw badRequest('address not allowed')
  return { scheme: 'https', options: { ...requestTo(endpoint, false), rejectUnauthorized: true } }
}

const finds: { readonly [resource: string]: { readonly kind: string; readonly find: Find } } = {
  pods: { kind: 'PodProxyOptions', find: toPod }, services: { kind: 'ServiceProxyOptions', find: toService }, nodes: { kind: 'NodeProxyOptions', find: toNode },
}

/** What follows `proxy`, as it was sent. */
const proxyPath = /^(\/api\/v1\/(?:namespaces\/[^/]+\/)?[^/]+\/[^/]+\/proxy)(\/.*)?$/

const queryOf = (query: URLSearchParams): string => (query.size === 0 ? '' : `?${query}`)

interface Proxied {
  readonly upstream: Upstream
  /** The path of the proxy itself. */
  readonly below: string
}

/** Where a request to a proxy leads, once admission has let it. */
export async function proxiedTo(deps: ProxyDeps, call: Pick<Call, 'user' | 'query' | 'path'>, target: Pick<SubresourceTarget, 'definition' | 'namespace' | 'name'>): Promise<Proxied> {
  const [, below, rest = '/'] = proxyPath.exec(call.path) ?? []
  const found = finds[target.definition.resource]
  if (below === undefined || found === undefined) throw badRequest('this is not the path of a proxy')
  // Dots in the path are resolved here, so that what is checked is what is asked for.
  const { pathname } = new URL(`http://proxied${rest}`)
  await admitConnection(deps.rest, call, target, { subresource: 'proxy', kind: found.kind })
  const { scheme, options } = await found.find(deps, target, proxyName(target.name), pathname)
  return { below, upstream: { scheme, options: { ...options, path: `${pathname}${queryOf(call.query)}` } } }
}

/** Tells the server where its page is shown. */
const forwarded = ({ headers = {}, path }: Call): { readonly [name: string]: string } => ({ 'x-forwarded-host': String(headers.host ?? headers[':authority'] ?? ''), 'x-forwarded-proto': 'https', 'x-forwarded-uri': path })

const proxied = (resource: string): Subresource => ({
  group: '', resource, subresource: 'proxy', kind: finds[resource]?.kind ?? '', verbs: ['create', 'delete', 'get', 'patch', 'update'], unnamedVerbs: ['options'],
  handle: async (deps, call, target) => {
    // Relative addresses of a page need the slash; what is sent with other methods would be lost on the way round.
    if (call.path.endsWith('/proxy') && proxyPath.exec(call.path)?.[2] === undefined && ['GET', 'HEAD'].includes(call.method)) {
      return { kind: 'text', code: 301, contentType: 'text/plain', text: '', headers: { location: `${call.path}/${queryOf(call.query)}` } }
    }
    const { upstream, below } = await proxiedTo(deps, call, target)
    // Pages are looked into, and so must not come packed.
    const answer = await repeatRequest(call, upstream, { ...forwarded(call), 'accept-encoding': 'identity' })
    return shownBelow(answer, { below, host: `${upstream.options.host}:${upstream.options.port}` })
  },
})

export const podProxy = proxied('pods')
export const serviceProxy = proxied('services')
export const nodeProxy = proxied('nodes')
