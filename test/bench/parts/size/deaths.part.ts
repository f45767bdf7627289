// The rows of `bench size` about failure detection, on a simulated network with round trips of 20 ms that loses one
// message in a hundred. Deaths are timed with the whole engines. For the hour without a false one only their membership
// runs, or it would take ten minutes.
import type { PeerId } from '../../../../protocol/base/ids.ts'
import { arrivalMs } from '../../../../protocol/membership/limits.ts'
import { LargeCluster } from '../../../../sim/large.ts'
import { Fleet } from '../../../protocol/membership/large/fleet.ts'
import { count, type Figure, shown, timer } from '../../figures.ts'
import { machineCounts, runPart } from './part.ts'

const loss = 0.01
const holders = 32
const roundTripUs = 20_000
const knownWithinSeconds = 10
const deaths = 6

/** The longest time from a machine's silence until all others have it as dead. Holders and followers take turns. */
function slowestDeathSeconds(machines: number): number {
  /** Who has the one that was cut off last as dead. */
  const knowing = new Set<PeerId>()
  let victim: PeerId | undefined
  const cluster = new LargeCluster({
    machines,
    holders,
    roundTripUs,
    loss,
    watcher: {
      members: (by, members) => {
        if (members.some(({ peer, state }) => peer === victim && state === 'dead')) knowing.add(by)
      },
    },
  })
  const { world, network } = cluster
  if (!cluster.build()) throw new Error('the cluster was not built')
  world.run(world.nowUs + arrivalMs * 1_000)
  const seconds = Array.from({ length: deaths }, (_, turn) => {
    const { id, index } =
      turn % 3 === 0 || cluster.guests.length === 0
        ? world.random.pick(cluster.peers)
        : world.random.pick(cluster.guests)
    const startUs = world.nowUs
    victim = id
    knowing.clear()
    for (let other = 0; other < machines; other++) {
      network.block(index, other)
      network.block(other, index)
    }
    const isKnown = world.run(startUs + 30e6, () => knowing.size === machines - 1)
    const tookUs = world.nowUs - startUs
    network.heal()
    world.run(world.nowUs + 10e6)
    return isKnown ? tookUs / 1e6 : Number.NaN
  })
  return Math.max(...seconds)
}

function quietFigures(machines: number, minutes: number): readonly Figure[] {
  const fleet = new Fleet({ machines, holders, loss })
  fleet.run(minutes * 60_000)
  const others = machines > holders ? fleet.machines.slice(holders) : fleet.machines
  const perSecond = Math.max(...others.map(({ sent }) => sent)) / (minutes * 60)
  const falseDeaths = count(`${machines} machines: false deaths in ${minutes} minutes`, fleet.wrong.dead, '', {
    atMost: 0,
  })
  if (machines <= holders)
    return [falseDeaths, shown(`${machines} machines: messages of membership that a peer sends`, perSecond, '/s')]
  const lost = fleet.machines.filter(({ index }) => index % 3 === 0)
  for (const machine of lost) machine.vanish()
  return [
    falseDeaths,
    count(`${machines} machines: messages of membership that a follower sends`, perSecond, '/s', { atMost: 1 }),
    timer(
      `${machines} machines: a third falls silent, and all of it is dead to all others`,
      fleet.untilAllSee(lost, 'dead') / 1_000,
      's',
      knownWithinSeconds,
    ),
  ]
}

await runPart((options) =>
  machineCounts(options).flatMap((machines) => [
    timer(
      `${machines} machines: a silent one is dead to all, slowest of ${deaths}`,
      slowestDeathSeconds(machines),
      's',
      knownWithinSeconds,
    ),
    ...quietFigures(machines, options.quick || machines < 1_000 ? 5 : 60),
  ]),
)
