// Reads everything that could grow in the cluster of `bench soak`: the processes of the server, the disk, kernel and
// container runtime of each machine, and the stored keys. test/bench/README.md states the limits and the noise.
import { globSync, readdirSync, readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { basename, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { events } from '../../../../node/client/resource-types.ts'
import { lastSeenMs } from '../../../../node/controllers/event-expiry/controller.ts'
import { eventLifeMs } from '../../../../node/controllers/limits.ts'
import { keptLast, keptPeriods, pruneAtSnapshots } from '../../../../node/copies/limits.ts'
import { expecting } from '../../../../node/platform/failures.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { run, type TestCluster } from '../../../support/clusters/cluster.ts'
import { edgePids } from '../../../support/clusters/edge-processes.ts'
import type { Reading } from './growth.ts'
import { probeFolder, retention, server, type Soak } from './setup.ts'

type Rule = Pick<Reading, 'limit' | 'noise'>

const mebibyte = 2 ** 20
const minuteMs = 60_000

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0)
const linesOf = (output: string): readonly string[] => output.split('\n').filter((line) => line !== '')
const things = (name: string, value: number, rule?: Rule): Reading => ({ name, value, unit: '', ...rule })
const size = (name: string, bytes: number, rule: Rule): Reading => ({
  name,
  value: bytes / mebibyte,
  unit: 'MiB',
  ...rule,
})

/** In MiB. The peer thread lets the Raft log grow by 8 MiB before it cuts it. */
const daemonNoise = { heap: 2, external: 2, otherExternal: 10, native: 4, resident: 32 }
const edgeNoise = { heap: 0.5, external: 1, otherExternal: 1, resident: 8 }

/** The answer of heap-probe.mjs. */
interface ThreadMemory {
  readonly program: string
  readonly isMainThread: boolean
  readonly heapBytes: number
  readonly externalBytes: number
}

async function askProbes<Answer>(machinePid: number, request: object): Promise<readonly Answer[]> {
  const folder = `/proc/${machinePid}/root${probeFolder}`
  const answers: Answer[] = []
  for (const name of readdirSync(folder)) {
    const socket = connect({ path: join(folder, name), signal: AbortSignal.timeout(2 * minuteMs) })
    socket.write(JSON.stringify(request))
    // Some threads end when they have no work.
    const answer = await text(socket).catch(expecting(['ECONNREFUSED', 'ECONNRESET', 'ENOENT'], ''))
    if (answer !== '') answers.push(JSON.parse(answer))
  }
  return answers
}

function residentBytes(pid: number, field: 'Rss' | 'Pss'): number {
  const rollup = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8')
  return Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(rollup)?.[1]) * 1024
}

/** The server's daemon and edge process. */
export async function serverPids(cluster: TestCluster): Promise<{ machine: number; daemon: number; edge: number }> {
  const { pid, machinePid } = (await cluster.local.pids()).get(server) ?? {}
  const machine = required(machinePid, 'the server')
  return { machine, daemon: required(pid, 'its daemon'), edge: required(edgePids(machine)[0], 'its edge process') }
}

/** A third of the daemon's RSS is free memory, which would hide a leak in native code or pass for one. */
async function allocatorReadings(
  machinePid: number,
  daemonPid: number,
  memories: readonly ThreadMemory[],
): Promise<readonly Reading[]> {
  const [answer] = await askProbes<{ readonly allocatedBytes: number }>(machinePid, { trim: true })
  const { allocatedBytes } = required(answer, 'the allocator of the daemon')
  const externalBytes = sum(memories.filter((one) => one.program === 'daemon').map((one) => one.externalBytes))
  return [
    size('daemon: native memory', allocatedBytes - externalBytes, { noise: daemonNoise.native }),
    size('daemon: RSS without free memory', residentBytes(daemonPid, 'Rss'), { noise: daemonNoise.resident }),
  ]
}

