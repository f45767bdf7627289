// Verbs for scripts that set a machine up: how a running daemon stands, the configuration and first image of a containerd of its
// own, and the linked program.
import { controlRoutes } from '../../control/routes.ts'
import { directIn } from '../../platform/outside/proxy-settings.ts'
import { dirname, join } from 'node:path'
import { machineLife } from '../../platform/process-table.ts'
import { badArgument } from '../errors.ts'
import { linkProgram } from '../installing/linking.ts'
import { installedFolders } from '../../containerd/folders.ts'
import { containerdConfig, machineFolders, runcWithoutGroups } from '../machines/containerd-config.ts'
import { buildImage, pauseRecipe } from '../machines/images.ts'
import { socketFlags } from '../remote/flags.ts'
import { askSocket } from '../target.ts'
import { defineVerb } from '../verb.ts'

export const stateVerb = defineVerb({
  usage: 'state',
  summary: "print the daemon's state: fresh, joining, member or left",
  flags: socketFlags,
  examples: [],
  hidden: true,
  run: async (context, _args, flags) => {
    context.out((await askSocket(context, flags, controlRoutes.state.request())).state)
    return 0
  },
})

export const runtimeConfigVerb = defineVerb({
  usage: 'runtime-config',
  summary: "print the configuration of the node's own containerd",
  flags: [['--rootless', 'do not use cgroups'], ['--direct', 'print its NO_PROXY instead']],
  examples: [],
  hidden: true,
  run: (context, _args, flags) => {
    if (flags.direct === true) context.out(directIn(context.environment).join(','))
    else context.out(containerdConfig({ cniPlugins: '/usr/lib/cni', runc: flags.rootless === true ? runcWithoutGroups(context.main) : undefined }))
    return Promise.resolve(0)
  },
})

export const runtimeRepairVerb = defineVerb({
  usage: 'runtime-repair <root>',
  summary: "check and repair the files of the node's own containerd before it starts",
  flags: [],
  examples: [],
  hidden: true,
  run: async (context, [root]) => {
    const folders = [installedFolders, machineFolders].find((known) => known.root === root)
    if (folders === undefined) throw badArgument.make({ argument: root, expected: "the root folder of Shoal's own containerd" })
    const { repairContainerd } = await import('../../containerd/repair.ts')
    await repairContainerd(folders, machineLife(), (line) => context.err(`shoal: ${line}`))
    return 0
  },
})

export const pauseImageVerb = defineVerb({
  usage: 'pause-image <archive>',
  summary: 'build the Pod sandbox image as a Docker archive',
  flags: [['--packages <folder>', 'where Debian packages are kept (default: a folder beside the archive)']],
  examples: [],
  hidden: true,
  run: async (_context, [archive], flags) => {
    await buildImage(pauseRecipe, archive, flags.packages ?? join(dirname(archive), 'packages'))
    return 0
  },
})

export const linkVerb = defineVerb({
  usage: 'link',
  summary: 'bundle the sources so that they load faster; the bundle is used until a source changes',
  flags: [],
  examples: [],
  hidden: true,
  run: async (context) => {
    await linkProgram(join(dirname(context.main), '..'))
    return 0
  },
})
