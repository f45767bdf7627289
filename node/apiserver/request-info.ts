// What a request asks for, read from its method and path alone: a resource with a verb, or a path of the server itself.
// Authorisation and dispatch both use it, so that what was allowed is what is done. It looks at no state.
// Source: Kubernetes' request attributes (Kubernetes documentation, "Authorization: determine the request verb").
import { controlPrefix, type RouteAccess } from '../base/control.ts'
import { openRouteOf } from './commands/routes.ts'

export interface ResourceRequest {
  readonly kind: 'resource'
  readonly verb: string
  readonly group: string
  readonly version: string
  readonly resource: string
  readonly subresource: string
  /** Empty for all namespaces and for cluster-scoped resources. */
  readonly namespace: string
  /** Empty for collections. */
  readonly name: string
  /** What follows the subresource, for proxies. */
  readonly rest: string
  /** It is for a route of the control socket. */
  readonly isCommand?: true
  /** It is for this path of a feature, and only authorized as the resource. */
  readonly featurePath?: string
}

export interface PathRequest {
  readonly kind: 'path'
  readonly verb: string
  readonly path: string
}

export type RequestInfo = ResourceRequest | PathRequest

const verbOf: { readonly [method: string]: string } = {
  GET: 'get', HEAD: 'get', POST: 'create', PUT: 'update', PATCH: 'patch', DELETE: 'delete',
}

const namespaceSubresources = new Set(['status', 'finalize'])

/** True for `1` and `true` in any form that Go's ParseBool takes, and for a parameter that is there without being false. */
export function truthy(value: string | null): boolean {
  if (value === null) return false
  return !['', '0', 'f', 'F', 'false', 'FALSE', 'False'].includes(value)
}

/** Parses a path. `query` decides between list and watch. Segments are decoded; empty ones are skipped as the reference does. */
export function requestInfo(method: string, path: string, query: URLSearchParams, routes: readonly RouteAccess[] = []): RequestInfo {
  const parts = path.split('/').filter((part) => part !== '').map(decodeSegment)
  const verb = verbOf[method] ?? method.toLowerCase()
  const core = parts[0] === 'api' && parts.length >= 3
  const grouped = parts[0] === 'apis' && parts.length >= 4
  if (!core && !grouped) return path.startsWith(`${controlPrefix}/`) ? commandInfo(routes, method, path) : { kind: 'path', verb, path }
  const group = core ? '' : parts[1] ?? ''
  const version = (core ? parts[1] : parts[2]) ?? ''
  const tail = parts.slice(core ? 2 : 3)
  // `watch/…` is a form of GET for objects themselves. Before anything else it is the name of a resource that nobody serves:
  // with the verb watch, whoever may read could write.
  const watched = method === 'GET' && tail[0] === 'watch' && tail.length > 1 ? placeOf(tail.slice(1), path) : undefined
  if (watched?.subresource === '') return { kind: 'resource', group, version, ...watched, verb: 'watch' }
  const place = placeOf(tail, path)
  return { kind: 'resource', group, version, ...place, verb: resourceVerb(verb, place.name, place.subresource, query) }
}

/**
 * To RBAC and the audit policy a command is a resource, and its verb is `get` only if it shows nothing secret. Many
 * roles may get every path, and many policies do not record that.
 */
function commandInfo(routes: readonly RouteAccess[], method: string, path: string): ResourceRequest {
  const routePath = path.slice(controlPrefix.length)
  const verb = openRouteOf(routes, method, routePath)?.access === 'reader' ? 'get' : method === 'DELETE' ? 'delete' : 'create'
  const place = { namespace: '', resource: 'commands', name: routePath.slice(1), subresource: '', rest: '' }
  return { kind: 'resource', verb, group: 'shoal.dev', version: 'v1', ...place, isCommand: true }
}

interface Place {
  readonly namespace: string
  readonly resource: string
  readonly name: string
  readonly subresource: string
  readonly rest: string
}

function placeOf(parts: readonly string[], path: string): Place {
  let namespace = ''
  let tail = parts
  if (parts[0] === 'namespaces') {
    const second = parts[2]
    // `/namespaces//pods` lost its empty segment: it asks for all namespaces.
    if (path.includes('/namespaces//')) tail = parts.slice(1)
    else if (parts.length > 2 && second !== undefined && !namespaceSubresources.has(second)) {
      namespace = parts[1] ?? ''
      tail = parts.slice(2)
    } else if (parts.length >= 2) namespace = parts[1] ?? ''
  }
  return {
    namespace,
    resource: tail[0] ?? '',
    name: tail[1] ?? '',
    subresource: tail[2] ?? '',
    rest: tail.slice(3).join('/'),
  }
}

function resourceVerb(verb: string, name: string, subresource: string, query: URLSearchParams): string {
  if (name !== '') return verb
  if (verb === 'get') return truthy(query.get('watch')) && subresource === '' ? 'watch' : 'list'
  if (verb === 'delete') return 'deletecollection'
  return verb
}

/** A part of a path without its escapes. */
export function decodeSegment(segment: string): string {
  if (!segment.includes('%')) return segment
  try {
    return decodeURIComponent(segment)
  } catch {
    // A broken escape names nothing; it is looked up as it stands and not found.
    return segment
  }
}
