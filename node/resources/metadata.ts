// The metadata that every kind has: what a client may set, what is carried over at an update, and what is wrong with it.
// Source: the Kubernetes API reference, ObjectMeta. managedFields are the business of node/objects/managed-fields.ts.
import { timestamp } from '../base/clock.ts'
import { has, isTrue, numberIn, objectIn, objectsIn, stringIn, stringsIn, withFields } from '../objects/access.ts'
import { metadataOf } from '../objects/encoding.ts'
import { foregroundFinalizer, orphanFinalizer } from '../objects/finalizers.ts'
import { labelValueErrors, maskTrailingDash, pathSegment, qualifiedName } from '../objects/names.ts'
import { type FieldErrors, goQuoted } from './field-errors.ts'
import { annotationsMostBytes, findingsMost } from './limits.ts'
import type { OwnerReference } from '../objects/generated/meta-v1.ts'
import type { JsonObject } from '../objects/json.ts'
import type { JsonOf } from '../objects/typed-json.ts'
import type { StrategyContext } from './types.ts'

export type NameRule = (name: string) => readonly string[]

const byteLength = (text: string): number => new TextEncoder().encode(text).length
const suffixLength = 5
const generatedNameMost = 63

/** The metadata of a new object: generated name, id and time; nothing that only the server may set. */
export function prepareNewMetadata(object: JsonObject, hasGeneration: boolean, context: StrategyContext): JsonObject {
  const given = metadataOf(object)
  const prefix = stringIn(given, 'generateName')
  const isNameless = stringIn(given, 'name') === '' && prefix !== ''
  const generated = isNameless ? prefix.slice(0, generatedNameMost - suffixLength) + context.random.suffix(suffixLength) : given.name
  const metadata = withFields(given, {
    name: generated,
    uid: context.random.uid(),
    creationTimestamp: timestamp(context.nowMs),
    deletionTimestamp: undefined,
    deletionGracePeriodSeconds: undefined,
    selfLink: undefined,
    generation: hasGeneration ? 1 : given.generation,
  })
  return withFields(object, { metadata })
}

/** The metadata of an update: what only the server may set comes from the stored object. */
export function prepareUpdatedMetadata(object: JsonObject, old: JsonObject, generation: number | undefined): JsonObject {
  const given = metadataOf(object)
  const before = metadataOf(old)
  const metadata = withFields(given, {
    uid: stringIn(given, 'uid') === '' ? before.uid : given.uid,
    creationTimestamp: before.creationTimestamp,
    deletionTimestamp: before.deletionTimestamp ?? given.deletionTimestamp,
    deletionGracePeriodSeconds: given.deletionGracePeriodSeconds ?? before.deletionGracePeriodSeconds,
    selfLink: undefined,
    generation,
  })
  return withFields(object, { metadata })
}

/** Whether finalizers need a domain in front. */
export type FinalizersAre = 'qualified' | 'plain'

/** Checks the metadata of a new object. */
export function validateMetadata(errors: FieldErrors, object: JsonObject, namespaced: boolean, nameRule: NameRule, path = 'metadata', finalizersAre: FinalizersAre = 'qualified'): void {
  const metadata = metadataOf(object)
  validateNames(errors, object, nameRule, path)
  if (!namespaced && stringIn(metadata, 'namespace') !== '') errors.forbidden(`${path}.namespace`, 'not allowed on this type')
  validateContent(errors, object, path)
  if (finalizersAre === 'qualified') validateDomains(errors, stringsIn(metadata, 'finalizers'), `${path}.finalizers`)
}

function validateNames(errors: FieldErrors, object: JsonObject, nameRule: NameRule, path: string): void {
  const generateName = stringIn(metadataOf(object), 'generateName')
  const name = stringIn(metadataOf(object), 'name')
  if (generateName !== '') errors.each(`${path}.generateName`, generateName, nameRule(maskTrailingDash(generateName)))
  if (name === '') errors.required(`${path}.name`, 'name or generateName is required')
  else errors.each(`${path}.name`, name, nameRule(name))
}

function validateContent(errors: FieldErrors, object: JsonObject, path: string): void {
  const metadata = metadataOf(object)
  errors.nonNegative(`${path}.generation`, numberIn(metadata, 'generation'))
  validateLabels(errors, objectIn(metadata, 'labels'), `${path}.labels`)
  validateAnnotations(errors, objectIn(metadata, 'annotations'), `${path}.annotations`)
  validateOwners(errors, objectsIn(metadata, 'ownerReferences'), `${path}.ownerReferences`)
  validateFinalizers(errors, stringsIn(metadata, 'finalizers'), `${path}.finalizers`)
}

/** Keys and values of labels; the field of all of them is the map. */
export function validateLabels(errors: FieldErrors, labels: JsonObject, path: string): void {
  for (const [key, value] of Object.entries(labels)) {
    errors.each(path, key, qualifiedName(key))
    if (typeof value === 'string') errors.each(path, value, labelValueErrors(value))
  }
}

