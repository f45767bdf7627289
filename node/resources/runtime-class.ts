// Runtime classes: names for the container runtime's handlers, with what such Pods cost and which nodes have the handler.
// Source: Kubernetes concepts, Runtime Class; API reference, RuntimeClass v1.
import { isEqual, objectIn, stringIn } from '../objects/access.ts'
import { dnsLabel } from '../objects/names.ts'
import { age, name } from './cells.ts'
import { defineKind } from './kind.ts'
import { validateLabels } from './metadata.ts'
import { validateResources } from './pod/resources.ts'
import { validateTolerations } from './pod/placement.ts'

export const runtimeClasses = defineKind({
  key: 'node.k8s.io/v1/runtimeclasses',
  definition: 'io.k8s.api.node.v1.RuntimeClass',
  createsOnUpdate: true,
  validate: (errors, object, old) => {
    const handler = stringIn(object, 'handler')
    errors.each('handler', handler, dnsLabel(handler))
    // The reference takes the overhead for limits, and says so.
    validateResources(errors, { limits: objectIn(object, 'overhead', 'podFixed') }, 'overhead')
    validateLabels(errors, objectIn(object, 'scheduling', 'nodeSelector'), 'scheduling.nodeSelector')
    validateTolerations(errors, objectIn(object, 'scheduling'), 'scheduling')
    if (old !== undefined && !isEqual(object.handler, old.handler)) errors.invalid('handler', handler, 'field is immutable')
  },
  cells: (object, nowMs) => [name(object), stringIn(object, 'handler'), age(object, nowMs)],
})
