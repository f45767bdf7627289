// What the tunnel costs at each size of cluster: the daemon's choice of paths among simulated routers
// (sim/paths/fleet.ts). Counts are of the machines that hold no state, the worst of them; of 10 machines all hold it,
// and each has a path to every other.
import { required } from '../../../../protocol/base/assert.ts'
import { Fleet, pathCount } from '../../../../sim/paths/fleet.ts'
import type { Machine } from '../../../../sim/paths/machine.ts'
import { count, type Figure, median, ratio, shown, timer } from '../../figures.ts'
import { machineCounts, runPart } from './part.ts'

const settleMs = 15_000
const countMs = 5_000
const processorRounds = 5
/** In each round, the small cluster runs so many times as long: a sample of milliseconds would be mostly noise. */
const smallFactor = 10
const sampleMs = 3_000
const stepMs = 100
/** So many pairs of machines begin to talk. */
const newPairs = 20

interface Costs {
  readonly paths: number
  readonly messages: number
  readonly hubMessages: number
  readonly processorRatio: number
  readonly gained: number
  readonly lost: number
  readonly directMs: number
}

/** Pairs behind routers that can be punched, which have no path yet if the cluster is large. */
function strangers({ others }: Fleet): readonly (readonly [Machine, Machine])[] {
  const behindNat = others.filter(({ site }) => site.router?.kind === 'restricted')
  const half = Math.floor(behindNat.length / 2)
  const pairs = behindNat.slice(0, half).map((one, at) => [one, required(behindNat[half + at], 'a partner')] as const)
  return pairs
    .filter(([one, other]) => one.paths?.isSparse === false || one.paths?.has(other.id) === false)
    .slice(0, newPairs)
}

function beginToTalk(fleet: Fleet): Pick<Costs, 'lost' | 'directMs'> {
  const { lab } = fleet
  const pairs = strangers(fleet)
  let lost = pairs.length === 0 ? Number.NaN : pairs.length
  for (const [one, other] of pairs) one.ping(other.id, () => lost--)
  const isDirect = ([one, other]: readonly [Machine, Machine]): boolean =>
    ['punched', 'lan'].includes(lab.kind(one, other))
  let directMs = 0
  do {
    lab.run(stepMs)
    directMs += stepMs
  } while (!pairs.every(isDirect) && directMs < settleMs)
  return { lost, directMs }
}

function settledFleet(size: number): Fleet {
  const fleet = new Fleet(1, size)
  fleet.talk()
  fleet.lab.run(settleMs)
  return fleet
}

/** Processor time for each machine and unit of virtual time. */
function processorShare({ lab }: Fleet, forMs: number): number {
  const began = process.cpuUsage()
  lab.run(forMs)
  const { user, system } = process.cpuUsage(began)
  return (user + system) / 1_000 / lab.machines.length / forMs
}

/** Relative to 10 machines. The two alternate, so that both meet the processor at the same speed. */
function processorRatioOf(fleet: Fleet): number {
  const small = settledFleet(10)
  const round = (): number => processorShare(fleet, sampleMs) / processorShare(small, sampleMs * smallFactor)
  return median(Array.from({ length: processorRounds }, round))
}

function measure(size: number): Costs {
  const fleet = settledFleet(size)
  const { lab, others } = fleet
  const rates = fleet.messageRates(countMs)
  const processorRatio = processorRatioOf(fleet)
  const before = others.map(pathCount)
  lab.add('restricted', 'follower')
  lab.run(1_000)
  return {
    paths: Math.max(...before),
    messages: Math.max(...others.map((machine) => rates.get(machine) ?? 0)),
    hubMessages: Math.max(...rates.values()),
    processorRatio,
    gained: others.filter((machine, at) => pathCount(machine) > (before[at] ?? 0)).length,
    ...beginToTalk(fleet),
  }
}

function figuresOf(size: number, costs: Costs): readonly Figure[] {
  const name = (what: string): string => `tunnel, ${size} machines: ${what}`
  return [
    count(name('paths of a machine'), costs.paths, '', { atMost: 15 }),
    count(name('its probes and answers'), costs.messages, '/s', { atMost: 25 }),
    shown(name('those of the busiest hub'), costs.hubMessages, '/s'),
    ratio(name('processor time for each machine, relative to 10'), costs.processorRatio, { atMost: 3 }),
    count(name('machines that get a path to a newcomer'), costs.gained, '', { atMost: 10 }),
    count(name('first packets that are lost between two that never talked'), costs.lost, '', { atMost: 0 }),
    timer(name('until all of those have punched through their NATs'), costs.directMs / 1_000, 's', 10),
  ]
}

await runPart((options) => {
  // Once before, so that no size pays for compiling. Small and large clusters run different code.
  measure(10)
  measure(100)
  return machineCounts(options).flatMap((size) => figuresOf(size, measure(size)))
})
