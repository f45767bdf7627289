// Stateful sets: Pods with a number, a name and claims that stay theirs. Source: Kubernetes concepts, StatefulSets.
import { has, isEqual, mapField, mapItems, numberIn, objectIn, objectsIn, stringIn, withDefaults, withFields, withTexts } from '../../objects/access.ts'
import { dnsLabel } from '../../objects/names.ts'
import { age, containerCells, name } from '../cells.ts'
import { checkUnlessEmpty, checkWord } from '../field-checks.ts'
import { defineKind } from '../kind.ts'
import { claimSpecDefaults, templateDefaults } from '../pod/defaults.ts'
import { goStruct } from '../pod/shown.ts'
import { validatePodTemplate } from '../pod/validate.ts'
import { claimSpecWarnings, validateClaimSpec } from '../storage/persistent-volume-claim.ts'
import {
  type Counts, shownSelector, templateWarnings, validateCounts, validateLongRunning, validateSelected, validateSelector,
} from './workload.ts'
import type { StatefulSet, StatefulSetSpec, StatefulSetStatus, StatefulSetUpdateStrategy } from '../../objects/generated/apps-v1.ts'
import type { PersistentVolumeClaim, PodTemplateSpec } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { StrategyContext } from '../types.ts'

function claimDefaults(claim: JsonOf<PersistentVolumeClaim>): JsonObject {
  const typed = withFields(claim, { kind: 'PersistentVolumeClaim', apiVersion: 'v1' })
  const shaped = mapField(typed, 'spec', claimSpecDefaults)
  return withFields(shaped, { status: withTexts(objectIn(shaped, 'status'), { phase: 'Pending' }) })
}

function defaults(set: JsonOf<StatefulSet>): JsonObject {
  return mapField(templateDefaults(set), 'spec', (given) => {
    const spec = withDefaults(given, { replicas: 1, podManagementPolicy: 'OrderedReady', revisionHistoryLimit: 10, updateStrategy: {}, persistentVolumeClaimRetentionPolicy: {} })
    const strategic = mapField(spec, 'updateStrategy', (value) => {
      const strategy = stringIn(value, 'type') === '' ? withDefaults(withFields(value, { type: 'RollingUpdate' }), { rollingUpdate: {} }) : value
      if (stringIn(strategy, 'type') !== 'RollingUpdate') return strategy
      return mapField(strategy, 'rollingUpdate', (rolling) => withDefaults(rolling, { partition: 0 }))
    })
    const retaining = mapField(strategic, 'persistentVolumeClaimRetentionPolicy', (policy) => withTexts(policy, { whenDeleted: 'Retain', whenScaled: 'Retain' }))
    return mapItems(retaining, 'volumeClaimTemplates', claimDefaults)
  })
}

function validateStrategy(errors: FieldErrors, strategy: JsonOf<StatefulSetUpdateStrategy>): void {
  const path = 'spec.updateStrategy'
  const type = stringIn(strategy, 'type')
  const rolling = has(strategy, 'rollingUpdate') ? goStruct(objectIn(strategy, 'rollingUpdate'), { Partition: 0, MaxUnavailable: null }) : null
  if (type === 'RollingUpdate') errors.nonNegative(`${path}.rollingUpdate.partition`, numberIn(strategy, 'rollingUpdate', 'partition'))
  else if (type !== 'OnDelete') errors.invalid(path, { Type: type, RollingUpdate: rolling }, "must be 'RollingUpdate' or 'OnDelete'")
  else if (rolling !== null) errors.invalid(`${path}.rollingUpdate`, rolling, "only allowed for updateStrategy 'RollingUpdate'")
}

const changeable = ['replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy', 'minReadySeconds']
const fixedPart = (spec: JsonOf<StatefulSetSpec>): JsonObject => withFields(spec, Object.fromEntries(changeable.map((field) => [field, undefined])))

/** The template as its Pods will have it: with a volume for each template of claims, and with host names that the controller gives. */
function asInPods(spec: JsonOf<StatefulSetSpec>): JsonOf<PodTemplateSpec> {
  const names = new Set(objectsIn(spec, 'volumeClaimTemplates').map((claim) => stringIn(claim, 'metadata', 'name')))
  const claimed = [...names].map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }))
  return mapField(objectIn(spec, 'template'), 'spec', (pod) => {
    const others = objectsIn(pod, 'volumes').filter((volume) => !names.has(stringIn(volume, 'name')))
    return withFields(pod, { volumes: [...claimed, ...others], hostname: undefined, subdomain: undefined })
  })
}