/** Keys and the size of annotations. Keys are compared without regard to case. */
export function validateAnnotations(errors: FieldErrors, annotations: JsonObject, path: string): void {
  let sizeBytes = 0
  for (const [key, value] of Object.entries(annotations)) {
    errors.each(path, key, qualifiedName(key.toLowerCase()))
    sizeBytes += byteLength(key) + byteLength(String(value))
  }
  if (sizeBytes > annotationsMostBytes) errors.tooManyBytes(path, annotationsMostBytes)
}

function validateOwners(errors: FieldErrors, owners: readonly JsonOf<OwnerReference>[], path: string): void {
  const first = owners.find((owner) => isTrue(owner, 'controller'))
  for (const owner of owners) {
    const apiVersion = stringIn(owner, 'apiVersion')
    if (!/^([^/]*\/)?[^/]+$/.test(apiVersion)) errors.invalid(`${path}.apiVersion`, apiVersion, 'version must not be empty')
    for (const field of ['kind', 'name', 'uid'] as const) {
      if (stringIn(owner, field) === '') errors.invalid(`${path}.${field}`, '', 'must not be empty')
    }
    if (stringIn(owner, 'kind') === 'Event' && apiVersion === 'v1') errors.invalid(path, shownOwner(owner), '/v1, Kind=Event is disallowed from being an owner')
    if (first === undefined || owner === first || !isTrue(owner, 'controller') || errors.count() >= findingsMost) continue
    const message = `Only one reference can have Controller set to true. Found "true" in references for ${ownerName(first)} and ${ownerName(owner)}`
    errors.invalid(path, owners.slice(0, findingsMost).map(shownOwner), message)
  }
}

const ownerName = (owner: JsonOf<OwnerReference>): string => `${stringIn(owner, 'kind')}/${stringIn(owner, 'name')}`

/** With its fields in the reference's order. */
const shownOwner = ({ apiVersion, kind, name, uid, controller, blockOwnerDeletion }: JsonOf<OwnerReference>): JsonObject =>
  ({ apiVersion, kind, name, uid, controller, blockOwnerDeletion })

const standardFinalizers: readonly string[] = ['kubernetes', orphanFinalizer, foregroundFinalizer]

function validateFinalizers(errors: FieldErrors, finalizers: readonly string[], path: string): void {
  for (const finalizer of finalizers) errors.each(path, finalizer, qualifiedName(finalizer))
  if (finalizers.includes(orphanFinalizer) && finalizers.includes(foregroundFinalizer)) {
    errors.invalid(path, finalizers, 'finalizer orphan and foregroundDeletion cannot be both set')
  }
}

/** Whether a finalizer is none of the standard ones and has no domain in front. */
export const lacksDomain = (finalizer: string): boolean => !finalizer.includes('/') && !standardFinalizers.includes(finalizer)

const withoutDomain = 'name is neither a standard finalizer name nor is it fully qualified'

function validateDomains(errors: FieldErrors, finalizers: readonly string[], path: string): void {
  for (const [at, finalizer] of finalizers.entries()) if (lacksDomain(finalizer)) errors.invalid(`${path}[${at}]`, finalizer, withoutDomain)
}

/** A finalizer is a qualified name, and one of the standard ones or with a domain in front. */
export function validateFinalizer(errors: FieldErrors, finalizer: string, path: string, itemPath: string): void {
  errors.each(path, finalizer, qualifiedName(finalizer))
  if (lacksDomain(finalizer)) errors.invalid(itemPath, finalizer, withoutDomain)
}

/** Checks the metadata of an update, and what may not change in it. Without a `nameRule`, names need only be parts of paths. */
export function validateMetadataUpdate(errors: FieldErrors, object: JsonObject, old: JsonObject, nameRule: NameRule | undefined, finalizersAre: FinalizersAre): void {
  const metadata = metadataOf(object)
  const before = metadataOf(old)
  validateNames(errors, object, pathSegment, 'metadata')
  validateContent(errors, object, 'metadata')
  const finalizers = stringsIn(metadata, 'finalizers')
  const known = new Set(stringsIn(before, 'finalizers'))
  const added = finalizers.filter((finalizer) => !known.has(finalizer)).sort()
  if (has(before, 'deletionTimestamp') && added.length > 0) {
    const shown = `[]string{${added.map(goQuoted).join(', ')}}`
    errors.forbidden('metadata.finalizers', `no new finalizers can be added if the object is being deleted, found new finalizers ${shown}`)
  }
  for (const name of ['name', 'namespace', 'uid', 'creationTimestamp', 'deletionTimestamp', 'deletionGracePeriodSeconds'] as const) {
    errors.immutable(`metadata.${name}`, metadata[name], before[name])
  }
  if (nameRule !== undefined) validateNames(errors, object, nameRule, 'metadata')
  if (finalizersAre === 'qualified') validateDomains(errors, finalizers, 'metadata.finalizers')
}
