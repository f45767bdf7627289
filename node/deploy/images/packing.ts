// Makes the documents of an uploaded image from what builders have saved. Of a configuration stays what a container is
// made by: when, where and by which builder it was made would give the same content another digest. Pure.
import { objectIn, stringIn } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import { type Descriptor, fingerprintAnnotation, mediaTypes } from '../../objects/images/documents.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { measureText } from '../../platform/digests.ts'

/** A layer on this machine, not compressed. */
export interface SavedLayer {
  /** Its path, or a function that makes the file: the cluster seldom asks for an unchanged layer. */
  readonly file: string | (() => Promise<string>)
  readonly digest: string
  readonly size: number
  /** The same for layers that differ in time stamps only. */
  readonly fingerprint: string
}

/** The path of a layer's content. */
export const fileOf = async ({ file }: SavedLayer): Promise<string> => (typeof file === 'string' ? file : file())

/** An image for one processor, as a builder has it. */
export interface SavedImage {
  readonly config: Json
  readonly layers: readonly SavedLayer[]
}

/** An image that is ready to be sent. */
export interface PackedImage {
  /** The index first. */
  readonly documents: readonly string[]
  /** By their digests. */
  readonly layers: ReadonlyMap<string, SavedLayer>
  readonly architectures: readonly string[]
  readonly ports: readonly number[]
}

const runtimeFields = [
  'User',
  'ExposedPorts',
  'Env',
  'Entrypoint',
  'Cmd',
  'Volumes',
  'WorkingDir',
  'Labels',
  'StopSignal',
]

const builderLabel = 'io.buildah.version'

/** The processor that an image is for. */
export const architectureOf = ({ config }: SavedImage): string => stringIn(config, 'architecture')

/** One image for all their processors. */
export function packImage(saved: readonly SavedImage[]): PackedImage {
  const images = saved.toSorted((a, b) => architectureOf(a).localeCompare(architectureOf(b), 'en'))
  const variants = images.map(packVariant)
  const contents = images.map((image) => [
    architectureOf(image),
    settingsOf(image),
    image.layers.map(({ fingerprint }) => fingerprint),
  ])
  const index = canonical({
    schemaVersion: 2,
    mediaType: mediaTypes.index,
    manifests: variants.map(({ entry }) => entry),
    annotations: { [fingerprintAnnotation]: measureText(canonical(contents)).digest },
  })
  return {
    documents: [index, ...variants.flatMap(({ documents }) => documents)],
    layers: new Map(images.flatMap(({ layers }) => layers).map((layer) => [layer.digest, layer])),
    architectures: images.map(architectureOf),
    ports: tcpPorts(images),
  }
}

function packVariant(image: SavedImage): { readonly entry: JsonObject; readonly documents: readonly string[] } {
  const platform = { architecture: architectureOf(image), os: stringIn(image.config, 'os') }
  const config = canonical({
    ...platform,
    config: settingsOf(image),
    rootfs: { type: 'layers', diff_ids: image.layers.map(({ digest }) => digest) },
  })
  const manifest = canonical({
    schemaVersion: 2,
    mediaType: mediaTypes.manifest,
    config: descriptorOf(mediaTypes.config, config),
    layers: image.layers.map(({ digest, size }) => ({ mediaType: mediaTypes.layer, digest, size })),
  })
  return { entry: { ...descriptorOf(mediaTypes.manifest, manifest), platform }, documents: [manifest, config] }
}

const descriptorOf = (mediaType: string, text: string): Descriptor => ({ mediaType, ...measureText(text) })

function settingsOf(image: SavedImage): JsonObject {
  const said = objectIn(image.config, 'config')
  const { [builderLabel]: _version, ...labels } = objectIn(said, 'Labels')
  const settings: JsonObject = { ...said, Labels: labels }
  return Object.fromEntries(
    runtimeFields.filter((field) => !isEmpty(settings[field])).map((field) => [field, settings[field]]),
  )
}

/** Builders differ in how they write that there is nothing. */
function isEmpty(value: Json | undefined): boolean {
  if (value === undefined || value === null || value === '') return true
  return typeof value === 'object' && Object.keys(value).length === 0
}

function tcpPorts(images: readonly SavedImage[]): readonly number[] {
  const exposed = images.flatMap(({ config }) => Object.keys(objectIn(config, 'config', 'ExposedPorts')))
  const ports = exposed.filter((port) => /^\d+(\/tcp)?$/.test(port)).map((port) => Number.parseInt(port, 10))
  return [...new Set(ports)].toSorted((a, b) => a - b)
}

/** JSON with the fields of each object in one order. */
function canonical(value: Json): string {
  const sorted = (_key: string, part: Json): Json =>
    isObject(part) ? Object.fromEntries(Object.entries(part).toSorted(([a], [b]) => (a < b ? -1 : 1))) : part
  return JSON.stringify(value, sorted)
}
