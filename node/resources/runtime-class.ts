// Runtime classes: names for the container runtime's handlers, with what such Pods cost and which nodes have the handler.
// Source: Kubernetes concepts, Runtime Class; API reference, RuntimeClass v1.
import { objectIn, objectsIn, stringIn } from '../objects/access.ts'
import type { RuntimeClass } from '../objects/generated/node-v1.ts'
import { dnsLabel } from '../objects/names.ts'
import type { JsonOf } from '../objects/typed-json.ts'
import { age, name } from './cells.ts'
import { labelDeprecation } from './deprecated-labels.ts'
import { repetitions } from './field-checks.ts'
import type { FieldErrors } from './field-errors.ts'
import { defineKind } from './kind.ts'
import { validateLabels } from './metadata.ts'
import { validateTolerations } from './pod/placement.ts'
import { validateResources } from './pod/resources.ts'
import { goStruct } from './pod/shown.ts'

function validateScheduling(errors: FieldErrors, object: JsonOf<RuntimeClass>): void {
  validateLabels(errors, objectIn(object, 'scheduling', 'nodeSelector'), 'scheduling.nodeSelector')
  validateTolerations(errors, objectIn(object, 'scheduling'), 'scheduling.tolerations')
  const isRepeated = repetitions()
  for (const [at, toleration] of objectsIn(object, 'scheduling', 'tolerations').entries()) {
    const tolerated = goStruct(toleration, { Key: '', Operator: '', Value: '', Effect: '' })
    if (isRepeated(JSON.stringify(tolerated))) errors.duplicate(`scheduling.tolerations[${at}]`, { ...tolerated, TolerationSeconds: toleration.tolerationSeconds ?? null })
  }
}

function validate(errors: FieldErrors, object: JsonOf<RuntimeClass>, old: JsonOf<RuntimeClass> | undefined): void {
  const handler = stringIn(object, 'handler')
  errors.each('handler', handler, dnsLabel(handler))
  // The reference takes the overhead for limits, and says so.
  validateResources(errors, { limits: objectIn(object, 'overhead', 'podFixed') }, 'overhead')
  validateScheduling(errors, object)
  if (old !== undefined) errors.immutable('handler', handler, stringIn(old, 'handler'))
}

export const runtimeClasses = defineKind({
  key: 'node.k8s.io/v1/runtimeclasses',
  definition: 'io.k8s.api.node.v1.RuntimeClass',
  createsOnUpdate: true,
  validate,
  warnings: (object) => Object.keys(objectIn(object, 'scheduling', 'nodeSelector')).flatMap(labelDeprecation).map((text) => `scheduling.nodeSelector: ${text}`),
  cells: (object, nowMs) => [name(object), stringIn(object, 'handler'), age(object, nowMs)],
})
