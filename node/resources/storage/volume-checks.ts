// What volumes and claims share: ways of access, sizes, modes; checks in the words of the reference server, and cells.
import { has, stringIn, stringsIn, withFields } from '../../objects/access.ts'
import { metadataOf } from '../../objects/encoding.ts'
import { dnsSubdomain } from '../../objects/names.ts'
import { isWholeQuantity, quantity, quantityUnits } from '../../objects/quantity.ts'
import { checkUnlessEmpty, checkWord } from '../field-checks.ts'
import { noEffect } from '../no-effect.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { PersistentVolumeSpec } from '../../objects/generated/core-v1.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

const accessModes: readonly string[] = ['ReadOnlyMany', 'ReadWriteMany', 'ReadWriteOnce', 'ReadWriteOncePod']
const volumeModes: readonly string[] = ['Block', 'Filesystem']
const shortModes: readonly (readonly [string, string])[] = [['ReadWriteOnce', 'RWO'], ['ReadOnlyMany', 'ROX'], ['ReadWriteMany', 'RWX'], ['ReadWriteOncePod', 'RWOP']]

/** The annotation that named the class before there was a field for it. */
export const olderClassAnnotation = 'volume.beta.kubernetes.io/storage-class'

/** Each mode is known, and ReadWriteOncePod stands alone. */
export function validateAccessModes(errors: FieldErrors, modes: readonly string[], path: string): void {
  for (const mode of modes) checkWord(errors, path, mode, accessModes)
  const hasOthers = modes.some((mode) => mode !== 'ReadWriteOncePod' && accessModes.includes(mode))
  if (modes.includes('ReadWriteOncePod') && hasOthers) errors.forbidden(path, 'may not use ReadWriteOncePod with other access modes')
}

/** A size of storage must be above zero. */
export function validateStorageSize(errors: FieldErrors, text: string, path: string): void {
  if (quantity(text).nanos <= 0n) errors.invalid(path, text, 'must be greater than zero')
}

/** A size that a volume has must not be negative. The reference shows it as a number of bytes. */
export function validateStoredSize(errors: FieldErrors, text: string, path: string): void {
  const size = quantity(text)
  // It rounds away from zero.
  if (size.nanos < 0n) errors.invalid(path, -quantityUnits({ ...size, nanos: -size.nanos }), 'must be a valid resource quantity')
}

/** The name of a class, when there is one, and the mode. */
export function validateClassAndMode(errors: FieldErrors, spec: JsonOf<Pick<PersistentVolumeSpec, 'storageClassName' | 'volumeMode'>>, path: string): void {
  checkUnlessEmpty(errors, `${path}.storageClassName`, stringIn(spec, 'storageClassName'), dnsSubdomain)
  checkWord(errors, `${path}.volumeMode`, spec.volumeMode, volumeModes)
}

/** `100m` is a tenth of a byte; whoever writes it means `100M`. */
export function fractionWarnings(text: string, path: string): readonly string[] {
  return text === '' || isWholeQuantity(quantity(text)) ? [] : [`${path}: fractional byte value "${text}" is invalid, must be an integer`]
}

/** For claims and volumes that name their class by the older annotation. */
export function olderClassWarnings(annotations: JsonObject): readonly string[] {
  if (!has(annotations, olderClassAnnotation)) return []
  const path = `metadata.annotations[${olderClassAnnotation}]`
  return [`${path}: deprecated since v1.8; use "storageClassName" attribute instead`, noEffect(path, 'use spec.storageClassName')]
}

/** A new object with the finalizer that keeps it while it is in use. */
export function withProtection(object: JsonObject, finalizer: string): JsonObject {
  const metadata = metadataOf(object)
  const finalizers = stringsIn(metadata, 'finalizers')
  return finalizers.includes(finalizer) ? object : withFields(object, { metadata: withFields(metadata, { finalizers: [...finalizers, finalizer] }) })
}

/** `RWO,ROX`, in the order of the reference. */
export function accessModesCell(from: JsonOf<Pick<PersistentVolumeSpec, 'accessModes'>>): string {
  const modes = stringsIn(from, 'accessModes')
  return shortModes.filter(([mode]) => modes.includes(mode)).map(([, short]) => short).join(',')
}

/** The text there, or `<unset>`. */
export const orUnset = (text: Json | undefined): string => (typeof text === 'string' ? text : '<unset>')
