// What the images of this machine have to do with those of others: the ones that no registry has are loaded by hand or
// uploaded, and machines give them to each other.
import type { Readable } from 'node:stream'
import type { DescribedImage, Descriptor } from '../../objects/images/documents.ts'

/** An image that no registry has, and this machine holds. One that was loaded by hand has only its name. */
export type HeldImage = { readonly name: string; readonly fingerprint?: string; readonly layers?: readonly string[] }

/** All of them on one machine. */
export type Holdings = { readonly architecture: string; readonly images: readonly HeldImage[] }

/** The full peers that may hold an uploaded image. */
export interface ImageSources {
  /** The live ones, the likeliest first. */
  candidates(image: string): readonly string[]
  /** The image's documents as a JSON list, or one of its layers. Rejects if the peer does not give it. */
  read(peer: string, image: string, layer?: string): Promise<Readable>
}

/** Puts a layer that this machine lacks into a file, and has checked its digest. */
export type LayerSupply = (layer: Descriptor, file: string) => Promise<void>

/** What the daemon does with them. */
export interface ImageStore {
  holdings(): Promise<Holdings>
  /** The digests of all that the runtime has, of any image. */
  blobs(): Promise<ReadonlySet<string>>
  /** Throws kubeletRefused unless the disk has room for layers of this size. */
  checkRoom(sizeBytes: number): Promise<void>
  /**
   * Takes a copy of an image, from this peer if one is named, unless it is here. Throws peerImageRefused,
   * imageLoadFailed.
   */
  take(image: string, from?: string): Promise<void>
  /** Adds an uploaded image. Throws imageLoadFailed, and what the supply throws. */
  add(reference: string, image: DescribedImage, supply: LayerSupply): Promise<void>
  /** Removes uploaded images that have not been among the named ones for so long. */
  collect(named: ReadonlySet<string>, unusedMs: number): Promise<void>
}

/** Asks a peer also for an image that it has pulled from a registry. */
export interface PulledImageRequest {
  /** That of the asking machine. */
  readonly architecture: string
  /** Of the Pod's Secret (pull-rights.ts); none for an image that all may use. */
  readonly proofs: readonly string[]
}
