// Volumes whose files the kubelet writes from objects and from the Pod itself: what is wrong with one, and which of
// their files would overwrite each other. Source: Kubernetes concepts, Volumes and Projected volumes.
import { has, numberIn, objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import { tokenProjection } from '../../objects/pods/token-projection.ts'
import { goQuoted } from '../field-errors.ts'
import { validateFieldRef, validateResourceFieldRef } from './downward.ts'
import { comparedItemsMost } from './limits.ts'
import { validateFilePath } from './paths.ts'
import type {
  ConfigMapVolumeSource,
  DownwardAPIVolumeFile,
  DownwardAPIVolumeSource,
  KeyToPath,
  ProjectedVolumeSource,
  ServiceAccountTokenProjection,
  Volume,
  VolumeProjection,
} from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

const modeMost = 0o777
const tokenLeastSeconds = 600
const tokenMostSeconds = 2 ** 32

function validateMode(errors: FieldErrors, mode: number | undefined, path: string): void {
  if (mode !== undefined && (mode < 0 || mode > modeMost))
    errors.invalid(path, mode, 'must be a number between 0 and 0777 (octal), both inclusive')
}

function validateKeyedFile(errors: FieldErrors, item: JsonOf<KeyToPath>, path: string): void {
  if (stringIn(item, 'key') === '') errors.required(`${path}.key`)
  validateFilePath(errors, stringIn(item, 'path'), `${path}.path`)
  validateMode(errors, numberIn(item, 'mode'), `${path}.mode`)
}

/** The reference names the list's owner here, not the item. */
function validateDownwardFile(errors: FieldErrors, item: JsonOf<DownwardAPIVolumeFile>, path: string): void {
  validateFilePath(errors, stringIn(item, 'path'), `${path}.path`)
  if (has(item, 'fieldRef')) {
    validateFieldRef(errors, objectIn(item, 'fieldRef'), 'file', `${path}.fieldRef`)
    if (has(item, 'resourceFieldRef'))
      errors.invalid(path, 'resource', 'fieldRef and resourceFieldRef can not be specified simultaneously')
  } else if (has(item, 'resourceFieldRef'))
    validateResourceFieldRef(errors, objectIn(item, 'resourceFieldRef'), 'file', `${path}.resourceFieldRef`)
  else errors.required(path, 'one of fieldRef and resourceFieldRef is required')
  validateMode(errors, numberIn(item, 'mode'), `${path}.mode`)
}

/** Checks the files of a volume of a Secret or a ConfigMap. */
export function validateKeyedVolume(
  errors: FieldErrors,
  source: JsonOf<Pick<ConfigMapVolumeSource, 'defaultMode' | 'items'>>,
  path: string,
): void {
  validateMode(errors, numberIn(source, 'defaultMode'), `${path}.defaultMode`)
  for (const [at, item] of objectsIn(source, 'items').entries()) validateKeyedFile(errors, item, `${path}.items[${at}]`)
}

/** Checks a volume of the Downward API. */
export function validateDownwardVolume(
  errors: FieldErrors,
  source: JsonOf<DownwardAPIVolumeSource>,
  path: string,
): void {
  validateMode(errors, numberIn(source, 'defaultMode'), `${path}.defaultMode`)
  for (const item of objectsIn(source, 'items')) validateDownwardFile(errors, item, path)
}

const projections = ['secret', 'configMap', 'downwardAPI', 'serviceAccountToken'] as const

/** Checks a projected volume. */
export function validateProjected(errors: FieldErrors, volume: JsonOf<ProjectedVolumeSource>, path: string): void {
  if (volume === tokenProjection) return
  validateMode(errors, numberIn(volume, 'defaultMode'), `${path}.defaultMode`)
  const files = new Set<string>()
  const takeFile = (item: JsonObject, shown: string): void => {
    const file = stringIn(item, 'path')
    if (file !== '' && files.has(file)) errors.invalid(path, shown, 'conflicting duplicate paths')
    files.add(file)
  }
  for (const [at, source] of objectsIn(volume, 'sources').entries()) {
    const own = `${path}.sources[${at}]`
    for (const kind of ['secret', 'configMap'] as const) {
      const name = stringIn(source, kind, 'name')
      if (has(source, kind) && name === '') errors.required(`${own}.${kind}.name`)
      for (const [index, item] of objectsIn(source, kind, 'items').entries()) {
        validateKeyedFile(errors, item, `${own}.${kind}.items[${index}]`)
        takeFile(item, name)
      }
    }
    for (const item of objectsIn(source, 'downwardAPI', 'items')) {
      validateDownwardFile(errors, item, `${own}.downwardAPI`)
      takeFile(item, stringIn(item, 'path'))
    }
    if (has(source, 'serviceAccountToken'))
      validateToken(errors, objectIn(source, 'serviceAccountToken'), `${own}.serviceAccountToken`, path)
    if (projections.filter((kind) => has(source, kind)).length > 1)
      errors.forbidden(own, 'may not specify more than 1 volume type per source')
  }
}

function validateToken(
  errors: FieldErrors,
  token: JsonOf<ServiceAccountTokenProjection>,
  path: string,
  volumePath: string,
): void {
  const seconds = numberIn(token, 'expirationSeconds') ?? 0
  if (seconds < tokenLeastSeconds)
    errors.invalid(`${path}.expirationSeconds`, seconds, 'may not specify a duration less than 10 minutes')
  if (seconds > tokenMostSeconds)
    errors.invalid(`${path}.expirationSeconds`, seconds, 'may not specify a duration larger than 2^32 seconds')
  // The reference names the volume here, not the source.
  validateFilePath(errors, stringIn(token, 'path'), `${volumePath}.path`)
}

/** A file of a volume; in a projected one, `origin` says where it comes from. */
interface File {
  readonly path: string
  readonly origin: string
}

const filesOf = (holder: JsonObject, origin: string): readonly File[] =>
  objectsIn(holder, 'items').map((item) => ({ path: stringIn(item, 'path'), origin }))

function projectedFiles(source: JsonOf<VolumeProjection>): readonly File[] {
  if (has(source, 'serviceAccountToken'))
    return [{ path: stringIn(source, 'serviceAccountToken', 'path'), origin: 'ServiceAccountToken' }]
  if (has(source, 'downwardAPI')) return filesOf(objectIn(source, 'downwardAPI'), 'DownwardAPI')
  if (has(source, 'secret'))
    return filesOf(objectIn(source, 'secret'), `Secret ${goQuoted(stringIn(source, 'secret', 'name'))}`)
  return filesOf(objectIn(source, 'configMap'), `ConfigMap ${goQuoted(stringIn(source, 'configMap', 'name'))}`)
}

/** Each pair of files of which one is the other or lies in it, the later one first. */
function* overlaps(given: readonly File[]): Iterable<string> {
  const shown = ({ path, origin }: File): string => (origin === '' ? goQuoted(path) : `${goQuoted(path)} (${origin})`)
  const files = given
    .map((file) => ({ ...file, path: file.path.replace(/(?<!\/)\/+$/, '') }))
    .filter(({ path }) => path !== '')
  const folders = files.map(({ path }) => `${path}/`)
  for (const [at, file] of files.entries()) {
    const own = `${file.path}/`
    for (const [index, earlier] of files.slice(0, Math.min(at, comparedItemsMost)).entries()) {
      const other = folders[index] ?? ''
      if (own.startsWith(other) || other.startsWith(own)) yield `${shown(file)} with ${shown(earlier)}`
    }
  }
}

/** What to tell of a volume whose files get in each other's way, or that has a source without content. */
export function* fileWarnings(volume: JsonOf<Volume>): Iterable<string> {
  if (volume.projected === tokenProjection) return
  const name = (): string => goQuoted(stringIn(volume, 'name'))
  const sources = objectsIn(volume, 'projected', 'sources')
  for (const source of sources)
    if (!projections.some((kind) => has(source, kind))) yield `volume ${name()} (Projected) has no sources provided`
  const [kind, files] = describedFiles(volume)
  for (const pair of overlaps(files)) yield `volume ${name()} (${kind}): overlapping paths: ${pair}`
}

function describedFiles(volume: JsonOf<Volume>): readonly [kind: string, files: readonly File[]] {
  if (has(volume, 'configMap'))
    return [`ConfigMap ${goQuoted(stringIn(volume, 'configMap', 'name'))}`, filesOf(objectIn(volume, 'configMap'), '')]
  if (has(volume, 'secret'))
    return [`Secret ${goQuoted(stringIn(volume, 'secret', 'secretName'))}`, filesOf(objectIn(volume, 'secret'), '')]
  if (has(volume, 'downwardAPI')) return ['DownwardAPI', filesOf(objectIn(volume, 'downwardAPI'), '')]
  return ['Projected', objectsIn(volume, 'projected', 'sources').flatMap(projectedFiles)]
}
