// Takes a project out of the cluster. Its namespace stays, with the certificates and whatever else others have put
// there.
import type { Client } from '../../client/client.ts'
import { ifNotFound, ifOutOfReach } from '../../client/errors.ts'
import { jobs, namespaces } from '../../client/resource-types.ts'
import { oneOffLabel } from '../../objects/pods/projects.ts'
import { managerLabel, type ProjectObject } from '../convert/types.ts'
import type { DeployDeps } from './deploy.ts'
import { notDeployed } from './errors.ts'
import { isVolume, manager, projectOf } from './kinds.ts'
import { withLock } from './lock.ts'
import { prune } from './pruning.ts'
import { readObjects } from './reading.ts'
import { type Session, sessionOf } from './session.ts'
import { markFinished } from './unfinished.ts'
import { remove } from './writing.ts'

/** The name of the project that has this namespace. Throws SHOAL_NOT_DEPLOYED. */
export async function deployedProject(client: Client, namespace: string): Promise<string> {
  const api = client.resource(namespaces)
  const project = await api.get(namespace).then(projectOf, ifNotFound(undefined))
  if (project !== undefined) return project
  const { items } = await api.list({ labelSelector: `${managerLabel}=${manager}` }).catch(ifOutOfReach({ items: [] }))
  throw notDeployed.make({ project: namespace, deployed: items.map(({ metadata }) => metadata.name ?? '') })
}

/** The objects of the project that has this namespace. Throws SHOAL_NOT_DEPLOYED. */
export async function readDeployed(client: Client, namespace: string): Promise<readonly ProjectObject[]> {
  const project = await deployedProject(client, namespace)
  return (await readObjects({ client, namespace })).filter((object) => projectOf(object) === project)
}

/** Some Jobs of `shoal run` have no owner. Their Pods keep a claim from being deleted, even after they have ended. */
async function removeOneOffJobs(session: Session): Promise<void> {
  const { client, namespace } = session
  const { items } = await client.resource(jobs).list({ namespace, labelSelector: oneOffLabel })
  const objects = items.map(({ metadata: { name = '' }, spec }): ProjectObject => ({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name },
    spec,
  }))
  await remove(session, objects)
}

/** Of its volumes only the claims named in `volumes` are deleted. Answers the names of those that stay. */
export function undeploy(
  namespace: string,
  volumes: readonly string[],
  deps: Omit<DeployDeps, 'explain' | 'signal'>,
  deleteHistory?: (session: Session, hasVolumes: boolean) => Promise<void>,
): Promise<readonly string[]> {
  const { client, say } = deps
  const waiting = sessionOf(namespace, deps)
  return withLock(waiting, deps.holder, async (keep) => {
    const session = { ...waiting, checkpoint: keep }
    const objects = await readDeployed(client, namespace)
    const claims = objects.filter(isVolume)
    const doomed = claims.filter(({ metadata }) => volumes.includes(metadata.name))
    await markFinished(session)
    await removeOneOffJobs(session)
    await prune(
      session,
      objects.filter((object) => !isVolume(object)),
    )
    await remove(session, doomed)
    for (const { metadata } of doomed) say(`volume ${metadata.name}: deleted`)
    await deleteHistory?.(session, doomed.length < claims.length)
    return claims.filter((claim) => !doomed.includes(claim)).map(({ metadata }) => metadata.name)
  })
}
