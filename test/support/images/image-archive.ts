// An archive that describes images without having any, for tests of who reads the description.
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Json } from '../../../node/objects/json.ts'

/** Writes `archive.tar` and the files in it into a folder, and says where it is. */
export function writeImageArchive(folder: string, files: { readonly [name: string]: unknown }): string {
  const content = join(folder, 'content')
  mkdirSync(content, { recursive: true })
  for (const [name, value] of Object.entries(files)) writeFileSync(join(content, name), JSON.stringify(value))
  const archive = join(folder, 'archive.tar')
  execFileSync('tar', ['-C', content, '-cf', archive, ...Object.keys(files)])
  return archive
}

/** What `docker save` writes of images with these names. */
export const dockerManifest = (...names: readonly string[]): { readonly 'manifest.json': Json } => ({
  'manifest.json': [{ Config: 'c.json', RepoTags: names, Layers: [] }],
})

/** The hash of a blob that is one letter, as often as a hash is long. */
export const blobHash = (letter: string): string => letter.repeat(64)

/** An index in which each image has a digest of one letter. */
export const indexOf = (images: { readonly [name: string]: string }): { readonly 'index.json': Json } => ({
  'index.json': {
    schemaVersion: 2,
    manifests: Object.entries(images).map(([name, letter]) => ({
      mediaType: 'application/x',
      digest: `sha256:${blobHash(letter)}`,
      size: 3,
      annotations: { 'io.containerd.image.name': name, 'org.opencontainers.image.ref.name': '1' },
    })),
  },
})

/**
 * Writes an archive as peers do (ctr images export): blobs first, then descriptions. `more` are further files, in this
 * order.
 */
export function writePeerArchive(
  archive: string,
  images: { readonly [name: string]: string },
  more: { readonly [name: string]: unknown } = {},
): void {
  const content = join(dirname(archive), 'peers-content')
  const blobs = Object.fromEntries(Object.values(images).map((letter) => [`blobs/sha256/${blobHash(letter)}`, 0]))
  const files = {
    ...blobs,
    ...indexOf(images),
    ...dockerManifest(...Object.keys(images)),
    'oci-layout': { imageLayoutVersion: '1.0.0' },
    ...more,
  }
  for (const [name, value] of Object.entries(files)) {
    mkdirSync(dirname(join(content, name)), { recursive: true })
    writeFileSync(join(content, name), JSON.stringify(value))
  }
  execFileSync('tar', [
    '-C',
    content,
    '--format=ustar',
    '--no-recursion',
    '-cf',
    archive,
    'blobs/',
    'blobs/sha256/',
    ...Object.keys(files),
  ])
}
