// The verb update: the client sends the whole object. Name and namespace must be those of the path.
// Source: Kubernetes API concepts, "Using HTTP PUT to replace existing resources".
import type { JsonObject } from '../../objects/json.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import { readObject } from '../bodies/body.ts'
import type { Answer, Call } from '../call.ts'
import { changeObject, type Made } from './changing.ts'
import { createDecoded, placeInNamespace } from './creating.ts'
import { metadataText } from '../rest.ts'
import type { Rest } from '../rest.ts'
import { badRequest, invalid } from '../status.ts'
import { readWriteOptions } from './write-options.ts'

/** The verb update, of the object or of a subresource of it; some kinds' objects are made where there is none, if `mayCreate` does not throw. */
export async function updateObject(
  rest: Rest, call: Call, definition: ResourceDefinition, namespace: string, name: string, subresource: string, mayCreate?: () => void,
): Promise<Answer> {
  const options = readWriteOptions(call, 'UpdateOptions')
  const { object, warnings } = await readObject(call.body, definition, options.fieldValidation)
  checkName(object, name)
  placeInNamespace(object, definition, namespace)
  // Who names a version or an identity means an object that is gone.
  const isNew = metadataText(object, 'resourceVersion') === '' && metadataText(object, 'uid') === ''
  const create = !definition.createsOnUpdate || !isNew || mayCreate === undefined ? undefined : (): Promise<Answer> => {
    mayCreate()
    return createDecoded(rest, call, definition, namespace, object, options, warnings)
  }
  const make = (): Made => {
    if (definition.needsVersion !== true || metadataText(object, 'resourceVersion') !== '') return { object, warnings }
    const detail = 'Invalid value: 0: must be specified for an update'
    throw invalid({ group: definition.group, kind: definition.resource }, name, [{ type: 'FieldValueInvalid', field: 'metadata.resourceVersion', detail }])
  }
  return changeObject(rest, call, { definition, namespace, name, subresource, options, create, make })
}

/** The object of a body must carry the name of the path. */
export function checkName(object: JsonObject, name: string): void {
  const own = metadataText(object, 'name')
  if (own === '') throw badRequest(`the name of the object (${name} based on URL) was undeterminable: name must be provided`)
  if (own !== name) throw badRequest(`the name of the object (${own}) does not match the name on the URL (${name})`)
}
