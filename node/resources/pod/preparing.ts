// What the server makes of a Pod before it is checked: what a new one gets, and what each way of changing one leaves as it was.
import { timestamp } from '../../base/clock.ts'
import { isEqual, listIn, mapField, mapItems, numberIn, objectIn, stringsIn, withDefaults, withFields } from '../../objects/access.ts'
import { metadataOf } from '../../objects/encoding.ts'
import { specOutline } from '../../objects/pods/outline.ts'
import { qualityOfService } from '../../objects/pods/quality.ts'
import { demanded, preferred } from './placement.ts'
import { withAnnotatedProfiles } from './profiles.ts'
import { resizedSpec } from './resize.ts'
import { completedStatus, withBothAddresses } from './status.ts'
import type { Pod, PodAffinityTerm, PodSpec } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { StrategyContext } from '../types.ts'

type Keyed = JsonOf<Pick<PodAffinityTerm, 'labelSelector' | 'matchLabelKeys' | 'mismatchLabelKeys'>>

/** The selector with the Pod's own values of the labels that the term names by key. */
function withOwnValues(term: Keyed, labels: JsonObject): JsonObject {
  const requirements = (keys: readonly string[], operator: string): readonly JsonObject[] =>
    keys.filter((key) => Object.hasOwn(labels, key)).map((key) => ({ key, operator, values: [labels[key] ?? ''] }))
  const added = [...requirements(stringsIn(term, 'matchLabelKeys'), 'In'), ...requirements(stringsIn(term, 'mismatchLabelKeys'), 'NotIn')]
  if (added.length === 0) return term
  return mapField(term, 'labelSelector', (selector) => withFields(selector, { matchExpressions: [...listIn(selector, 'matchExpressions'), ...added] }))
}

function joinLabelKeys(spec: JsonOf<PodSpec>, labels: JsonObject): JsonOf<PodSpec> {
  const join = (term: JsonObject): JsonObject => withOwnValues(term, labels)
  const joinAll = (terms: JsonObject): JsonObject => mapItems(mapItems(terms, demanded, join), preferred, (one) => mapField(one, 'podAffinityTerm', join))
  const spreading = mapItems(spec, 'topologySpreadConstraints', join)
  return mapField(spreading, 'affinity', (affinity) => mapField(mapField(affinity, 'podAffinity', joinAll), 'podAntiAffinity', joinAll))
}

function firstStatus(spec: JsonOf<PodSpec>, nowMs: number): JsonObject {
  const status = { phase: 'Pending', qosClass: qualityOfService(specOutline(spec)) }
  if (listIn(spec, 'schedulingGates').length === 0) return status
  const gated = {
    type: 'PodScheduled', status: 'False', lastProbeTime: null, lastTransitionTime: timestamp(nowMs),
    reason: 'SchedulingGated', message: 'Scheduling is blocked due to non-empty scheduling gates',
  }
  return { ...status, conditions: [gated] }
}

function prepareNew(pod: JsonOf<Pod>, { nowMs }: StrategyContext): JsonObject {
  const profiled = withAnnotatedProfiles(objectIn(pod, 'spec'), objectIn(pod, 'metadata', 'annotations'))
  const spec = joinLabelKeys(profiled, objectIn(pod, 'metadata', 'labels'))
  return withFields(pod, { metadata: withFields(metadataOf(pod), { generation: 1 }), spec, status: firstStatus(spec, nowMs) })
}

/** The generation counts the changes of the spec. */
function withSpec(pod: JsonOf<Pod>, spec: JsonOf<PodSpec>, old: JsonOf<Pod>): JsonObject {
  if (isEqual(spec, old.spec)) return withFields(pod, { spec })
  const generation = (numberIn(old, 'metadata', 'generation') ?? 0) + 1
  return withFields(pod, { metadata: withFields(metadataOf(pod), { generation }), spec })
}

/** Of what is sent to a subresource for a part of the spec, nothing counts but that part. */
function withSpecOnly(pod: JsonOf<Pod>, spec: JsonOf<PodSpec>, old: JsonOf<Pod>): JsonObject {
  const metadata = withFields(metadataOf(old), { managedFields: metadataOf(pod).managedFields, resourceVersion: undefined })
  return withSpec(withFields(pod, { metadata, status: old.status }), spec, old)
}

/** The Pod as it is to be stored. */
export function preparePod(pod: JsonOf<Pod>, old: JsonOf<Pod> | undefined, context: StrategyContext): JsonObject {
  if (old === undefined) return prepareNew(pod, context)
  const [spec, before] = [objectIn(pod, 'spec'), objectIn(old, 'spec')]
  switch (context.subresource) {
    case 'binding': return pod
    case 'status': return withFields(pod, {
      metadata: withFields(metadataOf(pod), { ownerReferences: metadataOf(old).ownerReferences }),
      status: withBothAddresses(completedStatus(objectIn(pod, 'status'), objectIn(old, 'status'))),
    })
    case 'ephemeralcontainers': return withSpecOnly(pod, withFields(before, { ephemeralContainers: spec.ephemeralContainers }), old)
    case 'resize': return withSpecOnly(pod, resizedSpec(spec, before), old)
    // Admission has filled these in, so the file that a client replaces the Pod with does not have them.
    default: return withSpec(pod, withDefaults(spec, { priority: before.priority, preemptionPolicy: before.preemptionPolicy }), old)
  }
}
