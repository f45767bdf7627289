// The `allow` that an administrator has fixed for a confined project: who may connect to its ports and hosts. Like the
// grants it is stored on the Namespace, so it outlasts the Services and Ingresses, which the project's users can
// delete. Each line is `ENTRANCE=CLIENTS`, such as `5432=site,192.0.2.0/24` or `shop.example.org/=all`. Pure.
import { has, numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../access.ts'
import { addressRange } from '../address-ranges.ts'
import type { JsonObject } from '../json.ts'
import { allowlistAnnotation, allowSiteAnnotation, noClients } from '../services/allowed-clients.ts'
import { sourceRangesAnnotation } from '../services/load-balancer.ts'
import { type GrantedResource, protocolSuffix } from './needs.ts'

/** `shoal grant` takes and prints the lines with this before them. */
export const allowPrefix = 'allow='

/** A way into a project, and who can use it. */
export interface Entrance {
  /** A port such as `53/udp`, a host and a path, `node-ports` or `host-network`. */
  readonly name: string
  /** `all`, `site` and address ranges. */
  readonly clients: readonly string[]
}

const everybody = ['all']
const nginx = 'nginx.ingress.kubernetes.io/'

/** Entrances that are named as their grants are. */
const unnumbered = ['node-ports', 'host-network']

const isPath = (name: string): boolean => /^(?!\d+\/)[a-z\d.*-]+\/[!-~]*$/.test(name)
const isPort = (name: string): boolean => /^\d+(\/(udp|sctp))?$/.test(name)
const hostOf = (name: string): string => name.split('/')[0] ?? ''
const isClient = (word: string): boolean => word === 'all' || word === 'site' || addressRange(word) !== undefined

/** Whether not everybody can use it. */
export const isLimited = ({ clients }: Entrance): boolean => !clients.includes('all')

/** Its line. */
export const lineOf = ({ name, clients }: Entrance): string => `${name}=${clients.join()}`

/** Reads a line. Words that name no clients admit none. */
export function parseEntrance(line: string): Entrance {
  const [name = '', clients = ''] = line.split('=')
  return { name, clients: clients.split(',').filter(isClient) }
}

/** Whether the line names an entrance and its clients. */
export function isAllowLine(line: string): boolean {
  const entrance = parseEntrance(line)
  const isNamed = isPort(entrance.name) || isPath(entrance.name) || unnumbered.includes(entrance.name)
  return isNamed && entrance.clients.length > 0 && lineOf(entrance) === line
}

/** The lines of the annotation's value. */
export const linesIn = (text = ''): readonly string[] => text.split('\n').filter((line) => line !== '')

/** A list that cannot be read counts as open, whatever the proxies make of it. */
function clientsOf(object: JsonObject, listed: readonly string[]): readonly string[] {
  const ranges = listed.map((text) => text.replaceAll(/\s/g, '')).filter((text) => text !== '')
  if (ranges.some((text) => addressRange(text) === undefined)) return everybody
  if (stringIn(object, 'metadata', 'annotations', allowSiteAnnotation) !== 'true')
    return ranges.length === 0 ? everybody : ranges
  return ['site', ...ranges.filter((range) => range !== noClients)]
}

function serviceEntrances(service: JsonObject): readonly Entrance[] {
  const spec = objectIn(service, 'spec')
  const hasOwnAddresses = stringsIn(spec, 'externalIPs').length > 0
  if (spec['type'] !== 'LoadBalancer' && !hasOwnAddresses) return []
  const listed = stringsIn(spec, 'loadBalancerSourceRanges')
  const annotated = stringIn(service, 'metadata', 'annotations', sourceRangesAnnotation).split(',')
  // Source ranges do not apply to external IPs.
  const clients = hasOwnAddresses ? everybody : clientsOf(service, listed.length > 0 ? listed : annotated)
  return objectsIn(spec, 'ports').map((port) => ({ name: `${numberIn(port, 'port')}${protocolSuffix(port)}`, clients }))
}

/** Without `=`, spaces and line ends. */
const escaped = (path: string): string => encodeURIComponent(path.toWellFormed()).replaceAll('%2F', '/')

function ingressEntrances(ingress: JsonObject): readonly Entrance[] {
  const annotations = objectIn(ingress, 'metadata', 'annotations')
  const list = has(annotations, allowlistAnnotation) ? allowlistAnnotation : `${nginx}whitelist-source-range`
  // With `satisfy: any`, a password admits any address. A canary has the list of another Ingress.
  const isBypassed =
    !['', 'all'].includes(stringIn(annotations, `${nginx}satisfy`)) ||
    !['', 'false'].includes(stringIn(annotations, `${nginx}canary`))
  const clients = isBypassed ? everybody : clientsOf(ingress, stringIn(annotations, list).split(','))
  // These take requests for paths that they do not name.
  const takesHost = ['ssl-passthrough', 'use-regex', 'rewrite-target'].some((name) => has(annotations, nginx + name))
  const hasDefault = has(ingress, 'spec', 'defaultBackend')
  const names = objectsIn(ingress, 'spec', 'rules').flatMap((rule) => {
    const paths = objectsIn(rule, 'http', 'paths').map((path) => escaped(stringIn(path, 'path').replace(/^\//, '')))
    const all = takesHost || hasDefault || paths.length === 0 ? [...paths, '*'] : paths
    return all.map((path) => `${stringIn(rule, 'host') || '*'}/${path}`)
  })
  return [...names, ...(hasDefault ? ['*/*'] : [])].map((name) => ({ name, clients }))
}

/** What a grant opens to everybody, if anything. Only its own node reaches a port on loopback. */
export function entrancesOfGrant(grant: string): readonly Entrance[] {
  const isOpening = unnumbered.includes(grant) || (grant.startsWith('port=') && !/^port=(127\.|::1:)/.test(grant))
  return isOpening ? [{ name: grant.replace(/^.*[=:]/, ''), clients: everybody }] : []
}

/** The entrances that an object opens. Nothing limits node ports and host ports. */
export function entrancesOf({ resource, needsOf }: GrantedResource, object: JsonObject): readonly Entrance[] {
  if (resource === 'ingresses') return ingressEntrances(object)
  const granted = needsOf(object).flatMap(entrancesOfGrant)
  if (resource !== 'services') return granted
  return [...serviceEntrances(object), ...granted.filter(({ name }) => unnumbered.includes(name))]
}

/** Whether the limit admits all of these clients. */
function admits(limit: Entrance, clients: readonly string[]): boolean {
  const ranges = [noClients, ...limit.clients].flatMap((word) => addressRange(word) ?? [])
  const isWithin = (word: string): boolean => {
    const range = addressRange(word)
    if (range === undefined) return limit.clients.includes(word)
    return ranges.some(({ first, last }) => first <= range.first && range.last <= last)
  }
  return !isLimited(limit) || clients.every(isWithin)
}

/** A new entrance could lead to any service. So a new path has all limits of its host, and all else the project's. */
function limitsOf({ name }: Entrance, fixed: readonly Entrance[]): readonly Entrance[] {
  const own = fixed.filter((limit) => limit.name === name)
  const ofHost = fixed.filter((limit) => isPath(name) && hostOf(limit.name) === hostOf(name))
  return [own, ofHost].find((limits) => limits.length > 0) ?? fixed
}

/** An entrance that admits clients whom this limit does not. */
export interface Excess {
  readonly entrance: Entrance
  readonly limit: Entrance
}

/** `kept` are the entrances of the object before the write: they must not keep it from being scaled or finalized. */
export function excessOf(
  entrances: readonly Entrance[],
  fixed: readonly Entrance[],
  kept: readonly Entrance[] = [],
): readonly Excess[] {
  return entrances.flatMap((entrance) => {
    const limit = limitsOf(entrance, fixed).find((one) => !admits(one, entrance.clients))
    const isKept = kept.some((one) => one.name === entrance.name && admits(one, entrance.clients))
    return limit === undefined || isKept ? [] : { entrance, limit }
  })
}

/** One line for each name, from the last entrance of that name. Without a limit there are no lines. */
export function linesFor(entrances: readonly Entrance[]): readonly string[] {
  const all = [...new Map(entrances.map((one) => [one.name, one])).values()]
  return all.some(isLimited) ? all.map(lineOf).toSorted() : []
}

/**
 * What is fixed after an administrator has accepted the present entrances. Of two with one name, a limited one counts.
 * An absent one keeps its limit, because the project's users may have deleted it. If it was open it is forgotten,
 * because a rollback would open it again.
 */
export const accepting = (fixed: readonly Entrance[], present: readonly Entrance[]): readonly Entrance[] => [
  ...fixed.filter(isLimited),
  ...present.filter((one) => !isLimited(one)),
  ...present.filter(isLimited),
]
