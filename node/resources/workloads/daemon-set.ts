// Daemon sets: one Pod on every node that fits. Source: Kubernetes concepts, DaemonSet.
import { has, isEqual, mapField, numberIn, objectIn, stringIn, valueIn, withDefaults, withFields, withTexts } from '../../objects/access.ts'
import { metadataOf } from '../../objects/encoding.ts'
import { age, containerCells, labelsCell, name, selectorCell } from '../cells.ts'
import { defineKind } from '../kind.ts'
import { templateDefaults } from '../pod/defaults.ts'
import { validatePodTemplate } from '../pod/validate.ts'
import {
  type Counts, isZero, shownStrategy, templateWarnings, validateAtMostAll, validateCounts, validateIntOrPercent, validateLongRunning, validateSelected,
  validateSelector, validateSelectorKept,
} from './workload.ts'
import type { DaemonSet, DaemonSetStatus, DaemonSetUpdateStrategy } from '../../objects/generated/apps-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { StrategyContext } from '../types.ts'

const generationKey = 'deprecated.daemonset.template.generation'

function withGeneration(set: JsonOf<DaemonSet>, count: string): JsonOf<DaemonSet> {
  const annotations = { ...objectIn(set, 'metadata', 'annotations'), [generationKey]: count }
  return withFields(set, { metadata: withFields(metadataOf(set), { annotations }) })
}

function defaults(set: JsonOf<DaemonSet>): JsonObject {
  // As a default, the annotation belongs to whoever writes the set.
  const counted = has(set, 'metadata', 'annotations', generationKey) ? set : withGeneration(set, '0')
  return mapField(templateDefaults(counted), 'spec', (given) => {
    const spec = withDefaults(given, { revisionHistoryLimit: 10, updateStrategy: {} })
    return mapField(spec, 'updateStrategy', (value) => {
      const strategy = withTexts(value, { type: 'RollingUpdate' })
      if (stringIn(strategy, 'type') !== 'RollingUpdate') return strategy
      return mapField(withDefaults(strategy, { rollingUpdate: {} }), 'rollingUpdate', (rolling) => withDefaults(rolling, { maxUnavailable: 1, maxSurge: 0 }))
    })
  })
}

/** Counts changes of the template in the annotation that old clients read. A new set may begin at any count. */
function prepare(set: JsonOf<DaemonSet>, old: JsonOf<DaemonSet> | undefined): JsonObject {
  const stated = Number(stringIn(old ?? set, 'metadata', 'annotations', generationKey))
  const before = Number.isSafeInteger(stated) ? stated : 0
  const isChanged = old !== undefined && !isEqual(valueIn(set, 'spec', 'template'), valueIn(templateDefaults(old), 'spec', 'template'))
  return withGeneration(set, String(Math.max(1, before + (isChanged ? 1 : 0))))
}

function validateStrategy(errors: FieldErrors, strategy: JsonOf<DaemonSetUpdateStrategy>): void {
  const type = stringIn(strategy, 'type')
  if (type === 'OnDelete') return
  if (type !== 'RollingUpdate') return errors.notSupported('spec.updateStrategy', shownStrategy(strategy), ['RollingUpdate', 'OnDelete'])
  const path = 'spec.updateStrategy.rollingUpdate'
  const rolling = objectIn(strategy, 'rollingUpdate')
  const fields = ['maxUnavailable', 'maxSurge'] as const
  for (const field of fields) validateIntOrPercent(errors, rolling[field], `${path}.${field}`)
  for (const field of fields) validateAtMostAll(errors, rolling[field], `${path}.${field}`)
  const given = fields.filter((field) => !isZero(rolling[field]))
  if (given.length === 0) errors.required(`${path}.maxUnavailable`, 'cannot be 0 when maxSurge is 0')
  if (given.length === 2) errors.invalid(`${path}.maxSurge`, rolling.maxSurge, 'may not be set when maxUnavailable is non-zero')
}

const counts: Counts<keyof DaemonSetStatus> = {
  all: [
    'currentNumberScheduled', 'numberMisscheduled', 'desiredNumberScheduled', 'numberReady', 'observedGeneration', 'updatedNumberScheduled',
    'numberAvailable', 'numberUnavailable', 'collisionCount',
  ],
}

function validate(errors: FieldErrors, object: JsonOf<DaemonSet>, old: JsonOf<DaemonSet> | undefined, { subresource }: StrategyContext): void {
  if (subresource === 'status') return validateCounts(errors, object, old, counts)
  const spec = objectIn(object, 'spec')
  if (old !== undefined) validateSelectorKept(errors, spec, objectIn(old, 'spec'))
  if (validateSelector(errors, spec, 'daemonset')) validateSelected(errors, spec)
  validatePodTemplate(errors, objectIn(spec, 'template'), 'spec.template')
  validateLongRunning(errors, objectIn(spec, 'template'), 'DaemonSet')
  errors.nonNegative('spec.minReadySeconds', numberIn(spec, 'minReadySeconds'))
  validateStrategy(errors, objectIn(spec, 'updateStrategy'))
  errors.nonNegative('spec.revisionHistoryLimit', numberIn(spec, 'revisionHistoryLimit'))
}

export const daemonSets = defineKind({
  key: 'apps/v1/daemonsets',
  definition: 'io.k8s.api.apps.v1.DaemonSet',
  subresources: ['status'],
  hasGeneration: true,
  defaults,
  prepare: (object, old, context) => (context.subresource === 'status' ? object : prepare(object, old)),
  validate,
  warnings: templateWarnings,
  cells: (object, nowMs) => {
    const count = (field: keyof DaemonSetStatus): number => numberIn(object, 'status', field) ?? 0
    return [
      name(object), count('desiredNumberScheduled'), count('currentNumberScheduled'), count('numberReady'), count('updatedNumberScheduled'), count('numberAvailable'),
      labelsCell(valueIn(object, 'spec', 'template', 'spec', 'nodeSelector')), age(object, nowMs), ...containerCells(objectIn(object, 'spec', 'template', 'spec')), selectorCell(valueIn(object, 'spec', 'selector')),
    ]
  },
})
