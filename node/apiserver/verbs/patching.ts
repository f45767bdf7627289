// The verb patch in its four forms: JSON patch, merge patch, strategic merge patch and server-side apply. The patch is applied
// to this peer's copy, the result is decoded like any body, and the change goes the way of all changes.
// Source: RFC 6902, RFC 7396; Kubernetes documentation, "Update API Objects in Place", "Server-Side Apply".
import { ApiError } from '../../client/errors.ts'
import { stringIn } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import { decodeObjectBody, readRaw, UnreadableBody, yamlErrors } from '../bodies/body.ts'
import type { ManagedKind } from './field-managers.ts'
import type { Answer, Call } from '../call.ts'
import { changeObject } from './changing.ts'
import { createDecoded } from './creating.ts'
import { metadataText, withMetadata } from '../rest.ts'
import type { Rest } from '../rest.ts'
import { badRequest, conflict, failure, invalid, unsupportedMediaType } from '../status.ts'
import { checkName } from './updating.ts'
import { readWriteOptions } from './write-options.ts'
import type { WriteOptions } from './write-options.ts'
import { applyForm } from './patch-forms.ts'
import type { Patch, PatchType } from './patch-forms.ts'

const typeOf: { readonly [contentType: string]: PatchType } = {
  'application/json-patch+json': 'json',
  'application/merge-patch+json': 'merge',
  'application/strategic-merge-patch+json': 'strategic',
  'application/apply-patch+yaml': 'apply',
}

/** The verb patch, of the object or of a subresource of it; server-side apply makes what is missing if `mayCreate` does not throw. */
export async function patchObject(
  rest: Rest, call: Call, definition: ResourceDefinition, namespace: string, name: string, subresource: string, mayCreate?: () => void,
): Promise<Answer> {
  const patch = await readPatch(call)
  const options = readWriteOptions(call, 'PatchOptions', patch.type === 'apply')
  const create = patch.type !== 'apply' || mayCreate === undefined ? undefined : async (): Promise<Answer> => {
    mayCreate()
    const { object, warnings } = await patchValue(patch, undefined, definition, options, rest.clock.wallMs(), '')
    checkName(object, name)
    const uid = metadataText(object, 'uid')
    if (uid !== '') throw conflict(definition, name, `uid mismatch: the provided object specified uid ${uid}, and no existing object was found`)
    return createDecoded(rest, call, definition, namespace, object, options, warnings, true)
  }
  return changeObject(rest, call, {
    definition, namespace, name, subresource, options, create,
    make: async (old) => {
      const made = await patchValue(patch, old, definition, options, rest.clock.wallMs(), subresource)
      checkName(made.object, name)
      // A version in the result that the patch did not set is only the one that was read.
      const untouched = metadataText(made.object, 'resourceVersion') === metadataText(old, 'resourceVersion')
      return untouched ? { ...made, object: withMetadata(made.object, { resourceVersion: undefined }) } : made
    },
  })
}

/** The patch in a request's body; throws 415 for a form that is none. */
export async function readPatch(call: Call): Promise<Patch> {
  const type = typeOf[call.body.contentType]
  if (type === undefined) throw unsupportedMediaType('415: Unsupported Media Type')
  const asYaml = type === 'apply' ? 'application/yaml' : 'application/json'
  if (call.body.value !== undefined) return { type, value: call.body.value, duplicates: [] }
  try {
    const raw = await readRaw({ ...call.body, contentType: asYaml }, 'patch')
    return { type, value: raw.value, duplicates: raw.duplicates, yamlDuplicates: raw.yamlDuplicates ?? [] }
  } catch (error) {
    throw error instanceof UnreadableBody && error.format === 'json' ? badRequest(`error decoding patch: ${error.problem}`) : error
  }
}

/** A patched object, decoded as its kind. */
export async function patchValue(
  patch: Patch, old: JsonObject | undefined, kind: ManagedKind, options: WriteOptions, nowMs: number, subresource: string,
): Promise<{ readonly object: JsonObject; readonly warnings: readonly string[]; readonly claimed?: boolean }> {
  if (patch.type === 'apply') checkAppliedType(patch.value, kind)
  const formed = applyForm(patch, old, kind, options, nowMs, subresource)
  if (!isObject(formed.value)) throw failure(422, 'Invalid', 'the patch does not leave an object', {})
  const repeated = options.fieldValidation === 'Ignore' ? [] : patch.yamlDuplicates ?? []
  if (options.fieldValidation === 'Strict' && repeated.length > 0) throw badRequest(`error strict decoding YAML: error converting YAML to JSON: ${yamlErrors(repeated)}`)
  const strange = options.fieldValidation === 'Ignore' ? [] : unknownMembers(patch)
  if (options.fieldValidation === 'Strict' && strange.length > 0) throw invalidPatch(`strict decoding error: ${strange.join(', ')}`)
  try {
    const { object, warnings } = decodeObjectBody({ value: formed.value, duplicates: patch.duplicates, exact: false }, kind, options.fieldValidation, old)
    return { object, warnings: [...repeated, ...strange, ...warnings], ...(formed.claimed ? { claimed: true } : {}) }
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 400 || patch.type === 'apply') throw error
    throw invalidPatch(error.message.replace(/^\S+ in version "[^"]*" cannot be handled as a \S+: /, ''))
  }
}

/** What the patch leaves is no object of the kind. */
const invalidPatch = (why: string): ApiError => invalid({ group: '', kind: '' }, '', [{ type: 'FieldValueInvalid', field: 'patch', detail: `Invalid value: ${why}` }])

const operationMembers = new Set(['op', 'path', 'from', 'value'])

function unknownMembers({ type, value }: Patch): readonly string[] {
  const operations: readonly Json[] = type === 'json' && Array.isArray(value) ? value : []
  const paths = operations.flatMap((operation, at) => Object.keys(isObject(operation) ? operation : {}).filter((name) => !operationMembers.has(name)).map((name) => `[${at}].${name}`))
  return paths.map((path) => `json patch unknown field ${JSON.stringify(path)}`)
}

/** A configuration says of which kind it is. */
function checkAppliedType(configuration: Json, kind: ManagedKind): void {
  if (!isObject(configuration)) return
  const [apiVersion, name] = [stringIn(configuration, 'apiVersion'), stringIn(configuration, 'kind')]
  if (apiVersion === (kind.group === '' ? kind.version : `${kind.group}/${kind.version}`) && name === kind.kind) return
  throw badRequest(`invalid object type: ${apiVersion.includes('/') ? '' : '/'}${apiVersion}, Kind=${name}`)
}
