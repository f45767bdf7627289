// shoal bench notify: with the default delays, each fault of `bench uptime` that can last causes one message within five
// minutes, and one more when it is over. Deployments and an upgrade cause none. A fault takes eight minutes, so the
// faults are divided among three clusters that run side by side.
import { setTimeout as sleep } from 'node:timers/promises'
import { hold, lastingMs, messagePauseMs, roundMs } from '../../node/notify/model/limits.ts'
import { rootless } from '../support/clusters/cluster.ts'
import { type Received, type Sink, startSink } from '../support/notify/sink.ts'
import { describeLoad, secondsUntil } from './cluster.ts'
import { answer, benchOptions, count, type Figure, shown, timer } from './figures.ts'
import * as faults from './parts/uptime/faults.ts'
import { type Layout, layouts } from './parts/uptime/layouts.ts'
import { Site } from './parts/uptime/site.ts'

const toldSeconds = 300

const options = benchOptions(process.argv.slice(2))
const print = process.stdout.write.bind(process.stdout)
if (options.json) process.stdout.write = process.stderr.write.bind(process.stderr)
const say = (line: string): void => void process.stdout.write(`${line}\n`)

/** The measurements on one cluster. */
class Trial {
  readonly figures: Figure[] = []
  readonly site: Site
  readonly #sink: Sink
  #counted = 0

  constructor(site: Site, sink: Sink) {
    this.site = site
    this.#sink = sink
  }

  /** Everyday work, and the faults that are over at once. */
  async calm(): Promise<void> {
    const { site } = this
    await site.deploy({ version: 2 })
    for (const fault of [faults.upgrade, faults.imageLoadedTwice, faults.daemonCrashes]) {
      await fault.run(site, () => Promise.resolve())
      await site.settle()
    }
    await site.deploy({ version: 3 })
    await sleep(lastingMs + 3 * roundMs)
    this.#countMessages('deployments, an upgrade and restarts', 0)
  }

  /** Keeps the fault up until a message has named `machine`, and a second one could have followed. */
  async fault({ name, run }: faults.Fault, machine = this.site.server): Promise<void> {
    const startMs = performance.now()
    const isNamed = ({ status, title }: Received): boolean => status === 'problem' && title.includes(machine)
    await run(this.site, async () => {
      const seconds = await secondsUntil(startMs, toldSeconds + 60, () => this.#has(isNamed), 500)
      this.#add(timer(`${name}: told after`, seconds, 's', toldSeconds))
      await sleep(messagePauseMs + roundMs)
      this.#countMessages(name, 1)
    })
  }

  /** The same, and waits for the message that it is over. */
  async faultAndEnd(fault: faults.Fault, machine?: string): Promise<void> {
    await this.fault(fault, machine)
    const isResolved = ({ status }: Received): boolean => status === 'resolved'
    const seconds = await secondsUntil(performance.now(), hold.maxMs / 1000, () => this.#has(isResolved), 500)
    this.#add(shown(`${fault.name}: resolved after`, seconds, 's'))
    this.#countMessages(`${fault.name}, once repaired`, 1)
    await this.site.settle()
  }

  #has(isWanted: (message: Received) => boolean): Promise<boolean> {
    return Promise.resolve(this.#sink.messages.slice(this.#counted).some(isWanted))
  }

  /** Counts all messages since the last count. */
  #countMessages(name: string, atMost: number): void {
    const messages = this.#sink.messages.slice(this.#counted)
    this.#counted += messages.length
    for (const { text } of messages) say(text.replaceAll(/^/gm, '    '))
    this.#add(count(`${name}: messages`, messages.length, '', { atMost }))
  }

  #add(figure: Figure): void {
    const name = `${this.site.layout.name}, ${figure.name}`
    say(`${name} ${Math.round(figure.value)} ${figure.unit}`)
    this.figures.push({ ...figure, name })
  }
}

/** A machine's second outage counts as flapping, and takes long to be resolved. So the last one is not waited for. */
const plans: { readonly [layout: string]: (trial: Trial) => Promise<void> } = {
  'one-box': async (trial) => {
    await trial.calm()
    await trial.faultAndEnd(faults.boxIsOff('peer-2'), 'peer-2')
    await trial.faultAndEnd(faults.daemonHangs)
    await trial.fault(faults.serverIsOff)
  },
  'one-home': async (trial) => {
    await trial.faultAndEnd(faults.lineDrops('peer-2'), 'peer-2')
    await trial.faultAndEnd(faults.serverIsCutOff)
    await trial.fault(faults.powerCut, 'peer-2')
  },
  lan: async (trial) => {
    const { site } = trial
    await trial.faultAndEnd(faults.daemonIsDown)
    await site.deploy({ replicas: 2 })
    await trial.faultAndEnd(faults.replicaIsLost, (await site.boxesWithReplica())[0])
    await site.deploy({ replicas: 1, comesBack: true })
    // Without visitors, `serverIsLost` would not wait for the failover.
    await trial.fault({ ...faults.serverIsOff, name: faults.serverIsLost.name })
  },
}

async function measure(layout: Layout, opening: Promise<Site>): Promise<readonly Figure[]> {
  let trial: Trial | undefined
  try {
    await using cleanUp = new AsyncDisposableStack()
    const site = cleanUp.adopt(await opening, (opened) => opened.close())
    const sink = cleanUp.use(await startSink(site.cluster))
    await site.shoal('notify', 'add', sink.url)
    trial = new Trial(site, sink)
    await plans[layout.name]?.(trial)
    return trial.figures
  } catch (error) {
    say(`${layout.name}: ${String(error)}`)
    return [...(trial?.figures ?? []), shown(`${layout.name}: the remaining faults`, Number.NaN, '')]
  }
}

async function main(): Promise<number> {
  const known = Object.keys(plans)
  const names = options.only?.split(',') ?? (options.quick ? ['one-box'] : known)
  if (rootless || !names.every((name) => known.includes(name))) {
    say(`bench notify needs root, and its --only takes ${known.join(', ')}`)
    return 2
  }
  const measurements: Promise<readonly Figure[]>[] = []
  for (const layout of layouts.filter(({ name }) => names.includes(name))) {
    const opening = Site.open(layout)
    measurements.push(measure(layout, opening))
    // A cluster needs the processor only while it starts.
    await Promise.allSettled([opening])
  }
  const figures = await Promise.all(measurements)
  say(describeLoad())
  return answer(figures.flat(), options, (line) => print(`${line}\n`))
}

process.exitCode = await main()
