// The JSON documents of an uploaded image: an index, and for each processor a manifest and a configuration. Layers are
// not compressed, so a layer has one digest wherever it was built. Whoever gets such documents reads them here, which
// checks that they belong together. Pure.
// Source: OCI image format specification, "Image Index", "Image Manifest" and "Image Configuration".
import { numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../access.ts'
import { isObject } from '../encoding.ts'
import type { Json, JsonObject } from '../json.ts'
import { badImage } from './errors.ts'
import { imageDocumentsChars, imageVariants, variantLayers } from './limits.ts'
import { isDigest } from './reference.ts'

/** What each part of an image is. */
export const mediaTypes = {
  index: 'application/vnd.oci.image.index.v1+json',
  manifest: 'application/vnd.oci.image.manifest.v1+json',
  config: 'application/vnd.oci.image.config.v1+json',
  layer: 'application/vnd.oci.image.layer.v1.tar',
} as const

/** On the index: a hash of all in the image but time stamps, as its sender says. */
export const fingerprintAnnotation = 'dev.shoal.fingerprint'

/** How one document names another, or a layer. */
export type Descriptor = { readonly mediaType: string; readonly digest: string; readonly size: number }

/** The image for one processor. */
export interface Variant {
  readonly architecture: string
  readonly manifest: Descriptor
  readonly config: Descriptor
  readonly layers: readonly Descriptor[]
}

/** What the documents say. */
export interface DescribedImage {
  readonly index: Descriptor
  readonly fingerprint: string
  readonly variants: readonly Variant[]
  /** Those of all variants, each once. */
  readonly layers: readonly Descriptor[]
  /** The texts by their digests, the index first. */
  readonly documents: ReadonlyMap<string, string>
}

/** The digest and the size in bytes of a text. */
export type Measure = (text: string) => Pick<Descriptor, 'digest' | 'size'>

const refused = (reason: string): Error => badImage.make({ reason })

/** Reads the documents, of which the index is the first. Throws badImage. */
export function describeImage(texts: readonly string[], measure: Measure): DescribedImage {
  const [indexText = ''] = texts
  const chars = texts.reduce((sum, text) => sum + text.length, 0)
  if (chars > imageDocumentsChars) throw refused(`its metadata has more than ${imageDocumentsChars} characters`)
  if (texts.length > 1 + 2 * imageVariants) throw refused(`it is for more than ${imageVariants} architectures`)
  const given = new Map(texts.map((text) => [measure(text).digest, text]))
  const index = { mediaType: mediaTypes.index, ...measure(indexText) }
  const documents = new Map<string, string>()
  const read = ({ digest, size }: Descriptor): JsonObject => {
    const text = given.get(digest)
    if (text === undefined || measure(text).size !== size) throw refused(`it lacks the document ${digest}`)
    documents.set(digest, text)
    return parse(text)
  }
  const root = read(index)
  const manifests = objectsIn(root, 'manifests')
  if (manifests.length === 0 || manifests.length > imageVariants)
    throw refused(`its index must have 1 to ${imageVariants} manifests`)
  const variants = manifests.map((entry) => variantOf(entry, read))
  const layers = new Map(variants.flatMap((variant) => variant.layers).map((layer) => [layer.digest, layer]))
  const fingerprint = stringIn(root, 'annotations', fingerprintAnnotation)
  return { index, fingerprint, variants, layers: [...layers.values()], documents }
}

function variantOf(entry: JsonObject, read: (descriptor: Descriptor) => JsonObject): Variant {
  const manifest = descriptorOf(entry, mediaTypes.manifest)
  const described = read(manifest)
  const config = descriptorOf(objectIn(described, 'config'), mediaTypes.config)
  const layers = objectsIn(described, 'layers').map((layer) => descriptorOf(layer, mediaTypes.layer))
  if (layers.length > variantLayers)
    throw refused(`it has ${layers.length} layers, and at most ${variantLayers} can be mounted`)
  const settings = read(config)
  // Runtimes know an image by its configuration: with other layers it would pass for the one whose configuration it
  // has.
  const unpacked = stringsIn(settings, 'rootfs', 'diff_ids')
  if (unpacked.join() !== layers.map(({ digest }) => digest).join())
    throw refused('its configuration and manifest list different layers')
  const architecture = stringIn(settings, 'architecture')
  if (stringIn(settings, 'os') !== 'linux') throw refused('it is not for Linux')
  if (architecture !== stringIn(entry, 'platform', 'architecture'))
    throw refused('its configuration and index specify different architectures')
  return { architecture, manifest, config, layers }
}

function descriptorOf(entry: JsonObject, mediaType: string): Descriptor {
  const digest = stringIn(entry, 'digest')
  const size = numberIn(entry, 'size') ?? -1
  if (stringIn(entry, 'mediaType') !== mediaType) throw refused(`a part of it is not of the type ${mediaType}`)
  if (!isDigest(digest) || !Number.isSafeInteger(size) || size < 0)
    throw refused('a part of it has no SHA-256 digest, or no size')
  return { mediaType, digest, size }
}

function parse(text: string): JsonObject {
  try {
    const value: Json = JSON.parse(text)
    if (isObject(value)) return value
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
  }
  throw refused('one of its documents is not a JSON object')
}
