// The verbs delete and deletecollection. An object goes at once when nothing holds it; otherwise it is marked with a deletion
// time and goes with its last finalizer, or when its grace period has been used. What becomes of dependants is written as a
// finalizer for the garbage collector. Source: Kubernetes documentation, "Garbage Collection", "Finalizers", Pod termination.
import type { Write } from '../../../protocol/message/transaction.ts'
import { timestamp } from '../../base/clock.ts'
import { isEqual } from '../../objects/access.ts'
import { decodeTyped } from '../../objects/decode.ts'
import { isObject, isTerminating, metadataOf } from '../../objects/encoding.ts'
import { foregroundFinalizer, orphanFinalizer } from '../../objects/finalizers.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { ApiError } from '../../client/errors.ts'
import type { FieldError, ResourceDefinition } from '../../resources/types.ts'
import type { StoredValue } from '../../store/types.ts'
import { answersWithObject } from './deleted-kinds.ts'
import { admit } from '../admission/registry.ts'
import { readRaw, UnreadableBody } from '../bodies/body.ts'
import type { Answer, Call } from '../call.ts'
import { type Attempt, isFinished, writeStored } from './changing.ts'
import { allocationChanges, commitGuarded, fenceGuards, putObject, versionGuard } from './committing.ts'
import type { Guard } from './committing.ts'
import { putConverted } from './conversions.ts'
import { deleteCollectionWorkers, deletedTogether } from '../limits.ts'
import { integer, readListOptions, storedSelector } from './list-options.ts'
import { ledgerClosing } from './quota-ledger.ts'
import { listObjects } from './reading.ts'
import { truthy } from '../request-info.ts'
import { admissionWorld, metadataText, withMetadata } from '../rest.ts'
import type { Rest } from '../rest.ts'
import { conflict, internal, invalid, success } from '../status.ts'
import { dryRunErrors } from './write-options.ts'

export interface DeleteOptions {
  readonly graceSeconds: number | undefined
  readonly propagation: 'Background' | 'Foreground' | 'Orphan' | undefined
  readonly uid: string | undefined
  readonly resourceVersion: string | undefined
  readonly dryRun: boolean
}

const optionsKind = { group: 'meta.k8s.io', kind: 'DeleteOptions' }
const finalizerOf = { Foreground: foregroundFinalizer, Orphan: orphanFinalizer, Background: undefined } as const

/** The verb delete, with the options of the request. */
export async function deleteObject(rest: Rest, call: Call, definition: ResourceDefinition, namespace: string, name: string): Promise<Answer> {
  return deleteOne(rest, call, definition, namespace, name, await readDeleteOptions(call))
}

/** Deletes with options that have been read. */
export function deleteOne(rest: Rest, call: Call, definition: ResourceDefinition, namespace: string, name: string, options: DeleteOptions): Promise<Answer> {
  return writeStored(rest, { definition, namespace, name }, (stored) => attemptDelete(rest, call, definition, namespace, name, stored, options))
}

async function attemptDelete(
  rest: Rest, call: Call, definition: ResourceDefinition, namespace: string, name: string, stored: StoredValue, options: DeleteOptions,
): Promise<Attempt> {
  const deletion = await planDeletion(rest, call, definition, namespace, name, stored, options)
  if (deletion.writes.length === 0) return { kind: 'unwritten', answer: deletion.answer(stored.revision), isDryRun: options.dryRun }
  const revision = await commitGuarded(rest.storage, [...fenceGuards(call.fence), ...deletion.guards], deletion.writes, call)
  return revision === 'again' ? 'again' : deletion.answer(revision)
}

/** What a deletion writes, which may be nothing, and its answer once that is done. */
interface Deletion {
  readonly guards: readonly Guard[]
  readonly writes: readonly Write[]
  /** At the revision that the writes led to. */
  readonly answer: (revision: number) => Answer
}

