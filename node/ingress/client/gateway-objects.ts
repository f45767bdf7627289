// All objects of Gateway API that Shoal decides by, for the proxy and the controllers. Most clusters have no Gateway,
// so most kinds are followed only from the first own Gateway on, and ConfigMaps only once something may name one. It
// decides nothing.
import { ownGateways } from '../model/gateway/listeners.ts'
import type {
  AnyRoute,
  BackendTlsPolicy,
  Gateway,
  GatewayClass,
  GrpcRoute,
  HttpRoute,
  ListenerSet,
  ReferenceGrant,
  TransportRoute,
} from '../model/gateway/types.ts'
import type { ConfigMap } from '../../objects/generated/core-v1.ts'
import type { Labels } from '../../objects/selector.ts'
import { wantsTheSame } from '../../objects/services/ingress-class.ts'
import { type Informer, together } from '../../client/informer.ts'
import type { Informers } from '../../client/informers.ts'
import { keyOf } from '../../client/object-cache.ts'
import { configMaps, namespaces } from '../../client/resource-types.ts'
import type { ApiObject } from '../../client/types.ts'
import {
  backendTlsPolicies,
  gatewayClasses,
  gateways,
  grpcRoutes,
  httpRoutes,
  listenerSets,
  referenceGrants,
  tcpRoutes,
  tlsRoutes,
  udpRoutes,
} from './resource-types.ts'

/** The objects at one moment. */
export interface GatewaySnapshot {
  readonly gatewayClasses: readonly GatewayClass[]
  readonly gateways: readonly Gateway[]
  readonly listenerSets: readonly ListenerSet[]
  readonly httpRoutes: readonly HttpRoute[]
  readonly otherRoutes: readonly AnyRoute[]
  readonly grants: readonly ReferenceGrant[]
  readonly policies: readonly BackendTlsPolicy[]
  readonly labelsOfNamespace: (name: string) => Labels | undefined
  /** By `namespace/name`. */
  readonly configMap: (key: string) => ConfigMap | undefined
}

/** The informers that begin with the first own Gateway. */
export interface FurtherInformers {
  readonly listenerSets: Informer<ListenerSet>
  readonly policies: Informer<BackendTlsPolicy>
  readonly grpcRoutes: Informer<GrpcRoute>
  readonly transportRoutes: readonly Informer<TransportRoute>[]
}

/** Who hears of changes. */
export interface GatewayListener {
  /** What people want, or what that names, is not as it was. */
  changed(): void
  /** Nothing but a status changed. */
  statusChanged?(): void
}

type Followed = Pick<Informer<ApiObject>, 'hasSynced' | 'whenSynced'>

/** See the head of this file. */
export class GatewayObjects {
  readonly #informers: Informers
  readonly #followed: Followed[]
  readonly #endings: (() => void)[] = []
  /** Keys of the ConfigMaps that were ever asked for. */
  readonly #askedMaps = new Set<string>()
  #listener: GatewayListener | undefined
  #further: FurtherInformers | undefined
  #configMaps: Informer<ConfigMap> | undefined
  #wasComplete = false

