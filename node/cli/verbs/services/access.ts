// The verbs that reach into the containers of a deployed service, with the flags of `docker compose`.
import { copyFlags, execFlags, portForwardFlags, runFlags } from '../../running/flags.ts'
import { defineVerb } from '../../verb.ts'

const noDryRun = ['--dry-run', 'what happens in a container cannot be previewed'] as const
const noTraffic = 'a one-off container gets no traffic; `shoal port-forward` reaches the service'
const noBuild = 'the deployed image is used; `shoal deploy SERVICE` builds a new one'

export const execVerb = defineVerb({
  usage: 'exec <service> <command...>',
  summary: 'run a command in a running container',
  changes: true,
  takesCommand: true,
  flags: execFlags,
  refusedFlags: [['--privileged', "a command has its container's privileges; try `shoal run --cap-add`"], noDryRun],
  examples: [
    'shoal exec web sh',
    'shoal exec db pg_dump -U postgres > dump.sql',
    'shoal exec -p staging db psql -U postgres < dump.sql',
  ],
  run: async (context, args, flags) => (await import('../../running/exec.ts')).runExec(context, args, flags),
})

export const runVerb = defineVerb({
  usage: 'run <service> [command...]',
  summary: 'run a command in a new container of a service',
  changes: true,
  takesCommand: true,
  flags: runFlags,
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
  run: async (context, args, flags) => (await import('../../running/run.ts')).runRun(context, args, flags),
})

export const cpVerb = defineVerb({
  usage: 'cp <source> <destination>',
  summary: 'copy files to or from a container',
  changes: true,
  flags: copyFlags,
  refusedFlags: [noDryRun],
  examples: [
    'shoal cp logo.png web:/uploads/',
    'shoal cp web:/uploads ./uploads',
    'shoal cp web:/uploads - | gzip > uploads.tar.gz',
  ],
  run: async (context, args, flags) => (await import('../../running/copy.ts')).runCopy(context, args, flags),
})

export const portForwardVerb = defineVerb({
  usage: 'port-forward <service> <ports...>',
  summary: 'forward local TCP ports to a service',
  changes: true,
  flags: portForwardFlags,
  examples: ['shoal port-forward db 5432', 'shoal port-forward web 8080:80 :9090'],
  run: async (context, args, flags) =>
    (await import('../../running/port-forward.ts')).runPortForward(context, args, flags),
})
