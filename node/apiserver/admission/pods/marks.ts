// Protects the annotations of tied and retained Pods, on which fencing and quotas rely. Changes by others are ignored
// and not refused, so that replacing a Pod with its manifest works. A new Pod cannot have a mark: it names the uid.
import { controllersUser, nodeOf } from '../../../identity/users.ts'
import { mapField, objectIn, stringIn, withFields } from '../../../objects/access.ts'
import type { Json, JsonObject } from '../../../objects/json.ts'
import { isRetainedJson, retainedAnnotation } from '../../../objects/pods/retention.ts'
import { tieAnnotation } from '../../../objects/pods/tie.ts'
import { forbidden } from '../../status.ts'
import type { AdmissionRequest } from '../types.ts'

const annotationsOf = (pod: JsonObject | undefined): JsonObject => objectIn(pod, 'metadata', 'annotations')

function mayWrite({ user, object, old }: AdmissionRequest, mark: string): boolean {
  if (user.name === controllersUser) return true
  const isOwnKubelet = nodeOf(user) === stringIn(old, 'spec', 'nodeName')
  return isOwnKubelet && mark === tieAnnotation && annotationsOf(object)[mark] === undefined
}

function withMark(pod: JsonObject, mark: string, value: Json | undefined): JsonObject {
  const changed: JsonObject = withFields(annotationsOf(pod), { [mark]: value })
  const annotations = Object.keys(changed).length === 0 ? undefined : changed
  return mapField(pod, 'metadata', (metadata) => withFields(metadata, { annotations }))
}

/** `mutated` is what webhooks and policies have made of the request's object; they have no say in the marks either. */
export function withProtectedMarks(request: AdmissionRequest, mutated: JsonObject): JsonObject {
  const { operation, definition, subresource, name, object, old } = request
  if (operation !== 'update' || definition.group !== '' || definition.resource !== 'pods') return mutated
  // No quota would limit its growth.
  if (subresource === 'resize' && old !== undefined && isRetainedJson(old)) {
    throw forbidden(definition, name, 'a retained Pod cannot be resized; wait until its node is back')
  }
  let pod = mutated
  for (const mark of [tieAnnotation, retainedAnnotation]) {
    const value = annotationsOf(mayWrite(request, mark) ? object : old)[mark]
    if (annotationsOf(pod)[mark] === value) continue
    request.warn(`metadata.annotations[${mark}]: is managed by Shoal; the change is ignored`)
    pod = withMark(pod, mark, value)
  }
  return pod
}
