// Gives a cluster definitions of custom resources that people expect to be there, and objects of them, once: what
// people replace or delete stays so. That it was done stands on the namespace kube-system, which nobody deletes.
// Clusters from before get them with their next start.
import { isAlreadyExists, isConflict, isNotFound } from '../client/errors.ts'
import type { Transport } from '../client/types.ts'
import { has, objectIn, objectsIn, stringIn } from '../objects/access.ts'
import type { JsonObject } from '../objects/json.ts'
import { isMark, nextToNothing } from '../resources/custom/built-in.ts'

export interface Bundle {
  /** On the namespace kube-system: the cluster has had it. */
  readonly annotation: string
  /** The value of that annotation. */
  readonly mark?: string
  /** Who makes the definitions, for server-side apply. */
  readonly manager: string
  readonly definitions: readonly JsonObject[]
  /** Objects of these kinds, and the paths where they are created. */
  readonly objects: readonly { readonly path: string; readonly object: JsonObject }[]
}

const mergePatch = 'application/merge-patch+json'
const markedPath = '/api/v1/namespaces/kube-system'
const definitionsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'

const pathOf = (definition: JsonObject): string => `${definitionsPath}/${stringIn(definition, 'metadata', 'name')}`

/** The value of an annotation of kube-system; undefined if it has none. */
export async function readMark(
  transport: Transport,
  annotation: string,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const namespace = await find(transport, markedPath, signal)
  return has(namespace, 'metadata', 'annotations', annotation)
    ? stringIn(namespace, 'metadata', 'annotations', annotation)
    : undefined
}

/** Notes on kube-system what the cluster has had. */
export async function writeMark(
  transport: Transport,
  annotation: string,
  value: string,
  signal?: AbortSignal,
): Promise<void> {
  await transport.send(
    {
      method: 'PATCH',
      path: markedPath,
      contentType: mergePatch,
      body: { metadata: { annotations: { [annotation]: value } } },
    },
    signal,
  )
}

/** The cluster's definition of this name; undefined if it has none. */
export const findDefinition = (
  transport: Transport,
  name: string,
  signal?: AbortSignal,
): Promise<JsonObject | undefined> => find(transport, `${definitionsPath}/${name}`, signal)

/** Whether the manager made the definition, and nobody else has written its `spec` or deleted it since. */
export function isUntouched(definition: JsonObject | undefined, manager: string): boolean {
  const entries = objectsIn(definition, 'metadata', 'managedFields')
  const isForeign = (entry: JsonObject): boolean => entry['manager'] !== manager && has(entry, 'fieldsV1', 'f:spec')
  return (
    entries.some((entry) => entry['manager'] === manager) &&
    !entries.some(isForeign) &&
    !has(definition, 'metadata', 'deletionTimestamp')
  )
}

async function create(
  transport: Transport,
  manager: string,
  path: string,
  body: JsonObject,
  signal: AbortSignal | undefined,
): Promise<void> {
  try {
    await transport.send({ method: 'POST', path, query: { fieldManager: manager }, body }, signal)
  } catch (error) {
    if (!isAlreadyExists(error)) throw error
  }
}

/** Gives up the fields of a definition that the manager has written. */
async function disown(
  transport: Transport,
  manager: string,
  path: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  const found = await find(transport, path, signal)
  const entries = objectsIn(found, 'metadata', 'managedFields')
  const isOwned = entries.some((entry) => entry['manager'] === manager && !isMark(entry))
  if (!isOwned) return
  const managedFields = [nextToNothing(manager), ...entries.filter((entry) => entry['manager'] !== manager)]
  const metadata = { managedFields, resourceVersion: stringIn(found, 'metadata', 'resourceVersion') }
  await transport
    .send({ method: 'PATCH', path, contentType: mergePatch, body: { metadata } }, signal)
    .catch((error: unknown) => {
      if (!isConflict(error)) throw error
      // Its controller accepts its names just now.
      return disown(transport, manager, path, signal)
    })
}

/** Makes a definition, unless there is one of its name. */
export async function addDefinition(
  transport: Transport,
  manager: string,
  definition: JsonObject,
  signal?: AbortSignal,
): Promise<void> {
  // Asked first: where the official ones are there already, nothing is written.
  if ((await find(transport, pathOf(definition), signal)) === undefined)
    await create(transport, manager, definitionsPath, definition, signal)
  await disown(transport, manager, pathOf(definition), signal)
}

/**
 * Puts a definition in the place of the one that was found. Rejects with Conflict if somebody has changed that since.
 */
export async function replaceDefinition(
  transport: Transport,
  manager: string,
  found: JsonObject,
  definition: JsonObject,
  signal?: AbortSignal,
): Promise<void> {
  const metadata = {
    ...objectIn(definition, 'metadata'),
    resourceVersion: stringIn(found, 'metadata', 'resourceVersion'),
  }
  const path = pathOf(definition)
  await transport.send(
    {
      method: 'PATCH',
      path,
      query: { fieldManager: manager },
      contentType: mergePatch,
      body: { ...definition, metadata },
    },
    signal,
  )
  await disown(transport, manager, path, signal)
}

/** Makes what is missing, unless that was done before. False: the kinds are not served yet, so call it again soon. */
export async function bootstrapKinds(
  transport: Transport,
  { annotation, mark = 'made', manager, definitions, objects }: Bundle,
  signal?: AbortSignal,
): Promise<boolean> {
  if ((await readMark(transport, annotation, signal)) !== undefined) return true
  for (const definition of definitions) await addDefinition(transport, manager, definition, signal)
  try {
    for (const { path, object } of objects) await create(transport, manager, path, object, signal)
  } catch (error) {
    if (isNotFound(error)) return false
    throw error
  }
  await writeMark(transport, annotation, mark, signal)
  return true
}

async function find(
  transport: Transport,
  path: string,
  signal: AbortSignal | undefined,
): Promise<JsonObject | undefined> {
  try {
    // The API answers JSON; the transport gives it untyped.
    return (await transport.send({ method: 'GET', path }, signal)) as JsonObject
  } catch (error) {
    if (!isNotFound(error)) throw error
    return undefined
  }
}
