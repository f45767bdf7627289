// The informers of a machine's network. They show the stored objects, except that this machine's own Pods and their
// endpoints are as its kubelet reports them. What is stored of them cannot change without a quorum, and after a
// partition it says that they are down although they have served all along.
import type { Node, Pod, Service } from '../../objects/generated/core-v1.ts'
import type { EndpointSlice } from '../../objects/generated/discovery-v1.ts'
import { zoneOf } from '../../objects/node-address.ts'
import { serviceKeys } from '../../objects/services/endpoints.ts'
import type { Informer } from '../informer.ts'
import { Informers } from '../informers.ts'
import { keyOf } from '../object-cache.ts'
import { endpointSlices, nodes, pods, type ResourceType, services } from '../resource-types.ts'
import { slicesByService } from '../slices-by-service.ts'
import type { ApiObject } from '../types.ts'
import { DerivedInformer } from './derived-informer.ts'
import { localPod, localSlices, selects, withNodeHints } from './plan.ts'
import type { PodReports } from './pod-reports.ts'

const byUid = 'uid'
const uidsOf = ({ metadata }: Pod): readonly string[] => [metadata.uid ?? '']

/** Those of the Node `self`. They start and stop with `stored`, and leave out slices that name no Service. */
export class LocalInformers extends Informers {
  readonly #stored: Informers
  /** By the stored informer that each replaces. */
  readonly #derived = new Map<object, object>()
  readonly #reports: PodReports
  readonly #node: () => Node | undefined
  readonly #services: Informer<Service>
  readonly #storedPods: Informer<Pod>
  readonly #storedSlicesOf: (service: string) => readonly EndpointSlice[]
  /** Keyed by uid: a Pod that still runs may have a successor of its name. */
  readonly #pods: DerivedInformer<Pod>
  readonly #slices: DerivedInformer<EndpointSlice>
  readonly #slicesOf: (service: string) => readonly EndpointSlice[]
  #prefersOwn = false

  constructor(stored: Informers, reports: PodReports, self: string) {
    super(stored.deps, stored.options)
    const storedSlices = stored.of(endpointSlices)
    this.#stored = stored
    this.#reports = reports
    this.#node = () => stored.of(nodes).cache.get(self)
    this.#services = stored.of(services)
    this.#storedPods = stored.of(pods, `spec.nodeName=${self}`)
    this.#storedPods.addIndex(byUid, uidsOf)
    this.#storedSlicesOf = slicesByService(stored)
    this.#pods = this.#derive(this.#storedPods)
    this.#slices = this.#derive(storedSlices)
    this.#slicesOf = slicesByService(this)

    reports.onChange((uid) => this.#showPod(uid))
    this.#storedPods.onChange(({ object, previous = object }) => {
      for (const uid of new Set([previous, object].flatMap(uidsOf))) this.#showPod(uid)
    })
    storedSlices.onChange(({ object, previous = object }) => {
      for (const key of new Set([previous, object].flatMap(serviceKeys))) this.#showSlices(key)
    })
    this.#services.onChange(({ object }) => this.#showSlices(keyOf(object)))
    stored.of(nodes).onChange(({ object, previous }) => {
      const hasMoved = object.metadata.name === self && zoneOf(object) !== zoneOf(previous)
      if (hasMoved) this.#showSlicesOfPods(this.#pods.cache.list())
    })
  }

  override of<T extends ApiObject>(type: ResourceType<T>, fieldSelector?: string): Informer<T> {
    const stored = this.#stored.of(type, fieldSelector)
    const derived = this.#derived.get(stored)
    return derived instanceof DerivedInformer ? derived : stored
  }

  override whenSynced(signal?: AbortSignal): Promise<void> {
    return this.#stored.whenSynced(signal)
  }

  /** While it is set, a Service that has a ready endpoint on this machine leads only to this machine. */
  preferOwn(prefersOwn: boolean): void {
    this.#prefersOwn = prefersOwn
    for (const key of this.#services.cache.keys()) this.#showSlices(key)
  }

  #derive<T extends ApiObject>(source: Informer<T>): DerivedInformer<T> {
    const derived = new DerivedInformer(this.deps, source)
    this.#derived.set(source, derived)
    return derived
  }

  #showPod(uid: string): void {
    const [stored] = this.#storedPods.cache.byIndex(byUid, uid)
    const before = this.#pods.cache.get(uid)
    const after = localPod(stored, this.#reports.get(uid))
    this.#pods.show([[uid, after]])
    this.#showSlicesOfPods([before, after].filter((pod) => pod !== undefined))
  }

  #showSlicesOfPods(changed: readonly Pod[]): void {
    const selecting = (pod: Pod): readonly Service[] =>
      this.#services.cache.inNamespace(pod.metadata.namespace).filter((service) => selects(service, pod))
    for (const service of new Set(changed.flatMap(selecting))) this.#showSlices(keyOf(service))
  }

  #showSlices(serviceKey: string): void {
    const service = this.#services.cache.get(serviceKey)
    const stored = this.#storedSlicesOf(serviceKey)
    const reported = this.#pods.cache
      .inNamespace(service?.metadata.namespace)
      .filter(({ metadata }) => this.#reports.get(metadata.uid) !== undefined)
    const wanted = service === undefined ? stored : localSlices(service, stored, reported, this.#node())
    const changes = new Map<string, EndpointSlice | undefined>()
    for (const slice of this.#slicesOf(serviceKey)) changes.set(keyOf(slice), undefined)
    for (const slice of wanted) changes.set(keyOf(slice), this.#prefersOwn ? withNodeHints(slice) : slice)
    this.#slices.show(changes)
  }
}
