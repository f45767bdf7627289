// How an image gets into the cluster through the API. `images` is a resource for RBAC, but no object is stored. Below a
// namespace:
//
//   GET  images/platforms          which processors the machines have
//   POST images                    offers an image, again and again until it is kept; the answer says which layers are missing
//   PUT  images/DIGEST?offset=N    a piece of a missing layer, compressed by gzip
//
// Each request is short and may be repeated, so an upload goes on after a lost connection, and with another peer. Pure.
import { imagesResource } from '../../objects/images/reference.ts'

/** The name under which the processors are read. */
export const platformsName = 'platforms'

/** Where images of a namespace are offered. */
export function imagesPath(namespace: string): string {
  const { group, version, resource } = imagesResource
  return `/apis/${group}/${version}/namespaces/${encodeURIComponent(namespace)}/${resource}`
}

/** The answer at `images/platforms`. */
export type Platforms = {
  readonly architectures: readonly string[]
  /** What all nodes declare, for users who may not list them. Absent up to 0.3.0. */
  readonly features?: readonly string[]
}

/** An image without its layers; see node/objects/images/documents.ts. */
export type Offer = { readonly name: string; readonly documents: readonly string[] }

/** A layer that the cluster lacks, and how much of it has arrived. */
export type MissingLayer = { readonly digest: string; readonly offset: number }

/**
 * What has become of an offer. The reference is that of an older image if a workload names one that differs in time
 * stamps only.
 */
export type OfferAnswer =
  | { readonly state: 'missing'; readonly layers: readonly MissingLayer[] }
  | { readonly state: 'working'; readonly step: string }
  | {
      readonly state: 'kept'
      readonly reference: string
      readonly holders: readonly string[]
      readonly warnings: readonly string[]
    }
