// Works out which of a node's ports can be reached from outside the cluster, and by whom. Pure.
import { isPublic } from '../../../protocol/paths/endpoints.ts'
import type { OpenPort } from '../../base/findings/exposure.ts'
import { type Hook, sees } from '../../network/firewall/plan.ts'
import type { ListedChain } from '../../network/firewall/reading.ts'
import { mayAdmit, type Packet } from '../../network/firewall/verdict.ts'
import type { Backend } from '../../network/proxy/model.ts'
import { isGlobalIpv6 } from '../../objects/services/allowed-clients.ts'
import { familyOf } from '../../objects/services/ip-families.ts'

/** A socket or a rule that takes connections. */
export interface Listener extends Pick<OpenPort, 'project' | 'openedBy'> {
  /** One address, `0.0.0.0` or `::` for all of a family, or `*` for all. */
  readonly address: string
  readonly device?: string | undefined
  readonly protocol: string
  readonly port: number
  /** The clients that it admits. Undefined for all. */
  readonly sources?: readonly string[] | undefined
  /** Where its connections are forwarded. */
  readonly backend?: Backend
}

/** An address of the node in a network outside the cluster. */
export interface OuterAddress {
  readonly device: string
  readonly address: string
  /** A public address is forwarded to it, as many clouds do. */
  readonly isForwardedTo: boolean
}

/** What was read on a node. */
export interface NodeFacts {
  readonly addresses: readonly OuterAddress[]
  readonly listeners: readonly Listener[]
  readonly firewalls: readonly ListedChain[]
  readonly podCidrs: readonly string[]
}

const firewallLimit = 'what the firewall allows'

/** The firewall's limit on clients, which is empty if it has none. Undefined if it admits nobody. */
function firewallLimits(
  { firewalls }: NodeFacts,
  hook: Hook,
  packet: Omit<Packet, 'isStranger'>,
): readonly string[] | undefined {
  const passed = firewalls.filter(({ chain }) => sees(chain, { family: familyOf(packet.address), hook }))
  const admits = (isStranger: boolean): boolean =>
    passed.every(({ chain, table }) => mayAdmit(table, chain.name, { ...packet, isStranger }))
  if (admits(true)) return []
  return admits(false) ? [firewallLimit] : undefined
}

function listensAt(listener: Listener, { device, address }: OuterAddress): boolean {
  const anyOfFamily = familyOf(address) === 'IPv4' ? '0.0.0.0' : '::'
  return ['*', anyOfFamily, address].includes(listener.address) && (listener.device ?? device) === device
}

function networkOf({ address, isForwardedTo }: OuterAddress): OpenPort['network'] {
  const isGlobal = familyOf(address) === 'IPv4' ? isPublic(address) : isGlobalIpv6(address)
  return isGlobal || isForwardedTo ? 'Internet' : 'LAN'
}

function limitsOn(facts: NodeFacts, listener: Listener, outer: OuterAddress): readonly string[] | undefined {
  const { protocol, port, backend, openedBy } = listener
  // Docker's own rules lead past the input chains.
  if (openedBy === 'docker-proxy') return []
  if (backend === undefined) return firewallLimits(facts, 'input', { ...outer, protocol, port })
  return firewallLimits(facts, 'forward', { ...outer, protocol, ...backend, originalPort: port })
}

function openPort(facts: NodeFacts, listener: Listener, outer: OuterAddress): readonly OpenPort[] {
  const { protocol, port, sources, project, openedBy } = listener
  if (!listensAt(listener, outer) || sources?.length === 0) return []
  const limits = limitsOn(facts, listener, outer)
  if (limits === undefined) return []
  const only = [...(sources ?? []), ...limits]
  const family = familyOf(outer.address)
  return [{ port: `${port}/${protocol}`, family, network: networkOf(outer), only, project, openedBy }]
}

/** A node forwards packets, so without a firewall its neighbours can use it as a router to Pods. */
function routeToPods(facts: NodeFacts, outer: OuterAddress): readonly OpenPort[] {
  const family = familyOf(outer.address)
  const address = facts.podCidrs.find((cidr) => familyOf(cidr) === family)
  if (address === undefined) return []
  const only = firewallLimits(facts, 'forward', { ...outer, address, protocol: 'tcp', port: 80 })
  const openedBy = 'routing to Pods'
  return only === undefined ? [] : [{ port: 'any', family, network: 'LAN', only, project: '', openedBy }]
}

/** In the order of the ports. */
export function openPorts(facts: NodeFacts): readonly OpenPort[] {
  const listeners = facts.listeners.toSorted((a, b) => a.port - b.port)
  const all = [
    ...listeners.flatMap((listener) => facts.addresses.flatMap((outer) => openPort(facts, listener, outer))),
    ...facts.addresses.flatMap((outer) => routeToPods(facts, outer)),
  ]
  return [...new Map(all.map((one) => [JSON.stringify(one), one])).values()]
}