/** Throws what speaks against the deletion. */
async function planDeletion(
  rest: Rest, call: Call, definition: ResourceDefinition, namespace: string, name: string, stored: StoredValue, options: DeleteOptions,
): Promise<Deletion> {
  const object = rest.storage.decode(definition, stored)
  checkPreconditions(definition, name, object, stored, options)
  await admit({ operation: 'delete', definition, subresource: '', namespace, name, user: call.user, object, old: object, dryRun: options.dryRun, warn: () => undefined }, admissionWorld(rest))
  const guards = [versionGuard(stored, 'again')]
  const kept = definition.kept?.(object)
  if (kept !== undefined) {
    const put = putObject(stored.key, definition, withMetadata(kept.object, { resourceVersion: undefined }))
    // kubectl waits until no object has the uid in the answer, so the answer has none.
    const value = statusValue(definition, name, '')
    const answer: Answer = { kind: 'value', code: 200, value, warnings: [kept.warning] }
    return { guards, writes: options.dryRun ? [] : [put], answer: () => answer }
  }
  const marked = markDeleted(definition, object, options, rest.clock.wallMs())
  if (!isFinished(definition, marked)) {
    if (isEqual(marked, object)) return { guards, writes: [], answer: () => ({ kind: 'object', code: 200, definition, bytes: stored.value, revision: stored.revision }) }
    if (options.dryRun) return { guards, writes: [], answer: () => ({ kind: 'value', code: 200, value: marked, definition }) }
    const put = await putConverted(rest, stored.key, definition, withMetadata(marked, { resourceVersion: undefined }))
    return { guards, writes: [put], answer: (revision) => ({ kind: 'object', code: 200, definition, bytes: put.value, revision }) }
  }
  const released = [...allocationChanges(definition, stored.key, object, undefined, () => 'again').writes, ...ledgerClosing(rest, definition, namespace)]
  const writes = options.dryRun ? [] : [{ kind: 'delete' as const, key: stored.key }, ...released]
  // Some kinds answer the object as it was last, others a Status.
  const answer = (): Answer => (!answersWithObject(definition)
    ? { kind: 'value', code: 200, value: statusValue(definition, name, metadataText(object, 'uid')) }
    : { kind: 'object', code: 200, definition, bytes: putObject(stored.key, definition, marked).value, revision: stored.revision })
  return { guards, writes, answer }
}

function statusValue(definition: ResourceDefinition, name: string, uid: string): JsonObject {
  const { code: _code, ...status } = success(definition, name, uid)
  const details: JsonObject = { name, ...(definition.group === '' ? {} : { group: definition.group }), kind: definition.resource, uid }
  return { ...status, metadata: {}, details }
}

/** The object with its deletion begun, or begun again with a shorter grace period. */
function markDeleted(definition: ResourceDefinition, object: JsonObject, options: DeleteOptions, nowMs: number): JsonObject {
  const metadata = metadataOf(object)
  const graceSeconds = definition.gracePeriodSeconds?.(object, options.graceSeconds)
  const finalizers = finalizersAfter(definition, metadata['finalizers'], options)
  if (isTerminating(object)) {
    const left = metadata['deletionGracePeriodSeconds']
    const shorter = graceSeconds !== undefined && typeof left === 'number' && graceSeconds < left
    if (!shorter) return withFinalizers(object, finalizers)
    return withFinalizers(withMetadata(object, { deletionTimestamp: deletionTime(nowMs, graceSeconds), deletionGracePeriodSeconds: graceSeconds }), finalizers)
  }
  const seconds = graceSeconds ?? 0
  const generation = metadata['generation']
  const begun = withMetadata(object, {
    deletionTimestamp: deletionTime(nowMs, seconds),
    // A kind that holds its own deletion has no period of grace to count.
    deletionGracePeriodSeconds: definition.holdsDeletion === undefined ? seconds : undefined,
    generation: typeof generation === 'number' ? generation + 1 : undefined,
  })
  const terminated = definition.terminate === undefined ? begun : definition.terminate(begun)
  return withFinalizers(terminated, finalizersAfter(definition, metadataOf(terminated)['finalizers'], options))
}

const deletionTime = (nowMs: number, seconds: number): string => timestamp(nowMs + seconds * 1000)

function withFinalizers(object: JsonObject, finalizers: readonly Json[]): JsonObject {
  return withMetadata(object, { finalizers: finalizers.length === 0 ? undefined : finalizers })
}

