// Finds and reads the kubeconfig of the cluster that selection.ts has selected.
import { existsSync } from 'node:fs'
import { badArgument } from '../errors.ts'
import { type KubeconfigAccess, readContext } from '../kubeconfig.ts'
import { yardLayout } from '../machines/layout.ts'
import { readYardConfig, yardRuns } from '../machines/yard-process.ts'
import { ownKubeconfig } from '../merging.ts'
import type { CliContext } from '../verb.ts'
import { isRefreshDue, learnServers, withServingNode } from './failover.ts'
import type { TargetFlags } from './flags.ts'
import { renewIfDue } from './renewal.ts'
import { warnOfRevived } from './revoked-here.ts'
import { listedKubeconfigs } from './selection.ts'

/** The kubeconfigs to read; none where only the daemon of this machine is left to ask. */
export function kubeconfigsOf(context: CliContext, flags: TargetFlags): readonly string[] {
  const { environment, home } = context
  if (flags.kubeconfig !== undefined) return [flags.kubeconfig]
  const own = ownKubeconfig(environment)
  const listed = listedKubeconfigs(context)
  // As kubectl does, it passes over listed files that are not there.
  const present = listed.filter((path) => existsSync(path))
  if (present.length > 0) return present
  if (listed.length > 0 || flags.context !== undefined) return [own]
  const config = readYardConfig(home)
  if (config !== undefined && yardRuns(home)) return [yardLayout(config.home).kubeconfig]
  return existsSync(own) ? [own] : []
}

/** What --server replaces in a kubeconfig. Throws SHOAL_BAD_ARGUMENT. */
export function serverOverride({ server }: TargetFlags): { readonly server?: string } {
  if (server === undefined) return {}
  const url = URL.parse(server)
  if (url?.protocol === 'https:') return { server: url.origin }
  throw badArgument.make({
    argument: `--server ${server}`,
    expected: 'an address such as https://peer-2.example.org:6443',
  })
}

/** Reads these kubeconfigs as the flags say, names their cluster if the command changes it, and renews them if due. */
export async function readAccess(
  context: CliContext,
  flags: TargetFlags,
  files: readonly string[],
): Promise<KubeconfigAccess> {
  const override = serverOverride(flags)
  const wanted = flags.context
  const found = await readContext(files, wanted)
  const access =
    override.server === undefined ? await withServingNode(context, found.access) : { ...found.access, ...override }
  context.nameCluster?.(`${found.name} (${access.server})`)
  await renewIfDue(context, files, access)
  await warnOfRevived(context, access)
  if (isRefreshDue(context, access)) await learnServers(context, access)
  return access
}
