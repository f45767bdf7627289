// The verbs that list, stop, start and scale deployed services, with the flags of `docker compose`.
import { clusterFlags } from '../../kube-client.ts'
import type { Operation } from '../../running/lifecycle.ts'
import type { Verb } from '../../verb.ts'
import { projectFlags } from '../deploy.ts'

const formatFlag = ['--format <format>', 'table or json (default: table)'] as const
const changeFlags = [['--dry-run', 'only say which services would change'], ...projectFlags] as const
const waitFlag = ['--wait-timeout <seconds>', 'how long a service may take to get ready (default 300)'] as const

function running(operation: Operation): Verb['run'] {
  return async (context, args, flags, lists = {}) =>
    (await import('../../running/lifecycle.ts')).runLifecycle(operation, context, args, flags, lists)
}

export const lsVerb: Verb = {
  usage: 'ls',
  summary: 'list the deployed projects',
  flags: [
    ['-a, --all', 'include projects that were undeployed and still have a namespace'],
    ['--filter <name=text>', 'only projects whose name contains the text'],
    formatFlag,
    ['-q, --quiet', 'print only the names'],
    ...clusterFlags,
  ],
  examples: ['shoal ls'],
  run: async (context, _args, flags, lists = {}) =>
    (await import('../../running/listing.ts')).runLs(context, flags, lists),
}

export const psVerb: Verb = {
  usage: 'ps [service...]',
  summary: "list a project's containers",
  flags: [
    ['-a, --all', 'include containers that have ended'],
    [
      '--status <state>',
      'only those that are created, running, restarting, removing, exited, dead or scheduled; may be repeated',
    ],
    ['--filter <status=state>', 'the same as --status'],
    formatFlag,
    ['--no-trunc', 'print whole image references'],
    ['-q, --quiet', 'print only the names of the Pods'],
    ['--services', 'print only the names of the services'],
    ...projectFlags,
  ],
  refusedFlags: [['--orphans [value]', 'all deployed services are listed; name the ones that you want']],
  examples: ['shoal ps', 'shoal ps -p shop --all web'],
  run: async (context, args, flags, lists = {}) =>
    (await import('../../running/listing.ts')).runPs(context, args, flags, lists),
}

export const restartVerb: Verb = {
  usage: 'restart [service...]',
  summary: 'replace the containers of services',
  changes: true,
  flags: [
    ['--no-deps', 'do not restart the services that have depends_on.restart'],
    ['-t, --timeout <seconds>', 'kill the containers after this time (default: stop_grace_period)'],
    waitFlag,
    ...changeFlags,
  ],
  examples: ['shoal restart web'],
  run: running('restart'),
}

export const stopVerb: Verb = {
  usage: 'stop [service...]',
  summary: 'stop services until the next start or deployment',
  changes: true,
  flags: [
    ['-t, --timeout <seconds>', 'kill the containers after this time (default: stop_grace_period)'],
    ...changeFlags,
  ],
  examples: ['shoal stop worker', 'shoal stop -p staging'],
  run: running('stop'),
}

export const startVerb: Verb = {
  usage: 'start [service...]',
  summary: 'start stopped services',
  changes: true,
  flags: [['--wait', 'wait until they are ready (always on)'], waitFlag, ...changeFlags],
  examples: ['shoal start worker'],
  run: running('start'),
}

export const scaleVerb: Verb = {
  usage: 'scale <service=replicas...>',
  summary: 'set the number of replicas of services',
  changes: true,
  flags: [['--no-deps', 'do not start other services (always on)'], waitFlag, ...changeFlags],
  examples: ['shoal scale web=3 worker=2'],
  run: running('scale'),
}
