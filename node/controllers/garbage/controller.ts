// The garbage collector: deletes what its owners left behind. It follows every kind that the API serves through the shared
// informers, indexed by owner, and never deletes on the word of a copy alone: an owner that seems gone is asked for first.
// Keys are `group/version/resource kind-key`.
import type { WorkResult } from '../../base/work-queue.ts'
import { ifNotFound, isNotFound, isNotServed } from '../../client/errors.ts'
import type { Informer } from '../../client/informer.ts'
import { keyOf, splitKey } from '../../client/object-cache.ts'
import { apiServices, customResourceDefinitions, groupVersion, type ResourceType } from '../../client/resource-types.ts'
import type { ApiObject } from '../../client/types.ts'
import { foregroundFinalizer, orphanFinalizer } from '../../objects/finalizers.ts'
import type { OwnerReference } from '../../objects/generated/meta-v1.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'
import { deleteObject } from '../writing.ts'
import { type Dependent, isWaiting, type OwnerState, planGarbage } from './plan.ts'

const anyOwnerIndex = 'any owner'

/** How often new kinds are looked for, if there may be any. */
const catalogEveryMs = 30_000

/** Kinds that nothing owns and that change all the time: following them would be pure cost. */
const notFollowed = new Set(['v1/events', 'coordination.k8s.io/v1/leases'])

const nameOfType = (type: ResourceType): string => `${groupVersion(type)}/${type.resource}`
const definitionOf = (type: ResourceType): string => `${type.resource}.${type.group}`
const keyIn = (type: ResourceType, object: ApiObject): string => `${nameOfType(type)} ${keyOf(object)}`

/** The garbage collector. */
export function garbageController(deps: ControllerDeps): Controller {
  return new GarbageController(deps)
}

class GarbageController implements Controller {
  readonly name = 'garbage'
  readonly #deps: ControllerDeps
  readonly #followed = new Map<string, { readonly informer: Informer<ApiObject>; readonly end: () => void }>()
  /** Those of the followed types that discovery listed last. */
  #served: ReadonlySet<string> = new Set()
  /** Informers whose CustomResourceDefinition has been deleted since they were made. */
  readonly #lostDefinition = new WeakSet<Informer<ApiObject>>()
  #sink: KeySink | undefined
  /** Changes of definitions, and how many there had been before the last regular look for kinds. */
  #definitionChanges = 0
  #lookedAfter: number | undefined

  constructor(deps: ControllerDeps) {
    this.#deps = deps
  }

