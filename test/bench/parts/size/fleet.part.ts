// What people and their commands meet in a large cluster: how long `shoal status` is and what it costs, whom
// `shoal doctor` asks, what the dashboard gets of the peers, and in how many batches the real upgraders bring played
// machines to another version.
import { silentLogger } from '../../../../node/base/logger.ts'
import { machineLines } from '../../../../node/cli/machine-words.ts'
import { clusterStatus } from '../../../../node/control/status.ts'
import { PeerViews } from '../../../../node/apiserver/dashboard/peer-views.ts'
import { chooseExamined } from '../../../../node/peer/recovery/examined.ts'
import { largeStatus } from '../../../support/fleet/large-status.ts'
import { PlayedFleet } from '../../../support/fleet/played-fleet.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { count, type Figure, median, ratio } from '../../figures.ts'
import { machineCounts, runPart } from './part.ts'

const bounds = { statusLines: 32, statusGrowth: 2, asked: 49, dashboardKiB: 16, batches: 45, wishKiB: 4 } as const
const holders = 32
/** Each measure puts together the status of so many machines, in as many calls as that takes. */
const machinesMeasured = 20_000
const rounds = 7

/** Processor time for one machine in a status, in microseconds. */
function statusMicros(machines: number): number {
  const input = largeStatus(machines)
  const before = process.cpuUsage()
  for (let done = 0; done < machinesMeasured; done += machines) JSON.stringify(clusterStatus(input))
  const { user, system } = process.cpuUsage(before)
  return (user + system) / machinesMeasured
}

function looking(machines: number): readonly Figure[] {
  const input = largeStatus(machines)
  const status = clusterStatus(input)
  const dead = new Set(input.members.filter(({ state }) => state === 'dead').map(({ peerId }) => peerId))
  const views = new PeerViews({
    clock: new ManualClock(),
    logger: silentLogger,
    status: () => status,
    examine: () => Promise.resolve({ findings: [], views: [] }),
  })
  const growth = median(Array.from({ length: rounds }, () => statusMicros(machines) / statusMicros(10)))
  return [
    count(`${machines} machines: lines about them in status`, machineLines(status.peers, false).length, '', {
      atMost: bounds.statusLines,
    }),
    ratio(`${machines} machines: CPU time of status for each, to 10 machines`, growth, { atMost: bounds.statusGrowth }),
    count(`${machines} machines: asked by doctor`, chooseExamined(input.records, 'id-m0000', dead).asked.length, '', {
      atMost: bounds.asked,
    }),
    count(`${machines} machines: the dashboard's list of peers`, JSON.stringify(views.read()).length / 1024, 'KiB', {
      atMost: bounds.dashboardKiB,
    }),
  ]
}

async function upgrading(machines: number): Promise<readonly Figure[]> {
  const fleet = new PlayedFleet(machines, holders)
  await fleet.upgrade()
  const isDone = fleet.machines.every(({ runs }) => runs === 'new')
  return [
    count(`${machines} machines: batches of an upgrade`, isDone ? fleet.batches.length : Number.NaN, '', {
      atMost: bounds.batches,
    }),
    count(`${machines} machines: what each is told at a step of it`, fleet.longestWishBytes / 1024, 'KiB', {
      atMost: bounds.wishKiB,
    }),
  ]
}

await runPart(async (options) => {
  const figures: Figure[] = []
  for (const machines of machineCounts(options)) figures.push(...looking(machines), ...(await upgrading(machines)))
  return figures
})
