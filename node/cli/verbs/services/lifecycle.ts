// The verbs that list, stop, start and scale deployed services, with the flags of `docker compose`.
import {
  changeFlags,
  graceFlag,
  lsFlags,
  psFlags,
  restartFlags,
  type RestartFlags,
  waitFlag,
} from '../../running/flags.ts'
import type { Operation } from '../../running/lifecycle.ts'
import { type Action, defineVerb } from '../../verb.ts'

function running(operation: Operation): Action<readonly string[], RestartFlags> {
  return async (context, args, flags) =>
    (await import('../../running/lifecycle.ts')).runLifecycle(operation, context, args, flags)
}

export const lsVerb = defineVerb({
  usage: 'ls',
  summary: 'list the deployed projects',
  flags: lsFlags,
  examples: ['shoal ls'],
  run: async (context, _args, flags) => (await import('../../running/listing.ts')).runLs(context, flags),
})

export const psVerb = defineVerb({
  usage: 'ps [service...]',
  summary: "list a project's containers",
  flags: psFlags,
  refusedFlags: [['--orphans [value]', 'all deployed services are listed; name the ones that you want']],
  examples: ['shoal ps', 'shoal ps -p shop --all web'],
  run: async (context, args, flags) => (await import('../../running/listing.ts')).runPs(context, args, flags),
})

export const restartVerb = defineVerb({
  usage: 'restart [service...]',
  summary: 'replace the containers of services',
  changes: true,
  flags: restartFlags,
  examples: ['shoal restart web'],
  run: running('restart'),
})

export const stopVerb = defineVerb({
  usage: 'stop [service...]',
  summary: 'stop services until the next start or deployment',
  changes: true,
  flags: [graceFlag, ...changeFlags],
  examples: ['shoal stop worker', 'shoal stop -p staging'],
  run: running('stop'),
})

export const startVerb = defineVerb({
  usage: 'start [service...]',
  summary: 'start stopped services',
  changes: true,
  flags: [['--wait', 'wait until they are ready (always on)'], waitFlag, ...changeFlags],
  examples: ['shoal start worker'],
  run: running('start'),
})

export const scaleVerb = defineVerb({
  usage: 'scale <service=replicas...>',
  summary: 'set the number of replicas of services',
  changes: true,
  flags: [['--no-deps', 'do not start other services (always on)'], waitFlag, ...changeFlags],
  examples: ['shoal scale web=3 worker=2'],
  run: running('scale'),
})
