// Decides what to change in a zone for one host. A TXT record beside the host names the cluster that owns it, and the
// host's entry lists the addresses that this cluster has added. An address is deleted only if both agree. Pure.
import { isPublic } from '../../protocol/paths/endpoints.ts'
import { unusedHostMs } from './limits.ts'
import { type DnsSettings, isAllowed, isAssigned, rfc2136 } from './model/settings.ts'
import {
  type DnsProblem,
  type DnsStatus,
  domainOf,
  type HostEntry,
  type Scope,
  servingAddresses,
} from './model/status.ts'
import { foreignRecord, longTtl, manualRecord, noAddress, noPublicNode, notAssigned, otherCluster } from './problems.ts'
import type { Change, DnsRecord } from './types.ts'

/** What the plan observes. */
export interface ZoneWorld extends Pick<DnsStatus, 'cluster' | 'nodes' | 'hosts'> {
  readonly zone: string
  readonly settings: DnsSettings
  /** At least those of `namesToRead`. */
  readonly records: readonly DnsRecord[]
  readonly nowMs: number
}

/** What to do for one host. */
export interface RecordPlan {
  /** In an order that is safe to interrupt. */
  readonly changes: readonly Change[]
  /** The entry once all changes are applied. */
  readonly after: HostEntry
}

/** The records of one host. */
interface Found {
  readonly ownMarkers: readonly DnsRecord[]
  readonly otherMarkers: readonly DnsRecord[]
  /** A, AAAA and CNAME records, by who created them. */
  readonly own: readonly DnsRecord[]
  readonly foreign: readonly DnsRecord[]
}

const markerPrefix = 'shoal-v1-cluster='

function markerName(host: string): string {
  return host.startsWith('*') ? host.replace('*', '_shoal-wildcard') : `_shoal.${host}`
}

const add = (record: DnsRecord): Change => ({ action: 'add', record })
const remove = (record: DnsRecord): Change => ({ action: 'delete', record })
const valuesOf = (records: readonly DnsRecord[]): readonly string[] => records.map(({ value }) => value).toSorted()

/** The names above the host in its zone, closest first. */
function parentsOf(host: string, zone: string): readonly string[] {
  const parents = host.split('.').map((_, index, labels) => labels.slice(index + 1).join('.'))
  return parents.filter((parent) => domainOf(parent, [zone]) !== undefined)
}

/** The names whose records the plan of a host needs. */
export function namesToRead(host: string, zone: string): readonly string[] {
  const parents = parentsOf(host, zone)
  const wildcards = parents.map((parent) => `*.${parent}`)
  return [zone, ...parents, ...[host, ...wildcards].flatMap((name) => [name, markerName(name)])]
}

const isNodeAddress = (value: string, { nodes }: ZoneWorld): boolean =>
  nodes.some((node) => node.public.includes(value) || node.private.includes(value))

function find(host: string, world: ZoneWorld): Found {
  const markers = world.records.filter(({ name, value }) => name === markerName(host) && value.startsWith(markerPrefix))
  const ownMarkers = markers.filter(({ value }) => value === markerPrefix + world.cluster)
  const added = world.hosts.find((entry) => entry.host === host)?.addresses ?? []
  // After `dns remove` and a new setup, only the marker is left to go by.
  const wasAdded = (value: string) => (added.length > 0 ? added.includes(value) : isNodeAddress(value, world))
  const targets = world.records.filter(({ name, type }) => name === host && type !== 'TXT' && type !== 'MX')
  const own = ownMarkers.length === 0 ? [] : targets.filter(({ value }) => wasAdded(value))
  return {
    ownMarkers,
    otherMarkers: markers.filter((marker) => !ownMarkers.includes(marker)),
    own,
    foreign: targets.filter((record) => !own.includes(record)),
  }
}

const leadsHere = ({ value }: DnsRecord, world: ZoneWorld): boolean =>
  isNodeAddress(value, world) || world.hosts.some(({ host }) => host === value)

function problemOfForeign(host: string, foreign: readonly DnsRecord[], world: ZoneWorld): DnsProblem | undefined {
  const elsewhere = foreign.filter((record) => !leadsHere(record, world))
  if (elsewhere.length > 0) return foreignRecord(host, valuesOf(elsewhere))
  // An alias of another host follows the nodes with that host.
  return foreign.every(({ type }) => type === 'CNAME') ? undefined : manualRecord(host)
}

/** Why the namespace cannot have a name without an assignment, if so. */
function consentNeeded({ host, namespace, adopt }: HostEntry, world: ZoneWorld): string | undefined {
  if (!isAllowed(host, namespace, world.settings)) return `it is not assigned to the namespace ${namespace}`
  if (adopt === true || isAssigned(host, namespace, world.settings)) return undefined
  const isForMail = world.records.some(({ type, name, value }) => type === 'MX' && (name === host || value === host))
  if (isForMail) return 'the name is used for mail'
  const parents = parentsOf(host, world.zone)
  for (const parent of parents) {
    const wildcard = `*.${parent}`
    const { own, foreign } = find(wildcard, world)
    if (!foreign.every((record) => leadsHere(record, world))) return `${wildcard} points the name to another server`
    const hasWildcard = own.length + foreign.length > 0
    // A wildcard does not answer for a name that has anything below it (RFC 4592, 2.2.2).
    if (hasWildcard && parent !== parents[0]) return `it would stop ${wildcard} from matching ${parents[0]}`
    if (hasWildcard || world.records.some(({ name }) => name === parent)) break
  }
  return undefined
}

