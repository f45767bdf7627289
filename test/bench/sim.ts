// How fast the simulator is on one core: events, and virtual seconds of five healthy peers without clients and with twenty
// operations a virtual second. Seconds are those of processor time, all threads of the process together, so that other load
// on the machine counts little. The bounds hold for what it does in the time of the reference computation.
import { createEngine } from '../../protocol/engine/engine.ts'
import { measureSpeed, type Speed } from '../../sim/speed.ts'
import { answer, benchOptions, type Figure, median, ratio, shown } from './figures.ts'
import { describeLoad } from './cluster.ts'
import { besideReference, type Referenced } from './parts/reference.ts'

const bounds = { events: 4_000, idleSeconds: 15, busySeconds: 1.1 } as const

/** Virtual seconds of a measured run, and how many are run; the median counts. */
const seconds = { full: { idle: 2000, busy: 400 }, quick: { idle: 100, busy: 20 } } as const
const rounds = { full: 5, quick: 1 } as const

/** A rate, and its ratio to the rate of the reference computation. */
function rateFigures(name: string, unit: string, runs: readonly Referenced<Speed>[], key: keyof Speed, atLeast: number): readonly Figure[] {
  const rates = runs.map(({ result }) => result[key])
  const ratios = runs.map(({ result, referenceMs }) => (result[key] * referenceMs) / 1000)
  return [shown(name, Math.round(median(rates)), unit), ratio(`${name}: ratio to the reference`, median(ratios), { atLeast })]
}

async function measure(quick: boolean): Promise<readonly Figure[]> {
  const span = quick ? seconds.quick : seconds.full
  const count = quick ? rounds.quick : rounds.full
  const now = (): number => {
    const { user, system } = process.cpuUsage()
    return (user + system) / 1000
  }
  const idle: Referenced<Speed>[] = []
  const busy: Referenced<Speed>[] = []
  while (idle.length < count) idle.push(await besideReference(() => measureSpeed(0, span.idle, createEngine, now)))
  while (busy.length < count) busy.push(await besideReference(() => measureSpeed(20, span.busy, createEngine, now)))
  return [
    ...rateFigures('events, without clients', '/s', idle, 'eventsPerSecond', bounds.events),
    ...rateFigures('virtual time, without clients', 's/s', idle, 'virtualSecondsPerSecond', bounds.idleSeconds),
    ...rateFigures('virtual time, 20 operations a second', 's/s', busy, 'virtualSecondsPerSecond', bounds.busySeconds),
  ]
}

if (import.meta.main) {
  const options = benchOptions(process.argv.slice(2))
  if (!options.json) console.log(describeLoad())
  process.exitCode = answer(await measure(options.quick), options, (line) => console.log(line))
}
