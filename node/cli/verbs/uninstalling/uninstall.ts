// shoal uninstall: removes Shoal from this machine. A node first leaves its cluster; on a laptop only the command goes.
import { existsSync, readdirSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ShoalError } from '../../../base/errors.ts'
import { daemonOptions } from '../../../config/options.ts'
import { controlRoutes } from '../../../control/routes.ts'
import { variablesInFile } from '../../../platform/outside/kept-settings.ts'
import { confirmed, yesFlag } from '../../confirming.ts'
import { badArgument } from '../../errors.ts'
import { readYardConfig } from '../../machines/yard-process.ts'
import { askDaemon, isUnanswered } from '../../target.ts'
import { cannotLeave } from '../../uninstalling/errors.ts'
import { planUninstall, type Situation } from '../../uninstalling/plan.ts'
import {
  checkRemovable,
  commandIn,
  hasService,
  hasServiceData,
  removeService,
  stopNode,
} from '../../uninstalling/removal.ts'
import { type CliContext, defineVerb, type Flags } from '../../verb.ts'
import { down } from '../machine.ts'
import { leaveCluster } from '../replacing/leaving.ts'

const uninstallFlags = [
  ['--purge', 'also delete the data: cluster state, volumes, images and options'],
  ['--force', 'do not leave the cluster first, even if it loses its quorum or volumes'],
  yesFlag,
] as const
type UninstallFlags = Flags<typeof uninstallFlags>

/** Something to remove, and what the user is told before. */
interface Step {
  readonly consequences: readonly string[]
  readonly run: () => Promise<unknown>
}

async function nodesOfCluster(
  context: CliContext,
  flags: UninstallFlags,
  dataDirectory: string,
): Promise<Situation['nodes']> {
  if (!hasService() || !existsSync(join(dataDirectory, 'cluster.json'))) return []
  try {
    const status = await askDaemon(context, { dataDir: dataDirectory }, controlRoutes.status.request())
    return status.removed ? [] : status.peers
  } catch (error) {
    // --force has to work with a daemon that is broken in any way.
    if (isUnanswered(error) || flags.force === true) return undefined
    throw error
  }
}

async function leave(context: CliContext, dataDirectory: string): Promise<void> {
  try {
    await leaveCluster(context, { dataDir: dataDirectory })
    context.out('this node has left the cluster')
  } catch (error) {
    throw error instanceof ShoalError ? cannotLeave.make({ reason: `${error.message}. ${error.remedy}` }, error) : error
  }
}

async function nodeStep(context: CliContext, flags: UninstallFlags): Promise<Step> {
  const purges = flags.purge === true
  const configured = variablesInFile('/etc/default/shoal')['SHOAL_DATA_DIR'] || daemonOptions.dataDirectory.default
  const dataDirectory = existsSync(configured) ? realpathSync(configured) : configured
  await checkRemovable(dataDirectory, purges)
  const volumeFolder = join(dataDirectory, 'volumes')
  const { leaves, consequences } = planUninstall({
    nodes: await nodesOfCluster(context, flags, dataDirectory),
    volumes: existsSync(volumeFolder) ? readdirSync(volumeFolder).filter((name) => !name.startsWith('.')) : [],
    dataDirectory,
    purges,
    isForced: flags.force === true,
  })
  const run = async (): Promise<void> => {
    if (leaves) await leave(context, dataDirectory)
    context.out('stopping the daemon and the Pods')
    await stopNode(dataDirectory)
    await removeService(purges)
  }
  return { consequences: ["Shoal's services, Pods, network and program are removed.", ...consequences], run }
}

function localClusterSteps(context: CliContext, flags: UninstallFlags): readonly Step[] {
  if (readYardConfig(context.home) === undefined) return []
  const data = flags.purge === true ? 'DELETED' : 'kept'
  const consequences = [`The cluster of \`shoal up\` is stopped, and its data in ${context.home} is ${data}.`]
  return [{ consequences, run: () => down(context, flags.purge === true) }]
}

/** Empty if nothing is installed. */
async function stepsFor(context: CliContext, flags: UninstallFlags, project: string): Promise<readonly Step[]> {
  const isRoot = process.getuid?.() === 0
  const isNode = hasService() || (flags.purge === true && hasServiceData())
  const removesNode = isNode && isRoot
  // On a node, install.sh may have brought the copy that was then installed as the service.
  const folders = new Set([dirname(project), ...(removesNode ? ['/usr/local/lib/shoal'] : [])])
  const commands = [...folders].flatMap((folder) => commandIn(folder) ?? [])
  if (!removesNode && commands.length === 0) {
    if (isNode) throw badArgument.make({ argument: 'uninstall', expected: 'root, since this machine is a node' })
    return []
  }
  if (isNode && !isRoot) context.out('This machine stays a node. Only root can remove that installation.')
  return [
    ...localClusterSteps(context, flags),
    ...(removesNode ? [await nodeStep(context, flags)] : []),
    ...commands.map(({ folder, remove }) => ({ consequences: [`The command in ${folder} is removed.`], run: remove })),
  ]
}

/** Never goes through a kubeconfig, and leaves kubeconfigs alone. */
export const uninstallVerb = defineVerb({
  usage: 'uninstall',
  summary: 'leave the cluster and remove Shoal from this machine, but keep its data',
  flags: uninstallFlags,
  examples: ['shoal uninstall', 'shoal uninstall --purge --yes'],
  run: async (context, _args, flags) => {
    const project = join(dirname(context.main), '..')
    const steps = await stepsFor(context, flags, project)
    if (steps.length === 0) {
      context.out(`Shoal is not installed as a service or from a release. This command runs from ${project}:`)
      context.out('delete that directory, and run `npm uninstall -g shoal` if npm installed it.')
      return 0
    }
    for (const line of steps.flatMap(({ consequences }) => consequences)) context.out(line)
    if (!(await confirmed(flags, 'uninstall', flags.purge === true ? 'purge' : 'uninstall'))) return 1
    for (const step of steps) await step.run()
    context.out('Shoal is uninstalled')
    return 0
  },
})
