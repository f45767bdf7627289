// Pods: containers that run together on one Node. Admission adds the service account's volume, tolerations and priority;
// the scheduler's binding sets the Node; the kubelet writes the status.
import { isEqual, isTrue, listIn, mapField, mapItems, numberIn, objectIn, objectsIn, stringIn, withDefaults, withFields } from '../../objects/access.ts'
import { metadataOf } from '../../objects/encoding.ts'
import { timestamp } from '../../base/clock.ts'
import { FieldErrors } from '../field-errors.ts'
import { defineKind } from '../kind.ts'
import { profileWarnings, withAnnotatedProfiles } from './apparmor.ts'
import { podCells } from './cells.ts'
import { validateAddedContainer } from './containers.ts'
import { podDefaults, qualityOfService } from './defaults.ts'
import { validatePodSpec, validatePodUpdate } from './validate.ts'
import { validateVolumes } from './volumes.ts'
import type { Container, EphemeralContainer, Pod, PodAffinityTerm, PodSpec } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { StrategyContext } from '../types.ts'

const defaultGraceSeconds = 30

/** Fields of features that are off in release 1.32: they are dropped and not refused. */
function dropDisabled(spec: JsonOf<PodSpec>): JsonOf<PodSpec> {
  let result = withFields(spec, { hostUsers: undefined, resourceClaims: undefined, resources: undefined })
  const strip = (container: JsonOf<Container>): JsonOf<Container> => mapField(withFields(container, { resizePolicy: undefined }), 'resources', (resources) => withFields(resources, { claims: undefined }))
  for (const list of ['containers', 'initContainers', 'ephemeralContainers'] as const) result = mapItems(result, list, strip)
  return result
}

/** Keys of labels whose values the term takes over from the Pod itself. */
function joinLabelKeys(spec: JsonOf<PodSpec>, labels: JsonObject): JsonOf<PodSpec> {
  const join = (term: JsonOf<PodAffinityTerm>): JsonOf<PodAffinityTerm> => {
    const expressions = [...listIn(term, 'labelSelector', 'matchExpressions')]
    for (const [field, operator] of [['matchLabelKeys', 'In'], ['mismatchLabelKeys', 'NotIn']] as const) {
      for (const key of listIn(term, field)) if (typeof key === 'string' && labels[key] !== undefined) expressions.push({ key, operator, values: [labels[key] ?? ''] })
    }
    return expressions.length === 0 ? term : mapField(term, 'labelSelector', (selector) => withFields(selector, { matchExpressions: expressions }))
  }
  return mapField(spec, 'affinity', (affinity) => {
    let result = affinity
    for (const kind of ['podAffinity', 'podAntiAffinity'] as const) {
      result = mapField(result, kind, (value) => {
        const needed = mapItems(value, 'requiredDuringSchedulingIgnoredDuringExecution', join)
        return mapItems(needed, 'preferredDuringSchedulingIgnoredDuringExecution', (preference) => mapField(preference, 'podAffinityTerm', join))
      })
    }
    return result
  })
}

function firstStatus(spec: JsonOf<PodSpec>, nowMs: number): JsonObject {
  const status = { phase: 'Pending', qosClass: qualityOfService(spec) }
  if (listIn(spec, 'schedulingGates').length === 0) return status
  const gated = {
    type: 'PodScheduled', status: 'False', lastProbeTime: null, lastTransitionTime: timestamp(nowMs), reason: 'SchedulingGated', message: 'Scheduling is blocked due to non-empty scheduling gates',
  }
  return { ...status, conditions: [gated] }
}

function prepare(pod: JsonOf<Pod>, old: JsonOf<Pod> | undefined, context: StrategyContext): JsonObject {
  if (old === undefined) {
    const enabled = withAnnotatedProfiles(dropDisabled(objectIn(pod, 'spec')), objectIn(pod, 'metadata', 'annotations'))
    const spec = joinLabelKeys(enabled, objectIn(pod, 'metadata', 'labels'))
    return withFields(pod, { spec, status: firstStatus(spec, context.nowMs) })
  }
  if (context.subresource === 'ephemeralcontainers') {
    const spec = withFields(objectIn(old, 'spec'), { ephemeralContainers: objectIn(pod, 'spec').ephemeralContainers })
    return withFields(pod, { spec, status: old.status, metadata: withFields(metadataOf(old), { managedFields: metadataOf(pod).managedFields }) })
  }
  if (context.subresource === 'status') return pod
  // Admission has filled these in, so the file that a client replaces the Pod with does not have them.
  const { priority, preemptionPolicy } = objectIn(old, 'spec')
  return withFields(pod, { spec: withDefaults(dropDisabled(objectIn(pod, 'spec')), { priority, preemptionPolicy }) })
}

function validate(errors: FieldErrors, pod: JsonOf<Pod>, old: JsonOf<Pod> | undefined, subresource: string): void {
  const spec = objectIn(pod, 'spec')
  if (subresource === 'status' || subresource === 'binding') return
  if (subresource === 'ephemeralcontainers') return validateEphemeral(errors, spec, objectIn(old, 'spec'))
  // An update is refused only for the faults that it brings, and the stored spec brings none.
  if (!isEqual(spec, old?.spec)) validatePodSpec(errors, spec, 'spec', 'pod')
  if (old === undefined) {
    if (objectsIn(spec, 'ephemeralContainers').length > 0) errors.forbidden('spec.ephemeralContainers', 'cannot be set on create')
    const isGated = objectsIn(spec, 'schedulingGates').length > 0
    if (isGated && stringIn(spec, 'nodeName') !== '') errors.forbidden('spec.nodeName', 'cannot be set until all schedulingGates have been cleared')
    return
  }
  validatePodUpdate(errors, pod, old)
}

