// The contract of admission: a plug-in sees what is about to be written, may change it, and may refuse it. Plug-ins are
// files listed in registry.ts. They decide on this peer's copy; what must hold at the write is a condition of the verb.
import type { ObjectRanges } from '../../base/cluster-network.ts'
import type { Release } from '../../base/releases.ts'
import type { User } from '../../identity/users.ts'
import type { RbacSource } from '../../identity/rbac.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { ResourceDefinition } from '../../resources/types.ts'

export interface AdmissionOptions {
  /** Seconds for which Pods tolerate an unreachable or not ready node unless they say otherwise. */
  readonly defaultTolerationSeconds: number
}

export interface AdmissionRequest {
  /** `connect` opens a stream, or repeats a request towards what the object stands for. */
  readonly operation: 'create' | 'update' | 'delete' | 'connect'
  readonly definition: ResourceDefinition
  /** The client's own, when the request is shown in another version. */
  readonly asked?: ResourceDefinition
  readonly subresource: string
  /** What the object is when it is sent to a subresource and not of the resource's own kind. */
  readonly sent?: { readonly group: string; readonly version: string; readonly kind: string }
  readonly namespace: string
  readonly name: string
  readonly user: User
  /** The new object; of a delete the present one. */
  readonly object: JsonObject
  readonly old: JsonObject | undefined
  /** Nothing will be written. */
  readonly dryRun: boolean
  /** Tells the client something besides the answer. */
  readonly warn: (text: string) => void
}

/** What features add to admission. */
export interface AdmissionFeatures {
  /** They see the object as it would be stored, after the built-in plug-ins and before policies and webhooks. */
  readonly judges: readonly AdmissionPlugin[]
  /** Whether a guest may make this change to a PersistentVolume on its node. */
  readonly mayGuestWriteVolume: (volume: JsonObject, old: JsonObject) => boolean
}

export interface AdmissionWorld {
  readonly features: AdmissionFeatures
  readonly options: AdmissionOptions
  readonly rbac: RbacSource
  readonly ranges: ObjectRanges
  /** The release of Kubernetes that the cluster speaks now. */
  release(): Release
  /** The agreed feature level. */
  featureLevel(): number
  /** Whether a Node's machine is a guest of the cluster. */
  isGuest(node: string): boolean
  /** Whether it is a guest that is trusted. */
  readonly isFollower?: ((node: string) => boolean) | undefined
  /** An object as this peer has it, by group, resource, namespace and name. */
  find(group: string, resource: string, namespace: string, name: string): JsonObject | undefined
  /** All objects of a kind, or those in one namespace, as this peer has them. */
  all(group: string, resource: string, namespace?: string): Iterable<JsonObject>
  /** The objects of a kind in a version that is served, in one namespace if it has namespaces; undefined if there is no such kind. */
  ofKind(apiVersion: string, kind: string): { readonly namespaced: boolean; objects(namespace: string): Iterable<JsonObject> } | undefined
  /** The other versions in which the same objects are served. */
  otherVersions(definition: ResourceDefinition): readonly ResourceDefinition[]
  inVersion(object: JsonObject, from: ResourceDefinition, to: ResourceDefinition): Promise<JsonObject>
  suffix(length: number): string
  uid(): string
  /** Resolves once this peer's copy is as new as the cluster's; throws 503 when there is no majority to ask. */
  fresh(): Promise<void>
}

export interface AdmissionPlugin {
  readonly name: string
  /** Whether the plug-in has something to say, decided without looking at the object. */
  handles(request: AdmissionRequest): boolean
  /** The object to write instead. Throws a Status to refuse. */
  admit(request: AdmissionRequest, world: AdmissionWorld): Promise<JsonObject> | JsonObject
}
