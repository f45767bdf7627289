// The flags that limit what `shoal add` and `shoal upgrade` do, and those that select a local cluster.
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { yardLayout } from '../../../../node/cli/machines/layout.ts'
import { controlRoutes } from '../../../../node/control/routes.ts'
import { buildIn } from '../../../../node/platform/build.ts'
import { smallProject } from '../../../support/cli/small-project.ts'
import type { NodeBench } from '../benches/node.ts'
import type { FlagRow, FlagTable } from '../flag-table.ts'
import type { Probe } from '../guard.ts'

/** Makes the command a copy that is quick to hash and to pack. Returns its folder. */
function beSmall({ users }: NodeBench): string {
  const folder = join(users.folder, 'small')
  const project = join(folder, 'project')
  if (!existsSync(folder)) renameSync(smallProject().folder, folder)
  writeFileSync(join(project, 'package.json'), '{ "version": "0.1.0" }')
  users.command.changes = { main: join(project, 'node/main.ts'), node: join(project, 'README.md') }
  return project
}

/** Stands for ssh and for the local shell. It notes each step; only the host `member` is in a cluster. */
const machinesScript = (build: string, log: string): string => `#!/bin/sh
case " $* " in *' -G '*) echo 'hostname 127.0.0.2'; echo 'port 2222'; exit ;; *' -O '*) exit ;; esac
echo "$*" >> ${log}
printf '\\n--- shoal add ---\\n'
case "$*" in *doctor*) echo '{}'; exit ;; esac
printf 'uid=0\\nsystem=debian\\nrelease=13\\narchitecture=amd64\\nsystemd=yes\\n'
case " $* " in
  *' -- member '*) printf 'identity=1\\ndaemon=member\\npeer={"name":"a","role":"peer"}\\nstatus={"cluster":"c"}\\n' ;;
  *) printf 'identity=2\\nhostname=fresh\\ndaemon=fresh\\ninstalled=${build}\\n' ;;
esac
`

/** The effect is a step that matches, on a machine or in the output. */
const adding = (args: string, flag: string, effect: string, step: RegExp): FlagRow<NodeBench> => ({
  command: 'add',
  args,
  unless: [flag],
  effect,
  arrange: async (node) => {
    const { users, api } = node
    const [programs, log] = [join(users.folder, 'programs'), join(users.folder, 'steps')]
    const build = await buildIn(beSmall(node))
    mkdirSync(programs, { recursive: true })
    mkdirSync(join(users.folder, '.kube'), { recursive: true })
    writeFileSync(join(users.folder, '.kube/config'), api.kubeconfig(api.admin).replaceAll(/\btest\b/g, 'shoal-1'))
    writeFileSync(log, '')
    for (const name of ['ssh', 'sh'])
      writeFileSync(join(programs, name), machinesScript(build?.id ?? '', log), { mode: 0o755 })
    users.programs = programs
    return (printed) => step.test(readFileSync(log, 'utf8').replaceAll("'", '') + printed)
  },
})

function uploadsFor(node: NodeBench, processor: string): Probe {
  const { checkUpgrade, upgrade, upgradeStatus, abortUpgrade } = controlRoutes
  beSmall(node)
  node.users.programs = undefined
  node.api.routes = {
    ...node.api.routes,
    [upgradeStatus.name]: async () => ({}),
    [abortUpgrade.name]: async () => ({}),
    [checkUpgrade.name]: async () => ({ processors: [processor] }),
    [upgrade.name]: async () => ({ version: '0.1.0', machines: 0 }),
  }
  // The small copy has no Node for it, so the error names the processor too.
  return (printed) => printed.includes(`for ${processor}`)
}

const inHome = (command: string, args: string): FlagRow<NodeBench> => ({
  command,
  args,
  unless: ['--home=other'],
  effect: 'concerns the usual local cluster',
  arrange: ({ users }) => {
    const { home } = users.command.context
    return (printed) => printed.includes(home)
  },
})

/** See flag-table.ts. */
export const flagTable: FlagTable = {
  onNode: [
    adding('--via=member --no-kubeconfig fresh', '--guest', 'invites a full peer', /shoal invite(?!.*--guest)/),
    adding('--via=member fresh', '--no-kubeconfig', 'fetches an admin kubeconfig', /shoal kubeconfig/),
    adding('--no-kubeconfig fresh', '--via=member', 'creates a cluster', /shoal init/),
    adding('--no-kubeconfig fresh', '--context=shoal-1', 'creates a cluster', /shoal init/),
    adding('fresh', '--new', "considers the kubeconfig's cluster", /shoal-1/),
    {
      command: 'upgrade',
      unless: ['--status', '--abort', '--arch=amd64'],
      effect: 'upgrades the nodes with arm64',
      arrange: (node) => uploadsFor(node, 'arm64'),
    },
    inHome('where', 'home'),
    inHome('machine', 'kill peer-1'),
    {
      ...inHome('down', '--purge'),
      effect: 'deletes the usual local cluster',
      arrange: ({ users }) => {
        const { home } = users.command.context
        rmSync(home, { recursive: true, force: true })
        mkdirSync(home)
        writeFileSync(yardLayout(home).config, '{}')
        return () => !existsSync(home)
      },
    },
  ],
}