  watch(sink: KeySink): () => void {
    this.#sink = sink
    this.#follow(this.#deps.catalog.known())
    this.#lookedAfter = undefined
    sink.add('catalog')
    // Objects of a kind that was just made may own others at once.
    const endDefinitions = this.#deps.informers.of(customResourceDefinitions).onChange(({ kind, object }) => {
      this.#definitionChanges++
      if (kind === 'deleted') this.#definitionDeleted(object, sink)
      sink.add('new kinds')
    })
    return () => {
      endDefinitions()
      this.#sink = undefined
      for (const { end } of this.#followed.values()) end()
      this.#followed.clear()
      this.#served = new Set()
    }
  }

  #follow(types: readonly ResourceType[]): void {
    const sink = this.#sink
    if (sink === undefined) return
    const hasNew = types.some((type) => !this.#served.has(nameOfType(type)))
    this.#served = new Set(types.map(nameOfType))
    for (const type of types) {
      const name = nameOfType(type)
      if (this.#followed.has(name) || notFollowed.has(name)) continue
      const informer = this.#deps.informers.discardable(type)
      informer.addIndex(anyOwnerIndex, (object) => (object.metadata.ownerReferences ?? []).map((owner) => owner.uid))
      const end = informer.onChange(({ kind, object, previous }) => {
        if (kind === 'deleted') {
          this.#ended(object, sink)
          return
        }
        for (const owner of previous === undefined ? [] : unblocked(previous, object)) this.#addOwner(owner, object, sink)
        if (needsLook(object)) sink.add(keyIn(type, object))
      })
      this.#followed.set(name, { informer, end })
    }
    // What had an owner of an unknown kind may now be decided.
    if (hasNew) this.#addAll(sink)
  }

  #definitionDeleted(definition: ApiObject, sink: KeySink): void {
    for (const { informer } of this.#followed.values()) {
      if (definitionOf(informer.type) === definition.metadata.name) this.#lostDefinition.add(informer)
    }
    this.#addAll(sink)
  }

  /** The informer of a type that is no longer served would ask for it every few seconds, for ever. */
  async #discardUnserved(): Promise<void> {
    for (const [name, { informer, end }] of this.#followed) {
      if (this.#served.has(name) || informer.cache.list().length > 0 || this.#isOwnerType(informer)) continue
      end()
      this.#followed.delete(name)
      await this.#deps.informers.discard(informer)
    }
  }

  /** Whether any object has an owner that is looked up by this informer. */
  #isOwnerType(candidate: Informer<ApiObject>): boolean {
    return this.#followed
      .values()
      .flatMap(({ informer }) => informer.cache.list())
      .flatMap(({ metadata }) => metadata.ownerReferences ?? [])
      .some((owner) => owner.kind === candidate.type.kind && this.#informerOfKind(owner) === candidate)
  }

  #addAll(sink: KeySink): void {
    for (const { informer } of this.#followed.values()) {
      for (const object of informer.cache.list()) {
        if (needsLook(object)) sink.add(keyIn(informer.type, object))
      }
    }
  }

  /** An object is gone: its dependents may be too, and owners may have waited for it. */
  #ended(object: ApiObject, sink: KeySink): void {
    for (const dependent of this.#dependentsOf(object)) sink.add(dependent.key)
    for (const owner of object.metadata.ownerReferences ?? []) this.#addOwner(owner, object, sink)
  }

  #addOwner(owner: OwnerReference, dependent: ApiObject, sink: KeySink): void {
    const informer = this.#informerOfKind(owner)
    if (informer !== undefined) sink.add(`${nameOfType(informer.type)} ${ownerKey(informer.type, owner, dependent.metadata.namespace)}`)
  }

  #dependentsOf(owner: ApiObject): readonly Dependent[] {
    const uid = owner.metadata.uid
    if (uid === undefined) return []
    const found: Dependent[] = []
    for (const { informer } of this.#followed.values()) {
      for (const one of informer.cache.byIndex(anyOwnerIndex, uid)) found.push({ key: keyIn(informer.type, one), metadata: one.metadata })
    }
    return found
  }

  #informerOfKind(owner: OwnerReference): Informer<ApiObject> | undefined {
    const group = owner.apiVersion.includes('/') ? owner.apiVersion.slice(0, owner.apiVersion.indexOf('/')) : ''
    let former: Informer<ApiObject> | undefined
    for (const [name, { informer }] of this.#followed) {
      if (informer.type.kind !== owner.kind || informer.type.group !== group) continue
      if (this.#served.has(name)) return informer
      former = informer
    }
    return former
  }

  async reconcile(key: string): Promise<WorkResult> {
    if (key === 'catalog') {
      await this.#lookForKinds()
      await this.#discardUnserved()
      return { againAfterMs: catalogEveryMs }
    }
    if (key === 'new kinds') {
      this.#follow(await this.#deps.catalog.refresh(0))
      return settled
    }
    const space = key.indexOf(' ')
    const informer = this.#followed.get(key.slice(0, space))?.informer
    const object = informer?.cache.get(key.slice(space + 1))
    if (informer === undefined || object === undefined) return settled
    const owners = await Promise.all((object.metadata.ownerReferences ?? []).map(async (reference) => ({ reference, state: await this.#stateOf(reference, object) })))
    const step = planGarbage({ metadata: object.metadata, owners, dependents: this.#dependentsOf(object) })
    try {
      switch (step.kind) {
        case 'none': break
        case 'delete': await deleteObject(this.#deps.client, informer, object, { resourceVersion: object.metadata.resourceVersion, propagationPolicy: step.policy }); break
        case 'disown': await this.#disown(informer, object, step.uids); break
        case 'unblock': await this.#unblock(informer, object); break
        case 'removeFinalizer': await this.#removeFinalizer(informer, object, step.finalizer); break
        case 'visit': step.keys.forEach((dependent) => this.#sink?.add(dependent)); break
        case 'orphan': await this.#orphan(informer, object, step.dependents); break
      }
    } catch (error) {
      if (!isNotFound(error)) throw error
    }
    return settled
  }

  /** The look that follows a definition at once may have come too early. Another server that adds to the API does not say when it has new kinds. */
  async #lookForKinds(): Promise<void> {
    const changes = this.#definitionChanges
    const isAggregated = this.#deps.informers.of(apiServices).cache.list().some(({ spec }) => spec?.service !== undefined)
    if (changes === this.#lookedAfter && !isAggregated) return
    this.#follow(await this.#deps.catalog.refresh(0))
    this.#lookedAfter = changes
  }

  async #stateOf(reference: OwnerReference, dependent: ApiObject): Promise<OwnerState> {
    const informer = this.#informerOfKind(reference)
    if (informer === undefined) return 'unknown'
    const key = ownerKey(informer.type, reference, dependent.metadata.namespace)
    const known = informer.cache.get(key)
    if (known !== undefined && known.metadata.uid === reference.uid) return stateOfOwner(known)
    // An owner in a namespace cannot own what lives in none: the reference is invalid, and nothing follows from it.
    if (informer.type.namespaced && dependent.metadata.namespace === undefined) return 'unknown'
    const { namespace, name } = splitKey(key)
    try {
      const live = await this.#deps.client.resource(informer.type).get(name, namespace)
      return live.metadata.uid === reference.uid ? stateOfOwner(live) : 'absent'
    } catch (error) {
      if (isNotServed(error)) return await this.#stateOfUnserved(informer)
      if (isNotFound(error)) return 'absent'
      throw error
    }
  }

  /** An owner goes with its definition. It outlives a version that is retired, and the removal of an APIService. */
  async #stateOfUnserved(informer: Informer<ApiObject>): Promise<OwnerState> {
    if (!this.#lostDefinition.has(informer)) return 'unknown'
    const definitions = this.#deps.client.resource(customResourceDefinitions)
    const recreated = await definitions.get(definitionOf(informer.type), undefined).catch(ifNotFound(undefined))
    return recreated === undefined ? 'absent' : 'unknown'
  }

  async #disown(informer: Informer<ApiObject>, object: ApiObject, uids: readonly string[]): Promise<void> {
    const ownerReferences = (object.metadata.ownerReferences ?? []).filter((one) => !uids.includes(one.uid))
    await this.#patch(informer, object, { ownerReferences: ownerReferences.length === 0 ? null : ownerReferences })
  }

  async #unblock(informer: Informer<ApiObject>, object: ApiObject): Promise<void> {
    await this.#patch(informer, object, { ownerReferences: (object.metadata.ownerReferences ?? []).map((one) => ({ ...one, blockOwnerDeletion: false })) })
  }

  async #removeFinalizer(informer: Informer<ApiObject>, object: ApiObject, finalizer: string): Promise<void> {
    const finalizers = (object.metadata.finalizers ?? []).filter((one) => one !== finalizer)
    await this.#patch(informer, object, { finalizers: finalizers.length === 0 ? null : finalizers })
  }

  async #orphan(informer: Informer<ApiObject>, owner: ApiObject, dependents: readonly Dependent[]): Promise<void> {
    for (const dependent of dependents) {
      const space = dependent.key.indexOf(' ')
      const theirs = this.#followed.get(dependent.key.slice(0, space))?.informer
      const object = theirs?.cache.get(dependent.key.slice(space + 1))
      if (theirs === undefined || object === undefined) continue
      await this.#disown(theirs, object, [owner.metadata.uid ?? '']).catch(ifNotFound(undefined))
    }
    await this.#removeFinalizer(informer, owner, orphanFinalizer)
  }

  async #patch(informer: Informer<ApiObject>, object: ApiObject, metadata: object): Promise<void> {
    const { name = '', namespace, uid, resourceVersion } = object.metadata
    const changed = await this.#deps.client.resource(informer.type).patch(name, namespace, { metadata: { ...metadata, uid, resourceVersion } })
    const isGone = changed.metadata.deletionTimestamp !== undefined && (changed.metadata.finalizers ?? []).length === 0
    if (!isGone) informer.assume(changed)
  }
}

function stateOfOwner(owner: ApiObject): OwnerState {
  return isWaiting(owner.metadata) ? 'waiting' : 'present'
}

/** Owners live in their dependent's namespace, or in none. */
function ownerKey(type: ResourceType, owner: OwnerReference, namespace: string | undefined): string {
  return type.namespaced && namespace !== undefined ? `${namespace}/${owner.name}` : owner.name
}

/** Owners that had to wait for the object and need not any more. */
function unblocked(before: ApiObject, after: ApiObject): readonly OwnerReference[] {
  const blocked = (object: ApiObject): readonly OwnerReference[] => (object.metadata.ownerReferences ?? []).filter((one) => one.blockOwnerDeletion === true)
  return blocked(before).filter((one) => !blocked(after).some((other) => other.uid === one.uid))
}

function needsLook(object: ApiObject): boolean {
  const { deletionTimestamp, finalizers, ownerReferences } = object.metadata
  if ((ownerReferences ?? []).length > 0) return true
  return deletionTimestamp !== undefined && (finalizers ?? []).some((one) => one === foregroundFinalizer || one === orphanFinalizer)
}
