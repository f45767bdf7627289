// The flags of the commands that deploy a project. They are apart from the code, which is loaded only when it runs.
import { accountFlags } from '../acme/settings.ts'
import { yesFlag } from '../confirming.ts'
import { clusterFlags } from '../remote/flags.ts'
import type { Flags } from '../verb.ts'

/** Names a deployed project. */
export const projectNameFlag = [
  '-p, --project-name <name>',
  "the name of the project (default: this folder's project)",
] as const

/** The files that describe a project. */
export const fileFlags = [
  [
    '-f, --file <file>',
    'a Compose file; later files override earlier ones (default: compose.yaml and its override file)',
    'repeatable',
  ],
  [
    '--env-file <file>',
    'read variables for the Compose files from this file instead of .env; may be repeated',
    'repeatable',
  ],
] as const

const timeoutFlag = ['--timeout <seconds>', 'how long to wait for a service to become ready (default: 300)'] as const
const databaseFlag = ['--no-database-check', "continue even if a database's version cannot open its data"] as const

/** The flags by which a command finds a deployed project and its cluster. */
export const projectFlags = [projectNameFlag, ...fileFlags, ...clusterFlags] as const
/** Their values. */
export type ProjectFlags = Flags<typeof projectFlags>

/** The flags of `shoal deploy`. */
export const deployFlags = [
  [
    '--host <name>',
    'serve the project at this host name; use SERVICE=NAME if it has several services; may be repeated (default: as in the last deployment)',
    'repeatable',
  ],
  ['--no-host', 'remove the --host of earlier deployments'],
  ['--port <n>', 'the port that the container listens on'],
  [
    '--routes <who>',
    'serve the hosts in Traefik or Caddy labels to: all, site (your LAN), address ranges or none; ' +
      'use HOST=WHO for one host; may be repeated (default: as in the last deployment)',
    'repeatable',
  ],
  ...accountFlags,
  [
    '-e, --env <name=value>',
    "set a variable in every container; a name alone uses your shell's value; may be repeated",
    'repeatable',
  ],
  ...fileFlags,
  ['--profile <name>', 'also deploy the services of this profile; may be repeated', 'repeatable'],
  [
    '-p, --project-name <name>',
    'the name of the project (default: `name` in the file, or the name of the folder or image)',
  ],
  ['--dry-run', 'print the objects as YAML, without building or connecting to a cluster'],
  ['--diff', 'build, and show what would change in the cluster, without the values of secrets'],
  ['--pull', 'pull the newest image for each tag instead of keeping the deployed one'],
  ['--with-registry-auth', 'store your `docker login` in the cluster for private images, without asking'],
  ['--no-deps', 'deploy only the named services, without their Jobs or missing dependencies'],
  timeoutFlag,
  ['--backup', 'run the backup policy first, and deploy only if that backup succeeds'],
  ['--no-rollback', 'do not roll back if the deployment fails'],
  databaseFlag,
  ['--copy-docker-volumes', "copy the project's Docker volumes on the nodes into its new volumes, without asking"],
  ['--no-copy-docker-volumes', 'start new volumes without the data that Docker has of the project'],
  ['--verbose', 'show the build output'],
  [
    '--yes',
    'do not ask for confirmation if the origin, flags, storage or all services differ from the last deployment; ' +
      "serve the hosts in a new project's labels to everyone",
  ],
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
  ['--yes', 'continue even if that revision mounts different volumes'],
  databaseFlag,
  ...projectFlags,
] as const
/** Their values. */
export type RollbackFlags = Flags<typeof rollbackFlags>
