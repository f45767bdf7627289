// What every verb has at hand: storage, time, chance and the view of the world that admission and strategies get.
// It is made once by the server and handed to the verbs; it keeps no state of its own.
import type { Random } from '../../protocol/base/random.ts'
import type { Clock } from '../base/clock.ts'
import type { ObjectRanges } from '../base/cluster-network.ts'
import type { Release } from '../base/releases.ts'
import type { RbacSource } from '../identity/rbac.ts'
import { withFields } from '../objects/access.ts'
import { metadataOf } from '../objects/encoding.ts'
import type { ObjectMeta } from '../objects/generated/meta-v1.ts'
import type { JsonObject } from '../objects/json.ts'
import type { ResourceDefinition, StoredObjects, StrategyContext } from '../resources/types.ts'
import type { AdmissionFeatures, AdmissionOptions, AdmissionWorld } from './admission/types.ts'
import { inVersion } from './conversion-webhook.ts'
import type { ConversionWorld } from './conversion-webhook.ts'
import type { RequestInfo } from './request-info.ts'
import { apiVersionOf } from './storage.ts'
import type { Storage } from './storage.ts'

/** The kinds that are served. */
export interface Kinds {
  readonly all: readonly ResourceDefinition[]
  byResource(group: string, version: string, resource: string): ResourceDefinition | undefined
  /** The kind of a group that stores objects, whatever its version. */
  stored(group: string, resource: string): ResourceDefinition | undefined
  /** Resolves when a request can be answered; undefined when it can be at once. */
  load(info: RequestInfo): Promise<unknown> | undefined
}

/** Ids that nobody can guess, and suffixes for generated names. */
export interface Ids {
  uid(): string
  suffix(length: number): string
}

export interface Rest {
  readonly storage: Storage
  readonly kinds: Kinds
  readonly clock: Clock
  readonly random: Random
  readonly ids: Ids
  readonly rbac: RbacSource
  readonly admission: AdmissionOptions
  readonly admissionFeatures: AdmissionFeatures
  readonly isGuest: IsGuest
  /** Whether such a guest is trusted. Without it none is. */
  readonly isFollower?: IsGuest | undefined
  readonly ranges: ObjectRanges
  /** The release of Kubernetes that the cluster speaks now. */
  readonly release: () => Release
  /** The agreed feature level; above all that there are when absent. */
  readonly featureLevel: () => number
}

/** Whether a Node's machine is a guest of the cluster, by the agreed table. */
export type IsGuest = (node: string) => boolean

/** An object as this peer has it now. */
export function findObject(rest: Pick<Rest, 'storage' | 'kinds'>, group: string, resource: string, namespace: string, name: string): JsonObject | undefined {
  const kind = rest.kinds.stored(group, resource)
  const stored = kind === undefined ? undefined : rest.storage.find(kind, namespace, name)
  return kind === undefined || stored === undefined ? undefined : rest.storage.decode(kind, stored)
}

/** All objects of a kind as this peer has them now. */
export function allObjects(rest: Pick<Rest, 'storage' | 'kinds'>, group: string, resource: string, namespace = ''): Iterable<JsonObject> {
  const kind = rest.kinds.stored(group, resource)
  return kind === undefined ? [] : objectsAs(rest, kind, namespace)
}

/** The same, as one version of the kind shows them. Throws ConversionNeeded. */
function objectsAs({ storage }: Pick<Rest, 'storage'>, kind: ResourceDefinition, namespace: string): Iterable<JsonObject> {
  const { items } = storage.store.range(storage.prefix(kind, namespace))
  // Each write asks for several kinds of which most clusters have none.
  return items.length === 0 ? [] : items.values().map((stored) => storage.decode(kind, stored))
}

/** What webhooks that convert are asked with. */
export const conversionWorld = (rest: Rest): ConversionWorld => ({ findService: (namespace, name) => findObject(rest, '', 'services', namespace, name), uid: () => rest.ids.uid() })

/** What admission may look at. */
export function admissionWorld(rest: Rest): AdmissionWorld {
  return {
    options: rest.admission,
    features: rest.admissionFeatures,
    rbac: rest.rbac,
    ranges: rest.ranges,
    isGuest: rest.isGuest,
    isFollower: rest.isFollower,
    release: rest.release,
    featureLevel: rest.featureLevel,
    find: (group, resource, namespace, name) => findObject(rest, group, resource, namespace, name),
    all: (group, resource, namespace) => allObjects(rest, group, resource, namespace),
    ofKind: (apiVersion, kind) => {
      const found = rest.kinds.all.find((one) => one.kind === kind && apiVersionOf(one) === apiVersion)
      return found === undefined ? undefined : { namespaced: found.namespaced, objects: (namespace) => objectsAs(rest, found, namespace) }
    },
    otherVersions: (definition) => rest.kinds.all.filter((kind) => kind !== definition && rest.storage.prefix(kind, '') === rest.storage.prefix(definition, '')),
    inVersion: (object, from, to) => inVersion(conversionWorld(rest), object, from, to),
    suffix: (length) => rest.ids.suffix(length),
    uid: () => rest.ids.uid(),
    fresh: () => rest.storage.freshForWrite(),
  }
}

/** What a kind's strategy is told of the request; an empty `subresource` is the object itself. */
export function strategyContext(rest: Rest, operation: StrategyContext['operation'], subresource: string): StrategyContext {
  const stored: StoredObjects = {
    find: (group, resource, name) => findObject(rest, group, resource, '', name),
    all: (group, resource) => allObjects(rest, group, resource),
  }
  return { nowMs: rest.clock.wallMs(), operation, subresource, random: rest.ids, ranges: rest.ranges, release: rest.release(), stored }
}

/** A text field of the metadata; empty when absent. */
export function metadataText(object: JsonObject, field: keyof ObjectMeta): string {
  const value = metadataOf(object)[field]
  return typeof value === 'string' ? value : ''
}

/** The object with other metadata; undefined values take a field away. */
export function withMetadata(object: JsonObject, changes: JsonObject): JsonObject {
  return withFields(object, { metadata: withFields(metadataOf(object), changes) })
}