function finalizersAfter(definition: ResourceDefinition, present: Json | undefined, options: DeleteOptions): readonly Json[] {
  const known: readonly Json[] = Array.isArray(present) ? present : []
  if (options.propagation === undefined) {
    return definition.defaultPropagation === 'Orphan' && !known.includes(orphanFinalizer) ? [...known, orphanFinalizer] : known
  }
  const wanted = finalizerOf[options.propagation]
  const others = known.filter((finalizer) => finalizer !== foregroundFinalizer && finalizer !== orphanFinalizer)
  return wanted === undefined ? others : [...others, wanted]
}

/** Throws 409 unless the object is the one, at the version, that the client means. */
export function checkPreconditions(definition: ResourceDefinition, name: string, object: JsonObject, stored: StoredValue, options: DeleteOptions): void {
  const uid = metadataText(object, 'uid')
  const subject = { group: definition.group, resource: definition.kind }
  if (options.uid !== undefined && options.uid !== uid) {
    throw conflict(subject, name, `the UID in the precondition (${options.uid}) does not match the UID in record (${uid}). The object might have been deleted and then recreated`)
  }
  if (options.resourceVersion !== undefined && options.resourceVersion !== String(stored.revision)) {
    throw conflict(subject, name, `the ResourceVersion in the precondition (${options.resourceVersion}) does not match the ResourceVersion in record (${stored.revision}). The object might have been modified`)
  }
}

/** Options from the body, completed by the query. */
export async function readDeleteOptions(call: Call): Promise<DeleteOptions> {
  const body = await deleteBody(call)
  const { query } = call
  const preconditions = isObject(body['preconditions']) ? body['preconditions'] : {}
  const dryRun = [...query.getAll('dryRun'), ...(Array.isArray(body['dryRun']) ? body['dryRun'] : [])].map(String).filter((value) => value !== '')
  const propagation = text(body['propagationPolicy']) ?? (query.get('propagationPolicy') || undefined)
  const orphan = typeof body['orphanDependents'] === 'boolean' ? body['orphanDependents'] : query.has('orphanDependents') ? truthy(query.get('orphanDependents')) : undefined
  const errors = [...propagationErrors(propagation, orphan), ...dryRunErrors(dryRun)]
  if (errors.length > 0) throw invalid(optionsKind, '', errors)
  const seconds = typeof body['gracePeriodSeconds'] === 'number' ? body['gracePeriodSeconds'] : integer(query.get('gracePeriodSeconds'))
  return {
    graceSeconds: seconds,
    propagation: propagationOf(propagation, orphan),
    uid: anyText(preconditions['uid']),
    resourceVersion: anyText(preconditions['resourceVersion']),
    dryRun: dryRun.length > 0,
  }
}

/** An empty precondition is one that no object meets. */
const anyText = (value: Json | undefined): string | undefined => (typeof value === 'string' ? value : undefined)

async function deleteBody(call: Call): Promise<JsonObject> {
  if (call.body.value !== undefined) return call.body.value
  if ((await call.body.bytes()).length === 0) return {}
  let value: Json
  try {
    value = (await readRaw(call.body, 'DeleteOptions')).value
  } catch (error) {
    throw error instanceof UnreadableBody && error.format === 'json' ? internal(error.decoderProblem) : error
  }
  if (!isObject(value)) return {}
  if (value['kind'] !== undefined && value['kind'] !== 'DeleteOptions') {
    throw internal(`no kind ${JSON.stringify(value['kind'])} is registered for version ${JSON.stringify(value['apiVersion'])} in scheme "k8s.io/apimachinery/pkg/apis/meta/internalversion/scheme/register.go:27"`)
  }
  const decoded = decodeTyped(value, 'io.k8s.apimachinery.pkg.apis.meta.v1.DeleteOptions')
  if (!decoded.ok) throw internal(decoded.message)
  return decoded.object
}

const text = (value: Json | undefined): string | undefined => (typeof value === 'string' && value !== '' ? value : undefined)

