// How an existing object changes, whatever asked for it: an update, a patch, a new scale, a binding. The change is computed
// on this peer's copy and applied only if the object is still at the version that it was computed from; otherwise it is
// computed again. An object whose deletion waited for the last finalizer disappears with the write that takes it away.
// Source: Kubernetes API concepts, "Updates to existing resources" and "Conflicts".
import type { Write } from '../../../protocol/message/transaction.ts'
import { isEqual, objectsIn, withFields } from '../../objects/access.ts'
import { isTerminating, metadataOf } from '../../objects/encoding.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import type { StoredValue } from '../../store/types.ts'
import { ApiError } from '../../client/errors.ts'
import { judge, mutate } from '../admission/registry.ts'
import type { AdmissionRequest } from '../admission/types.ts'
import type { Answer, Call } from '../call.ts'
import { allocationChanges, commitGuarded, completed, fenceGuards, versionGuard } from './committing.ts'
import { allocate, placeInNamespace } from './creating.ts'
import { checkFaults } from './faults.ts'
import { withOwnersOnce } from './owners.ts'
import { claimFields } from './field-managers.ts'
import { maxWriteAttempts } from '../limits.ts'
import { commitWithinQuotas } from './quota.ts'
import { ledgerClosing } from './quota-ledger.ts'
import { putConverted } from './conversions.ts'
import { admissionWorld, metadataText, strategyContext, withMetadata } from '../rest.ts'
import type { Rest } from '../rest.ts'
import { conflict, internal, modified, notFound, withWarnings } from '../status.ts'
import type { WriteOptions } from './write-options.ts'

/** What is to change. */
export interface Change {
  readonly definition: ResourceDefinition
  readonly namespace: string
  readonly name: string
  readonly subresource: string
  readonly options: WriteOptions
  /** The wanted object from the present one; called again when the object changed meanwhile. */
  readonly make: (old: JsonObject) => Made | Promise<Made>
  /** Makes the object where there is none; without this it is not found. */
  readonly create?: (() => Promise<Answer>) | undefined
}

export interface Made {
  readonly object: JsonObject
  readonly warnings?: readonly string[]
  /** The owners of fields are in the object already (server-side apply). */
  readonly claimed?: boolean
}

/** How an attempt ends: with the answer of a write, with one for which nothing was written, or with the wish for a newer copy. */
export type Attempt = Answer | { readonly kind: 'unwritten'; readonly answer: Answer; readonly isDryRun: boolean } | 'again'

/** Carries out a change; answers the object after it. */
export function changeObject(rest: Rest, call: Call, change: Change): Promise<Answer> {
  const key = rest.storage.key(change.definition, change.namespace, change.name)
  const attempt = (stored: StoredValue): Promise<Attempt> => {
    const warnings: string[] = []
    return attemptChange(rest, call, change, stored, warnings).catch((error: unknown) => Promise.reject(withWarnings(error, warnings)))
  }
  return rest.storage.inOrder(key, () => writeStored(rest, change, attempt))
}

/**
 * Writes what `attempt` makes of the object as this peer has it, and again when the object changed meanwhile. What was
 * computed on an old copy and not written is not the cluster's answer, be it a refusal or "nothing to change": it is looked at again, once,
 * on a fresh one.
 */
export async function writeStored(
  { storage }: Rest, target: Pick<Change, 'definition' | 'namespace' | 'name' | 'create'>, attempt: (stored: StoredValue) => Promise<Attempt>,
): Promise<Answer> {
  const { definition, namespace, name } = target
  let isFresh = false
  for (let attempts = 0; attempts < maxWriteAttempts; attempts++) {
    const stored = storage.find(definition, namespace, name)
    const isTheSame = (): boolean => storage.find(definition, namespace, name)?.revision === stored?.revision
    try {
      const outcome = await (stored === undefined ? attemptCreation(target) : attempt(stored))
      if (outcome !== 'again') {
        if (outcome.kind !== 'unwritten') return outcome
        // A dry run is a read, and gets its answer without a majority too.
        if (!isFresh) await (outcome.isDryRun ? storage.fresh() : storage.freshForWrite())
        if (isFresh || isTheSame()) return outcome.answer
      }
      isFresh = true
    } catch (error) {
      if (!(error instanceof ApiError) || error.code >= 500 || isFresh) throw error
      await storage.freshForWrite()
      isFresh = true
      if (isTheSame()) throw error
    }
  }
  throw modified(definition, name)
}

async function attemptCreation({ definition, name, create }: Pick<Change, 'definition' | 'name' | 'create'>): Promise<Answer | 'again'> {
  if (create === undefined) throw notFound(definition, name)
  try {
    return await create()
  } catch (error) {
    // Somebody else was faster, and there is something to change now.
    if (error instanceof ApiError && error.reason === 'AlreadyExists') return 'again'
    throw error
  }
}

