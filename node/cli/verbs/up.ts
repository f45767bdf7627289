// shoal up: a cluster of equal peers on this machine, ready to use. As root and as an ordinary user by the same code.
// It walks the same way as real machines: start daemons, init on the first, an invitation, join on the others.
import { copyFileSync, existsSync, linkSync, mkdirSync, openSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { spawn } from 'node:child_process'
import { createServer } from 'node:net'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import type { OverlayKind } from '../../base/cluster-network.ts'
import { controlRoutes } from '../../control/routes.ts'
import { isIpv6On } from '../../platform/ipv6.ts'
import { runCommand } from '../../platform/processes.ts'
import { addressPools } from '../../client/resource-types.ts'
import { controlRequest } from '../control-client.ts'
import { badArgument, needsRoot, notReady, programMissing } from '../errors.ts'
import { LocalCluster } from '../local-cluster.ts'
import { answering, formCluster, lastWords } from '../machines/forming.ts'
import { type Abilities, checkSameFounding, rangeFlags, chooseHomes, chooseOverlay, type Founding } from '../machines/founding.ts'
import { claimSubnet } from '../machines/host-link.ts'
import { buildImage, busyboxRecipe, nginxRecipe, pauseRecipe } from '../machines/images.ts'
import { addressIpv6, type MachineLayout, machineLayout, machinesMost, type YardConfig, yardLayout } from '../machines/layout.ts'
import type { Placement } from '../machines/networks.ts'
import { routeInternalAddresses, withTunnelRange } from '../machines/internal-routes.ts'
import { writeOwnKubeconfig } from '../machines/own-kubeconfig.ts'
import { inTurns, type Pace, paceFor } from '../machines/pace.ts'
import { relayListens } from '../machines/relay.ts'
import { sharesOf } from '../machines/shares.ts'
import { askYard, keepYardConfig, pathPart, readYardConfig, relayRuns, startYard, yardId, yardRuns } from '../machines/yard-process.ts'
import { pollUntil } from '../polling.ts'
import { type Progress, seldom } from '../progress.ts'

export interface UpOptions {
  readonly home: string
  /** Full peers; undefined for as many as there are. */
  readonly peers: number | undefined
  /** Machines beside them that join as guests. */
  readonly guests: number
  readonly voters: number
  readonly apiPort: number
  readonly node: string
  readonly main: string
  readonly path: string
  readonly logLevel: string
  /** Only machines with fresh daemons: the caller makes the cluster. */
  readonly apart: boolean
  /** Where the first machines stand; true for the usual homes, undefined for the flat yard or for what is there. */
  readonly homes: readonly Placement[] | true | undefined
  /** As far as it was asked for. */
  readonly founding: Founding
}

const pollMs = 50
/** How often a long step says how far it is. */
const progressMs = 5_000
const poolName = 'default'

const neededPrograms: readonly (readonly [program: string, debianPackage: string])[] = [
  ['unshare', 'util-linux'], ['nsenter', 'util-linux'], ['ip', 'iproute2'], ['nft', 'nftables'], ['containerd', 'containerd'], ['ctr', 'containerd'], ['runc', 'runc'],
]

const isInstalled = (path: string, program: string): boolean => path.split(':').some((folder) => existsSync(join(folder, program)))

async function findPrograms(path: string, rootless: boolean): Promise<string> {
  const folders = path.split(':')
  const programs = rootless ? [...neededPrograms, ['newuidmap', 'uidmap'] as const] : neededPrograms
  for (const [program, debianPackage] of programs) {
    if (!isInstalled(path, program)) throw programMissing.make({ program, package: debianPackage })
  }
  const plugins = [...folders.map((folder) => join(folder, '../lib/cni')), '/usr/lib/cni', '/opt/cni/bin'].find((folder) => existsSync(join(folder, 'bridge')))
  if (plugins === undefined) throw programMissing.make({ program: 'the CNI plugin bridge', package: 'containernetworking-plugins' })
  return plugins
}

/** What root lacks for a tunnel: `wg`, and either wireguard-go with a TUN device or the kernel's WireGuard. */
async function missingForTunnel(path: string): Promise<Abilities['missing']> {
  if (!isInstalled(path, 'wg')) return { program: 'wg', package: 'wireguard-tools' }
  if (isInstalled(path, 'wireguard-go') && existsSync('/dev/net/tun')) return undefined
  // The kernel loads its module when it is asked for a device. This one ends with its namespace.
  const { status } = await runCommand('unshare', ['--net', 'ip', 'link', 'add', 'wg0', 'type', 'wireguard'])
  return status === 0 ? undefined : { program: 'wireguard-go with /dev/net/tun', package: 'wireguard-go' }
}

/** Whether a machine of this yard belongs to a cluster. Until then, what was decided for the cluster may change. */
function isFounded({ home, subnet, peers }: YardConfig): boolean {
  const machines = Array.from({ length: peers }, (_, i) => machineLayout(home, subnet, i + 1))
  return machines.some(({ lib }) => existsSync(join(lib, 'shoal/cluster.json')))
}

async function decideOverlay(options: UpOptions, asked: OverlayKind | undefined, hasHomes: boolean, progress: Progress): Promise<OverlayKind> {
  const rootless = process.getuid?.() !== 0
  const missing = rootless ? undefined : await missingForTunnel(options.path)
  const overlay = chooseOverlay(asked, hasHomes && !options.apart, { rootless, missing })
  if (asked === undefined && missing !== undefined) progress.step(`the overlay is vxlan, which does not encrypt: ${missing.program} is missing (Debian package ${missing.package})`)
  return overlay
}

async function decideFounding(options: UpOptions, before: YardConfig | undefined, hasHomes: boolean, progress: Progress): Promise<Founding | undefined> {
  if (before !== undefined && isFounded(before)) {
    checkSameFounding(before.founding, options.founding)
    return before.founding
  }
  // An `up` without such options goes on with what an interrupted one was asked for.
  const asked = Object.keys(options.founding).length > 0 ? options.founding : before?.founding ?? {}
  return { ...asked, overlay: await decideOverlay(options, asked.overlay, hasHomes, progress) }
}

/** With the subnet that the yard has, or now takes on the host. An ordinary user has a network of his own and keeps the first. */
async function withSubnet(config: YardConfig): Promise<YardConfig> {
  if (config.rootless || yardRuns(config.home)) return config
  const before = readYardConfig(config.home)
  // The members of a flat yard know each other by their addresses in it. With homes, only the host's link is in the subnet.
  const mustStay = before !== undefined && before.homes === undefined && isFounded(before)
  return { ...config, subnet: await claimSubnet(config.id, before?.subnet, mustStay) }
}

/** The wanted port, or with 0 one that is free now. */
function freePort(wanted: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer()
    server.once('error', reject)
    server.listen(wanted, '127.0.0.1', () => {
      const address = server.address()
      const port = typeof address === 'object' && address !== null ? address.port : wanted
      server.close(() => resolve(port))
    })
  })
}

