// Follows what the cluster's zone is answered from, in this peer's copy of the objects, and makes news of it for the
// DNS server. Most endpoints are in no answer, since their Service has an address of its own: they are left out.
import { isolated } from '../../base/exceptions.ts'
import type { MembershipView } from '../../base/views.ts'
import { type Informer, together } from '../../client/informer.ts'
import type { Informers } from '../../client/informers.ts'
import { keyOf, splitKey } from '../../client/object-cache.ts'
import { endpointSlices, namespaces, nodes, pods, services } from '../../client/resource-types.ts'
import { slicesByService } from '../../client/slices-by-service.ts'
import { isEqual } from '../../objects/access.ts'
import { hasDockerDefaults } from '../../objects/docker/annotations.ts'
import type { ConfigMap, Pod, Service } from '../../objects/generated/core-v1.ts'
import type { EndpointSlice } from '../../objects/generated/discovery-v1.ts'
import { readCustomDns } from '../../objects/services/custom-dns.ts'
import { addressOfAnnotation, otherNamesAnnotation } from '../../objects/services/dns-names.ts'
import { endpointsIn, serviceKeys } from '../../objects/services/endpoints.ts'
import { suspension } from '../proxy/model.ts'
import { hostsOfNode } from './outer-names.ts'
import { clientNetworks, networksOf } from './shared-names.ts'
import { shortNameClients } from './short-names.ts'
import type { ZoneEntry, ZoneNews } from './zone-copy.ts'
import { isHeadless } from './zone.ts'

export interface FollowedZoneDeps {
  readonly informers: Informers
  readonly membership: MembershipView
  /** Of coredns-custom alone. Nothing waits for its list, which a full peer of 0.3.0 refuses to guests. */
  readonly customDns?: Informer<ConfigMap>
}

/** Manifests name the cluster's DNS by this Service, as nginx's `resolver` does. */
const dnsServiceKey = 'kube-system/kube-dns'

/** What the zone has while no such Service exists. */
const dnsService = (clusterIP: string): Service => ({
  metadata: splitKey(dnsServiceKey),
  spec: {
    clusterIP,
    ports: [
      { name: 'dns', port: 53, protocol: 'UDP' },
      { name: 'dns-tcp', port: 53, protocol: 'TCP' },
    ],
  },
})

/** Metadata is most of a Service's bytes, and little of it is in answers. */
function forAnswers({ metadata, spec = {} }: Service): Service {
  const { name = '', namespace = '', annotations } = metadata
  const isRead = (key: string): boolean => key === addressOfAnnotation || key === otherNamesAnnotation
  const read = Object.entries(annotations ?? {}).filter(([key]) => isRead(key))
  const networks = networksOf(metadata).map((label) => [label, ''])
  const labels = networks.length === 0 ? {} : { labels: Object.fromEntries(networks) }
  return { metadata: { name, namespace, ...labels, annotations: Object.fromEntries(read) }, spec }
}

export class FollowedZone {
  readonly #deps: FollowedZoneDeps
  readonly #self: string
  readonly #dnsService: Service | undefined
  readonly #slicesOf: (key: string) => readonly EndpointSlice[]
  /** Keys of what has changed since the last news. */
  readonly #changed = { services: new Set<string>(), namespaces: new Set<string>() }
  readonly #ownPods: Informer<Pod>
  /** By Pod UID: the address with which the kubelet last started a container. */
  readonly #starting = new Map<string, string>()
  #clientsChanged = (): void => undefined
  #version = 0

  /** `self`: name of this node. */
  constructor(deps: FollowedZoneDeps, self: string, dnsAddress?: string) {
    this.#deps = deps
    this.#self = self
    this.#dnsService = dnsAddress === undefined ? undefined : dnsService(dnsAddress)
    this.#slicesOf = slicesByService(deps.informers)
    // Asked for now, so that who waits for the first lists waits for these.
    deps.informers.of(services)
    deps.informers.of(namespaces)
    deps.informers.of(nodes)
    this.#ownPods = deps.informers.of(pods, `spec.nodeName=${self}`)
  }

