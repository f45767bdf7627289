// The verb create. The namespace must be there and not ending, the name and all unique values must be free: each is checked
// here to answer quickly and is a condition of the transaction, where it is decided.
// Source: Kubernetes API concepts, "Create"; API reference, ObjectMeta.generateName.
import type { JsonObject } from '../../objects/json.ts'
import { allocationRefused } from '../../resources/errors.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import { judge, mutate } from '../admission/registry.ts'
import type { AdmissionRequest } from '../admission/types.ts'
import { readObject } from '../bodies/body.ts'
import type { Answer, Call } from '../call.ts'
import { allocationChanges, allocationKey, completed, fenceGuards } from './committing.ts'
import type { Guard } from './committing.ts'
import { putConverted } from './conversions.ts'
import { maxNameAttempts, maxWriteAttempts } from '../limits.ts'
import { checkFaults } from './faults.ts'
import { withOwnersOnce } from './owners.ts'
import { claimFields } from './field-managers.ts'
import { checkQuotas, commitWithinQuotas } from './quota.ts'
import { admissionWorld, metadataText, strategyContext, withMetadata } from '../rest.ts'
import type { Rest } from '../rest.ts'
import { alreadyExists, badRequest, forbidden, generateNameConflict, internal, invalid, modified, notFound, withWarnings } from '../status.ts'
import { readWriteOptions } from './write-options.ts'
import type { WriteOptions } from './write-options.ts'

/** The verb create: decodes the body and makes the object. */
export async function createObject(rest: Rest, call: Call, definition: ResourceDefinition, namespace: string): Promise<Answer> {
  const options = readWriteOptions(call, 'CreateOptions')
  const { object, warnings } = await readObject(call.body, definition, options.fieldValidation)
  return createDecoded(rest, call, definition, namespace, object, options, warnings)
}

/** Creates an object that has been decoded; server-side apply comes here when there is nothing to apply to. */
export function createDecoded(
  rest: Rest, call: Call, definition: ResourceDefinition, namespace: string, body: JsonObject, options: WriteOptions, warnings: readonly string[], applied = false,
): Promise<Answer> {
  const said = [...warnings]
  return create(rest, call, { definition, namespace, options, said }, body, applied).catch((error: unknown) => Promise.reject(withWarnings(error, said)))
}

/** What is to be made where, and the warnings so far. */
interface Creation {
  readonly definition: ResourceDefinition
  readonly namespace: string
  readonly options: WriteOptions
  readonly said: string[]
}

async function create(rest: Rest, call: Call, creation: Creation, body: JsonObject, applied: boolean): Promise<Answer> {
  const { definition, namespace, options, said } = creation
  const placed = withOwnersOnce(placeInNamespace(body, definition, namespace), said)
  const hasVersion = !applied && /^0*[1-9]\d*$/.test(metadataText(placed, 'resourceVersion'))
  const defaulted = completed(definition, withMetadata(placed, { resourceVersion: undefined, deletionTimestamp: undefined, deletionGracePeriodSeconds: undefined }))
  await checkNamespace(rest, definition, namespace, metadataText(placed, 'name'))
  // Whoever creates an object owns what they sent, and nobody owns what admission and the kind add.
  const claimed = applied ? defaulted : claimFields(definition, undefined, defaulted, options, '', rest.clock.wallMs())
  const world = admissionWorld(rest)
  const request = (object: JsonObject): AdmissionRequest => ({
    operation: 'create', definition, subresource: '', namespace, name: metadataText(object, 'name'), user: call.user, object, old: undefined, dryRun: options.dryRun,
    warn: (text) => void said.push(text),
  })
  const mutated = await mutate(request(claimed), world)
  // What admission added may lack defaults. Rights and Pod Security are those of the path's namespace, so the object must not leave it.
  const whole = mutated === claimed ? claimed : completed(definition, placeInNamespace(mutated, definition, namespace))
  const generated = metadataText(whole, 'name') === '' && metadataText(whole, 'generateName') !== ''
  for (let attempt = 1; ; attempt++) {
    const context = strategyContext(rest, 'create', '')
    const prepared = definition.prepare(whole, undefined, context)
    said.push(...await checkFaults(rest, call, { definition, object: prepared, old: undefined, context }))
    said.push(...definition.warnings?.(prepared, undefined, context) ?? [])
    await judge(request(prepared), world)
    // Kubernetes checks this when it stores the object: after all other checks, and never in a dry run.
    if (hasVersion && !options.dryRun) throw internal('resourceVersion should not be set on objects to be created')
    const answer = await attemptCreate(rest, call, creation, prepared)
    if (answer !== 'exists') return answer
    if (!generated) throw existing(rest, definition, namespace, metadataText(whole, 'name'))
    if (attempt >= maxNameAttempts) throw generateNameConflict(definition, metadataText(whole, 'generateName'))
  }
}

function existing(rest: Rest, definition: ResourceDefinition, namespace: string, name: string): Error {
  return alreadyExists(definition, name, rest.storage.find(definition, namespace, name)?.terminating === true)
}

