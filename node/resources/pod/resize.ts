// The subresource `resize`: CPU and memory of a Pod and of its containers change while it runs. Here is what a request
// may change and what is wrong with one; whether its Node can do it says admission, and the kubelet does it. Source:
// KEP-1287, KEP-5419.
import {
  has,
  isEqual,
  listIn,
  mapField,
  mapItems,
  objectIn,
  objectsIn,
  stringIn,
  withFields,
} from '../../objects/access.ts'
import { specOutline } from '../../objects/pods/outline.ts'
import { qualityOfService } from '../../objects/pods/quality.ts'
import { isMirrorPod } from '../../objects/pods/references.ts'
import { lastingLists } from './every-container.ts'
import { validatePodSpec } from './validate.ts'
import type { Container, Pod, PodSpec, ResourceRequirements } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

const bounds = ['requests', 'limits'] as const
const namesIn = (spec: JsonOf<PodSpec>, list: (typeof lastingLists)[number]): readonly string[] =>
  objectsIn(spec, list).map((one) => stringIn(one, 'name'))

/**
 * The stored spec with the sizes of the one that was sent. One with other containers is left as it came, to be refused.
 */
export function resizedSpec(sent: JsonOf<PodSpec>, stored: JsonOf<PodSpec>): JsonOf<PodSpec> {
  if (!lastingLists.every((list) => isEqual(namesIn(sent, list), namesIn(stored, list)))) return sent
  const isStated = has(stored, 'resources') || !isEqual(objectIn(sent, 'resources'), {})
  let spec = withFields(stored, { resources: isStated ? sent.resources : undefined })
  for (const list of lastingLists) {
    const wanted = new Map(objectsIn(sent, list).map((container) => [stringIn(container, 'name'), container]))
    spec = mapItems(spec, list, (container) => {
      const { resources, resizePolicy } = wanted.get(stringIn(container, 'name')) ?? container
      return withFields(container, { resources, resizePolicy })
    })
  }
  return spec
}

/** A kubelet that can resize says what each running container has. */
function isResizable(pod: JsonOf<Pod>): boolean {
  const running = objectsIn(pod, 'status', 'containerStatuses').find((status) => has(status, 'state', 'running'))
  return running === undefined || has(running, 'resources')
}

/** Checks a resize. */
export function validateResize(errors: FieldErrors, pod: JsonOf<Pod>, old: JsonOf<Pod>): void {
  // The stored Pod is checked against itself for the faults that it may keep. That it cannot be resized is none of
  // those.
  if (pod === old) return validatePodSpec(errors, pod)
  const [spec, before] = [objectIn(pod, 'spec'), objectIn(old, 'spec')]
  if (isMirrorPod(old)) return errors.forbidden('[]', 'static pods cannot be resized')
  if (stringIn(before, 'os', 'name') === 'windows') return errors.forbidden('[]', 'windows pods cannot be resized')
  validatePodSpec(errors, pod)
  const quality = stringIn(old, 'status', 'qosClass') || qualityOfService(specOutline(before))
  if (quality !== qualityOfService(specOutline(spec)))
    errors.invalid('spec', stringIn(pod, 'status', 'qosClass'), 'Pod QOS Class may not change as a result of resizing')
  if (!isResizable(old)) errors.forbidden('spec', 'Pod running on node without support for resize')
  validatePodLevel(errors, spec, before)
  if (!validateSameContainers(errors, spec, before)) return
  for (const { container, known, path } of [
    ...pairs(spec, before, 'initContainers'),
    ...pairs(spec, before, 'containers'),
  ]) {
    forbidRemoval(errors, container, known, `${path}.resources`, 'resource')
  }
  for (const { container, known } of pairs(spec, before, 'containers')) {
    if (!isEqual(fixedPart(container), fixedPart(known)))
      errors.forbidden('spec', 'only cpu and memory resources are mutable')
  }
  for (const { container, known, path } of pairs(spec, before, 'initContainers')) {
    if (!isEqual(fixedPart(container), fixedPart(known)))
      errors.forbidden(path, 'only cpu and memory resources for init or sidecar containers are mutable')
    const restarts = objectsIn(container, 'resizePolicy').some(
      ({ restartPolicy }) => restartPolicy === 'RestartContainer',
    )
    if (restarts && container.restartPolicy !== 'Always' && !isEqual(container, known)) {
      errors.forbidden(path, 'non-sidecar init containers with a resize policy of RestartContainer cannot be resized')
    }
  }
}

interface Pair {
  readonly container: JsonOf<Container>
  readonly known: JsonOf<Container>
  readonly path: string
}

function pairs(spec: JsonOf<PodSpec>, before: JsonOf<PodSpec>, list: (typeof lastingLists)[number]): readonly Pair[] {
  const stored = objectsIn(before, list)
  return objectsIn(spec, list).map((container, at) => ({
    container,
    known: stored[at] ?? {},
    path: `spec.${list}[${at}]`,
  }))
}

/** Answers whether they are the same. */
function validateSameContainers(errors: FieldErrors, spec: JsonOf<PodSpec>, before: JsonOf<PodSpec>): boolean {
  const found = errors.count()
  for (const list of lastingLists) {
    if (listIn(spec, list).length !== listIn(before, list).length) {
      errors.forbidden(`spec.${list}`, `${list} may not be added or removed on resize`)
      continue
    }
    for (const { container, known, path } of pairs(spec, before, list)) {
      if (container.name !== known.name)
        errors.forbidden(`${path}.name`, `${list} may not be renamed or reordered on resize`)
    }
  }
  return errors.count() === found
}

type Sized = JsonOf<{ readonly resources?: ResourceRequirements | undefined }>

function forbidRemoval(errors: FieldErrors, sized: Sized, known: Sized, path: string, words: string): void {
  for (const bound of bounds) {
    const isKept = Object.keys(objectIn(known, 'resources', bound)).every((name) =>
      has(sized, 'resources', bound, name),
    )
    if (!isKept) errors.forbidden(`${path}.${bound}`, `${words} ${bound} cannot be removed`)
  }
}

/** The resources without the amounts of CPU and memory. */
function fixedResources(resources: JsonOf<ResourceRequirements>): JsonObject {
  const others = (bound: (typeof bounds)[number]): JsonObject =>
    withFields(objectIn(resources, bound), { cpu: undefined, memory: undefined })
  return withFields(resources, { requests: others('requests'), limits: others('limits') })
}

const fixedPart = (container: JsonOf<Container>): JsonObject => mapField(container, 'resources', fixedResources)

function validatePodLevel(errors: FieldErrors, spec: JsonOf<PodSpec>, before: JsonOf<PodSpec>): void {
  const hadAmounts = bounds.some((bound) => has(before, 'resources', bound))
  if (hadAmounts && !has(spec, 'resources'))
    return errors.forbidden('spec.resources', 'pod-level resources cannot be removed')
  forbidRemoval(errors, spec, before, 'spec.resources', 'pod-level resource')
  if (isEqual(fixedResources(objectIn(spec, 'resources')), fixedResources(objectIn(before, 'resources')))) return
  errors.forbidden('spec', 'only cpu and memory resources are mutable at pod-level')
}
