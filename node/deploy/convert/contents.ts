// Puts files and variables into ConfigMaps and Secrets. Each is immutable and named by its content, so a change gives
// the Pods a new template, and an earlier revision still finds what it ran with.
import { isUtf8 } from 'node:buffer'
import type { Volume } from '../../objects/generated/core-v1.ts'
import { configMapKey } from '../../objects/names.ts'
import type { Origin, ProjectFile, Service } from '../compose/types.ts'
import type { Converting } from './converting.ts'
import { hashOf, objectName, unlessBlank } from './names.ts'

/** Who needs a ConfigMap or a Secret, and for what. */
export interface Purpose {
  readonly service: Service
  /** Goes into its name. */
  readonly title: string
  readonly origin: Origin
}

type Entries = readonly (readonly [string, Uint8Array])[]

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64')
const utf8 = (bytes: Uint8Array): string => Buffer.from(bytes).toString()
const isText = (bytes: Uint8Array): boolean =>
  isUtf8(bytes) && bytes.every((byte) => byte >= 0x20 || (byte >= 0x09 && byte <= 0x0d))
const encoded = (entries: Entries, encode: typeof utf8): Record<string, string> =>
  Object.fromEntries(entries.map(([key, bytes]) => [key, encode(bytes)]))

/** The key for a path or the name of a variable: itself, if a key may look like that. */
export function keyOf(name: string): string {
  if (configMapKey(name).length === 0) return name
  return `${hashOf(name)}-${name.replaceAll(/[^\w.-]/g, '_').slice(-64)}`
}

function nameOf({ service, title }: Purpose, content: unknown, { name }: Converting): string {
  return `${objectName(`${service.name}-${title}`)}-${hashOf([name, service.name, content])}`
}

/** Adds a Secret, and answers its name. */
export function addSecret(entries: Entries, purpose: Purpose, converting: Converting): string {
  const data = encoded(entries, base64)
  const metadata = converting.metadata(nameOf(purpose, data, converting), purpose.service)
  converting.add({ apiVersion: 'v1', kind: 'Secret', metadata, type: 'Opaque', immutable: true, data }, purpose.origin)
  return metadata.name
}

function addConfigMap(entries: Entries, purpose: Purpose, converting: Converting): string {
  const data = unlessBlank(
    encoded(
      entries.filter(([, bytes]) => isText(bytes)),
      utf8,
    ),
  )
  const binaryData = unlessBlank(
    encoded(
      entries.filter(([, bytes]) => !isText(bytes)),
      base64,
    ),
  )
  const metadata = converting.metadata(nameOf(purpose, [data, binaryData], converting), purpose.service)
  converting.add({ apiVersion: 'v1', kind: 'ConfigMap', metadata, immutable: true, data, binaryData }, purpose.origin)
  return metadata.name
}

/** Whether the file holds a key in PEM. */
export const isPrivateKey = ({ bytes }: ProjectFile): boolean => Buffer.from(bytes).includes('PRIVATE KEY-----')

/** Whether a file is one that people keep to themselves, by its name or its content. */
export function isConfidential(file: ProjectFile): boolean {
  return (
    /(^|[/.])(env|key|p12|pfx|jks|pgpass|netrc|npmrc)(\.\w+)?$|secret|passw|credential|token/i.test(file.path) ||
    isPrivateKey(file)
  )
}

/** The source of a volume that shows the files. */
export function filesVolume(
  files: readonly ProjectFile[],
  isSecret: boolean,
  purpose: Purpose,
  converting: Converting,
): Omit<Volume, 'name'> {
  const entries: Entries = files.map(({ path, bytes }) => [keyOf(path), bytes])
  const items = files.map(({ path, mode }) => ({ key: keyOf(path), path, mode }))
  if (isSecret) return { secret: { secretName: addSecret(entries, purpose, converting), items } }
  return { configMap: { name: addConfigMap(entries, purpose, converting), items } }
}
