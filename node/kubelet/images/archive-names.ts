// Under which names an archive's images can be used. An OCI layout says it in index.json, what `docker save` of older
// versions writes in manifest.json; where both are the runtime reads the first, and so does this.
// Source: OCI image layout specification, "index.json"; containerd, images/archive.
import { objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { runCommand } from '../../platform/processes.ts'
import { imageLoadFailed } from '../errors.ts'

/** The names in an archive's descriptions, as it has them; undefined when these are none of an image archive. Pure. */
export function namesIn(index: Json | undefined, manifest: Json | undefined): readonly string[] | undefined {
  if (index !== undefined && isObject(index) && Array.isArray(index['manifests'])) {
    const named = objectsIn(index, 'manifests').map((one) => {
      const annotations = objectIn(one, 'annotations')
      return (
        stringIn(annotations, 'io.containerd.image.name') || stringIn(annotations, 'org.opencontainers.image.ref.name')
      )
    })
    // A tag alone names no image: the runtime would make a name of today's date.
    return named.filter((name) => /[/:@]/.test(name))
  }
  if (!Array.isArray(manifest)) return undefined
  return manifest.filter((one): one is JsonObject => isObject(one)).flatMap((one) => stringsIn(one, 'RepoTags'))
}

/**
 * The names of the images in an archive on disk, which refusals may call by another name. Throws imageLoadFailed when
 * it is none, or names no image.
 */
export async function archiveNames(archive: string, shown = archive): Promise<readonly string[]> {
  const names = namesIn(await read(archive, 'index.json'), await read(archive, 'manifest.json'))
  if (names === undefined)
    throw imageLoadFailed.make({
      archive: shown,
      reason: 'it has neither the index.json nor the manifest.json of an image archive',
    })
  if (names.length === 0)
    throw imageLoadFailed.make({
      archive: shown,
      reason:
        'its image has no name. Include one when you save it: `docker save app:1`, `skopeo copy … oci-archive:app.tar:app:1`',
    })
  // `ctr` gets the names as arguments.
  const optionLike = names.find((name) => name.startsWith('-'))
  if (optionLike !== undefined)
    throw imageLoadFailed.make({ archive: shown, reason: `${JSON.stringify(optionLike)} is not a valid image name` })
  return names
}

async function read(archive: string, name: string): Promise<Json | undefined> {
  // Folders are packed with ./ before the names. That one of both is not there makes tar fail, and says nothing.
  const { stdout } = await runCommand('tar', ['-xOf', archive, name, `./${name}`])
  try {
    const value: Json = JSON.parse(stdout)
    return value
  } catch {
    return undefined
  }
}
