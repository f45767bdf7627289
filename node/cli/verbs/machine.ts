// The verbs of a cluster on one machine: up, down, a shell on its machines, and faults.
import { existsSync, readdirSync, realpathSync, rmSync } from 'node:fs'
import { flushCompileCache } from 'node:module'
import { dirname, join, resolve } from 'node:path'
import { overlays } from '../../base/cluster-network.ts'
import { mountPoints } from '../../platform/files/mount-points.ts'
import { asMappedRoot } from '../../platform/kernel/user-namespace.ts'
import { linkedProgram } from '../../platform/linked-program.ts'
import { runCommand } from '../../platform/processes.ts'
import { lineProgress } from '../progress.ts'
import { badArgument, mountInHome, notOurs, notUp } from '../errors.ts'
import { linkProgram } from '../installing/linking.ts'
import { LocalCluster } from '../local-cluster.ts'
import { enterMachine } from '../machines/enter.ts'
import { faultFlags, faultOf } from '../machines/faults.ts'
import { type Founding, rangeFlags } from '../machines/founding.ts'
import { foreignEntry, machineName, machinesMost, yardLayout, type YardConfig } from '../machines/layout.ts'
import { addressesOf, homeOf, parsePlacements, placeOf, placements, usualPlacements } from '../machines/networks.ts'
import { usualPeers } from '../machines/shares.ts'
import { askYard, readNetworks, stopYard, yardRuns } from '../machines/yard-process.ts'
import { type CliContext, defineVerb, type Flags, integerFlag } from '../verb.ts'
import { up, type UpOptions } from './up.ts'

const homeFlag = ['--home <folder>', "the folder for the local cluster's data"] as const

const machineNames = (config: YardConfig): readonly string[] => Array.from({ length: config.peers }, (_, i) => machineName(i + 1))

/** The machines are programs of their own and stay when this one is interrupted: who does that learns how to go on. */
async function interruptible<Answer>(context: CliContext, work: () => Promise<Answer>): Promise<Answer> {
  const interrupted = (): void => {
    context.err('Interrupted. The started nodes keep running: `shoal up` continues, `shoal down` stops them.')
    process.exit(130)
  }
  process.once('SIGINT', interrupted)
  try {
    return await work()
  } finally {
    process.off('SIGINT', interrupted)
  }
}

/** Where a machine stands now, in a line. */
function placeWords(config: YardConfig, number: number): string {
  const networks = readNetworks(config)
  const { home } = placeOf(networks, number)
  const addresses = addressesOf(config, networks, number)
  const own = `${machineName(number)} is ${addresses.own}`
  if (home !== undefined) return `${own} in home ${home}, behind the router ${addresses.public} (${homeOf(networks, home).kind})`
  return config.homes === undefined ? own : `${own}, a public address`
}

const upFlags = [
  ['--peers <n>', `the number of full peers (default: ${usualPeers})`],
  ['--voters <n>', 'the maximum number of voters (default: 5)'],
  ['--guests <n>', 'the number of additional guests, which run Pods but store no state (default: 0)'],
  ['--homes [places]', `put the nodes in separate networks (needs root); list one of these for each node: ${placements.join(', ')} (default: ${usualPlacements.join(',')})`],
  ['--overlay <kind>', 'wireguard or vxlan (default: wireguard, if this machine supports it)'],
  ['--pod-range <cidr>', 'the address range for Pods'],
  ['--service-range <cidr>', 'the address range for Services'],
  ['--node-ports <first-last>', 'the range of node ports'],
  ['--tunnel-range <cidr>', 'the address range for nodes in the tunnel'],
  ['--api-port <port>', 'the port on 127.0.0.1 that forwards to the API server of a running node (default: any free port)'],
  ['--log-level <level>', 'the log level of the daemons'],
  ['--apart', 'start the nodes without forming a cluster, so that you can run `shoal init` and `shoal join` yourself'],
  homeFlag,
] as const
type UpFlags = Flags<typeof upFlags>

function foundingOf(flags: UpFlags): Founding {
  const overlay = overlays.find((known) => known === flags.overlay)
  if (flags.overlay !== undefined && overlay === undefined) throw badArgument.make({ argument: `--overlay ${flags.overlay}`, expected: overlays.join(' or ') })
  let founding: Founding = overlay === undefined ? {} : { overlay }
  for (const [field] of rangeFlags) {
    const text = flags[field]
    if (text !== undefined) founding = { ...founding, [field]: text }
  }
  return founding
}

function homesOf({ homes }: UpFlags): UpOptions['homes'] {
  return homes === undefined || homes === true ? homes : parsePlacements(homes)
}

