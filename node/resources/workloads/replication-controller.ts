// Replication controllers: what ReplicaSets were before labels could be matched by expressions. Their selector is a plain map.
// Source: API reference, ReplicationController v1.
import { has, isEqual, mapField, numberIn, objectIn, withDefaults, withFields } from '../../objects/access.ts'
import { metadataOf } from '../../objects/encoding.ts'
import { age, containerCells, labelsCell, name } from '../cells.ts'
import { defineKind } from '../kind.ts'
import { templateDefaults } from '../pod/defaults.ts'
import { validatePodTemplate } from '../pod/validate.ts'
import { type Counts, ownerWarnings, reportUnselected, validateCounts, validateLongRunning } from './workload.ts'
import type { ReplicationController, ReplicationControllerStatus } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { StrategyContext } from '../types.ts'

const isEmpty = (map: JsonObject): boolean => Object.keys(map).length === 0

/** Selector and labels that are not given are those of the template. */
function defaults(object: JsonOf<ReplicationController>): JsonObject {
  const labels = objectIn(object, 'spec', 'template', 'metadata', 'labels')
  const labelled = !isEmpty(labels) && isEmpty(objectIn(object, 'metadata', 'labels')) ? withFields(object, { metadata: withFields(metadataOf(object), { labels }) }) : object
  return mapField(templateDefaults(labelled), 'spec', (spec) => {
    const selecting = !isEmpty(labels) && isEmpty(objectIn(spec, 'selector')) ? withFields(spec, { selector: labels }) : spec
    return withDefaults(selecting, { replicas: 1 })
  })
}

const counts: Counts<keyof ReplicationControllerStatus> = {
  all: ['replicas', 'fullyLabeledReplicas', 'readyReplicas', 'availableReplicas', 'observedGeneration'],
  parts: ['fullyLabeledReplicas', 'readyReplicas', 'availableReplicas'],
  ready: 'readyReplicas',
}

function validate(errors: FieldErrors, object: JsonOf<ReplicationController>, old: JsonObject | undefined, { subresource }: StrategyContext): void {
  if (subresource === 'status') return validateCounts(errors, object, old, counts)
  const spec = objectIn(object, 'spec')
  const selector = objectIn(spec, 'selector')
  errors.nonNegative('spec.minReadySeconds', numberIn(spec, 'minReadySeconds'))
  if (isEmpty(selector)) errors.required('spec.selector')
  errors.nonNegative('spec.replicas', numberIn(spec, 'replicas'))
  if (!has(spec, 'template')) {
    errors.required('spec.template')
    return
  }
  const template = objectIn(spec, 'template')
  const labels = objectIn(template, 'metadata', 'labels')
  const isSelected = Object.entries(selector).every(([key, value]) => isEqual(labels[key], value))
  if (!isSelected) reportUnselected(errors, spec)
  validatePodTemplate(errors, template, 'spec.template')
  validateLongRunning(errors, template, 'ReplicationController')
}

export const replicationControllers = defineKind({
  key: '/v1/replicationcontrollers',
  definition: 'io.k8s.api.core.v1.ReplicationController',
  subresources: ['status', 'scale'],
  scale: { specReplicas: '.spec.replicas', statusReplicas: '.status.replicas', selector: '.spec.selector' },
  hasGeneration: true,
  defaultPropagation: 'Orphan',
  defaults,
  validate,
  warnings: ownerWarnings,
  cells: (object, nowMs) => {
    const count = (field: keyof ReplicationControllerStatus): number => numberIn(object, 'status', field) ?? 0
    return [
      name(object), numberIn(object, 'spec', 'replicas') ?? 0, count('replicas'), count('readyReplicas'), age(object, nowMs),
      ...containerCells(objectIn(object, 'spec', 'template', 'spec')), labelsCell(objectIn(object, 'spec', 'selector')),
    ]
  },
  selectable: (object) => ({ 'status.replicas': String(numberIn(object, 'status', 'replicas') ?? 0) }),
})