function propagationErrors(propagation: string | undefined, orphan: boolean | undefined): readonly FieldError[] {
  if (propagation === undefined) return []
  if (orphan !== undefined) return [{ type: 'FieldValueInvalid', field: 'propagationPolicy', detail: `Invalid value: "${propagation}": orphanDependents and deletionPropagation cannot be both set` }]
  if (['Foreground', 'Background', 'Orphan'].includes(propagation)) return []
  return [{ type: 'FieldValueNotSupported', field: 'propagationPolicy', detail: `Unsupported value: "${propagation}": supported values: "Foreground", "Background", "Orphan", "nil"` }]
}

function propagationOf(propagation: string | undefined, orphan: boolean | undefined): DeleteOptions['propagation'] {
  if (orphan !== undefined) return orphan ? 'Orphan' : 'Background'
  return (['Foreground', 'Background', 'Orphan'] as const).find((known) => known === propagation)
}

/** Deletes all objects that the selectors choose, many at once; answers the list as it was. */
export async function deleteCollection(rest: Rest, call: Call, definition: ResourceDefinition, namespace: string): Promise<Answer> {
  const options = await readDeleteOptions(call)
  const { selection } = readListOptions(call.query, definition)
  // An old copy may lack all that is to go, and then nothing would be written that could be refused.
  if (!options.dryRun) await rest.storage.freshForWrite()
  const list = await listObjects(rest.storage, call, definition, namespace)
  if (list.kind !== 'list') return list
  const waiting = list.items.filter(storedSelector(selection, definition, rest.storage))
  const each = Math.min(deletedTogether, Math.ceil(waiting.length / deleteCollectionWorkers))
  const worker = async (): Promise<void> => {
    for (let some = waiting.splice(0, each); some.length > 0; some = waiting.splice(0, each)) await deleteSome(rest, call, definition, some, options)
  }
  await Promise.all(Array.from({ length: deleteCollectionWorkers }, worker))
  return list
}

/** Deletes those that can go at once in one transaction, and the others one after the other. */
async function deleteSome(rest: Rest, call: Call, definition: ResourceDefinition, listed: readonly StoredValue[], options: DeleteOptions): Promise<void> {
  const write = (deletions: readonly Deletion[]): Promise<number | 'again'> =>
    commitGuarded(rest.storage, [...fenceGuards(call.fence), ...deletions.flatMap(({ guards }) => guards)], deletions.flatMap(({ writes }) => writes), call)
  const together: { readonly stored: StoredValue; readonly deletion: Deletion }[] = []
  for (const stored of listed) {
    const deletion = await planListed(rest, call, definition, stored, options)
    // What has to stay for a while is written as a whole, and may be long.
    if (deletion?.writes.some(({ kind }) => kind === 'put') === false) together.push({ stored, deletion })
    else if (deletion === undefined || await write([deletion]) === 'again') await deleteListed(rest, call, definition, stored, options)
  }
  const deletions = together.map(({ deletion }) => deletion).filter(({ writes }) => writes.length > 0)
  if (deletions.length === 0 || await write(deletions) !== 'again') return
  // Somebody has changed one of them.
  for (const { stored } of together) await deleteListed(rest, call, definition, stored, options)
}

/** Undefined for one that is refused, which may be otherwise once it is looked at anew. */
async function planListed(rest: Rest, call: Call, definition: ResourceDefinition, stored: StoredValue, options: DeleteOptions): Promise<Deletion | undefined> {
  const object = rest.storage.decode(definition, stored)
  try {
    return await planDeletion(rest, call, definition, metadataText(object, 'namespace'), metadataText(object, 'name'), stored, options)
  } catch (error) {
    if (error instanceof ApiError) return undefined
    throw error
  }
}

async function deleteListed(rest: Rest, call: Call, definition: ResourceDefinition, stored: StoredValue, options: DeleteOptions): Promise<void> {
  const object = rest.storage.decode(definition, stored)
  try {
    await deleteOne(rest, call, definition, metadataText(object, 'namespace'), metadataText(object, 'name'), options)
  } catch (error) {
    if (!(error instanceof ApiError) || error.reason !== 'NotFound') throw error
  }
}
