// Finds out which parts of an image are in a folder of blobs. A pull fetches only one platform of an index.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseIfIntact } from '../platform/files/damaged.ts'
import { blobPath } from './folders.ts'

interface Descriptor {
  readonly digest: string
  readonly platform?: { readonly os: string; readonly architecture: string; readonly variant?: string }
}

/** An OCI index or manifest. */
interface ImageDocument {
  readonly manifests?: readonly Descriptor[]
  readonly config?: Descriptor
  readonly layers?: readonly Descriptor[]
}

/** The blobs of an image, by digest. */
export interface ImageContent {
  readonly present: readonly string[]
  readonly missing: readonly string[]
  /** Those with all their blobs, such as linux/arm64/v8. An empty string stands for a manifest without an index. */
  readonly platforms: readonly string[]
}

/** Follows the references from an index or manifest. Layers are not read. */
export function contentOf(layout: string, { digest, platform }: Descriptor): ImageContent {
  const fileOf = (blob: string): string => join(layout, blobPath(blob))
  const isPresent = (blob: string): boolean => existsSync(fileOf(blob))
  const document = isPresent(digest) ? parseIfIntact<ImageDocument>(readFileSync(fileOf(digest), 'utf8')) : undefined
  if (document === undefined) return { present: [], missing: [digest], platforms: [] }
  if (document.config === undefined) {
    const parts = (document.manifests ?? []).map((manifest) => contentOf(layout, manifest))
    return {
      present: [digest, ...parts.flatMap(({ present }) => present)],
      missing: parts.flatMap(({ missing }) => missing),
      platforms: parts.flatMap(({ platforms }) => platforms),
    }
  }
  const blobs = [document.config, ...(document.layers ?? [])].map((blob) => blob.digest)
  const missing = blobs.filter((blob) => !isPresent(blob))
  const name = [platform?.os, platform?.architecture, platform?.variant].filter(Boolean).join('/')
  return { present: [digest, ...blobs.filter(isPresent)], missing, platforms: missing.length === 0 ? [name] : [] }
}
