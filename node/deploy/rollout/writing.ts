// The three writes of a deployment: an object is applied, put back as it was, or removed. Each may be done twice.
import { compact } from '../../client/client.ts'
import { ApiError, ifAlreadyExists, ifNotFound, isNotFound } from '../../client/errors.ts'
import type { JsonObject } from '../../objects/json.ts'
import { podSpecOf } from '../convert/live.ts'
import type { ProjectObject } from '../convert/types.ts'
import { objectRefused, objectStays } from './errors.ts'
import { isVolume, isWorkload, keyOf, manager, typeOf } from './kinds.ts'
import { rehearsalsAtOnce, removalMs } from './limits.ts'
import { pause, type Session } from './session.ts'

/** Whether the API refused a change that only a new object can have. A volume is never made anew for that. */
function needsReplacing(object: ProjectObject, error: unknown): boolean {
  const isInvalid = error instanceof ApiError && error.reason === 'Invalid'
  return isInvalid && !isVolume(object) && /field is immutable|may not change once set/.test(error.message)
}

const refusal = (object: ProjectObject, error: unknown): unknown =>
  error instanceof ApiError ? objectRefused.make({ object: keyOf(object), reason: error.message }, error) : error

/** The project is the truth about the fields that it sets, so it takes them from other managers. */
function sendApply(
  { client, namespace }: Session,
  object: ProjectObject,
  query: { readonly dryRun?: 'All' },
): Promise<unknown> {
  return client.transport.send({
    method: 'PATCH',
    path: client.resource(typeOf(object.kind)).path(namespace, object.metadata.name),
    query: { fieldManager: manager, force: 'true', fieldValidation: 'Strict', ...query },
    contentType: 'application/apply-patch+yaml',
    body: compact(object),
  })
}

async function rehearse(session: Session, object: ProjectObject): Promise<unknown> {
  try {
    return await sendApply(session, object, { dryRun: 'All' })
  } catch (error) {
    if (needsReplacing(object, error)) return undefined
    throw refusal(object, error)
  }
}

/**
 * What the cluster would make of each object, by its key; undefined where it had to be replaced. Writes nothing. Throws
 * SHOAL_OBJECT_REFUSED.
 */
export async function rehearseAll(
  session: Session,
  objects: readonly ProjectObject[],
): Promise<ReadonlyMap<string, unknown>> {
  const results = new Map<string, unknown>()
  for (let first = 0; first < objects.length; first += rehearsalsAtOnce) {
    await session.checkpoint()
    const batch = objects.slice(first, first + rehearsalsAtOnce)
    await Promise.all(batch.map(async (object) => results.set(keyOf(object), await rehearse(session, object))))
  }
  return results
}

async function writeOrReplace(session: Session, object: ProjectObject, write: () => Promise<unknown>): Promise<void> {
  await session.checkpoint()
  try {
    await write().catch(async (error: unknown) => {
      if (!needsReplacing(object, error)) throw error
      await remove(session, [object])
      await write()
    })
  } catch (error) {
    throw refusal(object, error)
  }
}

/** Server-side apply. Throws SHOAL_OBJECT_REFUSED. */
export const apply = (session: Session, object: ProjectObject): Promise<void> =>
  writeOrReplace(session, object, () => sendApply(session, object, {}))

/** A merge patch. Later deployments keep the fields that it adds, unless the project sets them too. */
export async function patch(session: Session, { kind, metadata }: ProjectObject, changes: JsonObject): Promise<void> {
  await session.checkpoint()
  await session.client.resource(typeOf(kind)).patch(metadata.name, session.namespace, changes)
}

/** Makes an object what it was when it was read, with all that others had set in it. Throws SHOAL_OBJECT_REFUSED. */
export async function putBack(session: Session, object: ProjectObject): Promise<void> {
  const api = session.client.resource(typeOf(object.kind))
  const { name, labels, annotations, managedFields } = object.metadata
  const earlier = { ...withoutSelector(object), metadata: { name, namespace: session.namespace, labels, annotations } }
  await writeOrReplace(session, object, async () => {
    try {
      await api.update(earlier)
    } catch (error) {
      if (!isNotFound(error)) throw error
      await api.create(earlier).catch(ifAlreadyExists(undefined))
    }
  })
  // That write has made the fields its own, and the next apply would not remove those that have left the project.
  await api.patch(name, session.namespace, { metadata: { managedFields } })
}

/** A Job's selector names its uid, which a Job that is made anew does not have. */
export function withoutSelector(object: ProjectObject): ProjectObject {
  if (object.kind !== 'Job' || object.spec === undefined) return object
  const { template } = object.spec
  const labels = Object.entries(template.metadata?.labels ?? {}).filter(([key]) => !key.endsWith('controller-uid'))
  const metadata = { ...template.metadata, labels: Object.fromEntries(labels) }
  return { ...object, spec: { ...object.spec, selector: undefined, template: { ...template, metadata } } }
}

const graceMsOf = (object: ProjectObject): number => (podSpecOf(object)?.terminationGracePeriodSeconds ?? 0) * 1000

/** Deletes objects, and waits until they are gone; a workload is gone after its Pods. Throws SHOAL_OBJECT_STAYS. */
export async function remove(session: Session, objects: readonly ProjectObject[]): Promise<void> {
  const { client, clock, namespace } = session
  for (const object of objects) {
    await session.checkpoint()
    const propagationPolicy = isWorkload(object) ? 'Foreground' : 'Background'
    await client
      .resource(typeOf(object.kind))
      .delete(object.metadata.name, namespace, { propagationPolicy })
      .catch(ifNotFound(undefined))
  }
  const untilMs = clock.bootMs() + removalMs + Math.max(0, ...objects.map(graceMsOf))
  const isThere = ({ kind, metadata }: ProjectObject): Promise<boolean> =>
    client
      .resource(typeOf(kind))
      .get(metadata.name, namespace)
      .then(() => true, ifNotFound(false))
  for (const object of objects) {
    while (await isThere(object)) {
      if (clock.bootMs() > untilMs) throw objectStays.make({ namespace, object: keyOf(object) })
      await pause(session)
    }
  }
}
