// What the cluster's zone is answered from, out of this peer's copy of the objects, and a count of its changes. Most endpoints are in no
// answer, since their Service has an address of its own: their changes do not count. It answers no question itself.
import type { MembershipView } from '../../base/views.ts'
import { together } from '../../client/informer.ts'
import type { Informers } from '../../client/informers.ts'
import { endpointSlices, namespaces, services } from '../../client/resource-types.ts'
import { slicesByService } from '../../client/slices-by-service.ts'
import type { EndpointSlice } from '../../objects/generated/discovery-v1.ts'
import { endpointsIn, serviceKeys, serviceNameLabel } from '../../objects/services/endpoints.ts'
import { type Suspension, suspension, trusted } from '../proxy/model.ts'
import { isHeadless, type ZoneView } from './zone.ts'

export interface FollowedZoneDeps {
  readonly informers: Informers
  readonly membership: MembershipView
}

const byClusterIp = 'cluster-ip'
const byEndpointAddress = 'endpoint-address'

/** Of endpoints that have a name of their own. */
const namedAddresses = (slice: EndpointSlice): readonly string[] =>
  endpointsIn(slice).flatMap((endpoint) => (endpoint.hostname === undefined ? [] : endpoint.addresses))

export class FollowedZone {
  readonly view: ZoneView
  readonly #deps: FollowedZoneDeps
  #version = 0
  /** Undefined after a change of the members. */
  #out: Suspension | undefined

  /** `self`: name of this node. */
  constructor(deps: FollowedZoneDeps, self: string, domain: string) {
    const { informers, membership } = deps
    const [serviceInformer, namespaceInformer] = [informers.of(services), informers.of(namespaces)]
    serviceInformer.addIndex(byClusterIp, (service) => service.spec?.clusterIPs ?? [service.spec?.clusterIP ?? ''])
    informers.of(endpointSlices).addIndex(byEndpointAddress, namedAddresses)
    const slicesOf = slicesByService(informers)
    this.#deps = deps
    this.view = {
      domain,
      service: (namespace, name) => serviceInformer.cache.get(`${namespace}/${name}`),
      slices: (namespace, name) => slicesOf(`${namespace}/${name}`),
      hasNamespace: (namespace) => namespaceInformer.cache.get(namespace) !== undefined,
      serviceByAddress: (address) => serviceInformer.cache.byIndex(byClusterIp, address)[0],
      namedEndpoint: (address) => this.#namedEndpoint(address),
      trusted: (endpoints) => {
        this.#out ??= suspension([...membership.members()], self)
        return trusted(endpoints, this.#out, self)
      },
    }
  }

  /** Another number whenever an answer may have changed. */
  get version(): number {
    return this.#version
  }

  /** The view is up to date until the answer is called. */
  follow(): () => void {
    const { informers, membership } = this.#deps
    const changed = (): void => void this.#version++
    return together(
      informers.of(services).onChange(changed),
      informers.of(namespaces).onChange(changed),
      informers.of(endpointSlices).onChange(({ object, previous = object }) => {
        if (this.#isInAnswers(object) || this.#isInAnswers(previous)) changed()
      }),
      membership.onChange(() => {
        this.#out = undefined
        changed()
      }),
    )
  }

  #isInAnswers(slice: EndpointSlice): boolean {
    const { cache } = this.#deps.informers.of(services)
    return serviceKeys(slice).flatMap((key) => cache.get(key) ?? []).some(isHeadless) || namedAddresses(slice).length > 0
  }

  #namedEndpoint(address: string): ReturnType<ZoneView['namedEndpoint']> {
    for (const slice of this.#deps.informers.of(endpointSlices).cache.byIndex(byEndpointAddress, address)) {
      const hostname = endpointsIn(slice).find((endpoint) => endpoint.addresses.includes(address))?.hostname
      const service = slice.metadata.labels?.[serviceNameLabel]
      if (hostname !== undefined && service !== undefined) return { hostname, service, namespace: slice.metadata.namespace ?? '' }
    }
    return undefined
  }
}