const unmanaged = (entry: HostEntry, problem: DnsProblem | undefined, changes: readonly Change[] = []): RecordPlan => ({
  changes,
  after: { ...entry, state: 'unmanaged', addresses: [], adopt: undefined, problem },
})

/** Adds before it deletes, so that the name always has an address. */
function publish(entry: HostEntry, addresses: readonly string[], found: Found, world: ZoneWorld): RecordPlan {
  const { host } = entry
  const { provider, ttlSeconds } = world.settings
  const kept = found.own.filter(({ value }) => addresses.includes(value))
  const stale = found.own.filter((record) => !kept.includes(record))
  // In RFC 2136, adding a record again sets its TTL.
  const current = provider === rfc2136 ? kept.filter((record) => record.ttlSeconds === ttlSeconds) : kept
  const wanted = addresses.filter((address) => !valuesOf(found.foreign).includes(address))
  const missing = wanted.filter((address) => !valuesOf(current).includes(address))
  const marker: DnsRecord = { name: markerName(host), type: 'TXT', value: markerPrefix + world.cluster }
  const changes = [
    ...(found.ownMarkers.length === 0 ? [add(marker)] : []),
    ...found.otherMarkers.map(remove),
    // An alias cannot exist beside an address.
    ...stale.filter(({ type }) => type === 'CNAME').map(remove),
    ...missing.map((value) => add({ name: host, type: value.includes(':') ? 'AAAA' : 'A', value })),
    ...stale.filter(({ type }) => type !== 'CNAME').map(remove),
  ]
  const longestTtl = Math.max(...current.map((record) => record.ttlSeconds ?? 0))
  const ttlProblem = longestTtl > ttlSeconds ? longTtl(host, longestTtl) : undefined
  const problem = problemOfForeign(host, found.foreign, world) ?? ttlProblem
  return { changes, after: { ...entry, state: 'managed', addresses: wanted, adopt: undefined, problem } }
}

/** Whether the records of a host that is no longer served are due for deletion. */
export const isExpired = ({ unusedSinceMs }: HostEntry, nowMs: number): boolean =>
  unusedSinceMs !== undefined && nowMs >= unusedSinceMs + unusedHostMs

const isIPv4 = (address: string): boolean => !address.includes(':')
const isLan = (address: string): boolean => isIPv4(address) && !isPublic(address)

/** The serving addresses. Many visitors have only IPv4, so the last A records stay until a node replaces them. */
function addressesFor(scope: Scope, own: readonly DnsRecord[], { nodes }: ZoneWorld): readonly string[] {
  const serving = servingAddresses(nodes, scope)
  const lacksIPv4 = serving.length > 0 && !serving.some(isIPv4) && nodes.some((node) => node[scope].some(isIPv4))
  return lacksIPv4 ? [...serving, ...valuesOf(own).filter(isIPv4)] : serving
}

/** The changes that bring a host's records in line with the nodes. */
export function planRecords(entry: HostEntry, world: ZoneWorld): RecordPlan {
  const { host, scope } = entry
  const found = find(host, world)
  const { own, foreign, ownMarkers, otherMarkers } = found
  const isAdopting = entry.adopt === true
  // The host is still served, so it keeps its addresses.
  if (scope === 'none') return unmanaged(entry, entry.problem, ownMarkers.map(remove))
  if (otherMarkers.length > 0 && !isAdopting) return unmanaged(entry, otherCluster(host))
  if (isExpired(entry, world.nowMs)) return unmanaged(entry, undefined, [...own, ...ownMarkers].map(remove))
  if (own.length === 0 && foreign.length > 0 && !isAdopting)
    return unmanaged(entry, problemOfForeign(host, foreign, world))
  // A host that has changed its namespace is pending again, and does not inherit the consent.
  const cause = entry.state === 'managed' && ownMarkers.length > 0 ? undefined : consentNeeded(entry, world)
  if (cause !== undefined) {
    const { after } = unmanaged(entry, notAssigned(entry, cause))
    return { changes: [], after: { ...after, addresses: valuesOf(own) } }
  }
  const addresses = addressesFor(scope, own, world)
  const fallsBackToLan = scope === 'public' && addresses.length > 0 && addresses.every(isLan)
  if (fallsBackToLan && !valuesOf(own).every(isLan) && !isAdopting)
    return { changes: [], after: { ...entry, problem: noPublicNode(host) } }
  if (addresses.length > 0)
    return publish(entry, addresses, isAdopting ? { ...found, own: [...own, ...foreign], foreign: [] } : found, world)
  if (own.length === 0) return unmanaged(entry, noAddress(entry))
  // The last addresses stay: their nodes may still serve, and resolvers would cache a missing name for long.
  const problem = entry.state === 'managed' ? undefined : noAddress(entry)
  return { changes: [], after: { ...entry, addresses: valuesOf(own), adopt: undefined, problem } }
}