export const upVerb = defineVerb({
  usage: 'up',
  summary: 'start a local cluster with several nodes on this machine',
  flags: upFlags,
  examples: ['shoal up', 'shoal up --peers 5 --voters 3', 'shoal up --guests 1', 'shoal up --homes', 'shoal up --homes public,cone,symmetric,same', 'shoal up --apart && shoal machine enter peer-1'],
  run: async (context, _args, flags) => {
    // What is wrong with the words is said before anything is done.
    const meansNoNumber = flags.guests !== undefined || flags.homes !== undefined
    const options = {
      home: context.home,
      // Who asks for a guest more means nothing else, and a list of homes says how many peers there are.
      peers: flags.peers === undefined && meansNoNumber ? undefined : integerFlag(flags, 'peers', usualPeers, 1, machinesMost),
      guests: integerFlag(flags, 'guests', 0, 0, machinesMost - 1),
      voters: integerFlag(flags, 'voters', 5, 1, 7),
      apiPort: integerFlag(flags, 'apiPort', 0, 0, 65535),
      node: context.node,
      main: context.main,
      path: context.environment['PATH'] ?? '',
      logLevel: flags.logLevel ?? 'info',
      apart: flags.apart === true,
      homes: homesOf(flags),
      founding: foundingOf(flags),
    }
    if (options.apart && options.guests > 0) throw badArgument.make({ argument: '--apart --guests', expected: 'one of the two: with --apart, invite guests with `shoal token create --guest`' })
    const progress = lineProgress(context.out, () => performance.now())
    const project = resolve(dirname(context.main), '..')
    if (linkedProgram(project) === undefined) progress.step('linking the program, once for each version')
    const config = await interruptible(context, async () => {
      await linkProgram(project)
      // The few sources with which every process of ours starts: a daemon that has to strip their types itself keeps 17 MiB for it.
      flushCompileCache()
      return up(options, progress)
    })
    const { kubeconfig } = yardLayout(config.home)
    if (config.homes !== undefined) for (const line of ['', ...machineNames(config).map((_, i) => placeWords(config, i + 1))]) context.out(line)
    if (flags.apart === true) {
      for (const line of ['', 'Try next, each in a terminal of its own:', ...machineNames(config).map((name) => `  shoal machine enter ${name}`)]) context.out(line)
      return 0
    }
    for (const line of [
      '',
      `The kubeconfig is at ${kubeconfig}`,
      ...(config.rootless ? ['Without root there are no cgroup limits, and Pods do not reach the outside.'] : []),
      'Try next:',
      `  export KUBECONFIG=${kubeconfig}`,
      '  kubectl get nodes',
      // The demo needs load balancer addresses, which only the flat yard has.
      config.homes === undefined ? '  shoal demo          # the web example, a killed node, and the healing' : '  shoal machine --help  # moves, restarts of routers, bad lines',
      '  shoal status',
      '  shoal down          # --purge removes the data',
    ])
      context.out(line)
    return 0
  },
})

export const downVerb = defineVerb({
  usage: 'down',
  summary: 'stop the local cluster and keep its data',
  flags: [['--purge', 'also delete its data'], homeFlag],
  examples: ['shoal down', 'shoal down --purge'],
  run: (context, _args, flags) => down(context, flags.purge === true),
})

/** Stops the cluster of `shoal up`, and deletes its data if it `purges`. */
export async function down(context: CliContext, purges: boolean): Promise<number> {
  const foreign = purges && existsSync(context.home) ? foreignEntry(readdirSync(context.home)) : undefined
  if (foreign !== undefined) throw notOurs.make({ folder: context.home, entry: foreign })
  const ran = yardRuns(context.home)
  await stopYard(context.home)
  if (purges) await purge(context)
  context.out(`${ran ? 'stopped' : 'nothing ran'}${purges ? `; ${context.home} is removed` : ''}`)
  return 0
}

/** An ordinary user's files belong to mapped ids: they are removed from inside a user namespace of the same map. */
async function purge(context: CliContext): Promise<void> {
  if (!existsSync(context.home)) return
  const inHome = `${realpathSync(context.home)}/`
  const mount = (await mountPoints()).find((path) => `${path}/`.startsWith(inHome))
  if (mount !== undefined) throw mountInHome.make({ mount })
  if (process.getuid?.() !== 0) await runCommand('unshare', [...await asMappedRoot(), 'rm', '-rf', context.home])
  rmSync(context.home, { recursive: true, force: true })
}

export const machineVerb = defineVerb({
  usage: 'machine <action> <name> [how]',
  summary: 'open a shell on a node of the local cluster, or simulate a fault',
  details: 'Actions: enter, kill, start, link-down, link-up, sleep, wake, move, router, line.',
  flags: [...faultFlags, homeFlag],
  examples: [
    'shoal machine enter peer-1',
    'shoal machine kill peer-2',
    'shoal machine link-down peer-1',
    'shoal machine move peer-2 --to peer-3',
    'shoal machine router peer-2 restart    # or readdress',
    'shoal machine line peer-2 down         # or up',
    'shoal machine line peer-2 --loss 2 --delay 150',
  ],
  run: async (context, [action, name, how], flags) => {
    const fault = faultOf(action, how, flags)
    if (!yardRuns(context.home)) throw notUp.make({ home: context.home })
    if (fault !== undefined) {
      const cluster = new LocalCluster(context.home)
      await cluster.cause(name, fault)
      const number = machineNames(cluster.config).indexOf(name) + 1
      if (number > 0 && (fault.kind === 'move' || fault.kind === 'router')) context.out(placeWords(cluster.config, number))
      return 0
    }
    if (action === 'enter') return enterMachine(context, name)
    const requests: { readonly [action: string]: string } = { kill: `/kill/${name}`, 'link-down': `/link/${name}/down`, 'link-up': `/link/${name}/up`, start: `/start/${name}` }
    const request = requests[action]
    if (request === undefined) throw badArgument.make({ argument: action, expected: 'enter, kill, start, link-down, link-up, sleep, wake, move, router or line' })
    await askYard(context.home, request)
    return 0
  },
})

export const whereVerb = defineVerb({
  usage: 'where <what>',
  summary: "print the path of the local cluster's kubeconfig, home or images, or of the examples",
  flags: [homeFlag],
  examples: ['export KUBECONFIG=$(shoal where kubeconfig)', 'kubectl apply -f $(shoal where examples)'],
  run: (context, [what]) => {
    const { kubeconfig, home, images } = yardLayout(context.home)
    const places: { readonly [what: string]: string } = { kubeconfig, home, images, examples: join(import.meta.dirname, '../../../docs/examples') }
    const place = places[what]
    if (place === undefined) throw badArgument.make({ argument: what, expected: 'kubeconfig, home, images or examples' })
    context.out(place)
    return Promise.resolve(0)
  },
})
