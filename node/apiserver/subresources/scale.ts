// The subresource scale of every kind that scales: its number of replicas as an object of autoscaling/v1.
// Source: API reference, autoscaling/v1 Scale.
import { numberIn, stringIn, valueIn } from '../../objects/access.ts'
import { decodeObject, metadataOf } from '../../objects/encoding.ts'
import { formatLabelSelector, selectorOf, selectorOfLabels } from '../../objects/selector.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { dnsSubdomain } from '../../objects/names.ts'
import { FieldErrors } from '../../resources/field-errors.ts'
import { validateMetadata } from '../../resources/metadata.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import { readObject } from '../bodies/body.ts'
import type { BodyKind } from '../bodies/body.ts'
import type { Answer, Call } from '../call.ts'
import { changeObject } from '../verbs/changing.ts'
import type { Change } from '../verbs/changing.ts'
import { placeInNamespace } from '../verbs/creating.ts'
import { patchValue, readPatch } from '../verbs/patching.ts'
import { metadataText, withMetadata } from '../rest.ts'
import type { Rest } from '../rest.ts'
import { invalid, methodNotAllowed, notFound } from '../status.ts'
import { apiVersionOf } from '../storage.ts'
import { checkName } from '../verbs/updating.ts'
import { readWriteOptions } from '../verbs/write-options.ts'

const scaleKind: BodyKind = { group: 'autoscaling', version: 'v1', kind: 'Scale', definition: 'io.k8s.api.autoscaling.v1.Scale' }

/** Get, update and patch of the scale of an object (autoscaling/v1). */
export async function handleScale(rest: Rest, call: Call, definition: ResourceDefinition, namespace: string, name: string): Promise<Answer> {
  switch (call.method) {
    case 'GET': return readScale(rest, definition, namespace, name)
    case 'PUT': {
      const options = readWriteOptions(call, 'UpdateOptions')
      const { object, warnings } = await readObject(call.body, scaleKind, options.fieldValidation)
      checkName(object, name)
      const answer = await changeScale(rest, call, { definition, namespace, name, options }, () => Promise.resolve(object))
      return answer.kind === 'value' ? { ...answer, warnings: [...warnings, ...answer.warnings ?? []] } : answer
    }
    case 'PATCH': {
      const patch = await readPatch(call)
      const options = readWriteOptions(call, 'PatchOptions', patch.type === 'apply')
      return changeScale(rest, call, { definition, namespace, name, options }, (scale) => patchValue(patch, scale, scaleKind, options, rest.clock.wallMs(), 'scale').then((patched) => patched.object))
    }
    default: throw methodNotAllowed()
  }
}

async function readScale(rest: Rest, definition: ResourceDefinition, namespace: string, name: string): Promise<Answer> {
  await rest.storage.fresh()
  const stored = rest.storage.find(definition, namespace, name)
  if (stored === undefined) throw notFound(definition, name)
  return { kind: 'value', code: 200, value: scaleOf(definition, rest.storage.decode(definition, stored)) }
}

async function changeScale(
  rest: Rest, call: Call, target: Pick<Change, 'definition' | 'namespace' | 'name' | 'options'>, wanted: (scale: JsonObject) => Promise<JsonObject>,
): Promise<Answer> {
  const { definition } = target
  const answer = await changeObject(rest, call, {
    ...target, subresource: 'scale',
    make: async (old) => {
      const scale = placeInNamespace(await wanted(scaleOf(definition, old)), definition, target.namespace)
      checkName(scale, target.name)
      const replicas = numberIn(scale, 'spec', 'replicas') ?? 0
      // A custom resource says itself what its numbers may be.
      if (definition.form === undefined) checkScale(scale, target.name)
      const version = metadataText(scale, 'resourceVersion')
      const uid = metadataText(scale, 'uid') || metadataText(old, 'uid')
      const changed = setPath(old, (definition.scale?.specReplicas ?? '').split('.').filter((part) => part !== ''), replicas)
      return { object: withMetadata(changed, { resourceVersion: version === '' ? undefined : version, uid }) }
    },
  })
  if (answer.kind === 'value') return { ...answer, value: scaleOf(definition, answer.value) }
  if (answer.kind !== 'object') return answer
  const type = { apiVersion: apiVersionOf(definition), kind: definition.kind }
  return { kind: 'value', code: 200, value: scaleOf(definition, decodeObject(answer.bytes, type, answer.revision)) }
}

function checkScale(scale: JsonObject, name: string): void {
  const errors = new FieldErrors()
  validateMetadata(errors, scale, true, dnsSubdomain)
  errors.nonNegative('spec.replicas', numberIn(scale, 'spec', 'replicas'))
  if (errors.count() > 0) throw invalid(scaleKind, name, errors.list())
}

function setPath(object: JsonObject, path: readonly string[], value: Json): JsonObject {
  const [field, ...rest] = path
  if (field === undefined) return object
  if (rest.length === 0) return { ...object, [field]: value }
  const inner = object[field]
  return { ...object, [field]: setPath(isObject(inner) ? inner : {}, rest, value) }
}

/** An object's Scale. */
function scaleOf(definition: ResourceDefinition, object: JsonObject): JsonObject {
  const { scale } = definition
  const at = (path: string | undefined): Json | undefined => valueIn(object, ...(path ?? '').split('.').filter((part) => part !== ''))
  const specified = at(scale?.specReplicas)
  const actual = at(scale?.statusReplicas)
  const metadata = metadataOf(object)
  return {
    kind: 'Scale', apiVersion: 'autoscaling/v1',
    metadata: {
      name: stringIn(metadata, 'name'), namespace: stringIn(metadata, 'namespace'), uid: stringIn(metadata, 'uid'),
      resourceVersion: stringIn(metadata, 'resourceVersion'), creationTimestamp: metadata['creationTimestamp'],
    },
    spec: typeof specified === 'number' && specified !== 0 ? { replicas: specified } : {},
    status: { replicas: typeof actual === 'number' ? actual : 0, ...selectorText(at(scale?.selector)) },
  }
}

function selectorText(selector: Json | undefined): JsonObject {
  if (typeof selector === 'string') return { selector }
  if (!isObject(selector)) return {}
  const isPlain = selector['matchLabels'] === undefined && selector['matchExpressions'] === undefined
  const requirements = isPlain ? selectorOfLabels(selector) : selectorOf(selector) ?? []
  return requirements.length === 0 ? {} : { selector: formatLabelSelector(requirements) }
}
