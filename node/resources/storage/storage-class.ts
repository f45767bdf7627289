// Storage classes: ways in which volumes are made. The cluster's own makes folders on the peer where a claim's first Pod runs.
// Source: Kubernetes API reference, StorageClass v1; messages are the reference's.
import { isTrue, listIn, objectIn, objectsIn, stringIn, stringsIn, withDefaults } from '../../objects/access.ts'
import { qualifiedName } from '../../objects/names.ts'
import { isDefaultClass, ownProvisioner } from '../../objects/volumes/classes.ts'
import { age, name } from '../cells.ts'
import { labelDeprecation } from '../deprecated-labels.ts'
import { checkWord, repetitions } from '../field-checks.ts'
import { defineKind } from '../kind.ts'
import { noEffect, unsupported } from '../no-effect.ts'
import { forbidUpdates, validateMaker, validateParameters } from './class-checks.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { TopologySelectorTerm } from '../../objects/generated/core-v1.ts'
import type { StorageClass } from '../../objects/generated/storage-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

/** The provisioner of classes whose volumes people make. */
const noProvisioner = 'kubernetes.io/no-provisioner'

function validateTopology(errors: FieldErrors, term: JsonOf<TopologySelectorTerm>, path: string): void {
  const isKeyRepeated = repetitions()
  for (const [at, expression] of objectsIn(term, 'matchLabelExpressions').entries()) {
    const own = `${path}[${at}]`
    const key = stringIn(expression, 'key')
    const values = stringsIn(expression, 'values')
    if (values.length === 0) errors.required(`${own}.values`)
    const isValueRepeated = repetitions()
    for (const [index, value] of values.entries()) if (isValueRepeated(value)) errors.duplicate(`${own}.values[${index}]`, value)
    errors.each(`${own}.key`, key, qualifiedName(key))
    if (isKeyRepeated(key)) errors.duplicate(`${own}.key`, key)
  }
}

/** The same for terms that say the same in another order. */
function meaningOf(term: JsonOf<TopologySelectorTerm>): string {
  const expressions = objectsIn(term, 'matchLabelExpressions').map((one) => JSON.stringify([one.key, stringsIn(one, 'values').toSorted()]))
  return expressions.sort().join()
}

function validate(errors: FieldErrors, object: JsonOf<StorageClass>, old: JsonOf<StorageClass> | undefined): void {
  validateMaker(errors, 'provisioner', stringIn(object, 'provisioner'))
  validateParameters(errors, objectIn(object, 'parameters'))
  if (object.reclaimPolicy !== '') checkWord(errors, 'reclaimPolicy', object.reclaimPolicy, ['Delete', 'Retain'])
  checkWord(errors, 'volumeBindingMode', object.volumeBindingMode, ['Immediate', 'WaitForFirstConsumer'])
  const isRepeated = repetitions()
  for (const [at, term] of objectsIn(object, 'allowedTopologies').entries()) {
    const path = `allowedTopologies[${at}].matchLabelExpressions`
    validateTopology(errors, term, path)
    if (meaningOf(term) === '' || isRepeated(meaningOf(term))) errors.duplicate(path, '')
  }
  if (old === undefined) return
  forbidUpdates(errors, object, old, ['parameters', 'provisioner', 'reclaimPolicy'])
  errors.immutable('volumeBindingMode', object.volumeBindingMode, old.volumeBindingMode)
}

function warnings(object: JsonOf<StorageClass>): readonly string[] {
  const texts = objectsIn(object, 'allowedTopologies').flatMap((term, at) => objectsIn(term, 'matchLabelExpressions').flatMap((expression, index) =>
    labelDeprecation(stringIn(expression, 'key')).map((text) => `allowedTopologies[${at}].matchLabelExpressions[${index}].key: ${text}`)))
  const provisioner = stringIn(object, 'provisioner')
  if (provisioner.startsWith('kubernetes.io/') && provisioner !== noProvisioner) texts.push(unsupported(`provisioner ${provisioner}`, 'name the CSI driver that has taken its place'))
  if (provisioner !== ownProvisioner) return texts
  if (listIn(object, 'mountOptions').length > 0) texts.push(noEffect('mountOptions', `a volume of ${ownProvisioner} is a folder, which is not mounted`))
  return texts
}

export const storageClasses = defineKind({
  key: 'storage.k8s.io/v1/storageclasses',
  definition: 'io.k8s.api.storage.v1.StorageClass',
  defaults: (object) => withDefaults(object, { reclaimPolicy: 'Delete', volumeBindingMode: 'Immediate' }),
  validate,
  warnings,
  cells: (object, nowMs) => [
    `${name(object)}${isDefaultClass(objectIn(object, 'metadata', 'annotations')) ? ' (default)' : ''}`,
    stringIn(object, 'provisioner'), stringIn(object, 'reclaimPolicy'), stringIn(object, 'volumeBindingMode'), isTrue(object, 'allowVolumeExpansion'), age(object, nowMs),
  ],
})