  constructor(informers: Informers) {
    this.#informers = informers
    this.#followed = [
      informers.of(gatewayClasses),
      informers.of(gateways),
      informers.of(httpRoutes),
      informers.of(referenceGrants),
      informers.of(namespaces),
    ]
  }

  /** Undefined until there has been an own Gateway. */
  get further(): FurtherInformers | undefined {
    return this.#further
  }

  /** Whether all that is followed has been listed. The listener is told when that becomes true again. */
  get hasSynced(): boolean {
    return this.#followed.every((informer) => informer.hasSynced())
  }

  /** How many routes there are. */
  get routeCount(): number {
    const { grpcRoutes: grpc, transportRoutes = [] } = this.#further ?? {}
    return [this.#informers.of(httpRoutes), grpc, ...transportRoutes].reduce(
      (sum, informer) => sum + (informer?.cache.size ?? 0),
      0,
    )
  }

  /** Begins to follow, for one listener at a time; the answer ends it. */
  follow(listener: GatewayListener): () => void {
    const informers = this.#informers
    this.#listener = listener
    for (const informer of this.#followed) this.#tellWhenListed(informer)
    if (this.#further !== undefined) this.#hearFurther(this.#further)
    if (this.#configMaps !== undefined) this.#hearConfigMaps(this.#configMaps)
    this.#endings.push(
      this.#hear(informers.of(gatewayClasses)),
      this.#hear(informers.of(gateways)),
      this.#hear(informers.of(httpRoutes)),
      this.#hear(informers.of(referenceGrants)),
      // Only Gateways ask for their labels.
      informers.of(namespaces).onChange(() => {
        if (this.#further !== undefined) this.#changed()
      }),
    )
    return () => {
      this.#listener = undefined
      together(...this.#endings.splice(0))()
    }
  }

  /**
   * What is known now. No Gateway is among it before all was listed once: its Services would be asked without their
   * policies.
   */
  snapshot(): GatewaySnapshot {
    const informers = this.#informers
    const further = this.#further
    this.#wasComplete ||= further !== undefined && this.hasSynced
    return {
      gatewayClasses: informers.of(gatewayClasses).cache.list(),
      gateways: this.#wasComplete ? informers.of(gateways).cache.list() : [],
      listenerSets: further?.listenerSets.cache.list() ?? [],
      httpRoutes: informers.of(httpRoutes).cache.list(),
      otherRoutes:
        further === undefined
          ? []
          : [...further.grpcRoutes.cache.list(), ...further.transportRoutes.flatMap(({ cache }) => cache.list())],
      grants: informers.of(referenceGrants).cache.list(),
      policies: further?.policies.cache.list() ?? [],
      labelsOfNamespace: (name) => informers.of(namespaces).cache.get(name)?.metadata.labels,
      configMap: (key) => {
        this.#askedMaps.add(key)
        return this.#configMaps?.cache.get(key)
      },
    }
  }

  #hear<T extends ApiObject & { readonly spec: object }>(informer: Informer<T>): () => void {
    return informer.onChange(({ kind, object, previous }) => {
      if (kind === 'updated' && wantsTheSame(previous, object)) this.#listener?.statusChanged?.()
      else this.#changed()
    })
  }

  #changed(): void {
    if (this.#listener === undefined) return
    if (this.#further === undefined && this.#ownGateways().length > 0) this.#followFurther()
    if (this.#configMaps === undefined && this.#mayNameConfigMaps()) this.#followConfigMaps()
    this.#listener.changed()
  }

  #ownGateways(): readonly Gateway[] {
    return ownGateways({
      classes: this.#informers.of(gatewayClasses).cache.list(),
      gateways: this.#informers.of(gateways).cache.list(),
    })
  }

  #mayNameConfigMaps(): boolean {
    if (this.#further === undefined) return false
    return (
      this.#further.policies.cache.size > 0 ||
      this.#informers
        .of(gateways)
        .cache.list()
        .some(({ spec }) => spec.tls?.frontend !== undefined)
    )
  }

  #followFurther(): void {
    const informers = this.#informers
    const [sets, policies, grpc] = [
      informers.of(listenerSets),
      informers.of(backendTlsPolicies),
      informers.of(grpcRoutes),
    ]
    const transportRoutes = [tlsRoutes, tcpRoutes, udpRoutes].map((type) => informers.of(type))
    this.#further = { listenerSets: sets, policies, grpcRoutes: grpc, transportRoutes }
    for (const informer of [sets, policies, grpc, ...transportRoutes]) this.#add(informer)
    this.#hearFurther(this.#further)
  }

  #hearFurther({ listenerSets: sets, policies, grpcRoutes: grpc, transportRoutes }: FurtherInformers): void {
    this.#endings.push(
      this.#hear(sets),
      this.#hear(policies),
      this.#hear(grpc),
      ...transportRoutes.map((informer) => this.#hear(informer)),
    )
  }

  #followConfigMaps(): void {
    this.#configMaps = this.#informers.of(configMaps)
    this.#add(this.#configMaps)
    this.#hearConfigMaps(this.#configMaps)
  }

  #hearConfigMaps(informer: Informer<ConfigMap>): void {
    this.#endings.push(
      informer.onChange(({ object }) => {
        if (this.#askedMaps.has(keyOf(object))) this.#changed()
      }),
    )
  }

  #add(informer: Followed): void {
    this.#followed.push(informer)
    this.#tellWhenListed(informer)
  }

  /** An empty list is no change, and yet somebody may wait for it. */
  #tellWhenListed(informer: Followed): void {
    if (informer.hasSynced()) return
    void informer.whenSynced().then(() => {
      if (this.hasSynced) this.#changed()
    })
  }
}
