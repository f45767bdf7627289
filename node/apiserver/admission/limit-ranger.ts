// Applies a namespace's limit ranges: containers that ask for nothing get the defaults, and what asks for too little or too much
// is refused. Source: Kubernetes concepts, Limit Ranges; the messages are those of the reference's LimitRanger.
import { isEqual, mapField, mapItems, objectIn, objectsIn, stringIn, withFields } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { specOutline } from '../../objects/pods/outline.ts'
import { type Bound, listOf, podTotals } from '../../objects/pods/totals.ts'
import { compareQuantities, quantity } from '../../objects/quantity.ts'
import { forbidden } from '../status.ts'
import type { AdmissionPlugin, AdmissionWorld } from './types.ts'

const annotation = 'kubernetes.io/limit-ranger'
const lists = [['containers', 'container'], ['initContainers', 'init container']] as const

export const limitRanger: AdmissionPlugin = {
  name: 'LimitRanger',
  // What a Pod asks for changes only by a resize, a claim may grow.
  handles: ({ operation, definition, subresource }) => {
    if (definition.group !== '') return false
    if (definition.resource === 'pods') return subresource === 'resize' || (subresource === '' && operation === 'create')
    return definition.resource === 'persistentvolumeclaims' && subresource === '' && operation !== 'delete'
  },
  admit: ({ definition, namespace, name, object, old }, world) => {
    const items = limitsOf(world, namespace)
    const isPod = definition.resource === 'pods'
    if (items.length === 0 || (!isPod && old !== undefined && isEqual(claimed(object), claimed(old)))) return object
    const limited = isPod ? items.filter((item) => stringIn(item, 'type') === 'Container').reduce(withContainerDefaults, object) : object
    const wrong = items.flatMap((item) => (isPod ? podProblems(limited, item) : claimProblems(limited, item)))
    if (wrong.length > 0) throw forbidden(definition, name, wrong.length === 1 ? wrong.join() : `[${wrong.join(', ')}]`)
    return limited
  },
}

function limitsOf(world: AdmissionWorld, namespace: string): readonly JsonObject[] {
  return [...world.all('', 'limitranges', namespace)].flatMap((range) => objectsIn(range, 'spec', 'limits'))
}

/** Fills in what containers do not say, and notes what was filled in. */
function withContainerDefaults(pod: JsonObject, item: JsonObject): JsonObject {
  const notes: string[] = []
  const filled = mapField(pod, 'spec', (given) => lists.reduce((spec, [list, word]) => mapItems(spec, list, (container) => {
    const resources = objectIn(container, 'resources')
    const changes: { [field: string]: JsonObject } = {}
    for (const [field, defaults, label] of [['requests', 'defaultRequest', 'request'], ['limits', 'default', 'limit']] as const) {
      const added = Object.entries(objectIn(item, defaults)).filter(([resource]) => objectIn(resources, field)[resource] === undefined)
      if (added.length === 0) continue
      changes[field] = { ...objectIn(resources, field), ...Object.fromEntries(added) }
      notes.push(`${added.map(([resource]) => resource).sort().join(', ')} ${label} for ${word} ${stringIn(container, 'name')}`)
    }
    return withFields(container, { resources: withFields(resources, changes) })
  }), given))
  if (notes.length === 0) return pod
  const note = { [annotation]: `LimitRanger plugin set: ${notes.join('; ')}` }
  return mapField(filled, 'metadata', (metadata) => withFields(metadata, { annotations: { ...objectIn(metadata, 'annotations'), ...note } }))
}

function podProblems(pod: JsonObject, item: JsonObject): readonly string[] {
  const type = stringIn(item, 'type')
  const containers = lists.flatMap(([list]) => objectsIn(pod, 'spec', list))
  if (type === 'Container') return containers.flatMap((container) => problems(item, objectIn(container, 'resources', 'requests'), objectIn(container, 'resources', 'limits')))
  return type === 'Pod' ? problems(item, totalOf(pod, 'requests'), totalOf(pod, 'limits')) : []
}

/** What the runtime class adds is not the Pod's own asking. */
function totalOf(pod: JsonObject, bound: Bound): JsonObject {
  const spec = { ...specOutline(objectIn(pod, 'spec')), overhead: undefined }
  return listOf(podTotals({ spec }, bound))
}

const claimed = (claim: JsonObject): JsonObject => objectIn(claim, 'spec', 'resources', 'requests')

/** A claim has a request only, and it counts for both ends. */
function claimProblems(claim: JsonObject, item: JsonObject): readonly string[] {
  const requests = claimed(claim)
  return stringIn(item, 'type') === 'PersistentVolumeClaim' ? problems(item, requests, requests) : []
}

function problems(item: JsonObject, requests: JsonObject, limits: JsonObject): readonly string[] {
  const type = stringIn(item, 'type')
  const compare = (left: string, right: string): number => compareQuantities(quantity(left), quantity(right))
  const found: string[] = []
  for (const [resource, least] of Object.entries(objectIn(item, 'min'))) {
    const [bound, request, limit] = [String(least), stringIn(requests, resource), stringIn(limits, resource)]
    const usage = `minimum ${resource} usage per ${type} is ${bound}`
    if (request === '') found.push(`${usage}.  No request is specified`)
    else if (compare(request, bound) < 0) found.push(`${usage}, but request is ${request}`)
    else if (limit !== '' && compare(limit, bound) < 0) found.push(`${usage}, but limit is ${limit}`)
  }
  for (const [resource, most] of Object.entries(objectIn(item, 'max'))) {
    const [bound, request, limit] = [String(most), stringIn(requests, resource), stringIn(limits, resource)]
    const usage = `maximum ${resource} usage per ${type} is ${bound}`
    if (limit === '') found.push(`${usage}.  No limit is specified`)
    else if (compare(limit, bound) > 0) found.push(`${usage}, but ${type === 'PersistentVolumeClaim' ? 'request' : 'limit'} is ${limit}`)
    else if (request !== '' && compare(request, bound) > 0) found.push(`${usage}, but request is ${request}`)
  }
  return [...found, ...ratioProblems(item, requests, limits)]
}

/** Limits that are too many times their requests. */
function ratioProblems(item: JsonObject, requests: JsonObject, limits: JsonObject): readonly string[] {
  const nanos = (map: JsonObject, resource: string): number => Number(quantity(stringIn(map, resource) || '0').nanos)
  return Object.entries(objectIn(item, 'maxLimitRequestRatio')).flatMap(([resource, most]) => {
    const [request, limit] = [nanos(requests, resource), nanos(limits, resource)]
    const rule = `${resource} max limit to request ratio per ${stringIn(item, 'type')} is ${String(most)}`
    if (request === 0) return [`${rule}, but no request is specified or request is 0`]
    if (limit === 0) return [`${rule}, but no limit is specified or limit is 0`]
    return limit / request > Number(quantity(String(most)).nanos) / 1e9 ? [`${rule}, but provided ratio is ${(limit / request).toFixed(6)}`] : []
  })
}
