// What the server makes of a Pod before it is checked: what a new one gets, and what each way of changing one leaves as
// it was.
import { timestamp } from '../../base/clock.ts'
import { speaks } from '../../base/releases.ts'
import {
  isEqual,
  listIn,
  mapField,
  mapItems,
  numberIn,
  objectIn,
  stringsIn,
  withDefaults,
  withFields,
} from '../../objects/access.ts'
import { metadataOf } from '../../objects/encoding.ts'
import { specOutline } from '../../objects/pods/outline.ts'
import { qualityOfService } from '../../objects/pods/quality.ts'
import { demanded, preferred } from './placement.ts'
import { withAnnotatedProfiles } from './profiles.ts'
import { resizedSpec } from './resize.ts'
import { completedStatus } from './status.ts'
import type { Pod, PodAffinityTerm, PodSpec } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { StrategyContext } from '../types.ts'

type Keyed = JsonOf<Pick<PodAffinityTerm, 'labelSelector' | 'matchLabelKeys' | 'mismatchLabelKeys'>>

/** The selector with the Pod's own values of the labels that the term names by key. */
function withOwnValues(term: Keyed, labels: JsonObject): JsonObject {
  const requirements = (keys: readonly string[], operator: string): readonly JsonObject[] =>
    keys.filter((key) => Object.hasOwn(labels, key)).map((key) => ({ key, operator, values: [labels[key] ?? ''] }))
  const added = [
    ...requirements(stringsIn(term, 'matchLabelKeys'), 'In'),
    ...requirements(stringsIn(term, 'mismatchLabelKeys'), 'NotIn'),
  ]
  if (added.length === 0) return term
  return mapField(term, 'labelSelector', (selector) =>
    withFields(selector, { matchExpressions: [...listIn(selector, 'matchExpressions'), ...added] }),
  )
}

function joinAffinityKeys(spec: JsonOf<PodSpec>, labels: JsonObject): JsonOf<PodSpec> {
  const join = (term: JsonObject): JsonObject => withOwnValues(term, labels)
  const joinAll = (terms: JsonObject): JsonObject =>
    mapItems(mapItems(terms, demanded, join), preferred, (one) => mapField(one, 'podAffinityTerm', join))
  return mapField(spec, 'affinity', (affinity) =>
    mapField(mapField(affinity, 'podAffinity', joinAll), 'podAntiAffinity', joinAll),
  )
}

function firstStatus(spec: JsonOf<PodSpec>, nowMs: number): JsonObject {
  const status = { phase: 'Pending', qosClass: qualityOfService(specOutline(spec)) }
  if (listIn(spec, 'schedulingGates').length === 0) return status
  const gated = {
    type: 'PodScheduled',
    status: 'False',
    lastProbeTime: null,
    lastTransitionTime: timestamp(nowMs),
    reason: 'SchedulingGated',
    message: 'Scheduling is blocked due to non-empty scheduling gates',
  }
  return { ...status, conditions: [gated] }
}

function prepareNew(pod: JsonOf<Pod>, context: StrategyContext): JsonObject {
  const labels = objectIn(pod, 'metadata', 'labels')
  let spec = joinAffinityKeys(
    withAnnotatedProfiles(objectIn(pod, 'spec'), objectIn(pod, 'metadata', 'annotations')),
    labels,
  )
  if (speaks(context, '1.36'))
    spec = mapItems(spec, 'topologySpreadConstraints', (constraint) => withOwnValues(constraint, labels))
  return withFields(pod, { spec, status: firstStatus(spec, context.nowMs) })
}

/** Of what is sent to a subresource for a part of the spec, nothing counts but that part. */
function withSpecOnly(pod: JsonOf<Pod>, spec: JsonOf<PodSpec>, old: JsonOf<Pod>): JsonObject {
  const metadata = withFields(metadataOf(old), {
    managedFields: metadataOf(pod).managedFields,
    resourceVersion: undefined,
  })
  return withFields(pod, { metadata, spec, status: old.status })
}

function prepareChange(pod: JsonOf<Pod>, old: JsonOf<Pod>, subresource: string): JsonObject {
  const [spec, before] = [objectIn(pod, 'spec'), objectIn(old, 'spec')]
  switch (subresource) {
    case 'status':
      return withFields(pod, {
        metadata: withFields(metadataOf(pod), { ownerReferences: metadataOf(old).ownerReferences }),
        status: completedStatus(objectIn(pod, 'status'), objectIn(old, 'status')),
      })
    case 'ephemeralcontainers':
      return withSpecOnly(pod, withFields(before, { ephemeralContainers: spec.ephemeralContainers }), old)
    case 'resize':
      return withSpecOnly(pod, resizedSpec(spec, before), old)
    // Admission has filled these in, so the file that a client replaces the Pod with does not have them.
    default:
      return withFields(pod, {
        spec: withDefaults(spec, { priority: before.priority, preemptionPolicy: before.preemptionPolicy }),
      })
  }
}

/** The Pod as it is to be stored. Its generation counts the changes of its spec, but for the binding. */
export function preparePod(pod: JsonOf<Pod>, old: JsonOf<Pod> | undefined, context: StrategyContext): JsonObject {
  if (context.subresource === 'binding') return pod
  const prepared = old === undefined ? prepareNew(pod, context) : prepareChange(pod, old, context.subresource)
  if (!speaks(context, '1.36') || isEqual(prepared.spec, old?.spec)) return prepared
  const generation = (numberIn(old, 'metadata', 'generation') ?? 0) + 1
  return withFields(prepared, { metadata: withFields(metadataOf(prepared), { generation }) })
}
