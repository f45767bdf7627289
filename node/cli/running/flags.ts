// The flags of the commands for deployed services, as `docker compose` has them. They are apart from the code, which is
// loaded only when it runs.
import { fileFlags, projectFlags, projectNameFlag } from '../deploying/flags.ts'
import { flagUnsupported } from '../errors.ts'
import { clusterFlags } from '../remote/flags.ts'
import type { Flags } from '../verb.ts'

const indexFlag = ['--index <n>', 'the replica, counted from 1 in the order of `shoal ps`'] as const
/** The value of --index. */
export type IndexFlag = Flags<[typeof indexFlag]>

const commandFlags = [
  ['-d, --detach', 'run the command in the background'],
  ['-e, --env <name=value>', "set a variable; a name alone uses your shell's value; may be repeated", 'repeatable'],
  ['-u, --user <user>', 'run as this user, by name or as UID[:GID]'],
  ['-w, --workdir <folder>', 'run in this folder'],
  ['-T, --no-tty', 'allocate no terminal (default if input or output is redirected)'],
  ['--no-TTY', 'the same as --no-tty'],
  ['-t', 'fail if there is no terminal'],
  ['-i, --interactive', 'forward standard input (default)'],
  ['--no-interactive', 'do not read standard input'],
] as const
/** What `shoal exec` and `shoal run` share. */
export type CommandFlags = Flags<typeof commandFlags>

/** The flags of `shoal exec`. */
export const execFlags = [...commandFlags, indexFlag, ...projectFlags] as const
/** Their values. */
export type ExecFlags = Flags<typeof execFlags>

/** To `docker compose run`, -p publishes a port. */
function refusePort(name: string): void {
  const reason = '-p names the project, and a one-off container publishes no ports'
  if (name.includes(':')) throw flagUnsupported.make({ flag: `-p ${name}`, reason })
}

/** The flags of `shoal run`. */
export const runFlags = [
  ['--rm', 'remove the container when it exits (default: after an hour)'],
  ...commandFlags,
  ['--entrypoint <command>', "replace the image's entrypoint"],
  ['--env-from-file <file>', 'set the variables of this file; may be repeated', 'repeatable'],
  ['--name <name>', 'the name of the Job'],
  ['-l, --label <name=value>', 'add an annotation to the container; may be repeated', 'repeatable'],
  ['--cap-add <capability>', 'add a Linux capability; may be repeated', 'repeatable'],
  ['--cap-drop <capability>', 'drop a Linux capability; may be repeated', 'repeatable'],
  ['--pull <policy>', 'when the node pulls the deployed image: always, missing or never'],
  ['--quiet-pull', 'show no progress of the pull (always on)'],
  ['--no-deps', 'do not start the stopped services that it depends on'],
  ['--share-volumes', "allow writing to a running database's volumes; a second server on them destroys the data"],
  [...projectNameFlag, refusePort],
  ...fileFlags,
  ...clusterFlags,
] as const
/** Their values. */
export type RunFlags = Flags<typeof runFlags>

/** The flags of `shoal cp`. */
export const copyFlags = [
  ['-a, --archive', 'keep the owners of the files'],
  ['-L, --follow-link', 'if the source is a link, copy what it points to'],
  ['--all', 'include the containers of `shoal run`'],
  indexFlag,
  ...projectFlags,
] as const
/** Their values. */
export type CopyFlags = Flags<typeof copyFlags>

/** The flags of `shoal port-forward`. */
export const portForwardFlags = [
  ['--address <address>', 'the local address to listen on (default: 127.0.0.1)'],
  indexFlag,
  ...projectFlags,
] as const
/** Their values. */
export type PortForwardFlags = Flags<typeof portForwardFlags>

const formatFlag = ['--format <format>', 'table or json (default: table)'] as const

/** The flags of `shoal ls`. */
export const lsFlags = [
  ['-a, --all', 'include projects that were undeployed'],
  ['--filter <name=text>', 'list only projects whose name contains the text', 'repeatable'],
  formatFlag,
  ['-q, --quiet', 'print only the names'],
  ...clusterFlags,
] as const
/** Their values. */
export type LsFlags = Flags<typeof lsFlags>

/** The flags of `shoal ps`. */
export const psFlags = [
  ['-a, --all', 'include containers that have exited'],
  [
    '--status <state>',
    'list only containers that are created, running, restarting, removing, exited, dead or scheduled; may be repeated',
    'repeatable',
  ],
  ['--filter <status=state>', 'the same as --status', 'repeatable'],
  formatFlag,
  ['--no-trunc', 'print whole image references'],
  ['-q, --quiet', 'print only the names of the containers'],
  ['--services', 'print only the names of the services'],
  ...projectFlags,
] as const
/** Their values. */
export type PsFlags = Flags<typeof psFlags>

/** Of the commands that stop, start or scale services. */
export const changeFlags = [
  ['--dry-run', 'show which services would change, without changing them'],
  ...projectFlags,
] as const
/** Of those that start containers. */
export const waitFlag = [
  '--wait-timeout <seconds>',
  'how long to wait for a service to become ready (default: 300)',
] as const
/** Of those that stop containers. */
export const graceFlag = [
  '-t, --timeout <seconds>',
  'kill the containers after this time (default: stop_grace_period)',
] as const

/** The flags of `shoal restart`. */
export const restartFlags = [
  ['--no-deps', 'do not restart the services that have depends_on.restart'],
  graceFlag,
  waitFlag,
  ...changeFlags,
] as const
/** Their values. */
export type RestartFlags = Flags<typeof restartFlags>

const serviceFlags = [
  ['--since <time>', 'show lines since this time, such as 12h or 2026-01-31T14:05, also of removed containers'],
  ['--until <time>', 'show only lines before this time'],
  ['-t, --timestamps', 'show the time of each line'],
  ['--index <n>', 'show only this replica, counted from 1 in the order of `shoal ps`'],
  ['--no-log-prefix', 'omit the name of the container'],
  ['--no-color', 'do not colour the names'],
  projectNameFlag,
  // Here -f means --follow.
  ['--file <file>', fileFlags[0][1], 'repeatable'],
  fileFlags[1],
  ...clusterFlags,
] as const

/** The flags of `shoal logs`. */
export const logsFlags = [
  ['-f, --follow', 'stream new lines, across restarts and deployments'],
  ['-n, --tail <n>', 'the number of recent lines to show (default: all for a container, 200 for a daemon)'],
  ['--lines <n>', 'the same as --tail'],
  ...serviceFlags,
  ['--json', "print the daemon's log as raw JSON"],
  ['--peer <n>', 'show the daemon log of this node of `shoal up` (default: 1)'],
  ['--home <folder>', 'the folder of the local cluster from `shoal up`'],
] as const
/** Their values. */
export type LogsFlags = Flags<typeof logsFlags>