async function attemptCreate(rest: Rest, call: Call, creation: Creation, prepared: JsonObject): Promise<Answer | 'exists'> {
  const { storage } = rest
  const { definition } = creation
  const write = () => writeNew(rest, call, creation, prepared)
  for (let attempt = 0; attempt < maxWriteAttempts; attempt++) {
    // Those that have lost the race for a unique value, as Nodes for a range, would all choose the same next one. So they take turns.
    const takesTurn = attempt > 0 && definition.allocate !== undefined
    const answer = await (takesTurn ? storage.inOrder(storage.prefix(definition, ''), write) : write())
    if (answer !== 'again') return answer
  }
  throw modified(definition, metadataText(prepared, 'name'))
}

async function writeNew(rest: Rest, call: Call, creation: Creation, prepared: JsonObject): Promise<Answer | 'exists' | 'again'> {
  const { definition, namespace, options, said: warnings } = creation
  const name = metadataText(prepared, 'name')
  const key = rest.storage.key(definition, namespace, name)
  const object = allocate(rest, definition, prepared, undefined)
  const claim = { definition, namespace, object, old: undefined }
  if (options.dryRun) {
    await checkQuotas(rest, claim)
    // No transaction will tell, and this copy may be old.
    await rest.storage.fresh()
    if (rest.storage.store.get(key) !== undefined) return 'exists'
    return { kind: 'value', code: 201, value: object, definition, warnings }
  }
  const taken = allocationChanges(definition, key, undefined, object, () => 'again')
  const put = await putConverted(rest, key, definition, object)
  let exists = false
  const absent: Guard = { condition: { kind: 'absent', key }, refused: () => { exists = true; return modified(definition, name) } }
  const guards = [...fenceGuards(call.fence), ...namespaceGuards(rest, definition, namespace, name), absent, ...taken.guards]
  try {
    const revision = await commitWithinQuotas(rest, claim, guards, [put, ...taken.writes], call)
    return revision === 'again' ? 'again' : { kind: 'object', code: 201, definition, bytes: put.value, revision, warnings }
  } catch (error) {
    if (exists) return 'exists'
    throw error
  }
}

/** Fills missing unique values; what cannot be had is an invalid field. */
export function allocate(rest: Rest, definition: ResourceDefinition, object: JsonObject, old: JsonObject | undefined): JsonObject {
  if (definition.allocate === undefined) return object
  const taken = (key: string): boolean => rest.storage.store.get(allocationKey(key)) !== undefined
  try {
    return definition.allocate(object, old, taken, strategyContext(rest, old === undefined ? 'create' : 'update', ''))
  } catch (error) {
    if (!allocationRefused.is(error)) throw error
    const { field, value, message } = error.details
    throw invalid(definition, metadataText(object, 'name'), [{ type: 'FieldValueInvalid', field, detail: `Invalid value: ${value}: ${message}` }])
  }
}

/** Puts an object into the namespace of the path. */
export function placeInNamespace(object: JsonObject, definition: Pick<ResourceDefinition, 'namespaced'>, namespace: string): JsonObject {
  const own = metadataText(object, 'namespace')
  if (definition.namespaced && own !== '' && own !== namespace) throw badRequest('the namespace of the provided object does not match the namespace sent on the request')
  return definition.namespaced ? withMetadata(object, { namespace }) : withMetadata(object, { namespace: undefined })
}

function namespaceGuards(rest: Rest, definition: ResourceDefinition, namespace: string, name: string): readonly Guard[] {
  const namespaces = rest.kinds.stored('', 'namespaces')
  if (!definition.namespaced || namespaces === undefined) return []
  const key = rest.storage.key(namespaces, '', namespace)
  return [{
    condition: { kind: 'present', key, live: true },
    refused: () => namespaceRefusal(rest, definition, namespaces, namespace, name) ?? notFound(namespaces, namespace),
  }]
}

async function checkNamespace(rest: Rest, definition: ResourceDefinition, namespace: string, name: string): Promise<void> {
  const namespaces = rest.kinds.stored('', 'namespaces')
  if (!definition.namespaced || namespaces === undefined) return
  if (namespaceRefusal(rest, definition, namespaces, namespace, name) === undefined) return
  await rest.storage.freshForWrite()
  const refusal = namespaceRefusal(rest, definition, namespaces, namespace, name)
  if (refusal !== undefined) throw refusal
}

function namespaceRefusal(rest: Rest, definition: ResourceDefinition, namespaces: ResourceDefinition, namespace: string, name: string): Error | undefined {
  const stored = rest.storage.find(namespaces, '', namespace)
  if (stored === undefined) return notFound(namespaces, namespace)
  if (!stored.terminating) return undefined
  return forbidden(definition, name, `unable to create new content in namespace ${namespace} because it is being terminated`, [
    { reason: 'NamespaceTerminating', message: `namespace ${namespace} is being terminated`, field: 'metadata.namespace' },
  ])
}
