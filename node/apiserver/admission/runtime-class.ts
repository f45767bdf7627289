// Gives a Pod what its runtime class says: the overhead of its runtime, and the nodes that have it. A class that does not exist
// is refused rather than replaced by the default runtime. Source: Kubernetes concepts, Runtime Class, Pod Overhead.
import { has, isEqual, listIn, mapField, objectIn, stringIn, valueIn, withFields } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { forbidden } from '../status.ts'
import { findFresh } from './find-fresh.ts'
import type { AdmissionPlugin, AdmissionRequest, AdmissionWorld } from './types.ts'

const isNewPod = ({ operation, definition, subresource }: AdmissionRequest): boolean =>
  operation === 'create' && definition.group === '' && definition.resource === 'pods' && subresource === ''

/** The class that the Pod names; undefined if it names none. */
async function classOf({ definition, name, object }: AdmissionRequest, world: AdmissionWorld): Promise<JsonObject | undefined> {
  const named = stringIn(object, 'spec', 'runtimeClassName')
  if (named === '') return undefined
  const found = await findFresh(world, 'node.k8s.io', 'runtimeclasses', '', named)
  if (found === undefined) throw forbidden(definition, name, `pod rejected: RuntimeClass "${named}" not found`)
  return found
}

const otherOverhead = "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead"

export const runtimeClass: AdmissionPlugin = {
  name: 'RuntimeClass',
  handles: isNewPod,
  admit: async (request, world) => {
    const { definition, name, object } = request
    const refuse = (why: string): Error => forbidden(definition, name, why)
    const found = await classOf(request, world)
    if (found === undefined) return object
    const [overhead, own] = [valueIn(found, 'overhead', 'podFixed'), valueIn(object, 'spec', 'overhead')]
    if (overhead !== undefined && own !== undefined && !isEqual(own, overhead)) throw refuse(otherOverhead)
    return mapField(object, 'spec', (spec) => withFields(spec, { overhead: overhead ?? own, ...placement(spec, objectIn(found, 'scheduling'), refuse) }))
  },
}

/** Only its class gives a Pod an overhead: not its author, nor a webhook. */
export const runtimeOverhead: AdmissionPlugin = {
  name: 'RuntimeClass',
  handles: isNewPod,
  admit: async (request, world) => {
    const { definition, name, object } = request
    if (!has(object, 'spec', 'overhead')) return object
    const overhead = valueIn(await classOf(request, world), 'overhead', 'podFixed')
    if (isEqual(valueIn(object, 'spec', 'overhead'), overhead)) return object
    const why = overhead === undefined ? 'pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead' : otherOverhead
    throw forbidden(definition, name, why)
  },
}

/** Node selector and tolerations of both; a label that they want differently is refused. */
function placement(spec: JsonObject, scheduling: JsonObject, refuse: (why: string) => Error): JsonObject {
  const [own, wanted] = [objectIn(spec, 'nodeSelector'), objectIn(scheduling, 'nodeSelector')]
  for (const [key, value] of Object.entries(wanted)) {
    if (own[key] !== undefined && own[key] !== value) throw refuse(`conflict: runtimeClass.scheduling.nodeSelector[${key}] = ${String(value)}; pod.spec.nodeSelector[${key}] = ${String(own[key])}`)
  }
  const tolerations = listIn(spec, 'tolerations')
  const more = listIn(scheduling, 'tolerations').filter((one) => !tolerations.some((other) => isEqual(one, other)))
  return {
    ...(Object.keys(wanted).length === 0 ? {} : { nodeSelector: { ...own, ...wanted } }),
    ...(more.length === 0 ? {} : { tolerations: [...tolerations, ...more] }),
  }
}