/** All but the subnet of a new yard, which is taken at the last moment. */
async function decide(options: UpOptions, progress: Progress): Promise<YardConfig> {
  const before = readYardConfig(options.home)
  const rootless = process.getuid?.() !== 0
  if (rootless && options.homes !== undefined) throw needsRoot.make({ flag: '--homes' })
  const homes = chooseHomes(before, options.homes)
  const founding = await decideFounding(options, before, homes !== undefined, progress)
  const cniPlugins = await findPrograms(options.path, rootless)
  const shares = sharesOf(before, { full: options.peers ?? (before === undefined ? homes?.length : undefined), guests: options.guests })
  if (shares.peers > machinesMost) throw badArgument.make({ argument: `${shares.peers} machines`, expected: `at most ${machinesMost}, guests included` })
  if (typeof options.homes === 'object' && options.homes.length > shares.peers) {
    throw badArgument.make({ argument: `--homes ${options.homes.join(',')}`, expected: `at most ${shares.peers} entries, one for each machine` })
  }
  const running = yardRuns(options.home)
  return {
    home: options.home,
    rootless,
    ...shares,
    voters: options.voters,
    subnet: before?.subnet ?? 0,
    ...(homes === undefined ? {} : { homes }),
    ...(founding === undefined ? {} : { founding }),
    apiPort: before !== undefined && (running || options.apiPort === 0) ? before.apiPort : await freePort(options.apiPort),
    id: yardId(options.home),
    node: options.node,
    main: options.main,
    path: options.path,
    cniPlugins,
    daemonArguments: ['--log-level', options.logLevel],
  }
}

