// What the DNS server knows of names outside the cluster's domain: those of the nodes, and the hosts and forwarders of
// the ConfigMap coredns-custom. Pure.
import type { Node } from '../../objects/generated/core-v1.ts'
import { isGuestNode } from '../../objects/guest-nodes.ts'
import type { CustomDns, Host, NameServer } from '../../objects/services/custom-dns.ts'
import { addressRecords, type DnsRecord, isReverseName, reversedAddress, type ZoneAnswer } from './zone.ts'

/** A node's name with its InternalIPs. Guests have none: they choose their names, which could hide any other host. */
export function hostsOfNode(node: Node): readonly Host[] {
  const addresses = isGuestNode(node) ? [] : (node.status?.addresses ?? [])
  const internal = addresses.filter(({ type }) => type === 'InternalIP')
  return internal.map(({ address }) => ({ name: node.metadata.name ?? '', address }))
}

/** See the head of this file. */
export class OuterNames {
  readonly #byName: ReadonlyMap<string, readonly Host[]>
  readonly #byAddress: ReadonlyMap<string, readonly Host[]>
  readonly #forwarders: CustomDns['forwarders']

  /** A custom host hides a node of the same name. */
  constructor(nodes: readonly Host[], { hosts, forwarders }: CustomDns) {
    const grouped = (field: keyof Host): ReadonlyMap<string, readonly Host[]> =>
      new Map([nodes, hosts].flatMap((list) => [...Map.groupBy(list, (host) => host[field])]))
    this.#byName = grouped('name')
    this.#byAddress = grouped('address')
    this.#forwarders = forwarders
  }

  /** Undefined if the query must be forwarded. */
  answer({ name, type }: { readonly name: string; readonly type: string }): ZoneAnswer | undefined {
    const asked = name.toLowerCase()
    const hosts = type === 'PTR' && isReverseName(asked) ? this.#byAddress.get(reversedAddress(asked)) : undefined
    const pointers = hosts?.map((host): DnsRecord => ({ type: 'PTR', name, data: host.name }))
    const addresses = this.#byName.get(asked)?.map(({ address }) => address)
    const records = addresses === undefined ? pointers : addressRecords(name, type, addresses)
    return records === undefined ? undefined : { kind: 'found', records, additional: [] }
  }

  /** The servers of the longest zone that has the name; undefined for the node's own. */
  serversFor(name: string): readonly NameServer[] | undefined {
    if (this.#forwarders.size === 0) return undefined
    const labels = name.toLowerCase().split('.')
    for (let start = 0; start <= labels.length; start++) {
      const servers = this.#forwarders.get(labels.slice(start).join('.'))
      if (servers !== undefined) return servers === 'node' ? undefined : servers
    }
    return undefined
  }
}
