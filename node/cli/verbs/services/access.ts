// The verbs that reach into the containers of a deployed service, with the flags of `docker compose`.
import type { Verb } from '../../verb.ts'
import { projectFlags } from '../deploy.ts'

const indexFlag = ['--index <n>', 'the replica, counted from 1 in the order of `shoal ps`'] as const
const noDryRun = ['--dry-run', 'what happens in a container cannot be previewed'] as const
const noTraffic = 'a one-off container gets no traffic; `shoal port-forward` reaches the service'
const noBuild = 'the deployed image is used; `shoal deploy SERVICE` builds a new one'

const commandFlags = [
  ['-d, --detach', 'run the command in the background'],
  ['-e, --env <name=value>', "set a variable; a name alone takes the shell's value; may be repeated"],
  ['-u, --user <user>', 'run as this user, by name or as UID[:GID]'],
  ['-w, --workdir <folder>', 'run in this folder'],
  ['-T, --no-tty', 'allocate no terminal (default if input or output is redirected)'],
  ['--no-TTY', 'the same as --no-tty'],
  ['-t', 'fail if there is no terminal'],
  ['-i, --interactive', 'pass standard input on (default)'],
  ['--no-interactive', 'do not read standard input'],
] as const

export const execVerb: Verb = {
  usage: 'exec <service> <command...>',
  summary: 'run a command in a running container',
  changes: true,
  takesCommand: true,
  flags: [...commandFlags, indexFlag, ...projectFlags],
  refusedFlags: [['--privileged', "a command has its container's privileges; try `shoal run --cap-add`"], noDryRun],
  examples: [
    'shoal exec web sh',
    'shoal exec db pg_dump -U postgres > dump.sql',
    'shoal exec -p staging db psql -U postgres < dump.sql',
  ],
  run: async (context, args, flags, lists = {}) =>
    (await import('../../running/exec.ts')).runExec(context, args, flags, lists),
}

export const runVerb: Verb = {
  usage: 'run <service> [command...]',
  summary: 'run a command in a new container of a service',
  changes: true,
  takesCommand: true,
  flags: [
    ['--rm', 'remove the container when it ends (default: after an hour)'],
    ...commandFlags,
    ['--entrypoint <command>', "replace the image's entrypoint"],
    ['--env-from-file <file>', 'set the variables of this file; may be repeated'],
    ['--name <name>', 'the name of the Job'],
    ['-l, --label <name=value>', 'add an annotation to the Pod; may be repeated'],
    ['--cap-add <capability>', 'add a Linux capability; may be repeated'],
    ['--cap-drop <capability>', 'drop a Linux capability; may be repeated'],
    ['--pull <policy>', 'when the node pulls the deployed image: always, missing or never'],
    ['--quiet-pull', 'show no progress of the pull (always on)'],
    ['--no-deps', 'do not start the stopped services that it depends on'],
    ['--share-volumes', "allow writing to a running database's volumes; a second server on them destroys the data"],
    ...projectFlags,
  ],
  refusedFlags: [
    ['--build', noBuild],
    ['--quiet-build', noBuild],
    ['--publish <ports>', noTraffic],
    ['-P, --service-ports', noTraffic],
    ['--use-aliases', noTraffic],
    ['-v, --volume <mount>', 'the container runs on another machine; pipe the data in, or use `shoal cp`'],
    ['--remove-orphans', '`shoal deploy` removes the services that have left the file'],
    ['-q, --quiet', 'only the command writes to standard output; redirect it'],
    noDryRun,
  ],
  examples: ['shoal run --rm web ./manage.py migrate', 'shoal run --rm --entrypoint sh web'],
  run: async (context, args, flags, lists = {}) =>
    (await import('../../running/run.ts')).runRun(context, args, flags, lists),
}

export const cpVerb: Verb = {
  usage: 'cp <source> <destination>',
  summary: 'copy files to or from a container',
  changes: true,
  flags: [
    ['-a, --archive', 'keep the owners of the files'],
    ['-L, --follow-link', 'if the source is a link, copy what it points to'],
    ['--all', 'include the containers of `shoal run`'],
    indexFlag,
    ...projectFlags,
  ],
  refusedFlags: [noDryRun],
  examples: [
    'shoal cp logo.png web:/uploads/',
    'shoal cp web:/uploads ./uploads',
    'shoal cp web:/uploads - | gzip > uploads.tar.gz',
  ],
  run: async (context, args, flags, lists = {}) =>
    (await import('../../running/copy.ts')).runCopy(context, args, flags, lists),
}

export const portForwardVerb: Verb = {
  usage: 'port-forward <service> <ports...>',
  summary: 'forward local TCP ports to a service',
  changes: true,
  flags: [['--address <address>', 'the local address to listen on (default 127.0.0.1)'], indexFlag, ...projectFlags],
  examples: ['shoal port-forward db 5432', 'shoal port-forward web 8080:80 :9090'],
  run: async (context, args, flags, lists = {}) =>
    (await import('../../running/port-forward.ts')).runPortForward(context, args, flags, lists),
}
