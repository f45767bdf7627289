// shoal bench: a benchmark of the checkout as a process of its own, so that measuring costs what is measured nothing.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { runScript, wordsOf } from '../child.ts'
import { badArgument, needsClone } from '../errors.ts'
import { defineVerb } from '../verb.ts'

/** What there is to measure; each is a file in test/bench. */
const benches = [
  'api', 'backup', 'catchup', 'containers', 'deploy', 'failover', 'heal', 'idle', 'ingress', 'kubernetes', 'memory',
  'mirrors', 'notify', 'pods', 'power-cuts', 'pressure', 'proxy', 'reads', 'scale', 'sim', 'size', 'soak', 'start',
  'tunnel', 'uptime', 'volumes', 'writes', 'year',
] as const

export const benchVerb = defineVerb({
  usage: 'bench <name>',
  summary: 'run a benchmark and check its bounds; needs a clone of the repository',
  details:
    `Benchmarks: ${benches.join(', ')}. ` +
    'The exit status is 1 if a result misses its bound, the regression limit. A missed goal is only reported.',
  flags: [
    ['--json', 'print every result and its bound as JSON'],
    ['--quick', 'run fewer rounds, to check that the benchmark works'],
    [
      '--only <stages>',
      'run only these stages of api (create1,watch1000,quota), parts of size (overload) or ingress ' +
        '(rates,memory,crowds), faults of heal (crashes,lasting,slow-disk), activities of power-cuts (boot,move), ' +
        'layouts of uptime and notify (one-home,lan), parts of volumes (copies,backups,csi), ' +
        'or one part of start (commands)',
    ],
    ['--seed <n>', 'for uptime and power-cuts: the seed of their faults (default: 1)'],
    ['--steps <n>', 'for year: the number of steps; every 52 steps use a new cluster and the next --seed (default: 52)'],
    ['--replay <steps>', 'for year: repeat the steps that a failed run printed'],
    ['--machines <n>', 'for size: the number of hollow nodes (default: 100 per core, at most 1000)'],
    ['--minutes <n>', 'for soak and memory: the duration (default: 60 and 15)'],
    ['--snapshots', 'for soak: write heap snapshots after each third'],
    ['--home <folder>', 'use the running cluster in this folder instead of a new one (api, heal, idle, pods, pressure, scale, start)'],
  ],
  examples: ['shoal bench start', 'shoal bench heal --json', 'shoal bench idle --quick --home /var/opt/shoal'],
  run: (context, [name], flags) => {
    const folder = join(context.main, '../../test/bench')
    if (!existsSync(folder)) throw needsClone.make({ command: 'bench' })
    if (!benches.some((known) => known === name)) throw badArgument.make({ argument: name, expected: `one of ${benches.join(', ')}` })
    return runScript(context, join(folder, 'parts/supervisor.ts'), [join(folder, `${name}.ts`), ...wordsOf(flags)])
  },
})
