// Removes objects from a project, from the outside in: no request is sent to a Pod that ends, and no Pod outlives its
// network policy.
import { byService } from '../convert/sidecars/views.ts'
import type { ProjectObject } from '../convert/types.ts'
import { isWorkload, keyOf, pathsOf, serviceOf } from './kinds.ts'
import { filesInUse } from './plan.ts'
import { readRunning } from './reading.ts'
import type { Session } from './session.ts'
import { remove } from './writing.ts'

/**
 * Whether it leads in from outside. A Service keeps its published ports from its successor for as long as it is there.
 */
const isRoute = (object: ProjectObject): boolean =>
  object.kind === 'Ingress' || (object.kind === 'Service' && object.spec?.type === 'LoadBalancer')

const servicesOf = (workloads: readonly ProjectObject[]): ReadonlySet<string> =>
  new Set(workloads.flatMap(byService).map(serviceOf))

/** ConfigMaps and Secrets that are still needed stay. Tells which services go. */
export async function prune(session: Session, objects: readonly ProjectObject[]): Promise<void> {
  if (objects.length === 0) return
  // Wide routes go first, or they would serve the paths of narrow ones without their guards.
  const lengthOf = (route: ProjectObject): number => Math.min(...pathsOf(route).map(({ length }) => length))
  const routes = objects.filter(isRoute).toSorted((a, b) => lengthOf(a) - lengthOf(b))
  const workloads = objects.filter(isWorkload)
  const leaving = new Set(workloads.map(keyOf))
  const staying = (await readRunning(session)).workloads.filter((object) => !leaving.has(keyOf(object)))
  const gone = servicesOf(workloads).difference(servicesOf(staying))
  if (gone.size > 0) session.say(`removing ${[...gone].join(', ')}`)
  await remove(session, routes)
  await remove(session, workloads)
  const inUse = filesInUse(await readRunning(session))
  await remove(
    session,
    objects.filter((object) => !isRoute(object) && !isWorkload(object) && !inUse.has(keyOf(object))),
  )
}
