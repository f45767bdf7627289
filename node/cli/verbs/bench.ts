// shoal bench: a benchmark of the checkout as a process of its own, so that measuring costs what is measured nothing.
import { join } from 'node:path'
import { runScript, wordsOf } from '../child.ts'
import { badArgument } from '../errors.ts'
import { defineVerb } from '../verb.ts'

const folder = join(import.meta.dirname, '../../../test/bench')

/** What there is to measure; each is a file in test/bench. */
const benches = ['api', 'backup', 'catchup', 'deploy', 'failover', 'heal', 'idle', 'ingress', 'kubernetes', 'mirrors', 'notify', 'pods', 'power-cuts', 'pressure', 'proxy', 'reads', 'scale', 'sim', 'size', 'soak', 'start', 'tunnel', 'uptime', 'volumes', 'writes', 'year'] as const

export const benchVerb = defineVerb({
  usage: 'bench <name>',
  summary: `measure against the promised bounds: ${benches.join(', ')}; exit status 1 when one is missed`,
  flags: [
    ['--json', 'one JSON object with every figure and its bound'],
    ['--quick', 'fewer rounds: whether it works, not how well'],
    ['--only <stages>', 'only these stages of api, such as create1,watch1000,quota; parts of size, such as overload, or of ingress (rates, memory, crowds); activities of power-cuts, such as boot,move; or layouts of uptime and notify, such as one-home,lan'],
    ['--seed <n>', 'for uptime and power-cuts: the seed of their faults (default: 1)'],
    ['--steps <n>', 'for year: how many steps; every 52 use a new cluster and the next --seed (default: 52)'],
    ['--replay <steps>', 'for year: take these steps, as a failed run prints them'],
    ['--machines <n>', 'for size: how many hollow machines its real cluster has (default: 100 for each core, at most 1000)'],
    ['--minutes <n>', 'for soak: how long it runs (default: 60)'],
    ['--snapshots', 'for soak: write heap snapshots after each third'],
    ['--home <folder>', 'measure the running cluster of this folder instead of a fresh one (api, heal, idle, pods, pressure, scale, start)'],
  ],
  examples: ['shoal bench start', 'shoal bench heal --json', 'shoal bench idle --quick --home /var/opt/shoal'],
  run: (context, [name], flags) => {
    if (!benches.some((known) => known === name)) throw badArgument.make({ argument: name, expected: `one of ${benches.join(', ')}` })
    return runScript(context, join(folder, 'parts/supervisor.ts'), [join(folder, `${name}.ts`), ...wordsOf(flags)])
  },
})
