// The DNS server's copy of the cluster's zone, kept up to date by the daemon's news. Pure.
import { isolated } from '../../base/exceptions.ts'
import { keyOf } from '../../client/object-cache.ts'
import type { Service } from '../../objects/generated/core-v1.ts'
import type { EndpointSlice } from '../../objects/generated/discovery-v1.ts'
import type { CustomDns, Host } from '../../objects/services/custom-dns.ts'
import { endpointsIn } from '../../objects/services/endpoints.ts'
import { type Suspension, trusted } from '../proxy/model.ts'
import { OuterNames } from './outer-names.ts'
import { networksOf } from './shared-names.ts'
import { clusterAddresses, isHeadless, type ZoneView } from './zone.ts'

/** What the zone has under the name of one Service. Slices may exist without it. */
export interface ZoneEntry {
  readonly namespace: string
  readonly name: string
  readonly service: Service | undefined
  readonly slices: readonly EndpointSlice[]
}

/** Changes of the zone. */
export interface ZoneNews {
  /** It replaces all that was known. */
  readonly isWhole: boolean
  readonly entries: readonly ZoneEntry[]
  /** Whether each of these exists. */
  readonly namespaces: ReadonlyMap<string, boolean>
  readonly suspension: Suspension
  /** All clients that may use short names, with their namespaces. Undefined: the same as before. */
  readonly clients?: ReadonlyMap<string, string> | undefined
  /** Comes with `clients`: the networks that they share with other projects. */
  readonly networks?: ReadonlyMap<string, readonly string[]> | undefined
  /** The names of all nodes. Undefined: the same as before. */
  readonly nodes?: readonly Host[] | undefined
  /** Undefined: the same as before, also in a whole zone. */
  readonly custom?: CustomDns | undefined
}

function addressesOf({ service, slices }: ZoneEntry): readonly string[] {
  const own = service === undefined || isHeadless(service) ? [] : clusterAddresses(service)
  const named = slices.flatMap(endpointsIn).filter(({ hostname }) => hostname !== undefined)
  return [...own, ...named.flatMap(({ addresses }) => addresses)]
}

/** See the head of this file. */
export class ZoneCopy implements ZoneView {
  readonly domain: string
  /** Grows with each change. */
  version = 0
  readonly #self: string
  readonly #entries = new Map<string, ZoneEntry>()
  readonly #byAddress = new Map<string, readonly ZoneEntry[]>()
  readonly #namespaces = new Set<string>()
  #clients: ReadonlyMap<string, string> = new Map()
  #networks: ReadonlyMap<string, readonly string[]> = new Map()
  /** The Services on shared networks, by their name without the namespace. */
  readonly #shared = new Map<string, readonly Service[]>()
  #suspension: Suspension = { nodes: new Set(), odd: false }
  #nodes: readonly Host[] = []
  #custom: CustomDns = { hosts: [], forwarders: new Map() }
  outerNames = new OuterNames(this.#nodes, this.#custom)

  /** `self`: name of this node. */
  constructor(self: string, domain: string) {
    this.#self = self
    this.domain = domain
  }

  apply({ isWhole, entries, namespaces, suspension, clients, networks, nodes, custom }: ZoneNews): void {
    this.version++
    if (isWhole) for (const known of [this.#entries, this.#byAddress, this.#namespaces, this.#shared]) known.clear()
    this.#suspension = suspension
    this.#clients = clients ?? this.#clients
    if (clients !== undefined) this.#networks = networks ?? new Map()
    this.#nodes = nodes ?? this.#nodes
    this.#custom = custom ?? this.#custom
    if (nodes !== undefined || custom !== undefined) this.outerNames = new OuterNames(this.#nodes, this.#custom)
    for (const [name, exists] of namespaces) {
      if (exists) this.#namespaces.add(name)
      else this.#namespaces.delete(name)
    }
    for (const entry of entries) isolated({ loop: 'dns', item: entry.name }, () => this.#put(entry), undefined)
  }

  service(namespace: string, name: string): Service | undefined {
    return this.#entries.get(`${namespace}/${name}`)?.service
  }

  slices(namespace: string, name: string): readonly EndpointSlice[] {
    return this.#entries.get(`${namespace}/${name}`)?.slices ?? []
  }

  hasNamespace(namespace: string): boolean {
    return this.#namespaces.has(namespace)
  }

  serviceByAddress(address: string): Service | undefined {
    const services = this.#at(address).flatMap(({ service }) => service ?? [])
    return services.find((service) => clusterAddresses(service).includes(address))
  }

  namedEndpoint(address: string): ReturnType<ZoneView['namedEndpoint']> {
    for (const { namespace, name, slices } of this.#at(address)) {
      for (const { hostname, addresses } of slices.flatMap(endpointsIn)) {
        if (hostname !== undefined && addresses.includes(address)) return { hostname, service: name, namespace }
      }
    }
    return undefined
  }

  namespaceOfClient(address: string): string | undefined {
    return this.#clients.get(address)
  }

  networksOfClient(address: string): readonly string[] | undefined {
    return this.#networks.get(address)
  }

  sharedServices(name: string): readonly Service[] {
    return this.#shared.get(name) ?? []
  }

  trusted<E extends { readonly node: string }>(endpoints: readonly E[]): readonly E[] {
    return trusted(endpoints, this.#suspension, this.#self)
  }

  #at(address: string): readonly ZoneEntry[] {
    return this.#byAddress.get(address) ?? []
  }

  #putShared({ namespace, name, service }: ZoneEntry): void {
    const others = this.sharedServices(name).filter(({ metadata }) => metadata.namespace !== namespace)
    const all = service !== undefined && networksOf(service.metadata).length > 0 ? [...others, service] : others
    if (all.length > 0) this.#shared.set(name, all)
    else this.#shared.delete(name)
  }

  #put(entry: ZoneEntry): void {
    this.#putShared(entry)
    const key = keyOf({ metadata: entry })
    const before = this.#entries.get(key)
    for (const address of before === undefined ? [] : addressesOf(before)) {
      const others = this.#at(address).filter((other) => other !== before)
      if (others.length > 0) this.#byAddress.set(address, others)
      else this.#byAddress.delete(address)
    }
    if (entry.service === undefined && entry.slices.length === 0) this.#entries.delete(key)
    else this.#entries.set(key, entry)
    for (const address of addressesOf(entry)) this.#byAddress.set(address, [...this.#at(address), entry])
  }
}
