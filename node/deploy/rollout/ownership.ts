// Keeps a project to what is its own: it takes over neither a namespace nor an object that somebody else made.
import { ifAlreadyExists, ifNotFound } from '../../client/errors.ts'
import { namespaces } from '../../client/resource-types.ts'
import type { Namespace } from '../../objects/generated/core-v1.ts'
import { hasIsolatedLabel } from '../../objects/services/isolated.ts'
import { type Conversion, managerLabel, projectLabel, type ProjectObject } from '../convert/types.ts'
import { namespaceEnding, namespaceIsolated, namespaceTaken, objectsTaken } from './errors.ts'
import { keyOf, manager, projectOf } from './kinds.ts'
import { readObjects } from './reading.ts'
import type { Session } from './session.ts'

type Place = Pick<Session, 'client' | 'namespace'>

function namespaceIn({ objects }: Conversion): Namespace {
  return objects.find((object) => object.kind === 'Namespace') ?? { metadata: {} }
}

/** Whether the namespace is there. Throws SHOAL_NAMESPACE_TAKEN, SHOAL_NAMESPACE_ISOLATED and SHOAL_NAMESPACE_ENDING. */
async function checkNamespace({ client, namespace }: Place, project: string): Promise<boolean> {
  const present = await client.resource(namespaces).get(namespace).catch(ifNotFound(undefined))
  if (present === undefined) return false
  if (present.metadata.deletionTimestamp !== undefined) throw namespaceEnding.make({ namespace })
  if (hasIsolatedLabel(present)) throw namespaceIsolated.make({ namespace })
  if (projectOf(present) !== project)
    throw namespaceTaken.make({ namespace, labels: `${projectLabel}=${project} ${managerLabel}=${manager}` })
  return true
}

/**
 * Makes the project's namespace unless it is there. One that is there is not written: its user may have no right to.
 */
export async function ensureNamespace(place: Place, conversion: Conversion): Promise<void> {
  while (!(await checkNamespace(place, conversion.project))) {
    await place.client.resource(namespaces).create(namespaceIn(conversion)).catch(ifAlreadyExists(undefined))
  }
}

/**
 * The project's objects in the cluster. Throws SHOAL_NAMESPACE_TAKEN, SHOAL_NAMESPACE_ENDING and SHOAL_OBJECTS_TAKEN.
 */
export async function readOwn(place: Place, conversion: Conversion): Promise<readonly ProjectObject[]> {
  const { project } = conversion
  if (!(await checkNamespace(place, project))) return []
  const all = await readObjects(place)
  const wanted = new Set(conversion.objects.map(keyOf))
  const taken = all
    .filter((object) => projectOf(object) !== project)
    .map(keyOf)
    .filter((key) => wanted.has(key))
  if (taken.length > 0) throw objectsTaken.make({ namespace: place.namespace, objects: taken })
  return all.filter((object) => projectOf(object) === project)
}
