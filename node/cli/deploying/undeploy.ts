// `shoal undeploy`: removes a project from the cluster. Data goes only with --volumes, and after the person has seen
// which.
import { isClone } from '../../backup/model/clones.ts'
import { ifNotFound } from '../../client/errors.ts'
import { namespaces } from '../../client/resource-types.ts'
import { namespaceOf } from '../../deploy/convert/names.ts'
import { deleteHistory, readRecord } from '../../deploy/history/store.ts'
import { deleteLogins } from '../../deploy/registries/stored-logins.ts'
import { lostAnnotations } from '../../deploy/rollout/annotations.ts'
import { isVolume } from '../../deploy/rollout/kinds.ts'
import { readDeployed, undeploy } from '../../deploy/rollout/undeploy.ts'
import type { Namespace } from '../../objects/generated/core-v1.ts'
import { isMachineClaim } from '../../objects/volumes/host-folders.ts'
import { confirmed } from '../confirming.ts'
import { badArgument, notReady } from '../errors.ts'
import { pollUntil } from '../polling.ts'
import type { CliContext } from '../verb.ts'
import { mayGoOn, originConcern } from './concerns.ts'
import { type Connection, withConnection } from './connection.ts'
import type { UndeployFlags } from './flags.ts'
import { requestedProject } from './request.ts'
import { originOf } from './subject.ts'

/** Pods get their grace period, and the nodes remove the data. */
const cloneRemoval = { everyMs: 200, timeoutMs: 300_000 }

/** A clone is its namespace, and nothing of it is kept. */
async function removeClone(
  context: CliContext,
  { client }: Connection,
  { metadata: { name = '', uid } }: Namespace,
  flags: UndeployFlags,
): Promise<number> {
  if (flags.volumes !== true)
    throw badArgument.make({ argument: name, expected: '--volumes as well, since a clone is removed with its data' })
  context.err(`The clone ${name} will be deleted with its data. That cannot be undone.`)
  if (!(await confirmed(flags, 'undeploy --volumes', name))) return 1
  const api = client.resource(namespaces)
  await api.delete(name, undefined, { uid }).catch(ifNotFound(undefined))
  const isGone = async (): Promise<boolean> => (await api.get(name).catch(ifNotFound(undefined)))?.metadata.uid !== uid
  if (!(await pollUntil(isGone, cloneRemoval))) {
    const hint = `\`shoal why namespace/${name}\` says what it waits for`
    throw notReady.make({ what: `the clone ${name} was not removed`, seconds: cloneRemoval.timeoutMs / 1000, hint })
  }
  context.out(`The clone ${name} is removed.`)
  return 0
}

/** Answers the exit status. Without a `name` it is the project of this folder. */
export async function runUndeploy(
  context: CliContext,
  name: string | undefined,
  flags: UndeployFlags,
): Promise<number> {
  const project = name === undefined ? requestedProject(context.environment, undefined, flags) : undefined
  const namespace = namespaceOf(name ?? project?.name ?? '')
  return withConnection(context, flags, async (connection) => {
    const found = await connection.client.resource(namespaces).get(namespace).catch(ifNotFound(undefined))
    if (found !== undefined && isClone(found)) return removeClone(context, connection, found, flags)
    const objects = await readDeployed(connection.client, namespace)
    const internal = objects.filter((one) => isVolume(one) && isMachineClaim(one)).map(({ metadata }) => metadata.name)
    const withData = (names: readonly string[]): readonly string[] => names.filter((one) => !internal.includes(one))
    const doomed = flags.volumes === true ? objects.filter(isVolume).map(({ metadata }) => metadata.name) : []
    connection.say(`taking ${namespace} out of ${connection.server}`)
    if (project !== undefined) {
      const { source } = await readRecord({ client: connection.client, namespace })
      const concerns = originConcern(project, source?.origin, originOf(project), flags)
      if (!(await mayGoOn(context, flags, concerns, 'undeploy', namespace))) return 1
    }
    if (withData(doomed).length > 0) {
      context.err(
        `These volumes will be deleted with their data: ${withData(doomed).join(', ')}. ` +
          '`shoal undo` can restore it only while the disks have space to keep it.',
      )
      if (!(await confirmed(flags, 'undeploy --volumes', namespace))) return 1
    }
    const kept = withData(await undeploy(namespace, doomed, connection, deleteHistory))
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
