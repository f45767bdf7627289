// The flags of the commands that deploy a project. They are apart from the code, which is loaded only when it runs.
import { accountFlags } from '../acme/settings.ts'
import { yesFlag } from '../confirming.ts'
import { clusterFlags } from '../remote/flags.ts'
import type { Flags } from '../verb.ts'

/** Names a deployed project. */
export const projectNameFlag = ['-p, --project-name <name>', 'the project (default: the one of this folder)'] as const

/** The files that describe a project. */
export const fileFlags = [
  [
    '-f, --file <file>',
    'a compose file; later ones override earlier ones (default: compose.yaml and its override file)',
    'repeatable',
  ],
  ['--env-file <file>', 'variables for the compose files, in place of .env; may be repeated', 'repeatable'],
] as const

const timeoutFlag = ['--timeout <seconds>', 'how long a service may take to get ready (default 300)'] as const

/** The flags by which a command finds a deployed project and its cluster. */
export const projectFlags = [projectNameFlag, ...fileFlags, ...clusterFlags] as const
/** Their values. */
export type ProjectFlags = Flags<typeof projectFlags>

/** The flags of `shoal deploy`. */
export const deployFlags = [
  [
    '--host <name>',
    'serve it under this host name; as SERVICE=NAME if there are several; may be repeated (default: as last time)',
    'repeatable',
  ],
  ['--no-host', 'forget the --host of earlier deployments'],
  ['--port <n>', 'the port on which the container answers'],
  ...accountFlags,
  [
    '-e, --env <name=value>',
    "a variable for every container; a name alone takes the shell's value; may be repeated",
    'repeatable',
  ],
  ...fileFlags,
  ['--profile <name>', 'also deploy the services of this profile; may be repeated', 'repeatable'],
  [
    '-p, --project-name <name>',
    'of the project and its namespace (default: `name` in the file, else that of the folder or image)',
  ],
  ['--dry-run', 'print the objects as YAML; it needs no cluster and builds nothing'],
  ['--diff', 'build, and show what would change in the cluster, without the values of secrets'],
  ['--pull', 'run the newest image of each tag, in place of the one that is deployed'],
  ['--with-registry-auth', 'store your `docker login` in the cluster for private images, without asking'],
  ['--no-deps', 'with services: deploy neither the Jobs they wait for nor their missing dependencies'],
  timeoutFlag,
  ['--no-rollback', 'leave a deployment that fails as it is'],
  ['--verbose', 'show what the builder writes'],
  ['--yes', 'do not ask if the origin, the flags, the storage or all services differ from last time'],
  ...clusterFlags,
] as const
/** Their values. */
export type DeployFlags = Flags<typeof deployFlags>

/** The flags of `shoal undeploy`. */
export const undeployFlags = [
  ['--volumes', 'also delete its volumes, with their data'],
  yesFlag,
  ...fileFlags,
  ...clusterFlags,
] as const
/** Their values. */
export type UndeployFlags = Flags<typeof undeployFlags>

/** The flags of `shoal rollback`. */
export const rollbackFlags = [
  ['--no-jobs', 'do not run the Jobs of that revision that write to volumes'],
  timeoutFlag,
  ['--yes', 'go on even if that revision mounts other volumes'],
  ...projectFlags,
] as const
/** Their values. */
export type RollbackFlags = Flags<typeof rollbackFlags>
