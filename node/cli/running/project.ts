// What the commands for a deployed project share: the connection to it, and the flags that pick a container.
import { findService, pickReplica, type ProjectPlace, readPods, readServices } from '../../deploy/operating/services.ts'
import { deployedProject } from '../../deploy/rollout/undeploy.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { keepCodeAfterStart, keepCompiledCode } from '../../platform/linked/kept-code.ts'
import { type Connection, withConnection } from '../deploying/connection.ts'
import type { ProjectFlags } from '../deploying/flags.ts'
import { projectNamespace } from '../deploying/project-name.ts'
import { type CliContext, integerFlag } from '../verb.ts'
import type { IndexFlag } from './flags.ts'

/** The highest number that `--index` and `shoal scale` take. */
export const maxReplicas = 10_000

/** A cluster, and a project that is deployed there. */
export type ProjectConnection = Connection & ProjectPlace

/** Runs `use` with the project of `-p` or of this folder. Throws SHOAL_NOT_DEPLOYED. */
export function withProject<T>(
  context: CliContext,
  flags: ProjectFlags,
  use: (project: ProjectConnection) => Promise<T>,
): Promise<T> {
  const namespace = projectNamespace(context, flags)
  return withConnection(context, flags, async (connection) => {
    const project = await deployedProject(connection.client, namespace)
    // `logs --follow` never gets to the end.
    keepCodeAfterStart()
    const result = await use({ ...connection, namespace, project })
    keepCompiledCode()
    return result
  })
}

/** `--index`. As for Docker Compose, 0 means any replica. */
export const indexOf = (flags: IndexFlag): number | undefined =>
  integerFlag(flags, 'index', 0, 0, maxReplicas) || undefined

/** All Pods of a service. Throws SHOAL_NO_SUCH_SERVICE. */
export async function podsOfService(project: ProjectPlace, service: string): Promise<readonly Pod[]> {
  return readPods(project, [findService(project, await readServices(project), service)])
}

/** The running replica that the flags mean. */
export async function chosenReplica(project: ProjectPlace, service: string, flags: IndexFlag): Promise<Pod> {
  return pickReplica(service, await podsOfService(project, service), indexOf(flags))
}
