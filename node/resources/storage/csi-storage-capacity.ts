// CSI storage capacities: how much room a driver has in a part of the cluster. The scheduler reads them where the driver asks for it.
// Source: API reference, CSIStorageCapacity v1.
import { has, objectIn, stringIn } from '../../objects/access.ts'
import { dnsSubdomain } from '../../objects/names.ts'
import type { CSIStorageCapacity } from '../../objects/generated/storage-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { name } from '../cells.ts'
import { nodeLabelSelectorWarnings } from '../deprecated-labels.ts'
import type { FieldErrors } from '../field-errors.ts'
import { createdAt, defineKind } from '../kind.ts'
import { validateLabelSelector } from '../label-selectors.ts'
import { validateAmount } from '../resource-names.ts'

function validate(errors: FieldErrors, object: JsonOf<CSIStorageCapacity>, old: JsonOf<CSIStorageCapacity> | undefined): void {
  if (has(object, 'nodeTopology')) validateLabelSelector(errors, objectIn(object, 'nodeTopology'), 'nodeTopology')
  const className = stringIn(object, 'storageClassName')
  errors.each('storageClassName', className, dnsSubdomain(className))
  if (has(object, 'capacity')) validateAmount(errors, 'capacity', 'storage', stringIn(object, 'capacity'))
  if (old === undefined) return
  for (const field of ['nodeTopology', 'storageClassName'] as const) errors.immutable(field, object[field], old[field])
}

export const csiStorageCapacities = defineKind({
  key: 'storage.k8s.io/v1/csistoragecapacities',
  definition: 'io.k8s.api.storage.v1.CSIStorageCapacity',
  validate,
  warnings: (object) => nodeLabelSelectorWarnings(objectIn(object, 'nodeTopology'), 'nodeTopology'),
  cells: (object) => [name(object), createdAt(object) ?? null],
})
