// How backups read and add the images that no registry has: the uploaded and the loaded ones.
import type { Descriptor } from '../../objects/images/documents.ts'

/** All that an image consists of. */
export type ImageContent = {
  /** Its index or manifest. */
  readonly root: Descriptor
  /** The root first. */
  readonly documents: readonly Descriptor[]
  readonly layers: readonly Descriptor[]
}

/** The bytes of a document or layer. */
export type BlobSource = (blob: Descriptor) => AsyncIterable<Uint8Array>

/** The images of a cluster, as one full peer reaches them. Names are complete. */
export interface ClusterImages {
  /** The names that this peer holds. It asks no other, and answers none if its container runtime does not answer. */
  heldHere(): Promise<ReadonlySet<string>>
  /** The names that any live full peer holds. */
  held(): Promise<ReadonlySet<string>>
  /** Brings the image to this peer, from which `read` then gives its blobs. */
  contentOf(name: string): Promise<ImageContent>
  readonly read: BlobSource
  /** Adds an image, from a source that verifies digests, and has a second peer take a copy. */
  add(name: string, content: ImageContent, source: BlobSource): Promise<void>
}

/** Loads the code with its first use. */
export type OpenImages = () => Promise<ClusterImages>