function daemonArguments(config: YardConfig, machine: MachineLayout, number: number): string[] {
  return [
    '--name', machine.name,
    '--voters', String(config.voters),
    '--cni-dir', '/var/lib/shoal/cni',
    '--cgroup-root', `/shoal-${config.id}/m${number}/kubepods`,
    ...(config.rootless ? ['--rootless', 'true'] : []),
    ...config.daemonArguments,
  ]
}

/** Where people type `shoal init` themselves, the daemons know what `up` was told, or what this machine can have. */
function foundingArguments({ founding = {} }: YardConfig): readonly string[] {
  const ranges = rangeFlags.flatMap(([field, flag]) => (founding[field] === undefined ? [] : [`--${flag}`, founding[field]]))
  return [...(founding.overlay === 'vxlan' ? ['--overlay', 'vxlan'] : []), ...ranges]
}

/** Images that need no registry, put where each machine imports them when it starts. */
async function provideImages(config: YardConfig, progress: Progress): Promise<void> {
  const { images } = yardLayout(config.home)
  const cache = join(images, 'debian')
  const wanted = [['00-pause', pauseRecipe], ['busybox', busyboxRecipe], ['nginx', nginxRecipe]] as const
  for (const [name, recipe] of wanted) {
    const target = join(images, `${name}.tar`)
    if (!existsSync(target)) progress.step(`making the image ${recipe.name} of Debian packages, once`)
    await buildImage(recipe, target, cache)
  }
  for (let number = 1; number <= config.peers; number++) {
    const folder = join(machineLayout(config.home, config.subnet, number).lib, 'images')
    mkdirSync(folder, { recursive: true })
    for (const [name] of wanted) {
      const target = join(folder, `${name}.tar`)
      rmSync(target, { force: true })
      // A machine's folder may be a disk of its own.
      const provide = statSync(folder).dev === statSync(images).dev ? linkSync : copyFileSync
      provide(join(images, `${name}.tar`), target)
    }
  }
}

async function startRelay(config: YardConfig): Promise<void> {
  const layout = yardLayout(config.home)
  const log = openSync(join(config.home, 'relay.log'), 'a')
  const child = spawn(config.node, [config.main, 'relay', config.home, String(config.apiPort)], { stdio: ['ignore', log, log], detached: true })
  child.unref()
  writeFileSync(layout.relayPidFile, String(child.pid))
}

/** The peers that the cluster knows and whose Node is Ready, asked from any daemon that answers. */
async function readyNodes(machines: readonly MachineLayout[]): Promise<readonly string[] | undefined> {
  for (const machine of machines) {
    try {
      return (await controlRequest(machine.socket, controlRoutes.readyNodes.request({ timeoutMs: 2_000 }))).ready
    } catch {
      // This one does not answer yet; the next may.
    }
  }
  return undefined
}

