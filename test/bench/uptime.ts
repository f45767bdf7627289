// shoal bench uptime: what faults cost the visitors of a deployed web service with PostgreSQL, in five layouts of
// machines. While the machine that serves the site is well, no request may fail and no row may be lost.
import { seededRandom } from '../../protocol/base/random.ts'
import { rootless } from '../support/clusters/cluster.ts'
import { describeLoad } from './cluster.ts'
import { answer, benchOptions, count, type Figure, shown, timer } from './figures.ts'
import { type Layout, layouts, oneHome } from './parts/uptime/layouts.ts'
import { comeBackSeconds } from './parts/uptime/project.ts'
import { allScenarios, sampleScenarios, type Scenario } from './parts/uptime/scenarios.ts'
import { type Measurement, Site } from './parts/uptime/site.ts'

/** From the server's return until the site serves: the start of the daemon and the Pods, and their probes. */
const recoverySeconds = 30
/** From the server's loss: its lease ends, the claim waits, and the Pods start from the copy. */
const failoverSeconds = 17.5 + comeBackSeconds + recoverySeconds

const options = benchOptions(process.argv.slice(2))
const print = process.stdout.write.bind(process.stdout)
// The clusters report their progress on standard output.
if (options.json) process.stdout.write = process.stderr.write.bind(process.stderr)
const say = (line: string): void => void process.stdout.write(`${line}\n`)

function figuresOf(name: string, { isFailover = false }: Scenario, measured: Measurement): readonly Figure[] {
  const rows = `${name}: lost rows`
  const maxSeconds = isFailover ? failoverSeconds : recoverySeconds
  return [
    count(`${name}: failed requests`, measured.unexpected.length, '', { atMost: 0 }),
    isFailover ? shown(rows, measured.lostRows, '') : count(rows, measured.lostRows, '', { atMost: 0 }),
    ...measured.recoverySeconds.map((seconds) => timer(`${name}: serves again after`, seconds, 's', maxSeconds)),
  ]
}

function report(name: string, measured: Measurement): void {
  const { requests, unexpected, lostRows, startMs } = measured
  const recoveries = measured.recoverySeconds.map((seconds) => `, served again after ${seconds.toFixed(1)} s`)
  say(`${name}: ${unexpected.length} of ${requests} requests failed, ${lostRows} rows lost${recoveries.join('')}`)
  if (unexpected.length > 0) say(`  the fault began at ${new Date(performance.timeOrigin + startMs).toISOString()}`)
  for (const [cause, visits] of Map.groupBy(unexpected, ({ kind, failure }) => `${kind}: ${failure}`)) {
    const seconds = visits.map(({ toMs }) => ((toMs - startMs) / 1000).toFixed(1))
    say(`  ${visits.length} from second ${seconds[0]} to ${seconds.at(-1)}, ${cause}`)
  }
}

async function measure(site: Site): Promise<readonly Figure[]> {
  const random = seededRandom((options.seed ?? 1) * layouts.length + layouts.indexOf(site.layout))
  const figures: Figure[] = []
  for (const scenario of options.quick ? sampleScenarios(site) : allScenarios(site, random)) {
    const name = `${site.layout.name}, ${scenario.name}`
    try {
      const measured = await site.measure(scenario.run, scenario.isFailover === true ? site.boxes[0] : site.server)
      report(name, measured)
      figures.push(...figuresOf(name, scenario, measured))
    } catch (error) {
      // This cluster is of no use for further faults, but the others go on.
      say(`${name}: ${String(error)}`)
      return [...figures, count(`${name}: failed requests`, Number.NaN, '', { atMost: 0 })]
    }
  }
  return figures
}

function chosenLayouts(): readonly Layout[] {
  if (options.only === undefined) return options.quick ? [oneHome] : layouts
  return options.only.split(',').map((name) => {
    const layout = layouts.find((one) => one.name === name)
    if (layout === undefined) throw new Error(`--only takes ${layouts.map((one) => one.name).join(', ')}, not ${name}`)
    return layout
  })
}

async function main(): Promise<number> {
  if (rootless) {
    say('bench uptime needs root, since it makes homes with routers: run it with sudo')
    return 2
  }
  await using cleanUp = new AsyncDisposableStack()
  const sites: Site[] = []
  for (const layout of chosenLayouts()) sites.push(cleanUp.adopt(await Site.open(layout), (site) => site.close()))
  // Side by side, since a cluster waits most of the time.
  const figures = (await Promise.all(sites.map(measure))).flat()
  say(describeLoad())
  return answer(figures, options, (line) => print(`${line}\n`))
}

process.exitCode = await main()