async function processReadings(cluster: TestCluster): Promise<readonly Reading[]> {
  const { machine, ...programs } = await serverPids(cluster)
  const memories = await askProbes<ThreadMemory>(machine, {})
  const readings = Object.entries(programs).flatMap(([program, pid]) => {
    const threads = required(Map.groupBy(memories, (one) => one.program).get(program), `the heap of the ${program}`)
    const noise = program === 'daemon' ? daemonNoise : edgeNoise
    const externalBytes = (isMain: boolean): number =>
      sum(threads.filter((one) => one.isMainThread === isMain).map((one) => one.externalBytes))
    return [
      size(`${program}: heap`, sum(threads.map((one) => one.heapBytes)), { noise: noise.heap }),
      size(`${program}: external memory of the main thread`, externalBytes(true), { noise: noise.external }),
      size(`${program}: external memory of other threads`, externalBytes(false), { noise: noise.otherExternal }),
      size(`${program}: RSS`, residentBytes(pid, 'Rss'), { noise: noise.resident }),
      size(`${program}: PSS`, residentBytes(pid, 'Pss'), { noise: noise.resident }),
      things(`${program}: descriptors`, readdirSync(`/proc/${pid}/fd`).length),
      things(`${program}: threads`, readdirSync(`/proc/${pid}/task`).length),
    ]
  })
  return [...readings, ...(await allocatorReadings(machine, programs.daemon, memories))]
}

/** Has each thread of the server's daemon and edge process write a file whose path begins with `prefix`. */
export async function writeHeapSnapshots(cluster: TestCluster, prefix: string): Promise<void> {
  await askProbes((await serverPids(cluster)).machine, { snapshotPrefix: prefix })
}

/** Commands that print a line for each thing on a machine. */
const listings = {
  mounts: 'cat /proc/self/mountinfo',
  // The daemon's shells and the database's connections are pools, which grow to a fixed size.
  processes: 'ps -e -o args= | grep -vE "^(sh$|postgres: )"',
  'nftables rules and elements': 'nft list ruleset | tr , "\\n"',
  routes: 'ip route show table all',
  links: 'ip -oneline link',
  'network namespaces': 'ls /run/netns',
  images: 'ctr -n k8s.io images list --quiet',
  'image blobs': 'ctr -n k8s.io content list --quiet',
  'runtime snapshots': 'ctr -n k8s.io snapshots list | tail -n +2',
  'runtime leases': 'ctr -n k8s.io leases list --quiet',
  containers: 'ctr -n k8s.io containers list --quiet',
  'files in /run': 'find /run -xdev -ignore_readdir_race',
} as const

async function machineReadings(cluster: TestCluster, machine: string): Promise<readonly Reading[]> {
  const readings: Reading[] = []
  for (const [name, command] of Object.entries(listings)) {
    const output = await cluster.inside(machine, 'bash', '-o', 'pipefail', '-c', command)
    readings.push(things(name, linesOf(output).length))
  }
  const { directory } = cluster.local.machine(machine)
  const cgroups = `/sys/fs/cgroup/{,*/}shoal-${cluster.local.config.id}/${basename(directory)}/**/cgroup.procs`
  return [...readings, things('cgroups', globSync(cgroups).length), ...(await diskReadings(directory))]
}

/** Folders below /var, each of whose entries is measured by itself. */
const splitFolders = ['lib', 'lib/containerd', 'lib/shoal', 'lib/shoal/kubelet', 'log']
/** A repository is pruned after a dozen copies, each of which adds 1 to 3 MiB. */
const repositoryRule = { noise: 32 }

/** Folders below /var whose files come and go in batches. In all others the files are counted too. */
const folderRules: { readonly [folder: string]: Rule } = {
  'lib/containerd/io.containerd.content.v1.content': { noise: 1 },
  'lib/containerd/io.containerd.snapshotter.v1.overlayfs': { noise: 1 },
  'lib/shoal/journal': { limit: retention.journalMiB },
  'lib/shoal/kubelet/log-archive': { limit: retention.podLogsMiB },
  'lib/shoal/log': { limit: 160 },
  'lib/shoal/state': { noise: 8 },
  'lib/shoal/copies': repositoryRule,
  'lib/shoal/copies-cache': { noise: 6 },
  // PostgreSQL adds to its log in files of 16 MiB.
  'lib/shoal/volumes': { noise: 17 },
}