/** Starts the yard and its machines that do not run yet, a few at a time; resolves when every daemon answers. */
async function startMachines(config: YardConfig, machines: readonly MachineLayout[], pace: Pace, progress: Progress, isApart: boolean): Promise<void> {
  const before = readYardConfig(config.home)
  if (!yardRuns(config.home)) await startYard(config)
  // What runs goes on as it was decided; there may be more of it.
  else if (before !== undefined) {
    const { peers, guests, founding } = config
    keepYardConfig({ ...before, peers, ...(guests === undefined ? {} : { guests }), ...(founding === undefined ? {} : { founding }) })
  }
  const now = seldom(progress, progressMs, () => performance.now())
  let running = 0
  await inTurns([...machines.entries()], pace.atOnce, async ([at, machine]) => {
    const words = [...daemonArguments(config, machine, at + 1), ...(isApart ? foundingArguments(config) : [])]
    await askYard(config.home, `/start/${at + 1}/${pathPart(words)}`)
    await answering(machine, pace)
    if (++running < machines.length) now.step(`${running} of ${machines.length} machines run`)
  })
  progress.step(`${config.peers} machines run`)
}

async function allReady(machines: readonly MachineLayout[], { readyMs }: Pace, progress: Progress): Promise<void> {
  const now = seldom(progress, progressMs, () => performance.now())
  let missing = machines
  const isReady = await pollUntil(async () => {
    const ready = await readyNodes(machines)
    if (ready !== undefined) missing = machines.filter((machine) => !ready.includes(machine.name))
    if (missing.length > 0) now.step(`${machines.length - missing.length} of ${machines.length} nodes are Ready`)
    return missing.length === 0
  }, { everyMs: pollMs, timeoutMs: readyMs })
  if (!isReady) throw notReady.make({ what: 'not every node was Ready', seconds: Math.round(readyMs / 1000), hint: missing.map((machine) => `${machine.name}: ${lastWords(machine)}`).join('\n') })
  progress.step(`${machines.length} nodes are Ready`)
}

/** Starts (or completes) the cluster of this home; resolves when every machine's Node is Ready, or apart, when every daemon answers. */
export async function up(options: UpOptions, progress: Progress): Promise<YardConfig> {
  mkdirSync(options.home, { recursive: true })
  const decided = await decide(options, progress)
  await provideImages(decided, progress)
  const config = await withSubnet(decided)
  const layout = yardLayout(config.home)
  const pace = paceFor(config.peers, availableParallelism())
  const machines = Array.from({ length: config.peers }, (_, i) => machineLayout(config.home, config.subnet, i + 1))
  progress.step(`images are at ${layout.images}`)
  await startMachines(config, machines, pace, progress, options.apart)
  if (options.apart) return config
  if (!relayRuns(config.home)) await startRelay(config)
  await formCluster(machines.map((machine, i) => ({ ...machine, guest: config.guests?.includes(i + 1) === true })), pace, progress, withTunnelRange(config))
  await writeOwnKubeconfig(config, machines.map(({ socket }) => socket), pace.daemonMs)
  await allReady(machines, pace, progress)
  // On a busy machine the relay's program may start for longer than the peers take.
  if (!(await pollUntil(() => relayListens(config.apiPort), { everyMs: pollMs, timeoutMs: pace.daemonMs }))) {
    throw notReady.make({ what: 'the API relay did not start', seconds: Math.round(pace.daemonMs / 1000), hint: `its log is ${join(config.home, 'relay.log')}` })
  }
  if (config.homes === undefined) await keepPool(config)
  await routeInternalAddresses(config)
  return config
}

/** Addresses of the yard's network that no machine has, for Services of type LoadBalancer; a pool of that name that is there stays. */
async function keepPool(config: YardConfig): Promise<void> {
  const cluster = new LocalCluster(config.home)
  try {
    const pools = cluster.client().resource(addressPools)
    if ((await pools.list()).items.some((pool) => pool.metadata.name === poolName)) return
    const ipv6 = isIpv6On() ? [`${addressIpv6(config.subnet, 200)}-${addressIpv6(config.subnet, 249)}`] : []
    await pools.create({ metadata: { name: poolName }, spec: { addresses: [`10.213.${config.subnet}.200-10.213.${config.subnet}.249`, ...ipv6] } })
  } finally {
    await cluster.close()
  }
}