async function attemptChange(rest: Rest, call: Call, change: Change, stored: StoredValue, warnings: string[]): Promise<Attempt> {
  const { definition, namespace, name, subresource, options } = change
  const old = rest.storage.decodeOnce(definition, stored)
  const made = await change.make(old)
  warnings.push(...made.warnings ?? [])
  const wanted = withOwnersOnce(checkPreconditions(change, made.object, old, stored), warnings)
  const context = strategyContext(rest, 'update', subresource)
  const defaulted = completed(definition, placeInNamespace(wanted, definition, namespace), old)
  // A writer owns what they sent, and not what admission and the kind add.
  const claimed = made.claimed === true ? defaulted : claimFields(definition, old, defaulted, options, subresource, context.nowMs)
  const world = admissionWorld(rest)
  const request = (object: JsonObject): AdmissionRequest => ({
    operation: 'update', definition, subresource, namespace, name, user: call.user, object, old, dryRun: options.dryRun, warn: (text) => void warnings.push(text),
  })
  const mutated = await mutate(request(claimed), world)
  const prepared = definition.prepare(withMetadata(mutated, { resourceVersion: undefined }), old, context)
  warnings.push(...await checkFaults(rest, call, { definition, object: prepared, old, context }))
  const object = allocate(rest, definition, prepared, old)
  warnings.push(...definition.warnings?.(object, old, context) ?? [])
  await judge(request(withMetadata(object, { resourceVersion: String(stored.revision) })), world)
  const unwritten = (answer: Answer): Attempt => ({ kind: 'unwritten', answer, isDryRun: options.dryRun })
  if (isUnchanged(object, old) && !rest.storage.isOutdated(definition, stored)) return unwritten({ kind: 'object', code: 200, definition, bytes: stored.value, revision: stored.revision, warnings })
  if (options.dryRun) return unwritten({ kind: 'value', code: 200, value: withMetadata(object, { resourceVersion: String(stored.revision) }), definition, warnings })
  const isGone = isFinished(definition, object)
  const changes = allocationChanges(definition, stored.key, old, isGone ? undefined : object, () => 'again')
  const put = await putConverted(rest, stored.key, definition, object)
  const guards = [...fenceGuards(call.fence), versionGuard(stored, 'again'), ...changes.guards]
  const removal = (): readonly Write[] => [{ kind: 'delete', key: stored.key }, ...ledgerClosing(rest, definition, namespace)]
  const writes = [...isGone ? removal() : [put], ...changes.writes]
  const isCounted = !isGone && (subresource === '' || subresource === 'resize')
  const revision = await (isCounted ? commitWithinQuotas(rest, { definition, namespace, object, old }, guards, writes, call) : commitGuarded(rest.storage, guards, writes, call))
  if (revision === 'again') return 'again'
  return { kind: 'object', code: 200, definition, bytes: put.value, revision, warnings, previous: stored.value }
}

/** The version and uid that the client names must be those of the object. */
function checkPreconditions(change: Change, object: JsonObject, old: JsonObject, stored: StoredValue): JsonObject {
  const { definition, name } = change
  const version = metadataText(object, 'resourceVersion')
  if (version !== '' && version !== '0') {
    if (!/^\d+$/.test(version)) throw internal(`strconv.ParseUint: parsing ${JSON.stringify(version)}: invalid syntax`)
    if (Number(version) !== stored.revision) throw modified(definition, name)
  }
  const uid = metadataText(object, 'uid')
  const known = metadataText(old, 'uid')
  if (uid !== '' && uid !== known) {
    const key = `/${[definition.form === undefined ? '' : definition.group, definition.resource, change.namespace, name].filter((part) => part !== '').join('/')}`
    throw conflict(definition, name, `StorageError: invalid object, Code: 4, Key: ${key}, ResourceVersion: 0, AdditionalErrorMsg: Precondition failed: UID in precondition: ${uid}, UID in object meta: ${known}`)
  }
  return object
}

/** A manager who sent a change that the kind took back has a later time, and nothing else. */
function isUnchanged(object: JsonObject, old: JsonObject): boolean {
  const bare = (one: JsonObject): JsonObject => withMetadata(one, { resourceVersion: undefined, managedFields: undefined })
  const managers = (one: JsonObject): readonly JsonObject[] => objectsIn(one, 'metadata', 'managedFields').map((entry) => withFields(entry, { time: undefined }))
  if (!isEqual(bare(object), bare(old))) return false
  const [now, before] = [managers(object), managers(old)]
  return now.length === before.length && now.every((entry) => before.some((other) => isEqual(entry, other)))
}

/** Whether a terminating object has nothing left to wait for. */
export function isFinished(definition: ResourceDefinition, object: JsonObject): boolean {
  if (!isTerminating(object)) return false
  const metadata = metadataOf(object)
  const finalizers = metadata['finalizers']
  if (Array.isArray(finalizers) && finalizers.length > 0) return false
  if (definition.holdsDeletion?.(object) === true) return false
  return metadata['deletionGracePeriodSeconds'] === undefined || metadata['deletionGracePeriodSeconds'] === 0
}
