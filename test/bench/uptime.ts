// shoal bench uptime: what faults cost the visitors of a deployed web service with PostgreSQL, in five layouts of
// machines. While the machine that serves the site is well, no request may fail and no row may be lost. In a
// sixth layout, with two public machines, visitors follow DNS to the one that is left.
import { availableParallelism } from 'node:os'
import { seededRandom } from '../../protocol/base/random.ts'
import { missingPackages } from '../runner/machine.ts'
import { rootless } from '../support/clusters/cluster.ts'
import { describeLoad } from './cluster.ts'
import { answer, benchOptions, count, type Figure, shown, timer } from './figures.ts'
import { DnsSite, type ServerFault, ttlSeconds } from './parts/uptime/dns-site.ts'
import { type Layout, layouts, oneHome, twoServers } from './parts/uptime/layouts.ts'
import { comeBackSeconds } from './parts/uptime/project.ts'
import { allScenarios, sampleScenarios, type Scenario } from './parts/uptime/scenarios.ts'
import { type Measurement, Site } from './parts/uptime/site.ts'

/** From the server's return until the site serves: the start of the daemon and the Pods, and their probes. */
const recoverySeconds = 30
/** From the server's loss: its lease ends, the claim waits, and the Pods start from the copy. */
const failoverSeconds = 17.5 + comeBackSeconds + recoverySeconds
/** From a public machine's death until DNS no longer has it. */
const removalSeconds = 15
/** From its death until every visitor is served again. */
const dnsFailoverSeconds = ttlSeconds + 20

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

async function measureSideBySide(group: readonly Layout[]): Promise<readonly Figure[]> {
  await using cleanUp = new AsyncDisposableStack()
  const sites: Site[] = []
  for (const layout of group) sites.push(cleanUp.adopt(await Site.openOnDisks(layout), (site) => site.close()))
  return (await Promise.all(sites.map(measure))).flat()
}

const serverFaults: readonly (readonly [string, ServerFault])[] = [
  ['peer-1', 'is killed'],
  ['peer-2', 'is killed'],
  ['peer-1', 'reboots'],
  ['peer-2', 'gets a new address'],
]

async function measureTwoServers(): Promise<readonly Figure[]> {
  await using cleanUp = new AsyncDisposableStack()
  const site = await DnsSite.open(cleanUp)
  await site.deploy()
  const figures: Figure[] = []
  for (const [machine, fault] of options.quick ? serverFaults.slice(0, 1) : serverFaults) {
    const name = `${twoServers.name}, ${machine} ${fault}`
    const measured = await site.measure(machine, fault)
    const role = measured.wasWriter ? ', and it was the one that wrote the records' : ''
    say(`${name}: out of DNS after ${measured.removalSeconds.toFixed(1)} s${role}`)
    report(name, { ...measured, lostRows: 0 })
    figures.push(
      count(`${name}: failed requests`, measured.unexpected.length, '', { atMost: 0 }),
      timer(`${name}: out of DNS after`, measured.removalSeconds, 's', removalSeconds),
      ...measured.recoverySeconds.map((seconds) =>
        timer(`${name}: serves again after`, seconds, 's', dnsFailoverSeconds),
      ),
    )
  }
  return figures
}

function chosenLayouts(): readonly Layout[] {
  const all = [...layouts, twoServers]
  if (options.only === undefined) return options.quick ? [oneHome] : all
  return options.only.split(',').map((name) => {
    const layout = all.find((one) => one.name === name)
    if (layout === undefined) throw new Error(`--only takes ${all.map((one) => one.name).join(', ')}, not ${name}`)
    return layout
  })
}

async function main(): Promise<number> {
  if (rootless) {
    say('bench uptime needs root, since it makes homes with routers: run it with sudo')
    return 2
  }
  if (missingPackages(['e2fsprogs', 'xfsprogs']).length > 0) {
    say('bench uptime needs the packages e2fsprogs and xfsprogs for its power cuts')
    return 2
  }
  const chosen = chosenLayouts()
  const missing = chosen.includes(twoServers) ? missingPackages(['bind9', 'bind9-dnsutils']) : []
  if (missing.length > 0) say(`${twoServers.name} is left out: it needs the packages ${missing.join(' and ')}`)
  if (missing.length > 0 && options.only !== undefined) return 2
  // First and alone: under load, a death takes longer to detect.
  const ofDns = chosen.includes(twoServers) && missing.length === 0 ? await measureTwoServers() : []
  const waiting = chosen.filter((one) => one !== twoServers)
  const figures: Figure[] = []
  // With more than one cluster for each core, the clusters starve each other's Pods whenever several of them boot.
  while (waiting.length > 0) figures.push(...(await measureSideBySide(waiting.splice(0, availableParallelism()))))
  say(describeLoad())
  return answer([...figures, ...ofDns], options, (line) => print(`${line}\n`))
}

process.exitCode = await main()
