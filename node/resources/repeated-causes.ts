// Kubernetes runs some checks of an update twice, and so lists their findings twice among the causes of its refusal.
// Its message has each once. This repeats them in the same way; it adds no finding.
import { conventionsOf } from './conventions.ts'
import { findingsMost } from './limits.ts'
import type { JsonObject } from '../objects/json.ts'
import type { FieldError, ResourceDefinition, StrategyContext } from './types.ts'

const textOf = ({ field, detail }: FieldError): string => `${field}: ${detail}`

/** The causes with which an update to `object` is refused for these faults. */
export function causesOfUpdate(
  definition: ResourceDefinition,
  object: JsonObject,
  faults: readonly FieldError[],
  context: StrategyContext,
): readonly FieldError[] {
  if (context.subresource !== '' || 2 * faults.length > findingsMost) return faults
  const { checksMetadataTwice, checksNamesAgain, checksSpecAgain, fieldsCheckedAgain } = conventionsOf(
    definition,
    definition.form !== undefined,
  )
  const isMetadataAgain = ({ field }: FieldError): boolean =>
    checksMetadataTwice &&
    (field.startsWith('metadata.deletion') || (checksNamesAgain && field.startsWith('metadata.finalizers[')))
  const causes = faults.toSpliced(faults.findLastIndex(isMetadataAgain) + 1, 0, ...faults.filter(isMetadataAgain))
  if (checksSpecAgain === 'never') return causes
  const asNew = new Set(definition.validate(object, undefined, context).map(textOf))
  const isAsNew = (fault: FieldError): boolean => asNew.has(textOf(fault))
  const again = faults
    .filter(isAsNew)
    .filter(({ field }) => fieldsCheckedAgain?.test(field) ?? !field.startsWith('metadata.'))
  return causes.toSpliced(checksSpecAgain === 'after' ? causes.length : causes.findLastIndex(isAsNew) + 1, 0, ...again)
}
