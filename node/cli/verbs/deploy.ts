// The verbs that put a person's own application into the cluster and take it out again. Their code is loaded when they
// run.
import { accountFlags } from '../acme/settings.ts'
import { clusterFlags } from '../kube-client.ts'
import type { Verb } from '../verb.ts'

const fileFlags = [
  [
    '-f, --file <file>',
    'a compose file; later ones override earlier ones (default: compose.yaml and its override file)',
  ],
  ['--env-file <file>', 'variables for the compose files, in place of .env; may be repeated'],
] as const

const timeoutFlag = ['--timeout <seconds>', 'how long a service may take to get ready (default 300)'] as const

/** The flags by which a command finds a deployed project and its cluster. */
export const projectFlags = [
  ['-p, --project-name <name>', 'the project (default: the one of this folder)'],
  ...fileFlags,
  ...clusterFlags,
] as const

export const deployVerb: Verb = {
  usage: 'deploy [image|service...]',
  summary: 'run the compose file or the Dockerfile of this folder, some of its services, or an image in the cluster',
  changes: (flags) => flags['diff'] !== true,
  flags: [
    [
      '--host <name>',
      'serve it under this host name; as SERVICE=NAME if there are several; may be repeated (default: as last time)',
    ],
    ['--no-host', 'forget the --host of earlier deployments'],
    ['--port <n>', 'the port on which the container answers'],
    ...accountFlags,
    ['-e, --env <name=value>', "a variable for every container; a name alone takes the shell's value; may be repeated"],
    ...fileFlags,
    ['--profile <name>', 'also deploy the services of this profile; may be repeated'],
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
  ],
  examples: [
    'shoal deploy --host app.example.org --email you@example.org',
    'shoal deploy -f compose.yaml -f compose.production.yaml',
    'shoal deploy web --diff',
    'shoal deploy ghcr.io/you/app:1.4 --host app.example.org --port 3000',
  ],
  run: async (context, args, flags, lists = {}) =>
    (await import('../deploying/deploy.ts')).runDeploy(context, args, flags, lists),
}

export const undeployVerb: Verb = {
  usage: 'undeploy [project]',
  summary: 'remove what `shoal deploy` made of a project, by default the one of this folder; its volumes stay',
  changes: true,
  flags: [
    ['--volumes', 'also delete its volumes, with their data'],
    ['--yes', 'do not ask'],
    ...fileFlags,
    ...clusterFlags,
  ],
  examples: ['shoal undeploy', 'shoal undeploy shop --volumes'],
  run: async (context, [project], flags, lists = {}) =>
    (await import('../deploying/undeploy.ts')).runUndeploy(context, project, flags, lists),
}

export const historyVerb: Verb = {
  usage: 'history',
  summary: 'list the revisions of a project: when, by whom, and which images changed',
  flags: [['--json', 'print the revisions as JSON'], ...projectFlags],
  examples: ['shoal history', 'shoal history -p shop'],
  run: async (context, _args, flags, lists = {}) =>
    (await import('../deploying/history.ts')).runHistory(context, flags, lists),
}

export const rollbackVerb: Verb = {
  usage: 'rollback [revision]',
  summary: 'run an earlier revision of a project, by default the previous one; its data stays as it is',
  changes: true,
  flags: [
    ['--no-jobs', 'do not run the Jobs of that revision that write to volumes'],
    timeoutFlag,
    ['--yes', 'go on even if that revision mounts other volumes'],
    ...projectFlags,
  ],
  examples: ['shoal rollback', 'shoal rollback 3 -p shop'],
  run: async (context, [revision], flags, lists = {}) =>
    (await import('../deploying/history.ts')).runRollback(context, revision, flags, lists),
}
