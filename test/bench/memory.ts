// shoal bench memory: what Shoal's processes take on a node of 1 GiB, under the activities of `bench soak`. They run
// in a cgroup with that limit, and are read every second from outside, so nothing forces a collection. Each round ends
// by filling the watch history and the Raft log to their limits.
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { cgroupAbilities, setCgroupBounds } from '../../node/platform/cgroups.ts'
import { expecting } from '../../node/platform/failures.ts'
import { hasEnded } from '../../node/platform/process-table.ts'
import { describeLoad } from './cluster.ts'
import { answer, benchOptions, count, type Figure, median, shown, withGoal } from './figures.ts'
import { machineMemory, ownDescendants } from './parts/ingress/memory.ts'
import { activities } from './parts/soak/activities.ts'
import { activityFigures, type Sample } from './parts/soak/growth.ts'
import { serverPids } from './parts/soak/readings.ts'
import { rest } from './parts/soak/rest.ts'
import { canSoak, openSoak, server, type Soak, soakNeeds } from './parts/soak/setup.ts'
import { say, visits, work } from './parts/soak/work.ts'
import { daemonServes, endDaemon } from './parts/uptime/faults.ts'
import { until } from './parts/uptime/site.ts'

const nodeBytes = 2 ** 30
const maxMiB = 350
/** Peaks are above `maxMiB`, which is their goal. */
const maxPeakMiB = 410
const readEveryMs = 1_000
const readingsPerMinute = 60_000 / readEveryMs
/** A process may end while it is read. */
const gone = ['ENOENT', 'ESRCH']

const options = benchOptions(process.argv.slice(2))
const minutes = options.minutes ?? (options.quick ? 1 : 15)
const print = process.stdout.write.bind(process.stdout)
// The cluster reports its progress on standard output.
if (options.json) process.stdout.write = process.stderr.write.bind(process.stderr)

/** The daemon and the edge process are restarted, because they read the limit at their start. */
async function limitServer({ site }: Soak): Promise<void> {
  // It is removed with the cgroups of the cluster's Pods.
  const group = `/shoal-${site.cluster.local.config.id}/small-node`
  const { isUnified } = await cgroupAbilities()
  const folder = join('/sys/fs/cgroup', isUnified ? '' : 'memory', group)
  await mkdir(folder)
  const bounds = { cpuQuota: Infinity, memoryBytes: nodeBytes }
  await setCgroupBounds(group, bounds, { isUnified, controllers: new Set(['memory']) })

  const { machine, edge } = await serverPids(site.cluster)
  for (const pid of ownDescendants(machine)) {
    await writeFile(join(folder, 'cgroup.procs'), String(pid)).catch(expecting(['ESRCH'], undefined))
  }
  process.kill(edge, 'SIGHUP')
  await until('a new edge process', () => Promise.resolve(hasEnded(edge)))
  await endDaemon(site, server, 'SIGTERM')
  await daemonServes(site, server)
  await site.settle()
}

type Memory = ReturnType<typeof machineMemory>

const ownMiB = ({ daemon, edge }: Memory): number => daemon + edge

/** The highest median of any minute. */
function sustained(values: readonly number[]): number {
  const length = Math.max(1, values.length - readingsPerMinute + 1)
  const medians = Array.from({ length }, (_, start) => median(values.slice(start, start + readingsPerMinute)))
  return Math.max(...medians)
}

function memoryFigures(round: number, busy: readonly Memory[], filling: readonly Memory[]): readonly Figure[] {
  const name = `round ${round}: daemon and edge process`
  const all = [...busy, ...filling].map(ownMiB)
  return [
    count(`${name}, sustained`, sustained(busy.map(ownMiB)), 'MiB', { atMost: maxMiB }),
    count(`${name}, with full history and log`, all.at(-1) ?? Number.NaN, 'MiB', { atMost: maxMiB }),
    withGoal(count(`${name}, peak`, Math.max(...all), 'MiB', { atMost: maxPeakMiB }), { atMost: maxMiB }),
    shown(
      `round ${round}: with restic and other programs, sustained`,
      sustained(busy.map(({ total }) => total)),
      'MiB',
    ),
  ]
}

async function measure(soak: Soak): Promise<readonly Figure[]> {
  const pids = await serverPids(soak.site.cluster)
  const memories: Memory[] = []
  using _reading = setInterval(() => {
    try {
      memories.push(machineMemory(pids.machine, pids.daemon))
    } catch (error) {
      expecting(gone, undefined)(error)
    }
  }, readEveryMs)

  const samples: Sample[] = []
  const figures: Figure[] = []
  for (const third of [1, 2, 3]) {
    const tallies = await work(soak, performance.now() + (minutes * 60_000) / 3)
    const busy = memories.splice(0)
    await rest(soak)
    samples.push({ third, tallies, readings: [] })
    const ofRound = memoryFigures(third, busy, memories.splice(0))
    for (const { name, value } of ofRound) say(`${name}: ${value} MiB`)
    figures.push(...ofRound)
  }
  const hasRestarted = !isDeepStrictEqual(pids, await serverPids(soak.site.cluster))
  return [
    ...[...activities, visits].flatMap(({ name }) => activityFigures(samples, name, 1)),
    ...figures,
    count('a process of the server has restarted', Number(hasRestarted), '', { atMost: 0 }),
  ]
}

async function main(): Promise<number> {
  if (!canSoak()) {
    say(`bench memory needs ${soakNeeds}`)
    return 2
  }
  await using cleanUp = new AsyncDisposableStack()
  const soak = await openSoak(cleanUp)
  await limitServer(soak)
  say(`${minutes} minutes of activities on ${soak.site.cluster.home}`)
  const figures = await measure(soak)
  say(describeLoad())
  return answer(figures, options, (line) => print(`${line}\n`))
}

process.exitCode = await main()
