// Deployments: how many Pods of a template there should be, and how a change of the template is rolled out.
import { has, mapField, numberIn, objectIn, stringIn, valueIn, withDefaults } from '../../objects/access.ts'
import { age, containerCells, name, selectorCell } from '../cells.ts'
import { defineKind } from '../kind.ts'
import { templateDefaults } from '../pod/defaults.ts'
import { type Counts, isZero, ownerWarnings, shownStrategy, validateAtMostAll, validateCounts, validateIntOrPercent, validateReplicated, validateSelectorKept } from './workload.ts'
import type { Deployment, DeploymentStatus, DeploymentStrategy } from '../../objects/generated/apps-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { StrategyContext } from '../types.ts'

function defaults(deployment: JsonOf<Deployment>): JsonObject {
  return mapField(templateDefaults(deployment), 'spec', (given) => {
    const spec = withDefaults(given, { replicas: 1, revisionHistoryLimit: 10, progressDeadlineSeconds: 600, strategy: {} })
    return mapField(spec, 'strategy', (value) => {
      const strategy = withDefaults(value, { type: 'RollingUpdate' })
      if (stringIn(strategy, 'type') !== 'RollingUpdate') return strategy
      return mapField(withDefaults(strategy, { rollingUpdate: {} }), 'rollingUpdate', (rolling) => withDefaults(rolling, { maxUnavailable: '25%', maxSurge: '25%' }))
    })
  })
}

function validateStrategy(errors: FieldErrors, strategy: JsonOf<DeploymentStrategy>): void {
  const type = stringIn(strategy, 'type')
  const path = 'spec.strategy.rollingUpdate'
  if (type === 'Recreate') {
    if (has(strategy, 'rollingUpdate')) errors.forbidden(path, "may not be specified when strategy `type` is 'Recreate'")
    return
  }
  if (type !== 'RollingUpdate') return errors.notSupported('spec.strategy', shownStrategy(strategy), ['Recreate', 'RollingUpdate'])
  const { maxUnavailable, maxSurge } = objectIn(strategy, 'rollingUpdate')
  validateIntOrPercent(errors, maxUnavailable, `${path}.maxUnavailable`)
  validateIntOrPercent(errors, maxSurge, `${path}.maxSurge`)
  if (isZero(maxUnavailable) && isZero(maxSurge)) errors.invalid(`${path}.maxUnavailable`, maxUnavailable, 'may not be 0 when `maxSurge` is 0')
  validateAtMostAll(errors, maxUnavailable, `${path}.maxUnavailable`)
}

const counts: Counts<keyof DeploymentStatus> = {
  all: ['observedGeneration', 'replicas', 'updatedReplicas', 'readyReplicas', 'availableReplicas', 'unavailableReplicas', 'terminatingReplicas', 'collisionCount'],
  parts: ['updatedReplicas', 'readyReplicas', 'availableReplicas'],
  ready: 'readyReplicas',
}

function validate(errors: FieldErrors, object: JsonOf<Deployment>, old: JsonOf<Deployment> | undefined, { subresource }: StrategyContext): void {
  if (subresource === 'status') return validateCounts(errors, object, old, counts)
  const spec = objectIn(object, 'spec')
  errors.nonNegative('spec.replicas', numberIn(spec, 'replicas'))
  validateReplicated(errors, spec)
  validateStrategy(errors, objectIn(spec, 'strategy'))
  const minReady = numberIn(spec, 'minReadySeconds') ?? 0
  errors.nonNegative('spec.minReadySeconds', minReady)
  errors.nonNegative('spec.revisionHistoryLimit', numberIn(spec, 'revisionHistoryLimit'))
  const deadline = numberIn(spec, 'progressDeadlineSeconds')
  errors.nonNegative('spec.progressDeadlineSeconds', deadline)
  if (deadline !== undefined && deadline <= minReady) errors.invalid('spec.progressDeadlineSeconds', deadline, 'must be greater than minReadySeconds')
  if (old !== undefined) validateSelectorKept(errors, spec, objectIn(old, 'spec'))
}

export const deployments = defineKind({
  key: 'apps/v1/deployments',
  definition: 'io.k8s.api.apps.v1.Deployment',
  subresources: ['status', 'scale'],
  scale: { specReplicas: '.spec.replicas', statusReplicas: '.status.replicas', selector: '.spec.selector' },
  hasGeneration: true,
  countsAnnotations: true,
  defaults,
  validate,
  warnings: ownerWarnings,
  cells: (object, nowMs) => {
    const count = (field: keyof DeploymentStatus): number => numberIn(object, 'status', field) ?? 0
    const ready = `${count('readyReplicas')}/${numberIn(object, 'spec', 'replicas') ?? 0}`
    return [name(object), ready, count('updatedReplicas'), count('availableReplicas'), age(object, nowMs), ...containerCells(objectIn(object, 'spec', 'template', 'spec')), selectorCell(valueIn(object, 'spec', 'selector'))]
  },
})