/** Folders count as files, but add no bytes. */
async function diskUsage(path: string): Promise<{ readonly bytes: number; readonly files: number }> {
  // If a folder vanishes meanwhile, find fails and still lists the others.
  const { stdout } = await run('find', [path, '-type', 'd', '-printf', '0\\n', '-o', '-printf', '%s\\n'])
  const sizes = linesOf(stdout).map(Number)
  return { bytes: sum(sizes), files: sizes.length }
}

async function diskReadings(directory: string): Promise<readonly Reading[]> {
  const readings: Reading[] = []
  for (const folder of globSync(
    splitFolders.map((parent) => `${parent}/*`),
    { cwd: directory },
  ).sort()) {
    const path = join(directory, folder)
    // On an installed machine, the output of the daemon and the runtime goes to journald.
    if (splitFolders.includes(folder) || /\.log(\.1)?$/.test(folder)) continue
    const { bytes, files } = await diskUsage(path)
    const rule = folderRules[folder]
    readings.push(size(`/var/${folder}`, bytes, rule ?? { noise: 1 }))
    if (rule === undefined && files > 1) readings.push(things(`files in /var/${folder}`, files))
  }
  const copies = globSync('lib/shoal/copies/**/snapshots/*', { cwd: directory })
  const limit = keptLast + sum(keptPeriods.map(({ count }) => count)) + pruneAtSnapshots
  return [...readings, things('copies of the volume', copies.length, { limit })]
}

async function storeReadings({ site: { cluster }, client }: Soak): Promise<readonly Reading[]> {
  const resources = linesOf(await cluster.kubectl.ok(['api-resources', '--verbs=list,delete', '-o', 'name']))
  const lasting = resources.filter((name) => !name.startsWith('events')).join()
  const objects = linesOf(await cluster.kubectl.ok(['get', lasting, '--all-namespaces', '-o', 'name']))
  const metrics = await cluster.kubectl.ok(['get', '--raw', '/metrics'])
  const gauge = (name: string): number => Number(new RegExp(`^${name} (\\d+)`, 'm').exec(metrics)?.[1])
  const { items } = await client.resource(events).list()
  const oldestMs = Math.max(0, ...items.map((event) => Date.now() - lastSeenMs(event)))
  const byKind = Map.groupBy(objects, (name) => name.split('/')[0])
  return [
    ...[...byKind].map(([kind, names]) => things(`keys: ${kind}`, names.length)),
    things('keys: all but Events', gauge('shoal_store_keys') - items.length),
    // Expired Events are deleted once a minute.
    { name: 'age of the oldest Event', value: oldestMs / minuteMs, unit: 'min', limit: eventLifeMs / minuteMs + 2 },
    things('daemon: watches', gauge('shoal_store_watches')),
  ]
}

/** The server has every image. Which of them a box has depends on when the other box was away. */
function limitedByServer(reading: Reading, all: readonly Reading[]): Reading {
  const [machine, what = ''] = reading.name.split(': ')
  if (machine === server || !['images', 'image blobs', 'runtime snapshots'].includes(what)) return reading
  const ofServer = all.find(({ name }) => name === `${server}: ${what}`)
  return { ...reading, limit: required(ofServer, `the ${what} of the server`).value }
}

/** All readings of one rest. */
export async function takeReadings(soak: Soak): Promise<readonly Reading[]> {
  const { cluster } = soak.site
  const ofProcesses = await processReadings(cluster)
  const ofMachines = cluster.names.map(async (machine) =>
    (await machineReadings(cluster, machine)).map((reading) => ({ ...reading, name: `${machine}: ${reading.name}` })),
  )
  const ofCluster = (await Promise.all([...ofMachines, storeReadings(soak)])).flat()
  return [
    ...ofProcesses,
    ...ofCluster.map((reading) => limitedByServer(reading, ofCluster)),
    size('backup folder', (await diskUsage(soak.backupFolder)).bytes, repositoryRule),
    // A manual backup stays until the next scheduled one.
    things('backup files', globSync('*.backup', { cwd: soak.backupFolder }).length, { noise: 1 }),
  ]
}