/** What only a new set is asked, since it is fixed from then on. */
function validateFixed(errors: FieldErrors, spec: JsonOf<StatefulSetSpec>): void {
  for (const [at, claim] of objectsIn(spec, 'volumeClaimTemplates').entries()) {
    validateClaimSpec(errors, objectIn(claim, 'spec'), `spec.volumeClaimTemplates[${at}].spec`)
  }
  checkUnlessEmpty(errors, 'spec.serviceName', stringIn(spec, 'serviceName'), dnsLabel)
}

const counts: Counts<keyof StatefulSetStatus> = {
  all: ['replicas', 'readyReplicas', 'currentReplicas', 'updatedReplicas', 'availableReplicas', 'observedGeneration', 'collisionCount'],
  parts: ['readyReplicas', 'currentReplicas', 'updatedReplicas', 'availableReplicas'],
  ready: 'status.readyReplicas',
}

function validate(errors: FieldErrors, object: JsonOf<StatefulSet>, old: JsonOf<StatefulSet> | undefined, { subresource }: StrategyContext): void {
  if (subresource === 'status') return validateCounts(errors, object, old, counts)
  const spec = objectIn(object, 'spec')
  const policy = stringIn(spec, 'podManagementPolicy')
  if (!['OrderedReady', 'Parallel'].includes(policy)) errors.invalid('spec.podManagementPolicy', policy, "must be 'OrderedReady' or 'Parallel'")
  validateStrategy(errors, objectIn(spec, 'updateStrategy'))
  for (const field of ['whenDeleted', 'whenScaled'] as const) {
    checkWord(errors, `spec.persistentVolumeClaimRetentionPolicy.${field}`, stringIn(spec, 'persistentVolumeClaimRetentionPolicy', field), ['Retain', 'Delete'])
  }
  if (old === undefined) validateFixed(errors, spec)
  errors.nonNegative('spec.replicas', numberIn(spec, 'replicas'))
  errors.nonNegative('spec.minReadySeconds', numberIn(spec, 'minReadySeconds'))
  errors.nonNegative('spec.ordinals.start', numberIn(spec, 'ordinals', 'start'))
  if (!has(spec, 'selector')) errors.required('spec.selector')
  if (validateSelector(errors, spec, 'statefulset')) {
    validateSelected(errors, spec)
    validatePodTemplate(errors, asInPods(spec), 'spec.template')
  } else errors.invalid('spec.selector', shownSelector(spec), '')
  validateLongRunning(errors, objectIn(spec, 'template'), 'StatefulSet')
  // The stored one may be older than one of today's defaults.
  if (old === undefined || isEqual(fixedPart(spec), fixedPart(objectIn(defaults(old), 'spec')))) return
  const listed = changeable.map((field) => `'${field}'`)
  errors.forbidden('spec', `updates to statefulset spec for fields other than ${listed.slice(0, -1).join(', ')} and ${listed.at(-1)} are forbidden`)
}

function warnings(set: JsonOf<StatefulSet>, old: JsonOf<StatefulSet> | undefined): readonly string[] {
  const claims = objectsIn(set, 'spec', 'volumeClaimTemplates')
  const keepsAll = (numberIn(set, 'spec', 'revisionHistoryLimit') ?? 0) < 0
  return [
    ...templateWarnings(set, old),
    ...claims.flatMap((claim, at) => claimSpecWarnings(objectIn(claim, 'spec'), `spec.volumeClaimTemplates[${at}]`)),
    ...(keepsAll ? ['spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended'] : []),
  ]
}

export const statefulSets = defineKind({
  key: 'apps/v1/statefulsets',
  definition: 'io.k8s.api.apps.v1.StatefulSet',
  subresources: ['status', 'scale'],
  scale: { specReplicas: '.spec.replicas', statusReplicas: '.status.replicas', selector: '.spec.selector' },
  // Its name begins the host names of its Pods.
  nameRule: dnsLabel,
  hasGeneration: true,
  defaults,
  prepare: (object, old) => (old === undefined ? mapField(object, 'status', (status) => withDefaults(status, { availableReplicas: 0 })) : object),
  validate,
  warnings,
  cells: (object, nowMs) => [
    name(object), `${numberIn(object, 'status', 'readyReplicas') ?? 0}/${numberIn(object, 'spec', 'replicas') ?? 0}`, age(object, nowMs),
    ...containerCells(objectIn(object, 'spec', 'template', 'spec')),
  ],
})
