// Which backend answers a request: a pure function of the table, the host and the path. An exact host goes before a wildcard
// and that before rules for all hosts; an exact path before prefixes, the longest of these first. A prefix is whole elements
// of the path, and a wildcard is exactly one label. Source: Kubernetes documentation, "Ingress": path types, hostname wildcards.
import type { Challenges } from '../model/challenges.ts'
import type { TrustedProxies } from '../model/ingress/trusted-proxies.ts'
import { pathPattern } from './annotated/patterns.ts'
import type { AddressLists, Policy } from './annotated/policy.ts'
import type { GatewayTable } from './gateway-table.ts'
import type { Target } from './types.ts'
import type { SiteOptions } from '../model/ingress/site-options.ts'

/** A path of an Ingress. */
export interface Route extends Target {
  /** Lower case; `*.example.test` for one label more, empty for every host. */
  readonly host: string
  readonly path: string
  readonly match: 'exact' | 'prefix'
  /** Answers only what no rule of the host does. */
  readonly isDefault: boolean
  /** A regular expression for the beginning of paths, in whatever case; `path` is what it begins with. */
  readonly pattern?: string
  /** A prefix that may end within an element. */
  readonly isText?: boolean
  /** What its annotations add; undefined for a plain route. */
  readonly policy?: Policy
  readonly options?: SiteOptions
}

/** What people know a certificate by. */
export interface CertificateOrigin {
  readonly hosts: readonly string[]
  /** The Ingress that wants it, `namespace/name`, and the name of its Secret. */
  readonly ingress: string
  readonly secret: string
  /** It is no Ingress but a Gateway, which names its Secret with the namespace. */
  readonly isGateway?: boolean
}

/** A certificate and for which names it is shown. */
export interface ServedCertificate extends CertificateOrigin {
  /** PEM. */
  readonly certificate: string
  /** PEM. */
  readonly key: string
  /** For clients of this port; undefined: for those of the port that Ingress has for TLS. */
  readonly port?: number
  /** Clients of its hosts are asked for a certificate of their own. */
  readonly clients?: ClientTrust
}

/** Which certificates of clients count. */
export interface ClientTrust {
  /** PEM of those who may have signed them. */
  readonly authorities: string
  /** A client without such a certificate is served too. */
  readonly isOptional: boolean
}

/** Connections whose bytes go to a Service as they are, without being read as HTTP. */
export interface StreamRoute extends AddressLists {
  /** `passthrough` leaves TLS to the backend, `terminate` ends it with the host's certificate of the table, `tcp` takes all of a port. */
  readonly mode: 'passthrough' | 'tcp' | 'terminate'
  /** Undefined: the port that Ingress has for TLS. Another one is opened for it. */
  readonly port?: number
  /**
   * The name that clients send by SNI, written as the hosts of certificates are: `a.test`, `*.test` for one label more, `.test` for all
   * below, empty for all. A certificate for a more specific name goes before it, and HTTP is served there.
   */
  readonly host: string
  /** One is chosen by weight. The connection is closed if that has no target, or if there is none. */
  readonly shares: readonly { readonly weight: number; readonly target?: Target }[]
}

/** All that the proxy needs to know; plain data, it travels between processes. */
export interface RouteTable {
  /** Of two routes for the same host and path the first wins. */
  readonly routes: readonly Route[]
  readonly certificates: readonly ServedCertificate[]
  /** Of two for the same port and host the first wins. */
  readonly streams?: readonly StreamRoute[]
  /** What Gateways want; undefined if there are none. */
  readonly gateways?: GatewayTable
  /** What Gateways with their own addresses serve there, by `namespace/name`. */
  readonly dedicated?: ReadonlyMap<string, DedicatedTable> | undefined
  readonly proxies?: TrustedProxies | undefined
  /** With it the proxy recognises site checks. */
  readonly checkKey?: string | undefined
  /** The challenges of ACME that the proxy answers. */
  readonly challenges?: Challenges | undefined
  /** Hosts with a certificate by ACME. HTTP is sent to HTTPS for them where no route answers it. */
  readonly secured?: ReadonlySet<string> | undefined
}

/** The table of a dedicated Gateway. */
export interface DedicatedTable extends Required<Pick<RouteTable, 'certificates' | 'gateways' | 'streams'>> {
  readonly addresses: readonly string[]
}

/** A table as the proxy is told of it. Certificates are most of its bytes, and are left out if they are those of the last. */
export type TableNews = Omit<RouteTable, 'certificates'> & Partial<Pick<RouteTable, 'certificates'>>

