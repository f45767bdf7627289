// Controller revisions: frozen snapshots of a template that a controller can return to.
import { has, isTrue, numberIn, objectsIn, stringIn } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import type { JsonObject } from '../../objects/json.ts'
import { goJson } from '../../objects/patch/go-json.ts'
import { age, name, orNone } from '../cells.ts'
import { defineKind } from '../kind.ts'
import type { ControllerRevision } from '../../objects/generated/apps-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

function controllerCell(object: JsonOf<ControllerRevision>): string {
  const owner = objectsIn(object, 'metadata', 'ownerReferences').find((candidate) => isTrue(candidate, 'controller'))
  if (owner === undefined) return orNone('')
  const group = stringIn(owner, 'apiVersion').split('/').slice(0, -1).join('')
  return `${stringIn(owner, 'kind').toLowerCase()}${group === '' ? '' : `.${group}`}/${stringIn(owner, 'name')}`
}

/** Applies when an object is read, so revisions that earlier releases stored need no rewrite. */
function serialize({ data = null, ...rest }: JsonObject): string {
  return `${JSON.stringify(rest).slice(0, -1)},"data":${goJson(data)}}`
}

const kind = defineKind({
  key: 'apps/v1/controllerrevisions',
  definition: 'io.k8s.api.apps.v1.ControllerRevision',
  validate: (errors, object, old) => {
    errors.nonNegative('revision', numberIn(object, 'revision'))
    if (old !== undefined) errors.immutable('data', object.data, old.data)
    else if (!has(object, 'data')) errors.required('data', 'data is mandatory')
    else if (!isObject(object.data)) errors.required('data', 'data must be a valid JSON object')
  },
  cells: (object, nowMs) => [name(object), controllerCell(object), numberIn(object, 'revision') ?? 0, age(object, nowMs)],
})

export const controllerRevisions = { ...kind, serialize }
