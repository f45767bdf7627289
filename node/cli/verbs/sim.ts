// shoal sim: the simulator as a process of its own. Its arguments are checked where they are used, in sim/main.ts.
import { join } from 'node:path'
import { runScript, wordsOf } from '../child.ts'
import { defineVerb } from '../verb.ts'

const script = join(import.meta.dirname, '../../../sim/main.ts')

export const simVerb = defineVerb({
  usage: 'sim',
  summary: 'simulate a cluster with faults in virtual time, and check its invariants',
  flags: [
    ['--seed <s>', 'the random seed; the same seed gives the same run (default: 1)'],
    ['--peers <n>', 'the number of nodes (default: random, from 1 to 7)'],
    ['--time <duration>', 'the virtual duration of the faults, such as 45s, 30m or 2h (default: 20s)'],
    ['--seeds <k>', 'run this many consecutive seeds'],
    ['--hours <h>', 'run for this many hours, on all cores'],
    ['--days <d>', 'run until this many days of virtual time have passed, on all cores'],
    ['--jobs <j>', 'the number of parallel runs (default: 1, or one per core with --hours or --days)'],
    ['--loops', 'also simulate the controllers, scheduler and kubelets'],
    ['--calm', 'use rare faults and slow clients, to simulate months in hours'],
    ['--scenario <name>', 'run a named scenario; `list` shows them'],
    ['--faults <list>', "inject only these of the seed's faults, by number"],
    ['--history <file>', "write the clients' requests and responses, one JSON line per operation"],
    ['--timeline', 'print the timeline even when nothing fails'],
    ['--speed', "measure the simulator's speed on this machine"],
  ],
  examples: ['shoal sim --seed 7 --peers 5 --time 30m', 'shoal sim --hours 1'],
  run: (context, _args, flags) => runScript(context, script, wordsOf(flags)),
})
