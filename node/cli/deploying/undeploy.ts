// `shoal undeploy`: removes a project from the cluster. Data goes only with --volumes, and after the person has seen
// which.
import { namespaceOf } from '../../deploy/convert/names.ts'
import { deleteHistory, readRecord } from '../../deploy/history/store.ts'
import { deleteLogins } from '../../deploy/registries/stored-logins.ts'
import { lostAnnotations } from '../../deploy/rollout/annotations.ts'
import { isVolume } from '../../deploy/rollout/kinds.ts'
import { readDeployed, undeploy } from '../../deploy/rollout/undeploy.ts'
import { confirmed } from '../confirming.ts'
import type { CliContext } from '../verb.ts'
import { mayGoOn, originConcern } from './concerns.ts'
import { withConnection } from './connection.ts'
import type { UndeployFlags } from './flags.ts'
import { requestedProject } from './request.ts'
import { originOf } from './subject.ts'

/** Answers the exit status. Without a `name` it is the project of this folder. */
export async function runUndeploy(
  context: CliContext,
  name: string | undefined,
  flags: UndeployFlags,
): Promise<number> {
  const project = name === undefined ? requestedProject(context.environment, undefined, flags) : undefined
  const namespace = namespaceOf(name ?? project?.name ?? '')
  return withConnection(context, flags, async (connection) => {
    const objects = await readDeployed(connection.client, namespace)
    const doomed = flags.volumes === true ? objects.filter(isVolume).map(({ metadata }) => metadata.name) : []
    connection.say(`taking ${namespace} out of ${connection.server}`)
    if (project !== undefined) {
      const { source } = await readRecord({ client: connection.client, namespace })
      const concerns = originConcern(project, source?.origin, originOf(project), flags)
      if (!(await mayGoOn(context, flags, concerns, 'undeploy', namespace))) return 1
    }
    if (doomed.length > 0) {
      context.err(
        `These volumes will be deleted with their data: ${doomed.join(', ')}. \`shoal undo\` can restore it only while the disks have space to keep it.`,
      )
      if (!(await confirmed(flags, 'undeploy --volumes', namespace))) return 1
    }
    const kept = await undeploy(namespace, doomed, connection, deleteHistory)
    await deleteLogins({ client: connection.client, namespace })
    for (const warning of lostAnnotations(objects)) context.err(warning)
    context.out(`${namespace} is removed.`)
    if (kept.length > 0)
      context.out(
        `Its volumes stay for the next deployment: ${kept.join(', ')}. \`shoal undeploy ${namespace} --volumes\` deletes them.`,
      )
    else context.out(`Any certificates stay. \`kubectl delete namespace ${namespace}\` removes them too.`)
    return 0
  })
}