function validateEphemeral(errors: FieldErrors, spec: JsonOf<PodSpec>, before: JsonOf<PodSpec>): void {
  const given = objectsIn(spec, 'ephemeralContainers')
  const names = new Set([...objectsIn(spec, 'containers'), ...objectsIn(spec, 'initContainers')].map((container) => stringIn(container, 'name')))
  for (const known of objectsIn(before, 'ephemeralContainers')) {
    const now = given.find((container) => stringIn(container, 'name') === stringIn(known, 'name'))
    if (now === undefined) errors.forbidden('spec.ephemeralContainers', `existing ephemeral containers "${stringIn(known, 'name')}" may not be removed\n`)
    else if (!isEqual(now, known)) errors.forbidden('spec.ephemeralContainers', `existing ephemeral containers "${stringIn(known, 'name')}" may not be changed\n`)
  }
  // The volumes were judged when the Pod was made.
  const volumes = validateVolumes(new FieldErrors(), spec, 'spec')
  for (const [at, container] of given.entries()) {
    validateAddedContainer(errors, container, `spec.ephemeralContainers[${at}]`, volumes)
    validateEphemeralContainer(errors, container, `spec.ephemeralContainers[${at}]`, names)
  }
}

const forbiddenForEphemeral: readonly (keyof EphemeralContainer)[] = ['lifecycle', 'livenessProbe', 'ports', 'readinessProbe', 'resizePolicy', 'resources', 'restartPolicy', 'startupProbe']

function validateEphemeralContainer(errors: FieldErrors, container: JsonOf<EphemeralContainer>, path: string, names: Set<string>): void {
  const name = stringIn(container, 'name')
  const target = stringIn(container, 'targetContainerName')
  if (target !== '' && !names.has(target)) errors.notFound(`${path}.targetContainerName`, target)
  for (const field of forbiddenForEphemeral) {
    const value = container[field]
    const isEmpty = value === undefined || (typeof value === 'object' && value !== null && Object.keys(value).length === 0)
    if (!isEmpty) errors.forbidden(`${path}.${field}`, 'cannot be set for an Ephemeral Container')
  }
  if (names.has(name)) errors.duplicate(`${path}.name`, name)
  names.add(name)
}

/** How long the Pod may take to end: nothing of it runs before it has a Node or after it is over. */
function gracePeriodSeconds(pod: JsonOf<Pod>, requested: number | undefined): number {
  const isOver = ['Succeeded', 'Failed'].includes(stringIn(pod, 'status', 'phase'))
  if (stringIn(pod, 'spec', 'nodeName') === '' || isOver) return 0
  const seconds = requested ?? numberIn(pod, 'spec', 'terminationGracePeriodSeconds') ?? defaultGraceSeconds
  return seconds < 0 ? 1 : seconds
}

function selectable(pod: JsonOf<Pod>): { readonly [label: string]: string } {
  const addresses = objectsIn(pod, 'status', 'podIPs').map((entry) => stringIn(entry, 'ip'))
  return {
    'spec.nodeName': stringIn(pod, 'spec', 'nodeName'),
    'spec.host': stringIn(pod, 'spec', 'nodeName'),
    'spec.restartPolicy': stringIn(pod, 'spec', 'restartPolicy'),
    'spec.schedulerName': stringIn(pod, 'spec', 'schedulerName'),
    'spec.serviceAccountName': stringIn(pod, 'spec', 'serviceAccountName'),
    'spec.hostNetwork': String(isTrue(pod, 'spec', 'hostNetwork')),
    'status.phase': stringIn(pod, 'status', 'phase'),
    'status.podIP': addresses[0] ?? stringIn(pod, 'status', 'podIP'),
    'status.podIPs': addresses.join(','),
    'status.nominatedNodeName': stringIn(pod, 'status', 'nominatedNodeName'),
  }
}

function overlapping(texts: readonly string[]): readonly string[] {
  const seen = new Set<string>()
  return texts.filter((text) => {
    const isKnown = seen.has(text)
    seen.add(text)
    return isKnown
  })
}

/** Ports that a container names twice, and profiles in annotations. */
function warnings(pod: JsonOf<Pod>): readonly string[] {
  const texts = [...profileWarnings(objectIn(pod, 'metadata', 'annotations'))]
  for (const [at, container] of objectsIn(pod, 'spec', 'containers').entries()) {
    const ports = objectsIn(container, 'ports').map((port) => `${stringIn(port, 'protocol')}/${numberIn(port, 'containerPort') ?? 0}/${numberIn(port, 'hostPort') ?? 0}`)
    for (const text of new Set(overlapping(ports))) {
      const [first, second] = [ports.indexOf(text), ports.lastIndexOf(text)]
      if (text.endsWith('/0')) texts.push(`spec.containers[${at}].ports[${second}]: duplicate port definition with spec.containers[${at}].ports[${first}]`)
    }
  }
  return texts
}

export const pods = defineKind({
  key: '/v1/pods',
  definition: 'io.k8s.api.core.v1.Pod',
  subresources: ['status', 'ephemeralcontainers'],
  defaults: podDefaults,
  prepare,
  validate: (errors, object, old, context) => validate(errors, object, old, context.subresource),
  warnings,
  cells: podCells,
  selectable,
  gracePeriodSeconds,
})
