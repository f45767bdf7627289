// Follows what decides which certificates are wanted, and says for which Secrets the answer has changed.
import { GatewayObjects } from '../ingress/client/gateway-objects.ts'
import { type Informer, together } from '../client/informer.ts'
import type { Informers } from '../client/informers.ts'
import { Lookups } from '../client/lookups.ts'
import { keyOf } from '../client/object-cache.ts'
import { ingressClasses, ingresses, nodes } from '../client/resource-types.ts'
import { isEqual } from '../objects/access.ts'
import { type WantedCertificate, wantedCertificates } from './model/wanted.ts'
import type { Node, Secret } from '../objects/generated/core-v1.ts'
import type { Ingress, IngressClass } from '../objects/generated/networking-v1.ts'
import { isGuestNode } from '../objects/guest-nodes.ts'
import { hostClaims } from '../ingress/model/hosts/all-claims.ts'
import { outerAddress } from '../objects/node-address.ts'
import { isOwnIngress, wantsTheSame } from '../objects/services/ingress-class.ts'
import { type AcmeStore, keyOfRecord } from './store.ts'

/** See the head of this file. */
export class Wishes {
  readonly #ingresses: Informer<Ingress>
  readonly #classes: Informer<IngressClass>
  readonly #nodes: Informer<Node>
  readonly #gatewayObjects: GatewayObjects
  readonly #store: AcmeStore
  readonly #secrets: Lookups<Secret>
  #wanted: ReadonlyMap<string, WantedCertificate> | undefined

  constructor(informers: Informers, store: AcmeStore) {
    this.#ingresses = informers.of(ingresses)
    this.#classes = informers.of(ingressClasses)
    this.#nodes = informers.of(nodes)
    this.#gatewayObjects = new GatewayObjects(informers)
    this.#store = store
    this.#secrets = new Lookups(store.secrets.cache)
  }

  /** By `namespace/name` of their Secrets, as of the last `refresh`; undefined until all objects have been listed. */
  get wanted(): ReadonlyMap<string, WantedCertificate> | undefined {
    return this.#wanted
  }

  /** Calls `changed` whenever a `refresh` may be due; the answer ends that. */
  watch(changed: () => void): () => void {
    return together(
      this.#gatewayObjects.follow({ changed }),
      this.#classes.onChange(changed),
      this.#ingresses.onChange(({ kind, object, previous }) => {
        if (kind !== 'updated' || !wantsTheSame(previous, object)) changed()
      }),
      this.#store.secrets.onChange(({ object }) => {
        if (this.#secrets.concern(keyOf(object))) changed()
      }),
    )
  }

  /**
   * Works out anew what is wanted; answers the keys of which that is something else than before, and at first those of
   * all records.
   */
  refresh(): readonly string[] {
    if (!this.#gatewayObjects.hasSynced) return []
    this.#secrets.forget()
    const world = {
      ...this.#gatewayObjects.snapshot(),
      ingresses: this.#ingresses.cache.list(),
      ingressClasses: this.#classes.cache.list(),
      secret: this.#secrets.get,
    }
    const [before, now] = [this.#wanted, wantedCertificates({ ...world, claims: hostClaims(world) })]
    this.#wanted = now
    if (before === undefined) return [...now.keys(), ...this.#store.records().map(keyOfRecord)]
    return [...before.keys(), ...now.keys()].filter((key) => !isEqual(before.get(key), now.get(key)))
  }

  /** Where the cluster's proxies are reached, as far as it knows: what its Ingresses show, and its Nodes. */
  ownAddresses(): readonly string[] {
    const classes = this.#classes.cache.list()
    const own = this.#ingresses.cache.list().filter((ingress) => isOwnIngress(ingress, classes))
    const shown = own.flatMap(({ status }) => (status?.loadBalancer?.ingress ?? []).map(({ ip }) => ip))
    const ofPeers = this.#nodes.cache
      .list()
      .filter((node) => !isGuestNode(node))
      .map(outerAddress)
    return [...new Set([...shown, ...ofPeers])].filter((address) => address !== undefined)
  }
}
