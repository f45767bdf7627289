// Decides which nodes are published, and with which addresses. A node leaves DNS as soon as it is not Ready or
// `shoal leave` drains it, and returns after a delay that grows if it flaps. Pure.
import { isPublic } from '../../protocol/paths/endpoints.ts'
import { backOffMs } from '../base/back-off.ts'
import type { Node } from '../objects/generated/core-v1.ts'
import { holdsState, withoutGuests } from '../objects/guest-nodes.ts'
import { isLeavingNode, isNodeReady } from '../objects/pods/shutdown.ts'
import { isOlder, versionsOf } from '../programs/model/versions.ts'
import { maxNodes, outageMemoryMs, returnDelay } from './limits.ts'
import { type DnsStatus, type NodeEntry, publicAddressAnnotation, type Scope } from './model/status.ts'
import { lexiconMissing, lexiconTooOld, unknownAddress } from './problems.ts'

/** What a Node's annotation stands for. Both fields are absent while it is being looked up. */
export interface DeclaredAddresses {
  readonly addresses?: readonly string[]
  readonly failure?: string
}

/** What the plan observes. */
export interface NodeWorld {
  readonly nodes: readonly Node[]
  /** Undefined for a Node without the annotation. */
  readonly declared: (node: Node) => DeclaredAddresses | undefined
  readonly needsLexicon: boolean
  /** The oldest version that works with the provider. */
  readonly minimumLexicon?: string | undefined
  readonly nowMs: number
}

type Health = Pick<NodeEntry, 'state' | 'sinceMs' | 'outages'>

const scopes: readonly Scope[] = ['public', 'private']

/** In 2000::/3. */
const isGlobalIPv6 = (address: string): boolean => /^[23][\da-f]{3}:/.test(address)
const isExcluded = (node: Node): boolean => node.metadata.annotations?.[publicAddressAnnotation]?.trim() === 'none'

function reportedAddresses({ status }: Node): Pick<NodeEntry, Scope> {
  const reported = status?.addresses ?? []
  // With a tunnel, the InternalIP is inside it.
  const outerType = reported.some(({ type }) => type === 'ExternalIP') ? 'ExternalIP' : 'InternalIP'
  const all = reported.filter(({ type }) => type === outerType).map(({ address }) => address)
  const ipv4 = all.filter((address) => !address.includes(':'))
  const lan = ipv4.filter((address) => !isPublic(address))
  // A router that forwards IPv4 ports usually still blocks IPv6.
  const ipv6 = lan.length === 0 ? all.filter(isGlobalIPv6) : []
  return { public: [...ipv4.filter(isPublic).slice(0, 1), ...ipv6], private: lan.slice(0, 1) }
}

/** When a returning node is published again. */
export const returnsAtMs = ({ sinceMs, outages }: Health): number =>
  sinceMs + backOffMs(outages, returnDelay.firstMs, returnDelay.maxMs)

function healthOf(isReady: boolean, before: Health | undefined, nowMs: number): Health {
  if (before === undefined) return { state: isReady ? 'serving' : 'down', sinceMs: nowMs, outages: 0 }
  const { state, outages } = before
  // The clock may have been set back.
  const sinceMs = Math.min(before.sinceMs, nowMs)
  if (!isReady && state !== 'down')
    return { state: 'down', sinceMs: nowMs, outages: nowMs - sinceMs >= outageMemoryMs ? 1 : outages + 1 }
  const next: Health =
    isReady && state === 'down' ? { state: 'returning', sinceMs: nowMs, outages } : { state, sinceMs, outages }
  return next.state === 'returning' && nowMs >= returnsAtMs(next) ? { ...next, state: 'serving' } : next
}

function lexiconProblem(node: Node, { needsLexicon, minimumLexicon = '0' }: NodeWorld): NodeEntry['problem'] {
  const { name = '', labels } = node.metadata
  const versions = versionsOf(node)
  if (!needsLexicon || !holdsState(labels) || versions === undefined) return undefined
  if (!('lexicon' in versions)) return lexiconMissing(name)
  return isOlder(versions['lexicon'], minimumLexicon) ? lexiconTooOld(name, minimumLexicon) : undefined
}

function entryOf(node: Node, before: NodeEntry | undefined, world: NodeWorld): NodeEntry {
  const { name = '' } = node.metadata
  const entry: NodeEntry = {
    name,
    ...reportedAddresses(node),
    ...healthOf(isNodeReady(node) && !isLeavingNode(node), before, world.nowMs),
    problem: lexiconProblem(node, world),
  }
  if (isExcluded(node)) return { ...entry, public: [], private: [] }
  const declared = world.declared(node)
  if (declared === undefined) return entry
  const problem = declared.failure === undefined ? entry.problem : unknownAddress(name, declared.failure)
  return { ...entry, public: declared.addresses ?? before?.public ?? [], problem }
}

/** Keeps the first nodes of each scope, and those with a problem. */
function withinLimit(entries: readonly NodeEntry[]): readonly NodeEntry[] {
  const upFirst = entries.toSorted((a, b) => Number(a.state === 'down') - Number(b.state === 'down'))
  const chosen = (scope: Scope) => new Set(upFirst.filter((entry) => entry[scope].length > 0).slice(0, maxNodes))
  const [forPublic, forPrivate] = [chosen('public'), chosen('private')]
  return entries
    .filter((entry) => forPublic.has(entry) || forPrivate.has(entry) || entry.problem !== undefined)
    .map((entry) => ({
      ...entry,
      public: forPublic.has(entry) ? entry.public : [],
      private: forPrivate.has(entry) ? entry.private : [],
    }))
}

/** The entries of the nodes now, sorted by name. */
export function planNodes(before: readonly NodeEntry[], world: NodeWorld): readonly NodeEntry[] {
  const known = new Map(before.map((entry) => [entry.name, entry]))
  const nodes = withoutGuests(world.nodes)
  const found = nodes
    .map((node) => entryOf(node, known.get(node.metadata.name ?? ''), world))
    .toSorted((a, b) => a.name.localeCompare(b.name))
  const isMeantPublic = (node: Node): boolean =>
    reportedAddresses(node).public.length > 0 || (!isExcluded(node) && world.declared(node) !== undefined)
  // As in the status of an Ingress, a cluster without a public node is reached at its LAN addresses.
  const entries = withinLimit(nodes.some(isMeantPublic) ? found : found.map((one) => ({ ...one, public: one.private })))
  const unserved = scopes.filter((scope) => !entries.some((one) => one.state === 'serving' && one[scope].length > 0))
  return entries.map((entry) => {
    const isNeeded = entry.state === 'returning' && unserved.some((scope) => entry[scope].length > 0)
    return isNeeded ? { ...entry, state: 'serving' } : entry
  })
}

/** The nodes that are in the records of a host, and whose place there another node can take. */
export function replaceableNodes({ nodes, hosts }: Pick<DnsStatus, 'nodes' | 'hosts'>): readonly string[] {
  const isReplaceable = (node: NodeEntry, scope: Scope): boolean => {
    const managed = hosts.filter((entry) => entry.scope === scope && entry.state === 'managed')
    const ofOthers = nodes.filter((other) => other !== node && other.state !== 'down').flatMap((other) => other[scope])
    // Nodes behind one router share its address, which stays.
    const own = node[scope].filter((address) => !ofOthers.includes(address))
    return ofOthers.length > 0 && managed.some(({ addresses }) => own.some((address) => addresses.includes(address)))
  }
  return nodes.filter((node) => scopes.some((scope) => isReplaceable(node, scope))).map(({ name }) => name)
}