/** A request's host as it is compared: without port and final dot, in lower case. */
export function hostName(header: string | undefined): string {
  const text = (header ?? '').toLowerCase()
  if (!text.includes(':') && !text.endsWith('.') && !text.startsWith('[')) return text
  const bare = text.startsWith('[') ? text.slice(0, text.indexOf(']') + 1) : text.replace(/:\d*$/, '')
  return bare.replace(/\.$/, '')
}

/** `*.b.c` for `a.b.c`, or undefined for a name of one label. */
export function wildcardOf(host: string): string | undefined {
  const dot = host.indexOf('.')
  return dot <= 0 ? undefined : `*${host.slice(dot)}`
}

/** `.b.c` and `.c` for `a.b.c`: every host below a name, as a wildcard of a Gateway means it. */
export function suffixesOf(host: string): readonly string[] {
  const suffixes: string[] = []
  for (let dot = host.indexOf('.', 1); dot > 0; dot = host.indexOf('.', dot + 1)) suffixes.push(host.slice(dot))
  return suffixes
}

/** Whether the prefix covers the path element by element; a trailing slash of the prefix does not count. */
export function hasPrefix(path: string, prefix: string): boolean {
  const bare = prefix.endsWith('/') ? prefix.slice(0, -1) : prefix
  return path === bare || path.startsWith(`${bare}/`)
}

/** The routes of a host in the order in which they are tried. */
interface HostRoutes {
  readonly routes: readonly Route[]
  /** They are of several namespaces, each of which has only the paths that it has claimed. */
  readonly isShared: boolean
}

/** Routes by host, made once a table. */
export type RouteIndex = ReadonlyMap<string, HostRoutes>

const rankOf = (route: Route): number => (route.isDefault ? 0 : route.match === 'exact' ? 2 : 1)
const writtenLength = ({ pattern, path }: Route): number => (pattern ?? path).length

function inOrder(routes: readonly Route[]): HostRoutes {
  const isShared = new Set(routes.filter(({ isDefault }) => !isDefault).map(({ service }) => service.split('/', 1)[0])).size > 1
  const byClaim = (a: Route, b: Route): number => (isShared ? b.path.length - a.path.length : 0)
  // Stable: what came first stays first among equals.
  return { isShared, routes: routes.toSorted((a, b) => rankOf(b) - rankOf(a) || byClaim(a, b) || writtenLength(b) - writtenLength(a)) }
}

/** Sorts the routes of each host into the order in which they are tried. */
export function indexRoutes(routes: readonly Route[]): RouteIndex {
  return new Map([...Map.groupBy(routes, ({ host }) => host)].map(([host, all]) => [host, inOrder(all)]))
}

function fits(route: Route, path: string, isShared: boolean): boolean {
  const isClaimed = route.match === 'exact' ? route.path === path : hasPrefix(path, route.path)
  if (isShared && !isClaimed) return false
  if (route.pattern === undefined) return isClaimed || (route.isText === true && path.startsWith(route.path))
  // What cannot be read keeps all that it may mean from wider routes.
  return pathPattern(route)?.test(path) ?? hasPrefix(path.toLowerCase(), route.path.toLowerCase())
}

/** The route of a request, or undefined. `target` is the normal form of the request's path; a query does not count. */
export function findRoute(index: RouteIndex, host: string, target: string): Route | undefined {
  const path = target.includes('?') || target.includes('#') ? target.split(/[?#]/, 1)[0] ?? '/' : target
  const own = index.get(host) ?? index.get(wildcardOf(host) ?? '')
  const found = own?.routes.find((route) => fits(route, path, own.isShared))
  if (found !== undefined) return found
  const forAll = index.get('')
  return forAll?.routes.find((route) => (own === undefined || route.isDefault) && fits(route, path, forAll.isShared))
}

/** What may stand for a name, the most specific first. */
const patternsOf = (host: string): readonly string[] => [host, wildcardOf(host) ?? host, ...suffixesOf(host), '']

/** Where connections for a name go, of the streams of a port; undefined if HTTP is served, as for a more specific certificate. */
export function findStream(streams: readonly StreamRoute[], host: string, served: ServedCertificate | undefined): StreamRoute | undefined {
  for (const pattern of patternsOf(host)) {
    const found = streams.find((stream) => stream.host === pattern)
    if (found !== undefined || served?.hosts.includes(pattern) === true) return found
  }
  return undefined
}

/** The certificates for a name: those for exactly it, or else for its wildcard, for all below a name of which it is one, or for all. */
export function findCertificates(certificates: readonly ServedCertificate[], host: string, port?: number): readonly ServedCertificate[] {
  const here = certificates.filter((served) => served.port === port)
  for (const pattern of patternsOf(host)) {
    const found = here.filter(({ hosts }) => hosts.includes(pattern))
    if (found.length > 0) return found
  }
  return []
}
