// Workloads of a backup that are pinned to a node by its name. A new cluster may have no node of that name, so a
// restore names such workloads, or pins them to the node that the user has chosen instead. Pure.
import { mapField, mapItems, objectIn, objectsIn, stringIn, stringsIn, withFields } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { hostnameLabel } from '../../objects/volumes/annotations.ts'

const inTemplate = ['spec', 'template', 'spec']
/** Where each resource has the spec of its Pods. */
const podSpecPaths = new Map([
  ['core/pods', ['spec']],
  ['batch/cronjobs', ['spec', 'jobTemplate', ...inTemplate]],
  ...['apps/deployments', 'apps/statefulsets', 'apps/daemonsets', 'apps/replicasets', 'batch/jobs'].map(
    (resource): [string, string[]] => [resource, inTemplate],
  ),
])
const affinityPath = ['affinity', 'nodeAffinity', 'requiredDuringSchedulingIgnoredDuringExecution']

const at = (object: JsonObject, path: readonly string[]): JsonObject =>
  path.reduce((inner: JsonObject, name) => objectIn(inner, name), object)

function mapAt(object: JsonObject, path: readonly string[], change: (value: JsonObject) => JsonObject): JsonObject {
  const [name, ...rest] = path
  return name === undefined ? change(object) : mapField(object, name, (inner) => mapAt(inner, rest, change))
}

/** Whether objects of this resource run Pods. */
export const hasPodSpec = (resource: string): boolean => podSpecPaths.has(resource)

/** The spec of the object's Pods. The node that a Pod was scheduled to is no pin: it is restored without that. */
function podSpecOf(resource: string, object: JsonObject): JsonObject {
  const spec = at(object, podSpecPaths.get(resource) ?? [])
  return resource === 'core/pods' ? withFields(spec, { nodeName: undefined }) : spec
}

/** The claims that the object's Pods mount. */
export const claimNamesOf = (resource: string, object: JsonObject): readonly string[] =>
  objectsIn(podSpecOf(resource, object), 'volumes')
    .map((volume) => stringIn(volume, 'persistentVolumeClaim', 'claimName'))
    .filter((name) => name !== '')

const namesNodes = (requirement: JsonObject): boolean =>
  requirement['key'] === hostnameLabel && requirement['operator'] === 'In'

/** The nodes of which the object's Pods need one; empty if they may run on a node of any name. */
export function pinsOf(resource: string, object: JsonObject): readonly string[] {
  const spec = podSpecOf(resource, object)
  const named = stringIn(spec, 'nodeName') || stringIn(spec, 'nodeSelector', hostnameLabel)
  if (named !== '') return [named]
  // One term is enough for a node, and all requirements of that term must hold.
  const terms = objectsIn(at(spec, affinityPath), 'nodeSelectorTerms')
  const pins = terms.map((term) => stringsIn(objectsIn(term, 'matchExpressions').find(namesNodes), 'values'))
  return pins.some((names) => names.length === 0) ? [] : [...new Set(pins.flat())]
}

/** The object with each node that its Pods are pinned to replaced by what `next` makes of it. */
export function repinned(resource: string, object: JsonObject, next: (node: string) => string): JsonObject {
  const path = podSpecPaths.get(resource)
  if (path === undefined || pinsOf(resource, object).every((node) => next(node) === node)) return object
  const replaced = (holder: JsonObject, field: string): JsonObject =>
    stringIn(holder, field) === '' ? holder : withFields(holder, { [field]: next(stringIn(holder, field)) })
  const requirement = (one: JsonObject): JsonObject =>
    namesNodes(one) ? withFields(one, { values: [...new Set(stringsIn(one, 'values').map(next))] }) : one
  const terms = (selector: JsonObject): JsonObject =>
    mapItems(selector, 'nodeSelectorTerms', (term) => mapItems(term, 'matchExpressions', requirement))
  return mapAt(object, path, (spec) => {
    const selecting = mapField(replaced(spec, 'nodeName'), 'nodeSelector', (labels) => replaced(labels, hostnameLabel))
    return mapAt(selecting, affinityPath, terms)
  })
}
