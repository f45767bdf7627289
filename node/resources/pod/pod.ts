// Pods: containers that run together on one Node. Admission adds the service account's volume, tolerations and priority;
// the scheduler's binding sets the Node; the kubelet writes the status.
import { speaks } from '../../base/releases.ts'
import { isTrue, mapField, numberIn, objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import { name } from '../cells.ts'
import { defineKind } from '../kind.ts'
import { podCells } from './cells.ts'
import { podDefaults } from './defaults.ts'
import { preparePod } from './preparing.ts'
import { validateResize } from './resize.ts'
import { statusWarnings, validateStatus, withBothAddresses } from './status.ts'
import { validateAddedContainers, validatePodUpdate } from './update.ts'
import { validateNewPod } from './validate.ts'
import { nameWarnings, podWarnings } from './warnings.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { StrategyContext } from '../types.ts'

const defaultGraceSeconds = 30

function validate(errors: FieldErrors, pod: JsonOf<Pod>, old: JsonOf<Pod> | undefined, context: StrategyContext): void {
  if (old === undefined) return validateNewPod(errors, pod)
  switch (context.subresource) {
    case 'binding': return
    // An older kubelet knows nothing of these rules.
    case 'status': return speaks(context, '1.36') ? validateStatus(errors, pod, old) : undefined
    case 'ephemeralcontainers': return validateAddedContainers(errors, pod, old)
    case 'resize': return validateResize(errors, pod, old)
    default: return validatePodUpdate(errors, pod, old)
  }
}

/** The spec is spoken of once, when it can still be put right. */
function warnings(pod: JsonOf<Pod>, old: JsonOf<Pod> | undefined): readonly string[] {
  return old === undefined ? [...nameWarnings(name(pod), "the Pod's hostname"), ...podWarnings(pod, '')] : []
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

export const pods = defineKind({
  key: '/v1/pods',
  definition: 'io.k8s.api.core.v1.Pod',
  subresources: ['status', 'ephemeralcontainers', 'resize'],
  defaults: (pod) => podDefaults(mapField(pod, 'status', withBothAddresses)),
  prepare: preparePod,
  validate,
  warnings,
  statusWarnings: (pod) => statusWarnings(objectIn(pod, 'status')),
  cells: podCells,
  selectable,
  gracePeriodSeconds,
})
