// Volume attributes classes: qualities of a volume, such as its speed, that a CSI driver can change while the volume is
// in use. A finalizer keeps a class while claims or volumes name it. Source: Kubernetes API reference,
// VolumeAttributesClass v1; messages are the reference's.
import { objectIn, stringIn } from '../../objects/access.ts'
import type { VolumeAttributesClass } from '../../objects/generated/storage-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { attributesProtection } from '../../objects/volumes/annotations.ts'
import { ownProvisioner } from '../../objects/volumes/classes.ts'
import { age, name } from '../cells.ts'
import type { FieldErrors } from '../field-errors.ts'
import { defineKind } from '../kind.ts'
import { noEffect } from '../no-effect.ts'
import { forbidUpdates, validateMaker, validateParameters } from './class-checks.ts'
import { withProtection } from './volume-checks.ts'

function validate(
  errors: FieldErrors,
  object: JsonOf<VolumeAttributesClass>,
  old: JsonOf<VolumeAttributesClass> | undefined,
): void {
  validateMaker(errors, 'driverName', stringIn(object, 'driverName'))
  const parameters = objectIn(object, 'parameters')
  validateParameters(errors, parameters)
  if (Object.keys(parameters).length === 0) errors.required('parameters', 'must contain at least one key/value pair')
  if (old !== undefined) forbidUpdates(errors, object, old, ['driverName', 'parameters'])
}

export const volumeAttributesClasses = defineKind({
  key: 'storage.k8s.io/v1/volumeattributesclasses',
  definition: 'io.k8s.api.storage.v1.VolumeAttributesClass',
  prepare: (object, old) => (old === undefined ? withProtection(object, attributesProtection) : object),
  validate,
  warnings: ({ driverName }) =>
    driverName === ownProvisioner
      ? [noEffect(`a class for ${ownProvisioner}`, 'its volumes are folders, which have no attributes')]
      : [],
  cells: (object, nowMs) => [name(object), stringIn(object, 'driverName'), age(object, nowMs)],
})