  /** Notes the address of a Pod of this node before its container starts. */
  admit(uid: string, address: string | undefined): void {
    if (address === undefined || this.#starting.get(uid) === address) return
    for (const [other, used] of this.#starting) if (used === address) this.#starting.delete(other)
    this.#starting.set(uid, address)
    if (this.#ownPods.cache.list().some(hasDockerDefaults)) this.#clientsChanged()
  }

  /** Another number whenever an answer may have changed. */
  get version(): number {
    return this.#version
  }

  /** The whole zone. It is complete only once the informers have synced. */
  whole(): ZoneNews {
    const { informers } = this.#deps
    const ofSlices = informers.of(endpointSlices).cache.list().flatMap(serviceKeys)
    const keys = new Set([...informers.of(services).cache.keys(), ...ofSlices, dnsServiceKey])
    const news = this.#newsOf(keys, informers.of(namespaces).cache.keys())
    return { ...news, isWhole: true, ...this.#clients(), ...this.#outerNames() }
  }

  /** Calls `tell` once for each burst of changes, until the result is called. */
  follow(tell?: (news: ZoneNews) => void): () => void {
    const { informers, membership, customDns } = this.#deps
    const due = this.#changed
    const ending = new AbortController()
    let isQueued = false
    let areClientsDue = false
    let areOuterNamesDue = false
    const flush = (): void => {
      isQueued = false
      tell?.({
        ...this.#newsOf(due.services, due.namespaces),
        ...(areClientsDue ? this.#clients() : {}),
        ...(areOuterNamesDue ? this.#outerNames() : {}),
      })
      areClientsDue = false
      areOuterNamesDue = false
      due.services.clear()
      due.namespaces.clear()
    }
    const changed = (kind: Set<string>, keys: readonly string[]): void => {
      this.#version++
      for (const key of keys) kind.add(key)
      if (!isQueued) queueMicrotask(flush)
      isQueued = true
    }
    this.#clientsChanged = () => {
      areClientsDue = true
      changed(due.services, [])
    }
    const outerNamesChanged = (): void => {
      if (ending.signal.aborted) return
      areOuterNamesDue = true
      changed(due.services, [])
    }
    // An empty list brings no change, though the ConfigMap may have been deleted while no daemon ran.
    void customDns?.whenSynced().then(outerNamesChanged)
    return together(
      () => ending.abort(),
      customDns?.onChange(outerNamesChanged) ?? (() => undefined),
      informers.of(nodes).onChange(({ kind, object, previous }) => {
        const isSame = previous !== undefined && isEqual(hostsOfNode(previous), hostsOfNode(object))
        if (kind === 'deleted' || !isSame) outerNamesChanged()
      }),
      this.#ownPods.onChange(({ kind, object }) => {
        if (kind === 'deleted') this.#starting.delete(object.metadata.uid ?? '')
        if (hasDockerDefaults(object)) this.#clientsChanged()
      }),
      informers.of(services).onChange(({ object }) => changed(due.services, [keyOf(object)])),
      informers.of(namespaces).onChange(({ object }) => changed(due.namespaces, [keyOf(object)])),
      informers.of(endpointSlices).onChange(({ object, previous = object }) => {
        const both = [object, previous]
        if (both.some((slice) => this.#isInAnswers(slice))) changed(due.services, both.flatMap(serviceKeys))
      }),
      membership.onChange(() => changed(due.services, [])),
    )
  }

  #clients(): Pick<ZoneNews, 'clients' | 'networks'> {
    const byAddress = shortNameClients(this.#ownPods.cache.list(), this.#starting)
    const clients = new Map([...byAddress].map(([address, { metadata }]) => [address, metadata.namespace ?? '']))
    return { clients, networks: clientNetworks(byAddress) }
  }

  #outerNames(): Pick<ZoneNews, 'nodes' | 'custom'> {
    const { informers, customDns } = this.#deps
    const custom = customDns?.hasSynced() === true ? readCustomDns(customDns.cache.list()[0]?.data ?? {}) : undefined
    return { nodes: informers.of(nodes).cache.list().flatMap(hostsOfNode), custom }
  }

  #newsOf(keys: Iterable<string>, names: Iterable<string>): ZoneNews {
    const { informers, membership } = this.#deps
    const { cache } = informers.of(namespaces)
    return {
      isWhole: false,
      entries: [...keys].flatMap((item) => isolated({ loop: 'dns', item }, () => [this.#entryOf(item)], [])),
      namespaces: new Map([...names].map((name) => [name, cache.get(name) !== undefined])),
      suspension: suspension([...membership.members()], this.#self),
    }
  }

  #entryOf(key: string): ZoneEntry {
    const { namespace = '', name } = splitKey(key)
    const stored = this.#deps.informers.of(services).cache.get(key)
    const service = stored ?? (key === dnsServiceKey ? this.#dnsService : undefined)
    const slices = this.#slicesOf(key).filter((slice) => this.#isInAnswers(slice))
    return {
      namespace,
      name,
      service: service === undefined ? undefined : forAnswers(service),
      slices: slices.map((slice) => ({ ...slice, metadata: {} })),
    }
  }

  #isInAnswers(slice: EndpointSlice): boolean {
    const { cache } = this.#deps.informers.of(services)
    const isOfHeadless = serviceKeys(slice)
      .flatMap((key) => cache.get(key) ?? [])
      .some(isHeadless)
    return isOfHeadless || endpointsIn(slice).some(({ hostname }) => hostname !== undefined)
  }
}
