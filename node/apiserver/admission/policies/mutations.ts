// One mutation of a policy: the value of its expression is an apply configuration or a JSON patch, which is applied to
// the object. Pure.
// Source: Kubernetes documentation, "Mutating Admission Policy"; messages are those of the reference.
import { objectsIn, stringIn } from '../../../objects/access.ts'
import { configurationType, jsonOf, misnamedParts } from '../../../cel/library/patches.ts'
import { StructValue, isList } from '../../../cel/values.ts'
import type { Value } from '../../../cel/values.ts'
import { isObject } from '../../../objects/encoding.ts'
import type { Form } from '../../../objects/form.ts'
import type { Json, JsonObject } from '../../../objects/json.ts'
import { mergeApplied } from '../../../objects/patch/apply-merge.ts'
import { typeErrors } from '../../../objects/patch/apply-types.ts'
import { applyJsonPatch } from '../../../objects/patch/json.ts'
import { shapeUnder } from '../../../objects/patch/shape.ts'
import type { Shape } from '../../../objects/patch/shape.ts'

/** The value of an expression does not fit the object. */
export class MutationFailure extends Error {
  override readonly name = 'MutationFailure'
}

function checkNames(value: Value | undefined, root: string): void {
  const faults = value === undefined ? [] : misnamedParts(value, root)
  if (faults.length > 0) throw new MutationFailure(`type mismatch: ${faults.join('\n')}`)
}

/** The paths of what would be replaced whole, so that others' parts of it would be lost unnoticed. */
function atomicParts(value: Json | undefined, shape: Shape, path: string): readonly string[] {
  if (Array.isArray(value) && shape.kind === 'list') {
    const inner = value.flatMap((item, at) => atomicParts(item, shape.of, `${path}[${at}]`))
    return shape.listType === 'atomic' ? [path, ...inner] : inner
  }
  if (!isObject(value) || (shape.kind !== 'struct' && shape.kind !== 'map')) return []
  const inner = Object.entries(value).flatMap(([name, part]) => {
    const under = shape.kind === 'struct' ? shapeUnder(shape, name) : undefined
    return under === undefined ? [] : atomicParts(part, under, `${path}.${name}`)
  })
  return shape.isAtomic ? [path, ...inner] : inner
}

/** The object with an apply configuration merged in. */
export function withConfiguration(object: JsonObject, value: Value, { shape }: Form): JsonObject {
  if (!(value instanceof StructValue))
    throw new MutationFailure('the expression of an ApplyConfiguration must evaluate to an Object')
  const configuration = jsonOf(value)
  checkNames(value, configurationType.name)
  const faults = typeErrors(configuration, shape)
  if (faults.length > 0) {
    const said = faults.length === 1 ? faults[0] : `errors:\n  ${faults.join('\n  ')}`
    throw new MutationFailure(`error applying patch: failed to convert patch object to typed object: ${said}`)
  }
  const atomic = atomicParts(configuration, shape, '')
  if (atomic.length > 0) {
    throw new MutationFailure(
      `error applying patch: invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: ${atomic.join(', ')}`,
    )
  }
  return mergeApplied(object, configuration, shape)
}

/** The object with a JSON patch applied; as it was, if a `test` of the patch does not hold. */
export function withJsonPatch(object: JsonObject, value: Value): JsonObject {
  if (!isList(value)) throw new MutationFailure('type mismatch: JSONPatchType.expression should evaluate to array')
  const patch = jsonOf(value)
  for (const operation of value) {
    const inner = operation instanceof StructValue ? operation.get('value') : undefined
    if (inner instanceof StructValue) checkNames(inner, inner.name)
  }
  const outcome = applyJsonPatch(object, patch)
  if (outcome.ok) return outcome.object
  if (outcome.operation?.isFailedTest === true) return object
  const failed = objectsIn({ patch }, 'patch')[outcome.operation?.at ?? -1]
  if (failed === undefined) throw new MutationFailure(`JSON Patch: ${outcome.message}`)
  throw new MutationFailure(
    `JSON Patch: ${stringIn(failed, 'op')} operation does not apply: doc is missing path: "${stringIn(failed, 'path')}": missing value`,
  )
}
