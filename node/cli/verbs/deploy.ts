// The verbs that put a person's own application into the cluster and take it out again. Their code is loaded when they
// run.
import { deployFlags, projectFlags, rollbackFlags, undeployFlags } from '../deploying/flags.ts'
import { defineVerb } from '../verb.ts'

export const deployVerb = defineVerb({
  usage: 'deploy [image|service...]',
  summary: "deploy this folder's Compose file or Dockerfile, selected services, or an image",
  changes: (flags) => flags.diff !== true,
  isOffline: (_args, flags) => flags.dryRun === true,
  flags: deployFlags,
  examples: [
    'shoal deploy --host app.example.org --email you@example.org',
    'shoal deploy -f compose.yaml -f compose.production.yaml',
    'shoal deploy web --diff',
    'shoal deploy ghcr.io/you/app:1.4 --host app.example.org --port 3000',
  ],
  run: async (context, args, flags) => (await import('../deploying/deploy.ts')).runDeploy(context, args, flags),
})

export const undeployVerb = defineVerb({
  usage: 'undeploy [project]',
  summary: "remove a deployed project (default: this folder's), but keep its volumes",
  details: 'With --volumes, it also removes a clone that `shoal restore --as` has made.',
  changes: true,
  flags: undeployFlags,
  examples: ['shoal undeploy', 'shoal undeploy shop --volumes'],
  run: async (context, [project], flags) =>
    (await import('../deploying/undeploy.ts')).runUndeploy(context, project, flags),
})

export const historyVerb = defineVerb({
  usage: 'history',
  summary: "list a project's revisions, with their authors and changed images",
  flags: [['--json', 'print the revisions as JSON'], ...projectFlags],
  examples: ['shoal history', 'shoal history -p shop'],
  run: async (context, _args, flags) => (await import('../deploying/history.ts')).runHistory(context, flags),
})

export const rollbackVerb = defineVerb({
  usage: 'rollback [revision]',
  summary: 'roll a project back to an earlier revision (default: the previous one); its data is not changed',
  changes: true,
  flags: rollbackFlags,
  examples: ['shoal rollback', 'shoal rollback 3 -p shop'],
  run: async (context, [revision], flags) =>
    (await import('../deploying/history.ts')).runRollback(context, revision, flags),
})
